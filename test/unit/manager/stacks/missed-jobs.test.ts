import { expect, test } from 'vitest';
import {
  missedFields,
  missedJobNotes,
  runsAfter,
} from '../../../../manager/stacks/data/rules/missed-jobs.ts';
import { missedJobFindings } from '../../../../manager/reports/problems/missed-jobs.ts';
import { putHome } from '../../../../manager/volumes/rules/changes.ts';
import { volumeRow } from '../../../../manager/volumes/rules/users.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const mount = (text) => {
  const [source, target] = text.split(':');
  return { type: 'volume', source, target };
};
const project = (version, { volumes = ['data:/data'], ...db } = {}) => ({
  db: { volumes: volumes.map(mount), ...db },
  migrate: { image: `migrate:${version}`, depends_on: { db: { condition: 'service_started' } } },
  web: {
    volumes: [mount('uploads:/uploads')],
    depends_on: { migrate: { condition: 'service_completed_successfully' } },
  },
});
const more = {
  volumes: Object.fromEntries(
    ['data', 'other', 'uploads'].map((key) => [key, { name: `shop_${key}` }]),
  ),
};
const actionOf = ({ Services }) => Services.find(({ Name }) => Name === 'migrate').Action;

async function restored() {
  const rig = new ReleasesRig();
  await rig.deploy(project(1), more);
  const snapshotMs = rig.view.clusterMs;
  rig.run(5000);
  await rig.deploy(project(2), more);
  rig.run(5000);
  const missedRuns = runsAfter(rig.view, 'shop_data', snapshotMs);
  const home = {
    ...volumeRow(rig.view, 'shop_data').home,
    ...missedFields(rig.view, 'shop_data', missedRuns, rig.view.clusterMs + 1000),
  };
  rig.fixture.change({ ops: [putHome('shop_data', home)] });
  return { rig, snapshotMs };
}

test('a restore names the later jobs that work on its volume', async () => {
  const { rig, snapshotMs } = await restored();
  expect(missedJobNotes(rig.view, 'shop_data', snapshotMs).join()).toContain(
    'job run shop_migrate',
  );
  expect(missedJobNotes(rig.view, 'shop_uploads', snapshotMs)).toEqual([]);
  const beforeRestoreMs = volumeRow(rig.view, 'shop_data').home.missedSinceMs - 1;
  expect(missedJobNotes(rig.view, 'shop_data', beforeRestoreMs)).toEqual([]);
});

test('a backup of restored data lacks the undone run too, and one from before the restore has it', async () => {
  const { rig } = await restored();
  const { missedRuns, missedSinceMs } = volumeRow(rig.view, 'shop_data').home;
  expect(runsAfter(rig.view, 'shop_data', missedSinceMs)).toEqual([]);
  expect(runsAfter(rig.view, 'shop_data', missedSinceMs + 1)).toEqual([expect.any(String)]);
  const again = missedFields(rig.view, 'shop_data', missedRuns, missedSinceMs + 9000);
  expect(again).toEqual({ missedRuns, missedSinceMs });
});

test.for([
  ['a deploy', (rig) => rig.deploy(project(2), more)],
  ['a rollback', (rig) => rig.rollBack()],
])('an undone job is a problem until %s', async ([, repair]) => {
  const { rig } = await restored();
  expect(missedJobFindings(rig)).toMatchObject([{ kind: 'job-undone' }]);
  await repair(rig);
  expect(missedJobFindings(rig)).toEqual([]);
});

test.for([
  [{}, { image: 'db:2' }, 'unchanged'],
  [{}, { volumes: ['data:/data', 'other:/dumps'] }, 'unchanged'],
  [{}, { volumes: ['other:/data'] }, 'restart'],
  [{ volumes: [] }, { volumes: [] }, 'unchanged'],
  [{ volumes: [] }, { volumes: [], image: 'db:2' }, 'restart'],
])('when its database goes from %j to %j, the job is planned as %s', async ([from, to, action]) => {
  const rig = new ReleasesRig();
  await rig.deploy(project(1, from), more);
  expect(actionOf(await rig.plan(project(1, to), more))).toBe(action);
});

test('a job that returns to the project runs again on another volume', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(project(1), more);
  await rig.deploy({ db: project(1).db }, more);
  expect(actionOf(await rig.plan(project(1, { volumes: ['other:/data'] }), more))).toBe('restart');
});
