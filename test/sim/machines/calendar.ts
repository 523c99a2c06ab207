import type { Calendar } from '../../../common/pure/time/calendar.ts';

const periodsMs = { '* * * * *': 60_000, '0 * * * *': 3_600_000, '0 0 * * *': 86_400_000 };

/**
 * A cron calendar that supports only those patterns. The real calendar's library reads the process's
 * clock, which simulated code must not do.
 */
export const minuteCalendar: Calendar = {
  next: ({ pattern }, afterMs) =>
    pattern in periodsMs
      ? { kind: 'at', atMs: (Math.floor(afterMs / periodsMs[pattern]) + 1) * periodsMs[pattern] }
      : { kind: 'badPattern', reason: 'the simulator does not know this pattern' },
  zoneName: (timeZone) => timeZone,
};
