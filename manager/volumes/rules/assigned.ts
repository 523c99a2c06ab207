// What a node is told about the volumes of its tasks, and what its reports change.
import type { Op } from '../../../proto/gen/changeset.ts';
import { newAssignedVolume, type AssignedVolume } from '../../../proto/gen/dispatcher.ts';
import { Table, type VolumeInventory } from '../../../proto/gen/objects.ts';
import { MountType, type Mount, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { sharingServices } from '../../specs/services/shares.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { adoptionOf } from './adoption.ts';
import { protectedMounts } from './databases/borrowed-databases.ts';
import { borrowedMounts, borrowsVolumes, isLent } from './borrowed.ts';
import { readVolume, setHome } from './changes.ts';
import { copiesOf } from './copies.ts';
import { pendingSeed } from './file-trees.ts';
import { boundUses, usesOfTask } from './mounts.ts';
import { disposablePaths, keepsSlots } from './slots.ts';
import { activeStandby } from '../../standby/rules/pairs.ts';
import { perNodeSlots, tasksMounting, volumeRow } from './users.ts';
import { holdsData } from './vanished.ts';
import type { Draft } from '../../store/decider.ts';

/** The task's volumes whose home is its node. */
export function assignedVolumes(view: StoreView, task: TaskRow): AssignedVolume[] {
  return boundUses(view, task).flatMap(({ name, bond }) => {
    const row = volumeRow(view, name);
    if (row?.home.nodeId !== task.nodeId) return [];
    const { lineage, generation, hadData } = row.home;
    const exclusive = bond === 'exclusive';
    const pairId = activeStandby(row)?.pairId ?? '';
    return [newAssignedVolume({ name, lineage, generation, hadData, exclusive, pairId })];
  });
}

/** The node's tasks for which the event changes `assignedVolumes`. */
export function tasksWithNewHome(
  view: StoreView,
  { table, key, before, after }: StoreEvent,
  nodeId: string,
): readonly TaskRow[] {
  if (table !== Table.volumes || after?.home.nodeId !== nodeId) return [];
  const isNew =
    before?.home.generation !== after.home.generation || before.home.hadData !== after.home.hadData;
  return isNew ? tasksMounting(view, key, nodeId) : [];
}

/** The task's volumes that its node must seed. A volume with a home is seeded only there. */
export function volumesToSeed(view: StoreView, task: TaskRow): string[] {
  return usesOfTask(view, task)
    .map(({ name }) => name)
    .filter((name) => pendingSeed(view, name) !== undefined)
    .filter((name) => (volumeRow(view, name)?.home.nodeId ?? task.nodeId) === task.nodeId);
}

/** The mounts that `volumes_from` adds to the spec; undefined if it borrows none. */
export function lentMounts(view: StoreView, spec: ServiceSpec): readonly Mount[] | undefined {
  return borrowsVolumes(spec) ? protectedMounts(view, spec).map(({ mount }) => mount) : undefined;
}

/** True once the managers can name every volume of the service's container. */
export function hasKnownMounts(view: StoreView, { id, current: { spec } }: ServiceRow): boolean {
  const { mounts = [] } = spec.task?.container ?? {};
  return (
    keepsSlots(view, spec) &&
    spec.mode?.mode?.kind !== 'global' &&
    !borrowsVolumes(spec) &&
    disposablePaths(spec).length === 0 &&
    mounts.every((mount) => isLent(mount) || mount.type === MountType.tmpfs) &&
    view.tasksOfService(id).some(({ containerId }) => containerId !== '')
  );
}

/** The tasks whose borrowed mounts may change with the image volumes of a service. */
export function tasksBorrowingFrom(view: StoreView, name: string): readonly TaskRow[] {
  return sharingServices(view)
    .filter(({ current }) =>
      borrowedMounts(view, current.spec).some(({ lender }) => lender.name === name),
    )
    .flatMap(({ id }) => view.tasksOfService(id));
}

/** Gives a home to each of the task's volumes that has none. */
export function firstHomes(
  view: StoreView,
  task: TaskRow,
  names: readonly string[],
): Pick<Draft, 'reads' | 'ops'> {
  const homeless = names.filter((name) => volumeRow(view, name) === undefined);
  return {
    reads: homeless.flatMap((name) => readVolume(view, name)),
    ops: homeless.flatMap((name) => firstHome(view, name, task)),
  };
}

/** Another node may have the volume already, as in a cluster that was set up again. The task then follows it. */
function firstHome(view: StoreView, name: string, task: TaskRow): readonly Op[] {
  const adoption = adoptionOf(view, name);
  const holder =
    'node' in adoption ? adoption : copiesOf(view, name).find(({ copy }) => !copy.empty);
  const node = holder?.node ?? view.node(task.nodeId);
  return node === undefined ? [] : [setHome(view, name, node, view.clusterMs)];
}

/** The `per-node` volumes of services that had data on the node, and that its next inventory lacks. */
export function lostCopies(
  view: StoreView,
  node: NodeRow | undefined,
  next: VolumeInventory | undefined,
): readonly string[] {
  if (next?.truncated !== false) return [];
  const kept = new Set(next.copies.map(({ name }) => name));
  const isPerNode = (name: string): boolean => perNodeSlots(view, name).length > 0;
  return (node?.status.description?.volumes?.copies ?? [])
    .filter((copy) => !kept.has(copy.name) && holdsData(copy) && isPerNode(copy.name))
    .map(({ name }) => name);
}
