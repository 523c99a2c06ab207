import type { Schedule } from '../../../common/pure/time/calendar.ts';
import { CronLabel, isAllowedWord, labelDefault } from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { isJobSpec } from '../../store/job.ts';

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
    pattern: cleanPattern(labels.get(CronLabel.schedule) ?? ''),
    timeZone: labels.get(CronLabel.timeZone)?.trim() || labelDefault(CronLabel.timeZone),
    overlap: parseOverlap(labels.get(CronLabel.overlap)) ?? 'skip',
  };
}

/** Returns undefined for an unknown value. An absent or empty label means the default. */
export function parseOverlap(value: string | undefined): Overlap | undefined {
  const word = value?.trim().toLowerCase() || labelDefault(CronLabel.overlap);
  return isAllowedWord(CronLabel.overlap, word) ? (word as Overlap) : undefined;
}

/** Separates the fields of a cron pattern by single spaces. */
export function cleanPattern(pattern: string): string {
  return pattern.trim().split(/\s+/).join(' ');
}
