// The default timeout of a release starts again after a wait for its turn, a grace period, a copy of data, and a pull or a copy of files that advances.
import { asId } from '../../../../common/pure/ids.ts';
import {
  newReleaseExtension,
  RestartPhase,
  TaskState,
  type Release,
} from '../../../../proto/gen/objects.ts';
import { isStalled } from '../../../lifecycle/node-health.ts';
import { isStillStopping, stopMsMax } from '../../../orchestrator/restart/plan-restart.ts';
import { isWanted } from '../../../orchestrator/slot/slot.ts';
import type { MissingImage } from '../../../orchestrator/update/image-needs.ts';
import type { Draft } from '../../../store/decider.ts';
import type { TaskRow } from '../../../store/rows.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { putRelease, readReleases, serviceOfPart, tasksOfRemoved } from '../../rules/stack.ts';
import { isUp } from '../../../store/task-state.ts';
import { copiedVolumes } from '../../checkpoints/rules/scope.ts';
import { longestTimeoutMs } from '../../../specs/routes/routes.ts';
import { takingRelease } from '../../checkpoints/rules/steps.ts';

/** A shorter wait moves no deadline. A longer one is stored this often, so that a new leader knows it. */
export const extensionStepMs = 30_000;
/** Ends a transfer that keeps starting over. */
const transferMsMax = 6 * 3_600_000;

export interface Moment {
  readonly view: StoreView;
  readonly stack: StackRow;
  readonly release: Release;
  /** Cluster time. */
  readonly nowMs: number;
}

/** Cluster time from which the timeout counts. An updated service may be down, so it gains nothing from the later waits of others. */
export function countsFromMs(release: Release, part?: PartRow): number {
  const times = release.extensions.map(({ service, atMs }) =>
    part?.before && part.step && part.spec.name !== service
      ? Math.min(atMs, part.updatedAtMs)
      : atMs,
  );
  const beganAtMs = release.isExtensible ? release.beganAtMs : 0;
  return Math.max(release.startedAtMs, beganAtMs, release.checkpoint?.createdAtMs ?? 0, ...times);
}

/** The change set that moves the deadline for a service that waits now, if one is due. */
export function extensionFor(
  moment: Moment,
  part: PartRow,
  image: MissingImage | undefined,
  isWaiting: boolean,
): Draft | undefined {
  const { view, stack, release, nowMs } = moment;
  const { name } = part.spec;
  const lastMs = Math.max(countsFromMs(release, part), part.updatedAtMs);
  if (!release.isExtensible || nowMs < lastMs + extensionStepMs) return undefined;
  // The leader stores the progress of a checkpoint itself.
  const isCopying =
    !takingRelease(stack) &&
    copiedVolumes(view, stack, release).some(
      ({ nodeId }) => !isStalled(view.node(asId<'node'>(nodeId))),
    );
  const isTransferring =
    nowMs <= part.updatedAtMs + transferMsMax && (isCopying || isPulling(moment, part, image));
  if (!isWaiting && !isTransferring && !awaitsStop(moment, part)) return undefined;
  const extensions = [
    ...release.extensions.filter(({ service }) => service !== name),
    newReleaseExtension({ service: name, atMs: nowMs }),
  ];
  const ops = [putRelease(stack, { ...release, extensions })];
  return { reason: 'release staging', reads: [readReleases(stack)], claims: [], ops };
}

/** A node reports a preparing task again only when it has advanced. */
function isPulling({ view, nowMs }: Moment, part: PartRow, image?: MissingImage): boolean {
  const advances = ({ reportedState, appliedAtMs, placedAtMs }: TaskRow): boolean =>
    reportedState === TaskState.preparing &&
    appliedAtMs > Math.max(placedAtMs + extensionStepMs, nowMs - extensionStepMs);
  return image?.isAdvancing === true || tasksOf(view, part).filter(isWanted).some(advances);
}

/** The task of a removed service may still hold a network, a volume, or a lock of its program. */
function awaitsStop({ view, stack, nowMs }: Moment, part: PartRow): boolean {
  const own = tasksOf(view, part);
  // The container of a stopped service starts again only once it has ended.
  const isSuspending = (task: TaskRow): boolean =>
    task.errorCode === 'reboot' &&
    (task.restart?.phase ?? RestartPhase.restartDone) === RestartPhase.restartDone &&
    !isStalled(view.node(task.nodeId)) &&
    nowMs < part.updatedAtMs + stopMsMax(task);
  if (own.filter(isWanted).some(isSuspending)) return true;
  const waiting = own.filter((task) => isWanted(task) && !isUp(task));
  if (waiting.length === 0) return false;
  const removed = tasksOfRemoved(view, stack.id);
  // Newer tasks can stop again and again, as for backups, and the release would never end.
  const older = own.filter(({ createdAtMs }) => createdAtMs <= part.updatedAtMs);
  const awaited = waiting.some(({ reportedState }) => reportedState < TaskState.starting)
    ? [...older, ...removed]
    : removed.filter(({ revision }) => revision.spec.name === part.spec.service?.name);
  return awaited.some(
    (task) =>
      isStillStopping(view, task) &&
      !isStalled(view.node(task.nodeId)) &&
      nowMs < task.updatedAtMs + stopMsMax(task) + longestTimeoutMs(view, task),
  );
}

function tasksOf(view: StoreView, part: PartRow): readonly TaskRow[] {
  const service = serviceOfPart(view, part);
  return service === undefined ? [] : view.tasksOfService(service.id);
}
