/** `cluster up` on servers that share no network: s1 to s3 have 1:1 NAT and equal private ranges, and s4 is behind a masquerading router. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import { Servers } from '../integration/testbed/servers.ts';
import { outputOf } from './lib/clients.ts';
import { installOnLaptop } from './servers/laptop.ts';

let bed: Servers;
const shoal = (...args: readonly string[]) => bed.laptop('shoal', ...args);
const up = (numbers: readonly number[], ...flags: readonly string[]) =>
  shoal('cluster', 'up', ...flags, ...numbers.map((number) => bed.server(number).destination));

beforeAll(async () => {
  const cloud = { nat: 'one-to-one', hasEngine: true } as const;
  bed = await Servers.start([
    { ...cloud, firewall: 'ufw' },
    { ...cloud, firewall: 'firewalld' },
    cloud,
    { nat: 'masquerade' },
  ]);
  await installOnLaptop(bed);
}, 900_000);

afterAll(() => bed[Symbol.asyncDispose]());

describe('cluster up behind NAT', { timeout: 400_000 }, () => {
  test('refuses a manager that nobody can reach', async () => {
    const { stderr } = await up([4, 1], '--yes');
    expect(stderr).toMatch(
      /10.99.0.4: it is behind NAT.*cannot be a manager.*\nnothing was changed/,
    );
  });

  test('makes an encrypted cluster at the public addresses', async () => {
    const report = outputOf(await up([1, 2, 3, 4], '--yes'));
    expect(report).toMatch(/s3 +10.99.0.3 +manager.*\n.*s4 +10.99.0.4 \(behind NAT\) +worker/);
  });

  test('installs the tools, and starts no keepalived', async () => {
    const server = bed.server(4);
    await server.must('for one in wg keepalived arping lego; do command -v $one; done');
    expect((await server.sh('systemctl is-active keepalived')).stdout).toBe('inactive');
  });

  test('a task behind NAT serves through every manager', async () => {
    await loadBusyboxImage(bed.server(4).engineSocket);
    const create =
      'service create -d --no-resolve-image -p 8180:80 --constraint node.hostname==s4 --entrypoint sh';
    const serve = 'mkdir /www; echo hidden >/www/index.html; exec httpd -f -h /www';
    await bed
      .server(1)
      .must(`docker -H unix:///run/shoal.sock ${create} ${busyboxImage} -c "$1"`, serve);
    for (const server of bed.all.slice(0, 3))
      await expect.poll(() => bed.curl(server, 8180), { timeout: 30_000 }).toBe('hidden');
  });

  test('changes nothing the second time', async () => {
    expect(outputOf(await up([1, 2, 3, 4]))).toContain('needs no change');
  });

  test('a machine that shuts down is not awaited like a restarting daemon', async () => {
    // These servers reboot in about 3 s, so one could be back before any verdict.
    await bed.server(4).sh('systemctl poweroff');
    const verdicts = async (): Promise<string> => {
      const logs = bed.all
        .slice(0, 3)
        .map((one) => one.sh('journalctl -o cat -u shoal | grep "node is down"'));
      return (await Promise.all(logs)).map(({ stdout }) => stdout).join();
    };
    await expect.poll(verdicts, { timeout: 40_000, interval: 2000 }).toContain('unreachable');
  });
});
