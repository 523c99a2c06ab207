import type { ClusterEvent } from '../../../proto/ports/cluster-api.ts';
import {
  Facet,
  nodeStateName,
  Table,
  TaskState,
  taskStateName,
  UpdateState,
  type ServiceLifecycle,
} from '../../../proto/gen/objects.ts';
import { nodeAvailabilityName, NodeRole } from '../../../proto/gen/specs.ts';
import { reportedCode } from '../../specs/tasks/task-code.ts';
import type { StoreEvent } from '../../store/events.ts';
import { replicasOf } from '../../store/replicas.ts';
import type { ClusterRow, NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import { shownState, isRestarting, isUp } from '../../store/task-state.ts';
import { shownStatus } from '../../store/node-status.ts';
import { taskName } from '../tasks/task.ts';
import { stackOf } from '../../stacks/rules/stack.ts';

const actions = { create: 'create', update: 'update', delete: 'remove' } as const;

/**
 * Converts a store event to the events that users see on `/events` and NATS. An internal change has
 * none.
 *
 * The attributes match swarm mode's; the types `task` and `cluster` are Shoal extensions. Events
 * leave the cluster, so attributes hold no environment values, labels or error texts.
 */
export function clusterEvents(event: StoreEvent, timeMs: number): readonly ClusterEvent[] {
  const attributes = new Map<string, string>();
  const type = describe(event, attributes);
  const stack = ownerOf(event) || undefined;
  const events: ClusterEvent[] = [];
  if (type !== undefined && isShown(event, attributes))
    events.push({ type, action: actions[event.kind], id: event.key, attributes, timeMs, stack });
  const health = event.table === Table.tasks && describeHealth(event.before, event.after);
  if (health)
    events.push({
      type: 'task',
      action: 'health_status',
      id: event.key,
      attributes: health,
      timeMs,
      stack,
    });
  return events;
}

function ownerOf({ table, before, after }: StoreEvent): string | undefined {
  let spec;
  if (table === Table.services) spec = (after ?? before)?.current.spec;
  else if (table === Table.tasks) spec = (after ?? before)?.revision.spec;
  else if (table === Table.networks || table === Table.secrets || table === Table.configs)
    spec = (after ?? before)?.spec;
  return spec && stackOf(spec);
}

/**
 * True when the event is worth publishing: a create, a delete, a spec change, or an update with an
 * attribute besides `name`.
 */
function isShown(event: StoreEvent, attributes: ReadonlyMap<string, string>): boolean {
  return event.kind !== 'update' || attributes.size > 1 || event.facets.includes(Facet.spec);
}

function describe(
  { table, before, after }: StoreEvent,
  attributes: Map<string, string>,
): ClusterEvent['type'] | undefined {
  switch (table) {
    case Table.services:
      describeService(before, after, attributes);
      return 'service';
    case Table.nodes:
      describeNode(before, after, attributes);
      return 'node';
    case Table.networks:
      attributes.set('name', (after ?? before)?.spec.name ?? '');
      return 'network';
    case Table.secrets:
    case Table.configs:
      attributes.set('name', (after ?? before)?.spec.name ?? '');
      return table === Table.secrets ? 'secret' : 'config';
    case Table.tasks:
      describeTask(before, after, attributes);
      return 'task';
    case Table.clusters:
      describeCluster(before, after, attributes);
      return 'cluster';
    case Table.authorities:
    case Table.attachments:
    case Table.apiTokens:
    case Table.registryLogins:
    case Table.variableSets:
    case Table.pushedImages:
    case Table.certificates:
    case Table.volumes:
    case Table.backupRepositories:
    case Table.stacks:
    case Table.releaseParts:
    case Table.fileTrees:
    case Table.notifiers:
    case Table.slots:
    case Table.acceptedRisks:
    case Table.imagePins:
    case Table.pulledImages:
    case Table.keptObjects:
    case Table.maintenances:
    case Table.incidents:
    case Table.logPurges:
    case Table.nodeCopies:
      return undefined;
  }
}

/** Sets `name.old` and `name.new` where a value changed. */
function noteChange(
  attributes: Map<string, string>,
  name: string,
  before: string | undefined,
  after: string | undefined,
): void {
  if (before === undefined || after === undefined || before === after) return;
  attributes.set(`${name}.old`, before);
  attributes.set(`${name}.new`, after);
}

function describeCluster(
  before: ClusterRow | undefined,
  after: ClusterRow | undefined,
  attributes: Map<string, string>,
): void {
  attributes.set('name', (after ?? before)?.spec.name ?? '');
  for (const field of ['level', 'incarnation', 'rootRotationInProgress'] as const) {
    const [old, now] = [before, after].map((row) => row?.lifecycle[field].toString());
    noteChange(attributes, field.toLowerCase(), old, now);
  }
}

function describeService(
  before: ServiceRow | undefined,
  after: ServiceRow | undefined,
  attributes: Map<string, string>,
): void {
  attributes.set('name', (after ?? before)?.current.spec.name ?? '');
  noteChange(attributes, 'replicas', replicas(before), replicas(after));
  noteChange(
    attributes,
    'image',
    before?.current.spec.task?.container?.image,
    after?.current.spec.task?.container?.image,
  );
  const [old, now] = [before?.lifecycle, after?.lifecycle].map(updateStateWord);
  if (before === undefined || now === undefined || old === now) return;
  if (old !== undefined) attributes.set('updatestate.old', old);
  attributes.set('updatestate.new', now);
}

function updateStateWord(status: ServiceLifecycle | undefined): string | undefined {
  return status && updateStateWords[status.updateState];
}

/** Swarm mode's names for update states, in events and metrics. */
export const updateStateWords: Readonly<Record<UpdateState, string | undefined>> = {
  [UpdateState.updateNone]: undefined,
  [UpdateState.updating]: 'updating',
  [UpdateState.paused]: 'paused',
  [UpdateState.completed]: 'completed',
  [UpdateState.rollbackStarted]: 'rollback_started',
  [UpdateState.rollbackPaused]: 'rollback_paused',
  [UpdateState.rollbackCompleted]: 'rollback_completed',
};

function replicas(row: ServiceRow | undefined): string | undefined {
  return row && replicasOf(row)?.toString();
}

function describeNode(
  before: NodeRow | undefined,
  after: NodeRow | undefined,
  attributes: Map<string, string>,
): void {
  attributes.set('name', (after ?? before)?.status.description?.hostname ?? '');
  noteChange(attributes, 'state', stateWord(before), stateWord(after));
  noteChange(attributes, 'availability', availabilityWord(before), availabilityWord(after));
  noteChange(attributes, 'role', roleWord(before), roleWord(after));
}

function stateWord(row: NodeRow | undefined): string | undefined {
  if (row === undefined) return undefined;
  return nodeStateName(shownStatus(row.status).state).replace(/^node/, '').toLowerCase();
}

function availabilityWord(row: NodeRow | undefined): string | undefined {
  return row === undefined ? undefined : nodeAvailabilityName(row.spec.availability);
}

function roleWord(row: NodeRow | undefined): string | undefined {
  if (row === undefined) return undefined;
  return row.spec.role === NodeRole.manager ? 'manager' : 'worker';
}

function describeTask(
  before: TaskRow | undefined,
  after: TaskRow | undefined,
  attributes: Map<string, string>,
): void {
  const task = after ?? before;
  if (task === undefined) return;
  attributes.set('name', taskName(task));
  if (before !== undefined && after !== undefined) {
    noteChange(
      attributes,
      'state',
      taskStateName(shownState(before)),
      taskStateName(shownState(after)),
    );
    noteChange(
      attributes,
      'desiredstate',
      taskStateName(before.desiredState),
      taskStateName(after.desiredState),
    );
    if (attributes.size === 1) return;
  }
  attributes.set('service', task.serviceId);
  attributes.set('node', task.nodeId);
  const hasExited =
    isRestarting(task) ||
    task.reportedState === TaskState.complete ||
    task.reportedState === TaskState.failed;
  if (hasExited && attributes.has('state.new')) attributes.set('exitcode', String(task.exitCode));
}

/** Returns the attributes of a `health_status` event, or undefined if the task's health is unchanged. */
function describeHealth(
  before: TaskRow | undefined,
  after: TaskRow | undefined,
): ReadonlyMap<string, string> | undefined {
  if (before === undefined || after === undefined) return undefined;
  const health = healthOf(after);
  if (health === undefined || health === healthOf(before)) return undefined;
  return new Map([
    ['name', taskName(after)],
    ['health', health],
    ['service', after.serviceId],
    ['node', after.nodeId],
  ]);
}

/**
 * Derives a task's health from its status. A node reports RUNNING only after the health check has
 * passed, and names a failed check in the task's error. Managers do not know an image's own check,
 * so only a check in the spec makes a task `healthy`.
 */
function healthOf(task: TaskRow): 'healthy' | 'unhealthy' | undefined {
  if (reportedCode(task) === 'unhealthy') return 'unhealthy';
  if (!isUp(task)) return undefined;
  const kind = task.revision.spec.task?.container?.healthcheck?.test[0] ?? 'NONE';
  return kind === 'NONE' ? undefined : 'healthy';
}
