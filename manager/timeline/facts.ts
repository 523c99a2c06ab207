import { asId } from '../../common/pure/ids.ts';
import { TaskState } from '../../proto/gen/objects.ts';
import { slotsUsing } from '../homes/users.ts';
import { isPlaced } from '../store/task-state.ts';
import { taskName } from './names.ts';
import { writesServiceSpec, type History } from './history.ts';
import { parseAccess } from './reasons.ts';
import type { RowNote, TimelineRecord } from './records.ts';
import { serviceChanges, serviceOutline } from './spec-changes.ts';

/** Something that a change set did and a user wants to know. */
export interface Fact {
  readonly kind: string;
  /** The service or node that it is about, or empty. */
  readonly serviceId: string;
  readonly nodeId: string;
  readonly text: string;
  /** For tasks: the names that follow the text. Facts that differ only in these are folded. */
  readonly tasks: readonly string[];
  /** Number of further tasks whose names are unknown. */
  readonly unnamed: number;
}

/** Routine steps that follow from a change that the timeline shows anyway. */
const noise: ReadonlySet<string> = new Set([
  'addresses of ended tasks given back',
  'attachment update',
  'cron schedule set',
  'network allocated',
  'rebalance progress',
  'release staging',
  'replacement is running',
  'replacement starts',
  'service allocated',
  'service removed',
  'tasks allocated',
  'tasks placed',
  'tunnel addresses allocated',
  'update noted its traffic',
]);

const pastTense: Readonly<Record<string, string>> = {
  create: 'created',
  update: 'updated',
  remove: 'removed',
  rollback: 'rolled back',
};

const subjectTables = ['services', 'nodes', 'secrets', 'configs', 'networks', 'tasks'];

const blank: Fact = { kind: 'cluster', serviceId: '', nodeId: '', text: '', tasks: [], unnamed: 0 };

/** Puts one record into words. Returns nothing for a routine step. */
export function factsOf(history: History, record: TimelineRecord): readonly Fact[] {
  const { line, action, detail, rows } = record;
  if (noise.has(action) || line.actor === 'controller:reaper') return [];
  if (action === 'node status' && detail === '') return [];
  if (action === 'status report') return rows.flatMap(({ id }) => reportFact(history, record, id));
  const access = rows.length === 0 ? parseAccess(line.reason) : undefined;
  if (access !== undefined) return [{ ...blank, kind: 'access', ...access }];
  if (rows.some(({ table }) => table === 'stacks'))
    return [{ ...blank, kind: 'release', text: line.reason }];
  const volume = rows.find(({ table }) => table === 'volumes');
  if (volume !== undefined) return [volumeFact(history, record, volume)];
  const [subject] = subjectTables.flatMap((name) => rows.find(({ table }) => table === name) ?? []);
  if (subject === undefined || action.startsWith('cluster'))
    return [{ ...blank, text: line.reason }];
  return [
    subject.table === 'tasks' ? taskFact(history, record) : rowFact(history, record, subject),
  ];
}

/** The fact counts for the first service that mounts the volume, so that its timeline shows it. */
function volumeFact({ view }: History, { line }: TimelineRecord, { id }: RowNote): Fact {
  const serviceId = slotsUsing(view, id)[0]?.service.id ?? '';
  return { ...blank, kind: 'volume', serviceId, text: line.reason };
}

function rowFact(history: History, record: TimelineRecord, row: RowNote): Fact {
  const kind = row.table.slice(0, -1);
  const details = writesServiceSpec(row) ? specDetails(history, record, row) : [];
  const subject = `${kind} ${history.nameOf(row.table, row.id)}`;
  return {
    ...blank,
    kind,
    serviceId: kind === 'service' ? row.id : '',
    nodeId: kind === 'node' ? row.id : '',
    text: [subject + predicateOf(history, record, kind), details.join('; ')]
      .filter(Boolean)
      .join(': '),
  };
}

/** The part of a message that follows the object's name. */
function predicateOf(history: History, record: TimelineRecord, kind: string): string {
  const { line, action, detail } = record;
  if (action === 'node status') return ` is ${detail}`;
  if (!action.startsWith(`${kind} `)) {
    const named = line.reason.replace(/(?<=of task )\w+(?=$|: )/, (id) => {
      const name = history.originOf(id)?.name ?? '';
      return name || id;
    });
    return `: ${named}`;
  }
  const verb = action.slice(kind.length + 1);
  return ` ${pastTense[verb] ?? verb}${detail === '' || verb === 'remove' ? '' : `: ${detail}`}`;
}

function specDetails(history: History, { line }: TimelineRecord, row: RowNote): readonly string[] {
  const { before, after } = history.specsAt(row.id, line.revision);
  if (after === undefined) return [];
  if (row.verb === 'create') return serviceOutline(after);
  return before === undefined ? [] : serviceChanges(before, after);
}

/** Describes a controller's step, such as `scale up: created web.2, web.3`. */
function taskFact(history: History, { line, rows, unlisted }: TimelineRecord): Fact {
  const all = rows.filter(({ table }) => table === 'tasks');
  const created = all.filter(({ verb }) => verb === 'create');
  const isReplacing = created.length > 0 && created.length < all.length;
  const origins = (created.length > 0 ? created : all).map(({ id }) => history.originOf(id));
  const tasks = origins.map((origin) => origin?.name ?? '').filter(Boolean);
  const verb = isReplacing ? 'replaced' : created.length > 0 ? 'created' : verbOf(line.reason);
  return {
    ...blank,
    kind: 'task',
    serviceId: origins.find((origin) => origin !== undefined)?.serviceId ?? '',
    text: `${line.reason}: ${verb}`.trimEnd(),
    tasks,
    unnamed: origins.length - tasks.length + (isReplacing ? Math.ceil(unlisted / 2) : unlisted),
  };
}

/** The timeline does not say which state a controller asked for, but these reasons imply it. */
function verbOf(reason: string): string {
  return /^(?:scale down|task (?:failed|completed)|node )/.test(reason) ? 'stopped' : '';
}

/** Of a task's status reports, the store remembers the one that made it run and its last one. */
function reportFact(history: History, { line, clusterMs }: TimelineRecord, id: string): Fact[] {
  const { view } = history;
  const task = view.task(asId<'task'>(id));
  if (task === undefined || !isPlaced(task)) return [];
  const endings: Partial<Record<TaskState, string>> = {
    [TaskState.complete]: 'completed',
    [TaskState.failed]: 'failed',
    [TaskState.rejected]: 'rejected',
  };
  const ending = task.statusVersion === line.revision ? endings[task.reportedState] : undefined;
  if (ending === undefined && task.runningSinceMs !== clusterMs) return [];
  const why = ending === undefined || task.error === '' ? '' : ` (${task.error})`;
  const where = task.slot === 0 ? '' : ` on ${history.nameOf('nodes', task.nodeId)}`;
  const [text, tasks] = [`${ending ?? 'running'}${why}:`, [taskName(view, task) + where]];
  return [{ ...blank, kind: 'task', serviceId: task.serviceId, text, tasks }];
}
