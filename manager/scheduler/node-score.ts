import type { NodeRow } from '../store/rows.ts';

/** A node with what decides its place in the order of one service's candidates. */
export interface NodeScore {
  readonly row: NodeRow;
  /** Tasks of the service that are meant to stay there. */
  readonly serviceTasks: number;
  /** Tasks of the service that have not ended there, whatever is wanted of them. */
  readonly occupants: number;
  /** All tasks that are meant to run there. */
  readonly totalTasks: number;
  /** Recent failures of the tasks, on a node that is avoided for them; else 0. */
  readonly failures: number;
  /** When the last of those failures was. */
  readonly failedAtMs: number;
}

/**
 * True when `left` is to be taken first: fewest failures, then fewest tasks of the service, then fewest tasks, then the
 * lower id. Where they fail everywhere, the node that was left alone longest has its turn.
 */
export function isBetter(left: NodeScore, right: NodeScore): boolean {
  if (left.failures !== right.failures) return left.failures < right.failures;
  if (left.serviceTasks !== right.serviceTasks) return left.serviceTasks < right.serviceTasks;
  if (left.failedAtMs !== right.failedAtMs) return left.failedAtMs < right.failedAtMs;
  if (left.totalTasks !== right.totalTasks) return left.totalTasks < right.totalTasks;
  return left.row.id < right.row.id;
}
