import type { NodeId, TaskId } from '../../common/pure/ids.ts';
import { encodeAssignment, newAssignmentsMessage } from '../../proto/gen/dispatcher.ts';
import type { Assignment, AssignmentsMessage, FileData } from '../../proto/gen/dispatcher.ts';
import { TaskState } from '../../proto/gen/objects.ts';
import { isPlaced } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { assignmentOf } from './assignment.ts';
import { batches } from './batches.ts';
import type { Feed } from './feed.ts';
import { NodeFiles } from './node-files.ts';

export interface AssignmentStream {
  /** The store as it is now. */
  readonly view: () => StoreView;
  readonly nodeId: NodeId;
  /** Notes changes from before the first message is asked for. */
  readonly feed: Feed<TaskId>;
  /** True while the node may not hear yet that the task is to stop. */
  readonly isHeld: (taskId: TaskId) => boolean;
}

/** A task that is the node's, or was; a secret or config that it needs, or needed. */
type Change =
  | { readonly kind: 'assign'; readonly assignment: Assignment }
  | { readonly kind: 'remove'; readonly taskId: TaskId }
  | { readonly kind: 'file'; readonly file: FileData }
  | { readonly kind: 'drop'; readonly id: string };

/**
 * Everything that is assigned to a node, then what changes, until `signal` aborts.
 *
 * Each round is cut at one version, which counts once its last message has come; what changes while it is being read follows in the next.
 * A task whose stop is held counts as wanted to run; `feed` names it again when it is released.
 * A secret or config is sent before the first task that needs it, and dropped at the end of the round in which the last one stops.
 */
export async function* streamAssignments(
  stream: AssignmentStream,
  signal: AbortSignal,
): AsyncIterable<AssignmentsMessage> {
  const { feed } = stream;
  feed.take();
  let version = stream.view().revision;
  const files = new NodeFiles();
  const all = stream
    .view()
    .tasksOfNode(stream.nodeId)
    .map(({ id }) => id);
  for (const { rows, isLast } of batches(changesOf(stream, files, all), bytesOf))
    yield { ...messageOf(rows), remove: [], complete: true, version, last: isLast };
  while (!signal.aborted) {
    await feed.wait(signal);
    const appliesTo = version;
    const ids = feed.take().filter((id) => !stream.isHeld(id));
    if (ids.length === 0) continue;
    version = stream.view().revision;
    for (const { rows, isLast } of batches(changesOf(stream, files, ids), bytesOf))
      yield { ...messageOf(rows), appliesTo, version, last: isLast };
  }
}

function* changesOf(
  stream: AssignmentStream,
  files: NodeFiles,
  ids: readonly TaskId[],
): Iterable<Change> {
  const { view, nodeId, isHeld } = stream;
  for (const taskId of ids) {
    const task = view().task(taskId);
    if (task?.nodeId !== nodeId) {
      files.forget(taskId);
      if (!isHeld(taskId)) yield { kind: 'remove', taskId };
    } else if (isPlaced(task)) {
      const wanted = assignmentOf(view(), task);
      const assignment = isHeld(taskId) ? { ...wanted, desiredState: TaskState.running } : wanted;
      for (const file of files.need(view(), task)) yield { kind: 'file', file };
      yield { kind: 'assign', assignment };
    }
  }
  for (const id of files.takeUnused()) yield { kind: 'drop', id };
}

function messageOf(changes: readonly Change[]): AssignmentsMessage {
  return newAssignmentsMessage({
    assign: changes.flatMap((change) => (change.kind === 'assign' ? [change.assignment] : [])),
    remove: changes.flatMap((change) => (change.kind === 'remove' ? [change.taskId] : [])),
    files: changes.flatMap((change) => (change.kind === 'file' ? [change.file] : [])),
    dropFiles: changes.flatMap((change) => (change.kind === 'drop' ? [change.id] : [])),
  });
}

function bytesOf(change: Change): number {
  switch (change.kind) {
    case 'assign':
      return encodeAssignment(change.assignment).length;
    case 'remove':
      return change.taskId.length;
    case 'file':
      return change.file.id.length + change.file.data.length;
    case 'drop':
      return change.id.length;
  }
}
