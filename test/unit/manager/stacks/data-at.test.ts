// `--data-from STACK --at ID`, and the backups and alerts that a copy lacks.
import { expect, it } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { backupCoverage } from '../../../../manager/backups/rules/backup-coverage.ts';
import { restoreJob } from '../../../../manager/backups/volume-restore/restore-runner.ts';
import { versionGuard } from '../../../../manager/backups/volume-restore/version-guard.ts';
import { selectNews, selectProblems } from '../../../../manager/reports/notify/selection.ts';
import { putMemory } from '../../../../manager/stacks/release/staging.ts';
import { latestRelease } from '../../../../manager/stacks/rules/stack.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { backupRepositoryId } from '../../../../manager/store/tables/backup-repositories.ts';
import { activeOperation, putOperation } from '../../../../manager/volumes/rules/changes.ts';
import { newBackupSnapshot, newLogBase, newSnapshotEntry } from '../../../../proto/gen/backups.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { newCopyDetails } from '../../../../proto/gen/volumes.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const { Table, VolumeOperationState } = objects;
const mounts = ['db', 'up'].map((source) => ({ type: 'volume', source, target: `/${source}` }));
const app = { volumes: mounts, deploy: { labels: { 'shoal.backup.schedule': '@hourly' } } };
const project = (name, options = {}) => ({
  name,
  volumes: { db: { name: `${name}_db` }, up: { name: `${name}_up` } },
  options,
});
const at = (id) => project('old', { DataFrom: `shop@${id}` });
const textOf = (notes) => notes.map(({ Message }) => Message).join('\n');

/** Plays the leader's restores. */
class Rig extends ReleasesRig {
  jobs = [];
  fails = false;

  override run(durationMs) {
    super.run(durationMs);
    for (const row of this.view.rows(Table.volumes).filter(activeOperation)) {
      const { sourceName, checkpointId, replacedId, snapshot } = restoreJob(
        this.view,
        row,
        row.operation,
      );
      this.jobs.push(`${sourceName} ${checkpointId}${replacedId}${snapshot}`);
      const state = VolumeOperationState[this.fails ? 'operationFailed' : 'operationDone'];
      this.fixture.change({ ops: [putOperation(row.id, { ...row.operation, state })] });
    }
  }

  latest(stack) {
    return latestRelease(this.view.row(Table.stacks, stack));
  }

  keepsReplaced(ids) {
    const details = ([name, all]) =>
      newCopyDetails({
        copy: objects.newVolumeCopy({ name }),
        replaced: all.map((id) => ({ id })),
      });
    this.answerCall = () => ({ copies: Object.entries(ids).map(details) });
  }

  hasSnapshots(snapshots) {
    const spec = objects.newBackupRepositorySpec({ location: '/b', defaultSchedule: '@daily' });
    const value = objects.newBackupRepository({ id: backupRepositoryId, spec });
    this.fixture.change({ ops: [createOp({ kind: 'backupRepository', value })] });
    this.jobResult = ({ repository }) => ({
      snapshots: snapshots[repository.location.slice(-2)]?.map(newBackupSnapshot) ?? [],
    });
  }
}

async function production(levelMax = newestLevel) {
  const rig = new Rig();
  for (const id of ['n1', 'n2']) rig.nodeDescription(id, { levelMax });
  await rig.deploy({ app }, project('shop'));
  await rig.deploy({ app: { ...app, image: 'app:2' } }, project('shop'));
  return rig;
}

it('copies a checkpoint without a pause, also when a plain deploy repeats a failed copy', async () => {
  const rig = await production();
  const { id } = rig.latest('shop').checkpoint;
  rig.fails = true;
  const { Plan, State } = await rig.deploy({ app }, at('before-2'));
  expect(textOf(Plan.Warnings)).toMatch(
    /shop_db is copied to old_db on \S+, from checkpoint before-2/,
  );
  expect(State).not.toBe('succeeded');
  Object.assign(rig, { fails: false, jobs: [] });
  expect((await rig.deploy({ app }, project('old'))).State).toBe('succeeded');
  expect(rig.jobs).toEqual([`shop_db ${id}`, `shop_up ${id}`]);
  expect(rig.latest('old').checkpoint).toBeUndefined();
  await expect(rig.plan({ app }, project('new', { DataFrom: 'shop@before-1' }))).rejects.toThrow(
    'shop has no data at before-1',
  );
});

it('lists the files of a checkpoint and of replaced content without a backup location', async () => {
  const rig = await production();
  rig.keepsReplaced({ shop_db: ['20270109-120000'] });
  rig.jobResult = ({ job: { value } }) => ({
    entries: [newSnapshotEntry({ path: value.kept.checkpointId || value.kept.replacedId })],
  });
  const list = async (ref) =>
    (await rig.api.volumeBackups.files(rig.caller.context, { name: 'shop_db', ref }))[0].Path;
  expect(await list('before-2')).toBe(rig.latest('shop').checkpoint.id);
  expect(await list('20270109-120000')).toBe('20270109-120000');
  await expect(list('before-1')).rejects.toThrow('has no checkpoint before-1');
  await expect(list('20270109-120001')).rejects.toThrow('no available node has');
});

