import type { Log } from '../../../common/ports/log.ts';
import { nextReplacedId } from '../../../common/pure/backups/replaced-content.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import {
  newDumpLoading,
  newRestoreVolumeJob,
  type RestoreVolumeJob,
} from '../../../proto/gen/backups.ts';
import {
  newBackupSuccess,
  type LogReplay,
  VolumeOperationState,
  type VolumeOperation,
  Table,
} from '../../../proto/gen/objects.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { nodeNameOf, nodeRefOf } from '../../specs/nodes/names.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { asId } from '../../../common/pure/ids.ts';
import { replayJob, requireRewind } from '../rewind/log-jobs.ts';
import { copyOf } from '../../stacks/rules/stack-copy.ts';
import { restoreCommand } from './restore-moment.ts';
import { activeOperation, putOperation } from '../../volumes/rules/changes.ts';
import { slotsUsing, volumeRow } from '../../volumes/rules/users.ts';
import { BackupLabel } from '../../../common/pure/labels/labels.ts';
import { backupLabel } from '../rules/backup-labels.ts';
import { dumpLoaderOf } from '../rules/dumps.ts';
import { offlineService } from './offline-service.ts';
import type { StoreView } from '../../store/view.ts';
import type { OperationRun, OperationRunner } from '../../volumes/operation.ts';
import { NodeJobs, type NodeJobParts } from '../repository/node-jobs.ts';
import { snapshotsBefore, snapshotText } from '../volumes/shrunk-snapshot.ts';
import { restoredPair } from './pair-restore.ts';
import { versionGuard } from './version-guard.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { previewLabel } from '../../../common/pure/stacks/previews.ts';
import { errorOf, orUndefined, unlessCode } from '../../../common/run/failures.ts';
import { repeatable } from '../../leader/node-step.ts';

const discardMs = 30_000;
const untilRemoved = { repeat: 'until-removed' } as const;

interface Target {
  readonly jobs: NodeJobs;
  readonly job: RestoreVolumeJob;
}

export interface RestoreParts extends NodeJobParts {
  readonly log: Log;
}

/**
 * Runs `operationRestore`: the node fills a new directory for each volume while the tasks run, and swaps them in once
 * the tasks have stopped. A recovery on another node does not wait for the tasks of the lost home.
 *
 * @param leadership aborts when the term ends. The next leader then continues with the staged directory.
 */
export function restoreRunner(parts: RestoreParts, leadership: AbortSignal): OperationRunner {
  return async (run, signal) => {
    const { id: operationId, toNodeId: nodeId, state, replacedId, source } = run.operation;
    // An import has staged its files before the operation began.
    const isImport = run.operation.importSource !== '';
    const { view } = parts.proposer;
    const node = { nodeId, nodeName: nodeNameOf(view, nodeId) };
    const targets = run.volumes.map((row) => ({
      jobs:
        isImport || replacedId !== '' || source?.id
          ? new NodeJobs(parts, node)
          : NodeJobs.ofVolume(parts, node, source?.name ?? row.id),
      job: { ...restoreJob(view, row, row.operation ?? run.operation), keepAs: keptAs(run, row) },
    }));
    const companions = targets.map(({ job }) => job).filter(isCompanion);
    const step = async (
      verb: 'stage' | 'checkSwap' | 'swap',
      { jobs, job }: Target,
      isCommitted = false,
    ): Promise<void> => {
      try {
        const options = isCommitted ? untilRemoved : repeatable;
        const { replay } = await jobs.run(
          (client) => client.restore(verb, job, signal),
          signal,
          options,
        );
        if (replay) await run.write('log shipped', (row) => replayedOps(row, job.name, replay));
      } catch (error) {
        if (!isShoalError(error, 'corrupt') || job.snapshot === '' || source) throw error;
        const advice = await adviceAfterDamage({ jobs, job }, nodeRefOf(view, nodeId), signal);
        throw new ShoalError('corrupt', `${error.message}. Nothing was changed. ${advice}`);
      }
    };
    try {
      // After the stop, an earlier leader may have swapped. A failure here would hide that.
      if (state === VolumeOperationState.operationPreparing && !isImport)
        for (const { jobs, job } of targets.filter((one) => !isCompanion(one.job))) {
          const guarded = { ...job, guard: versionGuard(view, job.name, run.operation) };
          await step('stage', {
            jobs,
            job: withReplay(view, withLoading(view, guarded, companions)),
          });
        }
      if (targets.some(({ job }) => !job.recover)) await run.stopTasks();
      // A node of 0.7.0 does not know the check.
      if (targets.length > 1)
        for (const one of targets) await unlessCode('notImplemented', step('checkSwap', one, true));
      // Not cut short for the tasks' sake, because only the answer tells whether the swap has happened. Several volumes must not stay half swapped.
      for (const one of targets) await step('swap', one, targets.length > 1);
    } catch (error) {
      for (const one of targets) {
        const active = activeOperation(volumeRow(parts.proposer.view, one.job.name));
        if (!signal.aborted || active?.id !== operationId) await discard(parts, one, leadership);
      }
      throw error;
    }
  };
}

/** The contents that one restore replaces share an id, by which an undo finds them all. */
function keptAs({ operation, volumes }: OperationRun, { home }: VolumeRow): string {
  const isShared = volumes.length > 1 && !operation.source && home.nodeId === operation.toNodeId;
  return isShared ? nextReplacedId([], operation.startedAtMs) : '';
}

