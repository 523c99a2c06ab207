import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { newDropImageRequest } from '../../../proto/gen/images.ts';
import { Table, type ImageVersion } from '../../../proto/gen/objects.ts';
import { nodeImagesClient } from '../../../proto/rpc/images.ts';
import type { Write } from '../../leader/leader-writer.ts';
import { versionsWithId } from '../../backups/cluster/rules/contents.ts';
import { imageUsers } from '../../images/pushed/rules/image-users.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { obstacleOf } from '../../images/pushed/image-copies.ts';
import { removeImageChange, rewrite } from '../../images/pushed/pushed-image.ts';
import type { RemovalParts } from './expire-volume.ts';

/** Removes the images that were pushed for a stack, except those that a service runs or can roll back to. */
export async function expireImages(
  { proposer, writer, channelTo, signal }: RemovalParts,
  stack: string,
): Promise<void> {
  for (const { id, spec } of proposer.view.rows(Table.pushedImages)) {
    const own = spec.versions.filter((version) => version.stack === stack);
    if (own.length === 0) continue;
    await writer.write((view) => withoutVersions(view, id, stack), signal);
    const { view } = proposer;
    const unused = own.filter(({ imageId }) => versionsWithId(view, imageId).length === 0);
    const dropOn = async (node: NodeRow): Promise<void> => {
      const client = nodeImagesClient(channelTo(node.id));
      for (const { imageId } of unused)
        await client.dropImage(newDropImageRequest({ imageId }), { signal });
    };
    const nodes = view.nodes().filter((node) => obstacleOf(node) === '');
    await Promise.allSettled(nodes.map(dropOn));
  }
}

function withoutVersions(view: StoreView, id: string, stack: string): Write | undefined {
  const row = view.row(Table.pushedImages, id);
  if (row === undefined) return undefined;
  const { tag, versions } = row.spec;
  const users = imageUsers(view);
  const stays = (one: ImageVersion): boolean =>
    one.stack !== stack || users.has(`${tag}@${one.imageId}`);
  if (versions.every(stays)) return undefined;
  const change = rewrite(row, versions.filter(stays));
  if (versions.some(stays)) return { ...change, reason: reasonAs('previewImage', stack, tag) };
  return { ...removeImageChange(view, tag), reads: change.reads };
}
