import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import {
  encodePlacement,
  newPlacement,
  newTaskSpec,
  type ServiceSpec,
  type TaskSpec,
} from '../../../proto/gen/specs.ts';
import { tieOf } from '../../lifecycle/tie.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import { isSameVersion } from '../../specs/tasks/same-container.ts';
import type { NodeRow, ServiceRow, SpecRevisionRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { isDescribed } from '../../store/node-status.ts';
import type { Slot } from './slot.ts';

/** How an older spec revision differs from the service's current spec. */
interface Difference {
  /** The difference requires a new container. */
  readonly isDirty: boolean;
  /** The placement differs. Tasks on nodes that meet the new constraints are kept. */
  readonly isElsewhere: boolean;
  /** The registry credentials differ. Tasks that already have the image are kept. */
  readonly isLogin: boolean;
}

/**
 * Detects tasks that do not match their service's current spec, like swarmkit's `IsTaskDirty`.
 *
 * Changes to the replica count, service labels and update settings do not make a task stale. An
 * instance is valid for one `decide` call.
 */
export class Freshness {
  readonly #view: StoreView;
  readonly #current: SpecRevisionRow;
  #matches: ((node: NodeRow) => boolean) | undefined;
  readonly #known = new Map<number, Difference>();

  constructor(view: StoreView, service: ServiceRow) {
    this.#view = view;
    this.#current = service.current;
  }

  isStale(task: TaskRow): boolean {
    if (task.revision.version === this.#current.version) return false;
    const difference = this.#differenceOf(task.revision);
    if (difference.isDirty) return true;
    if (difference.isElsewhere && !this.#isWhereItMayBe(task)) return true;
    return difference.isLogin && !hasImage(task);
  }

  /** A task at its volume's home keeps running while new constraints move the volume. */
  #isWhereItMayBe(task: TaskRow): boolean {
    if (tieOf(this.#view, task).home !== 'free') return true;
    const node = this.#view.node(task.nodeId);
    this.#matches ??= nodeMatcher(this.#current.spec.task?.placement?.constraints ?? []);
    return node !== undefined && (!isDescribed(node) || this.#matches(node));
  }

  #differenceOf(revision: SpecRevisionRow): Difference {
    return this.#known.getOrInsertComputed(revision.version, () =>
      compare(revision.spec, this.#current.spec),
    );
  }
}

function hasImage(task: TaskRow): boolean {
  return (
    task.reportedState >= TaskState.ready &&
    task.reportedState <= TaskState.running &&
    task.desiredState <= TaskState.running
  );
}

function compare(before: ServiceSpec, after: ServiceSpec): Difference {
  const isDirty = !isSameVersion(before, after);
  if (before.task === after.task) return { isDirty, isElsewhere: false, isLogin: false };
  const old = before.task ?? newTaskSpec();
  const now = after.task ?? newTaskSpec();
  return {
    isDirty,
    isElsewhere: !equalBytes(placementBytes(old), placementBytes(now)),
    isLogin: old.container?.registryAuth !== now.container?.registryAuth,
  };
}

function placementBytes(task: TaskSpec): Uint8Array {
  return encodePlacement(task.placement ?? newPlacement());
}

/** One slot, and what every plan for it needs. */
export interface SlotInput {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly slot: Slot;
  /** Detects tasks that do not match the service's current spec. */
  readonly freshness: Freshness;
}
