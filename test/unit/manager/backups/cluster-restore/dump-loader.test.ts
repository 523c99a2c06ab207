import { expect, test } from 'vitest';

import { ShoalError } from '../../../../../common/pure/errors.ts';
import { extraDumpSeries } from '../../../../../manager/backups/rules/backup-method.ts';
import { beginSeries } from '../../../../../manager/backups/rules/backups.ts';
import { awaitsLoad } from '../../../../../manager/backups/rules/dumps.ts';
import { restoreFindings } from '../../../../../manager/reports/problems/cluster-restore.ts';
import { RestoreRig } from '../../../../lib/manager/restore-rig.ts';

async function backedUp(
  load,
  volumes = ['data'],
  replaces = volumes.map((name) => `/${name}`).join(),
) {
  const rig = new RestoreRig();
  const labels = {
    'shoal.backup.command': 'pg_dumpall',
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

async function finishLoad(rig, error?) {
  if (error) rig.loads.at(-1).reject(new ShoalError('failedPrecondition', error));
  else rig.loads.at(-1).resolve();
  await rig.pass();
}

async function setLabel(rig, command) {
  const { spec, version } = rig.view
    .services()
    .find((one) => one.current.spec.name === 'shop_db').current;
  const labels = new Map(spec.labels).set('shoal.backup.load', command);
  await rig.api.updateService(rig.caller.context, 'shop_db', version, { ...spec, labels }, {});
  await rig.pass();
}

async function failedThrice() {
  const rig = await backedUp('typo');
  await rig.restore();
  for (let count = 0; count < 3; count += 1) {
    await rig.end('data');
    await finishLoad(rig, 'not found');
  }
  return rig;
}

test("the newest dump of a task's volumes is loaded once, before its clients start or a backup runs", async () => {
  const rig = await backedUp('psql', ['data', 'wal']);
  await rig.restore();
  expect((await rig.planRestore()).Missing).toEqual([]);
  await rig.end('data');
  await rig.end('wal');
  expect([hasApp(rig), awaitsLoad(rig.view, rig.volume('data'))]).toEqual([false, true]);
  await finishLoad(rig);
  expect(rig.loads).toMatchObject([{ command: 'psql', snapshot: '22222222' }]);
  expect([hasApp(rig), awaitsLoad(rig.view, rig.volume('data'))]).toEqual([true, false]);
  expect(await rig.progress()).toMatchObject({
    Ended: true,
    'volume data': 'done: loaded on new from its dump',
  });
});

test('an interrupted load starts again from an empty volume', async () => {
  const rig = await backedUp('psql');
  await rig.restore();
  await rig.end('data');
  await rig.changeLeader();
  expect([rig.restoring(), rig.loads.length, hasApp(rig)]).toEqual([['data@new'], 1, false]);
  await rig.end('data');
  await finishLoad(rig);
  expect([rig.loads.length, hasApp(rig)]).toEqual([2, true]);
});

test('a load that keeps failing holds the clients until its command is corrected', async () => {
  const rig = await failedThrice();
  expect(await rig.progress()).toMatchObject({
    Ended: true,
    'service shop_app': 'failed: waits for the dump of volume data',
  });
  expect(problem(rig)).toMatch(/not loaded: node new: not found.*"shoal volume adopt data new"/);
  expect([rig.restoring(), hasApp(rig)]).toEqual([[], false]);
  await setLabel(rig, 'psql');
  await rig.end('data');
  await finishLoad(rig);
  expect([hasApp(rig), problem(rig)]).toEqual([true, '']);
});

test('data that the user has adopted is not emptied again', async () => {
  const rig = await failedThrice();
  rig.fixture.change(beginSeries(rig.view, 'data', rig.fixture.wallMs));
  await setLabel(rig, 'psql');
  expect([rig.restoring(), hasApp(rig), problem(rig)]).toEqual([[], true, '']);
});

test.each(['/data,/conf', '/data', 'none'])(
  'no dump of %s goes on top of a database that comes back as files',
  async (replaces) => {
    const rig = await backedUp('psql', ['data', 'conf'], replaces);
    rig.backUp('data');
    await rig.restore();
    await rig.end('data');
    expect([rig.restoring(), rig.loads]).toEqual([[], []]);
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
    expect(rig.volume('uploads').operation.snapshot).toBe('33333333');
    await rig.end('data');
    await rig.end('uploads');
    await finishLoad(rig);
    expect([rig.loads, hasApp(rig)]).toMatchObject([[{ snapshot: '11111111' }], true]);
  },
);

test('a volume with only the dumps of 0.4.0 gets its dump, and the plan names its files', async () => {
  const rig = await backedUp('psql', ['data'], '');
  await rig.restore();
  expect((await rig.planRestore()).Missing.join()).toContain('volume data is only a dump');
  await rig.end('data');
  await finishLoad(rig);
  expect(hasApp(rig)).toBe(true);
});

test('an extra dump is named and not loaded', async () => {
  const rig = await backedUp('psql', ['data'], '');
  rig.backUp('data');
  rig.backUp('data', { fileName: 'dump', series: extraDumpSeries(rig.volume('data')) });
  await rig.restore();
  expect((await rig.planRestore()).Warnings.join()).toContain('"shoal volume dump data 33333333"');
  await rig.end('data');
  expect([rig.loads, hasApp(rig)]).toEqual([[], true]);
});

test('without the label, the plan and the status name the command that continues', async () => {
  const rig = await backedUp('');
  await rig.restore();
  await rig.pass();
  const command = /--label-add 'shoal.backup.load=psql .*' shop_db/;
  expect((await rig.planRestore()).Missing.join()).toMatch(command);
  expect(problem(rig)).toMatch(command);
  const kinds = (await rig.api.problems.ofLeader()).map(({ Kind }) => Kind);
  expect(kinds).toEqual(['restore-unfinished', 'service-down']);
  expect(rig.started).toEqual([]);
  await setLabel(rig, 'psql');
  await rig.end('data');
  await finishLoad(rig);
  expect(hasApp(rig)).toBe(true);
});
