// What a slot of a deployed service keeps although its spec does not say so: its host name, and the volumes that its image declares.
import { asId } from '../../../common/pure/ids.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { VolumeLabel, disposableLabel } from '../../../common/pure/labels/labels.ts';
import { nameChecksum } from '../../../common/pure/text/name-checksum.ts';
import { anonymousVolumesIn } from '../../../common/pure/cluster/older-texts.ts';
import { Table, type ImageVolume } from '../../../proto/gen/objects.ts';
import { MountType, newMount, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { mountsKey, nameKey } from '../../store/buckets.ts';
import { isJobSpec } from '../../store/job.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { mountingKey, volumeKey, type SlotRow } from '../../store/tables/slots.ts';
import { stackKey } from '../../store/tables/stacks.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { isDeployed } from '../../stacks/rules/deployed.ts';

const hostnameLengthMax = 63;
const none: readonly never[] = [];

/** True for a service of `shoal deploy`, unless it is a job. */
export function keepsSlots(view: StoreView, spec: ServiceSpec): boolean {
  return isDeployed(view, spec) && !isJobSpec(spec);
}

/** `shop_db.1`. A global service has the node's id in place of the number. */
export function slotIdOf({ revision, slot, nodeId }: TaskRow): string {
  return `${revision.spec.name}.${slot || nodeId}`;
}

/** The slot's host name if the spec sets none: the one that it has inherited, or one such as `shop-db-1`. Data may be filed under it: never change the rule. */
export function slotHostname(
  view: StoreView,
  service: string,
  { slot, nodeId = '' }: { readonly slot: number; readonly nodeId?: string },
): string {
  const inherited = view.row(Table.slots, `${service}.${slot || nodeId}`)?.identity.hostname;
  if (inherited) return inherited;
  const place = slot || view.node(asId(nodeId))?.status.description?.hostname || nodeId;
  const name = `${service}-${place}`.toLowerCase().replaceAll(/[^a-z\d]/g, '-');
  if (name.length <= hostnameLengthMax) return name;
  return `${name.slice(0, hostnameLengthMax - 9)}-${nameChecksum(name)}`;
}

/** The image's volumes whose data may end with each task. */
export function disposablePaths({ labels }: ServiceSpec): readonly string[] {
  const paths = labels.get(disposableLabel)?.split(',') ?? [];
  return paths.map((path) => containerPathOf(path.trim()));
}

/** The image's volumes that a task mounts, as far as a node has reported them. */
export function imageVolumesOfTask(view: StoreView, task: TaskRow): readonly ImageVolume[] {
  const { spec } = task.revision;
  const row = keepsSlots(view, spec) ? view.row(Table.slots, slotIdOf(task)) : undefined;
  if (row === undefined || task.createdAtMs < row.identity.sinceMs) return none;
  return mountedBy(row, spec, view.service(task.serviceId)?.current.spec ?? spec);
}

/** The image's volumes that a slot's next task mounts if it has this spec. */
export function imageVolumesOfSlot(
  view: StoreView,
  spec: ServiceSpec,
  slot: number,
): readonly ImageVolume[] {
  if (!keepsSlots(view, spec) || spec.mode?.mode?.kind === 'global') return none;
  const row = view.row(Table.slots, `${spec.name}.${slot}`);
  return row === undefined ? none : mountedBy(row, spec, spec);
}

/** The image's volumes of the service's first slot. */
export function imageVolumesOf(view: StoreView, spec: ServiceSpec): readonly ImageVolume[] {
  const row = firstRowOf(view, spec);
  return row === undefined ? none : mountedBy(row, spec, spec);
}

/** True when any slot of the service mounts an image's volume. */
export function hasImageVolumes(view: StoreView, spec: ServiceSpec): boolean {
  return mountingRows(view, spec).some(
    (row) => hasMode(row, spec) && mountedBy(row, spec, spec).length > 0,
  );
}

/** The volumes that an earlier image declared at a path for which the spec has no other plan. */
export function droppedVolumesOf(view: StoreView, spec: ServiceSpec): readonly ImageVolume[] {
  return mountingRows(view, spec)
    .filter((row) => hasMode(row, spec))
    .flatMap((row) => leftToImage(row, spec, spec).filter(({ isDeclared }) => !isDeclared));
}

/** Like `droppedVolumesOf` for one slot, which gets such a volume again with an image that declares its path. */
export function formerVolumesOfSlot(
  view: StoreView,
  spec: ServiceSpec,
  slot: number,
): readonly ImageVolume[] {
  const row = view.row(Table.slots, `${spec.name}.${slot}`);
  return row ? leftToImage(row, spec, spec).filter(({ isDeclared }) => !isDeclared) : none;
}

/** Those of `formerVolumesOfSlot` that the spec's image declares, as far as the stack's releases have learned that. */
export function returningVolumesOfSlot(
  view: StoreView,
  spec: ServiceSpec,
  slot: number,
): readonly ImageVolume[] {
  const former = formerVolumesOfSlot(view, spec, slot);
  if (former.length === 0 || !keepsSlots(view, spec)) return none;
  const stack = view.row(Table.stacks, spec.labels.get(stackNamespaceLabel) ?? '');
  const known = stack?.memory.data?.images.find(
    ({ image }) => image === spec.task?.container?.image,
  );
  return former.filter(({ target }) => known?.paths.includes(target));
}

function mountingRows(view: StoreView, spec: ServiceSpec): readonly SlotRow[] {
  return keepsSlots(view, spec) ? view.rowsBy(Table.slots, mountingKey(spec.name)) : none;
}

/** The spec as if it mounted its first slot's image volumes by name, for checks that compare two services. */
export function withImageMounts(view: StoreView, spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  const added = imageVolumesOf(view, spec).map(({ name: source, target }) =>
    newMount({ type: MountType.volume, source, target }),
  );
  if (added.length === 0 || task?.container === undefined) return spec;
  const container = { ...task.container, mounts: [...task.container.mounts, ...added] };
  const labels = new Map([[VolumeLabel.policy, 'exclusive'], ...spec.labels]);
  return { ...spec, labels, task: { ...task, container } };
}

/** The slot that scaling creates first and removes last, so that a single replica always has the same data and host name. */
export function firstKeptSlot(view: StoreView, spec: ServiceSpec): number | undefined {
  if (!keepsSlots(view, spec)) return undefined;
  return firstRowOf(view, spec)?.identity.slot ?? (spec.volumes && 1);
}

/** The lowest slot that an older release left running, which need not be 1; otherwise the lowest. */
function firstRowOf(view: StoreView, spec: ServiceSpec): SlotRow | undefined {
  return rowsOf(view, spec).toSorted((left, right) => rankOf(left) - rankOf(right))[0];
}

function rowsOf(view: StoreView, spec: ServiceSpec): readonly SlotRow[] {
  if (!keepsSlots(view, spec)) return none;
  return view.rowsBy(Table.slots, nameKey(spec.name)).filter((row) => hasMode(row, spec));
}

/** False for a row from before a change of the service's mode. */
function hasMode({ identity }: SlotRow, { mode }: ServiceSpec): boolean {
  return (identity.slot === 0) === (mode?.mode?.kind === 'global');
}

function rankOf({ identity: { slot, isInherited } }: SlotRow): number {
  return isInherited ? slot - Number.MAX_SAFE_INTEGER : slot;
}

function mountedBy(row: SlotRow, spec: ServiceSpec, current: ServiceSpec): readonly ImageVolume[] {
  return leftToImage(row, spec, current).filter(({ isDeclared }) => isDeclared);
}

/** The slot's volumes whose path is neither mounted by the spec nor disposable. */
function leftToImage(
  row: SlotRow,
  spec: ServiceSpec,
  current: ServiceSpec,
): readonly ImageVolume[] {
  const { mounts = [], trees = [] } = spec.task?.container ?? {};
  const others = [
    ...[...mounts, ...trees].map(({ target }) => containerPathOf(target)),
    ...disposablePaths(current),
  ];
  return row.identity.volumes.filter((one) => !others.includes(one.target));
}

export function tasksOfSlotRow(view: StoreView, row: SlotRow | undefined): readonly TaskRow[] {
  const service = row && serviceOfSlot(view, row);
  if (row === undefined || service === undefined) return none;
  if (row.identity.slot > 0) return view.tasksOfSlot(service.id, row.identity.slot);
  const nodeId = asId<'node'>(row.id.slice(row.identity.service.length + 1));
  return view.tasksOfNode(nodeId).filter(({ serviceId }) => serviceId === service.id);
}

/** The slot that has or had this volume for a path of its image. */
export function slotOfImageVolume(
  view: StoreView,
  name: string,
): { readonly service: ServiceRow; readonly slot: number } | undefined {
  const [row] = view.rowsBy(Table.slots, volumeKey(name));
  const service = row && serviceOfSlot(view, row);
  return row && service && { service, slot: row.identity.slot };
}

/** True for an image's volume whose path was declared disposable after the volume got a home. */
export function isDisposableVolume(view: StoreView, name: string): boolean {
  return view.rowsBy(Table.slots, volumeKey(name)).some((row) => {
    const spec = serviceOfSlot(view, row)?.current.spec;
    const paths = spec === undefined ? [] : disposablePaths(spec);
    return row.identity.volumes.some((one) => one.name === name && paths.includes(one.target));
  });
}

function serviceOfSlot(view: StoreView, { identity }: SlotRow): ServiceRow | undefined {
  return view.rowsBy(Table.services, nameKey(identity.service))[0];
}

/** The services that have a slot with an image's volume, each as often as it has such slots. */
export function servicesWithImageVolumes(view: StoreView): readonly ServiceRow[] {
  return view.rowsBy(Table.slots, mountsKey).flatMap((row) => serviceOfSlot(view, row) ?? []);
}

/** The names of all image volumes that a stack's slots have had. */
export function imageVolumesOfStack(view: StoreView, stack: string): readonly string[] {
  const rows = view.rowsBy(Table.slots, stackKey(stack));
  return rows.flatMap(({ identity }) => identity.volumes.map(({ name }) => name));
}

/** The image's volumes that end with a running task, because a release before 0.4.0 started it and its node has not reported them since. */
export function unkeptPathsOf(
  view: StoreView,
  { id }: ServiceRow,
): { readonly paths: string; readonly sinceMs: number } | undefined {
  for (const task of view.tasksOfService(id)) {
    const paths = isLive(task) ? anonymousVolumesIn(task.message) : undefined;
    if (paths !== undefined && hasUnrecordedVolumes(view, task))
      return { paths, sinceMs: task.runningSinceMs };
  }
  return undefined;
}

/** True for a task that a release before 0.4.0 started, until its node has reported its anonymous volumes and they have a home. */
export function hasUnrecordedVolumes(view: StoreView, task: TaskRow): boolean {
  const paths = anonymousVolumesIn(task.message)?.split(', ');
  const spec = view.service(task.serviceId)?.current.spec;
  if (paths === undefined || spec === undefined || isJobSpec(spec)) return false;
  if (view.row(Table.slots, slotIdOf(task)) !== undefined) return false;
  return paths.some((path) => !disposablePaths(spec).includes(path));
}
