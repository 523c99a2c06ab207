import type { HistoryMark } from '../../../proto/http/history.ts';
import type { TimelineEntry } from '../../../proto/http/timeline.ts';

/** The newest marks that one response has. */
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
};

/** Picks the entries that created, updated, rolled back or scaled a service. A release appears as the updates that it makes. */
export function marksOf(entries: readonly TimelineEntry[]): readonly HistoryMark[] {
  return entries
    .flatMap(({ Kind, Code = '', Message, Time }) => {
      const kind = Kind === 'service' ? markKinds[Code] : undefined;
      return kind === undefined ? [] : [{ Time, Kind: kind, Message }];
    })
    .slice(-marksMax);
}
