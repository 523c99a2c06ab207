import { canonicalTag, digestOf } from '../../../common/pure/image-reference.ts';
import { Table, type ImageVersion } from '../../../proto/gen/objects.ts';
import { newPlacement, newPlatform, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { keptSpecs } from '../../releases/stack.ts';
import { imageIdKey, tagKey } from '../../store/tables/pushed-images.ts';
import { isTerminal } from '../../store/task-state.ts';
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

/** The versions with this id, one for each tag that has it. */
export function versionsWithId(view: StoreView, id: string): readonly ImageVersion[] {
  return view
    .rowsBy(Table.pushedImages, imageIdKey(id))
    .flatMap(({ spec }) => spec.versions.filter(({ imageId }) => imageId === id));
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

/** The names of the services that run a pushed image or can roll back to it, by `name:tag@id`. */
export function imageUsers(view: StoreView): ReadonlyMap<string, readonly string[]> {
  const users = new Map<string, string[]>();
  for (const { id, current, previous } of view.services()) {
    // After two stalled updates, tasks still run a revision that is older than both.
    const live = view.tasksOfService(id).filter((task) => !isTerminal(task));
    const revisions = new Set([current, previous, ...live.map(({ revision }) => revision)]);
    const images = [...revisions].flatMap((revision) => {
      const container = revision?.spec.task?.container;
      return container?.pushedImage === true ? [container.image] : [];
    });
    for (const image of new Set(images))
      users.set(image, [...(users.get(image) ?? []), current.spec.name]);
  }
  for (const { name, task } of keptSpecs(view)) {
    const { image = '', pushedImage = false } = task?.container ?? {};
    if (pushedImage) users.set(image, [...new Set(users.get(image)).add(name)]);
  }
  return users;
}
