/** Real hosts beside a living cluster: a rehearsal, a second cluster at its backup location, and a real restore. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { loadDebianImage } from '../integration/lib/debian-image.ts';
import type { Host } from '../integration/testbed/host.ts';
import { Testbed } from '../integration/testbed/testbed.ts';

const patiently = { timeout: 120_000, interval: 2000 };

/** Returns the exit code and all output. */
async function attempt(host: Host, line: string, ...more: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await host.shoal(...line.split(' '), ...more);
  return `${code} ${stdout}${stderr}`;
}

async function shoal(host: Host, line: string, ...more: readonly string[]): Promise<string> {
  const output = await attempt(host, line, ...more);
  expect(output).toMatch(/^0 /);
  return output.slice(2).trim();
}

async function joinWorker(worker: Host, manager: Host): Promise<void> {
  const token = await shoal(manager, 'join-token -q worker');
  await shoal(worker, `join --token ${token} ${manager.address}:2377`);
}

/** Drops the packets that `host` sends to `others`, and returns a function that counts them. */
async function intercept(host: Host, others: readonly Host[]): Promise<() => Promise<number>> {
  const rule = `ip daddr { ${others.map(({ address }) => address).join()} } counter drop`;
  await host.engine.exec('nft', [
    `table ip spy { chain out { type filter hook postrouting priority 300; ${rule}; }; }`,
  ]);
  return async () =>
    Number(/packets (\d+)/.exec((await host.engine.exec('nft', ['list table ip spy'])).stdout)[1]);
}

const project = `name: shop
services:
  db:
    image: app:1
    command: [sh, -c, '[ -s /data/row ] || echo row-$$RANDOM$$RANDOM >/data/row; exec sleep 9999']
    volumes: ['data:/data', './app.conf:/app.conf:ro']
    secrets: [key]
    ports: ['8080:80']
volumes: { data: {} }
secrets: { key: { file: ./key } }
`;

test('only a real restore affects the original', { timeout: 600_000 }, async () => {
  await using bed = await Testbed.start({ hosts: 5 });
  const [old, oldWorker, copy, copyWorker, heir] = bed.hosts;
  const path = (name: string): string => join(old.node.directory, '..', name);
  for (const name of ['backups', 'shop']) mkdirSync(path(name));
  writeFileSync(path('password'), 'a long master password\n');
  writeFileSync(path('shop/app.conf'), 'a file');
  writeFileSync(path('shop/key'), 'the secret');
  writeFileSync(path('shop/compose.yaml'), project);
  const at = (name: string): string => `${path(name)} --password-file ${path('password')}`;
  const deploy = `deploy --yes -f ${path('shop/compose.yaml')}`;
  const read = 'exec shop_db cat /data/row /app.conf /run/secrets/key';
  await shoal(old, `init --advertise-addr ${old.address}`);
  await joinWorker(oldWorker, old);
  await loadDebianImage(old.engine.socketPath, 'app:1', {
    programs: ['/usr/bin/env'],
    changes: ['CMD ["sh"]'],
  });
  await shoal(old, 'push app:1');
  await shoal(old, deploy);
  await shoal(old, `volume repository set ${at('backups')}`);
  await shoal(old, 'volume backup shop_data');
  await shoal(old, 'backup --now');

  // The original goes on writing, so the rehearsal gets a copy. A lock would change the time of its directory.
  cpSync(path('backups'), path('copy'), {
    recursive: true,
    filter: (file) => !file.includes('/locks/'),
  });
  const files = (): string =>
    execFileSync('find', [path('copy'), '-printf', '%p %C@\n']).toString();
  const before = files();
  const counters = await Promise.all(
    [copy, copyWorker, heir].map((host) => intercept(host, [old, oldWorker])),
  );
  const rehearse = `restore --yes --rehearse --nodes 2 --from ${at('copy')} --advertise-addr`;
  expect(await attempt(copy, rehearse, old.address)).toMatch(/^1 [^]*rehearsal cannot use it/);
  const rehearsing = attempt(copy, rehearse, copy.address);
  await expect.poll(() => attempt(copy, 'join-token -q worker'), patiently).toMatch(/^0 /);
  await joinWorker(copyWorker, copy);
  expect(await rehearsing).toMatch(/^0 [^]*real credentials/);
  expect(await attempt(copy, read)).toBe(`0 ${await shoal(old, read)}`);
  expect(await attempt(copy, deploy)).toContain('unchanged');
  expect(await attempt(copy, 'ca')).not.toBe(await attempt(old, 'ca'));
  expect(await attempt(copy, 'volume backup shop_data')).toMatch(/^1 .*is a rehearsal/);
  expect(await attempt(copy, 'status --check')).toMatch(/^0 [^]*is a rehearsal/);
  expect(await attempt(copy, 'doctor')).toMatch(/^0 /);
  expect([await counters[0](), await counters[1]()]).toEqual([0, 0]);
  expect(files()).toBe(before);

  await shoal(copyWorker, 'leave --force');
  await shoal(copyWorker, `init --advertise-addr ${copyWorker.address}`);
  const second = await shoal(copyWorker, `volume repository set ${at('backups')}`);
  expect(second).toContain('belongs to another cluster');
  await shoal(copyWorker, `volume recover shop_data --to ${copyWorker.name} --from backup --yes`);

  await shoal(heir, `restore --yes --from ${at('backups')} --advertise-addr ${heir.address}`);
  expect(await counters[2]()).toBeGreaterThan(0);
  await expect
    .poll(() => attempt(old, 'volume backup shop_data'), patiently)
    .toMatch(/^1 [^]*belongs to a restored copy/);
  expect(await attempt(old, 'status --check')).toMatch(/^1 [^]*belongs to a restored copy/);
  await shoal(heir, 'volume backup shop_data');
});
