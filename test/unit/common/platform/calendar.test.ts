/** Shows when schedules fire around the changes of summer time, whenever the calendar is asked. */
import { expect, test } from 'vitest';

import { systemCalendar } from '../../../../common/platform/calendar.ts';

const minuteMs = 60_000;

// Each case lists all runs, as UTC times of day, in the four hours from its start.
test.each([
  ['*/20 2 * * *', 'Europe/Berlin', '2027-10-30T23:30Z', '00:00 00:20 00:40'],
  ['0,30 1-3 * * *', 'Europe/Berlin', '2027-10-30T23:10Z', '23:30 00:00 00:30 02:00 02:30'],
  ['0 */2 * * *', 'Europe/Berlin', '2027-10-30T23:30Z', '00:00 03:00'],
  ['15 0-23 * * *', 'Europe/Berlin', '2027-10-30T23:30Z', '00:15 01:15 02:15 03:15'],
  ['@hourly', 'Europe/Berlin', '2027-10-30T23:30Z', '00:00 01:00 02:00 03:00'],
  ['*/20 1 * * *', 'America/New_York', '2027-11-07T04:30Z', '05:00 05:20 05:40'],
  ['*/20 23 * * *', 'America/Santiago', '2027-04-04T01:30Z', '02:00 02:20 02:40'],
  ['*/20 1 * * *', 'Australia/Lord_Howe', '2027-04-03T13:30Z', '14:00 14:20 14:40'],
  ['*/20 2 * * *', 'Europe/Berlin', '2027-03-27T23:30Z', '01:00'],
  ['30 2,3 * * *', 'Europe/Berlin', '2027-03-27T23:30Z', '01:00 01:30'],
  ['0 */2 * * *', 'Europe/Berlin', '2027-03-27T23:30Z', '01:00 02:00'],
  ['0 3 * * *', '+01:00', '2027-03-27T23:30Z', '02:00'],
])('%s in %s from %s fires at %s', (pattern, timeZone, start, runs) => {
  const startMs = Date.parse(start);
  const endMs = startMs + 240 * minuteMs;
  const times = new Set<number>();
  for (let afterMs = startMs; afterMs < endMs; afterMs += 10 * minuteMs) {
    const next = systemCalendar.next({ pattern, timeZone }, afterMs);
    const atMs = next.kind === 'at' ? next.atMs : 0;
    expect(atMs).toBeGreaterThan(afterMs);
    if (atMs < endMs) times.add(atMs);
  }
  expect([...times].map((ms) => new Date(ms).toISOString().slice(11, 16)).join(' ')).toBe(runs);
});
