import { expect, test } from 'vitest';

import { parseMoment } from '../../../../../common/pure/time/moment.ts';

const nowMs = Date.parse('2027-01-09T00:10:00Z');

test.each([
  ['10m ago', '2027-01-09T00:00:00Z'],
  ['1 minute 10 seconds ago', '2027-01-09T00:08:50Z'],
  [' 1h 30m AGO ', '2027-01-08T22:40:00Z'],
  ['2027-01-08T14:03:00Z', '2027-01-08T14:03:00Z'],
  ['2027-01-08 14:03 utc', '2027-01-08T14:03:00Z'],
  // As psql prints `now()`.
  ['2027-01-08 14:03:07.123456+01', '2027-01-08T13:03:07.123Z'],
  ['2027-01-08 14:03:07.5+05:30', '2027-01-08T08:33:07.500Z'],
  ['2027-01-08 14:03:07 -0800', '2027-01-08T22:03:07Z'],
  ['0:10 UTC', '2027-01-09T00:10:00Z'],
  ['00:11 UTC', '2027-01-08T00:11:00Z'],
  ['23:55Z', '2027-01-08T23:55:00Z'],
  ['14:05+14:00', '2027-01-09T00:05:00Z'],
  ['16:05-08', '2027-01-09T00:05:00Z'],
])('shortly after midnight, %j is %s', (text, time) => {
  expect(parseMoment(text, nowMs)).toBe(Date.parse(time));
});

test.each([
  ['14:03', 'has no zone: write it as "14:03 UTC"'],
  ['2027-01-08 14:03:00', 'has no zone'],
  ['2027-01-08', 'is no time'],
  ['2027-02-30 14:03 UTC', 'is no time'],
  ['24:00 UTC', 'is no time'],
  ['14:03 CET', 'is no time'],
  ['a while ago', 'is no time'],
  // 0 stands for the end of the log.
  ['1970-01-01 00:00Z', 'is no time'],
  ['600000h ago', 'is no time'],
])('%j is refused', (text, message) => {
  expect(() => parseMoment(text, nowMs)).toThrow(message);
});
