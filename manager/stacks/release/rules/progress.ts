import { changedNothing } from '../../../../common/pure/stacks/unchanged-cause.ts';
import {
  newReleaseFault,
  PartAction,
  ReleaseState,
  StepState,
  type PartDependency,
  type Release,
  type ReleaseFault,
} from '../../../../proto/gen/objects.ts';
import type { Evidence } from '../../../orchestrator/verdict/evidence.ts';
import { isScheduled } from '../../../specs/services/cron-labels.ts';
import { isSameVersion } from '../../../specs/tasks/same-container.ts';
import { isJobSpec } from '../../../store/job.ts';
import type { ServiceRow } from '../../../store/rows.ts';
import type { PartRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { conditionOf, satisfies, done, failed, ready, type Condition } from './condition.ts';
import { isFailedOneShot, warmUpIn } from './exemptions.ts';
import { isMember, partsOf, serviceOfPart, isChanged } from '../../rules/stack.ts';
import { standbyCondition } from './standby-progress.ts';
import { withImpairedNodes } from './impaired-nodes.ts';
import { skippedNodes } from '../../../lifecycle/update-hold.ts';
import { withOrderAdvice } from './order-advice.ts';
import { endRelease } from './end-release.ts';
import type { Watch } from './condition.ts';

/** Bounds what a verdict adds to the stack's row. */
const causeLengthMax = 1000;

/** Where one service of a release stands. */
export interface PartProgress {
  readonly part: PartRow;
  readonly service: ServiceRow | undefined;
  /** Undefined until the service has the spec that the release, or its rollback, wants. */
  readonly condition: Condition | undefined;
  /** The first dependency that does not hold yet. */
  readonly awaits: PartDependency | undefined;
  /** False if the release succeeds without this service. */
  readonly isNeeded: boolean;
  /** True for a one-shot whose failure is older than the release. */
  readonly isExempt?: boolean;
}

/** Judges the services of a release that moves forward, in the order of their dependencies. */
export function progressOf(view: StoreView, release: Release, nowMs: number): PartProgress[] {
  const parts = partsOf(view, release).filter(isMember);
  const demands = Map.groupBy(
    parts.flatMap(({ spec }) => spec.dependsOn),
    ({ name }) => name,
  );
  const changed = partsOf(view, release).filter(isChanged);
  const ofDueJobs = changed
    .filter(({ spec, step }) => step === undefined && spec.service && isJobSpec(spec.service))
    .flatMap(({ spec }) => (release.rollbackTo === 0 ? spec.dependsOn : []));
  const warmUpOf = warmUpIn(view, parts, release);
  const judged = new Map<string, PartProgress>();
  for (const part of parts) {
    const { name, action, dependsOn } = part.spec;
    const service = serviceOfPart(view, part);
    const isUnchanged = action === PartAction.partUnchanged;
    const isWritten = part.step?.state === StepState.stepWritten;
    const awaits = isWritten ? undefined : dependsOn.find((on) => !holds(on, judged.get(on.name)));
    const hasSpec = isWritten || (isUnchanged && awaits === undefined);
    // An engine restart must not roll changes back. But a migration would fail on a database that has died with its engine.
    const needsEngine = changed.length === 0 || ofDueJobs.some((on) => on.name === name);
    const runsJobs = release.rollbackTo === 0;
    const isRequired = demands.get(name)?.some(({ required }) => required) ?? false;
    // An update has an old version to return to, so it fails fast.
    const warmUp =
      action === PartAction.partUpdate && !release.data ? undefined : () => warmUpOf(part);
    const judgement = hasSpec
      ? judge(view, { part, service, runsJobs, isRequired, needsEngine, warmUp, nowMs })
      : undefined;
    const ofStandbys =
      service && judgement && standbyCondition(view, service, judgement, { ...release, nowMs });
    const condition =
      isWritten && isUndone(part, service)
        ? failed('release-step', 'someone rolled it back during the release')
        : (ofStandbys ?? judgement);
    // A release that changes nothing else exists to judge this service.
    const isExempt =
      release.hasFallback &&
      changed.some((other) => other !== part) &&
      !isRequired &&
      (condition?.state === 'failed' || (isUnchanged && condition?.state === 'starting')) &&
      isFailedOneShot(view, part, release.startedAtMs);
    const isNeeded =
      ofStandbys !== undefined ||
      (release.isScheduled && !isUnchanged) ||
      // The one-off that waits for the job is no part of the release.
      (release.isForOneOff && service?.job !== undefined) ||
      (!isExempt && isNeededBy(demands.get(name) ?? [], service, condition));
    judged.set(name, { part, service, condition, awaits, isNeeded, isExempt });
  }
  return [...judged.values()];
}

/** Judges the existing services that a failed release has changed, as its rollback restores them. */
export function restorationOf(view: StoreView, release: Release, nowMs: number): PartProgress[] {
  const judged = new Map<string, PartProgress>();
  for (const part of partsOf(view, release)) {
    if (part.before === undefined || part.step === undefined) continue;
    if (release.keptImages.has(part.spec.name)) continue;
    const service = serviceOfPart(view, part);
    const { state, error } = part.step;
    const restored = (): Condition =>
      error === ''
        ? judge(view, { part, service, runsJobs: false, nowMs })
        : failed('release-step', error);
    const awaits = part.spec.dependsOn.find(
      (on) => judged.has(on.name) && !holds({ ...on, required: false }, judged.get(on.name)),
    );
    const condition = state === StepState.stepRestored ? restored() : undefined;
    judged.set(part.spec.name, { part, service, condition, awaits, isNeeded: true });
  }
  return [...judged.values()];
}

/** True when a service that the release has written runs its old version again. */
function isUndone(
  { before, spec, statusVersion }: PartRow,
  service: ServiceRow | undefined,
): boolean {
  if (before === undefined || spec.service === undefined || service === undefined) return false;
  const { current } = service;
  return (
    current.version > statusVersion &&
    isSameVersion(current.spec, before) &&
    !isSameVersion(spec.service, before)
  );
}

interface Subject extends Pick<Watch, 'isRequired' | 'needsEngine' | 'warmUp' | 'nowMs'> {
  readonly part: PartRow;
  readonly service: ServiceRow | undefined;
  readonly runsJobs: boolean;
}

function judge(view: StoreView, { part, service, runsJobs, ...watch }: Subject): Condition {
  if (service === undefined) return failed('release-step', 'it was removed during the release');
  if (service.job !== undefined && isScheduled(service.current.spec)) return ready;
  if (service.job !== undefined && !runsJobs) return done;
  const sinceRevision = part.statusVersion || part.rowVersion;
  const since = { sinceRevision, sinceMs: part.updatedAtMs };
  const skipped = watch.needsEngine ? undefined : skippedNodes(view, service);
  const condition = conditionOf(view, service, { ...watch, ...since, skipped });
  return withImpairedNodes(view, service, withOrderAdvice(view, service, condition));
}

function holds({ condition: wanted, required }: PartDependency, on?: PartProgress): boolean {
  if (on?.condition === undefined) return false;
  const { state } = on.condition;
  if (state === 'failed') return !required;
  if (wanted === 'completed')
    return state === 'done' || (state === 'ready' && on.service?.job !== undefined);
  return satisfies(on.condition, wanted);
}

/** A release does not wait for a job that nothing depends on, and survives the failure of an optional dependency. */
function isNeededBy(
  demands: readonly PartDependency[],
  service: ServiceRow | undefined,
  condition: Condition | undefined,
): boolean {
  if (condition === undefined) return true;
  const isRequired = demands.some(({ required }) => required);
  if (service?.job === undefined)
    return condition.state !== 'failed' || demands.length === 0 || isRequired;
  return condition.state === 'failed' ? isRequired : demands.length > 0;
}

export function isSettled({ condition, isNeeded }: PartProgress): boolean {
  return !isNeeded || condition?.state === 'ready' || condition?.state === 'done';
}

function hasFailed({ condition, isNeeded }: PartProgress): boolean {
  return isNeeded && condition?.state === 'failed';
}

/** What the service waits for, or why it has failed. */
export function messageOf({ condition, awaits }: PartProgress): string {
  if (condition !== undefined || awaits === undefined) return condition?.message ?? '';
  const verb = { started: 'start', healthy: 'be healthy' }[awaits.condition] ?? 'complete';
  return `waits for ${awaits.name} to ${verb}`;
}

/** Evidence, with what the release records if it fails for it. */
export type ReleaseEvidence = Evidence & {
  readonly fault: ReleaseFault;
  /** The parts whose images a schedule must not try again. */
  readonly refuses?: readonly PartRow[];
};

export interface Deadline {
  readonly timeoutMs: number;
  /** The deadline of one service, or of the whole release. */
  readonly atMs: (progress?: PartProgress) => number;
}

/** The evidence of the services that have not settled. Those that are not up come first, so that a verdict names them. */
export function evidenceOf(
  open: readonly PartProgress[],
  { timeoutMs, atMs }: Deadline,
): readonly ReleaseEvidence[] {
  const down = open.filter(({ condition }) => condition?.isUp === false);
  return [...new Set([...down, ...open])].map((one) => ({
    kind: hasFailed(one) ? 'fatal' : 'unready',
    deadlineMs: atMs(one),
    fault: faultOf(one, timeoutMs),
  }));
}

function faultOf(progress: PartProgress, timeoutMs: number): ReleaseFault {
  const { name } = progress.part.spec;
  const timedOut = progress.condition?.state !== 'failed';
  const what = timedOut ? `is not ready after ${timeoutMs / 1000} s` : 'failed';
  const cause = [`${name} ${what}`, messageOf(progress)].filter(Boolean).join(': ');
  return { ...faultWith(name, cause), timedOut, taskIds: progress.condition?.taskIds ?? [] };
}

export function faultWith(service: string, cause: string): ReleaseFault {
  return newReleaseFault({ service, cause: cause.slice(0, causeLengthMax).toWellFormed() });
}

/** The release after a failure: it rolls back, or stays in place if there is nothing to return to. */
export function afterFailure(
  view: StoreView,
  release: Release,
  failure: ReleaseFault,
  nowMs: number,
): Release {
  const { interruption } = release;
  // The cause may quote a task's output, which must come last.
  const isExplained = interruption !== '' && !changedNothing(failure.cause) && !failure.isRemoval;
  const cause = isExplained ? `${interruption} interrupted it; ${failure.cause}` : failure.cause;
  const failing = { ...release, failure: { ...failure, cause }, failedAtMs: nowMs };
  if (release.hasFallback) return { ...failing, state: ReleaseState.releaseRollingBack };
  return endRelease(view, failing, ReleaseState.releaseFailed, nowMs);
}
