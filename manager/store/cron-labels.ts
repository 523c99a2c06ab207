import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { isJobSpec } from './job.ts';

const CronLabel = {
  schedule: 'shoal.cron.schedule',
  timeZone: 'shoal.cron.timezone',
  overlap: 'shoal.cron.overlap',
} as const;

/** True for a cron job: a job that runs on a schedule instead of when it is deployed. */
export function isScheduled(spec: ServiceSpec): boolean {
  return isJobSpec(spec) && spec.labels.has(CronLabel.schedule);
}
