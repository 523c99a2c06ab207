import type { Calendar } from '../../../common/pure/calendar.ts';

const minuteMs = 60_000;

/**
 * A cron calendar that supports only `* * * * *`. The real calendar's library reads the process's
 * clock, which simulated code must not do.
 */
export const minuteCalendar: Calendar = {
  next: ({ pattern }, afterMs) =>
    pattern === '* * * * *'
      ? { kind: 'at', atMs: (Math.floor(afterMs / minuteMs) + 1) * minuteMs }
      : { kind: 'badPattern', reason: 'the simulator knows no other pattern than * * * * *' },
  zoneName: (timeZone) => timeZone,
};
