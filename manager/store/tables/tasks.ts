import { asId } from '../../../common/pure/ids.ts';
import { Facet, newTaskAddress, Table, type TaskStatus } from '../../../proto/gen/objects.ts';
import type { Task, TaskNetwork, TaskPlacement } from '../../../proto/gen/objects.ts';
import { levelNeeded } from '../levels.ts';
import type { SpecRevisionRow, TaskRow } from '../rows.ts';
import { versionIn, type RowLookup, type TableDescription } from '../table-description.ts';
import {
  newTaskRow,
  putTaskDesired,
  withTaskNetwork,
  putTaskPlacement,
  putTaskStatus,
  taskObject,
  taskRowOf,
} from '../task-row.ts';
import { portsLevel } from './spec-level.ts';

/** Task rows are flat to save memory (task-row.ts), and have an index of their own (task-index.ts). */
export const tasks: TableDescription<TaskRow, Task> = {
  kind: 'task',
  isInRowObject: true,
  facets: [
    {
      facet: Facet.desired,
      kind: 'taskDesired',
      version: (row) => row.desiredVersion,
      put: putTaskDesired,
    },
    {
      facet: Facet.placement,
      kind: 'taskPlacement',
      isDeletable: true,
      version: (row) => row.placementVersion,
      put: (row, value: TaskPlacement | undefined, at, lookup) =>
        putTaskPlacement(row, value && internPlacement(lookup, value), at),
    },
    {
      facet: Facet.network,
      kind: 'taskNetwork',
      isDeletable: true,
      version: (row) => row.networkVersion,
      put: (row, value: TaskNetwork | undefined, at, lookup) =>
        withTaskNetwork(row, value && internNetwork(lookup, value), at),
    },
    {
      facet: Facet.status,
      kind: 'taskStatus',
      version: (row) => row.statusVersion,
      levelOf: (value: TaskStatus) =>
        Math.max(
          portsLevel(value),
          levelNeeded({ databaseReturns: Boolean(value.readiness?.hasListened) }),
        ),
      put: putTaskStatus,
    },
  ],
  create(message, at, lookup) {
    const revision = revisionFor(lookup, message);
    if (revision === undefined)
      return { kind: 'missing', table: Table.services, key: message.serviceId };
    const row = newTaskRow(internTask(lookup, message), revision, at);
    return typeof row === 'string' ? { kind: 'invalid', message: row } : row;
  },
  restore(message, record, lookup) {
    const revision = lookup.specRevision(asId<'service'>(message.serviceId), message.specVersion);
    if (revision === undefined) return undefined;
    const row = taskRowOf(internTask(lookup, message), revision);
    row.updatedAtMs = record.updatedAtMs;
    row.rowVersion = versionIn(record, Facet.row);
    row.desiredVersion = versionIn(record, Facet.desired);
    row.placementVersion = versionIn(record, Facet.placement);
    row.networkVersion = versionIn(record, Facet.network);
    row.statusVersion = versionIn(record, Facet.status);
    return row;
  },
  toMessage: taskObject,
};

/** The revision that a new task runs: the service's current one, or one that is still kept. Version 0 means the current one. */
function revisionFor(lookup: RowLookup, task: Task): SpecRevisionRow | undefined {
  const service = lookup.service(asId<'service'>(task.serviceId));
  if (service === undefined) return undefined;
  const { current } = service;
  if (task.specVersion === 0 || task.specVersion === current.version) return current;
  return lookup.specRevision(service.id, task.specVersion);
}

/** Replaces decoded ids by the equal strings that rows already hold, so that all tasks of a node share one string. */
function internTask(lookup: RowLookup, task: Task): Task {
  const { placement, network } = task;
  return {
    ...task,
    placement: placement && internPlacement(lookup, placement),
    network: network && internNetwork(lookup, network),
  };
}

function internPlacement(lookup: RowLookup, placement: TaskPlacement): TaskPlacement {
  return {
    ...placement,
    nodeId: lookup.row(Table.nodes, placement.nodeId)?.id ?? placement.nodeId,
  };
}

function internNetwork(lookup: RowLookup, network: TaskNetwork): TaskNetwork {
  const addresses = network.addresses.map((address) => {
    const networkId = lookup.row(Table.networks, address.networkId)?.id ?? address.networkId;
    return newTaskAddress({ ...address, networkId });
  });
  return { ...network, addresses };
}
