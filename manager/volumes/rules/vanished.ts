// Data that a home had and no longer has, although no user asked for its removal.
import { lacksData } from '../../../common/pure/volumes/vanished-data.ts';
import { lossOps } from './losses.ts';
import {
  CopyState,
  type VolumeCopy,
  type VolumeHome,
  type VolumeInventory,
} from '../../../proto/gen/objects.ts';
import { isReporting } from '../../store/node-status.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { endAcceptances } from './acceptances.ts';
import { beginSeries } from '../../backups/rules/backups.ts';
import { putHome, readVolume, begunOperation } from './changes.ts';
import { copyOn, homeName, homeNode } from './copies.ts';
import { describeVolume } from './policy.ts';
import { slotsBoundTo } from './users.ts';
import { isPaired, pairReportOf } from '../../standby/rules/pairs.ts';
import { allGivenUp, isOnlyInImages } from '../../standby/rules/stray.ts';
import type { Draft } from '../../store/decider.ts';
import { isCopyName } from '../../../common/pure/volumes/copy-names.ts';

/** Host paths that a reboot may clear. */
export const temporaryPath: RegExp = /^\/(?:tmp|dev\/shm)(?:\/|$)/;
const notVanished = { vanishedAtMs: 0, vanishedUnused: false };

/** True from the node's report on, before the row records it. */
export function hasVanished(view: StoreView, row: VolumeRow): boolean {
  if (isOnlyInImages(view, row)) return true;
  if (!row.home.hadData || isCopyName(row.id)) return false;
  if (row.home.vanishedAtMs > 0) return true;
  const node = homeNode(view, row);
  const copy = copyOn(node, row.id);
  if (isPaired(row) && !(copy && pairReportOf(node, row)?.isServing)) return false;
  const isKnown = copy !== undefined || listsAllRecords(node?.status.description?.volumes);
  return isReporting(node) && isKnown && lacksData(row.home, copy);
}

/** An inventory leaves out the copies without a record first. */
function listsAllRecords(inventory: VolumeInventory | undefined): boolean {
  if (inventory === undefined) return false;
  return !inventory.truncated || inventory.copies.some(({ record }) => record === undefined);
}

export function vanishedText(view: StoreView, row: VolumeRow): string {
  return `the data of ${describeVolume(row.id)} has vanished from ${homeName(view, row)}`;
}

/** Says which of the volumes has lost its data; undefined if none has. */
export function whichVanished(view: StoreView, rows: readonly VolumeRow[]): string | undefined {
  const row = rows.find((one) => hasVanished(view, one));
  return row && vanishedText(view, row);
}

/** Returns the home with what its node last reported of the data, if that is news. */
export function dataChange(
  view: StoreView,
  row: VolumeRow,
  clusterMs: number,
): { readonly action: string; readonly home: VolumeHome } | undefined {
  if (begunOperation(row) !== undefined) return undefined;
  if (isOnlyInImages(view, row)) return undefined;
  const { id, home } = row;
  const copy = copyOn(homeNode(view, row), id);
  if (home.vanishedAtMs > 0) {
    if (lacksData(home, copy) || !holdsData(copy)) return undefined;
    return { action: 'volume data is back', home: { ...home, ...notVanished } };
  }
  if (hasVanished(view, row)) {
    const vanishedUnused = slotsBoundTo(view, id).length === 0;
    const vanished = { ...home, vanishedAtMs: Math.max(clusterMs, 1), vanishedUnused };
    return { action: 'volume data vanished', home: vanished };
  }
  const hadData = holdsData(copy);
  if (hadData === home.hadData || !isCurrent(home, copy)) return undefined;
  return { action: hadData ? 'volume has data' : 'volume has no data', home: { ...home, hadData } };
}

/** True for a copy whose loss would matter. */
export function holdsData(copy: VolumeCopy | undefined): boolean {
  if (copy === undefined || copy.empty || copy.isOnlyShipped) return false;
  return copy.database !== '' || !temporaryPath.test(copy.name);
}

/** False for a report that may predate the user's consent. The destination of a move counts before it is marked. */
function isCurrent({ lineage, generation }: VolumeHome, copy: VolumeCopy | undefined): boolean {
  const record = copy?.record;
  if (record?.lineage !== lineage) return false;
  return record.generation >= generation - Number(record.state === CopyState.copyIncoming);
}

/** Records the user's consent that the volume starts empty. Its snapshots are kept from the retention. */
export function giveUpData(view: StoreView, { id, home }: VolumeRow): Pick<Draft, 'reads' | 'ops'> {
  const series = beginSeries(view, id, view.clusterMs);
  const risks = endAcceptances(view, id);
  const givenUpCopyIds = home.standby ? home.givenUpCopyIds : allGivenUp(view, id);
  const loss = home.vanishedAtMs > 0 ? lossOps(view, { name: id }, view.clusterMs) : [];
  const next = {
    ...home,
    ...notVanished,
    givenUpCopyIds,
    hadData: false,
    generation: home.generation + 1,
  };
  return {
    reads: [...readVolume(view, id), ...series.reads, ...risks.reads],
    ops: [putHome(id, next), ...series.ops, ...risks.ops, ...loss],
  };
}
