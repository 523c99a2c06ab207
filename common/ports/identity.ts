import type { ClusterId, NodeId } from '../pure/ids.ts';

/** The identity of an RPC peer, read from its certificate. */
export interface PeerIdentity {
  /** The peer's node id. Like the cluster id, it is empty for the role `anyone`. */
  readonly nodeId: NodeId;
  readonly clusterId: ClusterId;
  /** The peer's role. `anyone` means that it presented no certificate. */
  readonly role: 'manager' | 'worker' | 'proxy' | 'anyone';
  /** A manager's Raft id. */
  readonly raftId?: number;
  /** The connection's source address, without the port; absent for in-process calls. */
  readonly host?: string;
}

/**
 * The author of a change: an API user, one of the leader's controllers, or a node. It is recorded
 * in each change set and timeline entry.
 */
export type Actor =
  | { readonly kind: 'user'; readonly name: string }
  | { readonly kind: 'controller'; readonly name: string }
  | { readonly kind: 'node'; readonly nodeId: NodeId };

/** The actor as one word for logs and change sets: `user:root`, `controller:replicated`, `node:<id>`. */
export function actorName(actor: Actor): string {
  if (actor.kind === 'node') return `node:${actor.nodeId}`;
  return `${actor.kind}:${actor.name}`;
}
