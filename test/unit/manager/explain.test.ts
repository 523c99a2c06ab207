// Shows what `shoal explain` prints, by scripts, and that its verdicts and suggestions agree with the real scheduler.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Allocator } from '../../../manager/allocator/allocator.ts';
import { GlobalDecider } from '../../../manager/orchestrator/global/global.ts';
import { ReplicatedDecider } from '../../../manager/orchestrator/replicated/replicated.ts';
import { RestartDecider } from '../../../manager/orchestrator/restart/restart.ts';
import { UpdateDecider } from '../../../manager/orchestrator/update/update.ts';
import { explainService } from '../../../manager/reports/explain/explain-service.ts';
import { hasRoom } from '../../../manager/scheduler/has-room.ts';
import { Scheduler } from '../../../manager/scheduler/scheduler.ts';
import { isLive, isPlaced, isTerminal } from '../../../manager/store/task-state.ts';
import { newEnginePlugin, NodeState, TaskState } from '../../../proto/gen/objects.ts';
import {
  newGenericResource,
  newLogDriver,
  newPlatform,
  NodeAvailability,
} from '../../../proto/gen/specs.ts';
import { DeciderRig } from '../../lib/deciders/decider-rig.ts';
import { runScript } from '../../lib/deciders/decider-script.ts';
import { parseServiceSpec } from '../../lib/deciders/decider-words.ts';

test('a pending task gets a verdict per node and the smallest changes', async () => {
  await runScript('explain/placement.txt');
});

test('a task that waits for something else says for what', async () => {
  await runScript('explain/waits.txt');
});

/** A generator that mostly yields `usual`, so that a random case has few problems at a time. */
const rarely = (usual, ...others) => fc.constantFrom(usual, usual, usual, usual, ...others);

const nodeShape = fc.record({
  zone: fc.constantFrom('a', 'b', ''),
  cpus: fc.constantFrom(1, 2, 4),
  memory: fc.constantFrom(512, 1001, 2048),
  gpus: fc.nat({ max: 2 }),
  state: rarely(NodeState.nodeReady, NodeState.nodeDown),
  availability: rarely(NodeAvailability.active, NodeAvailability.pause, NodeAvailability.drain),
  engineAvailable: rarely(true, false),
  architecture: rarely('x86_64', 'aarch64'),
  log: rarely('gelf', 'local'),
});

const serviceShape = fc.record({
  mode: rarely('replicated', 'global'),
  replicas: fc.constantFrom('1', '2', '5'),
  cpus: rarely('0', '0.75', '3'),
  memory: rarely('0', '300', '512', '1500'),
  max: rarely('0', '1', '2'),
  ports: rarely('', 'host:80:80', 'host:81:80'),
  platforms: rarely('', 'linux/amd64'),
  constraints: rarely(
    '',
    'node.labels.zone==a',
    'node.labels.zone!=b,node.hostname!=n0',
    'node.labels.zone==a,node.labels.zone==b',
  ),
  gpus: rarely(0, 1),
  log: rarely('', 'gelf'),
});

const clusterShape = fc.record({
  nodes: fc.array(nodeShape, { minLength: 1, maxLength: 4 }),
  others: fc.array(serviceShape, { maxLength: 2 }),
  web: serviceShape,
});

const gpus = (count) => (count === 0 ? [] : [newGenericResource({ kind: 'gpu', count })]);

function specOf(shape) {
  const spec = parseServiceSpec(new Map(Object.entries(shape)));
  const reservations = { ...spec.task.reservations, genericResources: gpus(shape.gpus) };
  const logDriver = newLogDriver({ name: shape.log });
  return { ...spec, task: { ...spec.task, reservations, logDriver } };
}

const creators = () => [new ReplicatedDecider(), new GlobalDecider(), new Allocator()];

/** Builds a cluster in which the other services are placed and the tasks of `web` are pending. */
function build({ nodes, others, web }) {
  const rig = new DeciderRig();
  for (const [index, node] of nodes.entries()) {
    const labels = new Map(node.zone === '' ? [] : [['zone', node.zone]]);
    rig.node(`n${index}`, {
      state: node.state,
      spec: { labels, availability: node.availability },
      description: {
        nanoCpus: node.cpus * 1e9,
        memoryBytes: node.memory * 2 ** 20,
        genericResources: gpus(node.gpus),
        engineAvailable: node.engineAvailable,
        platform: newPlatform({ os: 'linux', architecture: node.architecture }),
        plugins: [newEnginePlugin({ type: 'Log', name: node.log })],
      },
    });
  }
  for (const [index, shape] of others.entries()) rig.service(`other${index}`, specOf(shape));
  rig.converge([...creators(), new Scheduler()]);
  rig.service('web', specOf(web));
  rig.converge(creators());
  return rig;
}

