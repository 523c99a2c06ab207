// Setting the repository, and reading from it: snapshots, restore, recover and dump.
import { describe, expect, test } from 'vitest';

import { detailOf } from '../../../../worker/backups/platform/restic-errors.ts';
import { usualLoad } from '../../../../common/pure/volumes/databases.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { volumeProblems } from '../../../../manager/reports/problems/volume-problems.ts';
import { createOp, deleteOp } from '../../../../manager/store/ops.ts';
import { backupRepository } from '../../../../manager/backups/rules/backups.ts';
import {
  CopyState,
  newStack,
  newStackMemory,
  NodeState,
  Table,
  VolumeOperationState,
} from '../../../../proto/gen/objects.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';

const fails = (code, message) => () => Promise.reject(new ShoalError(code, message));
const stored = (rig) => backupRepository(rig.view)?.spec;

/** The service `db` on n2, with two snapshots of its volume `data`. */
async function setUp(labels = {}) {
  const rig = new BackupsRig();
  await rig.setRepository({ Password: 'master' });
  rig.nodeState('n3', NodeState.nodeDown);
  await rig.deploy(labels);
  rig.nodeState('n3', NodeState.nodeReady);
  await rig.backUp();
  await rig.backUp();
  rig.takeSteps();
  return rig;
}

/** Another cluster that uses the storage of `old`. */
function successorOf(old) {
  const rig = new BackupsRig();
  for (const [location, repository] of old.repositories) rig.repositories.set(location, repository);
  return rig;
}

describe('the repository', () => {
  test('returns a generated password once, and no secret afterwards', async () => {
    const rig = new BackupsRig();
    const request = { Location: ' rest:https://ada:p@ss@host/ ', Environment: { KEY: 'value' } };
    const first = await rig.setRepository(request);
    expect(first.GeneratedPassword).toBe(stored(rig).masterPassword);
    const again = await rig.setRepository({
      Location: request.Location,
      ClusterSchedule: '@daily',
    });
    expect(again).toEqual({ Location: 'rest:https://ada:***@host', Warnings: [] });
    const shown = await rig.backups.repository(admin);
    expect(shown).toMatchObject({ Environment: ['KEY'], Cluster: { Schedule: '@daily' } });
    const visible = JSON.stringify([shown, rig.fixture.store.timeline()]);
    for (const secret of ['p@ss', 'value', first.GeneratedPassword])
      expect(visible).not.toContain(secret);
  });

  test('hides the password of a user whose name is a mail address', async () => {
    const Location = 'rest:https://ada@example.com:secret@host';
    const response = await new BackupsRig().setRepository({ Location });
    expect(response.Location).toBe('rest:https://ada@example.com:***@host');
  });

  test('hides the parameters of an rclone location, also in the errors of restic', async () => {
    const location = `rclone::s3,access_key_id=AKIA,secret_access_key="a:b,c",token='it''s':bucket`;
    const response = await new BackupsRig().setRepository({ Location: location });
    expect(response.Location).toBe(
      'rclone::s3,access_key_id=***,secret_access_key=***,token=***:bucket',
    );
    const access = { location, password: 'master', environment: new Map() };
    expect(detailOf('bad key AKIA or a:b,c', access)).toBe('bad key *** or ***');
  });

  test('keeps the password for another location, but does not send it the credentials', async () => {
    const rig = new BackupsRig();
    await rig.setRepository({ Password: 'master', Environment: { KEY: 'value' } });
    const { Warnings } = await rig.setRepository({ Location: 'local:/srv/backups/' });
    expect(Warnings).toEqual([
      expect.stringContaining('/srv/backups is a directory on each node'),
      expect.stringContaining('earlier snapshots stay at s3:host/bucket'),
    ]);
    expect([stored(rig).masterPassword, stored(rig).environment.size]).toEqual(['master', 0]);
  });

  test('changes a schedule, but no location, on a manager whose node is down', async () => {
    const rig = new BackupsRig();
    await rig.setRepository({ ClusterSchedule: '@daily' });
    rig.nodeState('n1', NodeState.nodeDown);
    await rig.setRepository({ ClusterSchedule: '' });
    expect(stored(rig).clusterSchedule).toBe('');
    const moved = rig.setRepository({ ClusterSchedule: '', Location: 's3:host/other' });
    await expect(moved).rejects.toThrow('is down');
  });

  test('replaces the password only on request, and only if it opens the location', async () => {
    const rig = await setUp();
    await expect(rig.setRepository({ Password: 'new' })).rejects.toThrow('--replace-password');
    const replace = { Password: 'new', ReplacePassword: true };
    await expect(rig.setRepository(replace)).rejects.toThrow('node n1: wrong password: give');
    expect(stored(rig).masterPassword).toBe('master');
    await rig.setRepository({ ...replace, Location: 's3:host/other' });
    expect(stored(rig).masterPassword).toBe('new');
  });

  test('is not stored with a new password over existing backups', async () => {
    const rig = successorOf(await setUp());
    await expect(rig.setRepository()).rejects.toThrow('the location already holds backups');
    expect(stored(rig)).toBeUndefined();
  });

  test('is not stored if it does not respond', async () => {
    const rig = new BackupsRig();
    rig.hooks.check = (signal) => rig.clock.sleep(600_000, signal);
    const refused = rig.setRepository();
    await Promise.allSettled([refused, rig.pass(60_000)]);
    await expect(refused).rejects.toThrow('the repository did not respond within 50 s');
    expect(stored(rig)).toBeUndefined();
  });

  test.each([
    [{ Location: 'backups' }, 'must be an absolute path or a restic repository'],
    [{ Location: '/a\nb' }, 'control character'],
    [{ Password: '' }, 'is empty'],
    [{ Environment: { 'A B': '' } }, 'only letters'],
    [{ Environment: { RESTIC_PASSWORD: 'x' } }, 'Shoal sets RESTIC_PASSWORD itself'],
    [{ Environment: { A: 'x'.repeat(40_000) } }, 'longer than'],
    [{ ClusterSchedule: 'often' }, "the cluster's schedule must be five fields"],
  ])('refuses bad input before any job: case %#', async (fields, message) => {
    const rig = new BackupsRig();
    await expect(rig.setRepository(fields)).rejects.toThrow(message);
    expect(rig.steps).toEqual([]);
  });
});

