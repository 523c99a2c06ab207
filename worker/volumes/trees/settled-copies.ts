import { cleanTarget } from '../../../common/pure/stacks/tree-mounts.ts';
import type { Assignment, TaskReport } from '../../../proto/gen/dispatcher.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import type { TreeMount } from '../../../proto/gen/specs.ts';

export interface NodeTask {
  readonly assignment: Assignment;
  readonly state: TaskState;
}

export type SettledCopy = TreeMount & Pick<Assignment, 'undoneDeployId'>;

/** Reads the node's tasks from its journal. */
export function tasksWithTrees(journal: {
  readonly assignments: ReadonlyMap<string, Assignment>;
  readonly statuses: ReadonlyMap<string, TaskReport>;
}): readonly NodeTask[] {
  return [...journal.assignments.values()]
    .filter(({ spec }) => (spec?.container?.trees.length ?? 0) > 0)
    .map((assignment) => {
      const state = journal.statuses.get(assignment.taskId)?.status?.state ?? TaskState.assigned;
      return { assignment, state };
    });
}

export function versionOf({ hash, keepsSetId }: TreeMount): string {
  return keepsSetId ? `${hash}+setid` : hash;
}

/**
 * The writable copies on whose version all tasks that should run agree, by volume. At least one of
 * those tasks runs, so no move or restore is replacing the volume.
 */
export function settledCopies(tasks: readonly NodeTask[]): ReadonlyMap<string, SettledCopy> {
  const uses = tasks
    .filter(
      ({ assignment, state }) => Math.max(assignment.desiredState, state) <= TaskState.running,
    )
    .flatMap(({ assignment, state }) => {
      const { trees = [], mounts = [] } = assignment.spec?.container ?? {};
      return trees.flatMap((tree) => {
        const name = mounts.find(({ target }) => cleanTarget(target) === tree.target)?.source;
        const copy = { ...tree, undoneDeployId: assignment.undoneDeployId };
        return tree.writable && name?.includes('{{') === false ? [{ name, tree: copy, state }] : [];
      });
    });
  return new Map(
    [...Map.groupBy(uses, ({ name }) => name)].flatMap(([name, same]) => {
      const running = same.find(({ state }) => state === TaskState.running)?.tree;
      const isAgreed = running && same.every(({ tree }) => versionOf(tree) === versionOf(running));
      return isAgreed ? [[name, running] as const] : [];
    }),
  );
}
