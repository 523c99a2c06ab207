// A point in time as a user names it.
import { invalid } from '../errors.ts';
import { parseDuration } from './duration.ts';
import { formatRfc3339, parseRfc3339 } from './rfc3339.ts';

const dayMs = 86_400_000;
const unitWord = /(?:second|minute|hour|day)s?/g;
const absolute =
  /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?):(\d\d)(?::(\d\d(?:\.\d{1,9})?))? ?(?:(Z|UTC)|([+-]\d\d):?(\d\d)?)?$/i;

/** True for text that is meant as a time, whether or not it is a valid one. */
export function looksLikeMoment(text: string): boolean {
  return /:|\bago\b|^\d{4}-\d\d-\d\d/i.test(text);
}

/**
 * Reads `10m ago`, `2027-01-09T14:03:00Z`, `2027-01-09 14:03+01` or `14:03 UTC`. Without a date, it is the last such time.
 * @throws ShoalError `invalidArgument`
 */
export function parseMoment(given: string, nowMs: number): number {
  const text = given.trim();
  const age = /^(.+) ago$/i.exec(text)?.[1] ?? '';
  const nanoseconds = parseDuration(
    age.replaceAll(unitWord, (word) => word[0] ?? '').replaceAll(' ', ''),
  );
  if (nanoseconds !== undefined && nanoseconds / 1e6 + 1 <= nowMs)
    return Math.floor(nowMs - nanoseconds / 1e6);
  const [, date, hour, minute, second = '00', utc, hours, minutes = '00'] =
    absolute.exec(text) ?? [];
  if (hour !== undefined && !utc && !hours)
    throw invalid(`the time "${text}" has no zone: write it as "${text} UTC" or "${text}+01:00"`);
  const day = date ?? formatRfc3339(nowMs + dayMs).slice(0, 10);
  const zone = utc ? 'Z' : `${hours}:${minutes}`;
  const atMs = parseRfc3339(`${day}T${hour?.padStart(2, '0')}:${minute}:${second}${zone}`);
  if (atMs === undefined || atMs <= 0)
    throw invalid(
      `${JSON.stringify(text)} is no time: write it as "10m ago", "14:03 UTC" or "2027-01-09 14:03:00+01:00"`,
    );
  return date === undefined ? atMs - Math.ceil((atMs - nowMs) / dayMs) * dayMs : atMs;
}
