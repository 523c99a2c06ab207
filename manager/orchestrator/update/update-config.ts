import { DataPhase, type ServiceLifecycle } from '../../../proto/gen/objects.ts';
import {
  UpdateFailureAction,
  UpdateOrder,
  type ServiceSpec,
  type UpdateConfig,
} from '../../../proto/gen/specs.ts';
import { stopsFirst } from '../../volumes/rules/mounts.ts';
import type { StoreView } from '../../store/view.ts';
import { isRollback } from './update-status.ts';
import { dataPhaseOf } from '../../stacks/rules/data-hold.ts';
import { deployedStack } from '../../stacks/rules/deployed.ts';

/** The effective update or rollback settings, with defaults filled in. */
export interface UpdateSettings {
  /** Number of slots updated at once; Infinity means all. */
  readonly parallelism: number;
  /** Delay between finishing one slot and starting the next. */
  readonly delayMs: number;
  readonly failureAction: UpdateFailureAction;
  /** How long a new task is monitored for failure after it starts running. */
  readonly monitorMs: number;
  readonly maxFailureRatio: number;
  readonly order: UpdateOrder;
}

const nanosecondsPerMillisecond = 1_000_000;
const monitorMsDefault = 5000;

/**
 * Returns the spec's update settings, or its rollback settings if `status` is a rollback. The
 * defaults are swarm mode's. A service with an exclusive volume always stops first.
 */
export function settingsOf(
  view: StoreView,
  spec: ServiceSpec,
  status: ServiceLifecycle | undefined,
): UpdateSettings {
  const isBack = isRollback(status);
  const config = isBack ? spec.rollback : spec.update;
  // An update that completed on all other nodes is not rolled back because it fails on a node that
  // returns later.
  const wasComplete = status !== undefined && status.completedAtMs > 0;
  // After a data rollback no old task is left to protect, and a task may exit until its database is up.
  const isColdStart = dataPhaseOf(deployedStack(view, spec)) === DataPhase.dataSwapped;
  const failureAction = isColdStart
    ? UpdateFailureAction.updateContinue
    : failureActionOf(config, !isBack && !wasComplete);
  const exclusive = stopsFirst(view, spec) && { order: UpdateOrder.stopFirst };
  return { ...timing(config), failureAction, ...exclusive };
}

export function monitorMsOf(config: UpdateConfig | undefined): number {
  return milliseconds(config?.monitorNs ?? 0) || monitorMsDefault;
}

function timing(config: UpdateConfig | undefined): Omit<UpdateSettings, 'failureAction'> {
  const parallelism = config?.parallelism ?? 1;
  return {
    parallelism: parallelism === 0 ? Infinity : parallelism,
    delayMs: milliseconds(config?.delayNs ?? 0),
    monitorMs: monitorMsOf(config),
    maxFailureRatio: config?.maxFailureRatio ?? 0,
    order: config?.order ?? UpdateOrder.stopFirst,
  };
}

/**
 * Returns the effective failure action. Where a rollback is not allowed, as during a rollback,
 * `rollback` becomes `pause`.
 */
function failureActionOf(
  config: UpdateConfig | undefined,
  mayGoBack: boolean,
): UpdateFailureAction {
  const action = config?.failureAction ?? UpdateFailureAction.updatePause;
  const isPausing = action === UpdateFailureAction.updateRollback && !mayGoBack;
  return isPausing ? UpdateFailureAction.updatePause : action;
}

function milliseconds(nanoseconds: number): number {
  return Math.max(0, Math.ceil(nanoseconds / nanosecondsPerMillisecond));
}
