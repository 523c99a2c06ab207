import { NodeAvailability } from '../../proto/gen/specs.ts';
import type { NodeRow } from '../store/rows.ts';
import { healthOf, isStalled } from '../lifecycle/node-health.ts';

/** The values by which the scheduler ranks a node for one service. */
export interface NodeScore {
  readonly row: NodeRow;
  /** The service's desired tasks on the node, excluding those being replaced. */
  readonly serviceTasks: number;
  /** The service's tasks on the node that have not ended, regardless of their desired state. */
  readonly occupants: number;
  /** Desired tasks of all services on the node. */
  readonly totalTasks: number;
  /**
   * Number of the service's recent failures on the node if the scheduler is avoiding it, otherwise
   * 0.
   */
  readonly failures: number;
  /** Cluster time of the service's most recent failure on the node. */
  readonly failedAtMs: number;
  /** True when the task needs paths to other nodes that this node lacks. */
  readonly isUnreached?: boolean;
}

export function isNearlyFull({ status }: NodeRow): boolean {
  return status.description?.diskNearlyFull === true;
}

/**
 * How much the scheduler avoids a node: 0 not at all, 1 for a nearly full disk, 2 if it is slow, 3 for the service's failures there, 4 if
 * its peers cannot reach it, 5 if it is stalled or drained.
 */
export const reluctances = [0, 1, 2, 3, 4, 5] as const;
export type Reluctance = (typeof reluctances)[number];

export function reluctanceOf({ row, failures, isUnreached }: NodeScore): Reluctance {
  if (isStalled(row) || row.spec.availability === NodeAvailability.drain) return 5;
  if (isUnreached === true) return 4;
  if (failures > 0) return 3;
  if (healthOf(row) === 'impaired') return 2;
  return isNearlyFull(row) ? 1 : 0;
}

/** True when `left` ranks before `right`: less reluctance, then fewer failures, then by `isLessLoaded`. */
export function isBetter(left: NodeScore, right: NodeScore): boolean {
  if (reluctanceOf(left) !== reluctanceOf(right)) return reluctanceOf(left) < reluctanceOf(right);
  if (left.failures !== right.failures) return left.failures < right.failures;
  return isLessLoaded(left, right);
}

/**
 * Ranks by fewer tasks of the service, then fewer tasks overall, then the lower id. Among failing
 * nodes, the one whose last failure is oldest goes first.
 */
export function isLessLoaded(left: NodeScore, right: NodeScore): boolean {
  if (left.serviceTasks !== right.serviceTasks) return left.serviceTasks < right.serviceTasks;
  if (left.failedAtMs !== right.failedAtMs) return left.failedAtMs < right.failedAtMs;
  if (left.totalTasks !== right.totalTasks) return left.totalTasks < right.totalTasks;
  return left.row.id < right.row.id;
}