export function restoreJob(
  view: StoreView,
  row: VolumeRow,
  operation: VolumeOperation,
): RestoreVolumeJob {
  const labels = new Map(volumeLabels(view, row.id, operation.stack));
  const { preview, history } = view.row(Table.stacks, operation.stack)?.releases ?? {};
  const copied = operation.source?.id ? history?.at(-1)?.checkpoint?.volumes : undefined;
  if (operation.source && preview) labels.set(previewLabel, preview.id);
  return newRestoreVolumeJob({
    name: row.id,
    lineage: row.home.lineage,
    generation: row.home.generation,
    operationId: operation.id,
    snapshot: operation.snapshot,
    recover: row.home.nodeId !== operation.toNodeId,
    labels,
    checkpointId: operation.source?.id ?? '',
    sizeBytes: copied?.find(({ name }) => name === operation.source?.name)?.sizeBytes ?? 0,
    sourceName: operation.source?.name ?? '',
    onlyEmpty: operation.importSource !== '' && !operation.overwrite,
    replacedId: operation.replacedId,
    pairId: restoredPair(row, operation.toNodeId)?.pairId ?? '',
  });
}

function withReplay(view: StoreView, job: RestoreVolumeJob): RestoreVolumeJob {
  const { replay, toNodeId = '', stack = '' } = volumeRow(view, job.name)?.operation ?? {};
  if (replay === undefined) return job;
  const name = job.sourceName || job.name;
  if (volumeRow(view, name)?.backups?.log) requireRewind(view.node(asId<'node'>(toNodeId)));
  const command = job.sourceName
    ? `shoal deploy ${stack} --data-from ${copyOf(view, stack)?.sources[0]}`
    : restoreCommand(view, name, toNodeId);
  return { ...job, replay: replayJob(view, { name, id: job.operationId, command }, replay) };
}

/** Stores how far the node has replayed the log. */
function replayedOps({ id, operation }: VolumeRow, name: string, replay: LogReplay): readonly Op[] {
  const { commitMs, untilMs } = operation?.replay ?? {};
  const isStored = commitMs === replay.commitMs && untilMs === replay.untilMs;
  if (id !== name || operation === undefined || isStored) return [];
  // The snapshot of another volume is no backup of this one.
  const restored = operation.source
    ? undefined
    : newBackupSuccess({
        ...operation.restored,
        snapshot: operation.snapshot,
        atMs: replay.untilMs,
      });
  return [putOperation(id, { ...operation, replay, restored })];
}

/** Adds how to load the job's snapshot, because only the node finds out whether that is a dump. */
function withLoading(
  view: StoreView,
  job: RestoreVolumeJob,
  fillable: readonly RestoreVolumeJob[],
): RestoreVolumeJob {
  if (job.snapshot === '' || job.sourceName !== '') return job;
  const loader = dumpLoaderOf(view, job.name);
  if (typeof loader === 'string') return { ...job, loadRefusal: loader };
  const companions = fillable.filter(({ name }) => loader.points.some((one) => one.name === name));
  if (companions.length + 1 < new Set(loader.points.map(({ name }) => name)).size)
    return {
      ...job,
      loadRefusal: `the dump of ${job.name} now fills other volumes: restore it again`,
    };
  const dump = backupLabel(loader.service.current.spec, BackupLabel.command);
  const hasAllRoles = /\bpg_dumpall\b/.test(dump);
  const load = newDumpLoading({
    service: offlineService(view, loader, job.operationId),
    command: loader.command,
    paths: new Map(loader.points.map(({ path, name }) => [path, name])),
    companions,
    hasAllRoles,
    skipsInitScripts: hasAllRoles,
  });
  return { ...job, load };
}

/** True for a volume that the dump of another volume fills. */
function isCompanion({ snapshot, replacedId, checkpointId }: RestoreVolumeJob): boolean {
  return snapshot === '' && replacedId === '' && checkpointId === '';
}

async function adviceAfterDamage(
  { jobs, job }: Target,
  to: string,
  signal: AbortSignal,
): Promise<string> {
  const listing = jobs.run((client) => client.snapshots(signal), signal);
  const all = (await orUndefined(listing, signal)) ?? [];
  const damaged = all.find(({ id }) => id === job.snapshot);
  if (damaged === undefined)
    return `Choose another from "shoal volume snapshots ${shellQuote(job.name)}"`;
  const before = snapshotsBefore(all, damaged).at(-1);
  if (before === undefined) return 'The repository has no earlier snapshot';
  const verb = job.recover
    ? `recover ${job.name} --to ${to} --from backup --snapshot`
    : `restore ${job.name}`;
  return `Try the snapshot before, ${snapshotText(before)}, with "shoal volume ${verb} ${shellQuote(before.id.slice(0, 8))}"`;
}

export async function discard(
  { clock, log }: RestoreParts,
  { jobs, job }: Target,
  signal: AbortSignal,
): Promise<void> {
  const discarding = withDeadline({ clock, durationMs: discardMs, signal }, (inner) =>
    jobs.run((client) => client.restore('discard', job, inner), inner),
  );
  const error = await errorOf(discarding);
  if (error)
    log.at('warn', 'cannot remove the files of a failed restore', { name: job.name, error });
}

/** The labels with which a task would have created the volume, such as its stack's name. */
export function volumeLabels(
  view: StoreView,
  name: string,
  stack = '',
): ReadonlyMap<string, string> {
  if (stack !== '') return new Map([[stackNamespaceLabel, stack]]);
  const mounts = slotsUsing(view, name).flatMap(
    ({ service }) => service.current.spec.task?.container?.mounts ?? [],
  );
  return mounts.find(({ source }) => source === name)?.volumeLabels ?? new Map();
}
