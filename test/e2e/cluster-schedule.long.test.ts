/** Real hosts: the backups that a cluster with a schedule takes by itself are restored with the commands of the manual. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import type { Host } from '../integration/testbed/host.ts';
import { Testbed } from '../integration/testbed/testbed.ts';

async function shoal(host: Host, line: string, ...more: readonly string[]): Promise<string> {
  const result = await host.shoal(...line.split(' '), ...more);
  expect(result).toMatchObject({ code: 0 });
  return result.stdout.trim();
}

test('restic alone gets back the swarm and its pushed image', { timeout: 240_000 }, async () => {
  await using bed = await Testbed.start({ hosts: 3 });
  const [old, worker, fresh] = bed.hosts;
  const location = join(fresh.node.directory, 'backups');
  mkdirSync(location);
  writeFileSync(join(location, 'master-password'), 'a long master password\n');
  const restic = (folder: string, line: string): string => {
    const script = `export RESTIC_REPOSITORY=$1
      export RESTIC_PASSWORD=$(printf %s "$1" | openssl dgst -sha256 -hmac "$(cat master-password)" -r | cut -c-64)
      restic --no-cache --no-lock ${line}`;
    return execFileSync('sh', ['-ec', script, '-', folder], {
      cwd: location,
      stdio: 'pipe',
    }).toString();
  };

  await shoal(old, `init --advertise-addr ${old.address}`);
  await shoal(
    worker,
    `join --token ${await shoal(old, 'join-token -q worker')} ${old.address}:2377`,
  );
  await old.mustDocker('create', '--name', 'base', bed.image);
  const imageId = (await old.mustDocker('commit', 'base', 'app:1')).trim();
  await shoal(old, 'push app:1');
  await shoal(old, `service create --name web --constraint node.hostname==${worker.name} app:1`);
  const set = `volume repository set ${location} --password-file ${location}/master-password`;
  await shoal(old, `${set} --cluster-schedule`, '* * * * *');
  await expect
    .poll(() => readdirSync(location), { timeout: 120_000, interval: 500 })
    .toContain('images');
  const file = `${imageId.replace('sha256:', '')}.tar`;
  await expect
    .poll(() => restic('cluster', 'snapshots --tag shoal'), { timeout: 60_000, interval: 2000 })
    .toContain('file=swarm');
  await old.powerOff();

  restic('cluster', 'dump --tag shoal latest swarm > swarm');
  await shoal(fresh, `restore --advertise-addr ${fresh.address} ${location}/swarm`);
  expect(await shoal(fresh, 'service ls')).toMatch(/web .*app:1/);
  restic('images', `dump --tag image=app:1 latest ${file} > image.tar`);
  expect(await fresh.mustDocker('load', '-i', join(location, 'image.tar'))).toContain(imageId);
});

test('a restore revives no revoked token', { timeout: 240_000 }, async () => {
  await using bed = await Testbed.start({ hosts: 2 });
  const [old, fresh] = bed.hosts;
  const location = join(fresh.node.directory, 'backups');
  const password = join(fresh.node.directory, 'password');
  mkdirSync(location);
  writeFileSync(password, 'a long master password\n');
  const isBehind = async (): Promise<boolean> =>
    JSON.parse((await old.api('GET', '/shoal/backup/cluster')).text).StateBehind;
  const backedUp = () => expect.poll(isBehind, { timeout: 60_000, interval: 500 }).toBe(false);

  await shoal(old, `init --advertise-addr ${old.address}`);
  for (const name of ['kept', 'leaked']) await shoal(old, `token create --role admin ${name}`);
  await shoal(
    old,
    `volume repository set ${location} --password-file ${password} --schedule @daily`,
  );
  await backedUp();
  await shoal(old, 'token rm leaked');
  await backedUp();
  const joinToken = await shoal(old, 'join-token --rotate -q worker');
  await backedUp();
  await old.powerOff();

  await shoal(
    fresh,
    `restore --from ${location} --password-file ${password} --advertise-addr ${fresh.address} --yes`,
  );
  const tokens = await shoal(fresh, 'token ls');
  expect(tokens).toContain('kept');
  expect(tokens).not.toContain('leaked');
  expect(await shoal(fresh, 'join-token -q worker')).toBe(joinToken);
});
