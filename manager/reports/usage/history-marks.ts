import type { HistoryMark } from '../../../proto/http/history.ts';
import type { TimelineEntry } from '../../../proto/http/timeline.ts';

/** The newest marks of each kind that one response has. */
const marksMax = 50;

const markKinds: Readonly<Record<string, HistoryMark['Kind']>> = {
  'service-create': 'release',
  'service-update': 'release',
  'service-restart': 'release',
  'service-rollback': 'release',
  'rollout-revert': 'release',
  'service-scale': 'scaling',
  'autoscaling-scale': 'scaling',
  'autoscaling-sleep': 'scaling',
  'autoscaling-wake': 'scaling',
  'task-failed': 'crash',
  'task-out-of-memory': 'kill',
};

/**
 * Picks the entries that created, updated, rolled back or scaled a service, and the crashes and kills.
 * A release appears as the updates that it makes.
 * @param node the name of the only node whose crashes and kills count
 */
export function marksOf(entries: readonly TimelineEntry[], node?: string): readonly HistoryMark[] {
  const marks = entries.flatMap(({ Kind, Code, Actor, Message, Time }) => {
    const isOwnTask = Kind === 'task' && (node === undefined || Actor === `node:${node}`);
    const kind = Kind === 'service' || isOwnTask ? markKinds[Code] : undefined;
    return kind === undefined ? [] : [{ Time, Kind: kind, Message }];
  });
  const byKind = [...Map.groupBy(marks, ({ Kind }) => Kind).values()];
  const newest = new Set(byKind.flatMap((same) => same.slice(-marksMax)));
  return marks.filter((mark) => newest.has(mark));
}
