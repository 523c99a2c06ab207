import { knownCode } from '../../specs/tasks/task-code.ts';
import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { reportedMessage } from '../../../common/pure/docker/health-note.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import type { TaskReport } from '../../../proto/gen/dispatcher.ts';
import {
  encodeNodeStatus,
  newNodeStatus,
  NodeState,
  TaskState,
  type NodeDescription,
  type TaskStatus,
} from '../../../proto/gen/objects.ts';
import { homeOf, putOp } from '../../store/ops.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { exitTimesMax } from '../../../common/pure/docker/restart-rules.ts';
import { storedReadiness } from './readiness.ts';
import { storedListeners } from './listener-report.ts';
import { storedStandby } from './standby-report.ts';

/** The store operations that result from a node's task status report. */
export interface ReportPlan {
  readonly ops: readonly Op[];
  /** Ids of reported tasks that do not exist or are not assigned to the node. */
  readonly unknown: readonly string[];
}

/** States in which a node may report a task. */
const reportedStates: ReadonlySet<TaskState> = new Set([
  TaskState.assigned,
  TaskState.accepted,
  TaskState.preparing,
  TaskState.ready,
  TaskState.starting,
  TaskState.running,
  TaskState.complete,
  TaskState.shutdown,
  TaskState.failed,
  TaskState.rejected,
]);

/**
 * Decides which task statuses in a node's report are written to the store.
 *
 * Another node's task is treated as unknown. A task's state only moves forward, only to a state
 * that an agent may report, and not after a terminal state. An unchanged status is not written.
 */
export function planReports(
  view: StoreView,
  nodeId: NodeId,
  reports: readonly TaskReport[],
): ReportPlan {
  const ops: Op[] = [];
  const unknown: string[] = [];
  for (const report of reports) {
    const task = view.task(asId<'task'>(report.taskId));
    if (task?.nodeId !== nodeId || !isPlaced(task)) {
      unknown.push(report.taskId);
      continue;
    }
    if (report.status === undefined) continue;
    const readiness = storedReadiness(task, report.readiness);
    const status = { ...withCodes(report.status, report), readiness };
    const value = bounded(withRestart(task, status), view);
    if (isNews(task, value)) {
      ops.push(putOp({ ...homeOf.taskStatus, key: task.id }, { kind: 'taskStatus', value }));
    }
  }
  return { ops, unknown };
}

/** Adds the fields that travel beside a status. */
function withCodes(status: TaskStatus, report: TaskReport): TaskStatus {
  const { message, output, notice } = report.texts ?? { ...status, output: '', notice: '' };
  return { ...status, message, output, notice, errorCode: knownCode(report.errorCode) };
}

/** Prepares a task status for the store: truncates its texts and stamps it with cluster time. */
function bounded(status: TaskStatus, view: StoreView): TaskStatus {
  return {
    ...status,
    message: status.message.slice(0, limits.taskTextLength),
    output: status.output.slice(0, limits.taskTextLength),
    notice: status.notice.slice(0, limits.taskTextLength),
    error: status.error.slice(0, limits.taskTextLength),
    appliedAtMs: view.clusterMs,
  };
}

/** Bounds the record of restarts in place. */
function withRestart(task: TaskRow, status: TaskStatus): TaskStatus {
  const { restart } = status;
  if (restart === undefined) return status;
  // A power cut may have cost the node its record that the task was RUNNING.
  const isBehind = status.state === TaskState.starting && task.reportedState === TaskState.running;
  const error = restart.error.slice(0, limits.taskTextLength);
  return {
    ...status,
    state: isBehind ? TaskState.running : status.state,
    restart: {
      ...restart,
      error,
      errorCode: knownCode(restart.errorCode),
      latest: restart.latest.slice(-exitTimesMax),
    },
  };
}

function isNews(task: TaskRow, status: TaskStatus): boolean {
  if (!reportedStates.has(status.state)) return false;
  if (status.state !== task.reportedState) {
    // A terminal state is final: an agent that lost its state must not overwrite how the task
    // ended.
    return !isTerminal(task) && status.state > task.reportedState;
  }
  return (
    reportedMessage(status) !== reportedMessage(task) ||
    status.error !== task.error ||
    status.containerId !== task.containerId ||
    status.readiness?.detail !== task.readiness?.detail ||
    status.readiness?.isLasting !== task.readiness?.isLasting ||
    status.readiness?.earlyCheck !== task.readiness?.earlyCheck ||
    status.readiness?.hasListened !== task.readiness?.hasListened ||
    openPortsOf(status) !== openPortsOf(task) ||
    status.restart?.phase !== task.restart?.phase ||
    status.restart?.exits !== task.restart?.exits ||
    status.localRestarts !== task.localRestarts
  );
}

/** A node status to be written. An undefined description keeps the stored one. */
export interface SeenStatus {
  readonly state: NodeState;
  readonly message: string;
  readonly description: NodeDescription | undefined;
  readonly mayReturn?: boolean;
}

/**
 * Returns the operation that sets a node's status; undefined if the status is unchanged or the node
 * is unknown. A node that was given up stays down while its engine is unavailable.
 */
export function nodeStatusOp(view: StoreView, nodeId: NodeId, seen: SeenStatus): Op | undefined {
  const before = view.node(nodeId)?.status;
  if (before === undefined) return undefined;
  const description = seen.description
    ? {
        ...seen.description,
        volumes: seen.description.volumes ?? before.description?.volumes,
        listeners: storedListeners(view, before, seen.description.listeners),
        standby: storedStandby(seen.description.standby),
      }
    : before.description;
  const isGivenUp = before.state === NodeState.nodeDown && !before.mayReturn;
  const isLost = isGivenUp && description?.engineAvailable === false;
  const state = isLost ? before.state : seen.state;
  const mayReturn = seen.mayReturn === true;
  const value = newNodeStatus({ ...before, state, message: seen.message, description, mayReturn });
  if (equalBytes(encodeNodeStatus(before), encodeNodeStatus(value))) return undefined;
  return putOp({ ...homeOf.nodeStatus, key: nodeId }, { kind: 'nodeStatus', value });
}

function openPortsOf({ readiness }: Pick<TaskRow, 'readiness'>): string | undefined {
  return readiness?.openPorts.map(({ port }) => port).join();
}
