import { shellQuote } from '../../../../common/pure/shell-quote.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';
import type { StoreView } from '../../../store/view.ts';
import { homeName, isDown, nodeName } from '../copies.ts';
import { survivorOf } from './lost.ts';
import { nodesOfLaterPair, strayImages } from './stray.ts';

type AdoptionHold = Record<'volume' | 'reason' | 'remedy', string> & {
  readonly kind: 'needs-adoption';
};

/** True if a node that is not down has an image of the volume, which may be newer than any snapshot. */
export function hasSurvivingImage(view: StoreView, row: VolumeRow): boolean {
  const strays = strayImages(view, row.id);
  return survivorOf(view, row) !== undefined || strays.some(({ node }) => !isDown(node));
}

/** The hold of a plain volume that a pair has probably replaced since the state was saved. */
export function laterPairHold(view: StoreView, row: VolumeRow): AdoptionHold | undefined {
  const nodes = nodesOfLaterPair(view, row)
    .map((node) => nodeName(node))
    .toSorted();
  if (nodes.length === 0) return undefined;
  const [home, adopt] = [homeName(view, row), `shoal volume adopt ${shellQuote(row.id)}`];
  return {
    volume: row.id,
    kind: 'needs-adoption',
    reason: `volume ${row.id} is on ${home}, but may have newer data on ${nodes.join(', ')}, in a standby that the cluster's state does not know`,
    remedy: `use that data with "${adopt} ${nodes.find((one) => one !== home) ?? 'NODE'}", or give it up with "${adopt} ${home}"`,
  };
}

/** The hold of a volume that has stray images, and no other data. */
export function strayHold(view: StoreView, { id: volume }: VolumeRow): AdoptionHold {
  const nodes = [
    ...new Set(strayImages(view, volume).map(({ node }) => nodeName(node))),
  ].toSorted();
  return {
    volume,
    kind: 'needs-adoption',
    reason: `volume ${volume} has its data on ${nodes.join(', ')}, in a standby that the cluster's state does not know`,
    remedy: `use it with "shoal volume adopt ${shellQuote(volume)} ${nodes[0] ?? 'NODE'}", or give it up with "shoal volume recover ${shellQuote(volume)} --to NODE --from backup|empty"`,
  };
}
