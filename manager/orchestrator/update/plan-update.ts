import { Facet, Table, type ServiceLifecycle } from '../../../proto/gen/objects.ts';
import { UpdateFailureAction, UpdateOrder } from '../../../proto/gen/specs.ts';
import { allocationHold } from '../../allocator/allocation-hold.ts';
import { openCanary } from '../../specs/services/open-canary.ts';
import type { DecideTime } from '../../store/decider.ts';
import { updateHold, type Hold } from '../../specs/services/dependencies.ts';
import type { ServiceRow, SpecRevisionRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { earlier, remainingMs } from '../slot/decision-time.ts';
import { keptRevision } from '../slot/kept-revision.ts';
import { isWanted } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';
import { hasOldTask, planCanary, withdrawSteps } from './canary.ts';
import { withHold } from './held-update.ts';
import { pollPauseMs, type ImageFetches } from './image-needs.ts';
import { isIdle, isPending, msUntilStuck, passingSlots, type RoomCheck } from './pending-slots.ts';
import { failureIn, settledAtMs, type SlotProgress } from './slot-progress.ts';
import {
  finishSteps,
  prematureTasks,
  replaceStep,
  settleSteps,
  type UpdateStep,
} from './slot-steps.ts';
import type { UpdateWatch } from './update-watch.ts';
import { noDelays, verdictOf, type Delays } from '../verdict/verdict.ts';
import { settingsOf, type UpdateSettings } from './update-config.ts';
import {
  automaticRollback,
  completedStatus,
  dueToTask,
  isPaused,
  isRollback,
  pausedStatus,
  startedStatus,
} from './update-status.ts';
import { nodeHold, skippedNodes } from '../../lifecycle/update-hold.ts';
import { deadlines } from '../../deadlines.ts';
import { mayBeSingleton } from '../../lifecycle/overlap.ts';
import { isUp } from '../../store/task-state.ts';
import { hasHealthCheck } from '../../specs/tasks/serving.ts';
import { hasRelapsed } from '../../specs/tasks/readiness.ts';
import { keepingPortsClosed } from '../../specs/ports/private-ports.ts';

/** Failed slots that an update's status lists. More failures exceed any `max-failure-ratio`. */
const maxUpdateFailedSlots = 5000;
const overlapMsMax = 30_000;

export interface UpdateInput {
  readonly view: StoreView;
  readonly service: ServiceRow;
  /** Returns each slot's progress under the given update status, in ascending slot order. */
  readonly look: (status: ServiceLifecycle | undefined) => readonly SlotProgress[];
  /** Requests budget for `count` replacements and returns how many are allowed in this call. */
  readonly grant: (count: number) => number;
  readonly hasRoom: RoomCheck;
  readonly judge: UpdateWatch | undefined;
  readonly images?: ImageFetches | undefined;
}

export interface UpdatePlan {
  /** The new update status, or undefined if it is unchanged. */
  readonly status: ServiceLifecycle | undefined;
  /** The spec revision to roll back to, written in the same change set as the status. */
  readonly rollbackTo: SpecRevisionRow | undefined;
  readonly steps: readonly UpdateStep[];
  /** When to reconcile the service again even without a change, on the `nowMs` clock. */
  readonly wakeAtMs: number | undefined;
  /** True when the budget ran out before the work was done. */
  readonly more: boolean;
}

/**
 * Plans the next steps of a rolling update (modelled on swarmkit manager/orchestrator/update, but
 * without in-memory state).
 *
 * All progress is in the store: a slot's tasks show how far it is, and the service's update status
 * lists the failed slots. A new leader therefore resumes where the previous one stopped.
 *
 * A slot is busy from the shutdown of its old task (with start-first, from the creation of its new
 * one) until the new task has run for the update delay. At most `parallelism` slots are busy. A
 * slot whose new task cannot start stays busy, which limits how many replicas are lost; only slots
 * whose new task is certain to fit may overtake it.
 *
 * Slots without an assigned task go first. Stalled nodes go last, so they delay
 * the update's completion but no other node.
 */
export function planUpdate(input: UpdateInput, now: DecideTime): UpdatePlan {
  const before = input.service.lifecycle;
  const skipped = skippedNodes(input.view, input.service);
  const look: UpdateInput['look'] = (one) =>
    skipped.size === 0
      ? input.look(one)
      : input.look(one).filter(({ slot }) => !skipped.has(slot.nodeId));
  const seen = look(before);
  if (before !== undefined && isPaused(before))
    return { ...nothing, steps: pausedSteps({ ...input, status: before, slots: seen }) };
  const status = begin(input, seen, now);
  if (!isInProgress(status) || status === undefined) return nothing;
  const slots = status === before ? seen : look(status);
  const isDue = slots.some((slot) => slot.isDue);
  const { view, service } = input;
  const image = isDue ? input.images?.ofUpdate(view, service) : undefined;
  if (image?.hasFailed === true) {
    const settings = settingsOf(view, service.current.spec, status);
    const imageFault = image.text;
    const work = { ...input, before, status: { ...status, imageFault }, slots, hold: undefined };
    return giveUp(work, { settings, cause: `because ${image.text}` }, now);
  }
  const restMs = pollPauseMs(now.clusterMs - status.startedAtMs);
  const fetching = image && { reason: `waiting for ${image.text}`, restMs };
  const hold = isDue
    ? (updateHold(view, service, now.clusterMs) ??
      allocationHold(view, service) ??
      nodeHold(view, service))
    : undefined;
  const noted = input.judge?.noted(status, slots.some(hasOldTask)) ?? status;
  const held = withHold(noted, fetching ?? hold);
  return proceed({ ...input, before, status: held, slots, hold, fetching }, now);
}

const nothing: UpdatePlan = {
  status: undefined,
  rollbackTo: undefined,
  steps: [],
  wakeAtMs: undefined,
  more: false,
};

/**
 * Returns the update status to continue with: the existing one, that of a new update, or that of a
 * rollback with its slot count filled in.
 */
function begin(
  { service, judge }: UpdateInput,
  slots: readonly SlotProgress[],
  now: DecideTime,
): ServiceLifecycle | undefined {
  const status = service.lifecycle;
  const due = slots.filter((slot) => slot.isDue || isHalf(slot));
  if (status !== undefined && isInProgress(status)) {
    // Also count slots that the restart decider has already moved to the new spec.
    const dueNow = new Set(due);
    const count = slots.filter((slot) => dueNow.has(slot) || slot.updated.length > 0).length;
    if (status.slots > 0 || count === 0) return status;
    return { ...status, startedAtMs: status.startedAtMs || now.clusterMs, slots: count };
  }
  if (due.length === 0) return status;
  const scope = { slots: due.length, rollbackVersion: rollbackVersionOf(service, due) };
  const started = startedStatus(service, scope, now.clusterMs);
  return judge?.started(started) ?? started;
}

/**
 * Returns the spec version that a rollback restores. This is the previous spec, unless it has the
 * same task spec (as after a paused update); then it is the version that the old tasks run.
 */
function rollbackVersionOf(service: ServiceRow, due: readonly SlotProgress[]): number {
  const { current, previous, lifecycle } = service;
  // A forced retry has inherited the version.
  if (lifecycle?.completedAtMs === 0 && lifecycle.rollbackVersion > 0)
    return lifecycle.rollbackVersion;
  const before = previous?.version ?? 0;
  if (previous?.spec.task !== current.spec.task) return before;
  const versions = due.map(
    ({ slot, stale }) => (stale.at(-1) ?? slot.tasks.at(-1))?.revision.version,
  );
  return versions.reduce<number>((newest, version) => Math.max(newest, version ?? 0), 0) || before;
}

/** True when the slot has both its new and its old task. */
function isHalf({ fresh, stale }: SlotProgress): boolean {
  return fresh.length > 0 && stale.length > 0;
}

interface Work extends Omit<UpdateInput, 'look'> {
  readonly before: ServiceLifecycle | undefined;
  readonly status: ServiceLifecycle;
  readonly slots: readonly SlotProgress[];
  /** Set while the update waits for a dependency or an allocation. It then replaces only unassigned tasks whose spec is not kept. */
  readonly hold: Hold | undefined;
  /** Set while nodes fetch the image. The update then stops no assigned task, and replaces the others at its usual pace. */
  readonly fetching?: (Hold & { readonly restMs: number }) | undefined;
}

/** The version that a rollback leaves may be the first to say that its program allows one instance. */
function settingsFor({ view, service, status }: Work): UpdateSettings {
  const settings = settingsOf(view, service.current.spec, status);
  const order = service.previous?.spec.update?.order;
  const inherits =
    order === UpdateOrder.stopFirst && isRollback(status) && mayBeSingleton(view, service);
  return inherits ? { ...settings, order } : settings;
}

/** How long an old task stays beside a successor that has shown nothing yet but a started container. */
function overlapMs({ view, service }: Work, { order, monitorMs }: UpdateSettings): number {
  const isBlind = mayBeSingleton(view, service) && !hasHealthCheck(service.current.spec);
  return isBlind && order === UpdateOrder.startFirst ? Math.min(monitorMs, overlapMsMax) : 0;
}

function proceed(given: Work, now: DecideTime): UpdatePlan {
  const settings = settingsFor(given);
  // A canary is monitored for as long as it lasts.
  const monitorMs = openCanary(given.status) ? Infinity : settings.monitorMs;
  const { status, culprit } = noteFailures(given, { ...settings, monitorMs });
  const work = { ...given, status };
  if (culprit !== undefined)
    return giveUp(work, { settings, cause: dueToTask(culprit.id), taskId: culprit.id }, now);
  const isJudged = settings.failureAction !== UpdateFailureAction.updateContinue;
  const verdict = verdictOf((isJudged && work.judge?.evidence(status)) || [], now.clusterMs);
  if (verdict.outcome === 'fail') {
    const { text: fault = '' } = verdict.cause;
    const traffic = status.traffic && { ...status.traffic, fault };
    const cause = `because ${fault}`;
    return giveUp({ ...work, status: { ...status, traffic } }, { settings, cause }, now);
  }
  const delays = verdict.outcome === 'wait' ? verdict.delays : noDelays;
  const plan = advance(work, { settings, delays }, now);
  // The evidence also changes when its windows move on, which no report announces.
  const againMs = verdict.outcome === 'wait' ? now.nowMs + 1000 : undefined;
  return {
    ...plan,
    status: plan.status === work.before ? undefined : plan.status,
    wakeAtMs: earlier(plan.wakeAtMs, againMs),
  };
}

/** Continues an update that has not failed. */
function advance(
  work: Work,
  { settings, delays }: { readonly settings: UpdateSettings; readonly delays: Delays },
  now: DecideTime,
): UpdatePlan {
  const { nextSlotMs, promotionMs: extraMs, completionMs } = delays;
  const canary = openCanary(work.status);
  const hold = work.fetching ?? work.hold;
  if (canary !== undefined && hold !== undefined && work.slots.some(hasOldTask)) {
    const { restMs } = hold;
    return { ...nothing, status: work.status, wakeAtMs: restMs && now.nowMs + restMs };
  }
  if (canary !== undefined) {
    const wantsAll = extraMs > 0 && work.judge?.wantsAll(work.status) === true;
    const plan = planCanary(work, { canary, extraMs, wantsAll }, now);
    return { ...nothing, ...plan, more: openCanary(plan.status) === undefined };
  }
  const rolled = roll(work, { ...settings, delayMs: Math.max(settings.delayMs, nextSlotMs) }, now);
  // During the overlap, the old task still answers for the new one.
  const monitorMs = Math.max(overlapMs(work, settings) + settings.monitorMs, completionMs);
  const isAtEnd = !rolled.more && isDone(work, rolled.steps) && !awaitsVerdict(work, settings);
  const ended = isAtEnd ? complete(work, { ...settings, monitorMs }, now) : undefined;
  return {
    ...rolled,
    status: ended?.status ?? work.status,
    wakeAtMs: earlier(rolled.wakeAtMs, ended?.wakeAtMs),
  };
}

/**
 * Adds newly failed slots to the update status. `culprit` is the failed task that stops the update,
 * if there are too many failures.
 */
function noteFailures(
  { status, slots }: Work,
  settings: UpdateSettings,
): { readonly status: ServiceLifecycle; readonly culprit: TaskRow | undefined } {
  const known = new Set(status.failedSlots);
  // Failures from before the update completed were already tolerated, so they are ignored.
  const span = { monitorMs: settings.monitorMs, sinceMs: status.completedAtMs };
  const added: string[] = [];
  let last: TaskRow | undefined;
  for (const slot of slots) {
    const failure = failureIn(slot, span);
    if (failure === undefined) continue;
    if (known.has(slot.name)) last ??= failure;
    else {
      last = failure;
      added.push(slot.name);
    }
  }
  const count = known.size + added.length;
  const failedSlots = [...known, ...added].slice(0, maxUpdateFailedSlots);
  const isSame = failedSlots.length === status.failedSlots.length;
  const isTooMany =
    count > maxUpdateFailedSlots || count / Math.max(1, status.slots) > settings.maxFailureRatio;
  const isGivenUp = isTooMany && settings.failureAction !== UpdateFailureAction.updateContinue;
  return {
    status: isSame ? status : { ...status, failedSlots },
    culprit: isGivenUp ? last : undefined,
  };
}

/**
 * Stops a failed update: rolls back if the failure action asks for it and an earlier spec exists,
 * otherwise pauses.
 */
function giveUp(
  work: Work,
  {
    settings,
    cause,
    taskId = '',
  }: Readonly<{ settings: UpdateSettings; cause: string; taskId?: string }>,
  now: DecideTime,
): UpdatePlan {
  const { view, service } = work;
  const status = { ...(work.judge?.tallied(work.status) ?? work.status), failedTaskId: taskId };
  const target =
    settings.failureAction === UpdateFailureAction.updateRollback
      ? (view.specRevision(service.id, status.rollbackVersion) ?? service.previous)
      : undefined;
  if (target === undefined) {
    return { ...nothing, status: pausedStatus(status, cause), steps: pausedSteps(work) };
  }
  const rollback = automaticRollback(service, { status, cause }, now.clusterMs);
  // The rollback ends the canary's weight, so the same change set must stop it.
  const steps = openCanary(status) === undefined ? [] : withdrawSteps(work);
  const spec = keepingPortsClosed(view, target.spec, service.current.spec);
  return { ...nothing, status: rollback, rollbackTo: { ...target, spec }, steps, more: true };
}

/** A paused update keeps its new tasks, except for a canary. */
function pausedSteps(
  work: Pick<Work, 'view' | 'service' | 'status' | 'slots'>,
): readonly UpdateStep[] {
  const withdrawn =
    work.status.traffic?.canary?.endedAtMs === 0 && !isRollback(work.status)
      ? withdrawSteps(work)
      : [];
  return withdrawn.length > 0
    ? withdrawn
    : settleSteps(work.slots, mayBeSingleton(work.view, work.service));
}

/**
 * Finishes the slots that have their new task and starts as many others as `parallelism` allows.
 */
function roll(work: Work, settings: UpdateSettings, now: DecideTime): UpdatePlan {
  // Shutting down a premature task makes its slot due again, so the next call picks the slots to
  // replace.
  if (work.slots.some((slot) => prematureTasks(slot, settings.order).length > 0))
    return { ...nothing, steps: finishSteps(work.slots, settings.order), more: true };
  const delayMs = overlapMs(work, settings);
  const successor =
    delayMs > 0 && work.slots.find(({ stale }) => stale.some(isUp))?.fresh.find(isUp);
  const restMs = successor ? remainingMs({ sinceMs: successor.runningSinceMs, delayMs }, now) : 0;
  if (restMs > 0) return { ...nothing, wakeAtMs: now.nowMs + restMs };
  const due = awaitsVerdict(work, settings) ? [] : inTurn(work.slots.filter((slot) => slot.isDue));
  const { fetching } = work;
  const next = nextSlots(work, { due: fetching ? due.filter(isIdle) : due, settings }, now);
  const wakeAtMs = earlier(next.wakeAtMs, fetching && now.nowMs + fetching.restMs);
  const count = work.grant(next.slots.length);
  // A held update replaces only tasks that will never start, so none is worth keeping.
  const order = work.hold === undefined ? settings.order : UpdateOrder.stopFirst;
  const steps = [
    ...finishSteps(work.slots, settings.order),
    ...next.slots.slice(0, count).map((slot) => replaceStep(work.view, slot, order)),
  ];
  return {
    ...nothing,
    steps,
    wakeAtMs: due.length > count ? wakeAtMs : undefined,
    more: count < next.slots.length,
  };
}

/** True while a new task has relapsed. The update then takes no further slot and does not complete, until the task recovers or fails. */
function awaitsVerdict({ slots, status }: Work, { failureAction }: UpdateSettings): boolean {
  return (
    failureAction !== UpdateFailureAction.updateContinue &&
    slots.some(({ name, fresh }) => fresh.some(hasRelapsed) && !status.failedSlots.includes(name))
  );
}

/** The due slots in the order in which they are replaced. Those that serve come after those that do not. */
function inTurn(due: readonly SlotProgress[]): readonly SlotProgress[] {
  const there = due.filter((slot) => slot.awaySinceMs === undefined);
  const away = due.filter((slot) => slot.awaySinceMs !== undefined);
  const serving = there.filter(({ stale }) => stale.some(isUp));
  const starting = there.filter((slot) => !isIdle(slot) && !slot.stale.some(isUp));
  return [...there.filter(isIdle), ...starting, ...serving, ...away];
}

/** Returns the due slots to replace now, and when to check again for more. */
function nextSlots(
  work: Work,
  { due, settings }: { readonly due: readonly SlotProgress[]; readonly settings: UpdateSettings },
  now: DecideTime,
): { readonly slots: readonly SlotProgress[]; readonly wakeAtMs: number | undefined } {
  if (work.hold !== undefined) {
    const { restMs } = work.hold;
    const wakeAtMs = restMs === undefined ? undefined : now.nowMs + restMs;
    const idle = due.filter(isIdle);
    const revisions = new Set(idle.flatMap(({ stale }) => stale.map(({ revision }) => revision)));
    const kept = new Set(
      revisions.values().map((one) => keptRevision(work.view, work.service, one)),
    );
    const slots = idle.filter(({ stale }) => !stale.some(({ revision }) => kept.has(revision)));
    return { slots, wakeAtMs };
  }
  const { busy, wakeAtMs } = busySlots(work, settings, now);
  const free = settings.parallelism - busy.length;
  if (free > 0 || due.length === 0) return { slots: due.slice(0, Math.max(0, free)), wakeAtMs };
  const pending = busy.filter((slot) => isPending(work.view, slot)).length;
  const count = free + pending;
  const waitMs = count > 0 ? msUntilStuck(work, now) : Infinity;
  if (waitMs === Infinity) return { slots: [], wakeAtMs };
  if (waitMs > 0) return { slots: [], wakeAtMs: earlier(wakeAtMs, now.nowMs + waitMs) };
  return { slots: passingSlots(work, due, { count, order: settings.order }), wakeAtMs };
}

/**
 * Returns the slots that count against `parallelism`, and the earliest time at which one stops
 * counting.
 */
function busySlots(
  { view, slots, status }: Work,
  settings: UpdateSettings,
  now: DecideTime,
): { readonly busy: readonly SlotProgress[]; readonly wakeAtMs: number | undefined } {
  const failed = new Set(status.failedSlots);
  const busy: SlotProgress[] = [];
  let wakeAtMs: number | undefined;
  for (const slot of slots) {
    if (failed.has(slot.name)) continue;
    const waitMs = Math.min(engineMs(slot, now), busyMs(view, slot, { settings, now }));
    if (waitMs > 0) busy.push(slot);
    if (waitMs < Infinity && waitMs > 0) wakeAtMs = earlier(wakeAtMs, now.nowMs + waitMs);
  }
  return { busy, wakeAtMs };
}

/**
 * Returns how much longer the update waits for a slot whose node cannot start tasks before it moves
 * on to other slots.
 */
function engineMs({ awaySinceMs }: SlotProgress, now: DecideTime): number {
  if (awaySinceMs === undefined) return Number.POSITIVE_INFINITY;
  return remainingMs({ sinceMs: awaySinceMs, delayMs: deadlines.updateNodeAwayMs }, now);
}

/**
 * Returns how much longer the slot counts against `parallelism`: until its new task has run for the
 * update delay. 0 means it is not busy. Infinity means unknown, for example while the new task's
 * shutdown is still in flight.
 */
function busyMs(
  view: StoreView,
  slot: SlotProgress,
  { settings, now }: { readonly settings: UpdateSettings; readonly now: DecideTime },
): number {
  if (!slot.updated.some(isWanted)) {
    return slot.updated.some((task) => isDesireInFlight(view, task)) ? Infinity : 0;
  }
  const sinceMs = settledAtMs(slot);
  return sinceMs === undefined
    ? Infinity
    : remainingMs({ sinceMs, delayMs: settings.delayMs }, now);
}

/**
 * True when, after `steps`, every slot has only its new task and that task has run or ended. The
 * shutdown of the old tasks must be committed, not just in flight.
 */
function isDone({ view, slots, status }: Work, steps: readonly UpdateStep[]): boolean {
  const failed = new Set(status.failedSlots);
  const finished = new Set(steps.map(({ slot }) => slot));
  return slots.every((slot) => {
    if (slot.isDue || (isHalf(slot) && !finished.has(slot.slot))) return false;
    const isStarting = slot.updated.some(isWanted) && settledAtMs(slot) === undefined;
    if (isStarting && !failed.has(slot.name)) return false;
    return !slot.slot.tasks.some((task) => !isWanted(task) && isDesireInFlight(view, task));
  });
}

function isDesireInFlight(view: StoreView, { id }: TaskRow): boolean {
  return view.isInFlight({ table: Table.tasks, key: id, facet: Facet.desired });
}

/**
 * Completes the update once the last slot has been monitored for `monitorMs`. Failure action
 * `continue` skips monitoring. Failed slots are not monitored either: their failure already counts,
 * and their tasks may restart forever.
 */
function complete(
  { status, slots, judge }: Work,
  { failureAction, monitorMs }: UpdateSettings,
  now: DecideTime,
): { readonly status: ServiceLifecycle | undefined; readonly wakeAtMs: number | undefined } {
  const isWatched = failureAction !== UpdateFailureAction.updateContinue;
  const failed = new Set(status.failedSlots);
  const watched = slots.filter(({ name }) => !failed.has(name));

  const sinceMs = watched.reduce((latest, slot) => Math.max(latest, settledAtMs(slot) ?? 0), 0);
  const restMs = isWatched ? remainingMs({ sinceMs, delayMs: monitorMs }, now) : 0;
  if (restMs > 0) return { status: undefined, wakeAtMs: now.nowMs + restMs };
  return {
    status: completedStatus(judge?.tallied(status) ?? status, now.clusterMs),
    wakeAtMs: undefined,
  };
}
