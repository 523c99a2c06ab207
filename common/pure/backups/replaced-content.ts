// The ids of the contents that restores have replaced. An id is a time in UTC, such as `20260301-023000`.
import { formatRfc3339, parseRfc3339 } from '../time/rfc3339.ts';

const idPattern = /^(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d)$/;

/** Undefined if `id` is no such id. */
export function replacedAtMs(id: string): number | undefined {
  return idPattern.test(id) ? parseRfc3339(id.replace(idPattern, '$1-$2-$3T$4:$5:$6Z')) : undefined;
}

/** Sorts after all `earlier` ids, also within one second and after the clock was set back. */
export function nextReplacedId(earlier: readonly string[], nowMs: number): string {
  const atMs = Math.max(nowMs, ...earlier.map((id) => (replacedAtMs(id) ?? 0) + 1000));
  return formatRfc3339(atMs).slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-');
}
