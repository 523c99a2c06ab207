/**
 * Backups of PostgreSQL under pgbench. Aims: a pause of at most 1 s on XFS, and on ext4 of at most 1.2 times a local rsync of the changed
 * files; `shoal restore --from` in at most 1.5 times the time of restic alone, plus the service's start.
 * The tables have `SHOAL_BENCH_MB` megabytes: by default 2,000 with `SHOAL_BENCH=full`, and otherwise 30.
 */
import { createHmac } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { setBackupRepository } from '../../e2e/lib/backup-repository.ts';
import { outputOf } from '../../e2e/lib/clients.ts';
import { loadPostgresImage } from '../../integration/lib/postgres-image.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { image, isBalanced, sh, startDatabase, startLoad, transactions } from './busy-postgres.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const megabytes = Number(process.env['SHOAL_BENCH_MB'] ?? (isFull ? 2000 : 30));
const limit = { timeout: 600_000 };

function report(figures: object): void {
  process.stdout.write(`${JSON.stringify({ megabytes, ...figures, load: loadavg()[0] })}\n`);
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return Math.round(performance.now() - startMs);
}

async function setUp(host: Host, fileSystem: 'xfs' | 'ext4'): Promise<string> {
  await Swarm.form(shoalSwarm, [host]);
  await setBackupRepository(host);
  return await startDatabase(host, fileSystem, megabytes);
}

/** `committed` counts transactions that the snapshot must hold. */
async function backUp(host: Host, method: string) {
  const committed = await transactions(host);
  const backupMs = await timed(async () =>
    console.log(outputOf(await host.shoal('volume', 'backup', 'data'))),
  );
  const { Pause, Size } = JSON.parse(
    outputOf(await host.shoal('volume', 'inspect', '--json', 'data')),
  ).LastBackup;
  expect(Pause.Method).toBe(method);
  return { pauseMs: Math.round(Pause.Seconds * 1000), backupMs, bytes: Size, committed };
}

async function expectRecovered(host: Host, committed: number): Promise<void> {
  expect(await transactions(host)).toBeGreaterThanOrEqual(committed);
  expect(await isBalanced(host)).toBe(true);
}

/** Times the rsync that updates a copy of the paused database after a few seconds of changes. */
async function localRsyncMs(host: Host, directory: string): Promise<number> {
  const [{ id }] = await host.containers();
  const pass = async (): Promise<number> => {
    await sh(host, 'sync -f "$0"', directory);
    outputOf(await host.dockerOfEngine('pause', id));
    const durationMs = await timed(() => sh(host, 'rsync -a --delete "$0/" "$0.copy"', directory));
    outputOf(await host.dockerOfEngine('unpause', id));
    return durationMs;
  };
  await pass();
  await sleep(2000);
  const rsyncMs = await pass();
  await sh(host, 'rm -r "$0.copy"', directory);
  return rsyncMs;
}

/** Includes a flush, because Shoal's restore is durable too. */
async function resticAloneMs(host: Host, location: string, passwordFile: string): Promise<number> {
  const master = (await readFile(passwordFile, 'utf8')).trim();
  const password = createHmac('sha256', master).update('volume-data').digest('hex');
  const target = join(host.node.directory, 'alone');
  const script =
    'RESTIC_PASSWORD=$0 restic --no-cache --no-lock -r "$1/volume-data" restore --tag shoal latest --target "$2"; sync -f "$2"';
  await sh(host, 'sync -f "$0"', location);
  const durationMs = await timed(() => sh(host, script, password, location, target));
  await sh(host, 'rm -r "$0"; sync -f "$1"', target, location);
  return durationMs;
}

test('the pause on XFS', limit, async () => {
  await using bed = await Testbed.start({ hosts: 1 });
  const host = bed.host(1);
  await setUp(host, 'xfs');
  await using load = new AsyncDisposableStack();
  load.use(await startLoad(host));
  // The writes during the first backup fragment the files, so the second has more extents to clone.
  const first = await backUp(host, 'clone');
  const second = await backUp(host, 'clone');
  await load.disposeAsync();
  report({ xfs: [first, second] });
  outputOf(await host.shoal('volume', 'restore', '--yes', 'data'));
  await expectRecovered(host, second.committed);
  if (isFull) expect(Math.max(first.pauseMs, second.pauseMs)).toBeLessThanOrEqual(1000);
});

test('the pause on ext4, and the restore of the cluster', limit, async () => {
  await using bed = await Testbed.start({ hosts: 2 });
  const [old, blank] = bed.hosts;
  const directory = await setUp(old, 'ext4');
  await using load = new AsyncDisposableStack();
  load.use(await startLoad(old));
  const rsyncMs = await localRsyncMs(old, directory);
  const backup = await backUp(old, 'copy');
  await load.disposeAsync();
  report({ ext4: backup, rsyncMs, ratio: backup.pauseMs / rsyncMs });
  if (isFull) expect.soft(backup.pauseMs).toBeLessThanOrEqual(1.2 * rsyncMs);

  const [location, password] = ['backups', 'password'].map((name) =>
    join(old.node.directory, '..', name),
  );
  outputOf(await old.shoal('backup', '--now'));
  await old.powerOff();
  await loadPostgresImage(blank.engine.socketPath, image);
  const resticMs = await resticAloneMs(blank, location, password);
  const startMs = Date.now();
  const flags = ['--password-file', password, '--advertise-addr', blank.address, '--yes'];
  outputOf(await blank.shoal('restore', '--from', location, ...flags));
  await transactions(blank);
  const servesMs = Date.now() - startMs;
  // The service's start begins with the creation of its container.
  const [{ id }] = await blank.containers();
  const restoreMs =
    Date.parse(outputOf(await blank.dockerOfEngine('inspect', '-f{{.Created}}', id))) - startMs;
  report({ restoreMs, servesMs, resticMs, ratio: restoreMs / resticMs });
  await expectRecovered(blank, backup.committed);
  if (isFull) expect(restoreMs).toBeLessThanOrEqual(1.5 * resticMs);
});