describe('a restore', () => {
  test('stages while the tasks run, and swaps once they have stopped', async () => {
    const rig = await setUp();
    await rig.restore({ Snapshot: '1A' });
    expect(rig.jobs.slice(-2)).toMatchObject([
      { step: 'stage', running: ['1@n2'], snapshot: expect.stringMatching(/^1a/), recover: false },
      { step: 'swap', running: [], generation: 1 },
    ]);
    expect([rig.volume().home.generation, rig.running('db')]).toEqual([2, ['1@n2']]);
  });

  test('describes itself in a dry run, with the newest snapshot', async () => {
    const rig = await setUp();
    expect(await rig.restore({ DryRun: true })).toMatchObject({
      Node: 'n2',
      Snapshot: { ID: '2'.padEnd(64, 'a') },
      Consequences: [
        expect.stringContaining('keeps it until'),
        'The tasks of db stop for a moment.',
      ],
    });
    expect(rig.volume().operation).toBeUndefined();
  });

  test('that cannot stage leaves the task running', async () => {
    const rig = await setUp();
    const { id } = rig.live('db');
    rig.hooks.stage = fails('diskFull', 'no space');
    await rig.restore();
    expect(rig.takeSteps()).toEqual(['list@n2', 'stage@n2', 'discard@n2']);
    expect([rig.volume().operation.error, rig.live('db').id]).toEqual(['node n2: no space', id]);
  });

  test.each(['stage', 'swap'])('continues after a leader change during %s', async (step) => {
    const rig = await setUp();
    rig.hooks[step] = (signal) => rig.clock.sleep(60_000, signal);
    await rig.restore();
    rig.hooks = {};
    await rig.changeLeader();
    expect(rig.steps).not.toContain('discard@n2');
    expect(rig.volume().operation.state).toBe(VolumeOperationState.operationDone);
    expect(rig.running('db')).toEqual(['1@n2']);
  });

  test('needs no repository after a leader change, once the swap may have happened', async () => {
    const rig = await setUp();
    rig.hooks.swap = (signal) => rig.clock.sleep(60_000, signal);
    await rig.restore();
    rig.hooks = { stage: fails('storageFailed', 'restic failed') };
    await rig.changeLeader();
    expect(rig.volume().operation.state).toBe(VolumeOperationState.operationDone);
  });

  test('with stopped tasks does not queue behind other operations after a leader change', async () => {
    const rig = await setUp();
    const hang = (signal) => rig.clock.sleep(60_000, signal);
    rig.hooks.swap = hang;
    await rig.restore();
    rig.hooks.stage = hang;
    for (const name of ['a1', 'a2', 'a3', 'a4']) {
      await rig.deploy({}, { name, mounts: [name] });
      await rig.backUp(name);
      await rig.restore({ Name: name });
    }
    rig.hooks.swap = undefined;
    await rig.changeLeader();
    expect(rig.running('db')).toEqual(['1@n2']);
  });

  test('that fails is a problem, whatever its error says', async () => {
    const rig = await setUp();
    rig.hooks.stage = fails('failedPrecondition', 'container cancelled-orders uses volume data');
    await rig.restore();
    expect(rig.problems()).toMatchObject([
      {
        Kind: 'operation-failed',
        Remedy: expect.stringMatching(/"shoal volume restore data \w+" once the cause.*an hour/),
      },
    ]);
  });

  test('of a damaged snapshot is a problem that names the checks, and its own end', async () => {
    const rig = await setUp();
    rig.hooks.stage = fails('corrupt', 'the snapshot is damaged');
    await rig.restore();
    expect(rig.problems()[0].Remedy).toMatch(/verify data.*repair data.*changed no data.*an hour/);
    expect(volumeProblems(rig.view, rig.clock.wallMs() + 3_601_000)).toEqual([]);
  });

  test('names the last snapshot of a removed volume, which the retention spares', async () => {
    const rig = await setUp({ keep: '1' });
    const removed = rig.jobs.at(-1).series;
    await rig.deploy({ keep: '1' }, { replicas: 0 });
    await rig.pass(60_000);
    rig.fixture.change({ ops: [deleteOp(Table.volumes, 'data')] });
    rig.copy('n2', 'data', undefined);
    await rig.deploy({ keep: '1' });
    const plan = async (Snapshot = '') =>
      (await rig.restore({ Snapshot, DryRun: true })).Consequences.join();
    expect(await plan()).not.toContain('WARNING');
    await rig.backUp();
    await rig.backUp();
    const { series } = rig.jobs.findLast(({ step }) => step === 'forget');
    expect(Number(series)).toBeGreaterThan(Number(removed));
    const warning = /4aaaaaaa is from after data was created again.*before is 2aaaaaaa/;
    expect(await plan()).toMatch(warning);
    expect((await rig.backups.snapshots(admin, 'data')).at(-1).Warning).toMatch(warning);
    expect(await plan('4')).not.toContain('WARNING');

    // A stack token sees only the snapshots of the present volume.
    const value = newStack({ id: 'shop', memory: newStackMemory({ volumes: ['data'] }) });
    rig.fixture.change({ ops: [createOp({ kind: 'stack', value })] });
    const token = { ...admin, role: 'operator', scope: { stacks: ['shop'], grants: [] } };
    const seen = await rig.backups.snapshots(token, 'data');
    expect(seen.map(({ ID }) => ID[0])).toEqual(['3', '4']);
  });

  test('repeats a swap whose response was lost', async () => {
    const rig = await setUp();
    rig.hooks.swap = fails('unavailable', 'the stream broke');
    await rig.restore();
    rig.hooks = {};
    await rig.pass(1000);
    expect(rig.takeSteps()).toEqual(['list@n2', 'stage@n2', 'swap@n2', 'swap@n2']);
    expect(rig.volume().operation.state).toBe(VolumeOperationState.operationDone);
  });

  test('that is cancelled removes what it has staged, and excludes another', async () => {
    const rig = await setUp();
    rig.hooks.stage = (signal) => rig.clock.sleep(60_000, signal);
    await rig.restore();
    await expect(rig.restore()).rejects.toMatchObject({ code: 'conflict' });
    rig.failOperation('cancelled');
    await rig.pass();
    expect(rig.takeSteps()).toEqual(['list@n2', 'stage@n2', 'discard@n2']);
  });

  test.each([
    [{ Snapshot: 'f00' }, 'has no snapshot f00 of data'],
    [{ Name: 'other' }, 'has no snapshot of other'],
    [{ Name: '/srv/pg' }, 'has no snapshot of /srv/pg'],
    [{ Name: '../data' }, "is not a volume's name"],
    [{ To: 'n3' }, 'n2, is available'],
  ])('refuses %j', async (fields, message) => {
    const rig = await setUp();
    await expect(rig.restore(fields)).rejects.toThrow(message);
    expect([rig.volume().operation, rig.volume('other')]).toEqual([undefined, undefined]);
  });

  test('takes no older snapshot for the latest after a change of the mode', async () => {
    const rig = await setUp();
    await rig.deploy({ command: 'pg_dumpall', replaces: '/m0' });
    await rig.backUp();
    expect((await rig.restore({ DryRun: true })).Snapshot.ID).toMatch(/^3/);
    await rig.deploy({ mode: 'pause' });
    await rig.backUp();
    await expect(rig.backups.dump(admin, { name: 'data', ref: '' }, admin.signal)).rejects.toThrow(
      /"shoal volume restore data".*older.* 3aaaaaaa/,
    );
  });

  test('refuses a dump that the service cannot load, which can still be read', async () => {
    const rig = await setUp({ command: '/dump.sh', replaces: '/m0' });
    await expect(rig.restore()).rejects.toThrow(/--label-add 'shoal.backup.load=COMMAND' db/);
    const output = await rig.backups.dump(admin, { name: 'data', ref: '' }, admin.signal);
    expect(Buffer.concat(await Array.fromAsync(output)).toString()).toBe('dump of 2');
  });
});

