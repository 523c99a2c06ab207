import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { Table, type ImageVersion } from '../../../proto/gen/objects.ts';
import type { Write } from '../../leader/leader-writer.ts';
import { imageUsers } from '../../images/pushed/rules/image-users.ts';
import type { StoreView } from '../../store/view.ts';
import { removeImageChange, rewrite } from '../../images/pushed/pushed-image.ts';
import type { RemovalParts } from './expire-volume.ts';
import { dropUnused } from '../../images/pushed/image-copies.ts';

/** Removes the images that were pushed for a stack, except those that a service runs or can roll back to. */
export async function expireImages(
  { proposer, writer, channelTo, signal }: RemovalParts,
  stack: string,
): Promise<void> {
  for (const { id, spec } of proposer.view.rows(Table.pushedImages)) {
    const own = spec.versions.filter((version) => version.stack === stack);
    if (own.length === 0) continue;
    await writer.write((view) => withoutVersions(view, id, stack), signal);
    const ids = own.map(({ imageId }) => imageId);
    await dropUnused({ view: proposer.view, channelTo, signal }, ids);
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
