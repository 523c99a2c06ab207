import { ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { MemoryRpcServer } from '../../../common/run/rpc/memory-channel.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { Dispatcher } from '../../../manager/agents/dispatcher/dispatcher.ts';
import { EndpointAcks } from '../../../manager/agents/observed/endpoint-acks.ts';
import { LivenessTable } from '../../../manager/agents/observed/liveness.ts';
import { createOp } from '../../../manager/store/ops.ts';
import {
  newAcknowledgeEndpointsRequest,
  newAssignmentsRequest,
  newDescribeRequest,
  newEndpointsRequest,
  newHeartbeatRequest,
  newProbeReport,
  type ProbeReport,
  newReportStatusRequest,
  newSessionRequest,
  newTaskReport,
} from '../../../proto/gen/dispatcher.ts';
import type {
  AssignmentsMessage,
  EndpointsMessage,
  SessionMessage,
  SessionRequest,
} from '../../../proto/gen/dispatcher.ts';
import {
  newNetwork,
  newNetworkAllocation,
  newNodeDescription,
  newNodeLifecycle,
  newNodeStatus,
  newServiceEndpoint,
  newTaskAddress,
  newTaskDesired,
  newTaskNetwork,
  newTaskPlacement,
  newTaskStatus,
  NodeState,
  TaskState,
} from '../../../proto/gen/objects.ts';
import type { NodeDescription, Task } from '../../../proto/gen/objects.ts';
import { newNetworkSpec, newPortConfig, newServiceSpec } from '../../../proto/gen/specs.ts';
import { dispatcherClient, dispatcherHandlers } from '../../../proto/rpc/dispatcher.ts';
import type { DispatcherClient } from '../../../proto/rpc/dispatcher.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { putValue } from './store-fixture.ts';
import type { StoreFixture } from './store-fixture.ts';
import { nodeId, StoreProposer } from './store-proposer.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';

/** Reads an RPC stream to its end and records the messages. */
export class Reader<Message> {
  readonly messages: Message[] = [];
  /** Why the stream ended; undefined while it is open. */
  ended: string | undefined;

  async follow(stream: AsyncIterable<Message>): Promise<void> {
    try {
      for await (const message of stream) this.messages.push(message);
      this.ended = 'end';
    } catch (error) {
      this.ended = error instanceof ShoalError ? error.code : String(error);
    }
  }

  get last(): Message | undefined {
    return this.messages.at(-1);
  }
}

/** A fake node that calls the dispatcher's RPCs, as an agent does. */
export class NodeClient {
  readonly client: DispatcherClient;
  readonly #rig: DispatcherRig;
  readonly abort = new AbortController();
  sessionId = '';

  constructor(rig: DispatcherRig, id: string, host?: string) {
    this.#rig = rig;
    const peer = { nodeId: nodeId(id), clusterId: asId<'cluster'>('c'), role: 'worker' } as const;
    this.client = dispatcherClient(rig.server.channel({ ...peer, host }));
  }

  get options(): { signal: AbortSignal } {
    return { signal: this.abort.signal };
  }

  async open(fields: Partial<SessionRequest> = {}): Promise<Reader<SessionMessage>> {
    const description = newNodeDescription({ hostname: 'h', engineAvailable: true });
    const hello = newSessionRequest({ protocolMin: 1, protocolMax: 1, description, ...fields });
    const reader = await this.read(this.client.session(hello, this.options));
    this.sessionId = reader.last?.sessionId ?? '';
    return reader;
  }

  async assignments(): Promise<Reader<AssignmentsMessage>> {
    const request = newAssignmentsRequest({ sessionId: this.sessionId });
    return this.read(this.client.assignments(request, this.options));
  }

  async endpoints(): Promise<Reader<EndpointsMessage>> {
    const request = newEndpointsRequest({ sessionId: this.sessionId });
    return this.read(this.client.endpoints(request, this.options));
  }

  /** Tells the dispatcher that the node has applied the service endpoints of `version`. */
  async acknowledge(version: number): Promise<void> {
    const request = newAcknowledgeEndpointsRequest({ sessionId: this.sessionId, version });
    await this.client.acknowledgeEndpoints(request, this.options);
    await this.#rig.clock.settle();
  }

  async describe(fields: Partial<NodeDescription>): Promise<void> {
    const description = newNodeDescription({ hostname: 'h', engineAvailable: true, ...fields });
    const request = newDescribeRequest({ sessionId: this.sessionId, description });
    await this.client.describe(request, this.options);
  }

  /** Advances virtual time by `durationMs` while the node sends a heartbeat every 5 seconds. */
  async live(durationMs: number): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= 5000) {
      await this.beat();
      await this.#rig.clock.advance(Math.min(leftMs, 5000));
    }
  }

  /**
   * Sends a node's last heartbeat, which announces that the node restarts or leaves the cluster.
   */
  async announce(intent: 'returning' | 'leaving'): Promise<void> {
    const request = newHeartbeatRequest({
      sessionId: this.sessionId,
      probes: newProbeReport(),
      [intent]: true,
    });
    const answered = this.client.heartbeat(request, this.options);
    await this.#rig.clock.advance(100);
    await answered;
  }

  async beat(probes?: Partial<ProbeReport>): Promise<number> {
    const { sessionId } = this;
    const request = newHeartbeatRequest({ sessionId, probes: probes && newProbeReport(probes) });
    return (await this.client.heartbeat(request, this.options)).periodMs;
  }

  async report(...statuses: readonly (readonly [string, TaskState])[]): Promise<readonly string[]> {
    const reports = statuses.map(([taskId, state]) =>
      newTaskReport({ taskId, status: newTaskStatus({ state, message: 'm', containerId: 'x' }) }),
    );
    const request = newReportStatusRequest({ sessionId: this.sessionId, reports });
    return (await this.client.reportStatus(request, this.options)).unknownTasks;
  }

  async read<Message>(stream: AsyncIterable<Message>): Promise<Reader<Message>> {
    const reader = new Reader<Message>();
    this.#rig.group.spawn('reader', () => reader.follow(stream));
    await this.#rig.clock.settle();
    return reader;
  }
}

