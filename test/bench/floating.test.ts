/** The time from the power loss of a floating address's holder until the address answers again. The target is printed and never enforced. */
import { loadavg } from 'node:os';
import { expect, test } from 'vitest';

import { outputOf, runCommand } from '../e2e/lib/clients.ts';
import { cutPower, holdersOf, untilRemoved } from '../e2e/lib/floating.ts';
import type { Host } from '../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';

const targetSeconds = 4;
const address = '10.99.0.200';

test('a floating address after a power loss', { timeout: 300_000 }, async () => {
  await using bed = await Testbed.start({ hosts: 3 });
  await Swarm.form(shoalSwarm, bed.hosts);
  const shoal = async (line: string): Promise<string> =>
    outputOf(await bed.host(1).shoal(...line.split(' ')));
  await shoal(`service create -q --name web --mode global -p 8300:80 -e PARALLEL=1 ${bed.image}`);
  await shoal(`address add ${address}`);
  const poll = `until curl -fs --noproxy '*' -m 0.1 -o /dev/null http://${address}:8300; do sleep 0.02; done; date +%s%3N`;
  const answeredAtMs = async (): Promise<number> =>
    Number(outputOf(await runCommand([...bed.outside, 'sh', '-c', poll], {}, 60_000)));
  await answeredAtMs();
  const holders = await holdersOf(bed.hosts, address);
  expect(holders).toHaveLength(1);
  const holder = holders[0] as Host;
  const [load = 0] = loadavg();
  const startMs = Date.now();
  await holder.cutOff();
  const [endMs] = await Promise.all([answeredAtMs(), cutPower(holder)]);
  const others = bed.hosts.filter((host) => host !== holder);
  await others[0]?.shoal('address', 'rm', address);
  await Promise.all(others.map(untilRemoved));
  const seconds = (endMs - startMs) / 1000;
  process.stdout.write(
    `floating address after a power loss: ${seconds.toFixed(1)} s; target ${targetSeconds} s, ${seconds <= targetSeconds ? 'met' : 'missed'}; load before ${load.toFixed(1)}\n`,
  );
});
