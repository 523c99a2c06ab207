import { shortList } from '../../common/pure/text/phrases.ts';

/** One task of a rebalance. Nodes are named by host name. */
export interface RebalanceMove {
  readonly Service: string;
  readonly Slot: number;
  readonly TaskID: string;
  readonly From: string;
  readonly To: string;
  readonly State: 'waiting' | 'started' | 'done' | 'failed' | 'skipped';
  /** Why the move failed or was skipped. */
  readonly Message: string;
}

export interface RebalanceReport {
  readonly Moves: readonly RebalanceMove[];
  readonly NotMoved: readonly { readonly Service: string; readonly Reason: string }[];
  /** The number of tasks on each node, before and after the moves. */
  readonly Nodes: readonly {
    readonly Node: string;
    readonly Before: number;
    readonly After: number;
  }[];
}

/** A task of the node, and what a drain does with it. */
export interface DrainedTask {
  readonly ID: string;
  /** `web.2`, or only the service's name for a global task. */
  readonly Name: string;
  /** Why the task stops without waiting for a replacement; empty if it waits. */
  readonly StopsFirst: string;
  /** True while a drain for a reboot keeps the task running, until the other tasks have moved. */
  readonly StopsLast?: boolean | undefined;
  /** `unknown` while the node is down and cannot report that the task has stopped. */
  readonly State: 'active' | 'stopping' | 'stopped' | 'unknown';
  /** Present while the drain keeps this last serving replica because its replacement cannot start. Says why. */
  readonly Obstacle?: string | undefined;
  /** Present if the container holds a database, and therefore stays on the node. Says so, with the command that ends that. */
  readonly Stays?: string | undefined;
  /** True if no other active node meets the service's constraints. */
  readonly LacksNode?: boolean | undefined;
  /** The release or job for which a drain keeps the task, or would keep it. */
  readonly Awaits?: string | undefined;
  /** The newest task that was created in the same slot after this one. */
  readonly Replacement?: {
    readonly Node: string;
    /** A task state, such as `pending` or `running`. */
    readonly State: string;
    readonly Error: string;
  };
}

/** Says what a drain stops without a replacement. Undefined if other nodes can take every task. */
export function drainOutage(node: string, tasks: readonly DrainedTask[]): string | undefined {
  const active = tasks.filter(({ State }) => State === 'active');
  const lost = active.filter(({ LacksNode, Stays }) => LacksNode && !Stays);
  if (lost.length === 0) return undefined;
  const what =
    lost.length === active.length
      ? `everything on ${node}`
      : shortList(lost.map(({ Name }) => Name));
  return `The drain stops ${what}, because no other node can take over.`;
}
