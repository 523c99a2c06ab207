// Stacks whose data vanishes while they run no task.
import { describe, expect, it } from 'vitest';
import { volumeProblems } from '../../../../manager/reports/problems/volume-problems.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { backupRepositoryId } from '../../../../manager/store/tables/backup-repositories.ts';
import { storedBackups } from '../../../../manager/backups/rules/backups.ts';
import {
  newBackupRepository,
  newBackupState,
  newBackupSuccess,
  newCopyRecord,
  newVolumeCopy,
  newVolumeInventory,
  Table,
} from '../../../../proto/gen/objects.ts';
import { volumeSpec } from '../../../lib/manager/homes-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const volumes = { data: { name: 'shop_data' } };
const named = { volumes: [{ type: 'volume', source: 'data', target: '/files' }] };
const kinds = (rig) => volumeProblems(rig.view, 0).map(({ Kind }) => Kind);

function report(rig, copies) {
  rig.nodeDescription('n1', { volumes: newVolumeInventory({ copies }) });
  rig.run(1000);
}

/** Reports data in the only volume, and returns its name. */
function fill(rig) {
  const [
    {
      id: name,
      home: { lineage, generation },
    },
  ] = rig.view.rows(Table.volumes);
  report(rig, [newVolumeCopy({ name, record: newCopyRecord({ lineage, generation }) })]);
  return name;
}

describe.each([
  ['a named volume', named],
  ['a host path', { volumes: [{ type: 'bind', source: '/srv/a', target: '/files' }] }],
  ["an image's volume", {}, ''],
  ['an inherited volume', {}, 'a'.repeat(64)],
])('%s', (_, app, own) => {
  async function deployed() {
    const rig = new ReleasesRig();
    await rig.deploy({ app }, { volumes });
    if (own !== undefined) {
      rig.imageVolumes = { 'app:1': ['/files'] };
      const source = { imageVolumes: ['/files'], volumeNames: { '/files': own } };
      rig.identify([...rig.view.tasks()].find(isLive), source);
    }
    return { rig, name: fill(rig) };
  }

  it('holds a service that had no task at the time', async () => {
    const { rig } = await deployed();
    rig.scale(rig.named('app').id, 0);
    rig.run(1000);
    report(rig, []);
    expect(kinds(rig)).toEqual(['vanished']);
    rig.scale(rig.named('app').id, 1);
    rig.run(1000);
    expect(rig.running()).toEqual([]);
  });

  it.each([true, false])('is asked about after stack rm (reported: %s)', async (isReported) => {
    const { rig, name } = await deployed();
    await rig.api.stacks.remove(rig.caller, 'shop', false);
    rig.run(120_000);
    rig.hostPaths = { n1: {} };
    if (isReported) report(rig, []);
    await expect(rig.start({ app }, { volumes })).rejects.toThrow('app will start EMPTY');
    const start = await rig.start({ app }, { volumes, options: { Answers: [`vanished/${name}`] } });
    rig.run();
    report(rig, []);
    expect([(await rig.finish(start)).State, kinds(rig)]).toEqual(['succeeded', []]);
  });
});

it('the Docker API warns of a loss that the node has not reported yet', async () => {
  const rig = new ReleasesRig();
  const create = () => rig.api.createService(rig.caller.context, volumeSpec('db'));
  await create();
  rig.run();
  fill(rig);
  await rig.api.removeService(rig.caller.context, 'db');
  rig.run();
  rig.hostPaths = { n1: {} };
  expect((await create()).warnings).toEqual([expect.stringContaining('starts without it')]);
  report(rig, []);
  expect([rig.running(), kinds(rig)]).toEqual([['db db:1'], []]);
});

it('the Docker API refuses an empty start while a backup has the data', async () => {
  const rig = new ReleasesRig();
  const create = () => rig.api.createService(rig.caller.context, volumeSpec('db'));
  await create();
  rig.run();
  const name = fill(rig);
  const value = newBackupRepository({ id: backupRepositoryId });
  const state = newBackupState({ success: newBackupSuccess({ snapshot: '1', atMs: 1 }) });
  rig.fixture.change({
    ops: [createOp({ kind: 'backupRepository', value }), storedBackups(rig.view, name).put(state)],
  });
  await rig.api.removeService(rig.caller.context, 'db');
  rig.run();
  rig.hostPaths = { n1: {} };
  await expect(create()).rejects.toThrow(`"shoal volume recover ${name} --to n1 --from backup"`);
});

it('a cron job does not run without the data of its last run', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ app: { ...named, 'x-shoal': { cron: '* * * * *' } } }, { volumes });
  rig.run(61_000);
  fill(rig);
  report(rig, []);
  rig.run(180_000);
  expect([rig.started, kinds(rig)]).toEqual([['app app:1'], ['vanished']]);
});
