import { limits } from '../../../common/pure/limits.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { nodeName, nodeRef, nodeRefOf } from '../../specs/nodes/names.ts';
import { clusterRestore } from '../../store/cluster-restore.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { homeName } from '../../volumes/rules/copies.ts';
import { isHostPath } from '../../volumes/rules/policy.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import type { VolumeHold } from '../../volumes/rules/volume-hold.ts';
import { survivorOf } from './lost.ts';
import { nodesOfLaterPair, strayImages } from './stray.ts';
import { nodeIs } from '../../store/node-status.ts';
import { recoverCommands } from '../../volumes/rules/remedies.ts';

type AdoptionHold = Record<'volume' | 'reason' | 'remedy', string> & {
  readonly kind: 'needs-adoption';
};

/** True if a node that is not given up has an image of the volume, which may be newer than any snapshot. */
export function hasSurvivingImage(view: StoreView, row: VolumeRow): boolean {
  const strays = strayImages(view, row.id);
  return survivorOf(view, row) !== undefined || strays.some(({ node }) => !nodeIs(node, 'down'));
}

/** The hold of a plain volume that a pair has probably replaced since the state was saved. */
export function laterPairHold(view: StoreView, row: VolumeRow): AdoptionHold | undefined {
  const nodes = nodesOfLaterPair(view, row)
    .map((node) => nodeRef(view, node))
    .toSorted();
  if (nodes.length === 0) return undefined;
  const home = nodeRefOf(view, row.home.nodeId);
  const adopt = `shoal volume adopt ${shellQuote(row.id)}`;
  return {
    volume: row.id,
    kind: 'needs-adoption',
    reason: `volume ${row.id} is on ${homeName(view, row)}, but may have newer data on ${nodes.join(', ')}, in a standby that the cluster's state does not know`,
    remedy: `use that data with "${adopt} ${nodes.find((one) => one !== home) ?? 'NODE'}", or give it up with "${adopt} ${home}"`,
  };
}

/** The hold of a plain or new volume while a restored cluster awaits workers that could have a pair of it. */
export function unreportedPairHold(view: StoreView, volume: string): VolumeHold | undefined {
  if (isHostPath(volume) || volumeRow(view, volume)?.home.standby !== undefined) return undefined;
  const isReplaced = (nodeId: string): boolean =>
    clusterRestore(view)?.formerNodes.some((one) => one.id === nodeId && one.successorId !== '') ===
    true;
  const nodes = view
    .nodes()
    .filter((node) => nodeIs(node, 'restored') && !isReplaced(node.id))
    .filter(({ status }) => status.description?.standby?.error === '')
    .map((node) => nodeName(node))
    .toSorted()
    .join(', ');
  if (nodes === '') return undefined;
  return {
    volume,
    kind: 'waiting',
    reason: `volume ${volume} may have got a standby on ${nodes} after the cluster's backup`,
    remedy: `wait up to ${limits.restoreGraceMs / 60_000} minutes for ${nodes} to connect, or remove a node that is lost with "shoal node rm --force NODE"`,
  };
}

/** The hold of a volume that has stray images, and no other data. */
export function strayHold(view: StoreView, row: VolumeRow): AdoptionHold {
  const { id: volume } = row;
  const nodes = [
    ...new Set(strayImages(view, volume).map(({ node }) => nodeRef(view, node))),
  ].toSorted();
  return {
    volume,
    kind: 'needs-adoption',
    reason: `volume ${volume} has its data on ${nodes.join(', ')}, in a standby that the cluster's state does not know`,
    remedy: `use it with "shoal volume adopt ${shellQuote(volume)} ${nodes[0] ?? 'NODE'}", or give it up with ${recoverCommands(view, row)}`,
  };
}
