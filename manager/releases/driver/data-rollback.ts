// The decider's part of `stack rollback --data`. `withDataRollbacks` has the nodes stage and swap.
import {
  DataPhase,
  newDataHold,
  PartAction,
  VolumeOperationKind,
  type DataRollback,
  type CheckpointVolume,
} from '../../../proto/gen/objects.ts';
import { removeServiceChange } from '../../controlapi/services/service.ts';
import type { Draft } from '../../store/decider.ts';
import { isLive } from '../../store/task-state.ts';
import {
  activeOperation,
  beginOperation,
  readVolume,
  stopsTasks,
} from '../../volumes/rules/changes.ts';
import { volumeRow, tasksMounting } from '../../volumes/rules/users.ts';
import { dataObstacles, dataProgress, unstoppedTasks, isOnSuspect } from '../data-rollback.ts';
import { countsFromMs } from '../extensions.ts';
import { migrationsAfter } from '../missed-jobs.ts';
import { afterFailure, faultWith } from '../progress.ts';
import {
  isChanged,
  oneOffsOfStack,
  partsOf,
  putRelease,
  readReleases,
  releaseTitle,
  serviceOfPart,
} from '../../specs/stack.ts';
import { verdictDraft } from '../verdict.ts';
import type { Scope } from './steps.ts';
import { unchangedBecause } from '../../../common/pure/unchanged-cause.ts';
import { asId } from '../../../common/pure/ids.ts';
import { isStalled } from '../../lifecycle/node-health.ts';

const pollMs = 500;
/** A disk or an engine that does not answer gets this long before it ends the rollback. */
const stallMs = 20_000;

/** Holds the first step until every volume is swapped. Returns a change set, or when to look again. */
export function awaitData(scope: Scope): Draft | number | undefined {
  const { view, stack, release, nowMs } = scope;
  const { data } = release;
  if (data === undefined || data.phase === DataPhase.dataSwapped) return undefined;
  const fault = faultOf(scope, data);
  if (fault !== undefined) {
    const cause =
      data.phase === DataPhase.dataSwapping
        ? `${stack.id} stays stopped, because ${fault}`
        : unchangedBecause(fault);
    return verdictDraft(stack, afterFailure(release, faultWith('', cause), nowMs));
  }
  if (data.phase === DataPhase.dataWanted) return begin(scope, data) ?? nowMs + pollMs;
  const isUnused = ({ name, nodeId }: CheckpointVolume): boolean =>
    stopsTasks(volumeRow(view, name)) && tasksMounting(view, name, nodeId).length === 0;
  const isStopped =
    data.phase === DataPhase.dataStopping &&
    unstoppedTasks(view, stack.id).length === 0 &&
    data.volumes.every((one) => isUnused(one) && !mayRecover(scope, one));
  return isStopped ? commit(scope, data) : nowMs + pollMs;
}

/** After the commit there is no way back, so a lost node and a timeout are no faults any more. */
function faultOf(scope: Scope, data: DataRollback): string | undefined {
  const { view, stack, release, nowMs } = scope;
  for (const { name } of data.phase === DataPhase.dataWanted ? [] : data.volumes) {
    const row = volumeRow(view, name);
    if (activeOperation(row)?.id !== release.id)
      return `the data could not be restored: ${row?.operation?.error || `volume ${name} has changed`}`;
  }
  if (data.phase === DataPhase.dataSwapping) return undefined;
  if (!release.isExtensible && nowMs >= release.startedAtMs + release.timeoutMs)
    return `it was still ${dataProgress(view, stack)} after ${release.timeoutMs / 1000} s`;
  const needed = [...data.volumes, ...unstoppedTasks(view, stack.id)];
  if (needed.some((one) => mayRecover(scope, one))) return undefined;
  return dataObstacles(view, stack.id, data)[0];
}

/** A suspect node, such as a former leader, soon returns or is given up. */
function mayRecover({ view, release, nowMs }: Scope, on: { readonly nodeId: string }): boolean {
  const node = view.node(asId<'node'>(on.nodeId));
  const sinceMs = Math.min(node?.updatedAtMs ?? 0, countsFromMs(release) + release.timeoutMs);
  return isOnSuspect(view, on) || (isStalled(node) && nowMs < sinceMs + stallMs);
}

/** Begins one restore for all volumes, once none has another operation. */
function begin({ view, stack, release, nowMs }: Scope, data: DataRollback): Draft | undefined {
  const rows = data.volumes.flatMap(({ name }) => volumeRow(view, name) ?? []);
  if (rows.some((row) => activeOperation(row))) return undefined;
  // A job that returns to its earlier version has done its work on that data.
  const same = partsOf(view, release).filter(
    ({ spec }) => spec.action === PartAction.partUnchanged,
  );
  const restores = rows.flatMap((row) =>
    beginOperation([row], {
      id: release.id,
      kind: VolumeOperationKind.operationRestore,
      startedAtMs: nowMs,
      toNodeId: row.home.nodeId,
      replacedId: data.replacedId,
      rollbackOf: stack.id,
      missedRuns: migrationsAfter(view, row.id, data.atMs)
        .filter(({ job }) => same.some(({ spec }) => spec.serviceId === job.id))
        .map(({ runId }) => runId),
    }),
  );
  const staging = putRelease(stack, {
    ...release,
    data: { ...data, phase: DataPhase.dataStaging },
  });
  const reads = [readReleases(stack), ...rows.flatMap(({ id }) => readVolume(view, id))];
  return { reason: 'release staging', reads, claims: [], ops: [...restores, staging] };
}

/** The one record that decides the swap. From here on, a failure must not bring the later specs back. */
function commit({ view, stack, release, nowMs }: Scope, data: DataRollback): Draft {
  // A one-off that has not started yet is meant for the later data.
  const oneOff = oneOffsOfStack(view, stack.id).find(({ id }) =>
    view.tasksOfService(id).some(isLive),
  );
  if (oneOff !== undefined) {
    const { reason, reads, claims, ops } = removeServiceChange(view, oneOff.id);
    return { reason, reads, claims, ops };
  }
  const changed = partsOf(view, release).filter(isChanged);
  const hold = newDataHold({
    mixedVolumes: data.volumes.map(({ name }) => name),
    serviceIds: changed.flatMap((part) => serviceOfPart(view, part)?.id ?? []),
  });
  const swapping = { ...data, phase: DataPhase.dataSwapping, stoppedAtMs: nowMs };
  const ops = [putRelease(stack, { ...release, hasFallback: false, data: swapping }, { hold })];
  const reason = `${releaseTitle(stack.id, release)} swaps its data`;
  return { reason, reads: [readReleases(stack)], claims: [], ops };
}
