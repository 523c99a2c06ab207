// This file uses `Date` only with given times, so it reads no clock.
/* oxlint-disable no-restricted-globals */

// Second 60 is a leap second.
const pattern =
  /^(\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01]))T((?:[01]\d|2[0-3]):[0-5]\d):([0-5]\d|60)(?:\.(\d{1,9}))?(Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)$/;

/** The farthest that a `Date` can be from the epoch. */
const dateMsMax = 8.64e15;

/**
 * Parses an RFC 3339 time into whole milliseconds since the Unix epoch; undefined if `text` is
 * invalid.
 */
export function parseRfc3339(text: string): number | undefined {
  const [, date, minute, seconds, fraction = '', offset] = pattern.exec(text) ?? [];
  // `Date` reads February 30 as a day in March.
  if (date === undefined || new Date(date).getUTCDate() !== Number(date.slice(-2)))
    return undefined;
  const ms = Number(fraction.padEnd(3, '0').slice(0, 3));
  return Date.parse(`${date}T${minute}${offset}`) + Number(seconds) * 1000 + ms;
}

/**
 * Milliseconds since the Unix epoch as RFC 3339 in UTC, without zeros at the end of the fraction
 * (Go's RFC3339Nano). It never throws, so that one absurd time cannot fail a whole list.
 */
export function formatRfc3339(ms: number): string {
  const inRange = Math.min(Math.max(Math.floor(ms) || 0, -dateMsMax), dateMsMax);
  return new Date(inRange).toISOString().replaceAll(/^\+0*|\.?0*(?=Z)/g, '');
}

/** A stored time of 0 means that there is none. */
export function optionalTime(atMs = 0): string | undefined {
  return atMs === 0 ? undefined : formatRfc3339(atMs);
}
