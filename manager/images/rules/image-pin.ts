// A late pin is stored beside the specs that name its tag, and is added to what nodes receive. No spec changes, so no task becomes
// stale, no job runs again, and the pin also holds for the specs that a rollback restores.
import type { Op } from '../../../proto/gen/changeset.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec, TaskSpec } from '../../../proto/gen/specs.ts';
import { deleteOp } from '../../store/ops.ts';
import type { ImagePinRow } from '../../store/tables/image-pins.ts';
import type { StoreView } from '../../store/view.ts';

export function pinKey(
  { name, task }: ServiceSpec,
  image: string = task?.container?.image ?? '',
): string {
  return `${name} ${image}`;
}

export function pinOf(view: StoreView, spec: ServiceSpec): ImagePinRow | undefined {
  return view.row(Table.imagePins, pinKey(spec));
}

/** The reference that nodes get for the service's image, or for a former `image` of it. */
export function pinnedImage(
  view: StoreView,
  spec: ServiceSpec,
  image: string = spec.task?.container?.image ?? '',
): string {
  const digest = view.row(Table.imagePins, pinKey(spec, image))?.spec.digest;
  return digest ? `${image}@${digest}` : image;
}

export function withPin(view: StoreView, spec: ServiceSpec, task: TaskSpec): TaskSpec {
  const image = pinnedImage(view, spec);
  if (task.container === undefined || task.container.image === image) return task;
  return { ...task, container: { ...task.container, image } };
}

/** Drops the old pin of a tag to which a user changes a service, because that asks for the tag's present image. Not for rollbacks. */
export function unpinOps(
  view: StoreView,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
): readonly Op[] {
  const pin = pinOf(view, spec);
  return pin && pin.id !== (before && pinKey(before)) ? [deleteOp(Table.imagePins, pin.id)] : [];
}

/** A forced update pulls a tag without a digest, unless the cluster has pinned it since. */
export function forcedPinWarnings(
  view: StoreView,
  spec: ServiceSpec,
  before: ServiceSpec,
): readonly string[] {
  const isForced = spec.task?.forceUpdate !== before.task?.forceUpdate;
  if (!isForced || pinKey(spec) !== pinKey(before) || !pinOf(view, spec)?.spec.digest) return [];
  return [
    `the tasks keep the pinned image ${pinnedImage(view, spec)}: for the tag's present image, run "shoal deploy --pull", or give its digest`,
  ];
}

/** Says that a spec's image is still unpinned, and why. Undefined for a pinned or a local image. */
export function unpinnedText(view: StoreView, spec: ServiceSpec): string | undefined {
  const obstacle = pinOf(view, spec)?.spec.obstacle;
  if (!obstacle) return undefined;
  return `the image ${spec.task?.container?.image} is not pinned to a digest (${obstacle}), so a new task may run a newer image`;
}
