import { asId } from '../../../common/pure/ids.ts';
import { canonicalTag, digestOf } from '../../../common/pure/images/image-reference.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { clusterRestore } from '../../store/cluster-restore.ts';
import { imageIdKey } from '../../store/tables/pushed-images.ts';
import type { StoreView } from '../../store/view.ts';

/** True if the restore of the cluster has left a file tree or an image missing. */
export function hasRestoreGaps(view: StoreView): boolean {
  return (clusterRestore(view)?.gaps.length ?? 0) > 0;
}

/** The tag of the spec's pushed image, if the restore could not bring it back. Its tasks wait, because failures would use up their restarts. */
export function lostImage(view: StoreView, { task }: ServiceSpec): string | undefined {
  if (task?.container?.pushedImage !== true || !hasRestoreGaps(view)) return undefined;
  const imageId = digestOf(task.container.image);
  const isHeld = view
    .rowsBy(Table.pushedImages, imageIdKey(imageId))
    .flatMap(({ spec }) => spec.versions)
    .some(
      (one) => one.imageId === imageId && one.holders.some((id) => view.node(asId<'node'>(id))),
    );
  return isHeld ? undefined : canonicalTag(task.container.image);
}
