// The copies of per-node and device volumes. Each is backed up like a volume, under the name `VOLUME@NODE`.
import { refused } from '../../../common/pure/errors.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { isCopyName } from '../../../common/pure/volumes/copy-names.ts';
import { isLocalDevice } from '../../../common/pure/volumes/volume-options.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { firstSlotOf, isBound, usesOfTask, type VolumeUse } from '../../volumes/rules/mounts.ts';
import { isHostPath } from '../../volumes/rules/policy.ts';
import { slotUsesOf } from '../../volumes/rules/users.ts';

/** The row that holds the backups of a volume with a home, or of a copy. */
export function backedUpRow(view: StoreView, name: string): VolumeRow | undefined {
  return view.row(isCopyName(name) ? Table.nodeCopies : Table.volumes, name);
}

export function backedUpRows(view: StoreView): readonly VolumeRow[] {
  return [...view.rows(Table.volumes), ...view.rows(Table.nodeCopies)];
}

export function copyNamesOf(view: StoreView, volume: string): readonly string[] {
  return view.rowsBy(Table.nodeCopies, volume).map(({ id }) => id);
}

/** What a command for one repository means by `name`. @throws ShoalError `failedPrecondition` if that could be several copies */
export function oneTarget(view: StoreView, name: string): string {
  const copies = backedUpRow(view, name) ? [] : copyNamesOf(view, name);
  if (copies.length <= 1) return copies[0] ?? name;
  throw refused(`each node has its own copy of volume ${name}: name ${shortList(copies)}`);
}

/** See `VolumeInventory.localDevices`. Undefined if the node has no such volume. */
export function deviceOn(node: NodeRow | undefined, name: string): string | undefined {
  return node?.status.description?.volumes?.localDevices.get(name);
}

/** The volumes of which a spec's tasks write to their own node's copy. */
export function copiedVolumes(
  view: StoreView,
  spec: ServiceSpec,
  uses: readonly VolumeUse[],
): readonly string[] {
  const devices = (spec.task?.container?.mounts ?? []).filter(
    ({ source, readOnly, volumeDriverOptions }) =>
      !readOnly &&
      (isLocalDevice(Object.fromEntries(volumeDriverOptions)) ||
        view.nodes().some((node) => deviceOn(node, source) !== undefined)),
  );
  const perNode = uses.filter((use) => !isBound(use) && !use.isReadOnly && !isHostPath(use.name));
  return [...new Set([...perNode.map(({ name }) => name), ...devices.map(({ source }) => source)])];
}

/** Like `copiedVolumes`. Further replicas of a service that is exclusive by default have their own copies too. */
export function copiedBy(view: StoreView, service: ServiceRow): readonly string[] {
  const { spec } = service.current;
  const tasks = firstSlotOf(spec) === undefined ? [] : view.tasksOfService(service.id);
  return copiedVolumes(view, spec, [
    ...slotUsesOf(view, service).flatMap(({ uses }) => uses),
    ...tasks.filter(isLive).flatMap((task) => usesOfTask(view, task)),
  ]);
}
