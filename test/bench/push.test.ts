/**
 * `shoal push` to a second host against `docker save | docker load` between the same two engines. Aim: at least half as fast. Without
 * `SHOAL_BENCH=full` the image is small and there is one round.
 */
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { outputOf, runCommand } from '../e2e/lib/clients.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { median } from './cost.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const megabytes = isFull ? 300 : 10;
const rounds = isFull ? 3 : 1;

test('shoal push against save and load', { timeout: 240_000 }, async () => {
  await using bed = await Testbed.start({ hosts: 2 });
  const from = bed.host(1);
  const to = bed.host(2);
  await Swarm.form(shoalSwarm, [from], [to]);
  const directory = await mkdtemp(join(tmpdir(), 'shoal-push-'));
  const container = outputOf(await from.dockerOfEngine('create', bed.image));
  await writeFile(join(directory, 'data'), randomBytes(megabytes * 1e6));
  outputOf(await from.dockerOfEngine('cp', join(directory, 'data'), `${container}:/data`));
  await rm(directory, { recursive: true });
  const id = outputOf(await from.dockerOfEngine('commit', container, 'large:1'));

  const timed = async (copy): Promise<number> => {
    const startMs = performance.now();
    outputOf(await copy());
    const tookMs = Math.round(performance.now() - startMs);
    expect(outputOf(await to.dockerOfEngine('inspect', '-f', '{{.Id}}', id))).toBe(id);
    outputOf(await to.dockerOfEngine('rmi', '-f', id));
    return tookMs;
  };
  const pipe = ['sh', '-c', 'docker -H "unix://$0" save large:1 | docker -H "unix://$1" load'];
  const engineMs = [];
  const pushMs = [];
  for (let round = 0; round < rounds; round += 1) {
    const sockets = [from.engine.socketPath, to.engine.socketPath];
    engineMs.push(await timed(() => runCommand([...pipe, ...sockets], {})));
    pushMs.push(await timed(() => from.shoal('push', 'large:1')));
  }
  const ratio = median(engineMs) / median(pushMs);
  process.stdout.write(`${JSON.stringify({ megabytes, engineMs, pushMs, ratio })}\n`);
});
