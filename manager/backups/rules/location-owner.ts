// Which cluster may write to a backup location. A cluster stores a claim there before its first write, and the highest claim counts.
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { compareText } from '../../store/order.ts';
import type { StoreView } from '../../store/view.ts';
import { backupRepository } from './backups.ts';

export interface LocationClaim {
  readonly clusterId: string;
  readonly incarnation: number;
  /** As in `BackupRepositorySpec`. */
  readonly takenOverAtMs: number;
}

/** The start of a stored `otherOwner` that has replaced this cluster. */
const restoredCopy = 'a restored copy';

const takeOverRemedy =
  'give this cluster its own location with "shoal volume repository set LOCATION", or, if the other cluster is gone, set the same location with --take-over';

export const rehearsalReadsOnly =
  'this cluster is a rehearsal, so it writes nothing to the backup location';

export function ownClaim(view: StoreView, takenOverAtMs: number): LocationClaim {
  const incarnation = view.cluster()?.lifecycle.incarnation ?? 0;
  return { clusterId: view.clusterId() ?? '', incarnation, takenOverAtMs };
}

/** A claim is the name of a snapshot's file, so that listing the snapshots reads all claims. */
export function claimFileName({ clusterId, incarnation, takenOverAtMs }: LocationClaim): string {
  return `${clusterId}.${incarnation}.${takenOverAtMs}`;
}

/** The incarnation that a restore begins is its wall time, so the latest restore or takeover ranks highest. */
export function rankOf({ incarnation, takenOverAtMs }: LocationClaim): number {
  return Math.max(incarnation, takenOverAtMs);
}

export function highestClaim(snapshots: readonly BackupSnapshot[]): LocationClaim | undefined {
  const claims = snapshots.flatMap(({ fileName }) => {
    const [, clusterId, incarnation, at] =
      /^(\w{1,64})\.(\d{1,14})\.(\d{1,14})$/.exec(fileName) ?? [];
    if (clusterId === undefined) return [];
    return [{ clusterId, incarnation: Number(incarnation), takenOverAtMs: Number(at) }];
  });
  return claims
    .toSorted(
      (left, right) => rankOf(left) - rankOf(right) || compareText(left.clusterId, right.clusterId),
    )
    .at(-1);
}

export function isSameOwner(own: LocationClaim, held: LocationClaim | undefined): boolean {
  return own.clusterId === held?.clusterId && own.incarnation === held.incarnation;
}

/** Describes the cluster that keeps `own` from writing. Empty if the location is free, or passes to `own`. */
export function otherOwner(own: LocationClaim, held: LocationClaim | undefined): string {
  if (held === undefined || isSameOwner(own, held)) return '';
  if (held.clusterId !== own.clusterId)
    return own.takenOverAtMs > rankOf(held) ? '' : `another cluster (${held.clusterId})`;
  if (rankOf(own) > rankOf(held)) return '';
  const since = formatRfc3339(rankOf(held)).replace(/\.\d+/, '');
  const copy = held.incarnation > own.incarnation ? restoredCopy : 'an earlier copy';
  return `${copy} of this cluster since ${since}`;
}

export function ownedByOther(owner: string): string {
  const text = `the backup location belongs to ${owner}, so this cluster only reads there and takes no backups`;
  return owner.startsWith(restoredCopy)
    ? `this cluster was restored elsewhere, so its services now run twice, on separate data; ${text}`
    : text;
}

export function otherOwnerRemedy(owner: string): string {
  return owner.startsWith(restoredCopy)
    ? `switch these machines off, or run "shoal leave --force" on each and join it to the restored cluster. To keep this cluster instead, ${takeOverRemedy}`
    : takeOverRemedy;
}

/** Says why the cluster must not write to its backup location, as far as the store knows. */
export function whyReadOnly(view: StoreView): string | undefined {
  if (isRehearsal(view)) return rehearsalReadsOnly;
  const owner = backupRepository(view)?.spec.otherOwner ?? '';
  return owner === '' ? undefined : `${ownedByOther(owner)}: ${otherOwnerRemedy(owner)}`;
}
