// Which nodes pull a spare image and when, and where a failover goes.
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { ImagePlacer } from '../../../../manager/images/placement/placement-job.ts';
import { spareImageRisks } from '../../../../manager/reports/risks/spare-images.ts';
import { putHome } from '../../../../manager/volumes/rules/changes.ts';
import { newSparePull } from '../../../../proto/gen/images.ts';
import { newTaskStatus, NodeState, Table, TaskState } from '../../../../proto/gen/objects.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { givePairs } from '../../../lib/manager/give-pairs.ts';
import { HomesRig } from '../../../lib/manager/homes-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { isLive } from '../../../../manager/store/task-state.ts';

const minuteMs = 60_000;
const web = { mounts: [], image: 'web:1' };
let rig, clock, pulls, onPull;
/** The digests of each node's images, by `NODE IMAGE`. */
let held;

beforeEach(() => {
  [rig, clock, pulls, held] = [new HomesRig(), new VirtualClock(), [], new Map()];
  onPull = () => undefined;
});

const risks = () => spareImageRisks(rig).map(({ cause }) => cause);
const live = (name) => rig.view.tasksOfService(rig.serviceNamed(name).id).filter(isLive);
const nodesOf = (name) =>
  live(name)
    .map(({ nodeId }) => nodeId)
    .toSorted();
const put = (id, kind, value) => rig.fixture.change({ ops: [putValue(id, { kind, value })] });

function create(name, options, digests = ['a']) {
  rig.create(name, options);
  for (const id of nodesOf(name)) held.set(`${id} ${options.image}`, digests);
}

function lose(id) {
  put(id, 'nodeStatus', { ...rig.view.node(id).status, state: NodeState.nodeDown });
  rig.run();
}

function channelTo(id) {
  async function unary({ name }, { image }, { signal }) {
    const key = `${id} ${image}`;
    if (name.endsWith('pullSpare')) {
      pulls.push(id);
      const refusal = await onPull(id, signal);
      if (refusal === undefined) held.set(key, ['a']);
      return newSparePull(refusal ?? { hasBegun: true });
    }
    if (name.endsWith('fetchImage') && !held.has(key)) {
      pulls.push(id);
      held.set(key, ['a']);
    }
    if (!held.has(key)) throw new ShoalError('notFound', 'No such image');
    return { digests: held.get(key) };
  }
  return { unary };
}

/** Starts a leader's job, and lets it work for half a minute. */
async function lead() {
  const submit = async ({ ops }) => (rig.fixture.change({ ops }), { kind: 'done' });
  const proposer = { view: rig.view, barrier: async () => undefined, submit };
  const parts = {
    proposer,
    clock,
    channelTo,
    newSetId: () => '',
    subscribe: () => () => undefined,
  };
  const stop = new AbortController();
  const running = new ImagePlacer(parts).run(0, stop.signal).catch((error: unknown) => {
    if (error !== stop.signal.reason) throw error;
  });
  const end = () => (stop.abort(new Error('ended')), running);
  onTestFinished(end);
  await clock.settle();
  await clock.advance(30_000);
  return end;
}

test.each([
  ['one replica', {}, ['n2']],
  ['a constraint', { constraints: ['node.id!=n2'] }, ['n3']],
  ['only one node', { constraints: ['node.id==n1'] }, []],
  ['replicas on two nodes', { replicas: 2 }, []],
  ['no replica', { replicas: 0 }, []],
  ['a volume', { mounts: ['data'] }, []],
])(
  'pulls what a service with %s needs, and rests even under a new leader',
  async (_, more, nodes) => {
    create('web', { ...web, ...more });
    await (
      await lead()
    )();
    const { revision } = rig.view;
    await lead();
    await clock.advance(30 * minuteMs);
    expect([pulls, risks(), rig.view.revision]).toEqual([nodes, [], revision]);
  },
);

test("only the standby's copy counts for a service with data", async () => {
  create('db', { image: 'db:1' });
  held.set('n2 db:1', ['a']);
  givePairs(rig, ['data'], { nodeId: 'n3' });
  await lead();
  expect(pulls).toEqual(['n3']);
});

test('backs off from a registry that refuses, and notices a pull by hand', async () => {
  create('web', web);
  onPull = () => Promise.reject(new ShoalError('notFound', 'No such image: web:1: denied'));
  await lead();
  expect(risks()).toEqual([expect.stringContaining('web:1: n2 cannot pull it: denied')]);
  await clock.advance(300 * minuteMs);
  expect(pulls).toEqual(['n2', 'n3', 'n2', 'n3', 'n2']);
  held.set('n3 web:1', ['a']);
  await clock.advance(4 * minuteMs);
  expect(risks()).toEqual([]);
});

