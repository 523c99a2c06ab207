// Images of pairs that a volume's row does not know, as after the restore of a state from before the pair.
import type { KeptCopy, PairReport, VolumeHome } from '../../../proto/gen/objects.ts';
import { isReporting } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { copyOn, homeNode } from '../../volumes/rules/copies.ts';
import { volumeRow } from '../../volumes/rules/users.ts';

export const givenUpMax = 32;

export interface StrayImage {
  readonly node: NodeRow;
  readonly copyId: string;
  /** Undefined until the node lists the image as kept. */
  readonly pairId: string | undefined;
}

/** The volume's images that are neither in its pair, nor stale, nor given up. One of them may hold the newest data. */
export function strayImages(view: StoreView, name: string): readonly StrayImage[] {
  const home = volumeRow(view, name)?.home;
  const left = home ? [...home.staleCopyIds, ...home.givenUpCopyIds] : [];
  return view.nodes().flatMap((node) => {
    // A machine that has joined again has the pair's copy under another node id.
    const isMember = home !== undefined && [home.nodeId, home.standby?.nodeId].includes(node.id);
    const known = isMember ? [...left, ...pairedIds(home)] : left;
    return imagesOn(node)
      .filter((copy) => copy.name === name && !known.includes(copy.copyId))
      .map((copy) => ({
        node,
        copyId: copy.copyId,
        pairId: 'pairId' in copy ? copy.pairId : undefined,
      }));
  });
}

/** True when a task would start on an empty volume, although an image has the data. */
export function isOnlyInImages(view: StoreView, row: VolumeRow): boolean {
  const node = homeNode(view, row);
  if (row.home.standby !== undefined || !isReporting(node)) return false;
  return copyOn(node, row.id) === undefined && strayImages(view, row.id).length > 0;
}

/**
 * The nodes with an image of a pair that the row of a plain volume never knew. The pair's age proves
 * nothing, because a rejoin, a move and a restore all give old data a new home.
 */
export function nodesOfLaterPair(view: StoreView, { id, home }: VolumeRow): readonly NodeRow[] {
  if (home.standby !== undefined) return [];
  const strays = strayImages(view, id);
  const left = [...home.staleCopyIds, ...home.givenUpCopyIds];
  // `newPair` ends the id of the first home's copy with `a`. Had that conversion been committed, the home's plain copy would be gone.
  const isSuperseded = (pairId: string): boolean =>
    left.some((one) => one.startsWith(pairId)) ||
    strays.some(({ node, copyId }) => node.id === home.nodeId && copyId === `${pairId}a`);
  const later = strays.filter(({ pairId }) => pairId === undefined || !isSuperseded(pairId));
  return [...new Set(later.map(({ node }) => node))];
}

/** `VolumeHome.givenUpCopyIds` for a volume that continues without its pair and its stray images. */
export function allGivenUp(view: StoreView, name: string): string[] {
  const home = volumeRow(view, name)?.home;
  const strays = strayImages(view, name).map(({ copyId }) => copyId);
  return [...(home ? [...home.givenUpCopyIds, ...pairedIds(home)] : []), ...strays].slice(
    -givenUpMax,
  );
}

export function pairedIds({ standby }: VolumeHome): readonly string[] {
  return standby === undefined ? [] : [standby.homeCopyId, standby.standbyCopyId];
}

/** The disk images that the node has reported, in use or not. */
export function imagesOn(node: NodeRow): readonly (KeptCopy | PairReport)[] {
  const { kept = [], pairs = [] } = node.status.description?.standby ?? {};
  return [...kept.filter(({ isImage }) => isImage), ...pairs];
}
