import type { RpcChannel } from '../../../common/ports/rpc.ts';
import type { NodeId } from '../../../common/pure/ids.ts';

/** The log broker's view of the other managers. */
export interface LogManagers {
  /** Returns the node id of another manager that reports a session with this node. */
  managerOf(nodeId: NodeId): string | undefined;
  /**
   * Calls `handler`, which must not throw, when `managerOf` may have changed for a node. Returns a
   * function that unsubscribes.
   */
  watch(handler: (nodeId: NodeId) => void): () => void;
  /** Returns the RPC channel to a manager; undefined if it is not a manager of the cluster. */
  channelTo(managerId: string): RpcChannel | undefined;
}
