import { parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { type CommandContext, usageError } from './context.ts';
import { parseDurationNanoseconds } from './service/spec/quantities.ts';

export type UserTime = Pick<CommandContext, 'clock' | 'utcOffsetMs'>;

/** Converts `--since` or `--until` to the API's format: fractional seconds since the Unix epoch. */
export function sinceText(
  text: string,
  { clock, utcOffsetMs }: UserTime,
  flag = '--since',
): string {
  if (/^\d+(?:\.\d{1,9})?$/.test(text)) return text;
  const atMs = parseRfc3339(text) ?? localMs(text, utcOffsetMs);
  if (atMs !== undefined) return (atMs / 1000).toFixed(3);
  if (!/^[\d.]+[a-zµ]/.test(text)) {
    throw usageError(`${flag} "${text}" is no time; give one such as 2026-11-24T12:00:00Z or 42m`);
  }
  const agoMs = parseDurationNanoseconds(flag, text, Infinity) / 1e6;
  return (Math.max(0, clock.wallMs() - agoMs) / 1000).toFixed(3);
}

/** Reads a date, or a time without a zone, in the user's time zone, as `docker logs` does. */
function localMs(text: string, offsetMs: UserTime['utcOffsetMs'] = () => 0): number | undefined {
  const [, date, minute = 'T00:00', second = ':00'] =
    /^(\d{4}-\d\d-\d\d)(?:(T\d\d:\d\d)(:\d\d(?:\.\d+)?)?)?$/.exec(text) ?? [];
  const utcMs = date === undefined ? undefined : parseRfc3339(`${date}${minute}${second}Z`);
  // The second lookup matters on the days on which the clocks change.
  return utcMs === undefined ? undefined : utcMs - offsetMs(utcMs - offsetMs(utcMs));
}
