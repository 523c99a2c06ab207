// Finds data that has no home under its present name. Tasks and older homes are the evidence that the store has.
import { Table } from '../../../../proto/gen/objects.ts';
import { cleanPath, isHostPath } from '../../../volumes/rules/policy.ts';
import type { NodeRow, TaskRow } from '../../../store/rows.ts';
import type { StoreView } from '../../../store/view.ts';

/** True when two paths are the same or one lies in the other. A volume's name overlaps only itself. */
export function overlaps(one: string, other: string): boolean {
  const left = `${cleanPath(one)}/`;
  const right = `${cleanPath(other)}/`;
  return one !== '' && other !== '' && (left.startsWith(right) || right.startsWith(left));
}

/** The nodes on which one of `tasks` writes to a volume or host path. */
export function writingNodes(
  view: StoreView,
  name: string,
  tasks: readonly TaskRow[],
): readonly NodeRow[] {
  const writers = tasks.filter(({ revision }) =>
    revision.spec.task?.container?.mounts.some(
      ({ source, readOnly }) => !readOnly && overlaps(source, name),
    ),
  );
  return view.nodes().filter(({ id }) => writers.some(({ nodeId }) => nodeId === id));
}

/** The homes of the host paths inside and around `path`. */
export function homesAround(view: StoreView, path: string): readonly NodeRow[] {
  const rows = view.rows(Table.volumes).filter(({ id }) => isHostPath(id) && overlaps(id, path));
  return view.nodes().filter(({ id }) => rows.some(({ home }) => home.nodeId === id));
}
