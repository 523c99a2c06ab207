// The record of a stack's data: which service has or had which data at which path. The volume's row says where that data is.
import { containerPathOf } from '../../../../common/pure/volumes/image-volumes.ts';
import { labelWord, VerbLabel, VolumeLabel } from '../../../../common/pure/labels/labels.ts';
import {
  encodeDataMount,
  newDataMount,
  newStackData,
  Table,
  type DataMount,
  type ImagePaths,
} from '../../../../proto/gen/objects.ts';
import { MountType, type Mount, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import { stackKey, type StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { copiesOf } from '../../../volumes/rules/copies.ts';
import { mainSlotOf, mountPointsOf } from '../../../volumes/rules/mounts.ts';
import { isAtOrBelow, seenDatabases } from '../../../volumes/rules/databases/seen-databases.ts';
import { imageVolumesOf } from '../../../volumes/rules/slots.ts';
import { volumeRow } from '../../../volumes/rules/users.ts';
import { givenToStack } from '../../variables/rules/given-variables.ts';
import { overlaps } from './host-paths.ts';
import {
  allReleases,
  currentRelease,
  isMember,
  keptReleases,
  partsOf,
  servicesOfStack,
} from '../../rules/stack.ts';
import { pinnedImage } from '../../../images/rules/image-pin.ts';
import { pgdataIn } from '../../../../common/pure/volumes/databases.ts';
import { compareText } from '../../../../common/pure/text/text.ts';
import { versionOfTag, stepBetween } from '../../../../common/pure/volumes/database-versions.ts';

export function mountsOf(spec: ServiceSpec | undefined): readonly Mount[] {
  return spec?.task?.container?.mounts ?? [];
}

export function writtenBy(spec: ServiceSpec | undefined): readonly Mount[] {
  return mountsOf(spec).filter(({ type, readOnly }) => type !== MountType.tmpfs && !readOnly);
}

/** True for a named volume, and for a host path that has a home. Other host paths may be the system's. */
export function isData(spec: ServiceSpec, { type, source }: Mount): boolean {
  if (type !== MountType.bind) return type === MountType.volume && source !== '';
  const paths = spec.labels.get(VolumeLabel.paths)?.split(',') ?? [];
  return paths.some((path) => overlaps(path.trim(), source));
}

export function placeOf({ source, volumeSubpath }: Mount): string {
  return [source || 'an anonymous volume', volumeSubpath].filter(Boolean).join('/');
}

/** What the first replica of a service writes to. */
export function dataOfSpec(view: StoreView, spec: ServiceSpec): readonly DataMount[] {
  const { image = '', env } = spec.task?.container ?? {};
  const isPinned = labelWord(spec.labels, VerbLabel.pull) !== 'true';
  const images = { image, pinnedImage: isPinned ? pinnedImage(view, spec) : '' };
  const user = { service: spec.name, ...images, pgdata: pgdataIn(env) };
  const own = writtenBy(spec).map((mount) => {
    const target = containerPathOf(mount.target);
    const points = mountPointsOf(view, { serviceId: '', spec, slot: mainSlotOf(view, spec) });
    const name = points.find(({ path }) => path === target)?.name ?? mount.source;
    const volume = isData(spec, mount) ? name : '';
    return newDataMount({ ...user, target, place: placeOf(mount), volume });
  });
  const ofImage = imageVolumesOf(view, spec).map(({ target, name }) =>
    newDataMount({ ...user, target, place: name, volume: name, isOfImage: true }),
  );
  const seen = seenDatabases(view, view.claimOwner('service-name', spec.name.toLowerCase()) ?? '');
  return [...own, ...ofImage].map((mount) => {
    const found = seen.find(({ path, isServer }) => isServer && isAtOrBelow(path, mount.target));
    return { ...mount, server: found?.database ?? '' };
  });
}

/** The data of a stack's services, and what its former services have left. */
export function dataRecord(view: StoreView, name: string): readonly DataMount[] {
  const stack = view.row(Table.stacks, name);
  const specs = servicesOfStack(view, name).map(({ current }) => current.spec);
  const stored = stack?.memory.data?.mounts ?? (stack ? reconstruct(view, stack) : []);
  const unswapped = unswappedVolumes(stack);
  const left = stored.filter(
    ({ service, volume }) => !specs.some((spec) => spec.name === service) && isStored(view, volume),
  );
  const live = specs
    .toSorted((one, other) => compareText(one.name, other.name))
    .flatMap((spec) => dataOfSpec(view, spec));
  const isBehind = ({ volume }: DataMount): boolean => unswapped.includes(volume);
  const withData = [
    ...live.filter((one) => one.volume !== '' && !isBehind(one)),
    ...stored.filter((one) => isBehind(one) && !left.includes(one)),
  ];
  if (currentRelease(stack)) return [...withData, ...left];
  // An older version has not read the data unless its release succeeds.
  const images = knownImages(view, name);
  const withFiles = (one: DataMount): DataMount => {
    const { image = '', pinnedImage = '' } =
      stored.find(({ place, target }) => place === one.place && target === one.target) ?? {};
    const step =
      image !== one.image && stepBetween(versionOf(images, image), versionOf(images, one.image));
    return typeof step === 'object' && step.kind === 'downgrade'
      ? { ...one, image, pinnedImage }
      : one;
  };
  return [...withData.map(withFiles), ...left];
}

/** The volumes whose service already has a version that their files lack. The stack's removal can leave them so. */
function unswappedVolumes(stack: StackRow | undefined): readonly string[] {
  const last = allReleases(stack?.releases).at(-1);
  const isOpen = last !== undefined && (last.endedAtMs === 0 || last.failure?.isRemoval === true);
  return isOpen ? last.upgrades.flatMap((one) => (one.swappedAtMs === 0 ? one.volume : [])) : [];
}

/** The records of all other stacks, from which a volume may come. */
export function foreignRecords(view: StoreView, stack: string): readonly DataMount[] {
  const others = view.rows(Table.stacks).filter(({ id }) => id !== stack);
  return others.flatMap(({ memory }) => memory.data?.mounts ?? []);
}

/** An image's own word goes before that of its tag. */
export function versionOf(images: ReadonlyMap<string, ImagePaths>, image: string): string {
  return images.get(image)?.database || versionOfTag(image);
}

export function isStored(view: StoreView, volume: string): boolean {
  return volumeRow(view, volume) !== undefined || copiesOf(view, volume).length > 0;
}

/** A stack from before the record has its kept releases and its slots. */
function reconstruct(view: StoreView, { id, releases }: StackRow): readonly DataMount[] {
  const specs = new Map(
    keptReleases(releases)
      .flatMap((release) => partsOf(view, release).filter(isMember))
      .flatMap(({ spec: { service } }) => (service ? [[service.name, service] as const] : [])),
  );
  const ofSlots = view
    .rowsBy(Table.slots, stackKey(id))
    .filter(({ identity }) => identity.slot === 1 && !specs.has(identity.service))
    .flatMap(({ identity: { service, volumes } }) =>
      volumes
        .filter(({ isDeclared }) => isDeclared)
        .map(({ target, name }) =>
          newDataMount({ service, target, place: name, volume: name, isOfImage: true }),
        ),
    );
  return [...specs.values().flatMap((spec) => dataOfSpec(view, spec)), ...ofSlots];
}

/** The record to store now. It is the stored object itself if nothing has changed. */
export function currentData(view: StoreView, stack: StackRow): StackRow['memory']['data'] {
  const { data } = stack.memory;
  const mounts = dataRecord(view, stack.id);
  const next = newStackData({ ...data, mounts, variables: givenToStack(view, stack, mounts) });
  return keyOf(next) === keyOf(data) ? data : next;
}

/** The order of the mounts counts, because it says which data was used last. */
function keyOf({ mounts, variables } = newStackData()): string {
  const given = variables.map(({ name, file }) => `${name}=${file}`).toSorted();
  return [...mounts.map((one) => encodeDataMount(one).join()), ...given].join(' ');
}

/** The paths that each image declares as a `VOLUME`, as far as the stack's releases have learned them. */
export function knownImages(view: StoreView, stack: string): ReadonlyMap<string, ImagePaths> {
  const images = view.row(Table.stacks, stack)?.memory.data?.images ?? [];
  return new Map(images.map((one) => [one.image, one]));
}

/** The entries of a service, or else those of the volumes that it takes over. */
export function entriesFor(record: readonly DataMount[], spec: ServiceSpec): readonly DataMount[] {
  const own = record.filter(({ service }) => service === spec.name);
  const isTaken = ({ place, target }: DataMount): boolean =>
    writtenBy(spec).some((one) => placeOf(one) === place && containerPathOf(one.target) === target);
  return own.length > 0 ? own : record.filter(isTaken);
}
