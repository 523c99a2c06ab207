/** Three real hosts: the scheduled backup of a swarm and of its pushed image is restored with the commands of the manual. */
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
