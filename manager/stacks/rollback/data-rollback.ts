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
import { isLive, isPlaced } from '../../store/task-state.ts';
import {
  activeOperation,
  beginOperation,
  readVolume,
  stopsTasks,
  failOperation,
  volumesOfOperation,
} from '../../volumes/rules/changes.ts';
import { volumeRow, tasksMounting } from '../../volumes/rules/users.ts';
import { dataObstacles, dataProgress, unstoppedTasks, isOnSuspect } from './rules/data-rollback.ts';
import { countsFromMs } from '../release/rules/extensions.ts';
import { migrationsAfter } from '../data/rules/missed-jobs.ts';
import type { ReleaseEvidence } from '../release/rules/progress.ts';
import {
  isChanged,
  oneOffsOfStack,
  partsOf,
  putRelease,
  readReleases,
  releaseTitle,
  serviceOfPart,
  servicesOfStack,
} from '../rules/stack.ts';
import type { Scope } from '../release/steps.ts';
import { unchangedBecause } from '../../../common/pure/stacks/unchanged-cause.ts';
import { asId } from '../../../common/pure/ids.ts';
import { stopJobChange } from '../../controlapi/services/job.ts';
import { isStalled } from '../../lifecycle/node-health.ts';
import { rulingOn } from '../../operations/ruling.ts';
import { firstStepOf } from '../../operations/turns.ts';
import { verdictOf } from '../../orchestrator/verdict/verdict.ts';
import { isActiveRun } from '../../store/job.ts';
import { type Stage, fatal, untilTimeout, unfinished } from '../release/stages.ts';

/** A disk or an engine that does not answer gets this long before it ends the rollback. */
const stallMs = 20_000;

/** Holds the first step until every volume is swapped.  */
export function awaitData(scope: Scope): ReturnType<Stage> {
  const { view, stack, release } = scope;
  const { data } = release;
  if (data === undefined || data.phase === DataPhase.dataSwapped) return [];
  const evidence = evidenceOfData(scope, data);
  if (verdictOf(evidence, scope.nowMs).outcome === 'fail') return evidence;
  if (data.phase === DataPhase.dataWanted) return begin(scope, data) ?? evidence;
  const isUnused = ({ name, nodeId }: CheckpointVolume): boolean =>
    stopsTasks(volumeRow(view, name)) && tasksMounting(view, name, nodeId).length === 0;
  const isStopped =
    data.phase === DataPhase.dataStopping &&
    unstoppedTasks(view, stack.id).length === 0 &&
    data.volumes.every((one) => isUnused(one) && !mayRecover(scope, one));
  return isStopped ? commit(scope, data) : evidence;
}

/** After the commit there is no way back, so a lost node and a timeout are no faults any more. */
function evidenceOfData(scope: Scope, data: DataRollback): readonly ReleaseEvidence[] {
  const { view, stack, release } = scope;
  const isCommitted = data.phase === DataPhase.dataSwapping;
  for (const { name } of data.phase === DataPhase.dataWanted ? [] : data.volumes) {
    const row = volumeRow(view, name);
    if (activeOperation(row)?.id === release.id) continue;
    const why = `the data could not be restored: ${row?.operation?.error || `volume ${name} has changed`}`;
    return fatal(isCommitted ? `${stack.id} stays stopped, because ${why}` : unchangedBecause(why));
  }
  if (isCommitted) return unfinished('it was swapping the data');
  const needed = [...data.volumes, ...unstoppedTasks(view, stack.id)];
  const [obstacle] = needed.some((one) => mayRecover(scope, one))
    ? []
    : dataObstacles(view, stack.id, data);
  return obstacle
    ? fatal(unchangedBecause(obstacle))
    : untilTimeout(scope, dataProgress(view, stack) ?? '');
}

/** A suspect node, such as a former leader, soon returns or is given up. */
function mayRecover({ view, release, nowMs }: Scope, on: { readonly nodeId: string }): boolean {
  const node = view.node(asId<'node'>(on.nodeId));
  const sinceMs = Math.min(node?.updatedAtMs ?? 0, countsFromMs(release) + release.timeoutMs);
  return isOnSuspect(view, on) || (isStalled(node) && nowMs < sinceMs + stallMs);
}

/** Begins one restore for all volumes, once none has another operation. One that only waits gives way. */
function begin({ view, stack, release, nowMs }: Scope, data: DataRollback): Draft | undefined {
  const rows = data.volumes.flatMap(({ name }) => volumeRow(view, name) ?? []);
  const wanted = { ...firstStepOf(view, stack, release), volumes: rows.map(({ id }) => id) };
  const { awaited, interrupted } = rulingOn(view, wanted, nowMs);
  if (awaited.length > 0) return undefined;
  const reads = [readReleases(stack), ...rows.flatMap(({ id }) => readVolume(view, id))];
  const yielding = interrupted
    .filter(({ volumes }) => volumes)
    .flatMap(({ id }) => volumesOfOperation(view, id));
  if (yielding.length > 0) {
    const error = `it gave way to the data rollback of ${stack.id}`;
    const ops = [...new Set(yielding)].flatMap((row) =>
      failOperation(row, { code: 'cancelled', error }, nowMs),
    );
    return { reason: 'release staging', reads, claims: [], ops };
  }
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
  return { reason: 'release staging', reads, claims: [], ops: [...restores, staging] };
}

/** The one record that decides the swap. From here on, a failure must not bring the later specs back. */
function commit({ view, stack, release, nowMs }: Scope, data: DataRollback): Draft {
  // A one-off that has not started yet is meant for the later data.
  const oneOff = oneOffsOfStack(view, stack.id).find(({ id }) =>
    view.tasksOfService(id).some(isLive),
  );
  if (oneOff !== undefined) return removeServiceChange(view, oneOff.id);
  // A job's run must not start again on the earlier data.
  const cut = servicesOfStack(view, stack.id).find(({ id, job }) =>
    job?.runs
      .filter(isActiveRun)
      .some((run) =>
        view
          .tasksOfService(id)
          .some((task) => isPlaced(task) && task.jobIteration === run.iteration),
      ),
  );
  if (cut !== undefined) return { ...stopJobChange(cut), reason: 'release staging' };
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
