// The sentences about tasks: the steps of controllers, and the reports of nodes.
import { waitPredicate, withoutTaskPrefix } from '../../../common/pure/cluster/older-texts.ts';
import { asId } from '../../../common/pure/ids.ts';
import { counted, listed } from '../../../common/pure/text/phrases.ts';
import { Table, TaskState } from '../../../proto/gen/objects.ts';
import { compareText } from '../../store/order.ts';
import { isPlaced, isTerminal, isUp } from '../../store/task-state.ts';
import type { EntryCode, Sentence } from './codes.ts';
import type { History } from './history.ts';
import type { RowNote, TimelineRecord } from './records.ts';
import { awaitsRestart } from '../../specs/tasks/exits.ts';
import { incidentKeys } from '../../store/tables/incidents.ts';
import type { TaskRow } from '../../store/rows.ts';

/** The subject of a sentence about tasks, and the text after its predicate. */
export interface TaskClause {
  /** `node` is empty if the sentence does not say where the task is. */
  readonly named: readonly { readonly name: string; readonly node: string }[];
  /** Number of further tasks whose names are unknown. */
  readonly unnamed: number;
  /** Text of another origin, such as a task's error. */
  readonly detail: string;
}

interface TaskFact {
  readonly code: EntryCode;
  readonly serviceId: string;
  /** The predicate for one task. */
  readonly text: string;
  readonly tasks: TaskClause;
}

/** What a change set did. The timeline does not record the state that a controller asked for, so the reason has to imply it. */
type Step = 'created' | 'replaced' | 'stopped';

/** `code` is set if the step does not imply it. */
type Predicates = Readonly<Record<Step, string> & { code?: EntryCode }>;

const tasksShownMax = 6;

const plain = { created: 'was created', replaced: 'was replaced', stopped: 'was stopped' };

/** Predicates by reason. An empty one is left out, and `{node}` is the node of the old task. */
const predicates: ReadonlyMap<string, Predicates> = new Map(
  Object.entries({
    'scale up': plain,
    'scale down': { ...plain, stopped: 'was removed to scale down' },
    'global service': plain,
    job: { ...plain, replaced: 'was created', stopped: '', code: 'task-created' as const },
    'rolling update': {
      created: 'was created by the update',
      replaced: 'was replaced by the update',
      stopped: 'was replaced by the update',
    },
    'task failed': { ...because('it failed'), stopped: 'was not restarted after it failed' },
    'task completed': { ...because('it exited'), stopped: '' },
    'node is down': because('{node} was down'),
    'node is silent': {
      ...always('got a stand-in because {node} was down', 'task-replaced'),
      stopped: '',
    },
    'node has returned': always('stayed in place because {node} returned', 'task-changed'),
    'node is impaired': because('{node} was impaired'),
    'node is drained': because('{node} was drained'),
    'node is gone': because('{node} was removed'),
    'group is on another node': because('its placement group was on another node'),
    'node reboots': because('{node} was about to reboot'),
    'node no longer meets constraints': because('{node} no longer met the constraints'),
    'volume is moved, restored or backed up': because('of a move, restore or backup of its volume'),
    'standby takes over': because('the standby of its volume took over'),
    'chosen node has no room': because('the chosen node lacked the resources'),
    'move cancelled': always('stayed in place because its move was cancelled', 'task-changed'),
    'no suitable node': always('found no suitable node'),
    'a move waits': always('waits for the move of its volume'),
    'tasks cannot be allocated': always('could not get an address'),
  }),
);

const endings: Partial<Record<TaskState, Sentence>> = {
  [TaskState.complete]: { code: 'task-completed', text: 'completed' },
  [TaskState.failed]: { code: 'task-failed', text: 'failed' },
  [TaskState.rejected]: { code: 'task-rejected', text: 'was rejected' },
};

const recordedCodes: ReadonlySet<EntryCode | undefined> = new Set(['task-failed', 'task-restart']);

function because(cause: string): Record<Step, string> {
  return {
    created: `${plain.created} because ${cause}`,
    replaced: `${plain.replaced} because ${cause}`,
    stopped: `${plain.stopped} because ${cause}`,
  };
}

function always(predicate: string, code: EntryCode = 'task-waiting'): Predicates {
  return { code, created: predicate, replaced: predicate, stopped: predicate };
}

