// A container that holds a database, with the managers' deciders and the agents' task runners on virtual time.
import { afterEach, beforeEach, expect, test } from 'vitest';

import { StatusWriter } from '../../../../manager/agents/dispatcher/status-writer.ts';
import { drainedTasks } from '../../../../manager/controlapi/moves/move-views.ts';
import { whyNeverMoved } from '../../../../manager/lifecycle/overlap.ts';
import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { checkVolumes } from '../../../../manager/volumes/transition/check.ts';
import {
  newAcceptedRisk,
  newRiskAcceptance,
  newSeenDatabase,
  newVolumeInventory,
  NodeState,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { RunnerNode } from '../../../lib/manager/runner-node.ts';

let rig, clock, nodes;

beforeEach(() => {
  rig = new ReleasesRig();
  rig.playsNodes = false;
  clock = new VirtualClock();
  clock.wallMs = () => rig.fixture.wallMs;
  nodes = [new RunnerNode(rig, clock, 'n1'), new RunnerNode(rig, clock, 'n2')];
});
afterEach(() => Promise.all(nodes.map(({ group }) => group[Symbol.asyncDispose]())));

async function pass(seconds) {
  for (let step = 0; step < 2 * seconds; step += 1) {
    await clock.settle();
    rig.advance(500);
    await clock.advance(500);
    for (const one of nodes) one.exchange();
    rig.run();
  }
}

async function deploy(web = {}, others = {}) {
  const { Release } = await rig.start({ web, ...others }, { volumes: { data: { name: 'data' } } });
  for (;;) {
    await pass(1);
    const status = await rig.status(Release);
    if (status.EndedAt !== undefined) return status;
  }
}

function problems() {
  const steps = serviceFindings({ view: rig.view, nowMs: rig.fixture.wallMs });
  for (let step = steps.next(); ; step = steps.next())
    if (step.done) return step.value.map(({ cause, remedy }) => `${cause}; ${remedy}`).join('\n');
}

const withData = { volumes: [{ type: 'volume', source: 'data', target: '/data' }] };
const tasks = () => rig.tasks(rig.named('web').id).toSorted((a, b) => a.rowVersion - b.rowVersion);
const first = () => tasks()[0];
const node = () => nodes.find(({ id }) => id === first().nodeId);

const drain = { availability: NodeAvailability.drain };
async function holding(web = {}) {
  await deploy(web);
  const { id: taskId, nodeId } = first();
  const databases = [newSeenDatabase({ taskId, database: 'SQLite', path: '/app/a.db' })];
  rig.nodeDescription(nodeId, { volumes: newVolumeInventory({ databases }) });
  return nodeId;
}
const kept = [{ desiredState: TaskState.running, reportedState: TaskState.running }];

test('stays through a drain and a restart of the daemon, until the risk is accepted', async () => {
  const id = await holding();
  rig.nodeSpec(id, drain);
  const { state, description } = rig.view.node(id).status;
  const seen = {
    state,
    message: '',
    description: { ...description, volumes: newVolumeInventory() },
  };
  const { proposer } = rig;
  const writer = new StatusWriter({ proposer, clock, newSetId: proposer.newSetId });
  await writer.setStatus(id, seen, new AbortController().signal);
  await pass(70);
  expect(tasks()).toMatchObject(kept);
  const command = 'shoal risk accept database-no-volume:shop_web';
  expect(drainedTasks(rig.view, rig.view.node(id))[0].Stays).toContain(command);
  expect(problems()).toContain(command);
  const spec = newRiskAcceptance({ instance: rig.named('web').id });
  const value = newAcceptedRisk({ id: 'database-no-volume:shop_web', spec });
  rig.fixture.change({ ops: [createOp({ kind: 'acceptedRisk', value })] });
  await pass(20);
  expect(tasks().find(isLive).nodeId).not.toBe(id);
});

test.each([{}, { restart: 'no' }])('stops for a reboot, and starts again: %j', async (web) => {
  const id = await holding(web);
  rig.nodeSpec(id, { ...drain, labels: new Map([['shoal.keep-volumes', 'reboot']]) });
  await pass(2);
  expect(drainedTasks(rig.view, rig.view.node(id))).toMatchObject([{ State: 'stopped' }]);
  await node().reboot();
  node().isConnected = true;
  await pass(5);
  rig.nodeSpec(id, { availability: NodeAvailability.active });
  await pass(2);
  expect(tasks()).toMatchObject(kept);
});

test('waits for a node that is down', async () => {
  rig.nodeState(await holding(), NodeState.nodeDown);
  await pass(10);
  expect(tasks()).toMatchObject(kept);
});

test('is not rebalanced', async () => {
  await holding({ scale: 2 });
  expect(whyNeverMoved(rig.view, rig.named('web'))).toBe('a database in its container');
});

test('keeps its volume from being moved or restored', async () => {
  await holding(withData);
  for (const kind of ['move', 'restore'])
    expect(checkVolumes(rig.view, kind, ['data'])).toMatchObject([{ effect: 'refuse' }]);
});
