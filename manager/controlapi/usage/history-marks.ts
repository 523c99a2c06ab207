import type { HistoryMark } from '../../../proto/http/history.ts';
import type { TimelineEntry } from '../../../proto/http/timeline.ts';

/** The newest marks that one response has. */
const marksMax = 50;

/** Picks the entries that created, updated, rolled back or scaled a service. A release appears as the updates that it makes. */
export function marksOf(entries: readonly TimelineEntry[]): readonly HistoryMark[] {
  return entries
    .flatMap(({ Kind, Message, Time }) => {
      const kind = Kind === 'service' ? kindOf(Message) : undefined;
      return kind === undefined ? [] : [{ Time, Kind: kind, Message }];
    })
    .slice(-marksMax);
}

function kindOf(message: string): HistoryMark['Kind'] | undefined {
  if (/^service \S+ (?:was scaled|was woken|went to sleep)\b/.test(message)) return 'scaling';
  const isRelease =
    /^service \S+ was (?:created|updated|restarted|rolled back)\b|^the update of service \S+ is being rolled back/.test(
      message,
    );
  return isRelease ? 'release' : undefined;
}
