import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { belowFloor } from '../../../common/pure/cluster/feature-levels.ts';
import { isBelowFloor } from '../../store/levels.ts';
import { asId, type NodeId, type TaskId } from '../../../common/pure/ids.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { ServerCall } from '../../../common/ports/rpc.ts';
import {
  newAcknowledgeEndpointsResponse,
  newDescribeResponse,
  newHeartbeatResponse,
  newReadyResponse,
  newReportStatusResponse,
  newSessionMessage,
  type AcknowledgeEndpointsRequest,
  type AcknowledgeEndpointsResponse,
  type AssignmentsMessage,
  type AssignmentsRequest,
  type DescribeRequest,
  type DescribeResponse,
  type EndpointsMessage,
  type EndpointsRequest,
  type HeartbeatRequest,
  type HeartbeatResponse,
  type ReadyRequest,
  type ReadyResponse,
  type ReportStatusRequest,
  type ReportStatusResponse,
  type SessionMessage,
  type SessionRequest,
} from '../../../proto/gen/dispatcher.ts';
import type { Observation } from '../../../proto/gen/managers.ts';
import { NodeState, Table } from '../../../proto/gen/objects.ts';
import type { DispatcherServer } from '../../../proto/rpc/dispatcher.ts';
import { NodeClocks } from './node-clocks.ts';
import type { EndpointAcksPort, LivenessPort } from '../observed/port.ts';
import type { NodeEvent, StoreEvent } from '../../store/events.ts';
import type { StoreView } from '../../store/view.ts';
import { streamAssignments } from './assignment-stream.ts';
import { DrainBarrier } from './drain-barrier.ts';
import { endpointFeed } from './endpoint-feed.ts';
import { streamEndpoints, type EndpointProgress } from './endpoint-stream.ts';
import { FailureDetector } from './failure-detector.ts';
import { taskFeed } from './feed.ts';
import { retryHello, writeHello } from './hello.ts';
import { LivenessExchange } from './liveness-exchange.ts';
import { RemoteSessions } from './remote-sessions.ts';
import { sessionState } from './session-state.ts';
import { Sessions, streamInSession, type NodeSession } from './sessions.ts';
import { StatusWriter, type StatusWriterParts } from './status-writer.ts';
import { machineError } from '../../../common/pure/cluster/machine-verdict.ts';
import { MachineGate } from './machine-gate.ts';
import { forLastRelease } from '../../../common/pure/cluster/last-release.ts';

/** Version of the worker protocol that this build serves. */
const protocol = 1;
/**
 * Delay of the response to a heartbeat that announces a restart or a leave, in milliseconds. The peer
 * managers must receive the notice first, because this manager may stop together with the agent.
 */
const returnNoticeMs = 100;

export interface DispatcherParts extends StatusWriterParts {
  /** This manager's node. */
  readonly nodeId?: NodeId;
  /** Calls `handler` with the events of each applied entry, in order. Returns an unsubscribe function. */
  readonly subscribe: (handler: (events: readonly StoreEvent[]) => void) => () => void;
  readonly liveness: LivenessPort;
  readonly acks: EndpointAcksPort;
  readonly clock: Clock;
  readonly log: Log;
  readonly newSessionId: () => string;
}

/**
 * The RPC service that agents call: sessions, heartbeats, assignments, endpoints and status reports.
 * It runs on every manager, not only on the leader.
 *
 * The dispatcher reads the applied store. It writes an agent's report as a change set with the
 * actor `node:<id>`, and responds after the commit.
 */
export class Dispatcher implements DispatcherServer {
  /** The sessions that agents have with other managers. */
  readonly remoteSessions: RemoteSessions = new RemoteSessions();
  readonly clocks: NodeClocks;
  readonly machines: MachineGate;
  readonly #parts: DispatcherParts;
  readonly #writer: StatusWriter;
  readonly #sessions: Sessions;
  readonly #detector: FailureDetector;
  readonly #exchange: LivenessExchange;
  /** The drain barrier of the current `run` call; undefined while the dispatcher is not running. */
  #drains: DrainBarrier | undefined;

