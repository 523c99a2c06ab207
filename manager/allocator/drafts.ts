import {
  Facet,
  newTaskNetwork,
  Table,
  type NetworkAllocation,
  type TaskNetwork,
} from '../../proto/gen/objects.ts';
import type { Op, Read } from '../../proto/gen/changeset.ts';
import type { Draft } from '../store/decider.ts';
import { giveBack, putOp, readOf, withUnknown } from '../store/ops.ts';
import type { NetworkRow, ServiceRow, TaskRow } from '../store/rows.ts';
import { taskChunks } from '../store/task-chunks.ts';
import { isTerminal } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { heldAddresses } from './ended-tasks.ts';
import type { EndpointPlan } from './plan-endpoint.ts';
import { subnetClaims } from './plan-subnet.ts';

/** Operation that overwrites a task's network facet (its addresses). */
export function putTaskNetwork(task: TaskRow, network: TaskNetwork): Op {
  return putOp(
    { table: Table.tasks, key: task.id, facet: Facet.network },
    { kind: 'taskNetwork', value: network },
  );
}

/**
 * Precondition: the task's addresses are unchanged. Overwriting a concurrent allocation would leak
 * its claims.
 */
export function readTaskNetwork(task: TaskRow): Read {
  return readOf({ table: Table.tasks, key: task.id, facet: Facet.network }, task.networkVersion);
}

/**
 * Builds the change set that writes a service's endpoint, provided its spec and endpoint are
 * unchanged.
 */
export function endpointDraft(service: ServiceRow, plan: EndpointPlan): Draft {
  return {
    reason: plan.endpoint.error === '' ? 'service allocated' : 'service cannot be allocated',
    reads: [
      readOf(
        { table: Table.services, key: service.id, facet: Facet.spec },
        service.current.version,
      ),
      readOf(
        { table: Table.services, key: service.id, facet: Facet.network },
        service.networkVersion,
      ),
    ],
    claims: plan.claims,
    ops: [
      putOp(
        { table: Table.services, key: service.id, facet: Facet.network },
        { kind: 'serviceEndpoint', value: plan.endpoint },
      ),
    ],
  };
}

/**
 * Builds the change set that stores and claims a network's subnet, or stores the allocation error.
 */
export function subnetDraft(network: NetworkRow, allocation: NetworkAllocation): Draft {
  const value = withUnknown(allocation, network.allocation?.unknown);
  return {
    reason: allocation.error === '' ? 'network allocated' : 'network cannot be allocated',
    reads: [
      readOf({ table: Table.networks, key: network.id, facet: Facet.spec }, network.specVersion),
      readOf(
        { table: Table.networks, key: network.id, facet: Facet.network },
        network.networkVersion,
      ),
    ],
    claims: subnetClaims(network.id, allocation),
    ops: [
      putOp(
        { table: Table.networks, key: network.id, facet: Facet.network },
        { kind: 'networkAllocation', value },
      ),
    ],
  };
}

/**
 * Builds change sets that release the addresses of tasks that ended or will never run.
 *
 * The task rows keep the addresses for display. Each row is rewritten unchanged, so that the
 * resulting event wakes services that are waiting for an address.
 */
export function releaseDrafts(view: StoreView, tasks: readonly TaskRow[]): Draft[] {
  return Array.from(
    taskChunks(tasks, ({ addresses }) => addresses),
    (chunk) => releaseDraft(view, chunk),
  );
}

/** Builds one change set of `releaseDrafts`. */
export function releaseDraft(view: StoreView, tasks: readonly TaskRow[]): Draft {
  return {
    reason: 'addresses of ended tasks given back',
    reads: tasks.flatMap(readsOfRelease),
    claims: tasks.flatMap((task) =>
      heldAddresses(view, task).map(({ space, key }) => giveBack(space, key, task.id)),
    ),
    ops: tasks.map((task) => putTaskNetwork(task, unchangedNetwork(task))),
  };
}

/**
 * Preconditions for releasing a task's addresses. A terminal state cannot change, but the shutdown
 * of an unassigned task may still be in flight and fail.
 */
function readsOfRelease(task: TaskRow): readonly Read[] {
  if (isTerminal(task)) return [readTaskNetwork(task)];
  const key = { table: Table.tasks, key: task.id };
  return [
    readTaskNetwork(task),
    readOf({ ...key, facet: Facet.desired }, task.desiredVersion),
    readOf({ ...key, facet: Facet.placement }, task.placementVersion),
  ];
}

function unchangedNetwork(task: TaskRow): TaskNetwork {
  const { addresses, allocatedAtMs, networkError } = task;
  const network = newTaskNetwork({ addresses, allocatedAtMs, error: networkError });
  return withUnknown(network, task.unknown?.network);
}
