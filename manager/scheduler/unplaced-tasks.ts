import type { TaskRow } from '../store/rows.ts';
import { TaskGroups, type TraitGroup } from '../store/task-groups.ts';

/** The attributes by which waiting tasks are grouped for scheduling. */
interface Wish {
  /** The tasks' preassigned node, or empty if any node will do. */
  readonly nodeId: string;
  /** Version of the spec that they run. */
  readonly specVersion: number;
}

export type UnplacedGroup = TraitGroup<Wish>;

/** Tasks that are waiting for a node, grouped by service, spec version and preassigned node. */
export class UnplacedTaskIndex extends TaskGroups<Wish> {
  constructor() {
    super(
      ({ nodeId, revision }: TaskRow) => `${revision.version}/${nodeId}`,
      ({ nodeId, revision }: TaskRow) => ({ nodeId, specVersion: revision.version }),
    );
  }

  /** Returns the service's groups: preassigned tasks first, then newest spec first. */
  override of(serviceId: string): readonly UnplacedGroup[] {
    return super
      .of(serviceId)
      .toSorted(
        (left, right) =>
          Number(left.nodeId === '') - Number(right.nodeId === '') ||
          right.specVersion - left.specVersion,
      );
  }
}