it('is only for an admin, and needs a node that can read the copy', async () => {
  const rig = await production(newestLevel - 1);
  await expect(rig.plan({ app }, at('before-2'))).rejects.toThrow('too old to read it');
  const { context } = rig.caller;
  for (const limit of [
    { role: 'operator' },
    { scope: { stacks: ['old'], grants: ['data:shop'] } },
  ]) {
    rig.caller.context = { ...context, ...limit };
    await expect(rig.plan({ app }, at('before-2'))).rejects.toThrow('needs the admin role');
  }
});

it('copies what a restore has replaced, beside the current data of the other volumes', async () => {
  const rig = await production();
  rig.keepsReplaced({ shop_db: ['20270109-120000'], shop_up: ['20270101-000000'] });
  const { Plan } = await rig.deploy({ app }, at('20270109-120000'));
  expect(textOf(Plan.Warnings)).toMatch(/shop_up is copied to old_up on \S+, as it is now/);
  expect(rig.jobs).toEqual(['shop_db 20270109-120000', `shop_up ${rig.latest('old').id}`]);
});

it("never parts a service's snapshots", async () => {
  const rig = await production();
  const db = (id, timeMs, set) => ({ id, timeMs, set, partners: ['shop_up'] });
  rig.hasSnapshots({
    db: [db('d1', 10, 's'), db('d2', 20, 't')],
    up: [{ id: 'a1', timeMs: 11, set: 's', partners: ['shop_db'] }],
  });
  await expect(rig.plan({ app }, at('d2'))).rejects.toThrow('needs shop_up from the same moment');
  await rig.deploy({ app }, at('latest'));
  expect(rig.jobs).toEqual(['shop_db d1', 'shop_up a1']);
});

it("takes a snapshot's set, or else the newest from before, and refuses a dump", async () => {
  const rig = await production();
  rig.hasSnapshots({
    db: [
      { id: 'd0', timeMs: 5 },
      { id: 'd1', timeMs: 10, set: 's' },
      { id: 'd2', timeMs: 20 },
      { id: 'd3', timeMs: 40, fileName: 'dump' },
    ],
    up: [
      { id: 'a1', timeMs: 11, set: 's' },
      { id: 'a2', timeMs: 30 },
    ],
  });
  const planned = async (id) => textOf((await rig.plan({ app }, at(id))).Warnings);
  expect(await planned('d0')).toContain('not copied: shop_up');
  expect(await planned('d2')).toMatch(/old_up on \S+, from its earlier snapshot a1/);
  expect(textOf((await rig.plan({ app }, at('latest'))).Errors)).toContain(
    '"shoal volume dump shop_db d3"',
  );
  await rig.deploy({ app }, at('d1'));
  expect(rig.jobs).toEqual(['shop_db d1', 'shop_up a1']);
});

it('replays a log to a time or to its end, beside the earlier snapshots of other volumes', async () => {
  const rig = await production();
  const base = { id: 'd1', timeMs: 1000, base: newLogBase() };
  const up = [2000, 4000].map((timeMs) => ({ id: `a${timeMs}`, timeMs }));
  rig.hasSnapshots({ db: [base], up });
  const list = rig.jobResult;
  rig.jobResult = (job) => {
    if (job.job.kind !== 'readLog') return list(job);
    const { atMs } = job.job.value.target;
    if (atMs > 5000) throw new ShoalError('failedPrecondition', 'it lies in a gap');
    const replay = objects.newLogReplay({ atMs, untilMs: atMs || 5000, commitMs: 2500 });
    return { snapshots: [newBackupSnapshot(base)], replay };
  };
  const plan = (id, service = app) => rig.plan({ app: service }, at(id));
  expect(textOf((await plan('latest')).Warnings)).toContain(
    'from snapshot d1 and its log up to 1970-01-01T00:00:05Z, whose last commit is that of 1970-01-01T00:00:02.5Z',
  );
  expect(textOf((await plan('d1')).Warnings)).not.toContain('its log');
  const inGap = '1970-01-01T00:00:06Z';
  expect(textOf((await plan(inGap)).Errors)).toContain('volume shop_db: it lies in a gap');
  expect((await plan(inGap, { volumes: mounts.slice(1) })).Errors).toEqual([]);
  await rig.deploy({ app }, at('1970-01-01T00:00:03Z'));
  expect(rig.jobs).toEqual(['shop_db d1', 'shop_up a2000']);
  expect(rig.view.row(Table.volumes, 'old_db').operation.replay.atMs).toBe(3000);
});

