import type { NodeId } from '../../../common/pure/ids.ts';

/** A peer manager that reports sessions. Each `Observe` stream has its own object. */
export interface ObservedManager {
  readonly managerId: string;
}

/**
 * The sessions that nodes have with peer managers, as those managers report them. While a node
 * switches managers, several may report it.
 */
export class RemoteSessions {
  readonly #managers = new Map<NodeId, Set<ObservedManager>>();
  readonly #watchers = new Set<(nodeId: NodeId) => void>();

  has(nodeId: NodeId): boolean {
    return this.#managers.has(nodeId);
  }

  /** Returns the node id of the manager that most recently reported a session of the node. */
  managerOf(nodeId: NodeId): string | undefined {
    return [...(this.#managers.get(nodeId) ?? [])].at(-1)?.managerId;
  }

  add(nodeId: NodeId, manager: ObservedManager): void {
    this.#managers.getOrInsertComputed(nodeId, () => new Set()).add(manager);
    this.#notify(nodeId);
  }

  delete(nodeId: NodeId, manager: ObservedManager): void {
    const managers = this.#managers.get(nodeId);
    if (managers?.delete(manager) !== true) return;
    if (managers.size === 0) this.#managers.delete(nodeId);
    this.#notify(nodeId);
  }

  /**
   * Calls `handler` when a node's remote sessions change. `handler` must not throw. Returns an
   * unsubscribe function.
   */
  watch(handler: (nodeId: NodeId) => void): () => void {
    this.#watchers.add(handler);
    return () => {
      this.#watchers.delete(handler);
    };
  }

  #notify(nodeId: NodeId): void {
    for (const watcher of this.#watchers) watcher(nodeId);
  }
}
