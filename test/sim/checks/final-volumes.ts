import { asId } from '../../../common/pure/ids.ts';
import { shownError } from '../../../manager/orchestrator/slot/hold-reason.ts';
import { nodeMatcher } from '../../../manager/specs/nodes/constraint.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { isPlaced } from '../../../manager/store/task-state.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { CopyState, Table, TaskState, VolumeOperationState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import type { SimNode } from '../machines/sim-node.ts';
import { hasVolumes, homedVolumes, isExclusive, tiedTo, volumesOf } from '../volumes/services.ts';
import type { World } from '../world.ts';

/**
 * Checks invariant V4: once the faults are healed, no move is left unfinished, and each exclusive
 * slot runs at its home or waits for a reason that is stated and true.
 */
export function unsettledVolumes(world: World, view: StoreView): string[] {
  if (world.options.volumeClients === 0) return [];
  const busy = view
    .rows(Table.volumes)
    .filter(({ operation }) => operation && operation.state < VolumeOperationState.operationDone);
  const waiting = [...view.tasks()].filter((task) => isWanted(task) && !isPlaced(task));
  return [
    ...busy.map(({ id }) => `V4: the operation on ${id} does not end`),
    ...world.nodes.flatMap((node) => awayFromHome(node, view)),
    ...view.services().flatMap((service) => withoutFirstSlot(view, service)),
    ...waiting.flatMap((task) => needlessWait(world, view, task)),
  ];
}

function awayFromHome(node: SimNode, view: StoreView): string[] {
  return node.engine
    .containers()
    .filter((container) => container.status === 'running' && isExclusive(container))
    .filter((container) =>
      volumesOf(container).some((name) => homeOf(view, name)?.id !== node.nodeId),
    )
    .map(({ name }) => `V4: ${name} runs on ${node.name}, which is not its home`);
}

/** A service that is scaled down must keep a slot that has a home. */
function withoutFirstSlot(view: StoreView, { id, current }: ServiceRow): string[] {
  const wanted = view.tasksOfService(id).filter(isWanted);
  if (!hasVolumes(current.spec) || wanted.length === 0) return [];
  const isKept = wanted.some((task) => homedVolumes(task).length > 0);
  return isKept ? [] : [`V4: no slot of ${current.spec.name} has the home`];
}

function needlessWait(world: World, view: StoreView, task: TaskRow): string[] {
  const names = homedVolumes(task);
  const reason = shownError(task, view);
  const who = `${task.revision.spec.name}.${task.slot}`;
  const homed = names.filter((name) => view.row(Table.volumes, name) !== undefined);
  // A task that fits no node needs no reason about volumes.
  if (names.length === 0 || !view.nodes().some((node) => suits(node, task))) return [];
  if (!names.some((name) => reason.includes(name)))
    return [`V4: ${who} waits, and its reason names no volume: ${reason}`];
  const isNeeded =
    homed.some((name) => hasExtraReplicaAtHome(view, name, task)) ||
    new Set(homed.map((name) => homeOf(view, name))).size > 1 ||
    names.some((name) =>
      homed.includes(name)
        ? isHomeUnfit(world, view, name, task)
        : world.nodes.some(({ volumes }) => volumes.writesOf(name).length > 0),
    );
  if (!isNeeded) return [`V4: ${who} waits without need: ${reason}`];
  world.seen.add('a task waited for its volume in the end');
  return [];
}

/** True if a later slot writes to the home's copy, as after the adoption of its copy. */
function hasExtraReplicaAtHome(view: StoreView, name: string, { serviceId }: TaskRow): boolean {
  return view
    .tasksOfService(serviceId)
    .filter((task) => isWanted(task) && homedVolumes(task).length === 0)
    .some(({ nodeId }) => nodeId === homeOf(view, name)?.id);
}

/** True if the task cannot run at the volume's home, and Shoal can do nothing about that. */
function isHomeUnfit(world: World, view: StoreView, name: string, task: TaskRow): boolean {
  const home = homeOf(view, name);
  if (home === undefined) {
    const { generation } = view.row(Table.volumes, name)?.home ?? {};
    const records = world.nodes.map(({ volumes }) => volumes.record(name));
    return !records.some(
      (one) => one?.state === CopyState.copyLive && one.generation === generation,
    );
  }
  if (suits(home, task)) return false;
  if (home.spec.availability === NodeAvailability.pause) return true;
  const group = tiedTo(name);
  const users = view
    .services()
    .filter(({ current }) =>
      homedVolumes({ revision: current, slot: task.slot }).some((one) => group.includes(one)),
    );
  return !world.nodes.some((node) => {
    const row = view.node(node.nodeId);
    const isFit =
      row && suits(row, task) && users.every(({ current }) => suits(row, { revision: current }));
    return isFit && group.every((one) => isFree(node, one));
  });
}

/** True if the node has no copy, or one that a move left and no container has written to since. */
function isFree({ volumes }: SimNode, name: string): boolean {
  return volumes.files(name) === undefined || volumes.isLeftByMove(name);
}

function suits(node: NodeRow, { revision }: Pick<TaskRow, 'revision'>): boolean {
  const matches = nodeMatcher(revision.spec.task?.placement?.constraints ?? []);
  return node.spec.availability === NodeAvailability.active && matches(node);
}

function homeOf(view: StoreView, name: string): NodeRow | undefined {
  return view.node(asId<'node'>(view.row(Table.volumes, name)?.home.nodeId ?? ''));
}

function isWanted(task: TaskRow): boolean {
  return task.desiredState <= TaskState.running;
}
