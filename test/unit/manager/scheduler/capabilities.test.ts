// The scheduler places a task only on a node that announces what the task needs, and explains what is missing.
import { beforeEach, expect, test } from 'vitest';
import { asId } from '../../../../common/pure/ids.ts';
import { Scheduler } from '../../../../manager/scheduler/scheduler.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { isPlaced } from '../../../../manager/store/task-state.ts';
import {
  newEnginePlugin,
  newNetwork,
  newNodeStatus,
  newTaskDesired,
  newTaskNetwork,
  newTaskPlacement,
  NodeState,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import {
  newContainerSpec,
  newEndpointSpec,
  newLogDriver,
  newMount,
  MountType,
  newNetworkAttachmentConfig,
  newNetworkSpec,
  newPortConfig,
  newTaskSpec,
  type ContainerSpec,
  type ServiceSpec,
} from '../../../../proto/gen/specs.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';

let rig: DeciderRig;

beforeEach(() => {
  rig = new DeciderRig();
  rig.node('n1', { description: { capabilities: [] } });
  for (const driver of ['overlay', 'bridge']) {
    const value = newNetwork({ id: driver, spec: newNetworkSpec({ driver }) });
    rig.fixture.change({ ops: [createOp({ kind: 'network', value })] });
  }
});

function withContainer(fields: Partial<ContainerSpec>): Partial<ServiceSpec> {
  return { task: newTaskSpec({ container: newContainerSpec(fields) }) };
}

function on(target: string): Partial<ServiceSpec> {
  return { task: newTaskSpec({ networks: [newNetworkAttachmentConfig({ target })] }) };
}

/** One task that waits for the scheduler. A global service's task names its node. */
function wait(spec: Partial<ServiceSpec>, nodeId = ''): void {
  rig.service('web', spec);
  rig.fixture.task('t', {
    serviceId: 'web',
    desired: newTaskDesired({ state: TaskState.running }),
    network: newTaskNetwork({ allocatedAtMs: 1 }),
    placement: newTaskPlacement({ nodeId }),
  });
}

function schedule(): string | undefined {
  rig.converge([new Scheduler()]);
  const task = rig.view.task(asId('t'));
  if (task !== undefined && isPlaced(task)) return 'placed';
  return task?.explanation || rig.view.service(asId('web'))?.placement?.unplaced[0]?.explanation;
}

test('a waiting task is scheduled again when a node gains the capability', () => {
  wait(on('overlay'));
  expect(schedule()).toBe('no suitable node (overlay networks not supported on 1 node)');
  const watcher = rig.fixture.store.watch(undefined, () => undefined);
  rig.nodeDescription('n1', { capabilities: ['overlay'] });
  const take = watcher.take();
  const events = take.kind === 'events' ? take.events : [];
  expect(events.flatMap((event) => new Scheduler().keysOf(event, rig.view))).toEqual([
    'service/web',
  ]);
  expect(schedule()).toBe('placed');
});

test('a node without a description gets no task', () => {
  rig.fixture.node('n2', { status: newNodeStatus({ state: NodeState.nodeReady }) });
  wait({}, 'n2');
  expect(schedule()).toBe('no suitable node (1 node not available for new tasks)');
});

test.each(['', 'n1'])(
  'a task on an overlay network shows the error of the node (made for node "%s")',
  (nodeId) => {
    rig.nodeDescription('n1', { overlayError: 'nft is not installed' });
    wait(on('overlay'), nodeId);
    expect(schedule()).toBe(
      'no suitable node (overlay networks not supported on 1 node: nft is not installed)',
    );
    rig.nodeDescription('n1', { capabilities: ['overlay'] });
    expect(schedule()).toBe('placed');
  },
);

test('a task on an encrypted network waits for a node with WireGuard', () => {
  const spec = newNetworkSpec({ driver: 'overlay', driverOptions: new Map([['encrypted', '']]) });
  const value = newNetwork({ id: 'vault', spec });
  rig.fixture.change({ ops: [createOp({ kind: 'network', value })] });
  const capabilities = ['overlay'];
  rig.nodeDescription('n1', { capabilities, encryptionError: 'wg is not installed' });
  wait(on('vault'));
  expect(schedule()).toBe(
    'no suitable node (encrypted networks not supported on 1 node: wg is not installed)',
  );
  rig.nodeDescription('n1', { capabilities: [...capabilities, 'encryption'] });
  expect(schedule()).toBe('placed');
});

test.each([
  on('bridge'),
  { endpoint: newEndpointSpec({ ports: [newPortConfig({ targetPort: 80 })] }) },
])('a local network or a published port needs no capability (%#)', (spec) => {
  wait(spec);
  expect(schedule()).toBe('placed');
});

function withVolume(volumeDriver: string): Partial<ServiceSpec> {
  return withContainer({ mounts: [newMount({ type: MountType.volume, volumeDriver })] });
}

function withLog(name: string): Partial<ServiceSpec> {
  return { task: newTaskSpec({ logDriver: newLogDriver({ name }) }) };
}

function listPlugins(type: string, name: string): void {
  rig.nodeDescription('n1', { plugins: [newEnginePlugin({ type, name })] });
}

test.each([
  ['Volume', 'nfs', withVolume('nfs')],
  ['Volume', 'acme/nfs:latest', withVolume('acme/nfs')],
  ['Log', 'loki:latest', withLog('loki')],
  ['Network', 'bridge', on('bridge')],
])('a task waits for the %s plugin %s', (type, name, spec) => {
  listPlugins('Authorization', name);
  wait(spec);
  expect(schedule()).toBe('no suitable node (missing plugin on 1 node)');
  listPlugins(type, name);
  expect(schedule()).toBe('placed');
});

test.each([withVolume(''), withVolume('local'), withLog(''), withLog('none')])(
  'a default driver needs no plugin (%#)',
  (spec) => {
    listPlugins('Log', 'syslog');
    wait(spec);
    expect(schedule()).toBe('placed');
  },
);

test('a node without a plugin list is not refused for one', () => {
  wait(withVolume('nfs'));
  expect(schedule()).toBe('placed');
});
