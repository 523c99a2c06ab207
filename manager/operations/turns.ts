// What releases, jobs and drains ask of the table.
import { asId } from '../../common/pure/ids.ts';
import { type Release, ReleaseState, Table } from '../../proto/gen/objects.ts';
import { isScheduled } from '../specs/services/cron-labels.ts';
import { type Hold, placementHold } from '../specs/services/dependencies.ts';
import { deployedStack, isDeployed } from '../stacks/rules/deployed.ts';
import { isPatientDrain } from '../specs/nodes/reboot.ts';
import { isSameVersion } from '../specs/tasks/same-container.ts';
import {
  activeRelease,
  oneOffsOfStack,
  partsOf,
  servicesOfStack,
  stackOf,
} from '../stacks/rules/stack.ts';
import type { ServiceRow, SpecRevisionRow } from '../store/rows.ts';
import type { StackRow } from '../store/tables/stacks.ts';
import type { StoreView } from '../store/view.ts';
import { volumesOfService } from '../volumes/rules/users.ts';
import type { Activity, Wanted } from './activity.ts';
import { migrationsOf } from './migrations.ts';
import { onStack, rulingOn } from './ruling.ts';
import type { OperationKind } from './table.ts';
import { isAtWork, needsOf, stoppedByRelease } from './work.ts';

export function releaseKind({
  data,
  rollbackTo = 0,
  isScheduled,
}: Partial<Release>): OperationKind {
  if (data) return 'data-rollback';
  return isScheduled ? 'update' : rollbackTo > 0 ? 'rollback' : 'deploy';
}

/** The work of a release on a stack, whose own lock and release are not in its way. */
export function releaseWork(
  view: StoreView,
  kind: OperationKind,
  stack: string,
  stops: readonly string[],
): Wanted {
  const row = view.row(Table.stacks, stack);
  const own = servicesOfStack(view, stack).flatMap((one) => volumesOfService(view, one));
  const last = row?.releases.history.findLast((one) => one.endedAtMs > 0 && !one.isCheckpointOnly);
  // A job that a failed release has left may never end, and the next release is its repair. A scheduled run is not the release's.
  const isAbandoned = ({ kind: first, id, sinceMs }: Activity): boolean =>
    first === 'job' &&
    !isCronJob(view.service(asId<'service'>(id))) &&
    last?.state === ReleaseState.releaseFailed &&
    last.startedAtMs <= sinceMs &&
    sinceMs <= last.endedAtMs;
  const { volumes: known = [], copy } = row?.memory ?? {};
  const volumes = [...new Set([...own, ...known, ...(copy?.unfilled.values() ?? [])])];
  return { kind, stacks: [], stops, volumes, owns: isAbandoned };
}

function isCronJob(service: ServiceRow | undefined): boolean {
  return service !== undefined && isScheduled(service.current.spec);
}

/** The first step of a stored release. */
export function firstStepOf(view: StoreView, stack: StackRow, release: Release): Wanted {
  const stops = stoppedByRelease(view, stack.id, release);
  const oneOffs = migrationsOf(view, release).length > 0 ? oneOffIds(view, stack.id) : [];
  return releaseWork(view, releaseKind(release), stack.id, [...stops, ...oneOffs]);
}

/** Each of them may be a migration too, so a release that runs a job meets them all. */
export function oneOffIds(view: StoreView, stack: string): readonly string[] {
  return oneOffsOfStack(view, stack).map(({ id }) => id);
}

/** What a release waits for before its checkpoint. */
export function awaitedByRelease(
  view: StoreView,
  stack: StackRow,
  release: Release,
  nowMs: number,
): Activity | undefined {
  if (release.state !== ReleaseState.releaseRunning || isAtWork(view, release)) return undefined;
  return rulingOn(view, firstStepOf(view, stack, release), nowMs).awaited[0];
}

/** What keeps the next run of a cron job, or the tasks of any job's run, from starting. */
export function awaitedByJob(
  view: StoreView,
  job: ServiceRow,
  kind: 'cron' | 'job',
  nowMs: number,
): Activity | undefined {
  const { spec } = job.current;
  const release = activeRelease(deployedStack(view, spec));
  const parts = release ? partsOf(view, release) : [];
  const part = parts.find((one) => one.spec.service?.name === spec.name);
  const isAwaited = parts.some((one) =>
    one.spec.dependsOn.some(({ name }) => name === part?.spec.name),
  );
  // A release never waits for the run of a cron job.
  const isOfRelease = !isScheduled(spec) && (isAwaited || part?.step !== undefined);
  const owns = (one: Activity): boolean =>
    one.kind === 'held'
      ? !one.stops?.includes(job.id)
      : isOfRelease && (one.release !== undefined || one.kind === 'resuming');
  const wanted = { kind: spec.oneOff ? 'one-off' : kind, stacks: [], owns } as const;
  const { awaited, refuser } = rulingOn(view, { ...wanted, needs: needsOf(view, job) }, nowMs);
  // A release may have begun since the plan of a one-off, when it is too late to refuse.
  return awaited[0] ?? refuser;
}

/** The work for which a drain of the node waits, or would wait, before it stops the service's tasks. */
export function awaitedByDrain(
  view: StoreView,
  nodeId: string,
  service: ServiceRow | undefined,
): Activity | undefined {
  if (service === undefined || !isDeployed(view, service.current.spec)) return undefined;
  const wanted = { ...onStack('drain', stackOf(service.current.spec), [service.id]), nodeId };
  return rulingOn(view, wanted).awaited[0];
}

/** The drained nodes on which the service's tasks may still start, because their drain waits. */
export function nodesAwaitingWork(
  view: StoreView,
  service: ServiceRow | undefined,
): readonly string[] {
  return view
    .nodes()
    .filter((node) => isPatientDrain(node) && awaitedByDrain(view, node.id, service))
    .map(({ id }) => id);
}

/** The end of an activity need not wake the scheduler. */
const holdMs = 500;

/** Why the scheduler may not assign the service's pending tasks of `revision`. */
export function startHold(
  view: StoreView,
  service: ServiceRow,
  revision: SpecRevisionRow,
  clusterMs: number,
): Hold | undefined {
  const hold = placementHold(view, service, revision, clusterMs);
  if (hold || !service.job) return hold;
  // The job decider replaces the task.
  if (!isSameVersion(revision.spec, service.current.spec))
    return { reason: 'waiting for the new version of its job', restMs: undefined };
  const awaited = awaitedByJob(view, service, 'job', clusterMs);
  return awaited && { reason: `waiting for ${awaited.title}`, restMs: holdMs };
}
