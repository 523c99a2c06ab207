import { isShoalError } from '../../../common/pure/errors.ts';
import { belowFloor } from '../../../common/pure/cluster/feature-levels.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { Log } from '../../../common/ports/log.ts';
import { pollDelayMs } from '../../../common/run/poll-delay.ts';
import { newProbeReport } from '../../../proto/gen/dispatcher.ts';
import type { HeartbeatRequest, ProbeReport } from '../../../proto/gen/dispatcher.ts';
import type { ObservedNode } from '../../../proto/gen/managers.ts';
import { Impairment, NodeState } from '../../../proto/gen/objects.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { deadlines } from '../../deadlines.ts';
import { Suspects } from '../liveness/suspects.ts';
import type { Rule } from '../liveness/judge-nodes.ts';
import type { LivenessPort, NodeTraits } from '../observed/port.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import { isBelowFloor } from '../../store/levels.ts';
import type { NodeRow } from '../../store/rows.ts';
import { endSession, type NodeSession, type Sessions } from './sessions.ts';
import type { StatusWriter } from './status-writer.ts';
import { impairmentOf } from '../../lifecycle/node-health.ts';

/** Interval at which the leader checks for expired heartbeats, in milliseconds. */
const checkPeriodMs = 500;
/** The same while no node is missed. No grace period is as short. */
const idlePeriodMs = 1000;
/** A node id in a probe report that is longer than this is ignored. */
const nodeIdLengthMax = 64;
const heartbeatTimeout = 'no heartbeat came in time';

type Reason = Rule | 'engine' | 'notBack';

export interface FailureDetectorParts {
  readonly proposer: ProposerPort;
  readonly liveness: LivenessPort;
  readonly sessions: Sessions;
  readonly writer: StatusWriter;
  readonly clock: Clock;
  readonly log: Log;
  /** Called when an expired node turns out to have been removed from the cluster. */
  readonly nodeRemoved: (nodeId: NodeId) => void;
}

/**
 * Marks a node down when its grace period without heartbeats has ended (see `judgeNodes`), or when
 * its Docker Engine has been unavailable for `engineAwayMs`. A silent node is only suspect until
 * `limits.nodePauseMs` have passed.
 *
 * Every manager tracks the heartbeats and probe reports of all nodes, so that a new leader starts
 * with current data, and asks the suspected nodes among its own sessions for extra heartbeats. Only
 * the leader marks nodes down.
 */
export class FailureDetector {
  readonly #parts: FailureDetectorParts;
  readonly #engineOutages = new EngineOutages();
  readonly #suspects = new Suspects();

  constructor(parts: FailureDetectorParts) {
    this.#parts = parts;
  }

  /** The cluster's `--dispatcher-heartbeat`. */
  get heartbeatPeriodMs(): number {
    const periodNs = this.#parts.proposer.view.cluster()?.spec.heartbeatPeriodNs ?? 0;
    return periodNs > 0 ? Math.ceil(periodNs / 1e6) : limits.heartbeatPeriodMs;
  }

  /** Records a heartbeat, or the opening of a session, on this manager. */
  recordLocal(session: NodeSession, request: HeartbeatRequest): void {
    const { clock, liveness } = this.#parts;
    const probes = request.probes && bounded(request.probes);
    session.heartbeat = { ...request, probes };
    session.heardAtMs = clock.nowMs();
    liveness.seen(session.nodeId, session.heardAtMs, {
      ageMs: 0,
      periodMs: this.heartbeatPeriodMs,
      canBeAsked: probes !== undefined && !request.returning,
      isLeaving: request.leaving,
    });
    this.#recordProbes(session.nodeId, probes);
    this.#askIfSuspected(session.nodeId);
  }

  /** Records a peer manager's report on one of its sessions. */
  recordRemote(nodeId: NodeId, observed: ObservedNode): void {
    const { heartbeatAgeMs, periodMs, probes, leaving, returning } = observed;
    const { clock, liveness } = this.#parts;
    const canBeAsked = probes !== undefined && !returning;
    const heartbeat = { ageMs: heartbeatAgeMs, periodMs, canBeAsked, isLeaving: leaving };
    // The node may have a newer session elsewhere, and only its latest report counts.
    if (liveness.seen(nodeId, clock.nowMs(), heartbeat)) this.#recordProbes(nodeId, probes);
  }

