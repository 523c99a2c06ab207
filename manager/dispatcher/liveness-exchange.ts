import { asId, type NodeId } from '../../common/pure/ids.ts';
import type { Clock } from '../../common/ports/clock.ts';
import { newObservedNode, type Observation, type ObservedNode } from '../../proto/gen/managers.ts';
import type { EndpointAcksPort } from '../observed/port.ts';
import type { FailureDetector } from './failure-detector.ts';
import type { Feed } from './feed.ts';
import { streamObservations } from './observation-stream.ts';
import type { ObservedManager, RemoteSessions } from './remote-sessions.ts';
import type { Sessions } from './sessions.ts';

export interface LivenessExchangeParts {
  readonly sessions: Sessions;
  readonly remoteSessions: RemoteSessions;
  readonly detector: FailureDetector;
  readonly acks: EndpointAcksPort;
  readonly clock: Clock;
  /** The store revision up to which a node has applied all endpoint changes. */
  readonly endpointsRevision: (nodeId: NodeId) => number;
  /** Called after a peer manager has reported a node's endpoint acknowledgement. */
  readonly acknowledged: (nodeId: NodeId) => void;
}

/** One `Observe` stream from a peer manager, and the nodes that it reports as connected. */
interface PeerStream extends ObservedManager {
  readonly nodes: Set<NodeId>;
}

/**
 * Shares node liveness between managers, outside Raft.
 *
 * An agent may have its session with any manager. Each manager streams the heartbeats, disconnects
 * and endpoint acknowledgements of its own sessions to all peers (the `Observe` RPC), and feeds what
 * it receives into its own failure detector and drain barrier.
 */
export class LivenessExchange {
  readonly #parts: LivenessExchangeParts;
  /** For each peer manager, the nodes that it last reported as connected. Outlives its stream. */
  readonly #lastReported = new Map<string, ReadonlySet<NodeId>>();
  /** For each outgoing `Observe` stream, the nodes whose state it has yet to send. */
  readonly #outgoing = new Set<Feed<NodeId>>();

  constructor(parts: LivenessExchangeParts) {
    this.#parts = parts;
  }

  /** Queues the node's current session state for all peer managers. */
  publish(nodeId: NodeId): void {
    for (const feed of this.#outgoing) feed.add(nodeId);
  }

  /** Streams the state of this manager's sessions to one peer manager. */
  send(signal: AbortSignal): AsyncIterable<Observation> {
    const { clock, sessions } = this.#parts;
    return streamObservations(
      {
        clock,
        sessions: () => sessions.nodeIds(),
        observed: (nodeId) => this.#stateOf(nodeId),
        feeds: this.#outgoing,
      },
      signal,
    );
  }

  /** Consumes a peer manager's reports on its sessions, until the stream ends. */
  async receive(managerId: string, observations: AsyncIterable<Observation>): Promise<void> {
    const peer = { managerId, nodes: new Set<NodeId>() };
    try {
      for await (const { nodes } of observations) {
        // Replace the peer's node list only once it responds: a failed dial says nothing new.
        this.#lastReported.set(managerId, peer.nodes);
        for (const node of nodes) this.#apply(node, peer);
      }
    } finally {
      // The peer's nodes keep their heartbeat deadlines: a broken stream may be a partition between
      // managers, with the nodes still healthy.
      for (const nodeId of peer.nodes) this.#parts.remoteSessions.delete(nodeId, peer);
    }
  }

  /** Handles the exit of a peer manager's process: its nodes are suspect until they reconnect. */
  managerGone(managerId: string): void {
    for (const nodeId of this.#lastReported.get(managerId) ?? [])
      this.#parts.detector.suspect(nodeId);
    this.#lastReported.delete(managerId);
  }

  /** Drops the reports of a manager whose node was removed from the cluster. */
  forget(managerId: string): void {
    this.#lastReported.delete(managerId);
  }

  #stateOf(nodeId: NodeId): ObservedNode {
    const { detector, endpointsRevision, sessions } = this.#parts;
    const isConnected = sessions.has(nodeId);
    return newObservedNode({
      nodeId,
      connected: isConnected,
      // A period of 0 makes the peers suspect the node. A node is not suspect if this manager ended
      // the session for lack of a leader.
      periodMs: isConnected || sessions.isSuspended ? detector.heartbeatPeriodMs : 0,
      endpointsVersion: isConnected ? endpointsRevision(nodeId) : 0,
      returning: detector.isReturning(nodeId),
    });
  }

  #apply(
    { nodeId, connected, periodMs, endpointsVersion, returning }: ObservedNode,
    peer: PeerStream,
  ): void {
    const { acknowledged, acks, detector, remoteSessions, sessions } = this.#parts;
    const { nodes } = peer;
    const id = asId<'node'>(nodeId);
    if (!connected) {
      if (!nodes.delete(id)) return;
      remoteSessions.delete(id, peer);
      if (periodMs === 0) detector.suspect(id);
      return;
    }
    // A reconnected node may have an older endpoint version than it acknowledged before.
    if (!nodes.has(id) && !sessions.has(id)) acks.forget(id);
    if (!nodes.has(id)) remoteSessions.add(id, peer);
    nodes.add(id);
    detector.recordHeartbeat(id, periodMs, returning);
    // The version may exceed this manager's store revision. The peer has capped it at its own.
    acks.acknowledge(id, endpointsVersion);
    acknowledged(id);
  }
}