function placementOf(rig) {
  const { Waiting } = explainService(rig.view, rig.view.service('web'), rig.fixture.wallMs);
  return Waiting.find(({ Cause }) => Cause === 'placement');
}

const placed = (rig) => rig.tasks('web').filter((task) => isPlaced(task) && isLive(task));

/** Runs the deciders for `web` only, so that no other service takes the room, and plays the nodes. */
function settle(rig) {
  const all = [...creators(), new UpdateDecider(hasRoom), new RestartDecider(), new Scheduler()];
  for (let round = 0; round < 12; round += 1) {
    for (const decider of all)
      for (const key of [...decider.allKeys(rig.view)].flat())
        if (key.includes('/web')) rig.settle(decider, key);
    for (const task of rig.tasks('web').filter((one) => isPlaced(one) && !isTerminal(one))) {
      const state = Math.min(task.desiredState, TaskState.shutdown);
      if (state > task.reportedState) rig.report(task, state);
    }
    rig.advance(10_000);
  }
}

test('a task fits on a node exactly when the scheduler would place it there', async () => {
  const seen = new Set();
  const property = fc.property(clusterShape, (shape) => {
    const group = placementOf(build(shape));
    for (const { ID, Problems } of group.Nodes) {
      const rig = build(shape);
      for (const { id } of rig.view.nodes())
        if (id !== ID) rig.nodeSpec(id, { availability: NodeAvailability.pause });
      rig.settle(new Scheduler(), 'service/web');
      expect(placed(rig).length > 0).toBe(Problems.length === 0 && group.TaskCount > 0);
      seen.add(Problems.length === 0);
    }
    expect(group.Blocked).toBe(group.Nodes.every(({ Problems }) => Problems.length > 0));
  });
  await fc.assert(property, { numRuns: 150 });
  expect(seen.size).toBe(2);
});

/** Does what the suggestion's text and commands say. */
function follow(rig, web, { Description, Commands }) {
  const [, revived] = /(?:bring back|start the Docker Engine on) (\w+)/.exec(Description) ?? [];
  if (revived !== undefined) {
    rig.nodeState(revived, NodeState.nodeReady);
    rig.nodeDescription(revived, { engineAvailable: true });
  }
  const shape = { ...web };
  for (const command of Commands) {
    const [, kind, , ...words] = command.replaceAll("'", '').split(' ');
    const ref = words.pop();
    const flags = {
      '--availability': (word) => rig.nodeSpec(ref, { availability: NodeAvailability[word] }),
      '--label-add': (pair) => rig.nodeSpec(ref, { labels: new Map([pair.split('=')]) }),
      '--reserve-cpu': (cpus) => (shape.cpus = cpus),
      '--reserve-memory': (size) => (shape.memory = size.replace('M', '')),
      '--replicas-max-per-node': (count) => (shape.max = count),
      '--publish-rm': () => (shape.ports = ''),
      '--publish-add': (port) => (shape.ports = `host:${port.match(/\d+/g).join(':')}`),
      '--constraint-rm': (text) => {
        const left = shape.constraints.split(',').filter((one) => one !== text);
        shape.constraints = left.join(',');
      },
    };
    for (let at = 0; at < words.length; at += 2) flags[words[at]](words[at + 1]);
    if (kind === 'service') rig.update(ref, specOf(shape));
  }
}

test('each suggested change gets one more task placed', async () => {
  let followed = 0;
  const property = fc.property(clusterShape, (shape) => {
    const stuck = () => {
      const rig = build(shape);
      settle(rig);
      return rig;
    };
    for (const change of placementOf(stuck())?.Changes ?? []) {
      const rig = stuck();
      const before = placed(rig).length;
      follow(rig, shape.web, change);
      settle(rig);
      expect(placed(rig).length).toBeGreaterThan(before);
      followed += 1;
    }
  });
  await fc.assert(property, { numRuns: 150 });
  expect(followed).toBeGreaterThan(10);
});
