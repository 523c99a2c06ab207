// What a node checks before a task counts as running, and what the managers keep of its findings.
import { limits } from '../../../common/pure/limits.ts';
import { newReadinessChecks, type ReadinessChecks } from '../../../proto/gen/dispatcher.ts';
import {
  newTaskReadiness,
  newTcpPort,
  Table,
  type TaskReadiness,
  type TcpPort,
} from '../../../proto/gen/objects.ts';
import { slotIdOf, slotIn } from '../../orchestrator/slot/slot.ts';
import { networkGuests } from '../../stacks/plan/rules/network-guests.ts';
import { activeRelease, stackOf } from '../../stacks/rules/stack.ts';
import { returnOf } from '../../stacks/rules/data-hold.ts';
import { isDeployed } from '../../stacks/rules/deployed.ts';
import { obstacleCauses, publishedTargets, servedTargets } from '../../specs/tasks/readiness.ts';
import { isSameVersion, routePorts } from '../../specs/tasks/same-container.ts';
import { isJobSpec } from '../../store/job.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { servesTraffic } from '../../specs/tasks/serving.ts';
import { sharesOf, sharedServices } from '../../specs/services/shares.ts';
import { isHealthAwaited } from './sharing.ts';
import { mayMigrate } from '../../lifecycle/tie.ts';
import { awaitedProbes } from '../../stacks/release/rules/route-probes.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { nodeLocalNetworks } from '../../allocator/attachments.ts';
import { predefinedNetworkIds } from '../../../common/pure/net/network-kinds.ts';

export function readinessChecksOf(view: StoreView, task: TaskRow): ReadinessChecks | undefined {
  const { spec } = task.revision;
  if (isJobSpec(spec)) return undefined;
  const hasGuests =
    (spec.route !== undefined || publishedTargets(spec).length > 0) &&
    networkGuests(view, spec).size > 0;
  // A guest may own the ports. It must not wait for a task that waits for them.
  const isLent = hasGuests && isHealthAwaited(view, spec);
  const target = soleTarget(view, spec);
  const front = target?.current.spec ?? spec;
  const routed = isLent ? [] : routePorts(front);
  if (routed.length === 0 && !isDeployed(view, spec)) return undefined;
  const ran = slotIn(view, task.serviceId, slotIdOf(task)).tasks.filter(
    (one) => one.id !== task.id && one.runningSinceMs > 0,
  );
  const isProven = hasGuests || ran.some((one) => isSameVersion(one.revision.spec, spec));
  if (!isDeployed(view, spec))
    return newReadinessChecks({ awaitedPorts: asPorts(routed), isProven });
  const [probe, ...moreProbes] = isProven ? [] : awaitedProbes(view, task);
  return newReadinessChecks({
    awaitedPorts: asPorts([...new Set([...routed, ...(isLent ? [] : inheritedPorts(task, ran))])]),
    watchedPorts: asPorts(publishedTargets(front)),
    findsCheckProgram: true,
    awaitsListener: returnOf(view, task.revision) !== undefined,
    checksWhenListening: ownsNetwork(view, spec),
    probe,
    moreProbes,
    isProven,
    sharesPorts:
      hasGuests ||
      (!isProven && mayMigrate(view, task)) ||
      (target !== undefined && !view.tasksOfService(target.id).some(servesTraffic)),
    hasDeadline: activeRelease(view.row(Table.stacks, stackOf(spec))) !== undefined,
  });
}

/** False if a listener in the task's network namespace may belong to another program. */
function ownsNetwork(view: StoreView, spec: ServiceSpec): boolean {
  return (
    !sharesOf(spec).some(({ kind }) => kind === 'network') &&
    !nodeLocalNetworks(view, spec).some(({ id }) => id === predefinedNetworkIds.host) &&
    networkGuests(view, spec).size === 0
  );
}

/** The service whose network a task alone joins, and whose ports it therefore awaits. */
function soleTarget(view: StoreView, spec: ServiceSpec): ServiceRow | undefined {
  const target = sharedServices(view, spec).find(({ share }) => share.kind === 'network')?.service;
  return target !== undefined && networkGuests(view, target.current.spec).size === 1
    ? target
    : undefined;
}

/** The ports that the slot's task served before the update that has created `task`. */
function inheritedPorts(task: TaskRow, ran: readonly TaskRow[]): readonly number[] {
  const { spec, version } = task.revision;
  if (!task.byUpdate || spec.endpoint === undefined) return [];
  const earlier = ran.filter((one) => one.revision.version < version);
  // A rollback cannot expect a port that only the newer version has opened.
  const old = earlier.findLast((one) => isSameVersion(one.revision.spec, spec)) ?? earlier.at(-1);
  return old === undefined ? [] : servedTargets(old, spec);
}

/** Bounds what a node has reported. */
export function storedReadiness(
  task: TaskRow,
  reported: TaskReadiness | undefined,
): TaskReadiness | undefined {
  // A later run of the container must not hide that this one may have had clients.
  const hasListened = Boolean(task.readiness?.hasListened) || Boolean(reported?.hasListened);
  if (reported === undefined) return hasListened ? newTaskReadiness({ hasListened }) : undefined;
  const { obstacle, detail, isLasting } = reported;
  const open = new Set(reported.openPorts.map(({ port }) => port));
  const isKnown = obstacleCauses.has(obstacle);
  return newTaskReadiness({
    route: routesOf(task.revision.spec).find(({ name }) => name === reported.route)?.name ?? '',
    hasListened,
    stopFault: reported.stopFault.slice(0, limits.taskTextLength),
    earlyCheck: reported.earlyCheck,
    ...(isKnown && { obstacle, detail: detail.slice(0, limits.taskTextLength), isLasting }),
    openPorts: asPorts(publishedTargets(task.revision.spec).filter((port) => open.has(port))),
  });
}

function asPorts(numbers: readonly number[]): readonly TcpPort[] {
  return numbers.map((port) => newTcpPort({ port }));
}
