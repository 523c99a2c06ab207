import { shellQuote } from '../../../../common/pure/shell-quote.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';
import type { StoreView } from '../../../store/view.ts';
import { isDown, nodeName } from '../copies.ts';
import { survivorOf } from './lost.ts';
import { strayImages } from './stray.ts';

/** True if a node that is not down has an image of the volume, which may be newer than any snapshot. */
export function hasSurvivingImage(view: StoreView, row: VolumeRow): boolean {
  const strays = strayImages(view, row.id);
  return survivorOf(view, row) !== undefined || strays.some(({ node }) => !isDown(node));
}

/** The hold of a volume that has stray images, and no other data. */
export function strayHold(
  view: StoreView,
  { id: volume }: VolumeRow,
): Record<'volume' | 'reason' | 'remedy', string> & { readonly kind: 'needs-adoption' } {
  const nodes = [
    ...new Set(strayImages(view, volume).map(({ node }) => nodeName(node))),
  ].toSorted();
  const name = shellQuote(volume);
  return {
    volume,
    kind: 'needs-adoption',
    reason: `volume ${volume} has its data on ${nodes.join(', ')}, in a standby that the cluster's state does not know`,
    remedy: `use it with "shoal volume adopt ${name} ${nodes[0] ?? 'NODE'}", or give it up with "shoal volume recover ${name} --to NODE --from backup|empty"`,
  };
}
