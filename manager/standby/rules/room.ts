// Whether a node can hold another copy of a pair.
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { pairReportOf } from './pairs.ts';
import { nodeIs, isReporting } from '../../store/node-status.ts';

/** What stays free beside the copies, for DRBD's metadata and the engine. */
const spareBytes = 128 * 1024 * 1024;

/** Returns why the node, be it the home or the standby, cannot reserve `bytes` more. The text does not name the node. */
export function whyNoCopy(view: StoreView, node: NodeRow, bytes: number): string | undefined {
  const standby = node.status.description?.standby;
  if (nodeIs(node, 'suspect', 'down')) return 'it is down';
  if (!isReporting(node)) return 'it or its Docker Engine does not respond';
  if (standby === undefined) return 'it has not reported yet whether it has DRBD';
  if (standby.error !== '') return standby.error;
  const free = unreservedBytes(view, node);
  if (bytes === 0 || bytes + spareBytes <= free) return undefined;
  return `it has ${humanBytes(free)} of free disk space, and needs ${humanBytes(bytes + spareBytes)}`;
}

/** The volumes of which the node has, or is to get, one copy of a pair. */
export function pairsOn(view: StoreView, nodeId: string): readonly VolumeRow[] {
  return view
    .rows(Table.volumes)
    .filter(({ home }) => home.standby && [home.nodeId, home.standby.nodeId].includes(nodeId));
}

/** The node's free disk space, less what it has still to reserve. */
export function unreservedBytes(view: StoreView, node: NodeRow): number {
  const owed = (row: VolumeRow): number =>
    Math.max(0, (row.home.standby?.sizeBytes ?? 0) - (pairReportOf(node, row)?.sizeBytes ?? 0));
  const pending = pairsOn(view, node.id).reduce((sum, row) => sum + owed(row), 0);
  return Math.max(0, (node.status.description?.standby?.freeBytes ?? 0) - pending);
}
