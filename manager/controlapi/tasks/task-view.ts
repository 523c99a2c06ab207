import type { TaskView } from '../../../proto/ports/cluster-api.ts';
import { healthNoteOf, reportedMessage } from '../../../common/pure/docker/health-note.ts';
import { newTaskStatus, TaskState } from '../../../proto/gen/objects.ts';
import type { TaskAddress, TaskStatus } from '../../../proto/gen/objects.ts';
import { newTaskSpec } from '../../../proto/gen/specs.ts';
import { nodeLocalNetworks } from '../../allocator/attachments.ts';
import { shownError } from '../../orchestrator/slot/hold-reason.ts';
import { shownDesiredState, shownSlot } from '../../specs/services/job.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { shownState } from '../../store/task-state.ts';
import { isJobSpec } from '../../store/job.ts';
import { isKeptStopped } from '../../stacks/rules/stopped.ts';

/** A task as the API shows it. */
export function taskView(task: TaskRow, view: StoreView): TaskView {
  const { spec } = task.revision;
  return {
    meta: {
      id: task.id,
      version: Math.max(
        task.rowVersion,
        task.desiredVersion,
        task.placementVersion,
        task.networkVersion,
        task.statusVersion,
      ),
      createdAtMs: task.createdAtMs,
      updatedAtMs: task.updatedAtMs,
    },
    serviceId: task.serviceId,
    serviceName: spec.name,
    serviceLabels: spec.labels,
    slot: shownSlot(task),
    jobIteration: isJobSpec(spec) ? task.jobIteration : undefined,
    nodeId: task.nodeId,
    spec: spec.task ?? newTaskSpec(),
    specVersion: task.revision.version,
    desiredState: shownDesiredState(task),
    status: shownStatus(task, view),
    addresses: shownAddresses(task, view),
    genericResources: task.genericResources,
  };
}

function shownAddresses(task: TaskRow, view: StoreView): readonly TaskAddress[] {
  const locals = task.allocatedAtMs === 0 ? [] : nodeLocalNetworks(view, task.revision.spec);
  if (locals.length === 0) return task.addresses;
  return [...task.addresses, ...locals.map(({ id }) => ({ networkId: id, address: '' }))];
}

/**
 * Returns the task's status for the API, with the state derived from all facets. Messages and
 * timestamps for NEW, PENDING and ASSIGNED match swarm mode's.
 */
function shownStatus(task: TaskRow, view: StoreView): TaskStatus {
  const isKept = isKeptStopped(view, task);
  const state = isKept ? TaskState.shutdown : shownState(task);
  const implied = impliedMessage(task, state);
  return newTaskStatus({
    state,
    timestampMs: shownTimestampMs(task, state),
    message: isKept ? task.error : reportedMessage(task) || implied,
    output: healthNoteOf(task),
    error: (isKept ? '' : shownError(task, view)) || (task.readiness?.stopFault ?? ''),
    containerId: task.containerId,
    pid: task.pid,
    exitCode: task.exitCode,
    ports: task.ports,
    appliedAtMs: task.appliedAtMs,
    localRestarts: task.localRestarts,
    restart: task.restart,
  });
}

function shownTimestampMs(task: TaskRow, state: TaskState): number {
  if (task.timestampMs > 0) return task.timestampMs;
  if (state === TaskState.assigned) return task.placedAtMs;
  return state === TaskState.pending ? task.allocatedAtMs : task.createdAtMs;
}

function impliedMessage(task: TaskRow, state: TaskState): string {
  if (state === TaskState.assigned) {
    return task.slot === 0
      ? 'scheduler confirmed task can run on preassigned node'
      : 'scheduler assigned task to node';
  }
  return state === TaskState.pending ? 'pending task scheduling' : 'created';
}
