import { isShoalError } from '../../../common/pure/errors.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { SpecTemplates } from '../../../common/pure/template/spec-templates.ts';
import { type ImageVolume, Table } from '../../../proto/gen/objects.ts';
import { MountType, VolumePolicy, type Mount, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { shownSlot } from '../../specs/services/job.ts';
import { isJobSpec } from '../../store/job.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { borrowedMounts, borrowsVolumes } from './borrowed.ts';
import { copiesOf } from './copies.ts';
import { cleanPath, homedPaths, labelledPolicy, policyOf } from './policy.ts';
import { firstKeptSlot, hasImageVolumes, imageVolumesOfSlot, imageVolumesOfTask } from './slots.ts';

/** A mount of a local volume, or of a host path that `shoal.volumes.paths` names. */
export interface LocalMount {
  /** The volume's name with its templates expanded, or the host path. */
  readonly name: string;
  readonly isReadOnly: boolean;
  /** True when the name contains the slot, so that each slot has its own volume. */
  readonly isOfSlot: boolean;
}

/** A local mount, and how it binds a task to the volume's home. */
export interface VolumeUse extends LocalMount {
  /**
   * - `exclusive`, `shared`: the task runs at the home, and creates it if there is none.
   * - `follows`: the task runs at the home if there is one.
   * - `per-node`: the task uses the copy of whichever node it runs on.
   */
  readonly bond: 'exclusive' | 'shared' | 'follows' | 'per-node';
}

const none: readonly VolumeUse[] = [];

/** The spec and slot whose mounts are listed. */
interface MountScope {
  readonly serviceId: string;
  readonly spec: ServiceSpec;
  /** The slot as templates see it. */
  readonly slot: number;
}

/**
 * Lists the local mounts of a slot, each name once. A volume whose name depends on the node or on
 * the task's id is left out, because no later task is meant to find it on another node.
 */
function localMounts(scope: MountScope, paths: readonly string[]): readonly LocalMount[] {
  const found = new Map<string, LocalMount>();
  for (const mount of scope.spec.task?.container?.mounts ?? []) {
    const source = localSource(mount, scope, paths);
    if (source === undefined) continue;
    const { name, isOfSlot } = source;
    const isReadOnly = mount.readOnly && found.get(name)?.isReadOnly !== false;
    found.set(name, { name, isReadOnly, isOfSlot });
  }
  return [...found.values()];
}

function localSource(
  mount: Mount,
  scope: MountScope,
  paths: readonly string[],
): Pick<LocalMount, 'name' | 'isOfSlot'> | undefined {
  const isPath = mount.type === MountType.bind && paths.length > 0;
  const source = isPath || isLocalVolume(mount) ? expandSource(mount.source, scope) : undefined;
  if (source === undefined || !isPath) return source;
  const name = paths.find((path) => isWithin(source.name, path));
  return name === undefined ? undefined : { name, isOfSlot: false };
}

/** Where a container sees a local volume or a host path. */
export interface MountPoint {
  readonly name: string;
  readonly path: string;
  /** The container can write to all of it there. */
  readonly isWhole: boolean;
}

/** Lists the mount points of a slot, those of its image's volumes included. */
export function mountPointsOf(view: StoreView, scope: MountScope): readonly MountPoint[] {
  const { spec, slot } = scope;
  const own = (spec.task?.container?.mounts ?? []).flatMap((mount) => {
    const name = localSource(mount, scope, homedPaths(spec))?.name;
    if (name === undefined) return [];
    const isPart =
      mount.type === MountType.bind ? cleanPath(mount.source) !== name : mount.volumeSubpath !== '';
    return { name, path: containerPathOf(mount.target), isWhole: !isPart && !mount.readOnly };
  });
  const ofImage = imageVolumesOfSlot(view, spec, slot);
  return [...own, ...ofImage.map(({ name, target }) => ({ name, path: target, isWhole: true }))];
}

/** Lists what a task mounts. The mounts come from the task's spec, and the policy from its service's current spec. */
export function usesOfTask(view: StoreView, task: TaskRow): readonly VolumeUse[] {
  const { serviceId, spec } = task.revision;
  const ofImage = withBorrowed(view, spec, imageUses(imageVolumesOfTask(view, task), task.slot));
  if ((spec.task?.container?.mounts.length ?? 0) === 0) return ofImage;
  const own = usesUnder(task, view.service(serviceId)?.current.spec ?? spec);
  return [...withoutDevices(view, own), ...ofImage];
}

/** Lists what a slot's next task mounts under a spec, its image's volumes included. */
export function usesOfNextTask(view: StoreView, scope: MountScope): readonly VolumeUse[] {
  const { spec, slot } = scope;
  const ofImage = withBorrowed(view, spec, imageUses(imageVolumesOfSlot(view, spec, slot), slot));
  return [...withoutDevices(view, usesOfSpec(scope, spec)), ...ofImage];
}

/** Adds the volumes that `volumes_from` brings. Their lender creates their homes. */
function withBorrowed(
  view: StoreView,
  spec: ServiceSpec,
  uses: readonly VolumeUse[],
): readonly VolumeUse[] {
  if (!borrowsVolumes(spec)) return uses;
  const bond = spec.mode?.mode?.kind.startsWith('global') ? 'per-node' : 'follows';
  const borrowed = borrowedMounts(view, spec).flatMap(({ mount, lender }): VolumeUse[] => {
    const name = isLocalVolume(mount)
      ? mount.source
      : homedPaths(lender).find((path) => isWithin(mount.source, path));
    return name === undefined ? [] : [{ name, isReadOnly: mount.readOnly, isOfSlot: false, bond }];
  });
  return [...uses, ...borrowed];
}

/** An image's volume belongs to one slot, whatever the service's policy. */
function imageUses(volumes: readonly ImageVolume[], slot: number): readonly VolumeUse[] {
  if (volumes.length === 0) return none;
  const bond = slot === 0 ? 'per-node' : 'exclusive';
  return volumes.map(({ name }) => ({ name, isReadOnly: false, isOfSlot: true, bond }));
}

/** False when no task of the service is bound to a home. */
export function mayHaveHomes(view: StoreView, spec: ServiceSpec | undefined): boolean {
  return (
    spec !== undefined &&
    (spec.volumes !== undefined || hasImageVolumes(view, spec) || borrowsVolumes(spec))
  );
}

/** True when a slot's old task must have ended before its new one starts. */
export function stopsFirst(view: StoreView, spec: ServiceSpec): boolean {
  const hasDatabase = ({ name, isReadOnly }: LocalMount): boolean =>
    !isReadOnly && copiesOf(view, name).some(({ copy }) => copy.database !== '');
  if (spec.volumes?.isOrderDerived && localMountsOf(spec).some(hasDatabase)) return true;
  return isExclusive(spec) || hasImageVolumes(view, spec);
}

/** The slot that a service runs with one replica. */
export function mainSlotOf(view: StoreView, spec: ServiceSpec): number {
  return firstSlotOf(spec) ?? (firstKeptSlot(view, spec) || spec.volumes?.firstSlot) ?? 1;
}

/** Lists what a task mounts under the policy of `current`. */
export function usesUnder(task: TaskRow, current: ServiceSpec): readonly VolumeUse[] {
  const { serviceId, spec } = task.revision;
  return usesOfSpec({ serviceId, spec, slot: shownSlot(task) }, current);
}

/** Lists the local mounts of a spec's first slot. */
export function localMountsOf(spec: ServiceSpec): readonly LocalMount[] {
  return localMounts({ serviceId: 'ID', spec, slot: 1 }, homedPaths(spec));
}

/** Lists what a slot of the service's current spec mounts. */
export function usesOfSlot({ id, current }: ServiceRow, slot: number): readonly VolumeUse[] {
  return usesOfSpec({ serviceId: id, spec: current.spec, slot }, current.spec);
}

/** The uses that tie the task to a home, if the volume has one. */
export function boundUses(view: StoreView, task: TaskRow): readonly VolumeUse[] {
  if (!mayHaveHomes(view, view.service(task.serviceId)?.current.spec)) return [];
  return usesOfTask(view, task).filter(isBound);
}

export function isBound({ bond }: VolumeUse): boolean {
  return bond !== 'per-node';
}

/** True when a task with this use creates the volume's home if there is none. */
export function needsHome({ bond }: VolumeUse): boolean {
  return bond === 'exclusive' || bond === 'shared';
}

/** The slot that keeps the home of a replicated service that is exclusive by default; otherwise undefined. */
export function firstSlotOf(spec: ServiceSpec): number | undefined {
  const isByDefault = labelledPolicy(spec) === undefined && !isJobSpec(spec);
  const isExclusive = policyOf(spec) === VolumePolicy.volumesExclusive;
  return isByDefault && isExclusive ? spec.volumes?.firstSlot : undefined;
}

/** True when the service's tasks must not overlap within a slot, whatever its update order says. */
export function isExclusive(spec: ServiceSpec): boolean {
  if (policyOf(spec) !== VolumePolicy.volumesExclusive) return false;
  return localMountsOf(spec).some(({ isReadOnly }) => !isReadOnly);
}

/** Lists what the scope mounts, with the policy of `current`. */
export function usesOfSpec(scope: MountScope, current: ServiceSpec): readonly VolumeUse[] {
  return localMounts(scope, homedPaths(current)).map((mount) => ({
    ...mount,
    bond: bondOf(mount, scope.slot, current),
  }));
}

/** Drops the volumes that a person has created with a `device` option, which a mount need not repeat. */
export function withoutDevices(view: StoreView, uses: readonly VolumeUse[]): readonly VolumeUse[] {
  const isDevice = (name: string): boolean =>
    view.row(Table.volumes, name) === undefined &&
    view.nodes().some(({ status }) => status.description?.volumes?.deviceVolumes.includes(name));
  return uses.filter((use) => !needsHome(use) || !isDevice(use.name));
}

function bondOf(mount: LocalMount, slot: number, spec: ServiceSpec): VolumeUse['bond'] {
  const mode = spec.mode?.mode?.kind;
  if (spec.volumes === undefined || mode === 'global' || mode === 'globalJob') return 'per-node';
  if (mount.isReadOnly && labelledPolicy(spec) === undefined) return 'follows';
  const policy = policyOf(spec);
  if (policy === VolumePolicy.volumesPerNode) return 'per-node';
  if (policy === VolumePolicy.volumesShared || mount.isReadOnly) return 'shared';
  return mount.isOfSlot || slot === (firstSlotOf(spec) ?? slot) ? 'exclusive' : 'per-node';
}

function isLocalVolume({ type, source, volumeDriver, volumeDriverOptions }: Mount): boolean {
  const isLocal = volumeDriver === '' || volumeDriver === 'local';
  return (
    type === MountType.volume && source !== '' && isLocal && !volumeDriverOptions.has('device')
  );
}

function isWithin(source: string, path: string): boolean {
  return `${cleanPath(source)}/`.startsWith(`${path}/`);
}

/** Expands a mount's source. Returns undefined if the result depends on the node or the task's id, or is invalid. */
function expandSource(
  source: string,
  { serviceId, spec, slot }: MountScope,
): Pick<LocalMount, 'name' | 'isOfSlot'> | undefined {
  if (!source.includes('{{')) return { name: source, isOfSlot: false };
  const expand = (inSlot: number, id: string): string =>
    new SpecTemplates(
      { taskId: id, slot: inSlot, serviceId, serviceName: spec.name, serviceLabels: spec.labels },
      { nodeId: id, hostname: id, platform: { os: id, architecture: id } },
    ).expand(source, 'mounts');
  try {
    const name = expand(slot, 'a');
    if (name === '' || name !== expand(slot, 'b')) return undefined;
    return { name, isOfSlot: name !== expand(slot + 1, 'a') };
  } catch (error) {
    if (isShoalError(error)) return undefined;
    throw error;
  }
}
