import type { NodeId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';

interface Wait {
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** How long the leader still waits for each node that it has marked down. Not replicated. */
export class Suspects {
  readonly #waits = new Map<NodeId, Wait>();

  get isEmpty(): boolean {
    return this.#waits.size === 0;
  }

  /** Starts the wait for a node whose silence was noticed at `silentAtMs`, unless it has begun. */
  add(nodeId: NodeId, nowMs: number, silentAtMs: number): void {
    this.#waits.getOrInsert(nodeId, { sinceMs: nowMs, untilMs: silentAtMs + limits.nodePauseMs });
  }

  delete(nodeId: NodeId): void {
    this.#waits.delete(nodeId);
  }

  clear(): void {
    this.#waits.clear();
  }

  /** Ends the wait for the nodes that were heard after it began. */
  deleteHeard(hasBeatSince: (nodeId: NodeId, sinceMs: number) => boolean): void {
    for (const [nodeId, { sinceMs }] of this.#waits)
      if (hasBeatSince(nodeId, sinceMs)) this.#waits.delete(nodeId);
  }

  /** Extends all waits because no node could reach this manager for `lateMs`. */
  forgive(lateMs: number): void {
    for (const [nodeId, wait] of this.#waits)
      this.#waits.set(nodeId, { ...wait, untilMs: wait.untilMs + lateMs });
  }

  isAwaited(nodeId: NodeId, nowMs: number): boolean {
    return (this.#waits.get(nodeId)?.untilMs ?? -Infinity) > nowMs;
  }

  overdue(nowMs: number): NodeId[] {
    return [...this.#waits.keys()].filter((nodeId) => !this.isAwaited(nodeId, nowMs));
  }
}
