import { asId } from '../../../common/pure/ids.ts';
import { CopyState, Table, type VolumeCopy } from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';

/** A copy as its node last reported it. */
export interface ReportedCopy {
  readonly node: NodeRow;
  readonly copy: VolumeCopy;
}

/** The node's copy of a volume, as the node last reported it. */
export function copyOn(node: NodeRow | undefined, name: string): VolumeCopy | undefined {
  return node?.status.description?.volumes?.copies.find((copy) => copy.name === name);
}

/** The copies of a volume on all nodes, those that are down included. A standby's last report as the home names no further copy. */
export function copiesOf(view: StoreView, name: string): readonly ReportedCopy[] {
  const pair = view.row(Table.volumes, name)?.home.standby;
  const wasHome = ({ id, status }: NodeRow): boolean =>
    id === pair?.nodeId &&
    status.description?.standby?.pairs.some((one) => one.name === name && one.isServing) === true;
  return view.nodes().flatMap((node) => {
    const copy = copyOn(node, name);
    return copy === undefined || wasHome(node) ? [] : [{ node, copy }];
  });
}

/** The row of the volume's home; undefined if that node was removed. */
export function homeNode(view: StoreView, { home }: VolumeRow): NodeRow | undefined {
  return view.node(asId<'node'>(home.nodeId));
}

/**
 * Classifies a copy that is not the home by its record. A `stale` copy is diverged all the same if
 * its node measures `changedSinceSeal`. A `partial` one is the destination of an unfinished move.
 */
export function standingOf(
  { home }: VolumeRow,
  { record, isReplaceable }: VolumeCopy,
): 'stale' | 'partial' | 'diverged' {
  if (record?.lineage !== home.lineage || record.generation > home.generation) return 'diverged';
  if (record.state === CopyState.copyIncoming) return 'partial';
  const hasFailedOver = isReplaceable && record.generation < home.generation;
  return record.state === CopyState.copySealed || hasFailedOver ? 'stale' : 'diverged';
}

/** The first remedy for a node without a session. Only that node knows of a cause such as a wrong clock. */
export function bringBack(name: string): string {
  return `bring back ${name} (if it runs, "shoal status" there says why it cannot connect)`;
}

/** The moment whose data a stale copy holds. It is known only for the copy of the previous generation, and otherwise 0. */
export function leftAtMs({ home }: VolumeRow, copy: VolumeCopy | undefined): number {
  const { state, generation } = copy?.record ?? {};
  return state === CopyState.copySealed && generation === home.generation - 1 ? home.sinceMs : 0;
}

/** The name of the volume's home, also after that node was removed. */
export function homeName(view: StoreView, volume: VolumeRow): string {
  const node = homeNode(view, volume);
  return node === undefined ? volume.home.nodeName : nodeName(node);
}

/** The remedy for a suspect node, which must advise nothing that cannot be undone. */
export function awaitReturn(name: string): string {
  return `wait half a minute, because ${name} may only have paused`;
}
