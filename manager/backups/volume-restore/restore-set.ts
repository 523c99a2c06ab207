// Chooses the snapshots of a restore: that of the named volume, and those of the volumes that its services wrote to as well.
import { isShoalError, refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import { hasFeature } from '../../store/levels.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { slotsUsing, volumeGroup, volumeRow } from '../../volumes/rules/users.ts';
import { listWhole } from '../repository/node-jobs.ts';
import { snapshotOfSet } from '../rules/snapshot-sets.ts';
import { snapshotText } from '../volumes/shrunk-snapshot.ts';
import { planRestore, type RestorePlan } from './restore-plan.ts';
import { isCopyName } from '../../../common/pure/volumes/copy-names.ts';
import { planCopyRestore } from './copy-restore.ts';

export interface SetMember {
  readonly name: string;
  readonly snapshot: BackupSnapshot;
  /** All of the volume's. */
  readonly snapshots: readonly BackupSnapshot[];
}

/** The named volume comes first. */
export type RestoreSet = readonly [SetMember, ...SetMember[]];

interface SetQuery {
  readonly name: string;
  /** The node that gets the data. */
  readonly nodeId: string;
  readonly isLatest: boolean;
  readonly isAlone: boolean;
  readonly list: (name: string) => Promise<readonly BackupSnapshot[]>;
  /** Picks the named volume's snapshot. */
  readonly find: (snapshots: readonly BackupSnapshot[]) => BackupSnapshot;
}

/** @throws ShoalError `failedPrecondition` if the set lacks a snapshot */
export async function chooseSet(view: StoreView, query: SetQuery): Promise<RestoreSet> {
  const { name, list, find } = query;
  const snapshots = await list(name);
  const listings = new Map<string, readonly BackupSnapshot[]>();
  const listTied = async (other: string): Promise<readonly BackupSnapshot[] | undefined> => {
    if (query.isAlone || !staysTied(view, query, other)) return undefined;
    if (!listings.has(other)) listings.set(other, await list(other));
    return listings.get(other);
  };
  const whole = await listWhole(snapshots, find(snapshots), listTied);
  const snapshot = find(query.isLatest ? whole : snapshots);
  const others = await Array.fromAsync(snapshot.partners, async (other) => {
    const all = await listTied(other);
    if (all === undefined) return [];
    const found = snapshotOfSet(all, snapshot);
    if (found) return { name: other, snapshot: found, snapshots: all };
    throw refused(
      `snapshot ${snapshotText(snapshot)} of ${name} needs ${other} from the same moment, which the backups lack: choose another from "shoal volume snapshots ${shellQuote(name)}", or add --alone`,
    );
  });
  return [{ name, snapshot, snapshots }, ...others.flat()];
}

/** Like `planRestore`, for one of the volumes that are restored together. */
export function planMember(
  view: StoreView,
  names: readonly string[],
  name: string,
  node: NodeRow,
): RestorePlan {
  // A leader of 0.7.0 would give every volume the first one's snapshot.
  if (names.length > 1 && !hasFeature(view, 'backupSets'))
    throw refused(
      `${names.join(', ')} go back together, which needs a newer Shoal on every manager: run "shoal cluster upgrade", or add --alone`,
    );
  try {
    const plan = isCopyName(name) ? planCopyRestore : planRestore;
    return plan(view, { name, to: node.id, ownNodeId: '', together: names });
  } catch (error) {
    if (name === names[0] || !isShoalError(error)) throw error;
    throw refused(
      `${names[0]} goes back together with ${name}, unless you add --alone, and ${error.message}`,
    );
  }
}

/** False once the other volume lives elsewhere, or only other services use it. */
function staysTied(view: StoreView, { name, nodeId }: SetQuery, other: string): boolean {
  const own = volumeRow(view, name);
  const row = volumeRow(view, other);
  if (row === undefined) return true;
  if (row.home.nodeId !== own?.home.nodeId) return [nodeId, ''].includes(row.home.nodeId);
  return slotsUsing(view, other).length === 0 || volumeGroup(view, own).includes(row);
}
