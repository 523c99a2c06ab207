// Runs an agent against a dispatcher over encoded messages on virtual time: sessions, adoption, reports, endpoints.
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { MemoryRpcServer } from '../../../../common/run/rpc/memory-channel.ts';
import type { MemoryRpcChannel } from '../../../../common/run/rpc/memory-channel.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { Dispatcher } from '../../../../manager/agents/dispatcher/dispatcher.ts';
import { EndpointAcks } from '../../../../manager/agents/observed/endpoint-acks.ts';
import { LivenessTable } from '../../../../manager/agents/observed/liveness.ts';
import { createOp, deleteOp } from '../../../../manager/store/ops.ts';
import { newHeartbeatResponse } from '../../../../proto/gen/dispatcher.ts';
import {
  newNetwork,
  newNetworkAllocation,
  newNodeStatus,
  newSecret,
  newSecretContent,
  newServiceEndpoint,
  newTaskAddress,
  newTaskDesired,
  newTaskNetwork,
  newTaskPlacement,
  NodeState,
  Table,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import {
  newContainerSpec,
  newFileReference,
  newTaskSpec,
  newNetworkSpec,
  newPortConfig,
  newServiceSpec,
} from '../../../../proto/gen/specs.ts';
import { dispatcherHandlers } from '../../../../proto/rpc/dispatcher.ts';
import { Agent, type AgentParts } from '../../../../worker/agent/agent.ts';
import { Journal } from '../../../../worker/journal/journal.ts';
import { DeadBackends } from '../../../../worker/probes/dead-backends.ts';
import { nodeVolumes, type NodeVolumes } from '../../../../worker/volumes/node-volumes.ts';
import { FakeEngine } from '../../../lib/fakes/engine/fake-engine.ts';
import { MemoryVolumeHost } from '../../../lib/fakes/memory-volume-host.ts';
import { FakeExecutor } from '../../../lib/fakes/fake-executor.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { FakeEndpointServer } from '../../../lib/fakes/fake-endpoint-server.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { nodeId, StoreProposer } from '../../../lib/manager/store-proposer.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { MemoryFiles } from '../../../lib/fakes/memory-files.ts';
import { TaskSecrets } from '../../../../worker/agent/task-secrets.ts';
import { taskView } from '../../../../manager/controlapi/tasks/task-view.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';

const one = nodeId('one');

/**
 * A virtual clock that rounds its time, because random delays are fractional and timestamps must be
 * whole milliseconds.
 */
class WholeClock extends VirtualClock {
  override wallMs(): number {
    return Math.floor(super.wallMs());
  }
}

class Rig {
  readonly clock = new WholeClock();
  readonly proposer = new StoreProposer();
  readonly acks = new EndpointAcks();
  readonly executor = new FakeExecutor();
  readonly files = new MemoryFiles();
  readonly endpoints = new FakeEndpointServer();
  readonly log = new KeptLog();
  readonly group = new TaskGroup();
  readonly dispatcher: Dispatcher;
  readonly server: MemoryRpcServer;
  readonly channels: MemoryRpcChannel[] = [];
  disk = new MemoryDisk({ random: seededRandom(1) });
  agent: Agent | undefined;
  isReachable = true;
  calls: AgentParts['calls'];

  constructor() {
    let sessions = 0;
    const dispatcher = new Dispatcher({
      proposer: this.proposer,
      subscribe: this.proposer.subscribe,
      liveness: new LivenessTable(),
      acks: this.acks,
      clock: this.clock,
      log: this.log,
      newSessionId: () => `session-${(sessions += 1)}`,
      newSetId: this.proposer.newSetId,
    });
    this.dispatcher = dispatcher;
    this.server = new MemoryRpcServer(dispatcherHandlers(dispatcher), this.clock);
    this.group.spawn('dispatcher', (signal) => dispatcher.run(signal));
    this.group.spawn('liveness', (signal) => dispatcher.lead(0, signal));
    const { fixture } = this.proposer;
    fixture.node('one');
    const ingress = newNetwork({
      id: 'ingress',
      spec: newNetworkSpec({ name: 'ingress', ingress: true }),
      network: newNetworkAllocation({ subnet: '10.0.0.0/24', gateway: '10.0.0.254' }),
    });
    fixture.change({ ops: [createOp({ kind: 'network', value: ingress })] });
    const ports = [newPortConfig({ targetPort: 80, publishedPort: 8080 })];
    const spec = newServiceSpec({ name: 'web' });
    fixture.service('web', { spec, network: newServiceEndpoint({ ports }) });
  }

  async startAgent(volumes?: NodeVolumes): Promise<Agent> {
    const journal = await Journal.open(this.disk, '/journal', this.log);
    const deadBackends = new DeadBackends({
      nodeId: 'one',
      state: () => journal.content,
      remember: () => undefined,
      attachments: { stopped: new Set(), follow: () => undefined, run: async () => undefined },
      changed: (setIds) => agent.refeed(setIds),
      clock: this.clock,
      random: seededRandom(7),
      log: this.log,
    });
    const agent = new Agent({
      nodeId: 'one',
      networkSinks: [],
      volumes,
      calls: this.calls,
      executor: this.executor,
      secrets: new TaskSecrets(this.files, this.log, { node: { nodeId: 'n1', hostname: 'host' } }),
      endpointServer: this.endpoints,
      connectionActivity: () => this.endpoints.connections.inspect(),
      journal,
      deadBackends,
      clock: this.clock,
      random: seededRandom(7),
      log: this.log,
      connect: async () => {
        if (!this.isReachable) throw new ShoalError('unavailable', 'no manager');
        const peer = { nodeId: one, clusterId: asId<'cluster'>('c'), role: 'worker' } as const;
        const channel = this.server.channel(peer);
        this.channels.push(channel);
        return channel;
      },
      replaceManager: async () => this.channels.at(-1)?.disconnect(),
      describe: (description) => ({
        ...description,
        levelMax: newestLevel,
        volumes: volumes?.inventory.current,
      }),
    });
    agent.start();
    await this.clock.settle();
    this.agent = agent;
    return agent;
  }

  /** Simulates a killed daemon. The containers, the disk and the manager stay. */
  async killAgent(): Promise<void> {
    this.disk = this.disk.crash('kept');
    for (const channel of this.channels) channel.disconnect();
    await this.agent?.[Symbol.asyncDispose]();
  }

  async task(id: string, slot = 1, serviceId = 'web'): Promise<void> {
    this.proposer.fixture.task(id, {
      serviceId,
      slot,
      desired: newTaskDesired({ state: TaskState.running }),
      placement: newTaskPlacement({ nodeId: 'one', placedAtMs: 1 }),
      network: newTaskNetwork({
        allocatedAtMs: 1,
        addresses: [newTaskAddress({ networkId: 'ingress', address: `10.0.0.${slot}/24` })],
      }),
    });
    await this.clock.settle();
  }

  async want(id: string, state: TaskState): Promise<void> {
    const value = newTaskDesired({ state });
    this.proposer.fixture.change({ ops: [putValue(id, { kind: 'taskDesired', value })] });
    await this.clock.settle();
  }

  async remove(id: string): Promise<void> {
    this.proposer.fixture.change({ ops: [deleteOp(Table.tasks, id)] });
    await this.clock.settle();
  }

  taskState(id: string): TaskState | undefined {
    return this.proposer.view.task(asId<'task'>(id))?.reportedState;
  }

  /** Ids of the tasks that the proxy serves. */
  get served(): readonly string[] {
    const sets = this.endpoints.applied?.sets ?? [];
    return sets.flatMap((set) => set.endpoints.map(({ taskId }) => taskId));
  }
}

let rig: Rig;

beforeEach(() => {
  rig = new Rig();
});

afterEach(async () => {
  await rig.agent?.[Symbol.asyncDispose]();
  await rig.server.close();
  await rig.group[Symbol.asyncDispose]();
});

describe('an agent', () => {
  test('makes its node ready, runs what it is given, and serves what runs', async () => {
    const agent = await rig.startAgent();
    expect(agent.hasSession).toBe(true);
    expect(rig.proposer.view.node(one)?.status).toMatchObject({
      state: NodeState.nodeReady,
      description: { hostname: 'one', levelMax: newestLevel },
    });
    await rig.task('a');
    expect(rig.taskState('a')).toBe(TaskState.running);
    expect(rig.served).toEqual(['a']);
    expect(rig.acks.version(one)).toBe(rig.endpoints.applied?.version);
    await rig.want('a', TaskState.shutdown);
    expect(rig.taskState('a')).toBe(TaskState.shutdown);
    expect(rig.served).toEqual([]);
    await rig.remove('a');
    expect(rig.executor.containers.size).toBe(0);
  });

  test('has no connections sent to an unhealthy task, which has failed once it is stopped', async () => {
    await rig.startAgent();
    await rig.task('a');
    const release = rig.executor.hold('stop');
    rig.executor.change('a', { health: 'unhealthy' });
    await rig.clock.settle();
    expect(rig.served).toEqual([]);
    expect(rig.taskState('a')).toBe(TaskState.running);
    release();
    await rig.clock.settle();
    expect(rig.taskState('a')).toBe(TaskState.failed);
  });

  test('applies endpoints again when the proxy failed', async () => {
    rig.endpoints.failOnce = true;
    await rig.startAgent();
    expect(rig.endpoints.applied).toBeUndefined();
    await rig.clock.advance(500);
    expect(rig.acks.version(one)).toBe(rig.endpoints.applied?.version);
  });

  test('says a status again until it is committed', async () => {
    await rig.startAgent();
    for (let round = 0; round < 3; round += 1) rig.proposer.answerOnce({ kind: 'unknown' });
    await rig.task('a');
    expect(rig.taskState('a')).toBe(TaskState.new);
    await rig.clock.advance(1_000);
    expect(rig.taskState('a')).toBe(TaskState.running);
  });

  test('is ready only with its volumes, and reports a new one at once', async () => {
    const { clock, log } = rig;
    const engine = new FakeEngine({ clock, random: seededRandom(1) });
    const volumeHost = new MemoryVolumeHost(engine, clock);
    volumeHost.write('db', 'rows', 'x');
    engine.hang();
    const agent: Agent = await rig.startAgent(
      nodeVolumes({
        nodeId: 'one',
        engine,
        volumeHost,
        cluster: { openStream: () => Promise.reject(new Error('no stream is expected')) },
        node: () => ({ nodeId: 'one', hostname: 'one' }),
        inventoryChanged: () => agent.describeAgain(),
        clock,
        log,
      }),
    );
    const names = () =>
      rig.proposer.view.node(one)?.status.description?.volumes?.copies.map(({ name }) => name);
    await clock.advance(500);
    expect(agent.hasSession).toBe(false);
    engine.resume();
    await clock.advance(200);
    expect([agent.hasSession, names()]).toEqual([true, ['db']]);
    // The inventory pauses for as long as its slow listing took.
    await clock.advance(500);
    volumeHost.write('uploads', 'file', 'x');
    await clock.advance(200);
    expect(names()).toEqual(['db', 'uploads']);
  });

  test('tells at once when its engine goes and when it comes back', async () => {
    await rig.startAgent();
    const isAvailable = (): boolean | undefined =>
      rig.proposer.view.node(one)?.status.description?.engineAvailable;
    expect(isAvailable()).toBe(true);
    rig.executor.setAvailable(false);
    await rig.clock.settle();
    expect(isAvailable()).toBe(false);
    rig.executor.setAvailable(true);
    await rig.clock.settle();
    expect(isAvailable()).toBe(true);
  });

  test('tells again what the cluster takes for older, as where a manager gets through with it late', async () => {
    const description = { ...rig.executor.description, nanoCpus: 1e9 };
    rig.executor.description = description;
    await rig.startAgent();
    const late = { ...description, levelMax: newestLevel, engineAvailable: false };
    const value = newNodeStatus({ state: NodeState.nodeReady, description: late });
    rig.proposer.fixture.change({ ops: [putValue('one', { kind: 'nodeStatus', value })] });
    await rig.clock.advance(1_000);
    expect(rig.proposer.view.node(one)?.status.description?.engineAvailable).toBe(true);
    const { length } = rig.proposer.requests;
    await rig.clock.advance(60_000);
    expect(rig.proposer.requests).toHaveLength(length);
  });

  test('reports engine labels that changed without an event', async () => {
    await rig.startAgent();
    const engineLabels = new Map([['disk', 'ssd']]);
    rig.executor.description = { ...rig.executor.description, engineLabels };
    await rig.clock.advance(22_000);
    expect(rig.proposer.view.node(one)?.status.description?.engineLabels).toEqual(engineLabels);
  });

  test('has a session though its engine hangs, and the events of other tasks are not held up', async () => {
    await rig.startAgent();
    await rig.task('a');
    const release = rig.executor.hold('describe');
    rig.executor.emit({ kind: 'resync' });
    rig.executor.change('a', { state: 'exited', exitCode: 1 });
    await rig.clock.settle();
    expect(rig.taskState('a')).toBe(TaskState.failed);
    rig.channels[0]?.disconnect();
    await rig.clock.advance(5_000);
    expect(rig.agent?.hasSession).toBe(true);
    expect(rig.proposer.view.node(one)?.status.description?.engineAvailable).toBe(false);
    release();
    // No event announces that an engine is responsive again, so wait for the agent's next check.
    await rig.clock.advance(4_000);
    expect(rig.proposer.view.node(one)?.status.description?.engineAvailable).toBe(true);
  });
});

describe('an agent without a manager', () => {
  test('lets everything run, dials again, and tells what happened meanwhile', async () => {
    await rig.startAgent();
    await rig.task('a');
    await rig.task('b', 2);
    rig.isReachable = false;
    for (const channel of rig.channels) channel.disconnect();
    await rig.clock.advance(60_000);
    expect(rig.agent?.hasSession).toBe(false);
    expect(rig.proposer.view.node(one)?.status.state).toBe(NodeState.nodeDown);
    rig.executor.change('a', { state: 'exited', exitCode: 9 });
    await rig.clock.settle();
    expect(rig.served).toEqual(['b']);
    rig.isReachable = true;
    await rig.clock.advance(15_000);
    expect(rig.proposer.view.node(one)?.status.state).toBe(NodeState.nodeReady);
    expect(rig.taskState('a')).toBe(TaskState.failed);
    expect(rig.taskState('b')).toBe(TaskState.running);
    expect(rig.executor.calls).toEqual(['prepare a', 'start a', 'prepare b', 'start b']);
  });

  test('dials at once after a session that was good, however long it had to look for it', async () => {
    rig.isReachable = false;
    await rig.startAgent();
    await rig.clock.advance(20_000);
    rig.isReachable = true;
    while (rig.channels.length === 0) await rig.clock.advance(100);
    await rig.clock.advance(2000);
    rig.channels[0]?.disconnect();
    await rig.clock.advance(200);
    expect(rig.channels).toHaveLength(2);
  });

  test('dials again while a call waits for a hung disk, and only its disposal awaits that call', async () => {
    const disk = Promise.withResolvers<void>();
    rig.calls = { serve: () => disk.promise };
    const agent = await rig.startAgent();
    rig.channels[0]?.disconnect();
    await rig.clock.advance(60_000);
    const state = rig.proposer.view.node(one)?.status.state;
    let isDisposed = false;
    void agent[Symbol.asyncDispose]().then(() => (isDisposed = true));
    await rig.clock.advance(1000);
    const seen = { state, isDisposed };
    disk.resolve();
    expect(seen).toEqual({ state: NodeState.nodeReady, isDisposed: false });
  });

  test('dials with growing pauses', async () => {
    rig.isReachable = false;
    await rig.startAgent();
    await rig.clock.advance(120_000);
    const { length } = rig.log.lines.filter(({ message }) => message === 'session ended');
    expect(length).toBeGreaterThan(10);
    expect(length).toBeLessThan(35);
  });
});

describe('an agent that starts again', () => {
  test('adopts its tasks before any manager is there: containers and endpoints go on', async () => {
    await rig.startAgent();
    await rig.task('a');
    const before = [...rig.executor.containers];
    await rig.killAgent();
    rig.isReachable = false;
    rig.endpoints.applied = undefined;
    await rig.startAgent();
    await rig.clock.advance(10_000);
    expect(rig.served).toEqual(['a']);
    rig.executor.change('a', { pid: 1001 });
    rig.isReachable = true;
    await rig.clock.advance(20_000);
    expect([...rig.executor.containers]).toEqual(before);
    expect(rig.executor.calls).toEqual(['prepare a', 'start a']);
    expect(rig.taskState('a')).toBe(TaskState.running);
  });

  test('is waited for when it has said that it would, whether the manager answers in time or not', async () => {
    const state = (): NodeState | undefined => rig.proposer.view.node(one)?.status.state;
    const announced = (await rig.startAgent()).announce('returning');
    await rig.clock.advance(100);
    await announced;
    await rig.killAgent();
    await rig.clock.advance(14_000);
    expect(state()).toBe(NodeState.nodeReady);
    const next = await rig.startAgent();
    for (const channel of rig.channels) channel.disconnect();
    const unheard = next.announce('returning');
    await rig.clock.advance(600);
    await unheard;
  });

  test('without its journal finds its containers all the same', async () => {
    await rig.startAgent();
    await rig.task('a');
    await rig.killAgent();
    rig.disk = new MemoryDisk({ random: seededRandom(2) });
    await rig.startAgent();
    await rig.clock.advance(1_000);
    expect(rig.executor.calls).toEqual(['prepare a', 'start a']);
    expect(rig.executor.containers.get('a')?.state).toBe('running');
  });

  test('removes what was taken from it meanwhile, and containers that nobody knows', async () => {
    await rig.startAgent();
    await rig.task('a');
    await rig.task('b', 2);
    await rig.killAgent();
    rig.executor.put('stray');
    await rig.remove('a');
    await rig.startAgent();
    await rig.clock.advance(1_000);
    expect([...rig.executor.containers.keys()]).toEqual(['b']);
  });

  test('removes nothing while no manager has said everything', async () => {
    rig.executor.put('stray');
    rig.isReachable = false;
    await rig.startAgent();
    await rig.clock.advance(60_000);
    expect([...rig.executor.containers.keys()]).toEqual(['stray']);
  });
});

describe('a stop', () => {
  beforeEach(() => {
    rig.endpoints.connections.activity = 'inFlight';
  });

  test('waits for idle connections only while another replica serves', async () => {
    await rig.startAgent();
    await rig.task('a');
    await rig.task('b', 2);
    rig.endpoints.connections.activity = 'idle';
    rig.endpoints.connections.open('a');
    await rig.want('a', TaskState.shutdown);
    await rig.clock.advance(5_000);
    expect(rig.executor.containers.get('a')?.state).toBe('running');
    await rig.want('b', TaskState.shutdown);
    await rig.clock.advance(250);
    expect(rig.taskState('a')).toBe(TaskState.shutdown);
  });

  test('waits for the endpoints to be applied, then for open connections', async () => {
    await rig.startAgent();
    await rig.task('a');
    rig.endpoints.connections.open('a');
    const apply = rig.endpoints.holdOnce();
    await rig.want('a', TaskState.shutdown);
    await rig.clock.advance(1_000);
    expect(rig.endpoints.connections.asked).toEqual([]);
    apply();
    await rig.clock.settle();
    expect(rig.endpoints.connections.asked).toEqual(['a']);
    await rig.clock.advance(5_000);
    expect(rig.executor.containers.get('a')?.state).toBe('running');
    rig.endpoints.connections.close('a');
    await rig.clock.settle();
    expect(rig.taskState('a')).toBe(TaskState.shutdown);
  });

  test('goes on after a restart of the daemon, whose hello tells what is followed', async () => {
    await rig.startAgent();
    await rig.task('a');
    rig.endpoints.connections.open('a');
    await rig.want('a', TaskState.shutdown);
    await rig.killAgent();
    await rig.startAgent();
    await rig.clock.advance(1_000);
    expect(rig.executor.containers.get('a')?.state).toBe('running');
    rig.endpoints.connections.close('a');
    await rig.clock.settle();
    expect(rig.taskState('a')).toBe(TaskState.shutdown);
  });

  test('is not waited for when the agent is disposed of, as when its node leaves', async () => {
    const agent = await rig.startAgent();
    await rig.task('a');
    rig.endpoints.connections.open('a');
    await rig.want('a', TaskState.shutdown);
    await agent[Symbol.asyncDispose]();
    expect(rig.clock.nowMs()).toBe(0);
    expect(rig.endpoints.connections.waiting).toBe(0);
  });
});

test('an agent is disposed twice without harm, and leaves everything as it is', async () => {
  const agent = await rig.startAgent();
  await rig.task('a');
  await agent[Symbol.asyncDispose]();
  await agent[Symbol.asyncDispose]();
  expect(rig.executor.containers.get('a')?.state).toBe('running');
  expect(rig.served).toEqual(['a']);
});

test('a node whose manager falls silent turns to another before three short heartbeats have passed', async () => {
  const periodMs = 1000;
  let isSilent = false;
  rig.dispatcher.heartbeat = async (_request, { signal }) => {
    if (isSilent) await rig.clock.sleep(60_000, signal);
    return newHeartbeatResponse({ periodMs });
  };
  await rig.startAgent();
  await rig.clock.advance(5000);
  isSilent = true;
  expect(rig.channels).toHaveLength(1);
  await rig.clock.advance(2.5 * periodMs);
  expect(rig.channels).toHaveLength(2);
});

describe('a task with a secret', () => {
  const data = Uint8Array.from(Buffer.from('hunter2'));
  const file = { data, uid: 7, gid: 0, mode: 0o440 };

  beforeEach(() => {
    const { fixture } = rig.proposer;
    const value = newSecret({ id: 'k', content: newSecretContent({ data }) });
    fixture.change({ ops: [createOp({ kind: 'secret', value })] });
    const secrets = [
      newFileReference({ id: 'k', name: 'key', target: 't', uid: '7', mode: 0o440 }),
    ];
    const task = newTaskSpec({ container: newContainerSpec({ secrets }) });
    fixture.service('app', { spec: newServiceSpec({ name: 'app', task }) });
  });

  /** Kills the daemon during `call`, and starts one that reaches no manager. */
  async function interrupt(call: 'prepare' | 'start', isReboot: boolean): Promise<void> {
    const release = rig.executor.hold(call);
    await rig.startAgent();
    await rig.task('a', 1, 'app');
    await rig.killAgent();
    release();
    if (isReboot) rig.files.clear();
    rig.isReachable = false;
    await rig.startAgent();
    await rig.clock.advance(3000);
  }

  test('has its file while it runs; then file and data go, and a placeholder stays', async () => {
    const agent = await rig.startAgent();
    await rig.task('a', 1, 'app');
    expect(rig.taskState('a')).toBe(TaskState.running);
    expect([...rig.files.ofTask]).toEqual([['a', [file]]]);
    const release = rig.executor.hold('stop');
    await rig.want('a', TaskState.shutdown);
    expect(agent.heldFileIds).toEqual([]);
    expect(rig.files.ofTask.size).toBe(1);
    release();
    await rig.clock.settle();
    expect([rig.files.ofTask.size, ...rig.files.blanked]).toEqual([0, 'a']);
  });

  test('that is removed while the node is away loses file and data, as does one that the journal forgot', async () => {
    const agent = await rig.startAgent();
    await rig.task('a', 1, 'app');
    await rig.files.write('forgotten', [file]);
    for (const channel of rig.channels) channel.disconnect();
    await rig.remove('a');
    await rig.clock.advance(1000);
    expect([agent.heldFileIds, await rig.files.list()]).toEqual([[], []]);
  });

  test.each(['prepare', 'start'] as const)(
    'waits for a manager after a reboot during %s',
    async (call) => {
      await interrupt(call, true);
      expect(rig.executor.calls.filter((made) => made === `${call} a`)).toHaveLength(1);
      rig.isReachable = true;
      await rig.clock.advance(7000);
      expect(rig.taskState('a')).toBe(TaskState.running);
      expect(rig.files.ofTask.get('a')).toEqual([file]);
    },
  );

  test('starts without a manager when only the daemon was restarted', async () => {
    await interrupt('start', false);
    expect(rig.executor.containers.get('a')?.state).toBe('running');
  });

  test('is rejected when the secret was removed before it reached the node', async () => {
    await rig.task('a', 1, 'app');
    rig.proposer.fixture.change({ ops: [deleteOp(Table.secrets, 'k')] });
    await rig.startAgent();
    expect(rig.taskState('a')).toBe(TaskState.rejected);
    expect(errorOf('a')).toBe('secret not found: key');
    expect(rig.executor.calls).toEqual([]);
  });

  test('is rejected with the cause when the node cannot store the file', async () => {
    rig.files.writeFailure = new ShoalError('storageFailed', 'no tmpfs');
    await rig.startAgent();
    await rig.task('a', 1, 'app');
    expect([rig.taskState('a'), errorOf('a')]).toEqual([TaskState.rejected, 'no tmpfs']);
  });

  function errorOf(id: string) {
    const { view } = rig.proposer;
    const task = view.task(asId<'task'>(id));
    return task && taskView(task, view).status.error;
  }
});
