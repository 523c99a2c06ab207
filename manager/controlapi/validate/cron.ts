import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { CronLabel, labelError, labelRule } from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { cronOf, parseOverlap } from '../../specs/services/cron-labels.ts';
import { isJobSpec } from '../../store/job.ts';
import { keepsLabels } from './dormant-labels.ts';

const patternLengthMax = 500;
const shownLengthMax = 100;
/** Leaves out what the calendar accepts beyond classic cron: seconds, years and single dates. */
const fiveFields = /^[\w*,/#-]+(?: [\w*,/#-]+){4}$/;
const nickname = /^@(?:yearly|annually|monthly|weekly|daily|midnight|hourly)$/i;
/** The time zone database reads BST as Bangladesh, and EST without summer time. The exceptions have one meaning. */
const abbreviation = /^(?!GMT|UCT|[CEMW]ET|HST)[A-Z]{2}T$/i;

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
    refuse(spec, CronLabel.overlap);
  const problem = patternProblem(cron.pattern, { calendar, nowMs });
  if (problem !== undefined) refuse(spec, CronLabel.schedule, problem);
  if (calendar.next(cron, nowMs).kind === 'badTimeZone')
    refuse(spec, CronLabel.timeZone, 'is not a known time zone, such as Europe/Berlin or UTC');
  // A zone that an older release stored keeps its meaning; see `cronWarnings`.
  if (abbreviation.test(cron.timeZone) && cron.timeZone !== (current && cronOf(current))?.timeZone)
    refuse(spec, CronLabel.timeZone, abbreviationProblem(cron.timeZone, calendar));
}

/** Warnings about a time zone that may not be the one that the user meant. */
export function cronWarnings(spec: ServiceSpec, calendar: Calendar): string[] {
  const zone = cronOf(spec)?.timeZone ?? '';
  const label = `label ${CronLabel.timeZone}=${JSON.stringify(zone)}`;
  if (abbreviation.test(zone)) return [`${label} ${abbreviationProblem(zone, calendar)}`];
  const [, sign, hours] = /^Etc\/GMT([+-])([1-9]\d*)$/i.exec(zone) ?? [];
  if (sign === undefined) return [];
  return [`${label} means UTC${sign === '+' ? '-' : '+'}${hours}: these names reverse the sign`];
}

function abbreviationProblem(zone: string, calendar: Calendar): string {
  return `is an ambiguous abbreviation, read as ${calendar.zoneName(zone)}: give a name such as Europe/London or America/New_York`;
}

/** Says what is wrong with a cron pattern, as the rest of a sentence about it. Undefined if it is valid. */
export function patternProblem(
  pattern: string,
  { calendar, nowMs }: Omit<CronContext, 'current'>,
): string | undefined {
  if (pattern.length > patternLengthMax) return `must be at most ${patternLengthMax} characters`;
  if (!fiveFields.test(pattern) && !nickname.test(pattern))
    return 'must be five fields (minute, hour, day, month, weekday) such as "30 2 * * *", or @hourly, @daily, @weekly, @monthly or @yearly';
  const next = calendar.next({ pattern, timeZone: 'UTC' }, nowMs);
  if (next.kind === 'badPattern') return `cannot be parsed: ${next.reason}`;
  return next.kind === 'never' ? 'never fires' : undefined;
}

/** A service that got such a label from a release without cron can still be updated. */
function checkUnused(spec: ServiceSpec, current: ServiceSpec | undefined): void {
  for (const label of Object.values(CronLabel)) {
    if (!spec.labels.has(label)) continue;
    // A misspelt schedule label would otherwise run the job at once.
    if (isJobSpec(spec)) refuse(spec, label, `needs the label ${CronLabel.schedule}`);
    if (!keepsLabels([label], spec, current))
      refuse(spec, label, 'needs a job: use mode replicated-job or global-job');
  }
}

/** @throws ShoalError `invalidSpec {field}` with a message that names the label and its value */
export function refuse(
  { labels }: ServiceSpec,
  label: string,
  problem: string = labelRule(label),
): never {
  const value = JSON.stringify(labels.get(label)?.slice(0, shownLengthMax) ?? '');
  throw labelError(`label ${label}=${value} ${problem}`);
}