test('runs one pull at a time, reports a slow one late, and ends it with its service', async () => {
  create('web', web);
  create('www', { ...web, image: 'www:1' });
  onPull = (_, signal) => clock.sleep(60 * minuteMs, signal);
  await lead();
  await clock.advance(9 * minuteMs);
  expect([pulls.length, risks().length]).toEqual([1, 0]);
  await clock.advance(3 * minuteMs);
  expect([pulls.length, risks().length]).toEqual([1, 2]);
  rig.remove('web');
  await clock.advance(3 * minuteMs);
  expect([pulls.length, rig.view.rows(Table.pulledImages).length]).toEqual([2, 1]);
});

test('waits for room on a disk', async () => {
  create('web', web);
  rig.nodeDescription('n3', { engineAvailable: false });
  onPull = () => ({ diskPercentMax: 75 });
  await lead();
  expect(risks()).toEqual([expect.stringContaining('disk of n2 would be more than 75 % full')]);
  onPull = () => undefined;
  await clock.advance(2 * minuteMs);
  expect([pulls, risks()]).toEqual([['n2', 'n2'], []]);
});

test('never pulls the name of an image that was built on its node', async () => {
  create('web', web, []);
  await lead();
  expect([pulls, risks()]).toEqual([[], [expect.stringContaining('built or loaded')]]);
});

test("leaves most of Docker Hub's limit to deploys", async () => {
  for (let at = 0; at < 26; at += 1) create(`web${at}x`, { ...web, image: `web:${at}` });
  await lead();
  await clock.advance(minuteMs);
  expect([pulls.length, risks()]).toEqual([25, [expect.stringContaining('Docker Hub')]]);
});

test("a standby's pull counts against that limit once, however often it is repeated", async () => {
  create('db', { image: 'db:1' });
  givePairs(rig, ['data'], { nodeId: 'n3' });
  await lead();
  await clock.advance(60 * minuteMs);
  for (let at = 0; at < 25; at += 1) create(`web${at}x`, { ...web, image: `web:${at}` });
  await clock.advance(5 * minuteMs);
  expect([pulls.length, risks()]).toEqual([25, [expect.stringContaining('Docker Hub')]]);
});

test.each([
  ['waits for the limit without barring a takeover', '', 25],
  ['does not wait if a failed pull bars the takeover', 'the image of service db: denied', 26],
])("a standby's pull %s", async (_, standbyImageError, count) => {
  for (let at = 0; at < 25; at += 1) create(`web${at}x`, { ...web, image: `web:${at}` });
  await lead();
  await clock.advance(minuteMs);
  create('db', { image: 'db:1' });
  givePairs(rig, ['data'], { nodeId: 'n3' });
  rig.fixture.change({ ops: [putHome('data', { ...rig.volume().home, standbyImageError })] });
  await clock.advance(5 * minuteMs);
  expect([pulls.length, rig.volume().home.standbyImageError]).toEqual([count, '']);
});

test('a last replica fails over to the running image of its tag, and an update pulls the tag', async () => {
  create('web', web);
  held.set('n2 web:1', ['older']).set('n3 web:1', ['a']);
  await lead();
  lose('n1');
  const keeps = () => assignmentOf(rig.view, live('web')[0]).keepsImage;
  expect([pulls, nodesOf('web'), keeps()]).toEqual([[], ['n3'], true]);
  rig.change('web', { ...web, constraints: ['node.id==n3'], task: { forceUpdate: 1 } });
  expect(keeps()).toBe(false);
});

test('other replicas spread as usual, until a pull fails', () => {
  rig.node('n4');
  create('web', { ...web, replicas: 2 });
  rig.silent.add('n3');
  lose('n1');
  expect(nodesOf('web')).toEqual(['n2', 'n3']);
  const status = newTaskStatus({ state: TaskState.rejected, error: 'No such image: web:1' });
  put(live('web').find(({ nodeId }) => nodeId === 'n3').id, 'taskStatus', status);
  rig.run(10_000);
  expect(nodesOf('web')).toEqual(['n2', 'n2']);
});

test.each([
  ['No such image: web:1', 5000],
  ['invalid mount config', 60_000],
])('after repeated errors "%s", a task with its image waits %i ms', (error, delayMs) => {
  rig.silent = new Set(['n1', 'n2', 'n3']);
  rig.create('web', web);
  const report = (status) => put(live('web')[0].id, 'taskStatus', newTaskStatus(status));
  while (live('web')[0].delayMs < minuteMs) {
    const [task] = live('web');
    report({ state: TaskState.rejected, error });
    rig.run(task.delayMs);
  }
  report({ state: TaskState.ready });
  rig.run(delayMs - 2000);
  expect(live('web')[0].desiredState).toBe(TaskState.ready);
  rig.run(3000);
  expect(live('web')[0]).toMatchObject({ desiredState: TaskState.running, delayMs });
});
