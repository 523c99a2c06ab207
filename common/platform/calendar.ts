import { Cron } from 'croner';

import type { Calendar, NextTime, Schedule } from '../pure/calendar.ts';

/** The calendar of the croner library, with the time zone database that Node carries. */
export const systemCalendar: Calendar = { next };

function next({ pattern, timeZone }: Schedule, afterMs: number): NextTime {
  if (!isTimeZone(timeZone)) return { kind: 'badTimeZone' };
  try {
    // Without a callback, croner starts no timer.
    const at = new Cron(pattern, { timezone: timeZone }).nextRun(new Date(afterMs));
    return at ? { kind: 'at', atMs: at.getTime() } : { kind: 'never' };
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    return { kind: 'badPattern', reason: message.replace(/^Cron\w*: /, '').replace(/\.$/, '') };
  }
}

function isTimeZone(timeZone: string): boolean {
  try {
    return new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone !== '';
  } catch {
    return false;
  }
}