/** A dispatcher over a store in this process, on virtual time, with two nodes that may open sessions. */
export class DispatcherRig {
  readonly clock: VirtualClock;
  readonly proposer: StoreProposer;
  readonly liveness = new LivenessTable();
  readonly acks = new EndpointAcks();
  readonly log = new KeptLog();
  readonly group = new TaskGroup();
  readonly server: MemoryRpcServer;
  readonly dispatcher: Dispatcher;
  readonly stop = new AbortController();

  /** @param other another manager's rig, whose store and clock this one shares */
  constructor(other?: DispatcherRig) {
    this.clock = other?.clock ?? new VirtualClock();
    this.proposer = other?.proposer ?? new StoreProposer();
    let sessions = 0;
    this.dispatcher = new Dispatcher({
      nodeId: nodeId('own'),
      proposer: this.proposer,
      subscribe: this.proposer.subscribe,
      liveness: this.liveness,
      acks: this.acks,
      clock: this.clock,
      log: this.log,
      newSessionId: () => `session-${(sessions += 1)}`,
      newSetId: this.proposer.newSetId,
    });
    this.server = new MemoryRpcServer(dispatcherHandlers(this.dispatcher), this.clock);
    if (other === undefined) for (const id of ['one', 'two']) this.node(id);
    // Six live nodes keep the test's silent nodes from being over a third of the cluster.
    const heartbeat = { ageMs: 0, periodMs: Infinity, canBeAsked: false, isLeaving: false };
    for (const id of 'abcdef') this.liveness.seen(nodeId(`live-${id}`), 0, heartbeat);
  }

  run(): void {
    this.serve();
    this.lead(0, this.stop.signal);
  }

  /**
   * Starts the dispatcher as on a follower: it serves node sessions but does not run the leader's
   * liveness check.
   */
  serve(): void {
    this.group.spawn('dispatcher', () => this.dispatcher.run(this.stop.signal));
  }

  lead(term: number, signal: AbortSignal): void {
    this.group.spawn('liveness', () => this.dispatcher.lead(term, signal));
  }

  node(id: string, state: NodeState = NodeState.nodeUnknown): void {
    this.fixture.node(id, { status: newNodeStatus({ state }), lifecycle: newNodeLifecycle() });
  }

  get fixture(): StoreFixture {
    return this.proposer.fixture;
  }

  state(id: string): NodeState | undefined {
    return this.fixture.view.node(nodeId(id))?.status.state;
  }

  taskState(id: string): TaskState | undefined {
    return this.fixture.view.task(asId<'task'>(id))?.reportedState;
  }

  /** Stores the ingress network and a service `web` with a published port. */
  web(): void {
    const network = newNetwork({
      id: 'ingress',
      spec: newNetworkSpec({ name: 'ingress', ingress: true }),
      network: newNetworkAllocation({ subnet: '10.0.0.0/24', gateway: '10.0.0.1' }),
    });
    this.fixture.change({ ops: [createOp({ kind: 'network', value: network })] });
    const ports = [newPortConfig({ targetPort: 80, publishedPort: 8080 })];
    this.fixture.service('web', {
      spec: newServiceSpec({ name: 'web' }),
      network: newServiceEndpoint({ ports }),
    });
  }

  task(id: string, fields: Partial<Task> = {}, serviceId = 'web', on = 'one'): void {
    this.fixture.task(id, {
      serviceId,
      desired: newTaskDesired({ state: TaskState.running }),
      placement: newTaskPlacement({ nodeId: on, placedAtMs: 1 }),
      network: newTaskNetwork({
        allocatedAtMs: 1,
        addresses: [newTaskAddress({ networkId: 'ingress', address: '10.0.0.7/24' })],
      }),
      ...fields,
    });
  }

  setTask(id: string, value: Parameters<typeof putValue>[1]): void {
    this.fixture.change({ ops: [putValue(id, value)] });
  }
}
