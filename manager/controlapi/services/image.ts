import { canonicalTag, digestOf } from '../../../common/pure/image-reference.ts';
import { Table, type ImageVersion } from '../../../proto/gen/objects.ts';
import { newPlacement, newPlatform, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { tagKey } from '../../store/tables/pushed-images.ts';
import type { StoreView } from '../../store/view.ts';

export function isPushed(spec: ServiceSpec): boolean {
  return spec.task?.container?.pushedImage === true;
}

/** The pushed version that a reference means: the one with its digest as id, or else the newest of its tag. */
export function pushedVersion(view: StoreView, image: string): ImageVersion | undefined {
  const [row] = view.rowsBy(Table.pushedImages, tagKey(canonicalTag(image)));
  const digest = digestOf(image);
  if (digest === '') return row?.spec.versions[0];
  // With the containerd image store, an id is also a registry's digest. Only the pushed name selects the pushed image.
  return row?.spec.versions.find(({ imageId }) => imageId === digest);
}

/** Pins a spec that names a pushed tag to the image's id and platform. */
export function withPushedImage(view: StoreView, spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  const given = task?.container;
  if (task === undefined || given === undefined) return spec;
  const version = pushedVersion(view, given.image);
  if (version === undefined) {
    if (!given.pushedImage) return spec;
    return { ...spec, task: { ...task, container: { ...given, pushedImage: false } } };
  }
  const image = `${canonicalTag(given.image)}@${version.imageId}`;
  const { os = '', architecture = '' } = version.platform ?? {};
  // A 32-bit ARM node reports a variant such as `armv7l`, so the Docker client leaves this architecture out too.
  const platforms = [newPlatform({ os, architecture: architecture === 'arm' ? '' : architecture })];
  const placement = newPlacement({ ...task.placement, platforms });
  const container = { ...given, image, pushedImage: true };
  return { ...spec, task: { ...task, placement, container } };
}
