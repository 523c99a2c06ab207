// Finds the containers on this node whose namespaces or volumes a task shares.
import { isTargetOf } from '../../common/pure/docker/share-targets.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import { TaskState } from '../../proto/gen/objects.ts';
import type { Share } from '../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../proto/http/release-request.ts';
import type { ContainerView, Executor } from '../executor/contract.ts';

const nouns: Readonly<Record<string, string>> = { ipc: 'IPC namespace', pid: 'processes' };

export interface ShareParts {
  readonly executor: Executor;
  /** The assignments of this node's tasks, oldest first. */
  readonly peers: () => readonly Assignment[];
  /** True if this run of a task's container has passed a health check ahead of the engine. */
  readonly hasPassedEarly: (container: ContainerView) => boolean;
}

export interface Sharing {
  /** The task's shares, with the id of each target's container. */
  readonly shares: readonly Share[];
  /** Why the container cannot be created or started now, or may not keep running; otherwise empty. */
  readonly obstacle: string;
  /** The container was created for a target that has been replaced since. */
  readonly isOutdated: boolean;
  /** The addresses of the network namespace that the task joins. */
  readonly addresses: readonly string[];
}

export function hasTargets({ spec }: Assignment): boolean {
  return spec?.container?.shares.some(({ mode }) => mode === '') === true;
}

/** The replica of the task's service whose network a sidecar joins, if that is in another slot. */
export function joinedReplica(
  own: Assignment,
  peers: readonly Assignment[],
): Assignment | undefined {
  const service = { name: own.serviceName, labels: own.serviceLabels };
  const joins = (share: Share): boolean => share.kind === 'network' && isTargetOf(share, service);
  const wanted = peers.filter(({ desiredState }) => desiredState <= TaskState.running);
  if (!wanted.some(({ spec }) => spec?.container?.shares.some(joins))) return undefined;
  return wanted
    .filter(({ serviceId, slot }) => serviceId === own.serviceId && slot < own.slot)
    .toSorted((a, b) => a.slot - b.slot || b.specVersion - a.specVersion)[0];
}

/** Suspends a task that restarts in place while it has an obstacle, so that following a target counts as no crash. */
export function heldBy(obstacle: string, assignment: Assignment): Assignment {
  const { inPlace } = assignment;
  if (obstacle === '' || inPlace === undefined || inPlace.suspended) return assignment;
  return { ...assignment, inPlace: { ...inPlace, suspended: true, suspensionCause: obstacle } };
}

export function withTargets(assignment: Assignment, shares: readonly Share[]): Assignment {
  const { spec } = assignment;
  return {
    ...assignment,
    spec: spec?.container && { ...spec, container: { ...spec.container, shares } },
  };
}

/** Compares the task's container, if it has one, with its targets. */
export async function findSharing(
  node: ShareParts,
  assignment: Assignment,
  own: ContainerView | undefined,
  signal: AbortSignal,
): Promise<Sharing> {
  // The rights are checked on the same tasks from which the targets are chosen.
  const peers = node.peers();
  const parts = { ...node, peers: () => peers };
  const shares: Share[] = [];
  const addresses: string[] = [];
  let obstacle = '';
  let isOutdated = false;
  for (const share of assignment.spec?.container?.shares ?? []) {
    const isVolumes = share.kind === 'volumes';
    // A mount outlives the container from which it was copied.
    if (share.mode !== '' || share.isMounted || (isVolumes && own !== undefined)) {
      shares.push(share);
      continue;
    }
    const target = (await targetOf(parts, share, signal))?.container;
    shares.push({ ...share, container: target?.containerId ?? '' });
    obstacle ||= obstacleOf(node, share, target, own);
    isOutdated ||= own !== undefined && target !== undefined && !hasJoined(own, target);
    if (share.kind === 'network') addresses.push(...(target?.addresses ?? []));
  }
  const refusal = assignment.operatorShares ? await refusalOf(parts, assignment, signal) : '';
  return { shares, obstacle: refusal || obstacle, isOutdated, addresses };
}

function obstacleOf(
  { hasPassedEarly }: ShareParts,
  share: Share,
  target: ContainerView | undefined,
  own: ContainerView | undefined,
): string {
  const name = `${share.service || `container ${share.container}`}, whose ${nouns[share.kind] ?? share.kind} it shares,`;
  if (target === undefined) return `waiting for ${name} to run on this node`;
  if (own?.state === 'running') {
    // Each start of a container creates new namespaces.
    const isCurrent = hasJoined(own, target) && target.startedAtMs <= own.startedAtMs;
    return isCurrent ? '' : `restarting, because ${name} has started again`;
  }
  const isWell = target.health === 'healthy' || target.health === 'none' || hasPassedEarly(target);
  return share.awaitsHealth && !isWell ? `waiting for ${name} to be healthy` : '';
}

function hasJoined({ joined = [] }: ContainerView, { containerId }: ContainerView): boolean {
  return joined.includes(containerId);
}

/** Of several tasks, the target is the newest one of the lowest slot that is meant to run. */
async function targetOf(
  { executor, peers }: ShareParts,
  share: Share,
  signal: AbortSignal,
): Promise<{ readonly task?: Assignment; readonly container: ContainerView } | undefined> {
  const isUsable = ({ state }: ContainerView): boolean =>
    share.kind === 'volumes' || state === 'running';
  const isEnding = ({ desiredState }: Assignment): number =>
    Number(desiredState > TaskState.running);
  const tasks = peers()
    .filter(({ serviceName: name, serviceLabels: labels }) => isTargetOf(share, { name, labels }))
    .toReversed()
    .toSorted(
      (a, b) => isEnding(a) - isEnding(b) || a.slot - b.slot || b.specVersion - a.specVersion,
    );
  for (const task of tasks) {
    const container = await executor.inspect(task.taskId, signal);
    if (container !== undefined && isUsable(container)) return { task, container };
  }
  if (share.container === '' || tasks.length > 0) return undefined;
  const container = await executor.inspectNamed(share.container, signal);
  return container !== undefined && isUsable(container) ? { container } : undefined;
}

/** Keeps an operator's container away from a target that has become privileged, or that itself shares with such a one. */
async function refusalOf(
  parts: ShareParts,
  assignment: Assignment,
  signal: AbortSignal,
): Promise<string> {
  const stack = assignment.serviceLabels.get(stackNamespaceLabel);
  const reached = new Set([assignment]);
  for (const { spec } of reached) {
    for (const share of spec?.container?.shares ?? []) {
      const target = await targetOf(parts, share, signal);
      if (target === undefined) continue;
      const { task } = target;
      if (!task?.isOpenToOperators || task.serviceLabels.get(stackNamespaceLabel) !== stack)
        return `held, because sharing with ${share.service || share.container} needs the admin role, and an operator has written this service: an admin may run "shoal service update --force ${assignment.serviceName}"`;
      reached.add(task);
    }
  }
  return '';
}
