import { isShoalError } from '../../common/pure/errors.ts';
import type { NodeId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { NodeState } from '../../proto/gen/objects.ts';
import type { LivenessPort } from '../observed/port.ts';
import type { ProposerPort } from '../proposer/port.ts';
import type { NodeRow } from '../store/rows.ts';
import { EngineOutages } from './engine-outages.ts';
import type { RemoteSessions } from './remote-sessions.ts';
import { endSession, type NodeSession, type Sessions } from './sessions.ts';
import type { StatusWriter } from './status-writer.ts';

/** Heartbeat period of agents if the cluster spec sets none, in milliseconds. */
const defaultHeartbeatPeriodMs = 5_000;
/** Interval at which the leader checks for expired heartbeats, in milliseconds. */
const checkPeriodMs = 500;
const heartbeatTimeout = 'no heartbeat came in time';

export interface FailureDetectorParts {
  readonly proposer: ProposerPort;
  readonly liveness: LivenessPort;
  readonly sessions: Sessions;
  readonly remoteSessions: RemoteSessions;
  readonly writer: StatusWriter;
  readonly clock: Clock;
  readonly log: Log;
  /** Called when an expired node turns out to have been removed from the cluster. */
  readonly nodeRemoved: (nodeId: NodeId) => void;
}

/**
 * Decides when a node is down: its heartbeats have stopped, or its Docker Engine has been
 * unavailable for `limits.engineAwayMs`.
 *
 * Every manager tracks the heartbeat deadlines of all nodes, so that a new leader starts with
 * current data. Only the leader marks nodes down.
 */
export class FailureDetector {
  readonly #parts: FailureDetectorParts;
  readonly #engineOutages = new EngineOutages();

  constructor(parts: FailureDetectorParts) {
    this.#parts = parts;
  }

  /** The cluster's `--dispatcher-heartbeat`. */
  get heartbeatPeriodMs(): number {
    const periodNs = this.#parts.proposer.view.cluster()?.spec.heartbeatPeriodNs ?? 0;
    return periodNs > 0 ? Math.ceil(periodNs / 1e6) : defaultHeartbeatPeriodMs;
  }

  /**
   * Records a heartbeat or a new session of a node, on this manager or on a peer.
   * @param periodMs the heartbeat period that the node was given
   * @param isReturning the agent has announced a restart, so its disconnect is not suspicious
   */
  recordHeartbeat(nodeId: NodeId, periodMs: number, isReturning: boolean): void {
    const { clock, liveness } = this.#parts;
    liveness.seen(nodeId, clock.nowMs(), periodMs);
    if (isReturning) liveness.awaitReturn(nodeId);
  }

  /** True if the node's last heartbeat announced a restart of its agent. */
  isReturning(nodeId: NodeId): boolean {
    return this.#parts.liveness.isReturning(nodeId);
  }

  /** Shortens the heartbeat deadline of a disconnected node, unless it has another session. */
  suspect(nodeId: NodeId): void {
    const { clock, liveness, remoteSessions, sessions } = this.#parts;
    if (remoteSessions.has(nodeId) || sessions.has(nodeId)) return;
    liveness.disconnected(nodeId, clock.nowMs());
  }

  /** Handles a changed node row. A ready node gets a deadline even if its manager is unreachable. */
  noteNode(before: NodeRow | undefined, after: NodeRow): void {
    const { clock, liveness } = this.#parts;
    this.#engineOutages.note(after, clock.nowMs());
    if (isReady(after) && !isReady(before))
      liveness.grant(after.id, clock.nowMs(), this.heartbeatPeriodMs);
  }

  /** Stops tracking a node that was removed from the cluster. */
  forget(nodeId: NodeId): void {
    this.#parts.liveness.forget(nodeId);
    this.#engineOutages.forget(nodeId);
  }

  /** Ends a local session if the leader marked its node down and its heartbeat is overdue here too. */
  endIfExpired(session: NodeSession): void {
    const { clock, liveness, proposer } = this.#parts;
    const state = proposer.view.node(session.nodeId)?.status.state;
    const isOverdue = liveness.isOverdue(session.nodeId, clock.nowMs());
    if (state === NodeState.nodeDown && isOverdue) endSession(session, heartbeatTimeout);
  }

  /**
   * Marks failed nodes down as the leader of `term`, until `signal` aborts. Every node first gets
   * time to reconnect, because it may have been unable to send heartbeats during the election.
   */
  async lead(term: number, signal: AbortSignal): Promise<void> {
    const { clock, liveness, proposer } = this.#parts;
    for (const node of proposer.view.nodes()) {
      if (node.status.state === NodeState.nodeDown) liveness.forget(node.id);
      else liveness.grant(node.id, clock.nowMs(), this.heartbeatPeriodMs, this.#reconnectMs(node));
      this.#engineOutages.note(node, clock.nowMs());
    }
    while (!signal.aborted) {
      const beforeMs = clock.nowMs();
      await clock.sleep(checkPeriodMs, signal).catch(() => undefined);
      // Opening a session needs a read barrier too. While barriers are slow no agent can connect,
      // so that delay extends all heartbeat deadlines.
      await proposer.barrier(signal).catch(() => undefined);
      const lateMs = clock.nowMs() - beforeMs - checkPeriodMs;
      if (lateMs > checkPeriodMs) liveness.forgive(lateMs);
      if (!signal.aborted) await this.#markFailedDown(term, signal);
    }
  }

  /**
   * How long a new leader waits for a node to reconnect; undefined for the default. After a restore
   * or an outage of the managers, agents are in their reconnect backoff and need longer.
   */
  #reconnectMs({ status }: NodeRow): number | undefined {
    // Only a restore from a backup sets a node's state to `disconnected`.
    if (status.state === NodeState.nodeDisconnected) return limits.restoreGraceMs;
    const { clock, sessions } = this.#parts;
    const { sessionReturnMs } = limits;
    const acceptedForMs = clock.nowMs() - sessions.acceptedSinceMs;
    return sessions.isSuspended || acceptedForMs < sessionReturnMs ? sessionReturnMs : undefined;
  }

  /**
   * Ends the sessions of all expired nodes and proposes their `down` status without yielding. A node
   * that reconnects afterwards therefore writes `ready` after `down`.
   */
  async #markFailedDown(term: number, signal: AbortSignal): Promise<void> {
    const { clock, liveness, sessions } = this.#parts;
    const nowMs = clock.nowMs();
    const expired = liveness.takeExpired(nowMs);
    for (const nodeId of expired) sessions.end(nodeId, heartbeatTimeout);
    // A node that lost only its engine keeps its session, so that the agent can stop the remaining
    // containers when the engine is back.
    const lost = this.#engineOutages.lost(nowMs);
    const messages = new Map([
      ...lost.map((nodeId) => [nodeId, ''] as const),
      ...expired.map((nodeId) => [nodeId, 'heartbeat failure'] as const),
    ]);
    await Promise.all(
      [...messages].map(([nodeId, message]) => this.#markDown({ nodeId, message, term }, signal)),
    );
  }

  /** Writes the node's `down` status. A failed write is retried at the next check. */
  async #markDown(
    { nodeId, message, term }: { nodeId: NodeId; message: string; term: number },
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, liveness, log, nodeRemoved, proposer, writer } = this.#parts;
    // A node whose removal arrived inside a Raft snapshot produced no store event.
    if (proposer.view.node(nodeId) === undefined) {
      nodeRemoved(nodeId);
      return;
    }
    const down = { state: NodeState.nodeDown, message, description: undefined };
    try {
      await writer.setStatus(nodeId, down, signal, term);
      log.at('warn', 'node is down', { nodeId });
    } catch (error) {
      if (signal.aborted) return;
      if (!isShoalError(error)) throw error;
      log.at('warn', 'cannot mark the node down; retrying', { nodeId, error });
      // The node expires again at the next check, unless a heartbeat has arrived meanwhile.
      liveness.grant(nodeId, clock.nowMs(), 0, 0);
    }
  }
}

function isReady(row: NodeRow | undefined): boolean {
  return row?.status.state === NodeState.nodeReady;
}
