import type { NodeId } from '../../common/pure/ids.ts';
import type { LivenessPort } from './port.ts';

/** How many heartbeat periods a node may stay silent (swarm mode's grace multiplier). */
const graceHeartbeats = 3;
/** Grace period for a node to reconnect after its connection closes. */
const suspectGraceMs = 3_000;

/**
 * Heartbeat deadlines of the nodes, as this manager sees them; not replicated. Every manager keeps
 * the table, so that a new leader already knows which nodes are alive.
 *
 * A closed connection shortens a node's grace period. If the leader itself stalls, it extends all
 * deadlines by the length of the stall.
 */
export class LivenessTable implements LivenessPort {
  /** The time at which each node's grace period ends. */
  readonly #deadlinesMs = new Map<NodeId, number>();
  readonly #returning = new Set<NodeId>();

  seen(nodeId: NodeId, nowMs: number, periodMs: number): void {
    this.#returning.delete(nodeId);
    this.#deadlinesMs.set(nodeId, nowMs + periodMs * graceHeartbeats);
  }

  grant(nodeId: NodeId, nowMs: number, periodMs: number, returnMs: number = suspectGraceMs): void {
    const deadlineMs = this.#deadlinesMs.get(nodeId) ?? nowMs + periodMs * graceHeartbeats;
    this.#deadlinesMs.set(nodeId, Math.max(deadlineMs, nowMs + returnMs));
  }

  disconnected(nodeId: NodeId, nowMs: number): void {
    const deadlineMs = this.#deadlinesMs.get(nodeId);
    if (deadlineMs === undefined || this.#returning.has(nodeId)) return;
    this.#deadlinesMs.set(nodeId, Math.min(deadlineMs, nowMs + suspectGraceMs));
  }

  awaitReturn(nodeId: NodeId): void {
    this.#returning.add(nodeId);
  }

  isReturning(nodeId: NodeId): boolean {
    return this.#returning.has(nodeId);
  }

  forget(nodeId: NodeId): void {
    this.#deadlinesMs.delete(nodeId);
    this.#returning.delete(nodeId);
  }

  isOverdue(nodeId: NodeId, nowMs: number): boolean {
    const deadlineMs = this.#deadlinesMs.get(nodeId);
    return deadlineMs !== undefined && deadlineMs <= nowMs;
  }

  forgive(lateMs: number): void {
    for (const [nodeId, deadlineMs] of this.#deadlinesMs) {
      this.#deadlinesMs.set(nodeId, deadlineMs + lateMs);
    }
  }

  takeExpired(nowMs: number): NodeId[] {
    const expired: NodeId[] = [];
    for (const [nodeId, deadlineMs] of this.#deadlinesMs) {
      if (deadlineMs <= nowMs) expired.push(nodeId);
    }
    for (const nodeId of expired) this.forget(nodeId);
    return expired;
  }
}
