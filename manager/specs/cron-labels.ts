import type { Schedule } from '../../common/pure/calendar.ts';
import { CronLabel, isAllowedWord } from '../../common/pure/labels.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { isJobSpec } from '../store/job.ts';

/** What happens when a run is due while an earlier one is active. */
export type Overlap = 'skip' | 'replace' | 'allow';

/** The `shoal.cron.*` labels of a job, with defaults. */
export interface Cron extends Schedule {
  readonly overlap: Overlap;
}

/** True for a cron job: a job that runs on a schedule instead of when it is deployed. */
export function isScheduled(spec: ServiceSpec): boolean {
  return isJobSpec(spec) && spec.labels.has(CronLabel.schedule);
}

/** Reads the labels of a cron job, which the API has validated. Undefined for any other service. */
export function cronOf(spec: ServiceSpec): Cron | undefined {
  if (!isScheduled(spec)) return undefined;
  const { labels } = spec;
  return {
    pattern: (labels.get(CronLabel.schedule) ?? '').trim().split(/\s+/).join(' '),
    timeZone: labels.get(CronLabel.timeZone)?.trim() || 'UTC',
    overlap: parseOverlap(labels.get(CronLabel.overlap)) ?? 'skip',
  };
}

/** Returns undefined for an unknown value. An absent or empty label means `skip`. */
export function parseOverlap(value: string | undefined): Overlap | undefined {
  const word = value?.trim().toLowerCase() || 'skip';
  return isAllowedWord(CronLabel.overlap, word) ? (word as Overlap) : undefined;
}
