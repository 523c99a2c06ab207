import { MountType } from '../../../proto/gen/specs.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { copiesOf, homeName } from '../../volumes/rules/copies.ts';
import { homedRows } from '../../volumes/rules/gate.ts';
import { operationHold } from '../../volumes/rules/holds.ts';
import { boundUses, isBound, usesOfTask } from '../../volumes/rules/mounts.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { slotUsesOf } from '../../volumes/rules/users.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { groupNodeOf } from '../../volumes/rules/groups/group-node.ts';
import { roomFacts } from '../../scheduler/fit-together.ts';

/** How many volumes the notes of an explanation name. */
const notesMax = 10;

/** The nodes that hold a task's data. */
export interface DataPlace {
  /** Empty if the task has no data yet. */
  readonly nodeIds: readonly string[];
  /** Set if the task can run only there, such as `n1, the home of volume pgdata`. */
  readonly home?: string;
}

/** Finds the data of a task that waits for a node: its volume's home or its group's node, else where its slot last ran, else the copies. */
export function dataPlaceOf(view: StoreView, task: TaskRow): DataPlace {
  const [anchor] = homedRows(view, boundUses(view, task));
  if (anchor !== undefined) {
    const home = `${homeName(view, anchor)}, the home of ${describeVolume(anchor.id)}`;
    return { nodeIds: [anchor.home.nodeId], home };
  }
  const shared = groupNodeOf(view, view.service(task.serviceId), roomFacts(view));
  if (shared !== undefined)
    return { nodeIds: [shared.id], home: `${nodeName(shared)}, the node of its placement group` };
  const written = usesOfTask(view, task).filter(({ isReadOnly }) => !isReadOnly);
  const mounts = task.revision.spec.task?.container?.mounts ?? [];
  const binds = mounts.some(({ type, readOnly }) => type === MountType.bind && !readOnly);
  if (task.slot === 0 || (written.length === 0 && !binds)) return { nodeIds: [] };
  const last = view
    .tasksOfSlot(task.serviceId, task.slot)
    .filter(({ runningSinceMs }) => runningSinceMs > 0)
    .toSorted((left, right) => left.runningSinceMs - right.runningSinceMs)
    .at(-1);
  if (last !== undefined) return { nodeIds: [last.nodeId] };
  const copies = written.flatMap(({ name }) => copiesOf(view, name));
  return { nodeIds: copies.filter(({ copy }) => !copy.empty).map(({ node }) => node.id) };
}

/** One line for each volume with a home that the service runs at. */
export function homeNotes(view: StoreView, service: ServiceRow): readonly string[] {
  const uses = slotUsesOf(view, service).flatMap((slot) => slot.uses.filter(isBound));
  return [...new Set(homedRows(view, uses))]
    .slice(0, notesMax)
    .map(
      (row) =>
        operationHold(view, row)?.reason ??
        `${describeVolume(row.id)} is on ${homeName(view, row)}`,
    );
}
