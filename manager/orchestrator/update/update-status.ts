import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import {
  newServiceLifecycle,
  UpdateState,
  type ServiceLifecycle,
} from '../../../proto/gen/objects.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { tallyText, totalText } from '../../traffic/rollout-words.ts';

/** True when the status is that of a rollback: started, paused or completed. */
export function isRollback(status: ServiceLifecycle | undefined): boolean {
  return (
    status?.updateState === UpdateState.rollbackStarted ||
    status?.updateState === UpdateState.rollbackPaused ||
    status?.updateState === UpdateState.rollbackCompleted
  );
}

/** True when the update or rollback is paused until the user updates the service again. */
export function isPaused(status: ServiceLifecycle | undefined): boolean {
  return (
    status?.updateState === UpdateState.paused || status?.updateState === UpdateState.rollbackPaused
  );
}

/** The extent of an update, recorded when it starts. */
export interface UpdateScope {
  /** Number of slots to update. */
  readonly slots: number;
  readonly rollbackVersion: number;
}

/**
 * Returns the status of an update that starts now. Work left over after a rollback continues as a
 * rollback. A completed update that resumes because a node returned keeps its completion time.
 */
export function startedStatus(
  { lifecycle, current }: ServiceRow,
  { slots, rollbackVersion }: UpdateScope,
  clusterMs: number,
): ServiceLifecycle {
  const common = {
    startedAtMs: clusterMs,
    completedAtMs: lifecycle?.completedAtMs ?? 0,
    specVersion: current.version,
    slots,
  };
  if (isRollback(lifecycle)) {
    return newServiceLifecycle({
      ...common,
      updateState: UpdateState.rollbackStarted,
      message: reasonAs('started', 'rollback', ''),
      failedVersion: lifecycle?.failedVersion ?? 0,
    });
  }
  return newServiceLifecycle({
    ...common,
    updateState: UpdateState.updating,
    message: reasonAs('started', 'update', ''),
    rollbackVersion,
  });
}

/**
 * Returns the status of a user-requested rollback to the spec written in the same change set. The
 * update decider fills in the start time.
 */
export function requestedRollback(service: ServiceRow): ServiceLifecycle {
  return newServiceLifecycle({
    updateState: UpdateState.rollbackStarted,
    message: reasonAs('requested', 'rollback'),
    specVersion: service.current.version + 1,
  });
}

/**
 * Returns a status that hides the last update but keeps its completion time. Used when the same
 * change set writes a spec that needs no new tasks.
 */
export function silentStatus({ current, lifecycle }: ServiceRow): ServiceLifecycle {
  return newServiceLifecycle({
    completedAtMs: lifecycle?.completedAtMs ?? 0,
    specVersion: current.version + 1,
  });
}

/**
 * Returns the status of a rollback of the update that failed with `status`. The same change set must restore the
 * earlier spec.
 */
export function automaticRollback(
  service: ServiceRow,
  { status, cause }: { readonly status: ServiceLifecycle; readonly cause: string },
  clusterMs: number,
): ServiceLifecycle {
  return newServiceLifecycle({
    updateState: UpdateState.rollbackStarted,
    message: withTally(reasonAs('reverted', 'update', ` ${cause}`), status),
    traffic: status.traffic,
    imageFault: status.imageFault,
    failedTaskId: status.failedTaskId,
    startedAtMs: clusterMs,
    specVersion: service.current.version + 1,
    failedVersion: service.current.version,
  });
}

/** Returns `status` paused. `cause` continues the message. */
export function pausedStatus(status: ServiceLifecycle, cause: string): ServiceLifecycle {
  const word = isRollback(status) ? 'rollback' : 'update';
  return {
    ...status,
    isHeld: false,
    updateState: isRollback(status) ? UpdateState.rollbackPaused : UpdateState.paused,
    message: withTally(reasonAs('paused', word, ` ${cause}`), status),
  };
}

/** Returns `status` marked as completed, with the list of failed slots cleared. */
export function completedStatus(status: ServiceLifecycle, clusterMs: number): ServiceLifecycle {
  const why = status.traffic?.fault ? ` after ${status.traffic.fault}` : '';
  return {
    ...status,
    isHeld: false,
    updateState: isRollback(status) ? UpdateState.rollbackCompleted : UpdateState.completed,
    message: withTally(
      isRollback(status)
        ? reasonAs('completed', 'rollback', why)
        : reasonAs('completed', 'update', ''),
      status,
    ),
    startedAtMs: status.startedAtMs || clusterMs,
    completedAtMs: clusterMs,
    failedSlots: [],
  };
}

/** What the status's message says beyond its state: it tells of a canary, or gives the verdict on the requests at the end. */
export function newsCode({
  updateState,
  traffic,
  isHeld,
}: ServiceLifecycle): 'traffic' | 'verdict' | undefined {
  if (updateState === UpdateState.updating) {
    const { sinceMs = 0, endedAtMs = 0 } = traffic?.canary ?? {};
    return sinceMs + endedAtMs > 0 && !isHeld ? 'traffic' : undefined;
  }
  const isOver =
    updateState === UpdateState.completed || updateState === UpdateState.rollbackCompleted;
  return isOver && (traffic?.fault || tallyText(traffic?.tally)) ? 'verdict' : undefined;
}

export function dueToTask(taskId: string): string {
  return reasonAs('dueToTask', '', taskId, '');
}

function withTally(message: string, { traffic }: ServiceLifecycle): string {
  const tally = tallyText(traffic?.tally);
  return tally === '' ? message : `${message}${traffic?.fault ? `; ${totalText}` : ''}: ${tally}`;
}