test.each([
  ['pg_dumpall -U shop', /^psql /],
  ['pg_dumpall | gzip -9', /^gzip -dc \| psql /],
  ['mariadb-dump --all-databases', /mariadb \|\| echo mysql/],
  ['mariadb-dump shop', /^unknown$/],
  ['pg_dump shop', /^unknown$/],
  ['pg_dumpall | gzip | age -r key', /^unknown$/],
])('the usual load of "%s" is %s', (dump, load) => {
  expect(usualLoad(dump) ?? 'unknown').toMatch(load);
});

describe('a recovery', () => {
  async function withLostHome() {
    const rig = await setUp();
    rig.nodeState('n2', NodeState.nodeDown);
    await rig.pass();
    return rig;
  }

  test('makes the node the home without waiting for the lost task', async () => {
    const rig = await withLostHome();
    expect(await rig.backups.snapshots(admin, 'data')).toHaveLength(2);
    await expect(rig.restore()).rejects.toThrow('recover data --to NODE --from backup');
    await rig.restore({ To: 'n3' });
    expect(rig.takeSteps()).toEqual(['list@n1', 'list@n3', 'stage@n3', 'swap@n3']);
    expect(rig.jobs.at(-1).recover).toBe(true);
    expect([rig.volume().home.nodeId, rig.live('db').nodeId]).toEqual(['n3', 'n3']);
  });

  test('that fails keeps the old home', async () => {
    const rig = await withLostHome();
    rig.hooks.swap = fails('storageFailed', 'I/O error');
    await rig.restore({ To: 'n3' });
    expect(rig.volume().home).toMatchObject({ nodeId: 'n2', generation: 1 });
  });

  test('replaces a stale copy, but no diverged one', async () => {
    const rig = await withLostHome();
    const { lineage } = rig.volume().home;
    rig.copy('n3', 'data', { record: { lineage, generation: 1, state: CopyState.copySealed } });
    const { Consequences } = await rig.restore({ To: 'n3', DryRun: true });
    expect(Consequences).toContainEqual(
      expect.stringContaining('The stale copy on n3 is replaced.'),
    );
    rig.copy('n3', 'data', {});
    await expect(rig.restore({ To: 'n3' })).rejects.toThrow('has a diverged copy');
  });

  test('in a new cluster holds the service until the data is there, also after a failure', async () => {
    const rig = successorOf(await setUp());
    await rig.setRepository({ Password: 'master' });
    rig.hooks.stage = fails('diskFull', 'no space');
    await rig.restore({ To: 'n2' });
    await rig.deploy({});
    expect(rig.error('db')).toContain('volume data has no data yet, because its restore failed');
    expect(rig.running('db')).toEqual([]);
    rig.hooks = {};
    await rig.restore({ To: 'n3' });
    expect(rig.running('db')).toEqual(['1@n3']);
  });

  test('without a home restores the only copy in place, and asks which of several', async () => {
    const rig = successorOf(await setUp());
    await rig.setRepository({ Password: 'master' });
    expect((await rig.restore({ DryRun: true })).Node).toBe('n1');
    rig.copy('n2', 'data', {});
    rig.copy('n3', 'data', {});
    await expect(rig.restore()).rejects.toThrow('several copies');
    await expect(rig.restore({ To: 'n3' })).rejects.toThrow('shoal volume adopt data n3');
    rig.copy('n3', 'data', undefined);
    await rig.restore();
    expect(rig.jobs.at(-1)).toMatchObject({ step: 'swap', nodeId: 'n2', recover: false });
  });
});
