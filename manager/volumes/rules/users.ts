import { asId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { MountType } from '../../../proto/gen/specs.ts';
import { isEndedOneOff, shownSlot } from '../../specs/services/job.ts';
import { mountSourceKey, mountsKey, templatedSourceKey } from '../../store/buckets.ts';
import { compareIds } from '../../store/order.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isLive, isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { sharingServices } from '../../specs/services/shares.ts';
import { borrowedMounts } from './borrowed.ts';
import { isBound, mainSlotOf, usesOfNextTask, usesOfTask, type VolumeUse } from './mounts.ts';
import { hasImageVolumes, servicesWithImageVolumes, slotOfImageVolume } from './slots.ts';
import { volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';

/** A slot of a service's current spec, with what it mounts. */
export interface SlotUses {
  readonly service: ServiceRow;
  readonly slot: number;
  readonly uses: readonly VolumeUse[];
}

export function volumeRow(view: StoreView, name: string): VolumeRow | undefined {
  return view.row(Table.volumes, name);
}

/** The services whose current spec has a volume or bind mount, or whose image declares a volume. One-offs are left out. */
export function servicesWithMounts(view: StoreView): readonly ServiceRow[] {
  return [
    ...new Set([...view.rowsBy(Table.services, mountsKey), ...servicesWithImageVolumes(view)]),
  ].filter(({ current }) => current.spec.oneOff === undefined);
}

/**
 * Lists the mounts of a service's first slot, which counts even at zero replicas. If a volume's name
 * contains the slot, it lists those of every other slot that has a live task too.
 */
export function slotUsesOf(view: StoreView, service: ServiceRow): readonly SlotUses[] {
  const { spec } = service.current;
  const usesOf = (slot: number): SlotUses => usesIn(view, service, slot);
  const first = usesOf(spec.mode?.mode?.kind === 'replicatedJob' ? 0 : mainSlotOf(view, spec));
  if (!first.uses.some(({ isOfSlot }) => isOfSlot) && !hasImageVolumes(view, spec)) return [first];
  const slots = new Set(view.tasksOfService(service.id).filter(isLive).map(shownSlot));
  if (slots.size === 0) return [first];
  return [...slots].toSorted((left, right) => left - right).map(usesOf);
}

function usesIn(view: StoreView, service: ServiceRow, slot: number): SlotUses {
  const scope = { serviceId: service.id, spec: service.current.spec, slot };
  return { service, slot, uses: usesOfNextTask(view, scope) };
}

/** The services that may mount the volume, by their spec, for their image or through `volumes_from`. */
export function possibleUsers(view: StoreView, name: string): readonly ServiceRow[] {
  // A host path may be part of any mount.
  const keys = name.startsWith('/') ? [mountsKey] : [mountSourceKey(name), templatedSourceKey];
  const bySpec = keys
    .flatMap((key) => view.rowsBy(Table.services, key))
    .filter((one) => !isEndedOneOff(one))
    .toSorted(compareIds);
  const owner = slotOfImageVolume(view, name)?.service;
  const borrowers = sharingServices(view).filter(
    (one) =>
      !isEndedOneOff(one) &&
      borrowedMounts(view, one.current.spec).some(({ mount }) =>
        `${mount.source}/`.startsWith(`${name}/`),
      ),
  );
  return [...new Set([...bySpec, ...(owner ? [owner] : []), ...borrowers])];
}

/** True if a service mounts the volume in any slot and on any node, whether or not it has a task, or if a stack has kept it. */
export function isDeclared(view: StoreView, name: string): boolean {
  const fits = ({ current: { spec } }: ServiceRow): boolean =>
    (spec.task?.container?.mounts ?? []).some(
      ({ type, source }) => type === MountType.volume && mayExpandTo(source, spec.name, name),
    );
  const isKept = view.rows(Table.stacks).some(({ memory }) => memory.volumes.includes(name));
  return (
    isKept || slotOfImageVolume(view, name) !== undefined || possibleUsers(view, name).some(fits)
  );
}

/** Any template but the service's name counts as a wildcard. No later task finds a volume that is named after a task. */
function mayExpandTo(source: string, service: string, name: string): boolean {
  if (/\.Task\.(?:ID|Name)/.test(source)) return false;
  const parts = source.replaceAll(/\{\{\s*\.Service\.Name\s*\}\}/g, service).split(/\{\{.*\}\}/s);
  const [first = '', last] = parts;
  return last === undefined ? name === first : name.startsWith(first) && name.endsWith(last);
}

/** The slots of all services that mount the volume, with any policy. */
export function slotsUsing(view: StoreView, name: string): readonly SlotUses[] {
  const { slot = 0 } = slotOfImageVolume(view, name) ?? {};
  // Each replica has its own image volume, so listing all slots for each would take quadratic time.
  const isOwnSlot = (service: ServiceRow): boolean =>
    !mayMount(service, name) && view.tasksOfSlot(service.id, slot).some(isLive);
  return possibleUsers(view, name)
    .flatMap((one) => (isOwnSlot(one) ? [usesIn(view, one, slot)] : slotUsesOf(view, one)))
    .filter(({ uses }) => uses.some((use) => use.name === name));
}

/** The slots that use their own node's copy of the volume. */
export function perNodeSlots(view: StoreView, name: string): readonly SlotUses[] {
  return slotsUsing(view, name).filter(({ uses }) =>
    uses.some((use) => use.name === name && !isBound(use)),
  );
}

/** The slots that run at the volume's home. */
export function slotsBoundTo(view: StoreView, name: string): readonly SlotUses[] {
  return slotsUsing(view, name).filter(({ uses }) =>
    uses.some((use) => use.name === name && isBound(use)),
  );
}

/** The tasks on a node that mount the volume and have not ended, whatever their service and policy. */
export function tasksMounting(view: StoreView, name: string, nodeId: string): readonly TaskRow[] {
  const volume = volumeOfCopy(name);
  // The uses leave out devices, which only a `copyName` can mean.
  const mounts = (task: TaskRow): boolean =>
    usesOfTask(view, task).some((use) => use.name === volume) ||
    (volume !== name &&
      task.revision.spec.task?.container?.mounts.some(({ source }) => source === volume) === true);
  return openTasksOn(view, nodeId).filter(mounts);
}

/** The tasks that may still need their files. */
export function openTasksOn(view: StoreView, nodeId: string): readonly TaskRow[] {
  return view.tasksOfNode(asId(nodeId)).filter((task) => isPlaced(task) && !isTerminal(task));
}

/** The other volumes that the same tasks need, wherever their homes are, by name. */
export function tiedNames(view: StoreView, name: string): readonly string[] {
  const names = new Set([name]);
  for (const one of names)
    for (const use of slotsBoundTo(view, one).flatMap(({ uses }) => uses.filter(isBound)))
      names.add(use.name);
  return [...names].slice(1).toSorted();
}

/** The volumes with the same home that services tie to `volume`, itself included, by name. They move together. */
export function volumeGroup(view: StoreView, volume: VolumeRow): readonly VolumeRow[] {
  const group = new Map([[volume.id, volume]]);
  for (const name of group.keys()) {
    for (const use of slotsBoundTo(view, name).flatMap(({ uses }) => uses.filter(isBound))) {
      const other = volumeRow(view, use.name);
      if (other?.home.nodeId === volume.home.nodeId) group.set(other.id, other);
    }
  }
  return [...group.values()].toSorted((left, right) => (left.id < right.id ? -1 : 1));
}

/** A quick test that spares most services the expansion of their spec's mounts. */
export function mayMount({ current }: ServiceRow, name: string): boolean {
  const mounts = current.spec.task?.container?.mounts ?? [];
  return mounts.some(
    ({ source }) => source === name || source.includes('{{') || name.startsWith('/'),
  );
}

/** The volumes that a service may write to. */
export function volumesOfService(
  view: StoreView,
  service: ServiceRow | undefined,
): readonly string[] {
  if (service === undefined) return [];
  return slotUsesOf(view, service).flatMap(({ uses }) =>
    uses.filter((use) => !use.isReadOnly).map(({ name }) => name),
  );
}
