import type { NodeId } from '../../common/pure/ids.ts';

/**
 * Tracks which nodes are alive, from their sessions and from other managers' reports. It is not
 * replicated. Times are milliseconds on the monotonic clock.
 */
export interface LivenessPort {
  /** Records a sign of life from a node, whose next heartbeat is due after `periodMs`. */
  seen(nodeId: NodeId, nowMs: number, periodMs: number): void;
  /**
   * Sets a node's deadline when this manager becomes the leader. An unknown node gets the full
   * grace period, and a known one at least enough time to reconnect.
   * @param returnMs overrides the default time to reconnect.
   */
  grant(nodeId: NodeId, nowMs: number, periodMs: number, returnMs?: number): void;
  /** Shortens a node's grace period because its connection closed. */
  disconnected(nodeId: NodeId, nowMs: number): void;
  /**
   * Records that a node has announced a reconnect, so its next disconnect does not shorten its
   * grace period.
   */
  awaitReturn(nodeId: NodeId): void;
  /** True if the node has announced a reconnect and has not been seen since. */
  isReturning(nodeId: NodeId): boolean;
  forget(nodeId: NodeId): void;
  /** True if the node is tracked and its grace period has ended. */
  isOverdue(nodeId: NodeId, nowMs: number): boolean;
  /** Extends all deadlines because this process stalled for `lateMs`. */
  forgive(lateMs: number): void;
  /**
   * Returns the nodes whose grace period has ended, and stops tracking them until they are seen
   * again.
   */
  takeExpired(nowMs: number): NodeId[];
}

/** Tracks the version of the service endpoints that each node has acknowledged routing to. */
export interface EndpointAcksPort {
  acknowledge(nodeId: NodeId, version: number): void;
  /** Returns the endpoint version that the node last acknowledged; 0 if none. */
  version(nodeId: NodeId): number;
  /** Discards a node's acknowledged endpoint version, because the node starts over. */
  forget(nodeId: NodeId): void;
}
