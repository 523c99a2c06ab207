import type { TimelineEntry } from '../../../../proto/http/timeline.ts';
import { renderTable } from '../../../render/table.ts';

/** The output of `shoal timeline`. Times are in UTC, in a form that `--since` accepts. */
export function renderTimeline(entries: readonly TimelineEntry[]): string {
  const rows = entries.map(({ Time, Actor, Message }) => [
    Time.replace(/\.\d+/, ''),
    Actor,
    Message,
  ]);
  return renderTable(['TIME', 'WHO', 'WHAT'], rows);
}
