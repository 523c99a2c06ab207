// The restore of `stack rollback --data`: one operation for all of a stack's volumes, on any nodes.
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { DataPhase, newReleaseExtension, Table, type Release } from '../../../proto/gen/objects.ts';
import { deadlines } from '../../deadlines.ts';
import type { LeaderWriter, Write } from '../../leader/leader-writer.ts';
import { putRelease, readReleases } from '../../releases/stack.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import type { OperationRun, OperationRunner } from '../operation.ts';
import { NodeJobs } from './node-jobs.ts';
import { discard, restoreJob, type RestoreParts } from './restore-runner.ts';
import { unstoppedTasks } from '../../releases/data-rollback.ts';

const retryMs = 1000;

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
        await onAll(targets, (one) => step(one, 'stage', signal));
      await enter(DataPhase.dataStopping);
      await run.until(
        () => unstoppedTasks(parts.proposer.view, now().stack.id).length === 0,
        signal,
      );
      // Services of other stacks may read the volumes.
      if (phase !== DataPhase.dataSwapping) await run.stopTasks();
      await run.until(() => now().data.phase === DataPhase.dataSwapping, signal);
      await onAll(targets, (one) => swap(parts, one, now, signal));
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

async function step(
  { jobs, job }: Target,
  kind: 'stage' | 'swap',
  signal: AbortSignal,
): Promise<void> {
  await jobs.run((client) => client.restore(kind, job, signal), signal, deadlines.backupNodeMs);
}

/** Waits for the node for as long as it belongs to the cluster. It may have dropped the staged files meanwhile. */
async function swap(
  { proposer, clock }: RestoreParts,
  target: Target,
  check: () => unknown,
  signal: AbortSignal,
): Promise<void> {
  for (; ; await clock.sleep(retryMs, signal)) {
    check();
    try {
      await step(target, 'stage', signal);
      return await step(target, 'swap', signal);
    } catch (error) {
      const isAway = isShoalError(error, 'unavailable') || isShoalError(error, 'engineUnavailable');
      if (!isAway || proposer.view.node(asId(target.nodeId)) === undefined) throw error;
    }
  }
}

/** Works on the nodes at once, and on each node's volumes in turn. A failure is thrown only when all nodes have ended. */
async function onAll(
  targets: readonly Target[],
  work: (one: Target) => Promise<void>,
): Promise<void> {
  const runs = [...Map.groupBy(targets, ({ nodeId }) => nodeId).values()].map(async (own) => {
    for (const one of own) await work(one);
  });
  await Promise.allSettled(runs);
  await Promise.all(runs);
}
