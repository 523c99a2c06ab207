import type { NodeId, TaskId } from '../../../common/pure/ids.ts';
import { encodeAssignment, newAssignmentsMessage } from '../../../proto/gen/dispatcher.ts';
import type { Assignment, AssignmentsMessage, FileData } from '../../../proto/gen/dispatcher.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { assignmentOf } from './assignment.ts';
import { batches } from './batches.ts';
import type { Feed } from './feed.ts';
import { NodeFiles } from './node-files.ts';
import { withStopTimeout } from './in-place.ts';

export interface AssignmentStream {
  /** Returns the current state of the store. */
  readonly view: () => StoreView;
  readonly nodeId: NodeId;
  /** The node's changed tasks. It must be subscribed before the stream is first read. */
  readonly feed: Feed<TaskId>;
  /** True while the drain barrier withholds the task's stop from the node. */
  readonly isHeld: (taskId: TaskId) => boolean;
}

/** One item of an assignments message: a task, secret or config to add or remove. */
type Change =
  | { readonly kind: 'assign'; readonly assignment: Assignment }
  | { readonly kind: 'remove'; readonly taskId: TaskId }
  | { readonly kind: 'file'; readonly file: FileData }
  | { readonly kind: 'drop'; readonly id: string };

/**
 * Streams a node's complete assignments, then incremental updates, until `signal` aborts.
 *
 * An update may span several messages with the same version; the agent applies it after the last
 * one. Changes made meanwhile go into the next update. A task held by the drain barrier is sent
 * with the desired state `running`, and `feed` lists it again on release. A secret or config is
 * sent before the first task that needs it, and dropped at the end of the update that stops the
 * last one.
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
      const wanted = withStopTimeout(view(), task, assignmentOf(view(), task));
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
