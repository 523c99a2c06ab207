// Images of pairs that a volume's row does not know, as after the restore of a state from before the pair.
import type { KeptCopy, VolumeHome } from '../../../../proto/gen/objects.ts';
import type { NodeRow } from '../../../store/rows.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';
import type { StoreView } from '../../../store/view.ts';
import { copyOn, homeNode, isReporting } from '../copies.ts';
import { volumeRow } from '../users.ts';

const givenUpMax = 32;

export interface StrayImage {
  readonly node: NodeRow;
  readonly copyId: string;
}

/** The volume's images that are neither in its pair, nor stale, nor given up. One of them may hold the newest data. */
export function strayImages(view: StoreView, name: string): readonly StrayImage[] {
  const home = volumeRow(view, name)?.home;
  const left = home ? [...home.staleCopyIds, ...home.givenUpCopyIds] : [];
  return view.nodes().flatMap((node) => {
    // A machine that has joined again has the pair's copy under another node id.
    const isMember = home !== undefined && [home.nodeId, home.standby?.nodeId].includes(node.id);
    const known = isMember ? [...left, ...pairedIds(home)] : left;
    const { kept = [], pairs = [] } = node.status.description?.standby ?? {};
    return [...kept.filter(({ isImage }) => isImage), ...pairs]
      .filter((copy) => copy.name === name && !known.includes(copy.copyId))
      .map(({ copyId }) => ({ node, copyId }));
  });
}

/** True when a task would start on an empty volume, although an image has the data. */
export function isOnlyInImages(view: StoreView, row: VolumeRow): boolean {
  const node = homeNode(view, row);
  if (row.home.standby !== undefined || !isReporting(node)) return false;
  return copyOn(node, row.id) === undefined && strayImages(view, row.id).length > 0;
}

/** The nodes with an image of a pair that began elsewhere after the plain volume got its home, and that the row never knew. */
export function nodesOfLaterPair(view: StoreView, row: VolumeRow): readonly NodeRow[] {
  const { id, home } = row;
  if (home.standby !== undefined) return [];
  const imagesOn = (node: NodeRow | undefined): readonly KeptCopy[] =>
    node?.status.description?.standby?.kept.filter((one) => one.isImage && one.name === id) ?? [];
  // `newPair` builds the ids: the start time and the minor, and then `a` for the first home's copy.
  const isLater = ({ pairId, minor, copyId }: KeptCopy): boolean =>
    Number.parseInt(pairId.slice(0, -String(minor).length), 36) > home.sinceMs &&
    ![...home.staleCopyIds, ...home.givenUpCopyIds].some(
      (one) => one === copyId || one.startsWith(pairId),
    ) &&
    !imagesOn(homeNode(view, row)).some((one) => one.copyId === `${pairId}a`);
  return view.nodes().filter((node) => imagesOn(node).some(isLater));
}

/** `VolumeHome.givenUpCopyIds` for a volume that continues without its pair and its stray images. */
export function allGivenUp(view: StoreView, name: string): string[] {
  const home = volumeRow(view, name)?.home;
  const strays = strayImages(view, name).map(({ copyId }) => copyId);
  return [...(home ? [...home.givenUpCopyIds, ...pairedIds(home)] : []), ...strays].slice(
    -givenUpMax,
  );
}

function pairedIds({ standby }: VolumeHome): readonly string[] {
  return standby === undefined ? [] : [standby.homeCopyId, standby.standbyCopyId];
}
