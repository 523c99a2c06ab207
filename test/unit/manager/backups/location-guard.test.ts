// Several clusters at one backup location.
import { expect, test } from 'vitest';

import { backupStream } from '../../../../common/ports/backup-stream.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { sha256 } from '../../../../manager/ca/signer/public-key.ts';
import { ControlApi } from '../../../../manager/api.ts';
import { backupProblems } from '../../../../manager/reports/problems/backup-problems.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { LocationGuard } from '../../../../manager/backups/repository/location-guard.ts';
import { NodeBackupClient } from '../../../../manager/backups/repository/node-client.ts';
import * as jobs from '../../../../proto/gen/backups.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { noCa } from '../../../lib/fakes/no-signer.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { admin } from '../../../lib/manager/backups-rig.ts';
import { ControlRig } from '../../../lib/manager/control-rig.ts';
import { StoreFixture } from '../../../lib/manager/store-fixture.ts';
import { StoreProposer } from '../../../lib/manager/store-proposer.ts';

const { signal } = admin;
const repository = jobs.newResticRepository({ location: 's3:b/volume-data' });

/** Append-only storage at `s3:b`. */
class Location {
  readonly clock = new VirtualClock({ wallStartMs: 1_800_000_000_000 });
  readonly folders = new Map();
  /** Each job that has reached a node, as `KIND FOLDER`. */
  readonly steps = [];
  failure;

  async openStream({ request }) {
    if (this.failure) throw this.failure;
    const { repository: access, job } = jobs.decodeBackupJob(request);
    const folder = access.location.replace('s3:b/', '');
    this.steps.push(`${job.kind} ${folder}`);
    const snapshots = this.folders.get(folder) ?? [];
    if (job.kind === 'storeFile') snapshots.push(jobs.newBackupSnapshot(job.value));
    if (job.kind === 'storeFile' || job.value.create) this.folders.set(folder, snapshots);
    const result = jobs.newBackupResult({ snapshots, repositoryExists: this.folders.has(folder) });
    const unread = [jobs.encodeBackupResult(result)];
    return { read: async () => unread.shift(), write() {}, end() {}, [Symbol.dispose]() {} };
  }

  /** With `restore`, the cluster was restored from the location just now. */
  cluster(id, { restore } = {}) {
    const { clock } = this;
    const store = new StoreFixture();
    const lifecycle = objects.newClusterLifecycle({
      level: newestLevel,
      incarnation: restore ? clock.wallMs() : 1,
    });
    store.change({
      ops: [createOp({ kind: 'cluster', value: objects.newCluster({ id, lifecycle }) })],
    });
    store.node('n1');
    if (restore) {
      const value = objects.newBackupRepository({
        id: 'default',
        spec: objects.newBackupRepositorySpec({ location: 's3:b', masterPassword: 'p' }),
        backups: objects.newBackupState({ dueAtMs: 1 }),
        restore: objects.newClusterRestore(restore),
      });
      store.change({ ops: [createOp({ kind: 'backupRepository', value })] });
    }
    const proposer = new StoreProposer(store);
    const parts = { proposer, newSetId: proposer.newSetId, nodeId: 'n1' };
    const guard = new LocationGuard({ ...parts, clock, streams: this, log: new KeptLog() });
    const ca = { ...noCa, signer: { ...noCa.signer, sha256 }, clock };
    const api = new ControlApi({
      ...new ControlRig().parts,
      ...parts,
      ca,
      streams: guard,
      locationGuard: guard,
    });
    const client = new NodeBackupClient(guard, 'n1', repository);
    return {
      guard,
      client,
      set: (fields) =>
        api.volumeBackups.setRepository(admin, { Location: 's3:b', Password: 'p', ...fields }),
      backUp: () => client.backUp({}, signal),
      problems: () => backupProblems(store.view, clock.wallMs()).map(({ Message }) => Message),
    };
  }
}

async function inUse() {
  const location = new Location();
  const first = location.cluster('first');
  await first.set();
  await Promise.all([first.backUp(), first.backUp()]);
  await location.clock.advance(60_000);
  location.steps.length = 0;
  return { location, first };
}

test('a cluster claims once, and reads the claims at most once a minute', async () => {
  const { location, first } = await inUse();
  await first.backUp();
  await first.backUp();
  expect(location.steps).toEqual(['list owner', 'backUp volume-data', 'backUp volume-data']);
  expect(location.folders.get('owner')).toHaveLength(1);
  expect((await first.set()).ReadOnly).toBeUndefined();
});