  constructor(parts: DispatcherParts) {
    this.#parts = parts;
    this.clocks = new NodeClocks(parts.clock);
    this.#writer = new StatusWriter(parts);
    this.#sessions = new Sessions(parts);
    this.machines = new MachineGate({
      ...parts,
      writer: this.#writer,
      hasSession: (nodeId) => this.#hasSession(nodeId),
    });
    const shared = { ...parts, sessions: this.#sessions, remoteSessions: this.remoteSessions };
    this.#detector = new FailureDetector({
      ...shared,
      writer: this.#writer,
      nodeRemoved: (nodeId) => {
        this.#forget(nodeId);
      },
    });
    this.#exchange = new LivenessExchange({
      ...shared,
      detector: this.#detector,
      clocks: this.clocks,
      endpointsRevision: (nodeId) => this.#endpointsRevision(nodeId),
      acknowledged: (nodeId) => this.#drains?.followed(nodeId),
    });
  }

  /** Serves agent sessions until `signal` aborts. Sessions are refused outside this call. */
  async run(signal: AbortSignal): Promise<void> {
    const stop = this.#parts.subscribe((events) => {
      for (const event of events) this.#note(event);
    });
    const drains = this.#newBarrier();
    this.#drains = drains;
    try {
      await drains.run(signal);
    } finally {
      stop();
      if (this.#drains === drains) this.#stopServing();
    }
  }

  /** False while this manager has no leader, so that agents should use another manager. */
  get servesNodes(): boolean {
    return !this.#sessions.isSuspended;
  }

  /** Ends all sessions and refuses new ones. Called when this manager has no leader. */
  suspend(): void {
    this.#sessions.suspend();
  }

  /** Accepts sessions again. Called when this manager has a leader. */
  resume(): void {
    this.#sessions.resume();
  }

  /**
   * Ends all sessions after a snapshot replaced the store. The store emitted no events for the
   * skipped entries, so the agents must reconnect and receive the complete state.
   */
  stateReplaced(): void {
    this.#sessions.endAll('this manager has caught up from a snapshot');
  }

  /** Runs the failure detector as the leader of `term`, until `signal` aborts. */
  lead(term: number, signal: AbortSignal): Promise<void> {
    return this.#detector.lead(term, signal);
  }

  /** Streams the state of this manager's sessions to a peer manager. */
  observe(call: ServerCall): AsyncIterable<Observation> {
    return this.#exchange.send(call.signal);
  }

  /** Consumes a peer manager's reports on its sessions, until the stream ends. */
  follow(managerId: string, observations: AsyncIterable<Observation>): Promise<void> {
    return this.#exchange.receive(managerId, observations);
  }

  async ready({ machine }: ReadyRequest, call: ServerCall): Promise<ReadyResponse> {
    try {
      await this.#awaitReady(call);
    } catch (error) {
      // The copy of a manager starts if it gets no verdict. Its original needs no quorum to hold it back.
      const isOwnCopy = machine !== undefined && call.peer.nodeId === this.#parts.nodeId;
      throw isOwnCopy && isShoalError(error) ? machineError('wait') : error;
    }
    if (machine !== undefined) await this.machines.admit(machine, call);
    return newReadyResponse({ clusterIncarnation: this.#clusterIncarnation });
  }

  async *session(request: SessionRequest, call: ServerCall): AsyncIterable<SessionMessage> {
    const { nodeId } = call.peer;
    await this.#awaitReady(call);
    checkProtocol(request);
    await this.machines.admit(request.machine, call);
    call.signal.throwIfAborted();
    this.#checkServes();
    const session = this.#open(nodeId, request);
    const signal = AbortSignal.any([call.signal, session.ended.signal]);
    const feed = session.stateFeed;
    try {
      const ready = { state: NodeState.nodeReady, message: '' };
      await writeHello(this.#writer, session, request.description, signal);
      session.isOpening = false;
      this.#parts.log.at('info', 'node has a session', { nodeId });
      while (!signal.aborted) {
        feed.take();
        yield this.#sessionMessage(session);
        await feed.wait(signal);
        this.#detector.endIfExpired(session);
        // An admin may have chosen another machine.
        if (!signal.aborted) await this.machines.admit(request.machine, { ...call, signal });
        // A `down` status for an earlier session may commit late. Restore `ready` while this session lives.
        if (!signal.aborted) {
          await this.#writer.setStatus(nodeId, { ...ready, description: undefined }, signal);
        }
      }
      session.ended.signal.throwIfAborted();
    } finally {
      this.#close(session);
    }
  }

  async heartbeat(request: HeartbeatRequest, call: ServerCall): Promise<HeartbeatResponse> {
    if (request.sessionId === '') this.#noteWaiting(call.peer.nodeId);
    const session = this.#sessions.current(request.sessionId, call);
    const periodMs = this.#detector.heartbeatPeriodMs;
    this.clocks.record(session.nodeId, request.wallMs, periodMs);
    // A node adopts a new period at once, so the ping that learns of it must move the deadline too.
    if (request.ping && periodMs === session.periodMs) return newHeartbeatResponse({ periodMs });
    session.periodMs = periodMs;
    this.#detector.recordLocal(session, request);
    this.#exchange.publish(call.peer.nodeId);
    if (request.returning || request.leaving)
      await this.#parts.clock.sleep(returnNoticeMs, call.signal);
    else if (session.unwritten !== undefined) await retryHello(this.#writer, session, call.signal);
    return newHeartbeatResponse({ periodMs });
  }

  pulse(request: HeartbeatRequest, call: ServerCall): Promise<HeartbeatResponse> {
    return this.heartbeat(request, call);
  }

  async *assignments(
    request: AssignmentsRequest,
    call: ServerCall,
  ): AsyncIterable<AssignmentsMessage> {
    const session = this.#sessions.current(request.sessionId, call);
    const { nodeId } = session;
    const view = (): StoreView => this.#view;
    const feed = taskFeed(nodeId, view);
    const isHeld = (taskId: TaskId): boolean => this.#drains?.isHeld(taskId) === true;
    session.taskFeeds.add(feed);
    try {
      yield* streamInSession(session, feed, call, (signal) =>
        streamAssignments({ view, nodeId, feed, isHeld }, signal),
      );
    } finally {
      session.taskFeeds.delete(feed);
    }
  }

  async *endpoints(request: EndpointsRequest, call: ServerCall): AsyncIterable<EndpointsMessage> {
    const session = this.#sessions.current(request.sessionId, call);
    const view = (): StoreView => this.#view;
    const feed = endpointFeed(view);
    const told = (progress: EndpointProgress): void => {
      session.endpoints = progress;
      this.#drains?.followed(session.nodeId);
      // The node gets no message to acknowledge, so report its progress to the peers' drain barriers here.
      if (progress.revision > progress.version) this.#exchange.publish(session.nodeId);
    };
    const stream = { view, feed, told, clock: this.#parts.clock, nodeId: session.nodeId };
    yield* streamInSession(session, feed, call, (signal) => streamEndpoints(stream, signal));
  }

  async reportStatus(
    request: ReportStatusRequest,
    call: ServerCall,
  ): Promise<ReportStatusResponse> {
    const { nodeId } = this.#sessions.current(request.sessionId, call);
    const unknownTasks = await this.#writer.report(nodeId, request.reports, call.signal);
    return newReportStatusResponse({ unknownTasks });
  }

  async acknowledgeEndpoints(
    request: AcknowledgeEndpointsRequest,
    call: ServerCall,
  ): Promise<AcknowledgeEndpointsResponse> {
    const { nodeId } = this.#sessions.current(request.sessionId, call);
    this.#acknowledge(nodeId, request.version);
    this.#exchange.publish(nodeId);
    return newAcknowledgeEndpointsResponse();
  }

  async describe(request: DescribeRequest, call: ServerCall): Promise<DescribeResponse> {
    const session = this.#sessions.current(request.sessionId, call);
    session.unwritten = undefined;
    const { description } = request;
    const ready = { state: NodeState.nodeReady, message: '', description };
    await this.#writer.setStatus(session.nodeId, ready, call.signal);
    return newDescribeResponse();
  }

  /**
   * Returns a signal that aborts when the calling node's session ends.
   * @throws ShoalError `notFound` if `sessionId` is not that node's current session
   */
  sessionSignal(sessionId: string, call: ServerCall): AbortSignal {
    return this.#sessions.current(sessionId, call).ended.signal;
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  #stopServing(): void {
    this.#drains = undefined;
    this.#sessions.endAll('the manager is shutting down');
  }

  #hasSession(nodeId: NodeId): boolean {
    return (
      this.#sessions.get(nodeId)?.ended.signal.aborted === false || this.remoteSessions.has(nodeId)
    );
  }

  #newBarrier(): DrainBarrier {
    return new DrainBarrier({
      ...this.#parts,
      view: () => this.#view,
      hasSession: (nodeId) => this.#hasSession(nodeId),
      followed: (nodeId) => this.#endpointsRevision(nodeId),
      released: ({ taskId, nodeId }) => {
        for (const feed of this.#sessions.get(nodeId)?.taskFeeds ?? []) feed.add(taskId);
      },
    });
  }

  /**
   * The store revision up to which a node has applied all endpoint changes: the version that it
   * acknowledged, extended over later revisions that changed no endpoint.
   */
  #endpointsRevision(nodeId: NodeId): number {
    const acknowledged = this.#parts.acks.version(nodeId);
    const sent = this.#sessions.get(nodeId)?.endpoints;
    if (sent === undefined || acknowledged < sent.version) return acknowledged;
    return Math.max(acknowledged, sent.revision);
  }

  #acknowledge(nodeId: NodeId, version: number): void {
    this.#parts.acks.acknowledge(nodeId, Math.min(version, this.#view.revision));
    this.#drains?.followed(nodeId);
  }

  #note(event: StoreEvent): void {
    this.#drains?.note(event);
    if (event.table === Table.nodes) this.#noteNode(event);
    this.#sessions.note(event);
  }

  #noteNode({ key, before, after }: NodeEvent): void {
    if (after === undefined) this.#forget(asId<'node'>(key));
    else this.#detector.noteNode(before, after);
  }

  /** Drops all state of a node that was removed from the cluster, and ends its session. */
  #forget(nodeId: NodeId): void {
    this.#detector.forget(nodeId);
    this.clocks.forget(nodeId);
    this.#parts.acks.forget(nodeId);
    this.#sessions.get(nodeId)?.ended.abort(nodeNotFound(nodeId));
  }

  /**
   * Waits for a read barrier before a session opens. A lagging manager would send stale assignments,
   * and the agent would stop running tasks and restart finished ones.
   */
  async #awaitReady({ peer: { nodeId }, signal }: ServerCall): Promise<void> {
    this.#checkServes();
    await this.#parts.proposer.barrier(signal);
    this.#checkServes();
    if (this.#view.node(nodeId) === undefined) throw nodeNotFound(nodeId);
  }

  #checkServes(): void {
    if (this.#drains === undefined || this.#sessions.isSuspended)
      throw new ShoalError('unavailable', 'the manager is not accepting sessions');
  }

  #open(nodeId: NodeId, hello: SessionRequest): NodeSession {
    const session = this.#sessions.open(nodeId);
    session.periodMs = this.#detector.heartbeatPeriodMs;
    this.#detector.recordLocal(session, session.heartbeat);
    this.#parts.acks.forget(nodeId);
    // An endpoint version from before a forced recovery or a restore is not comparable with ours.
    if (hello.clusterIncarnation === this.#clusterIncarnation) {
      this.#acknowledge(nodeId, hello.endpointsVersion);
    }
    this.#exchange.publish(nodeId);
    return session;
  }

  /** A node cannot send heartbeats while this manager opens its session, so its pings count instead. */
  #noteWaiting(nodeId: NodeId): void {
    const session = this.#sessions.get(nodeId);
    if (session?.isOpening !== true) return;
    this.#detector.recordLocal(session, session.heartbeat);
    this.#exchange.publish(nodeId);
  }

  #close(session: NodeSession): void {
    if (this.#sessions.close(session)) this.#exchange.publish(session.nodeId);
  }

  #sessionMessage({ id, nodeId, isSuspected }: NodeSession): SessionMessage {
    const row = this.#view.node(nodeId);
    if (row === undefined) throw nodeNotFound(nodeId);
    return newSessionMessage({
      sessionId: id,
      protocol,
      clusterIncarnation: this.#clusterIncarnation,
      heartbeatPeriodMs: this.#detector.heartbeatPeriodMs,
      suspected: isSuspected,
      ...forLastRelease.sessionMessage,
      ...sessionState(this.#view, row),
    });
  }

  get #clusterIncarnation(): number {
    return this.#view.cluster()?.lifecycle.incarnation ?? 0;
  }
}

function checkProtocol({ protocolMin, protocolMax, description }: SessionRequest): void {
  if (isBelowFloor(description))
    throw new ShoalError('failedPrecondition', belowFloor('this node'));
  if (protocolMin <= protocol && protocolMax >= protocol) return;
  throw new ShoalError(
    'failedPrecondition',
    'no common version of the worker protocol; upgrade the older side',
    { fields: { protocol, protocolMin, protocolMax } },
  );
}

function nodeNotFound(nodeId: NodeId): ShoalError {
  return new ShoalError('notFound', 'node not found', { fields: { kind: 'node', ref: nodeId } });
}
