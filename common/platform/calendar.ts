import { Cron } from 'croner';

import type { Calendar, NextTime, Schedule } from '../pure/time/calendar.ts';
import { messageOf, unlessThrown } from '../pure/errors.ts';

/** The calendar of the croner library, with the time zone database that Node carries. */
export const systemCalendar: Calendar = { next, zoneName };

const minuteMs = 60_000;
const dayMs = 86_400_000;

function next({ pattern, timeZone }: Schedule, afterMs: number): NextTime {
  if (zoneName(timeZone) === undefined) return { kind: 'badTimeZone' };
  try {
    const atMs =
      timeZone === 'UTC' || matchesEveryHour(pattern)
        ? nextMatch(pattern, timeZone, afterMs)
        : nextTimeOfDay({ pattern, timeZone }, afterMs);
    return atMs === undefined ? { kind: 'never' } : { kind: 'at', atMs };
  } catch (error) {
    const message = messageOf(error);
    return { kind: 'badPattern', reason: message.replace(/^Cron\w*: /, '').replace(/\.$/, '') };
  }
}

function zoneName(timeZone: string): string | undefined {
  return unlessThrown(
    () => new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone,
  );
}

function nextMatch(pattern: string, timezone: string, afterMs: number): number | undefined {
  // Without a callback, croner starts no timer.
  return new Cron(pattern, { timezone }).nextRun(new Date(afterMs))?.getTime();
}

/**
 * Matches the pattern against local times, written as if they were UTC. Given the zone, croner
 * repeats or drops runs at a change of summer time if the pattern has several times of day.
 */
function nextTimeOfDay({ pattern, timeZone }: Schedule, afterMs: number): number | undefined {
  const offsetAt = offsetsOf(timeZone);
  let localMs = nextMatch(pattern, 'UTC', afterMs + offsetAt(afterMs));
  while (localMs !== undefined) {
    const atMs = firstInstant(localMs, offsetAt);
    if (atMs > afterMs) return atMs;
    localMs = nextMatch(pattern, 'UTC', localMs);
  }
  return undefined;
}

/** The first instant at which the zone's clocks show `localMs` or a later time. */
function firstInstant(localMs: number, offsetAt: (atMs: number) => number): number {
  let atMs = localMs - Math.max(offsetAt(localMs - dayMs), offsetAt(localMs + dayMs));
  while (atMs + offsetAt(atMs) < localMs) atMs += minuteMs;
  return atMs;
}

/** Returns a function that gives the zone's offset from UTC at an instant, in milliseconds. */
function offsetsOf(timeZone: string): (atMs: number) => number {
  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  return (atMs) => {
    const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d+):(\d+)/.exec(format.format(atMs)) ?? [];
    return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * minuteMs;
  };
}

function matchesEveryHour(pattern: string): boolean {
  const hours = pattern.split(' ')[1];
  if (hours === undefined) return pattern.toLowerCase() === '@hourly';
  const runs = new Cron(`0 ${hours} * * *`, { timezone: 'UTC' }).nextRuns(24, new Date(0));
  return runs.at(-1)?.getTime() === dayMs;
}