  /** Handles a changed node row. A ready node gets a deadline even if its manager is unreachable. */
  noteNode(before: NodeRow | undefined, after: NodeRow): void {
    const { clock, liveness } = this.#parts;
    this.#engineOutages.note(after, clock.nowMs());
    if (isReady(after) && !isReady(before)) {
      liveness.grant(after.id, clock.nowMs(), this.heartbeatPeriodMs);
      this.#suspects.delete(after.id);
    }
    if (isReady(before) && !isReady(after)) this.#recordProbes(after.id, newProbeReport());
  }

  /** Stops tracking a node that was removed from the cluster. */
  forget(nodeId: NodeId): void {
    this.#parts.liveness.forget(nodeId);
    this.#engineOutages.forget(nodeId);
    this.#suspects.delete(nodeId);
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
    this.#suspects.clear();
    for (const node of proposer.view.nodes()) {
      if (node.status.mayReturn) this.#suspects.add(node.id, clock.nowMs(), clock.nowMs());
      if (node.status.state === NodeState.nodeDown) liveness.forget(node.id);
      else liveness.grant(node.id, clock.nowMs(), this.heartbeatPeriodMs, this.#reconnectMs(node));
      this.#engineOutages.note(node, clock.nowMs());
    }
    let checkedAtMs = clock.nowMs();
    while (!signal.aborted) {
      const pauseMs = this.#isIdle() ? pollDelayMs(clock, idlePeriodMs) : checkPeriodMs;
      await clock.sleep(pauseMs, signal).catch(() => undefined);
      // Opening a session needs a read barrier too. While barriers are slow no agent can connect,
      // so that delay extends all heartbeat deadlines. Each barrier costs a round of Raft heartbeats.
      if (!this.#isIdle()) await proposer.barrier(signal).catch(() => undefined);
      const lateMs = clock.nowMs() - checkedAtMs - pauseMs;
      // A stall during the writes below is forgiven too.
      checkedAtMs = clock.nowMs();
      if (lateMs > checkPeriodMs) for (const one of [liveness, this.#suspects]) one.forgive(lateMs);
      if (!signal.aborted) await this.#markFailedDown(term, signal);
    }
  }

  #isIdle(): boolean {
    return this.#suspects.isEmpty && this.#parts.liveness.areAllPresent(this.#parts.clock.nowMs());
  }

  #recordProbes(nodeId: NodeId, probes: ProbeReport | undefined): void {
    const { clock, liveness } = this.#parts;
    if (probes === undefined) return;
    for (const peerId of liveness.report(nodeId, clock.nowMs(), probes))
      this.#askIfSuspected(peerId);
  }

  /** Starts or stops the extra heartbeats of a node that has its session with this manager. */
  #askIfSuspected(nodeId: NodeId): void {
    const { liveness, sessions } = this.#parts;
    const session = sessions.get(nodeId);
    if (session === undefined || session.isSuspected === liveness.isSuspected(nodeId)) return;
    session.isSuspected = !session.isSuspected;
    session.stateFeed.add(nodeId);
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
    const { clock, liveness, proposer, sessions } = this.#parts;
    const nowMs = clock.nowMs();
    this.#suspects.deleteHeard((nodeId, sinceMs) => liveness.hasBeatSince(nodeId, sinceMs));
    const expired = liveness.takeExpired(nowMs, (nodeId) => traitsOf(proposer.view.node(nodeId)));
    for (const { nodeId, rule, silentAtMs } of expired) {
      sessions.end(nodeId, heartbeatTimeout);
      const row = proposer.view.node(nodeId);
      if (rule !== 'left' && (isReady(row) || row?.status.mayReturn === true))
        this.#suspects.add(nodeId, nowMs, silentAtMs);
    }
    // A node that lost only its engine keeps its session, so that the agent can stop the remaining
    // containers when the engine is back.
    const lost = this.#engineOutages.lost(nowMs);
    const reasons = new Map<NodeId, Reason>([
      ...this.#suspects.overdue(nowMs).map((nodeId) => [nodeId, 'notBack'] as const),
      ...lost.map((nodeId) => [nodeId, 'engine'] as const),
      ...expired.map(({ nodeId, rule }) => [nodeId, rule] as const),
    ]);
    await Promise.all(
      [...reasons].map(([nodeId, reason]) => this.#markDown({ nodeId, reason, term }, signal)),
    );
  }

  /** Writes the node's `down` status. A failed write is retried at the next check. */
  async #markDown(
    { nodeId, reason, term }: { nodeId: NodeId; reason: Reason; term: number },
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, liveness, log, nodeRemoved, proposer, writer } = this.#parts;
    // A node whose removal arrived inside a Raft snapshot produced no store event.
    const row = proposer.view.node(nodeId);
    if (row === undefined) {
      nodeRemoved(nodeId);
      return;
    }
    if (reason === 'notBack' && !row.status.mayReturn) {
      this.#suspects.delete(nodeId);
      return;
    }
    const mayReturn = this.#suspects.isAwaited(nodeId, clock.nowMs());
    const message = reason === 'engine' ? '' : silenceMessage(row);
    const down = { state: NodeState.nodeDown, message, description: undefined, mayReturn };
    try {
      await writer.setStatus(nodeId, down, signal, term);
      log.at('warn', reason === 'notBack' ? 'node is given up' : 'node is down', {
        nodeId,
        reason,
      });
    } catch (error) {
      if (signal.aborted) return;
      if (!isShoalError(error)) throw error;
      log.at('warn', 'cannot mark the node down; retrying', { nodeId, error });
      // The node expires again at the next check, unless a heartbeat has arrived meanwhile.
      liveness.grant(nodeId, clock.nowMs() - limits.nodeGraceMs, 0, 0);
    }
  }
}

