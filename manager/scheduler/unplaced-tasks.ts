import type { TaskRow } from '../store/rows.ts';
import { TaskGroups, type TraitGroup } from '../store/task-groups.ts';

/** What tasks ask of a node. */
interface Wish {
  /** The node that they are made for; empty: any. */
  readonly nodeId: string;
  /** Version of the spec that they run. */
  readonly specVersion: number;
}

export type UnplacedGroup = TraitGroup<Wish>;

/** Tasks that wait for a node, by service and by what they ask for. */
export class UnplacedTasks extends TaskGroups<Wish> {
  constructor() {
    super(
      ({ nodeId, revision }: TaskRow) => `${revision.version}/${nodeId}`,
      ({ nodeId, revision }: TaskRow) => ({ nodeId, specVersion: revision.version }),
    );
  }

  /** Those made for one node first, then the newer specs. */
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
