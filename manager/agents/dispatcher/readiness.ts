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
import { activeRelease, stackOf } from '../../releases/stack.ts';
import { isDeployed } from '../../specs/deployed.ts';
import { obstacleCauses, publishedTargets, servedTargets } from '../../specs/readiness.ts';
import { isSameVersion } from '../../specs/same-container.ts';
import { isJobSpec } from '../../store/job.ts';
import { hasFeature } from '../../store/levels.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { sharedServices } from '../../specs/shares.ts';
import { networkGuests } from './sharing.ts';

export function readinessChecksOf(view: StoreView, task: TaskRow): ReadinessChecks | undefined {
  const { spec } = task.revision;
  if (isJobSpec(spec)) return undefined;
  // The ports may be those of a service that joins this one's network, and starts only once this one is ready.
  const isLent =
    (spec.route !== undefined || publishedTargets(spec).length > 0) &&
    networkGuests(view, spec).size > 0;
  const front = frontOf(view, spec);
  const routed = front.route === undefined || isLent ? [] : [front.route.port];
  if (routed.length === 0 && !isDeployed(view, spec)) return undefined;
  const ran = slotIn(view, task.serviceId, slotIdOf(task)).tasks.filter(
    (one) => one.id !== task.id && one.runningSinceMs > 0,
  );
  const isProven = isLent || ran.some((one) => isSameVersion(one.revision.spec, spec));
  if (!isDeployed(view, spec))
    return newReadinessChecks({ awaitedPorts: asPorts(routed), isProven });
  return newReadinessChecks({
    awaitedPorts: asPorts([...new Set([...routed, ...(isLent ? [] : inheritedPorts(task, ran))])]),
    watchedPorts: asPorts(publishedTargets(front)),
    findsCheckProgram: true,
    isProven,
    hasDeadline: activeRelease(view.row(Table.stacks, stackOf(spec))) !== undefined,
  });
}

/** The service whose ports a task awaits: its own, or the one whose network it alone joins. */
function frontOf(view: StoreView, spec: ServiceSpec): ServiceSpec {
  const target = sharedServices(view, spec).find(({ share }) => share.kind === 'network')?.service
    .current.spec;
  return target !== undefined && networkGuests(view, target).size === 1 ? target : spec;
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

/** Bounds what a node has reported, or drops it if the cluster's level lacks it. */
export function storedReadiness(
  view: StoreView,
  task: TaskRow,
  reported: TaskReadiness | undefined,
): TaskReadiness | undefined {
  if (reported === undefined || !hasFeature(view, 'readiness')) return undefined;
  const { obstacle, detail, isLasting } = reported;
  const open = new Set(reported.openPorts.map(({ port }) => port));
  const isKnown = obstacleCauses.has(obstacle);
  return newTaskReadiness({
    stopFault: reported.stopFault.slice(0, limits.taskTextLength),
    ...(isKnown && { obstacle, detail: detail.slice(0, limits.taskTextLength), isLasting }),
    openPorts: asPorts(publishedTargets(task.revision.spec).filter((port) => open.has(port))),
  });
}

function asPorts(numbers: readonly number[]): readonly TcpPort[] {
  return numbers.map((port) => newTcpPort({ port }));
}
