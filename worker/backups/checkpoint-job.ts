// A node's part of a checkpoint. `CheckpointJob` describes the exchange with the leader.
import type { Work } from '../../common/ports/disk-room.ts';
import type { ByteStream } from '../../common/ports/streams.ts';
import { checkpointLimits } from '../../common/pure/stacks/checkpoint-limits.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { newBackupResult, type BackupResult, type CheckpointJob } from '../../proto/gen/backups.ts';
import type { HostVolume, SaveOutcome } from '../../proto/ports/volume-host.ts';
import { deadlines } from '../deadlines.ts';
import { requireCommits, saveMemory } from '../volumes/task-databases.ts';
import {
  CheckpointForecast,
  entriesMaxFor,
  hopelessFactor,
  limitAdvice,
  tooSlowText,
  type Attempt,
  type PhaseMs,
} from './checkpoint-forecast.ts';
import { fillShadows, roomFor, type Fill } from './shadow-fill.ts';
import type { CopyEstimate } from './shadow-port.ts';
import { meetLeader } from './shared-pauses.ts';
import type { TreeBackupParts } from './tree-backup.ts';
import { settledHome } from './volume-backup.ts';

/** A file that has changed within this time will probably change again before the pause. */
const recentMs = 10_000;
/** The leader's limit also covers the time before the node began to copy. */
const ownShareOfLimit = 0.8;

export class Checkpoints {
  readonly #parts: TreeBackupParts;
  readonly #forecast = new CheckpointForecast();

  constructor(parts: TreeBackupParts) {
    this.#parts = parts;
  }

