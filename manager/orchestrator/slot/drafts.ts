import {
  Facet,
  newTask,
  newTaskDesired,
  newTaskPlacement,
  Table,
  type TaskDesired,
} from '../../../proto/gen/objects.ts';
import type { Op, Read } from '../../../proto/gen/changeset.ts';
import { createOp, putOp, readOf, withUnknown } from '../../store/ops.ts';
import type { NodeRow, ServiceRow, SpecRevisionRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { Slot } from './slot.ts';
import { isPlaced, isTerminal } from '../../store/task-state.ts';
import { isDown } from '../../store/node-status.ts';

/** Parameters for creating a task. */
export interface NewTask {
  readonly id: string;
  readonly service: ServiceRow;
  /**
   * The task's slot. The new task gets a later creation time than the slot's other tasks, so the
   * history has a definite order.
   */
  readonly slot: Slot;
  /** An outdated revision that the task runs instead of the current one. */
  readonly revision?: SpecRevisionRow | undefined;
  readonly clusterMs: number;
  readonly desired: Partial<TaskDesired>;
}

/** Creates a task of the service, for the slot's node if it has one. */
export function createTask({ id, service, slot, revision, clusterMs, desired }: NewTask): Op {
  const { number, nodeId, tasks, jobIteration = 0 } = slot;
  return createOp({
    kind: 'task',
    value: newTask({
      id,
      serviceId: service.id,
      slot: number,
      jobIteration,
      specVersion: (revision ?? service.current).version,
      createdAtMs: Math.max(clusterMs, (tasks.at(-1)?.createdAtMs ?? 0) + 1),
      desired: newTaskDesired(desired),
      ...(nodeId === '' ? {} : { placement: newTaskPlacement({ nodeId }) }),
    }),
  });
}

/** Operation that overwrites the task's desired state, preserving its `byUpdate` and `move`. */
export function putDesired(task: TaskRow, desired: Partial<TaskDesired>): Op {
  const value = newTaskDesired({ byUpdate: task.byUpdate, move: task.move, ...desired });
  return putOp(
    { table: Table.tasks, key: task.id, facet: Facet.desired },
    { kind: 'taskDesired', value: withUnknown(value, task.unknown?.desired) },
  );
}

/** Precondition: the task's desired state is unchanged. */
export function readDesired(task: TaskRow): Read {
  return readOf({ table: Table.tasks, key: task.id, facet: Facet.desired }, task.desiredVersion);
}

/** Precondition: the task is still on the same node, or still unassigned. */
export function readPlacement(task: TaskRow): Read {
  return readOf(
    { table: Table.tasks, key: task.id, facet: Facet.placement },
    task.placementVersion,
  );
}

/** Precondition: the task's reported status is unchanged. */
export function readStatus(task: TaskRow): Read {
  return readOf({ table: Table.tasks, key: task.id, facet: Facet.status }, task.statusVersion);
}

/** Precondition: the service's spec is unchanged, or the service is still absent. */
export function readServiceSpec(serviceId: string, service: ServiceRow | undefined): Read {
  return readOf(
    { table: Table.services, key: serviceId, facet: Facet.spec },
    service?.current.version ?? 0,
  );
}

/** Precondition: the autoscaler has not changed the service's count. */
export function readScale({ id, scaleVersion }: ServiceRow): Read {
  return readOf({ table: Table.services, key: id, facet: Facet.scale }, scaleVersion);
}

/** Precondition: the node's role is unchanged. */
export function readNodeRole(nodeId: string, node: NodeRow | undefined): Read {
  return readOf(
    { table: Table.nodes, key: nodeId, facet: Facet.lifecycle },
    node?.lifecycleVersion ?? 0,
  );
}

/** Preconditions: the node's spec and status are unchanged, or the node is still absent. */
export function readNode(nodeId: string, node: NodeRow | undefined): readonly Read[] {
  return [
    readOf({ table: Table.nodes, key: nodeId, facet: Facet.spec }, node?.specVersion ?? 0),
    readOf({ table: Table.nodes, key: nodeId, facet: Facet.status }, node?.statusVersion ?? 0),
  ];
}

/**
 * Preconditions for creating a global service's task: the slot's node is unchanged. Empty for a
 * replica's slot.
 */
export function readSlotNode(view: StoreView, { nodeId }: Slot): readonly Read[] {
  return nodeId === '' ? [] : readNode(nodeId, view.node(nodeId));
}

/**
 * Preconditions for starting a task without waiting for `others` to stop: their nodes are still
 * down or removed. If such a node reconnects first, the change set is refused and the new task
 * waits for the old one.
 */
export function readSilence(view: StoreView, others: readonly TaskRow[]): readonly Read[] {
  const running = others.filter((task) => !isTerminal(task) && isPlaced(task));
  const nodeIds = new Set(running.map(({ nodeId }) => nodeId));
  return [...nodeIds]
    .map((id) => ({ id, node: view.node(id) }))
    .filter(({ node }) => isDown(node))
    .flatMap(({ id, node }) => readNode(id, node));
}
