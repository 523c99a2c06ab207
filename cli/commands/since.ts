import { parseRfc3339 } from '../../common/pure/rfc3339.ts';
import { usageError } from './context.ts';
import { parseDurationNanoseconds } from './service/spec/quantities.ts';

/** Converts `--since` or `--until` to the API's format: fractional seconds since the Unix epoch. */
export function sinceText(text: string, nowMs: number, flag = '--since'): string {
  if (/^\d+(?:\.\d{1,9})?$/.test(text)) return text;
  const atMs = parseRfc3339(completed(text));
  if (atMs !== undefined) return (atMs / 1000).toFixed(3);
  if (!/^[\d.]+[a-zµ]/.test(text)) {
    throw usageError(`${flag} "${text}" is no time; give one such as 2026-11-24T12:00:00Z or 42m`);
  }
  const agoMs = parseDurationNanoseconds(flag, text, Infinity) / 1e6;
  return (Math.max(0, nowMs - agoMs) / 1000).toFixed(3);
}

/** Completes a date, or a time without a zone, to RFC 3339. It is in UTC, like the times in logs and the timeline. */
function completed(text: string): string {
  const [, date, minute = 'T00:00', second = ':00'] =
    /^(\d{4}-\d\d-\d\d)(?:(T\d\d:\d\d)(:\d\d(?:\.\d+)?)?)?$/.exec(text) ?? [];
  return date === undefined ? text : `${date}${minute}${second}Z`;
}
