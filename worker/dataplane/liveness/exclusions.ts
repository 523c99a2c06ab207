// Decides which backends of the managers' endpoint sets a node excludes from load balancing.
import type { EndpointSet } from '../../../proto/gen/dispatcher.ts';

/** Ids of containers that do not run. Those of `tasks` never run again. Those of `attachments` may, and include tasks that restart in place. */
export interface DeadContainers {
  readonly tasks: ReadonlySet<string>;
  readonly attachments: ReadonlySet<string>;
}

export interface Exclusions extends DeadContainers {
  readonly silentNodes: ReadonlySet<string>;
  /** Nodes to which no path has ever worked. Unlike silent nodes, they are no last resort. */
  readonly barredNodes: ReadonlySet<string>;
}

/** A task or an attached container that traffic is sent to. */
export interface Backend {
  readonly id: string;
  readonly nodeId: string;
}

export const noneDead: DeadContainers = { tasks: new Set(), attachments: new Set() };

/**
 * Returns the endpoint set without its dead containers, and without the backends on unresponsive
 * nodes unless no others are left. Members keep their addresses.
 */
export function inRotation(set: EndpointSet, exclusions: Exclusions): EndpointSet {
  if (!someBackend(set, (backend) => isExcluded(backend, exclusions))) return set;
  const members = usable(
    set.members.filter(({ serving }) => serving),
    exclusions,
  );
  const endpoints = usable(
    set.endpoints.map(({ taskId, nodeId }) => ({ id: taskId, nodeId })),
    exclusions,
  );
  return {
    ...set,
    endpoints: set.endpoints.filter(({ taskId }) => endpoints.has(taskId)),
    members: set.members.map((member) => ({ ...member, serving: members.has(member.id) })),
  };
}

/** Ids of the sets for which `inRotation` may differ between two exclusions. */
export function affectedSets(
  sets: Iterable<EndpointSet>,
  { before, after }: { before: Exclusions; after: Exclusions },
): string[] {
  const changed = {
    tasks: before.tasks.symmetricDifference(after.tasks),
    attachments: before.attachments.symmetricDifference(after.attachments),
    silentNodes: before.silentNodes.symmetricDifference(after.silentNodes),
    barredNodes: before.barredNodes.symmetricDifference(after.barredNodes),
  };
  if (Object.values(changed).every(({ size }) => size === 0)) return [];
  return [...sets]
    .filter((set) => someBackend(set, (backend) => isExcluded(backend, changed)))
    .map(({ serviceId }) => serviceId);
}

/**
 * The dead backends of the sets, by node id. Only a backend's own node can report it.
 *
 * @param knownTasks tasks that were found dead before. They stay dead, because their node stops reporting a task as soon as the managers have
 * removed it there, and this node may lag behind.
 */
export function findDead(
  sets: Iterable<EndpointSet>,
  reports: ReadonlyMap<string, DeadContainers>,
  knownTasks: ReadonlySet<string>,
): Map<string, DeadContainers> {
  const dead = new Map<string, { tasks: Set<string>; attachments: Set<string> }>();
  for (const set of sets) {
    for (const { id, nodeId } of backendsOf(set)) {
      const report = reports.get(nodeId) ?? noneDead;
      const isTask = report.tasks.has(id) || knownTasks.has(id);
      if (!isTask && !report.attachments.has(id)) continue;
      const ofNode = dead.get(nodeId) ?? { tasks: new Set(), attachments: new Set() };
      (isTask ? ofNode.tasks : ofNode.attachments).add(id);
      dead.set(nodeId, ofNode);
    }
  }
  return dead;
}

/** Ids of the nodes that have a backend, and hence a tunnel. */
export function nodesWithBackends(sets: Iterable<EndpointSet>): Set<string> {
  const nodes = new Set<string>();
  for (const set of sets) for (const backend of backendsOf(set)) nodes.add(backend.nodeId);
  return nodes;
}

export function someBackend(set: EndpointSet, matches: (backend: Backend) => boolean): boolean {
  return backendsOf(set).some(matches);
}

/**
 * Lists the serving backends of a set, possibly with duplicates. Both fields are read because a
 * stored journal may have endpoints without members.
 */
function backendsOf({ members, endpoints }: EndpointSet): Backend[] {
  return [
    ...members.filter(({ serving }) => serving),
    ...endpoints.map(({ taskId, nodeId }) => ({ id: taskId, nodeId })),
  ];
}

function usable(backends: readonly Backend[], exclusions: Exclusions): Set<string> {
  const running = backends.filter((backend) => !isUnusable(backend, exclusions));
  const reachable = running.filter(({ nodeId }) => !exclusions.silentNodes.has(nodeId));
  return new Set((reachable.length > 0 ? reachable : running).map(({ id }) => id));
}

function isExcluded(backend: Backend, exclusions: Exclusions): boolean {
  return exclusions.silentNodes.has(backend.nodeId) || isUnusable(backend, exclusions);
}

function isUnusable(
  { id, nodeId }: Backend,
  { tasks, attachments, barredNodes }: Exclusions,
): boolean {
  return tasks.has(id) || attachments.has(id) || barredNodes.has(nodeId);
}
