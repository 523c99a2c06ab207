// Decides which nodes keep the archive of each pushed image that a service or a kept release needs.
import type { NodeId } from '../../../common/pure/ids.ts';
import { digestOf } from '../../../common/pure/images/image-reference.ts';
import { newImageToArchive, newKeepImagesRequest } from '../../../proto/gen/images.ts';
import type {
  ImageInventory,
  ImageToArchive,
  KeepImagesRequest,
} from '../../../proto/gen/images.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { firstArchiver } from './rules/archive-needs.ts';
import { versionsWithId } from '../../backups/cluster/rules/contents.ts';
import { imageUsers, nodesRunning } from './rules/image-users.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { holdersOf } from './pushed-image.ts';

/** Archives of one image. Two outlast the loss of any node. */
const archiveCount = 2;

export interface NodeInventory extends ImageInventory {
  readonly node: NodeRow;
}

/** Returns the request for each node that has sent its inventory, by node id. A node loses an archive only if two others have it. */
export function planArchives(
  view: StoreView,
  inventories: readonly NodeInventory[],
): ReadonlyMap<NodeId, KeepImagesRequest> {
  const needed = new Map([...imageUsers(view).keys()].map((image) => [digestOf(image), image]));
  const assigned = new Map(inventories.map(({ node }) => [node.id, [] as ImageToArchive[]]));
  for (const [imageId, image] of needed) {
    const [version] = versionsWithId(view, imageId);
    if (version === undefined) continue;
    const ranked = candidates(view, inventories, imageId).toSorted(byFitness(view, imageId));
    for (const { node } of ranked.slice(0, archiveCount))
      assigned.get(node.id)?.push(newImageToArchive({ image, sizeBytes: version.sizeBytes }));
  }
  const versions = view.rows(Table.pushedImages).flatMap(({ spec }) => spec.versions);
  const requestOf = ({ node, held }: NodeInventory): KeepImagesRequest => {
    const has = new Set(held);
    const misrecorded = versions
      .filter(({ imageId, holders }) => holders.includes(node.id) !== has.has(imageId))
      .map(({ imageId }) => imageId);
    return newKeepImagesRequest({
      archives: assigned.get(node.id) ?? [],
      needed: held.filter((imageId) => needed.has(imageId)),
      misrecorded: [...new Set(misrecorded)],
    });
  };
  return new Map(inventories.map((one) => [one.node.id, requestOf(one)]));
}

/** While no node can send the image, only one that runs it can archive it: a prune may have removed just the keeper tag. */
function candidates(
  view: StoreView,
  inventories: readonly NodeInventory[],
  imageId: string,
): readonly NodeInventory[] {
  if (holdersOf(view, imageId).some(({ down }) => !down)) return inventories;
  const running = nodesRunning(view, imageId);
  return inventories.filter(({ node, held }) => running.has(node.id) || held.includes(imageId));
}

/** Archives gather on the same nodes, where they share layers. */
function byFitness(
  view: StoreView,
  imageId: string,
): (left: NodeInventory, right: NodeInventory) => number {
  const first = firstArchiver(view, imageId);
  const drawbacks = ({ node, held, archived, failed }: NodeInventory): readonly number[] => [
    Number(!archived.includes(imageId)),
    Number(failed.includes(imageId)),
    Number(node.status.description?.diskNearlyFull === true),
    Number(node.spec.availability === NodeAvailability.drain),
    Number(node.id !== first?.id),
    Number(!held.includes(imageId)),
    -archived.length,
  ];
  return (left, right) => {
    const others = drawbacks(right);
    const differences = drawbacks(left).map((value, index) => value - (others[index] ?? 0));
    return differences.find((one) => one !== 0) ?? compareText(left.node.id, right.node.id);
  };
}
