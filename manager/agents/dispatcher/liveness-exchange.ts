import { asId, type NodeId } from '../../../common/pure/ids.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import {
  newObservedNode,
  type Observation,
  type ObservedNode,
} from '../../../proto/gen/managers.ts';
import type { NodeClocks } from './node-clocks.ts';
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
  readonly clocks: NodeClocks;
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
 * An agent may have its session with any manager. Each manager streams the heartbeats, probe reports,
 * disconnects and endpoint acknowledgements of its own sessions to all peers (the `Observe` RPC), and
 * feeds what it receives into its own failure detector and drain barrier.
 */
export class LivenessExchange {
  readonly #parts: LivenessExchangeParts;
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
        for (const node of nodes) this.#apply(node, peer);
      }
    } finally {
      // The peer's nodes keep their heartbeat deadlines: a broken stream may be a partition between
      // managers, with the nodes still healthy.
      for (const nodeId of peer.nodes) this.#parts.remoteSessions.delete(nodeId, peer);
    }
  }

  #stateOf(nodeId: NodeId): ObservedNode {
    const { clock, detector, endpointsRevision, sessions } = this.#parts;
    const session = sessions.get(nodeId);
    const periodMs = detector.heartbeatPeriodMs;
    // The leader suspects a node whose period is 0. A node is not suspect if this
    // manager ended the session for lack of a leader.
    if (session === undefined)
      return newObservedNode({ nodeId, periodMs: sessions.isSuspended ? periodMs : 0 });
    const { returning, leaving, probes } = session.heartbeat;
    return newObservedNode({
      nodeId,
      connected: true,
      // The age below is that of a heartbeat under this period, even if the cluster's has changed since.
      periodMs: session.periodMs ?? periodMs,
      endpointsVersion: endpointsRevision(nodeId),
      returning,
      leaving,
      probes,
      wallMs: session.heartbeat.wallMs && this.#parts.clocks.wallMsOf(nodeId),
      heartbeatAgeMs: Math.floor(clock.nowMs() - session.heardAtMs),
    });
  }

  #apply(node: ObservedNode, peer: PeerStream): void {
    const { nodeId, connected, endpointsVersion } = node;
    const { acknowledged, acks, detector, remoteSessions, sessions } = this.#parts;
    const { nodes } = peer;
    const id = asId<'node'>(nodeId);
    if (!connected) {
      if (nodes.delete(id)) remoteSessions.delete(id, peer);
      return;
    }
    // A reconnected node may have an older endpoint version than it acknowledged before.
    if (!nodes.has(id) && !sessions.has(id)) acks.forget(id);
    if (!nodes.has(id)) remoteSessions.add(id, peer);
    nodes.add(id);
    detector.recordRemote(id, node);
    this.#parts.clocks.record(id, node.wallMs, node.periodMs);
    // The version may exceed this manager's store revision. The peer has capped it at its own.
    acks.acknowledge(id, endpointsVersion);
    acknowledged(id);
  }
}
