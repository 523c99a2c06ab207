import type { Release } from '../../proto/gen/objects.ts';
import type { ActivityKind, OperationKind } from './table.ts';

/** One thing that a stack or a volume is doing. Its optional fields say what can meet it. */
export interface Activity {
  readonly kind: ActivityKind;
  /** The id of its release, lock, job or volume operation. */
  readonly id: string;
  /** Such as `release 7 of shop`. */
  readonly title: string;
  /** The command that ends it, if there is one. */
  readonly ending?: string | undefined;
  readonly sinceMs: number;
  readonly stack?: string | undefined;
  readonly release?: Release;
  /** The volumes that it keeps to itself. */
  readonly volumes?: readonly string[];
  /** The ids of the services whose tasks it stops, or does not let work beside it. */
  readonly stops?: readonly string[];
  /** The ids of the services that must keep running for it. */
  readonly needs?: readonly string[];
  /** The nodes whose drain would cut it. */
  readonly nodeIds?: readonly string[];
}

/** An operation that wants to begin, or to stop tasks. */
export interface Wanted extends Pick<Activity, 'volumes' | 'stops' | 'needs'> {
  readonly kind: OperationKind;
  readonly stacks: readonly string[];
  /** The node of a drain. */
  readonly nodeId?: string;
  /** True for an activity that is part of the operation. */
  readonly owns?: (activity: Activity) => boolean;
}
