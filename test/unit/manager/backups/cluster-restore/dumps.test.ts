import { expect, test } from 'vitest';

import { extraDumpSeries } from '../../../../../manager/backups/rules/backup-method.ts';
import { clusterRestore, putRestore } from '../../../../../manager/store/cluster-restore.ts';
import { putOperation } from '../../../../../manager/volumes/rules/changes.ts';
import { newDumpLoad } from '../../../../../proto/gen/objects.ts';
import { restoreFindings } from '../../../../../manager/reports/problems/cluster-restore.ts';
import { RestoreRig } from '../../../../lib/manager/restore-rig.ts';

async function backedUp(
  load,
  volumes = ['data'],
  replaces = volumes.map((name) => `/${name}`).join(),
) {
  const rig = new RestoreRig();
  const labels = {
    'shoal.backup.command': '/dump.sh',
    'shoal.backup.replaces': replaces,
    ...(load && { 'shoal.backup.load': load }),
  };
  const placement = { constraints: ['node.hostname==n2'] };
  await rig.deployWith({ db: { volumes, deploy: { labels, placement } }, app: {} });
  for (const name of volumes) {
    rig.advance(1000);
    rig.backUp(name, { fileName: 'dump' });
  }
  return rig;
}

const hasApp = (rig) => rig.started.includes('app app:1');
const problem = ({ view }) =>
  restoreFindings({ view })
    .map(({ cause, remedy }) => `${cause}: ${remedy}`)
    .join();

const snapshotsOf = (rig, ...names) => names.map((name) => rig.volume(name).operation?.snapshot);

test("the newest dump of a task's volumes fills them all, before the stack starts", async () => {
  const rig = await backedUp('psql', ['data', 'wal']);
  await rig.restore();
  expect((await rig.planRestore()).Missing).toEqual([]);
  expect([snapshotsOf(rig, 'data', 'wal'), rig.started]).toEqual([['', '22222222'], []]);
  expect(rig.volume('data').operation.id).toBe(rig.volume('wal').operation.id);
  await rig.end('data');
  await rig.end('wal');
  expect(hasApp(rig)).toBe(true);
  expect(await rig.progress()).toMatchObject({
    Ended: true,
    'volume data': 'done: loaded on new from its dump',
  });
});

test('a load that keeps failing names the command that continues', async () => {
  const rig = await backedUp('typo');
  await rig.restore();
  for (let count = 0; count < 4; count += 1) {
    await rig.end('data', 'not found');
    await rig.pass(20);
  }
  expect((await rig.progress())['volume data']).toMatch(/^failed: .*not found.*--from backup/);
});

test('a load that 0.7.0 has begun holds the services until the volume is restored', async () => {
  const rig = await backedUp('psql');
  await rig.restore();
  const restore = clusterRestore(rig.view);
  const volumes = restore.volumes.map((one) => ({
    ...one,
    attempts: 0,
    load: newDumpLoad({ operationId: one.operationId }),
  }));
  rig.fixture.change({ ops: [putRestore({ ...restore, volumes })] });
  await rig.end('data');
  await rig.pass(900);
  expect(hasApp(rig)).toBe(false);
  expect(problem(rig)).toMatch(/was not loaded.*"shoal volume restore data 11111111"/);
  rig.fixture.change({
    ops: [putOperation('data', { ...rig.volume('data').operation, id: 'own' })],
  });
  await rig.pass();
  expect([hasApp(rig), problem(rig)]).toEqual([true, '']);
});

test.each(['/data,/conf', '/data', 'none'])(
  'no dump of %s goes on top of a database that comes back as files',
  async (replaces) => {
    const rig = await backedUp('psql', ['data', 'conf'], replaces);
    rig.backUp('data');
    await rig.restore();
    await rig.end('data');
    expect(rig.restoring()).toEqual([]);
  },
);

test.each([false, true])(
  'uploads come back as files beside the dump (later dumps: %s)',
  async (hasLater) => {
    const rig = await backedUp('psql', ['data', 'uploads'], '/data');
    rig.backUp('uploads');
    if (hasLater) rig.backUp('uploads', { fileName: 'dump' });
    await rig.restore();
    const { Missing, Warnings } = await rig.planRestore();
    expect([Missing, Warnings.join().includes('gets the files of snapshot 3333')]).toEqual([
      [],
      hasLater,
    ]);
    expect(snapshotsOf(rig, 'data', 'uploads')).toEqual(['11111111', '33333333']);
  },
);

test('a volume with only the dumps of 0.4.0 gets its dump, and the plan names its files', async () => {
  const rig = await backedUp('psql', ['data'], '');
  await rig.restore();
  expect((await rig.planRestore()).Missing.join()).toContain('volume data is only a dump');
  expect(snapshotsOf(rig, 'data')).toEqual(['11111111']);
});

test('an extra dump is named and not loaded', async () => {
  const rig = await backedUp('psql', ['data'], '');
  rig.backUp('data');
  rig.backUp('data', { fileName: 'dump', series: extraDumpSeries(rig.volume('data')) });
  await rig.restore();
  expect((await rig.planRestore()).Warnings.join()).toContain('"shoal volume dump data 33333333"');
  expect(snapshotsOf(rig, 'data')).toEqual(['22222222']);
});

test('without a load command, the plan names the label', async () => {
  const rig = await backedUp('');
  await rig.restore();
  expect((await rig.planRestore()).Missing.join()).toContain("'shoal.backup.load=COMMAND' shop_db");
});
