// Where one member of a placement group may run, whatever the others need.
import { ComposeLabel } from '../../../../common/pure/labels/labels.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { NodeAvailability, PublishMode } from '../../../../proto/gen/specs.ts';
import { hasBehaviour } from '../../../specs/services/behaviours.ts';
import { nodeMatcher } from '../../../specs/nodes/constraint.ts';
import { lastPlaced } from '../../../specs/tasks/succession.ts';
import type { NodeRow, ServiceRow } from '../../../store/rows.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';
import type { StoreView } from '../../../store/view.ts';
import { isRequired, membersWith, placedTasks } from './groups.ts';
import { isBound, type VolumeUse } from '../mounts.ts';
import { isHostPath } from '../policy.ts';
import { hasUnrecordedVolumes } from '../slots.ts';
import { slotUsesOf, volumeRow } from '../users.ts';
import { allowsWriters, isShipped, replicasAtMost } from '../databases/writers.ts';
import { sharedServices } from '../../../specs/services/shares.ts';
import { deviceHolders } from '../device-holders.ts';
import { nodeIs } from '../../../store/node-status.ts';

export interface Member {
  readonly service: ServiceRow;
  /** Its volumes and host paths that have a home. */
  readonly volumes: readonly VolumeRow[];
  /** The nodes to which data or `shoal.placement.sticky` ties it. If there are none, it can follow its group. */
  readonly pins: readonly string[];
  /** The node that it cannot leave even if its volumes move. */
  readonly fixedNodeId: string | undefined;
  /** Its own placement puts its replicas on several nodes. */
  readonly spreads: boolean;
  /** The services outside its project whose container it shares, and their nodes. */
  readonly targets: readonly { readonly name: string; readonly nodeIds: readonly string[] }[];
  readonly matches: (node: NodeRow) => boolean;
}

export function memberOf(view: StoreView, service: ServiceRow): Member {
  const uses = slotUsesOf(view, service).flatMap((slot) => slot.uses);
  const volumes = [
    ...new Set(uses.filter(isBound).flatMap(({ name }) => volumeRow(view, name) ?? [])),
  ];
  const meets = nodeMatcher(service.current.spec.task?.placement?.constraints ?? []);
  const tasks = placedTasks(view, service);
  // A node whose engine does not answer lacks the engine's labels.
  const matches = (node: NodeRow): boolean =>
    meets(node) ||
    (node.status.description?.engineAvailable !== true &&
      tasks.some(({ nodeId }) => nodeId === node.id));
  // New constraints move a volume.
  const homes = volumes.filter(({ id, home }) => {
    const node = view.node(asId<'node'>(home.nodeId));
    return node === undefined || isHostPath(id) || matches(node);
  });
  const hasCopies = uses.some((use) => isOwnCopy(service, use));
  const fixed = fixedNodeOf(view, service, hasCopies);
  const fixedNodeId = fixed && matches(fixed) ? fixed.id : undefined;
  const pins = homes.length > 0 ? homes.map(({ home }) => home.nodeId) : [fixedNodeId ?? []].flat();
  return {
    service,
    volumes,
    pins,
    targets: targetsOf(view, service),
    fixedNodeId,
    matches,
    spreads: spreads(service, hasCopies),
  };
}

function targetsOf(view: StoreView, service: ServiceRow): Member['targets'] {
  return sharedServices(view, service.current.spec)
    .map((shared) => shared.service)
    .filter(({ id }) => !membersWith(view, service, isRequired).some((one) => one.id === id))
    .map((target) => ({
      name: target.current.spec.name,
      nodeIds: placedTasks(view, target).map(({ nodeId }) => nodeId),
    }));
}

/** The name of a target that runs, but not on that node. */
export function missedTarget({ targets }: Member, nodeId: string): string | undefined {
  return targets.find(({ nodeIds }) => nodeIds.length > 0 && !nodeIds.includes(nodeId))?.name;
}

/** True for a node that is neither down nor drained. */
export function isOpen(node: NodeRow | undefined): boolean {
  return !nodeIs(node, 'suspect', 'down') && node?.spec.availability !== NodeAvailability.drain;
}

/** True for data that each node has of its own. A copy of shipped files counts only if the user has chosen that policy. */
function isOwnCopy({ current: { spec } }: ServiceRow, use: VolumeUse): boolean {
  return !isBound(use) && !use.isReadOnly && (allowsWriters(spec) || !isShipped(spec, use.name));
}

function fixedNodeOf(
  view: StoreView,
  service: ServiceRow,
  hasCopies: boolean,
): NodeRow | undefined {
  const tasks = view.tasksOfService(service.id);
  const last = lastPlaced(tasks.filter(({ runningSinceMs }) => runningSinceMs > 0));
  if (hasBehaviour(service.current.spec, ComposeLabel.sticky))
    return (
      view.node(last?.nodeId ?? asId<'node'>(service.placement?.stickyNodeId ?? '')) ??
      deviceHolders(view, service.current.spec)[0]
    );
  if (last === undefined || !(hasCopies || hasUnrecordedVolumes(view, last))) return undefined;
  const node = view.node(last.nodeId);
  return isOpen(node) ? node : undefined;
}

function spreads({ current: { spec } }: ServiceRow, hasCopies: boolean): boolean {
  const replicas = replicasAtMost(spec);
  if (replicas <= 1) return false;
  const { maxReplicas = 0, spreadPreferences = [] } = spec.task?.placement ?? {};
  const hasHostPort = (spec.endpoint?.ports ?? []).some(
    ({ publishMode, publishedPort }) => publishMode === PublishMode.host && publishedPort > 0,
  );
  return (
    hasCopies ||
    hasHostPort ||
    spreadPreferences.length > 0 ||
    (maxReplicas > 0 && maxReplicas < replicas)
  );
}
