import type { NodeId } from '../../../common/pure/ids.ts';
import type { ProbeReport } from '../../../proto/gen/dispatcher.ts';
import type { NodeEvidence, NodeVerdict } from '../liveness/judge-nodes.ts';

/** A heartbeat or a new session of a node, on this manager or on a peer. */
export interface Heartbeat extends Pick<NodeEvidence, 'periodMs' | 'canBeAsked' | 'isLeaving'> {
  /** How long ago the node sent it. A peer manager may relay one heartbeat several times. */
  readonly ageMs: number;
}

/** The part of a node's evidence that comes from the store. */
export type NodeTraits = Pick<NodeEvidence, 'isManager' | 'isLagging'>;

export interface ExpiredNode extends Pick<NodeVerdict, 'rule' | 'silentAtMs'> {
  readonly nodeId: NodeId;
}

/**
 * Tracks which nodes are alive, from their sessions and from other managers' reports. It is not
 * replicated. Times are milliseconds on the monotonic clock.
 */
export interface LivenessPort {
  /** Records a heartbeat. Returns false if the table already has that one or a later one. */
  seen(nodeId: NodeId, nowMs: number, heartbeat: Heartbeat): boolean;
  /** Replaces a tracked node's probe report. Returns the peers that became silent or ceased to be. */
  report(nodeId: NodeId, nowMs: number, report: ProbeReport): NodeId[];
  /** True if the node has sent a heartbeat after `sinceMs`. */
  hasBeatSince(nodeId: NodeId, sinceMs: number): boolean;
  /** True if no node is late, leaving, awaited by a new leader, or reported as silent. */
  areAllPresent(nowMs: number): boolean;
  /** True if any node reports that this one stopped answering its probes. */
  isSuspected(nodeId: NodeId): boolean;
  /**
   * Sets a node's deadline when this manager becomes the leader. An unknown node gets the full
   * grace period, and a known one at least enough time to reconnect.
   * @param returnMs overrides the default time to reconnect.
   */
  grant(nodeId: NodeId, nowMs: number, periodMs: number, returnMs?: number): void;
  forget(nodeId: NodeId): void;
  /** True if the node has missed three heartbeats, or the extra ones of a suspected node. */
  isOverdue(nodeId: NodeId, nowMs: number): boolean;
  /** Extends all deadlines because this process stalled for `lateMs`. */
  forgive(lateMs: number): void;
  /**
   * Returns the nodes whose grace period has ended, and stops tracking them until they are seen
   * again.
   */
  takeExpired(nowMs: number, traitsOf: (nodeId: NodeId) => NodeTraits): ExpiredNode[];
}

/** Tracks the version of the service endpoints that each node has acknowledged routing to. */
export interface EndpointAcksPort {
  acknowledge(nodeId: NodeId, version: number): void;
  /** Returns the endpoint version that the node last acknowledged; 0 if none. */
  version(nodeId: NodeId): number;
  /** Discards a node's acknowledged endpoint version, because the node starts over. */
  forget(nodeId: NodeId): void;
}
