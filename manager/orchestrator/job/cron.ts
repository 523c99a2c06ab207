import { limits } from '../../../common/pure/limits.ts';
import { JobTrigger, Table, type ServiceJob } from '../../../proto/gen/objects.ts';
import { cronOf, isScheduled, type Overlap } from '../../specs/services/cron-labels.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import { noDecision, type DecideTime, type Decider, type Decision } from '../../store/decider.ts';
import type { StoreEvent } from '../../store/events.ts';
import { isActiveRun } from '../../store/job.ts';
import { keyPages } from '../../store/key-pages.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { timeSlackMs } from '../../store/time/step-plan.ts';
import type { StoreView } from '../../store/view.ts';
import { readServiceSpec } from '../slot/drafts.ts';
import { parseKey, serviceKey } from '../slot/keys.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { awaitedByJob } from '../../operations/turns.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { putJob, readJob, withNewRun, withRunsReplaced } from './runs.ts';
import { isBarred } from '../../stacks/rules/stack-copy.ts';

/** A run that is this late was missed, because no manager was the leader at its time. */
const missedAfterMs = 10_000;
const heldPollMs = 1000;

/**
 * Decider that starts the runs of cron jobs.
 *
 * The time of the next run is stored. One change set starts the run and moves that time past the
 * present. So a run fires once whichever manager leads, and an outage of any length is followed by
 * one run.
 */
export class CronDecider implements Decider {
  readonly name = 'cron';
  readonly derivedIndex = undefined;
  readonly #calendar: Calendar;

  constructor(calendar: Calendar) {
    this.#calendar = calendar;
  }

  keysOf(event: StoreEvent): readonly string[] {
    const service = event.table === Table.services ? event.after : undefined;
    return service !== undefined && isScheduled(service.current.spec)
      ? [serviceKey(service.id)]
      : [];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return keyPages(view.eachService(), ({ id, current }) =>
      isScheduled(current.spec) ? serviceKey(id) : undefined,
    );
  }

  decide(view: StoreView, key: string, now: DecideTime): Decision {
    const scope = parseKey(key);
    const service = scope && view.service(scope.serviceId);
    const cron = service && cronOf(service.current.spec);
    if (service?.job === undefined || cron === undefined || isRehearsal(view)) return noDecision;
    const { job } = service;
    // A new leader's cluster time lags behind until a change set is applied.
    const timeMs = clusterNowMs(now, now.wallMs ?? 0);
    const lateMs = timeMs - job.nextRunAtMs;
    if (lateMs < 0) {
      const nextRunAtMs = this.#earlierRunMs(cron, job, timeMs);
      if (nextRunAtMs === undefined)
        return { ...noDecision, wakeAtMs: now.nowMs + wakeInMs(-lateMs) };
      return decisionOf(service, 'cron schedule set', { ...job, nextRunAtMs });
    }
    const isNewSchedule = job.nextRunAtMs === 0;
    // The run stays due, so it fires once afterwards. The run that it replaces may be what holds it back.
    if (!isNewSchedule && awaitedByJob(view, service, 'cron', now.clusterMs))
      return cron.overlap === 'replace' && job.runs.some(isActiveRun)
        ? decisionOf(service, 'cron run replaced', withRunsReplaced(job))
        : { ...noDecision, wakeAtMs: now.nowMs + heldPollMs };
    const due = isBarred(view, service.current.spec, 'cron')
      ? skipRun(job, 'its stack is a copy without --allow cron')
      : planDueRun(job, cron.overlap, lateMs);
    const step = isNewSchedule ? { reason: 'cron schedule set', job } : due;
    if (step === undefined) return noDecision;
    const next = this.#calendar.next(cron, isNewSchedule ? service.current.writtenAtMs : timeMs);
    if (next.kind !== 'at') return noDecision;
    return decisionOf(service, step.reason, { ...step.job, nextRunAtMs: next.atMs });
  }

  /** Returns the next time of the schedule that has had no run, if a step back has put it before the stored one. */
  #earlierRunMs(
    cron: Parameters<Calendar['next']>[0],
    job: ServiceJob,
    timeMs: number,
  ): number | undefined {
    const fired = new Set([job.lastSkippedAtMs, ...job.runs.map((run) => run.scheduledAtMs)]);
    if (job.nextRunAtMs - timeMs <= timeSlackMs) return undefined;
    let next = this.#calendar.next(cron, timeMs);
    while (next.kind === 'at' && fired.has(next.atMs)) next = this.#calendar.next(cron, next.atMs);
    return next.kind === 'at' && next.atMs < job.nextRunAtMs ? next.atMs : undefined;
  }
}

/** Long waits are split, so that a wall clock that is corrected meanwhile is noticed. */
function wakeInMs(remainingMs: number): number {
  return Math.min(remainingMs, limits.loopResyncMs);
}

/** Returns undefined when a missed run has to wait for the end of an active one. */
function planDueRun(
  job: ServiceJob,
  overlap: Overlap,
  lateMs: number,
): { readonly reason: string; readonly job: ServiceJob } | undefined {
  const scheduledAtMs = job.nextRunAtMs;
  const before = overlap === 'replace' ? withRunsReplaced(job) : job;
  const activeMax = overlap === 'allow' ? limits.jobRunsActive : 1;
  if (before.runs.filter(isActiveRun).length < activeMax) {
    const cause = { trigger: JobTrigger.bySchedule, scheduledAtMs };
    return { reason: 'cron run', job: withNewRun(before, cause) };
  }
  // After an outage the active run may have ended long ago, and its agent has yet to report that.
  return lateMs >= missedAfterMs ? undefined : skipRun(job, 'an earlier run is still active');
}

function skipRun(job: ServiceJob, why: string): ReturnType<typeof planDueRun> {
  return {
    reason: `cron run skipped: ${why}`,
    job: { ...job, skippedRuns: job.skippedRuns + 1, lastSkippedAtMs: job.nextRunAtMs },
  };
}

function decisionOf(service: ServiceRow, reason: string, job: ServiceJob): Decision {
  const reads = [readServiceSpec(service.id, service), ...readJob(service)];
  const sets = [{ reason, reads, claims: [], ops: [putJob(service, job)] }];
  return { sets, wakeAtMs: undefined, more: true };
}
