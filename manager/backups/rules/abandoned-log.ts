// After a restore or a rollback, the stored log ends with the data that was given up, until the new chain has its base.
import { refused } from '../../../common/pure/errors.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import { IncidentKind, Table, type LogReplay } from '../../../proto/gen/objects.ts';
import { incidentKeys } from '../../store/tables/incidents.ts';
import type { StoreView } from '../../store/view.ts';
import { volumeRow } from '../../volumes/rules/users.ts';

export interface Moment {
  readonly base: BackupSnapshot;
  readonly replay: LogReplay;
}

/** Undefined unless the end of a log has commits that the volume has given up. Names the commands for both histories. */
export function abandonedText(
  view: StoreView,
  { name, command }: { readonly name: string; readonly command: string },
  { base, replay: { atMs, commitMs, untilMs } }: Moment,
): string | undefined {
  const loss = view
    .rowsBy(Table.incidents, incidentKeys.ofKind(IncidentKind.incidentLoss))
    .flatMap(({ record }) => (record.name === name ? record : []))
    .toSorted((left, right) => left.atMs - right.atMs)
    .at(-1);
  const backedUpMs = Math.max(base.timeMs, volumeRow(view, name)?.backups?.success?.atMs ?? 0);
  if (atMs > 0 || !loss?.sinceMs || loss.atMs <= backedUpMs) return undefined;
  if (loss.sinceMs >= Math.max(base.timeMs, commitMs)) return undefined;
  const since = formatRfc3339(loss.sinceMs);
  const end = commitMs ? formatRfc3339(Math.min(commitMs, untilMs)) : base.id.slice(0, 8);
  return `volume ${name} went back to its data of ${since} and has had no backup since, so its log ends with the writes that it gave up then. To go back to that moment again, run "${command} --at ${since}". To get those writes, run "${command} --at ${end}"`;
}

/** @throws ShoalError `failedPrecondition` */
export function refuseAbandoned(...args: Parameters<typeof abandonedText>): void {
  const text = abandonedText(...args);
  if (text !== undefined) throw refused(text);
}
