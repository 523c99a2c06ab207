// Stores the crashes, restarts and kills that a node reports, and folds their loops.
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { withoutTaskPrefix } from '../../../common/pure/cluster/older-texts.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import {
  newTaskIncident,
  type TaskIncident,
  type TaskReport,
} from '../../../proto/gen/dispatcher.ts';
import {
  IncidentKind,
  newIncident,
  newIncidentRecord,
  Table,
  TaskState,
  type IncidentRecord,
} from '../../../proto/gen/objects.ts';
import { storedNumber } from '../../reports/timeline/incident-bounds.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { taskName } from '../../specs/tasks/task-name.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { slotTasks } from '../../specs/tasks/succession.ts';
import { createOp, homeOf, putOp } from '../../store/ops.ts';
import type { TaskRow } from '../../store/rows.ts';
import { incidentKeys } from '../../store/tables/incidents.ts';
import type { StoreView } from '../../store/view.ts';

/** Equal incidents of a service on one node are a loop while they are at most this far apart. */
const loopGapMs = 600_000;
/** This many incidents of a loop keep a record each. The later ones share a record for each `foldMs`. */
const singlesMax = 3;
const foldMs = 3_600_000;
/** Bounds on what a node sends for one task. */
const reportedMax = 32;
const causeLengthMax = 300;

/** The changed records by id. */
type Draft = Map<string, IncidentRecord>;

/**
 * Returns the operations that store the new incidents of a report. Only this node's reports write these records.
 * @param receivedAtMs the cluster's time when the report arrived
 */
export function incidentOps(
  view: StoreView,
  nodeId: NodeId,
  reports: readonly TaskReport[],
  receivedAtMs: number,
): readonly Op[] {
  const draft: Draft = new Map();
  for (const report of reports) {
    const task = view.task(asId<'task'>(report.taskId));
    if (task?.nodeId !== nodeId) continue;
    // The node's clock may differ from the cluster's.
    const reported = report.incidents
      .slice(-reportedMax)
      .filter(({ kind }) => kind < IncidentKind.incidentProblem)
      .map((one) => ({ ...one, atMs: receivedAtMs - Math.max(0, report.sentAtMs - one.atMs) }));
    for (const incident of [...replacement(view, task, report, receivedAtMs), ...reported])
      if (incident.number > storedNumber(view, task)) add(view, draft, task, incident);
  }
  return [...draft].map(([id, record]) =>
    view.row(Table.incidents, id) === undefined
      ? createOp({ kind: 'incident', value: newIncident({ id, record }) })
      : putOp({ ...homeOf.incidentRecord, key: id }, { kind: 'incidentRecord', value: record }),
  );
}

/** The restart that a new task is if it follows a crash in its slot. Its node cannot know that. */
function replacement(
  view: StoreView,
  task: TaskRow,
  { status }: TaskReport,
  atMs: number,
): readonly TaskIncident[] {
  if (status?.state !== TaskState.running || task.reportedState >= TaskState.running) return [];
  const [last] = slotTasks(view, task)
    .filter(({ rowVersion }) => rowVersion < task.rowVersion)
    .toSorted((left, right) => right.rowVersion - left.rowVersion);
  const isRestart = last?.reportedState === TaskState.failed && last.revision === task.revision;
  if (!isRestart || last.jobIteration !== task.jobIteration || storedNumber(view, last) < 0)
    return [];
  const { exitCode, error: cause } = last;
  return [newTaskIncident({ kind: IncidentKind.incidentRestart, atMs, exitCode, cause })];
}

function add(view: StoreView, draft: Draft, task: TaskRow, incident: TaskIncident): void {
  const record = recordOf(view, task, incident);
  const stored = view
    .rowsBy(Table.incidents, incidentKeys.ofServiceOnNode(task.serviceId, task.nodeId))
    .map((row) => [row.id, row.record] as const);
  const [latest] = [...new Map([...stored, ...draft])]
    .filter(([, one]) => isSame(one, record) && Math.abs(record.atMs - one.endedAtMs) <= loopGapMs)
    .toSorted(([, left], [, right]) => right.position - left.position);
  const [id = '', loop] = latest ?? [];
  if (loop === undefined || loop.position < singlesMax || record.atMs - loop.atMs > foldMs) {
    draft.set(`${task.id}.${incident.number}`, { ...record, position: (loop?.position ?? -1) + 1 });
    return;
  }
  const others = loop.sources.filter(
    ({ taskId }) => taskId !== task.id && view.task(asId<'task'>(taskId)) !== undefined,
  );
  draft.set(id, {
    ...loop,
    count: loop.count + 1,
    endedAtMs: Math.max(loop.endedAtMs, record.atMs),
    sources: [...others, ...record.sources],
  });
}

function isSame(left: IncidentRecord, right: IncidentRecord): boolean {
  return (['kind', 'serviceId', 'exitCode', 'cause'] as const).every(
    (field) => left[field] === right[field],
  );
}

function recordOf(view: StoreView, task: TaskRow, incident: TaskIncident): IncidentRecord {
  const { kind, number, exitCode, isAtLimit } = incident;
  const { spec } = task.revision;
  const atMs = Math.max(1, incident.atMs);
  const memoryLimitBytes = isAtLimit ? (spec.task?.limits?.memoryBytes ?? 0) : 0;
  const cause =
    kind === IncidentKind.incidentKill
      ? killCause(incident, spec.task?.limits?.memoryBytes ?? 0)
      : withoutTaskPrefix(incident.cause);
  return newIncidentRecord({
    kind,
    atMs,
    endedAtMs: atMs,
    cause: cause.slice(0, causeLengthMax).toWellFormed(),
    name: taskName(view, task),
    stack: stackOf(view.service(task.serviceId)?.current.spec ?? spec),
    serviceId: task.serviceId,
    serviceName: spec.name,
    nodeId: task.nodeId,
    nodeName: nodeNameOf(view, task.nodeId),
    exitCode,
    memoryLimitBytes,
    count: 1,
    sources: [{ taskId: task.id, number }],
  });
}

function killCause({ exitCode, isAtLimit, cause }: TaskIncident, limitBytes: number): string {
  const limit = limitBytes > 0 ? `limit of ${humanBytes(limitBytes)}` : 'limit';
  const own = limitBytes > 0 ? `below its own ${limit}` : 'and the service has no limit';
  const why = isAtLimit ? `at its memory ${limit}` : `when the node had no memory left, ${own}`;
  const text =
    exitCode === undefined
      ? `a process in the container was killed ${why}`
      : `the container was killed ${why} (exit code ${exitCode})`;
  return cause === '' ? text : `${text}; ${cause}`;
}