  /** Holds no volume and copies nothing. */
  async estimate(job: CheckpointJob, signal: AbortSignal): Promise<BackupResult> {
    const estimates = [];
    for (const { name } of job.volumes) {
      const volume = await this.#parts.copies.host.find(name, signal);
      if (!volume) throw new ShoalError('notFound', `${name} does not exist on the node`);
      estimates.push(await this.#estimate(job, volume, signal));
    }
    const obstacle =
      this.#forecast.whyTooSlow(this.#attempt(job, estimates)) ??
      (await this.#parts.copies.room.refusal(roomFor(estimates, workOf(job)), signal)) ??
      '';
    const asked = job.volumes.map(async (one) => ({
      ...one,
      unsaved: (await saveMemory(this.#parts, one.name, signal, { isDryRun: true }))?.why,
    }));
    return newBackupResult({ obstacle, copied: await Promise.all(asked) });
  }

  /** Holds the volumes in order of name, so that two jobs cannot wait for each other. */
  take(job: CheckpointJob, stream: ByteStream): Promise<BackupResult> {
    const options = { activity: 'taking a checkpoint', preempt: false };
    const holding = ([name, ...rest]: string[], signal: AbortSignal): Promise<BackupResult> =>
      name === undefined
        ? this.#copyHeld(job, stream, signal)
        : this.#parts.copies.hold(name, options, signal, (hold) => holding(rest, hold.signal));
    return holding(job.volumes.map(({ name }) => name).toSorted(), stream.signal);
  }

  async #copyHeld(
    job: CheckpointJob,
    stream: ByteStream,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    const { copies, shadows } = this.#parts;
    const found = [];
    for (const home of job.volumes) {
      const volume = await settledHome(this.#parts, home, signal);
      await requireCommits(copies.host, volume, signal);
      found.push({ home, volume, survey: await this.#estimate(job, volume, signal) });
    }
    const attempt = this.#attempt(
      job,
      found.map(({ survey }) => survey),
    );
    const hopeless = this.#forecast.whyTooSlow(attempt);
    if (hopeless) throw new ShoalError('limitExceeded', hopeless);
    await using opened = new AsyncDisposableStack();
    const fills = [];
    for (const one of found)
      fills.push({
        ...one,
        shadow: opened.use(await shadows.open(one.volume, signal, 'checkpoint')),
      });
    const lost = fills.map(({ shadow }) => shadow.lost);
    const { pausedMs, unsaved } = await this.#fill(
      { ...attempt, job, fills },
      stream,
      AbortSignal.any([signal, ...lost]),
    );
    for (const { shadow } of fills) await shadow.keep(job.id);
    this.#forecast.succeeded(attempt);
    const copied = fills.map(({ home, survey: { sizeBytes } }, at) => ({
      ...home,
      sizeBytes,
      unsaved: unsaved[at]?.why,
    }));
    return newBackupResult({ copied, pausedMs });
  }

  /** @throws ShoalError `conflict` after a near miss, which the leader repeats once */
  async #fill(
    { job, fills, ...attempt }: Attempt & { job: CheckpointJob; fills: readonly Fill[] },
    stream: ByteStream,
    signal: AbortSignal,
  ): Promise<{ pausedMs: number; unsaved: readonly (SaveOutcome | undefined)[] }> {
    const parts = this.#parts;
    const { limits } = attempt;
    let pausedMs = 0;
    let rehearsedMs = 0;
    let hasCopied = false;
    // The wait for room says nothing about the speed of copying.
    const askedMs = parts.clock.nowMs();
    let waitedMs = Infinity;
    let unsaved: readonly (SaveOutcome | undefined)[] = [];
    const durationMs = Math.min(deadlines.memorySaveMs, limits.copy / 3);
    const options = {
      ...(job.isDemanded
        ? { advice: 'deploy when the services write less' }
        : { advice: limitAdvice.pause, limitMs: limits.pause }),
      kind: workOf(job),
      claimed: () => void (waitedMs = parts.clock.nowMs() - askedMs),
      save: async () => {
        unsaved = await Promise.all(
          job.volumes.map(({ name }) => saveMemory(parts, name, signal, { durationMs })),
        );
      },
      ended: (ms: number) => void (pausedMs = ms),
      rehearsed: (ms: number) => {
        rehearsedMs = ms;
        if (ms > hopelessFactor * limits.pause)
          throw new ShoalError('limitExceeded', tooSlowText('pause', ms, limits));
      },
      meet: async (point: string, inner: AbortSignal) => {
        hasCopied = true;
        await meetLeader(parts.clock, stream, point === 'paused', inner);
      },
    };
    try {
      await fillShadows(parts, fills, options, signal);
      return { pausedMs, unsaved };
    } catch (error) {
      const copiedMs = parts.clock.nowMs() - attempt.nowMs - waitedMs;
      if (!hasCopied && copiedMs > ownShareOfLimit * limits.copy)
        this.#forecast.missed(attempt, 'copy');
      const isLate = !job.isDemanded && pausedMs > 0 && isShoalError(error, 'timeout');
      if (isLate || rehearsedMs > hopelessFactor * limits.pause)
        this.#forecast.missed(attempt, 'pause');
      throw isLate && rehearsedMs < limits.pause
        ? new ShoalError('conflict', error.message)
        : error;
    }
  }

  #estimate(job: CheckpointJob, volume: HostVolume, signal: AbortSignal): Promise<CopyEstimate> {
    const { shadows, clock } = this.#parts;
    const sinceMs = clock.wallMs() - recentMs;
    const entriesMax = entriesMaxFor(limitsOf(job));
    return shadows.estimate(volume, { sinceMs, entriesMax }, signal);
  }

  #attempt(job: CheckpointJob, estimates: readonly CopyEstimate[]): Attempt {
    const key = job.volumes
      .map(({ name }) => name)
      .toSorted()
      .join();
    return { key, estimates, limits: limitsOf(job), nowMs: this.#parts.clock.nowMs() };
  }
}

function workOf({ isDemanded }: CheckpointJob): Work {
  return isDemanded ? 'demanded' : 'checkpoint';
}

function limitsOf(job: CheckpointJob): PhaseMs {
  const { copyLimitMs: copy, pauseLimitMs: pause } = checkpointLimits(job);
  return job.isDemanded ? { copy: Infinity, pause: Infinity } : { copy, pause };
}
