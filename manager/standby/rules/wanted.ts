// What the label `shoal.standby` asks for, and which volumes must share a standby.
import { standbyLabel } from '../../../common/pure/labels/labels.ts';
import { StandbyPhase, Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { mountsKey } from '../../store/buckets.ts';
import type { StoreView } from '../../store/view.ts';
import { transientHold } from '../../volumes/rules/holds.ts';
import type { VolumeHold } from '../../volumes/rules/volume-hold.ts';
import {
  isBound,
  mainSlotOf,
  needsHome,
  usesOfNextTask,
  type VolumeUse,
} from '../../volumes/rules/mounts.ts';
import { isHostPath } from '../../volumes/rules/policy.ts';
import { imageVolumesOf } from '../../volumes/rules/slots.ts';
import { slotsBoundTo, volumeRow } from '../../volumes/rules/users.ts';

/** Bytes by the name of the volume. */
export type Sizes = ReadonlyMap<string, number>;

/** Why a service would not follow a failover. */
type Gap = Pick<VolumeHold, 'reason' | 'remedy'>;

export function gapText({ reason, remedy }: Gap): string {
  return `${reason}: ${remedy}`;
}

/** The largest size that the specs' labels give each volume. */
export function sizesIn(specs: readonly (ServiceSpec | undefined)[]): Sizes {
  const sizes = new Map<string, number>();
  for (const spec of specs)
    for (const [name, bytes] of spec?.volumes?.standbys ?? [])
      sizes.set(name, Math.max(Number(bytes), sizes.get(name) ?? 0));
  return sizes;
}

/** The sizes that the current specs of all services ask for. */
export function wantedSizes(view: StoreView): Sizes {
  return sizesIn(view.rowsBy(Table.services, mountsKey).map(({ current }) => current.spec));
}

/** The size of the volume's pair, or 0 if it has none. */
export function reservedBytes(view: StoreView, name: string): number {
  return volumeRow(view, name)?.home.standby?.sizeBytes ?? 0;
}

/** What the main slot of a spec mounts. */
export function mainUses(view: StoreView, spec: ServiceSpec): readonly VolumeUse[] {
  return usesOfNextTask(view, { serviceId: 'ID', spec, slot: mainSlotOf(view, spec) });
}

/** The names among `uses` that tie a task to one node. */
export function anchorsOf(view: StoreView, uses: readonly VolumeUse[]): readonly string[] {
  return uses
    .filter((use) => needsHome(use) || (isBound(use) && volumeRow(view, use.name) !== undefined))
    .map(({ name }) => name);
}

/** The volumes that services tie to `names`, these included, whether or not they have a home yet. */
export function tiedNames(view: StoreView, names: readonly string[]): readonly string[] {
  const tied = new Set(names);
  for (const name of tied)
    for (const { uses } of slotsBoundTo(view, name))
      for (const other of anchorsOf(view, uses)) tied.add(other);
  return [...tied].toSorted();
}

/** Says for each of a service's mounts why it would not follow a failover, with the remedy. */
export function standbyGaps(view: StoreView, spec: ServiceSpec, wanted: Sizes): readonly Gap[] {
  const has = (name: string): boolean => wanted.has(name) || reservedBytes(view, name) > 0;
  const uses = mainUses(view, spec);
  const covered = uses.filter(({ name }) => has(name));
  if (covered.length === 0) return [];
  const apart = covered.filter((use) => !isBound(use));
  if (apart.length > 0) return apart.map(({ name }) => perNodeGap(spec, name));
  return anchorsOf(view, uses)
    .filter((name) => !has(name))
    .map((name) => volumeGap(view, spec, name));
}

export function perNodeGap({ name: service, mode }: ServiceSpec, name: string): Gap {
  const remedy = mode?.mode?.kind.startsWith('global')
    ? 'make the service replicated instead of global'
    : 'set its label shoal.volumes to exclusive or shared';
  const reason = `service ${service} uses a separate volume ${name} on each node, which rules out a standby`;
  return { reason, remedy };
}

export function volumeGap(view: StoreView, spec: ServiceSpec, name: string): Gap {
  const start = `service ${spec.name} could not fail over, because`;
  if (isHostPath(name))
    return {
      reason: `${start} the host path ${name} can have no standby`,
      remedy: 'put those files into a volume or a config',
    };
  const declared = imageVolumesOf(view, spec).find((one) => one.name === name);
  if (declared !== undefined)
    return {
      reason: `${start} ${declared.target}, a VOLUME of its image, has no standby`,
      remedy: `mount a volume with the label ${standbyLabel} there, declare the path disposable in x-shoal.mounts, or name ${name} in "shoal volume standby add"`,
    };
  const mount = spec.task?.container?.mounts.find(({ source }) => source === name);
  const isShipped = spec.task?.container?.trees.some(({ target }) => target === mount?.target);
  if (isShipped === true)
    return {
      reason: `${start} its writable copy of the project's files at ${mount?.target} has no standby`,
      remedy: 'mount them read-only (:ro)',
    };
  return {
    reason: `${start} its volume ${name}${mount ? ` at ${mount.target}` : ''} has no standby`,
    remedy: `use a named volume with the label ${standbyLabel} there, or name it in "shoal volume standby add"`,
  };
}

/** Keeps the first task of a new volume waiting for the pair, which spares it a conversion. */
export function firstPairHold(view: StoreView, use: VolumeUse): VolumeHold | undefined {
  const home = volumeRow(view, use.name)?.home;
  if (!isBound(use) || home?.established === true) return undefined;
  if (home?.standby?.phase === StandbyPhase.standbyFilling)
    return transientHold(use.name, 'is being created with its standby');
  const isNew =
    home === undefined ? needsHome(use) : home.standby === undefined && home.generation === 1;
  return isNew && wantedSizes(view).has(use.name)
    ? transientHold(use.name, 'waits for its standby ("shoal status" names any obstacle)')
    : undefined;
}
