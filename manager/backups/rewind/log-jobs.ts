// The jobs of a database's log, as managers send them.
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { RewindRange } from '../../../proto/http/volume-backups.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import {
  newOfflineService,
  newReadLogJob,
  newShipLogJob,
  type BackupResult,
  type LogBase,
  type LogShipping,
  type ReadLogJob,
  type ReplayJob,
  type ResticRepository,
} from '../../../proto/gen/backups.ts';
import { newAssignment } from '../../../proto/gen/dispatcher.ts';
import { newLogState, type LogReplay } from '../../../proto/gen/objects.ts';
import { newContainerSpec, newTaskSpec } from '../../../proto/gen/specs.ts';
import { withClusterLogin } from '../../agents/dispatcher/task-login.ts';
import { deadlines } from '../../deadlines.ts';
import { pinnedImage } from '../../images/rules/image-pin.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { slotsBoundTo, volumeRow } from '../../volumes/rules/users.ts';
import { jobNodeOf, NodeJobs, requireStorage, type NodeJobParts } from '../repository/node-jobs.ts';
import { logRepository } from '../repository/repositories.ts';
import { withCommonFormat } from '../rules/old-restic.ts';
import { knowsLogs, postgresMountOf, rewindTargets, type RewindTarget } from '../rules/rewind.ts';
import { rangeView } from '../rules/log-reports.ts';

type Image = Pick<LogBase, 'image' | 'isPushed'>;

/**
 * Has the home ship the log, and returns how far it is.
 * @param options without `hasKeys`, the job needs no storage, and the node goes on with the keys that it has
 */
export async function shipLog(
  parts: NodeJobParts,
  { volume, service, path, otherPaths, windowMs }: RewindTarget,
  { isUrgent = false, hasKeys = true }: { isUrgent?: boolean; hasKeys?: boolean },
  signal: AbortSignal,
): Promise<LogShipping> {
  const { view } = parts.proposer;
  requireRewind(homeNode(view, volume));
  const job = newShipLogJob({
    name: volume.id,
    serviceId: service.id,
    path,
    otherPaths,
    windowMs,
    nowMs: Math.floor(parts.clock.wallMs()),
    isUrgent,
    log: hasKeys ? logOf(view, volume.id) : undefined,
  });
  const jobs = hasKeys
    ? NodeJobs.ofVolume(parts, volume.home, volume.id)
    : new NodeJobs(parts, volume.home);
  const limit = { clock: parts.clock, durationMs: deadlines.logRoundMs, signal };
  return await withDeadline(limit, (inner) =>
    jobs.run((client) => client.shipLog(job, inner), inner, { repeat: 'never' }),
  );
}

/** Ships the log up to now. Undefined if the volume has no log, or that fails. */
export async function shipNow(
  parts: NodeJobParts,
  name: string,
  signal: AbortSignal,
): Promise<(LogShipping & Image) | undefined> {
  const { view } = parts.proposer;
  const target = rewindTargets(view).find(({ volume }) => volume.id === name);
  if (!target || !isReporting(homeNode(view, target.volume))) return undefined;
  const shipping = await orUndefined(shipLog(parts, target, { isUrgent: true }, signal), signal);
  return shipping?.isCurrent ? { ...shipping, ...imageOf(view, target.service) } : undefined;
}

/** Has a node find the times that the log covers, and with a `target` its base and its last commit. */
export async function readLog(
  parts: NodeJobParts,
  { node, name, ...job }: Partial<ReadLogJob> & { readonly node: NodeRow; readonly name: string },
  signal: AbortSignal,
): Promise<BackupResult> {
  const { view } = parts.proposer;
  requireRewind(node);
  const { log: stored, checks } = volumeRow(view, name)?.backups ?? {};
  const shipped = job.target && (await shipNow(parts, name, signal));
  const value = newReadLogJob({
    ...job,
    log: logOf(view, name),
    known: shipped ? newLogState(shipped) : stored,
    damagedIds: checks?.repositories.flatMap(({ damage }) => damage?.snapshots ?? []) ?? [],
  });
  const jobs = NodeJobs.ofVolume(parts, jobNodeOf(node), name);
  return await jobs
    .run((client, inner) => client.readLog(value, inner), signal)
    .catch((error: unknown) => {
      // The refusal is about the log, whichever node has read it.
      throw isShoalError(error, 'failedPrecondition')
        ? new ShoalError(
            error.code,
            `volume ${name}: ${error.message.replace(`node ${nodeName(node)}: `, '')}`,
          )
        : error;
    });
}

export async function logRanges(
  parts: NodeJobParts,
  node: NodeRow,
  name: string,
  signal: AbortSignal,
): Promise<readonly RewindRange[]> {
  const limit = { clock: parts.clock, durationMs: limits.backupQueryMs, signal };
  const { ranges } = await withDeadline(limit, (inner) => readLog(parts, { node, name }, inner));
  return ranges.map(rangeView);
}

/** The node tries the image of the volume's service, and then the one that the base has recorded. */
export function replayJob(
  view: StoreView,
  { name, id, command }: { readonly name: string; readonly id: string; readonly command: string },
  target: LogReplay,
): ReplayJob {
  const users = slotsBoundTo(view, name).filter(
    (slot) => postgresMountOf(view, slot)?.name === name,
  );
  const { limits: ownLimits, container: own } = users[0]?.service.current.spec.task ?? {};
  const { registryAuth = '', capabilityDrop = [] } = own ?? {};
  const images = [...users.slice(0, 1).map(({ service }) => imageOf(view, service)), target];
  const services = images.map(({ image, isPushed: pushedImage }) => {
    const container = newContainerSpec({ image, pushedImage, registryAuth, capabilityDrop });
    const spec = withClusterLogin(view, newTaskSpec({ container, limits: ownLimits }));
    return newOfflineService({ assignment: newAssignment({ taskId: id, spec }) });
  });
  return { target, services, command, log: logOf(view, name) };
}

function imageOf(view: StoreView, { current: { spec } }: ServiceRow): Image {
  return { image: pinnedImage(view, spec), isPushed: spec.task?.container?.pushedImage === true };
}

function logOf(view: StoreView, name: string): ResticRepository {
  return withCommonFormat(view, logRepository(requireStorage(view), name));
}

/** An older node would ignore a replay, and restore only the snapshot. */
export function requireRewind(node: NodeRow | undefined): void {
  if (node === undefined || knowsLogs(node)) return;
  const message = `node ${nodeName(node)} needs a newer Shoal for a database's log: run "shoal cluster upgrade"`;
  throw new ShoalError('failedPrecondition', message, { fields: { isLasting: true } });
}