function silenceMessage({ status }: NodeRow): string {
  if (isBelowFloor(status.description)) return belowFloor('it');
  if (status.mayReturn) return status.message;
  const wasShort = status.description?.memoryPressure !== undefined;
  return wasShort ? 'heartbeat failure after it ran short of memory' : 'heartbeat failure';
}

function isReady(row: NodeRow | undefined): boolean {
  return row?.status.state === NodeState.nodeReady;
}

function traitsOf(row: NodeRow | undefined): NodeTraits {
  return {
    isManager: row?.lifecycle.role === NodeRole.manager,
    isLagging: impairmentOf(row) === Impairment.daemonSlow,
  };
}

/** Cuts a report to the size that an agent sends, because every manager keeps a copy. */
function bounded({ answering, silent }: ProbeReport): ProbeReport {
  const cut = (ids: readonly string[]): string[] =>
    ids.slice(0, limits.reportedPeers).filter((id) => id.length <= nodeIdLengthMax);
  return newProbeReport({ answering: cut(answering), silent: cut(silent) });
}

/** Tracks since when the Docker Engine of each ready node has been unavailable. Not replicated. */
class EngineOutages {
  readonly #sinceMs = new Map<NodeId, number>();

  /** Starts or ends the node's engine outage according to its row at `nowMs`. */
  note({ id, status }: NodeRow, nowMs: number): void {
    const isAway = status.description?.engineAvailable === false;
    if (!isAway || status.state !== NodeState.nodeReady) this.#sinceMs.delete(id);
    else if (!this.#sinceMs.has(id)) this.#sinceMs.set(id, nowMs);
  }

  forget(nodeId: NodeId): void {
    this.#sinceMs.delete(nodeId);
  }

  /** Returns the nodes whose engine has been unavailable for `deadlines.engineAwayMs` or longer. */
  lost(nowMs: number): NodeId[] {
    const away = [...this.#sinceMs];
    return away
      .filter(([, sinceMs]) => nowMs - sinceMs >= deadlines.engineAwayMs)
      .map(([nodeId]) => nodeId);
  }
}