/** Describes a controller's step. A step is left out if the store has deleted all its tasks, because nothing names their service. */
export function stepFacts(history: History, record: TimelineRecord): readonly TaskFact[] {
  const { line, action, rows, unlisted } = record;
  const all = rows.filter(({ table }) => table === 'tasks');
  const created = all.filter(({ verb }) => verb === 'create');
  const old = all.filter(({ verb }) => verb !== 'create');
  const step = created.length === 0 ? 'stopped' : old.length === 0 ? 'created' : 'replaced';
  const serviceId = all.map(({ id }) => history.originOf(id)?.serviceId).find(Boolean);
  // The move controller only marks a task that keeps running until its replacement does.
  const isMark = line.actor === 'controller:move' && action === 'node is drained';
  const wait = waitPredicate(action);
  const predicate = predicates.get(action)?.[step] ?? (wait && `waits ${wait}`);
  if (serviceId === undefined || predicate === '' || (isMark && step === 'stopped')) return [];

  const namesOf = (notes: readonly RowNote[]): readonly string[] =>
    notes.map(({ id }) => history.originOf(id)?.name ?? '').filter(Boolean);
  // A replacement has the name of the old task, unless that name contains the node.
  const isByOld = action !== 'job' && namesOf(old).length === created.length;
  const subjects = step === 'stopped' || (step === 'replaced' && isByOld) ? old : created;
  const named = namesOf(subjects).map((name) => ({ name, node: '' }));
  const more = step === 'replaced' ? Math.ceil(unlisted / 2) : unlisted;
  const nodeId = history.view.task(asId<'task'>(old[0]?.id ?? ''))?.nodeId ?? '';
  const node = nodeId === '' ? 'its node' : `node ${history.nameOf('nodes', nodeId)}`;
  const text = predicate ?? (step === 'stopped' ? 'was changed' : plain[step]);
  const detail = predicate === undefined ? line.reason : '';
  const tasks = { named, unnamed: subjects.length - named.length + more, detail };
  return [
    { serviceId, code: stepCode(action, step), text: text.replace('{node}', () => node), tasks },
  ];
}

function stepCode(action: string, step: Step): EntryCode {
  if (action === 'rolling update' && step === 'stopped') return 'task-replaced';
  const known = predicates.get(action);
  if (known !== undefined) return known.code ?? `task-${step}`;
  if (waitPredicate(action) !== undefined) return 'task-waiting';
  return step === 'stopped' ? 'task-changed' : `task-${step}`;
}

/**
 * Of a task's status reports, the store remembers the one that made it run and its last one.
 * Crashes and restarts have records of their own, except those that were stored before 0.7.0.
 */
export function reportFacts(history: History, record: TimelineRecord): readonly TaskFact[] {
  const { line, clusterMs, rows } = record;
  return rows.flatMap(({ id }) => {
    const task = history.view.task(asId<'task'>(id));
    if (task === undefined || !isPlaced(task)) return [];
    const incidents = history.view.rowsBy(Table.incidents, incidentKeys.ofTask(id));
    const isLast = task.statusVersion === line.revision;
    const last = isLast ? (endings[task.reportedState] ?? restartSentence(task)) : undefined;
    const isRecorded = incidents.length > 0 && recordedCodes.has(last?.code);
    const ending = isRecorded ? undefined : last;
    const isRestart = incidents.some(({ rowVersion }) => rowVersion === line.revision);
    if (ending === undefined && (isRestart || task.runningSinceMs !== clusterMs)) return [];
    const { error } = isUp(task) ? (task.restart ?? task) : task;
    const detail = ending === undefined ? '' : withoutTaskPrefix(error);
    const name = history.originOf(id)?.name ?? '';
    const node = history.nameOf('nodes', task.nodeId);
    const named = [{ name, node: name.endsWith(`.${node}`) ? '' : node }];
    const tasks = { named, unnamed: 0, detail };
    return [
      {
        serviceId: task.serviceId,
        code: 'task-started' as const,
        text: 'started',
        ...ending,
        tasks,
      },
    ];
  });
}

function restartSentence(task: TaskRow): Sentence | undefined {
  if (awaitsRestart(task) && task.errorCode === 'reboot')
    return { code: 'task-stopped', text: plain.stopped };
  const text = restartText(task);
  return text === undefined ? undefined : { code: 'task-restart', text };
}

function restartText(task: TaskRow): string | undefined {
  if (task.restart === undefined) return undefined;
  if (isTerminal(task)) return task.error === '' ? undefined : 'was stopped during a restart';
  return awaitsRestart(task)
    ? 'waits for a restart'
    : `was restarted ${counted(task.localRestarts, 'time')}`;
}

/** Builds `task web.1 started on n1` or `tasks web.1 (on n1) and web.2 (on n2) started`. */
export function taskSentence(service: string, predicate: string, clause: TaskClause): string {
  const { named, unnamed, detail } = clause;
  const [sharedNode = '', ...otherNodes] = new Set(named.map(({ node }) => node));
  const isSpread = otherNodes.length > 0;
  const labels = named
    .toSorted(
      (left, right) => left.name.length - right.name.length || compareText(left.name, right.name),
    )
    .map(({ name, node }) => (isSpread && node !== '' ? `${name} (on ${node})` : name));
  const distinct = [...new Set(labels)];
  const count = distinct.length + unnamed;
  const shown = distinct.slice(0, tasksShownMax);
  const subject =
    shown.length === 0
      ? `${counted(count, 'task')} of service ${service}`
      : `${count === 1 ? 'task' : 'tasks'} ${listed(shown, count - shown.length)}`;
  const where = isSpread || sharedNode === '' ? '' : ` on ${sharedNode}`;
  const verb = count === 1 ? predicate : pluralOf(predicate);
  return `${subject} ${verb}${where}${detail === '' ? '' : `: ${detail}`}`;
}

function pluralOf(predicate: string): string {
  return predicate
    .replace(/^was /, 'were ')
    .replace(/^waits /, 'wait ')
    .replace(/ it (?=failed$|exited$)/, ' they ')
    .replace(/(?<=(?:because|of) )its (?=node|volume|move)/, 'their ');
}
