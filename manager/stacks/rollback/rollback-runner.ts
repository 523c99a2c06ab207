// The restore of `stack rollback --data`: one operation for all of a stack's volumes, on any nodes.
import { ShoalError } from '../../../common/pure/errors.ts';
import { DataPhase, newReleaseExtension, Table, type Release } from '../../../proto/gen/objects.ts';
import type { LeaderWriter, Write } from '../../leader/leader-writer.ts';
import { putRelease, readReleases } from '../rules/stack.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import type { OperationRun, OperationRunner } from '../../volumes/operation.ts';
import type { NodeBackupClient } from '../../backups/repository/node-client.ts';
import { NodeJobs } from '../../backups/repository/node-jobs.ts';
import {
  discard,
  restoreJob,
  type RestoreParts,
} from '../../backups/volume-restore/restore-runner.ts';
import { unstoppedTasks } from './rules/data-rollback.ts';
import { repeatable } from '../../leader/node-step.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';

type Target = Parameters<typeof discard>[1] & { readonly nodeId: string };
type Rollback = {
  readonly stack: StackRow;
  readonly release: Release;
  readonly data: NonNullable<Release['data']>;
};

/** Passes every other restore on to `restore`. Each step can be repeated, so a new leader continues. */
export function withDataRollbacks(
  parts: RestoreParts,
  writer: LeaderWriter,
  restore: OperationRunner,
): OperationRunner {
  return async (run, signal) => {
    if (run.operation.rollbackOf === '') return await restore(run, signal);
    const now = (): Rollback => rollbackOf(parts.proposer.view, run);
    const enter = (phase: DataPhase): Promise<void> =>
      writer.write(() => phaseChange(now(), phase, writer.nowMs), signal);
    const { phase, checkpointId, keepAs, volumes } = now().data;
    if (phase === DataPhase.dataSwapped) return;
    const targets = run.volumes.map((row) => ({
      nodeId: row.home.nodeId,
      jobs: new NodeJobs(parts, row.home),
      job: {
        ...restoreJob(parts.proposer.view, row, row.operation ?? run.operation),
        checkpointId,
        keepAs,
        sizeBytes: volumes.find(({ name }) => name === row.id)?.sizeBytes ?? 0,
      },
    }));
    try {
      if (phase === DataPhase.dataStaging)
        await onAll(targets, ({ jobs, job }) =>
          jobs.run((client) => client.restore('stage', job, signal), signal, repeatable),
        );
      await enter(DataPhase.dataStopping);
      await run.until(
        () => unstoppedTasks(parts.proposer.view, now().stack.id).length === 0,
        signal,
      );
      // Services of other stacks may read the volumes.
      if (phase !== DataPhase.dataSwapping) await run.stopTasks();
      await run.until(() => now().data.phase === DataPhase.dataSwapping, signal);
      await using group = new TaskGroup(signal);
      group.spawn('end of the release', (inner) =>
        run.until(() => !now(), inner).catch((error: unknown) => group.abort(error)),
      );
      await onAll(targets, (one) => swap(one, group.signal));
      await enter(DataPhase.dataSwapped);
    } catch (error) {
      if (!signal.aborted) await onAll(targets, (one) => discard(parts, one, signal));
      throw error;
    }
  };
}

/** @throws ShoalError `cancelled` if the release has ended before its swap */
function rollbackOf(view: StoreView, { operation }: OperationRun): Rollback {
  const stack = view.row(Table.stacks, operation.rollbackOf);
  const release = stack?.releases.history.find(({ id }) => id === operation.id);
  if (stack && release?.data && (!release.failure || release.data.phase === DataPhase.dataSwapped))
    return { stack, release, data: release.data };
  throw new ShoalError('cancelled', 'the rollback was given up');
}

/** The release's timeout starts again with each phase. */
function phaseChange(
  { stack, release, data }: Rollback,
  phase: DataPhase,
  atMs: number,
): Write | undefined {
  if (data.phase >= phase) return undefined;
  const { hold } = stack.releases;
  const next = {
    ...release,
    data: { ...data, phase },
    extensions: [newReleaseExtension({ atMs })],
  };
  const lifted = hold && phase === DataPhase.dataSwapped ? { ...hold, mixedVolumes: [] } : hold;
  const ops = [putRelease(stack, next, { hold: lifted })];
  return { reason: 'release staging', reads: [readReleases(stack)], ops };
}

/** Past the point of no return. A node that was away may have dropped the staged files. */
function swap({ jobs, job }: Target, signal: AbortSignal): Promise<void> {
  const attempt = async (client: NodeBackupClient): Promise<void> => {
    await client.restore('stage', job, signal);
    await client.restore('swap', job, signal);
  };
  return jobs.run(attempt, signal, { repeat: 'until-removed' });
}

/** Works on the nodes at once, and on each node's volumes in turn. A failure is thrown only when all nodes have ended. */
async function onAll(
  targets: readonly Target[],
  work: (one: Target) => Promise<unknown>,
): Promise<void> {
  const runs = [...Map.groupBy(targets, ({ nodeId }) => nodeId).values()].map(async (own) => {
    for (const one of own) await work(one);
  });
  await Promise.allSettled(runs);
  await Promise.all(runs);
}
