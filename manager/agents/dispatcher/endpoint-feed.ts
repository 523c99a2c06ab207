import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { isSameBalancing } from '../../specs/ports/balancing-labels.ts';
import { openCanary, trialVersion } from '../../specs/services/open-canary.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { ClusterRow, NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { Feed } from './feed.ts';
import { isMember, isReachableEarly, namesNetworks } from './overlay-set.ts';
import { isStarting } from './planned-restart.ts';
import { presenceOn } from './presence.ts';
import { isSamePeer, isSameRouteSettings, peerOf } from './topology.ts';
import { servesTraffic } from '../../specs/tasks/serving.ts';
import { isSameMember } from '../../specs/nodes/floating.ts';
import { affectsNames } from '../../stacks/release/rules/reserved-names.ts';
import { affectsRoutes } from '../../stacks/release/rules/reserved-routes.ts';
import { hasSameDeadTasks } from '../../store/node-status.ts';
import { isPaused } from '../../orchestrator/update/update-status.ts';
import { activeRelease, servicesOfStack } from '../../stacks/rules/stack.ts';

/**
 * The key for the topology in an endpoint feed. Every other key is a service id or an attachment
 * id.
 */
export const topologyKey = 'topology';
/** Stands for `topologyKey` when the topology only gains a peer. */
export const joinKey = 'join';
/** Stands for the sets of all reserved routes and names, whose ids begin with it. */
export const reservedKey = 'reserved/';

/** Creates a feed of changes to the endpoint sets and the topology. */
export function endpointFeed(view: () => StoreView): Feed<string> {
  const feed: Feed<string> = new Feed((event) => {
    if (event.table === Table.nodes && !isSamePresence(event.before, event.after))
      for (const id of setsOn(view(), asId<'node'>(event.key))) feed.add(id);
    if (event.table === Table.maintenances || opensOrClosesCopy(event) || mayEndRestart(event))
      for (const { id } of servicesOfStack(view(), event.key)) feed.add(id);
    // Requests wait for a paused update only as long as its release may roll it back.
    if (event.table === Table.stacks && activeRelease(event.before) !== undefined)
      for (const { id, lifecycle } of servicesOfStack(view(), event.key))
        if (isPaused(lifecycle)) feed.add(id);
    if (affectsRoutes(event) || affectsNames(event)) feed.add(reservedKey);
    return keyOf(event);
  });
  return feed;
}

function opensOrClosesCopy({ table, before, after }: StoreEvent): boolean {
  return table === Table.stacks && before?.memory.copy?.isClosed !== after?.memory.copy?.isClosed;
}

/** Another command may take over a service that `compose restart` has stopped. */
function mayEndRestart({ table, before }: StoreEvent): boolean {
  return (
    table === Table.stacks &&
    before?.releases.commands.some(({ verb }) => verb === 'restart') === true
  );
}

function isSamePresence(before: NodeRow | undefined, after: NodeRow | undefined): boolean {
  return presenceOn(before) === presenceOn(after) && hasSameDeadTasks(before, after);
}

function* setsOn(view: StoreView, nodeId: NodeId): Iterable<string> {
  for (const task of view.tasksOfNode(nodeId)) if (isMember(task)) yield task.serviceId;
  for (const { id, spec } of view.attachments()) if (spec.nodeId === nodeId) yield id;
}

function keyOf({ table, key, before, after }: StoreEvent): string | undefined {
  if (table === Table.tasks) return changedService(before, after);
  if (table === Table.services) return isSameService(before, after) ? undefined : key;
  if (table === Table.nodes) {
    if (!isSameMember(before, after)) return topologyKey;
    if (isSamePeer(before, after)) return undefined;
    return before && peerOf(before) ? topologyKey : joinKey;
  }
  if (table === Table.networks || table === Table.logPurges) return topologyKey;
  if (table === Table.apiTokens) return before && after ? undefined : topologyKey;
  if (table === Table.clusters) return isSameCluster(before, after) ? undefined : topologyKey;
  return table === Table.attachments ? key : undefined;
}

function isSameCluster(before: ClusterRow | undefined, after: ClusterRow | undefined): boolean {
  return (
    before?.lifecycle.mesh?.round === after?.lifecycle.mesh?.round &&
    JSON.stringify(before?.spec.floatingAddresses) ===
      JSON.stringify(after?.spec.floatingAddresses) &&
    isSameRouteSettings(before?.spec.routes, after?.spec.routes)
  );
}

function isSameService(before: ServiceRow | undefined, after: ServiceRow | undefined): boolean {
  if (before?.endpoint !== after?.endpoint) return false;
  if (openCanary(before?.lifecycle)?.share !== openCanary(after?.lifecycle)?.share) return false;
  if (openCanary(before?.lifecycle)?.takesAll !== openCanary(after?.lifecycle)?.takesAll)
    return false;
  if (before?.current.spec.route !== undefined) {
    if (trialVersion(before.lifecycle) !== trialVersion(after?.lifecycle)) return false;
    // A planned restart ends with its update, or with a successor that cannot be placed.
    if (before.lifecycle?.updateState !== after?.lifecycle?.updateState) return false;
    if (before.placement !== after?.placement) return false;
  }
  if (before?.current === after?.current) return true;
  if (namesNetworks(before?.current) || namesNetworks(after?.current)) return false;
  if ((before?.current.spec.route ?? after?.current.spec.route) !== undefined) return false;
  if (before === undefined || after === undefined) return true;
  return isSameBalancing(before.current.spec.labels, after.current.spec.labels);
}

function changedService(
  before: TaskRow | undefined,
  after: TaskRow | undefined,
): string | undefined {
  const task = after ?? before;
  if (task?.revision.spec.route && isStarting(before) !== isStarting(after)) return task.serviceId;
  const was = before !== undefined && isMember(before) ? before : undefined;
  const is = after !== undefined && isMember(after) ? after : undefined;
  if (was === undefined || is === undefined) return (was ?? is)?.serviceId;
  const isSame =
    was.addresses === is.addresses &&
    was.nodeId === is.nodeId &&
    (was.containerId === is.containerId || !(servesTraffic(is) || isReachableEarly(is))) &&
    isReachableEarly(was) === isReachableEarly(is) &&
    was.readiness?.hasListened === is.readiness?.hasListened &&
    servesTraffic(was) === servesTraffic(is);
  return isSame ? undefined : is.serviceId;
}
