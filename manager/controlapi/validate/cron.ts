import type { Calendar } from '../../../common/pure/calendar.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { CronLabel, cronOf, parseOverlap } from '../../store/cron-labels.ts';
import { isJobSpec } from '../../store/job.ts';

const patternLengthMax = 500;
const shownLengthMax = 100;
/** Leaves out what the calendar accepts beyond classic cron: seconds, years and single dates. */
const fiveFields = /^[\w*,/#-]+(?: [\w*,/#-]+){4}$/;
const nickname = /^@(?:yearly|annually|monthly|weekly|daily|midnight|hourly)$/i;

export interface CronContext {
  readonly calendar: Calendar;
  readonly nowMs: number;
  /** The spec that this one replaces, if any. */
  readonly current: ServiceSpec | undefined;
}

/**
 * Validates the `shoal.cron.*` labels of a service.
 *
 * @throws ShoalError `invalidSpec {field}` with a message that names the label
 */
export function checkCron(spec: ServiceSpec, { calendar, nowMs, current }: CronContext): void {
  const cron = cronOf(spec);
  if (cron === undefined) {
    checkUnused(spec, current);
    return;
  }
  if (parseOverlap(spec.labels.get(CronLabel.overlap)) === undefined)
    refuse(spec, CronLabel.overlap, 'must be skip, replace or allow');
  const { pattern } = cron;
  if (pattern.length > patternLengthMax)
    refuse(spec, CronLabel.schedule, `must be at most ${patternLengthMax} characters`);
  if (!fiveFields.test(pattern) && !nickname.test(pattern)) {
    refuse(
      spec,
      CronLabel.schedule,
      'must be five fields (minute, hour, day, month, weekday) such as "30 2 * * *", or @hourly, @daily, @weekly, @monthly or @yearly',
    );
  }
  const next = calendar.next(cron, nowMs);
  if (next.kind === 'badTimeZone')
    refuse(spec, CronLabel.timeZone, 'is not a known time zone, such as Europe/Berlin or UTC');
  if (next.kind === 'badPattern')
    refuse(spec, CronLabel.schedule, `cannot be parsed: ${next.reason}`);
  if (next.kind === 'never') refuse(spec, CronLabel.schedule, 'never fires');
}

/** A service that got such a label from a release without cron can still be updated. */
function checkUnused(spec: ServiceSpec, current: ServiceSpec | undefined): void {
  for (const label of Object.values(CronLabel)) {
    const value = spec.labels.get(label);
    if (value === undefined) continue;
    // A misspelt schedule label would otherwise run the job at once.
    if (isJobSpec(spec)) refuse(spec, label, `needs the label ${CronLabel.schedule}`);
    if (value !== current?.labels.get(label))
      refuse(spec, label, 'needs a job: use mode replicated-job or global-job');
  }
}

function refuse({ labels }: ServiceSpec, label: string, problem: string): never {
  const value = JSON.stringify(labels.get(label)?.slice(0, shownLengthMax) ?? '');
  throw new ShoalError('invalidSpec', `label ${label}=${value} ${problem}`, {
    fields: { field: 'Labels' },
  });
}
