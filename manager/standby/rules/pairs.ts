// Reads the pair of a volume with a standby: its nodes, their reports, and the volumes that share its fate.
import { asId } from '../../../common/pure/ids.ts';
import {
  StandbyPhase,
  Table,
  type PairReport,
  type VolumeStandby,
} from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { tiedVolumes } from '../../volumes/rules/groups/group-volumes.ts';
import { nodeIs } from '../../store/node-status.ts';

/** The volume's standby while the pair holds the data that counts. */
export function activeStandby(row: VolumeRow | undefined): VolumeStandby | undefined {
  const standby = row?.home.standby;
  return standby?.phase === StandbyPhase.standbyActive ? standby : undefined;
}

/** True once the plain volume has stopped counting. The inventory then lists the volume only while it is mounted. */
export function isPaired(row: VolumeRow | undefined): boolean {
  return (row?.home.standby?.phase ?? StandbyPhase.standbyFilling) !== StandbyPhase.standbyFilling;
}

/** The row of the standby's node; undefined if there is none, or it was removed. */
export function standbyNode(view: StoreView, { home }: VolumeRow): NodeRow | undefined {
  return home.standby && view.node(asId<'node'>(home.standby.nodeId));
}

/** The name of the standby's node, also after that node was removed. */
export function standbyName(view: StoreView, row: VolumeRow): string {
  const node = standbyNode(view, row);
  return node === undefined ? (row.home.standby?.nodeName ?? '') : nodeName(node);
}

/** The node's last report of the copy that the row gives it. A node that is down keeps its last report. */
export function pairReportOf(
  node: NodeRow | undefined,
  { home: { nodeId, standby } }: VolumeRow,
): PairReport | undefined {
  if (node === undefined || standby === undefined) return undefined;
  if (node.id !== nodeId && node.id !== standby.nodeId) return undefined;
  const own = node.id === nodeId ? standby.homeCopyId : standby.standbyCopyId;
  return node.status.description?.standby?.pairs.find(({ copyId }) => copyId === own);
}

/** The reports of those of the pair's nodes that have a session. */
export function liveReports(
  view: StoreView,
  row: VolumeRow,
): { readonly home: PairReport | undefined; readonly standby: PairReport | undefined } {
  const of = (node: NodeRow | undefined): PairReport | undefined =>
    nodeIs(node, 'connected') ? pairReportOf(node, row) : undefined;
  return { home: of(homeNode(view, row)), standby: of(standbyNode(view, row)) };
}

/** True when the row and both live nodes say that the copies are equal. */
export function isInSync(view: StoreView, row: VolumeRow): boolean {
  const pair = activeStandby(row);
  if (pair === undefined || !pair.isInSync || pair.isDoubted) return false;
  const { home, standby } = liveReports(view, row);
  return [home, standby].every(
    (report) => report?.isConnected === true && report.disk === 'UpToDate' && !report.isResyncing,
  );
}

/** The volumes that are promoted together with `row`, itself included, by name. */
export function standbyGroup(view: StoreView, row: VolumeRow): readonly VolumeRow[] {
  if (activeStandby(row) === undefined) return [row];
  return tiedVolumes(view, row).filter((one) => activeStandby(one) !== undefined);
}

/** Every active pair, in its group. */
export function standbyGroups(view: StoreView): readonly (readonly VolumeRow[])[] {
  const seen = new Set<string>();
  return view.rows(Table.volumes).flatMap((row) => {
    if (activeStandby(row) === undefined || seen.has(row.id)) return [];
    const group = standbyGroup(view, row);
    for (const { id } of group) seen.add(id);
    return [group];
  });
}

/** Since when the standby has been behind; 0 if it is not known to be. */
export function behindSinceMs({ home: { standby } }: VolumeRow): number {
  return standby && !standby.isInSync && !standby.isDoubted ? standby.sinceMs : 0;
}
