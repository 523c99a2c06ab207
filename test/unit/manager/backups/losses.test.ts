// What a user learns when a volume's home dies, and when its data is given up.
import { expect, test } from 'vitest';
import { createOp } from '../../../../manager/store/ops.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { putHome } from '../../../../manager/volumes/rules/changes.ts';

import { runSteps } from '../../../../common/pure/steps.ts';
import { ProblemList } from '../../../../manager/reports/problems/problem-list.ts';
import { lossOps } from '../../../../manager/volumes/rules/losses.ts';
import {
  CopyState,
  newCluster,
  newClusterLifecycle,
  newCopyRecord,
  newVolumeCopy,
  NodeState,
  Table,
} from '../../../../proto/gen/objects.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';
import { NotifyRig } from '../../../lib/manager/notify-rig.ts';

const hourMs = 3_600_000;
const losses = (rig) => rig.view.rows(Table.incidents).map(({ record }) => record.cause);

/** The remedy of the volume's problem, which must not be listed beneath its node's. */
function remedy(rig) {
  const manager = { hasLeader: true, isReachable: () => true, warnings: [], certificates: [] };
  const sources = { view: rig.view, nowMs: rig.clock.wallMs(), nodeId: 'n1', ...manager };
  return runSteps(new ProblemList().compute(sources, { suggests: true })).find(
    ({ Kind, CausedBy }) => Kind === 'volume-home-unavailable' && !CausedBy,
  )?.Remedy;
}

/** The volume `data` on n2, with a backup from midnight. */
async function setUp(level?) {
  const rig = new BackupsRig(level);
  await rig.setRepository();
  rig.nodeState('n3', NodeState.nodeDown);
  await rig.deploy({});
  rig.nodeState('n3', NodeState.nodeReady);
  await rig.fill('data');
  await rig.backUp();
  await rig.pass(3 * hourMs);
  return rig;
}

test('status offers the backup with its age, and the recovery records its loss once', async () => {
  const rig = await setUp();
  rig.nodeState('n2', NodeState.nodeDown);
  expect(remedy(rig)).toBe(
    'run "shoal volume recover data --to n3 --from backup" to continue from the backup, whose data is 3 hours old; or bring back n2, which has the later writes',
  );
  rig.hooks.stage = () => Promise.reject(new ShoalError('diskFull', 'no space'));
  await rig.restore({ To: 'n3' });
  expect(losses(rig)).toEqual([]);
  rig.hooks = {};
  await rig.restore({ To: 'n3' });
  await rig.changeLeader();
  expect(losses(rig)).toEqual([
    expect.stringMatching(/^volume data .* a backup, as of .*T00:00:00Z/),
  ]);
});

test('status prefers a stale copy only if it is known to be newer than the backup', async () => {
  const rig = await setUp();
  const { lineage, generation } = rig.volume().home;
  const left = (age) => {
    const state = CopyState.copySealed;
    const record = newCopyRecord({ lineage, generation: generation + 2 - age, state });
    rig.copy('n3', 'data', { record });
    return remedy(rig);
  };
  const home = { ...rig.volume().home, generation: generation + 2 };
  rig.fixture.change({ ops: [putHome('data', { ...home, sinceMs: rig.clock.wallMs() - hourMs })] });
  rig.nodeState('n2', NodeState.nodeDown);
  expect(left(1)).toMatch(/^run "shoal volume recover data --to n3 --from stale".* 60 minutes old/);
  expect(left(2)).toMatch(/^run "shoal volume recover data --to n3 --from backup"/);
});

test.each([
  ['empty', undefined, /^volume data continues empty/],
  ['stale', CopyState.copySealed, /^volume data continues from its copy on n3, as of/],
  [
    undefined,
    CopyState.copyLive,
    /^volume data continues from its copy on n3, whose age is unknown/,
  ],
])('a change of the home (from: %s) records its loss', async (from, state, text) => {
  const rig = await setUp();
  const { home } = rig.volume();
  rig.fixture.change({ ops: [putHome('data', { ...home, generation: home.generation + 1 })] });
  const record = newCopyRecord({ lineage: home.lineage, generation: home.generation, state });
  if (from !== 'empty') rig.copy('n3', 'data', { record });
  const copy = newVolumeCopy({ name: 'data', record });
  rig.onCall = (node) => ({ copies: node === 'n3' && from !== 'empty' ? [{ copy }] : [] });
  rig.nodeState('n2', NodeState.nodeDown);
  const request = { name: 'data', node: 'n3', from, token: '', dryRun: false };
  await rig.api.volumes[from ? 'recover' : 'adopt'](admin, request);
  expect(losses(rig)).toEqual([expect.stringMatching(text)]);
});

test('a cluster with a manager of the last release recovers without the record', async () => {
  const rig = await setUp(7);
  rig.nodeState('n2', NodeState.nodeDown);
  await rig.restore({ To: 'n3' });
  expect([rig.volume().home.nodeId, losses(rig)]).toEqual(['n3', []]);
});

test('each loss reaches the notifiers once, also across a change of the leader', async () => {
  const rig = new NotifyRig();
  const value = newCluster({ id: 'c1', lifecycle: newClusterLifecycle({ level: newestLevel }) });
  rig.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
  await rig.add();
  await rig.add('quiet', { Events: ['updates'] });
  await rig.pass(60);
  const lose = (loss) => {
    rig.fixture.wallMs += 1;
    rig.fixture.change({ ops: lossOps(rig.fixture.view, loss, rig.fixture.wallMs) });
  };
  await rig.changeLeader(() => {
    lose({ name: 'data', source: 'a backup', dataMs: 1_700_000_000_000 });
    lose({ name: 'data' });
  });
  await rig.pass(10);
  const Text =
    'volume data continues from a backup, as of 2023-11-14T22:13:20Z: everything written after that may be lost';
  expect(rig.take()).toMatchObject([
    {
      Headline: `${Text} (and 1 more)`,
      Losses: [
        { Volume: 'data', DataFrom: '2023-11-14T22:13:20Z', Text },
        { Text: 'volume data continues empty: all its data is lost' },
      ],
    },
  ]);
  await rig.changeLeader();
  await rig.pass(3600);
  expect(rig.take()).toEqual([]);
});