const postgres = (major) => ({
  db: {
    image: `postgres:${major}`,
    volumes: [{ ...mounts[0], target: '/var/lib/postgresql/data' }],
  },
});

it.each([
  // The versions of the source, of its snapshot and of the copy.
  [17, 15, 17, true],
  [15, 17, 15, true],
  [17, 17, 15, true],
  [17, 15, 15, false],
  [15, 15, 17, false],
])('with a source on %i, a base of %i under %i is refused: %s', async (now, then, own, refused) => {
  const rig = new Rig();
  for (const id of ['n1', 'n2']) rig.nodeDescription(id, { levelMax: newestLevel });
  await rig.deploy(postgres(now), project('shop'));
  rig.hasSnapshots({ db: [{ id: 'd1', base: newLogBase({ image: `postgres:${then}` }) }] });
  const list = rig.jobResult;
  rig.jobResult = (job) => ({
    ...list(job),
    replay: objects.newLogReplay({ image: `postgres:${then}` }),
  });
  const refusal = `--data-from: the data is that of PostgreSQL ${then}, but old_db runs PostgreSQL ${own}. Deploy the copy from a Compose file that has the data's version`;
  for (const id of ['d1', '1970-01-01T00:00:03Z'])
    expect(textOf((await rig.plan(postgres(own), at(id))).Errors)).toBe(refused ? refusal : '');
});

it('has the node check data whose version the plan does not know', async () => {
  const rig = new Rig();
  for (const id of ['n1', 'n2']) rig.nodeDescription(id, { levelMax: newestLevel });
  await rig.deploy(postgres(15), project('shop'));
  rig.hasSnapshots({ db: [{ id: 'd1' }] });
  await rig.start(postgres(17), at('d1'));
  ReleasesRig.prototype.run.call(rig, 5000);
  const { operation } = rig.view.row(Table.volumes, 'old_db');
  expect(versionGuard(rig.view, 'old_db', operation).majors).toEqual(['17', '15']);
});

it("takes the source's version from what the copy's release has learned", async () => {
  const rig = new Rig();
  for (const id of ['n1', 'n2']) rig.nodeDescription(id, { levelMax: newestLevel });
  await rig.deploy({ db: { ...postgres(15).db, image: 'acme/db:1' } }, project('shop'));
  rig.hasSnapshots({ db: [{ id: 'd1' }] });
  await rig.start(postgres(17), at('d1'));
  ReleasesRig.prototype.run.call(rig, 5000);
  const row = rig.view.row(Table.stacks, 'old');
  const [{ image }] = rig.view.row(Table.stacks, 'shop').memory.data.mounts;
  const images = [objects.newImagePaths({ image, database: 'PostgreSQL 15' })];
  const data = objects.newStackData({ ...row.memory.data, images });
  rig.fixture.change({ ops: [putMemory(row, { data })] });
  const { operation } = rig.view.row(Table.volumes, 'old_db');
  expect(versionGuard(rig.view, 'old_db', operation).majors).toEqual(['17', '15']);
});

it('gives a copy no schedule and no alerts until they are allowed, unless 0.7.0 has made it', async () => {
  const rig = await production();
  rig.hasSnapshots({});
  await rig.deploy({ app }, project('old', { DataFrom: 'shop' }));
  const scheduled = () =>
    backupCoverage(rig.view).flatMap(({ volume, schedule }) => (schedule ? volume.id : []));
  const told = (...stacks) => {
    const spec = objects.newNotifierSpec({ stacks });
    const problem = { ID: 'p', Subject: { Type: 'volume', ID: 'old_db' } };
    const news = {
      verdicts: [{ Stack: 'old' }],
      failovers: [{ Volume: 'old_db' }],
      losses: [],
      images: [],
      tags: [],
    };
    const problems = selectProblems(rig.view, { spec, state: objects.newNotifierState() }, [
      problem,
    ]);
    return [problems, ...Object.values(selectNews(rig.view, spec, news))].flat().length;
  };
  expect(scheduled()).toEqual(['shop_db', 'shop_up']);
  expect([told(), told('shop', 'o*'), told('old')]).toEqual([0, 0, 3]);

  const setQuiet = (isQuiet) => {
    const row = rig.view.row(Table.stacks, 'old');
    rig.fixture.change({ ops: [putMemory(row, { copy: { ...row.memory.copy, isQuiet } })] });
  };
  setQuiet(false);
  await rig.deploy({ app: { ...app, image: 'app:3' } }, project('old'));
  expect([scheduled().length, told()]).toEqual([4, 3]);
  setQuiet(true);
  await rig.deploy({ app }, project('old', { Allow: ['backups'] }));
  expect([scheduled().length, told()]).toEqual([4, 0]);
  await rig.deploy({ app }, project('old', { Allow: ['alerts'] }));
  expect(told()).toBe(3);
});
