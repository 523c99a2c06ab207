import { withHealthNote } from '../../../../common/pure/docker/health-note.ts';
import { shortId } from '../../../../common/pure/ids.ts';
import { capitalize } from '../../../../common/pure/text/phrases.ts';
import { humanAgo } from '../../../render/age.ts';
import { formatListing, isPlainTable, isTableFormat, listingOf } from '../../../render/format.ts';
import { renderTable } from '../../../render/table.ts';
import { compareNatural, familiarImage } from '../../../render/text.ts';
import type { TaskView } from '../../../render/views.ts';

const header = ['ID', 'NAME', 'IMAGE', 'NODE', 'DESIRED STATE', 'CURRENT STATE', 'ERROR', 'PORTS'];
const fields = ['ID', 'Name', 'Image', 'Node', 'DesiredState', 'CurrentState', 'Error', 'Ports'];

/** Marks an earlier task of the slot in the line above. */
const historyIndent = String.raw` \_ `;

/** Maximum length of a task error in the table, unless `--no-trunc` is given. */
const errorLengthMax = 30;

/** Service and node names by id. An id without a name is printed as it is. */
export interface TaskNames {
  readonly services: ReadonlyMap<string, string>;
  readonly nodes: ReadonlyMap<string, string>;
}

export interface TaskListOptions {
  /** Wall time, in milliseconds since the Unix epoch. */
  readonly nowMs: number;
  /** Whether ids, digests and errors are shown in full (`--no-trunc`). */
  readonly isWhole: boolean;
  /** The value of `--format`. */
  readonly format?: string | undefined;
}

/** The table of `service ps`: by name, newest task first, earlier ones of a slot indented below it. */
export function renderTaskList(
  tasks: readonly TaskView[],
  names: TaskNames,
  options: TaskListOptions,
): string {
  const { format } = options;
  let above = '';
  const rows = sortTasks(tasks, names).map((task) => {
    const name = taskName(task, names);
    const isHistory = name === above && isTableFormat(format);
    above = name;
    return taskCells(task, { name: isHistory ? historyIndent + name : name, names, options });
  });
  if (isPlainTable(format)) return renderTable(header, rows);
  return formatListing(listingOf(fields, header, rows), format);
}

/** The tasks in the order of the table. */
export function sortTasks(tasks: readonly TaskView[], names: TaskNames): readonly TaskView[] {
  return tasks.toSorted(
    (left, right) =>
      compareNatural(taskName(left, names), taskName(right, names)) ||
      right.createdMs - left.createdMs,
  );
}

/** A task's display name: `web.1`, or `web.<node id>` for a task of a global service. */
function taskName(task: TaskView, names: TaskNames): string {
  const service = names.services.get(task.serviceId) ?? task.serviceId;
  return `${service}.${task.slot > 0 ? String(task.slot) : task.nodeId}`;
}

interface RowContext {
  readonly name: string;
  readonly names: TaskNames;
  readonly options: TaskListOptions;
}

function taskCells(task: TaskView, { name, names, options }: RowContext): readonly string[] {
  return [
    options.isWhole ? task.id : shortId(task.id),
    name,
    options.isWhole ? task.image : familiarImage(task.image),
    names.nodes.get(task.nodeId) ?? task.nodeId,
    capitalize(task.desiredState),
    stateText(task, options.nowMs) + restartsText(task),
    errorText(withHealthNote(task.error, task), options.isWhole),
    task.ports.map(taskPortText).join(','),
  ];
}

function stateText(task: TaskView, nowMs: number): string {
  const state = capitalize(task.state);
  return task.changedMs === 0 ? state : `${state} ${humanAgo(task.changedMs, nowMs)}`;
}

function restartsText({ restarts = 0, lastExitCode }: TaskView): string {
  if (restarts === 0) return '';
  const exit = lastExitCode === undefined ? '' : `, last exit ${String(lastExitCode)}`;
  return ` (${String(restarts)} ${restarts === 1 ? 'restart' : 'restarts'}${exit})`;
}

function errorText(error: string, isWhole: boolean): string {
  if (error === '') return '';
  const isLong = !isWhole && error.length > errorLengthMax;
  return `"${isLong ? `${error.slice(0, errorLengthMax - 1)}…` : error}"`;
}

function taskPortText(port: TaskView['ports'][number]): string {
  return `*:${String(port.publishedPort)}->${String(port.targetPort)}/${port.protocol}`;
}