test.each([
  [true, 'belongs to another cluster (first),'],
  [false, 'belongs to another cluster,'],
])('a second cluster only reads what another wrote (claimed: %s)', async (isClaimed, cause) => {
  const { location, first } = await inUse();
  // Release 0.3.0 stored no claim.
  if (!isClaimed) location.folders.delete('owner');
  const second = location.cluster('second');
  await expect(second.set({ ClusterSchedule: '@daily' })).rejects.toThrow(cause);
  await second.set();
  expect((await second.set()).ReadOnly).toContain(cause);
  await second.client.restore('stage', {}, signal);
  await expect(second.backUp()).rejects.toThrow('--take-over');
  expect(second.problems()).toEqual([expect.stringContaining(cause)]);
  expect([...new Set(location.steps)]).toEqual([
    'check cluster',
    'list owner',
    'stage volume-data',
  ]);
  await first.backUp();
  await second.set({ Location: 's3:own' });
  expect(second.problems()).toEqual([]);
});

test('a takeover stops the first cluster', async () => {
  const { location, first } = await inUse();
  const second = location.cluster('second');
  await second.set({ TakeOver: true });
  await second.backUp();
  await expect(first.backUp()).rejects.toThrow('another cluster (second)');
});

test('a restore stops the old cluster, until that takes the location back', async () => {
  const { location, first } = await inUse();
  const restored = location.cluster('first', { restore: {} });
  await restored.guard.claimAfterRestore(signal);
  const cause = 'a restored copy of this cluster since 2027-01-15T08:01:00Z';
  await expect(
    first.client.housekeeping({ name: '', series: '', nowMs: 0 }, signal),
  ).rejects.toThrow(cause);
  expect(first.problems()).toEqual([expect.stringContaining(cause)]);
  await first.set({ TakeOver: true });
  await location.clock.advance(60_000);
  await expect(restored.backUp()).rejects.toThrow('an earlier copy of this cluster');
  await first.backUp();
});

test('the new leader of an old cluster finds the restore, and says that the services run twice', async () => {
  const { location, first } = await inUse();
  await location.cluster('first', { restore: {} }).guard.claimAfterRestore(signal);
  location.failure = new ShoalError('unavailable', 'no session yet');
  const checked = first.guard.checkOwner(signal);
  await location.clock.advance(5000);
  expect(first.problems()).toEqual([]);
  location.failure = undefined;
  await Promise.all([checked, location.clock.advance(15_000)]);
  expect(first.problems()).toEqual([expect.stringMatching(/^[^;]*services now run twice/)]);
  await expect(first.backUp()).rejects.toThrow(
    /backups: switch these machines off.*join.*--take-over/,
  );
});

test('a new leader does not claim a free location', async () => {
  const { location, first } = await inUse();
  location.folders.delete('owner');
  await Promise.all([first.guard.checkOwner(signal), location.clock.advance(600_000)]);
  expect([location.steps, first.problems()]).toEqual([['list owner'], []]);
});

test('claims that cannot be read fail the backup, and only that one', async () => {
  const { location, first } = await inUse();
  location.failure = new ShoalError('corrupt', 'no config file');
  await expect(first.backUp()).rejects.toThrow('folder "owner" of the backup location: no config');
  location.failure = undefined;
  await first.backUp();
});

test('a rehearsal only reads, and misses no backup', async () => {
  const { location } = await inUse();
  const copy = location.cluster('copy', { restore: { rehearsal: true } });
  await copy.guard.claimAfterRestore(signal);
  const request = jobs.encodeBackupJob({ repository, job: undefined });
  const writes = [
    copy.backUp,
    () => copy.client.backUp({ pass: jobs.BackupPass.passStopped }, signal),
    () => copy.set({ TakeOver: true }),
    () => copy.set({ Location: 's3:new' }),
    () => copy.guard.openStream({ nodeId: 'n1', handler: backupStream, request }, signal),
  ];
  for (const write of writes) await expect(write()).rejects.toThrow('is a rehearsal');
  await copy.client.snapshots(signal);
  expect(location.steps).toEqual(['check cluster', 'check s3:new/cluster', 'list volume-data']);
  expect(copy.problems()).toEqual([]);
});
