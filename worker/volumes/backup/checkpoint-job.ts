// A node's part of a checkpoint. `CheckpointJob` describes the exchange with the leader.
import type { ByteStream } from '../../../common/ports/streams.ts';
import { humanBytes } from '../../../common/pure/byte-size.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { awaitWithin } from '../../../common/run/deadline.ts';
import {
  newBackupResult,
  type BackupResult,
  type CheckpointJob,
} from '../../../proto/gen/backups.ts';
import { deadlines } from '../../deadlines.ts';
import { requireCommits, saveMemory } from '../task-databases.ts';
import { fillShadows, type FillParts } from './shadow-fill.ts';
import type { TreeBackupParts } from './tree-backup.ts';
import { settledHome } from './volume-backup.ts';

/** What an automatic checkpoint may copy on one node without reflinks. */
const copiedBytesMax = 200_000_000;
const advice = '--checkpoint lifts this limit';
const automatic = { limitMs: deadlines.checkpointPauseMs, freeShare: 0.2, advice };
const demanded = { advice: 'deploy when the services write less' };

/** Holds the volumes in order of name, so that two jobs cannot wait for each other. */
export function runCheckpoint(
  parts: TreeBackupParts,
  job: CheckpointJob,
  stream: ByteStream,
): Promise<BackupResult> {
  const options = { activity: 'taking a checkpoint', preempt: false };
  const holding = ([name, ...rest]: string[], signal: AbortSignal): Promise<BackupResult> =>
    name === undefined
      ? copyHeld(parts, job, stream, signal)
      : parts.copies.hold(name, options, signal, (hold) => holding(rest, hold.signal));
  return holding(job.volumes.map(({ name }) => name).toSorted(), stream.signal);
}

async function copyHeld(
  parts: TreeBackupParts,
  { id, volumes, isDemanded }: CheckpointJob,
  stream: ByteStream,
  signal: AbortSignal,
): Promise<BackupResult> {
  await using opened = new AsyncDisposableStack();
  const fills = [];
  let [bytes, pausedMs] = [0, 0];
  for (const home of volumes) {
    const volume = await settledHome(parts, home, signal);
    await requireCommits(parts.copies.host, volume, signal);
    const shadow = opened.use(await parts.shadows.open(volume, signal));
    const survey = await parts.shadows.survey(volume, 0, signal);
    fills.push({ home, volume, shadow, survey });
    if (!shadow.isClone) bytes += survey.sizeBytes;
  }
  if (!isDemanded && bytes > copiedBytesMax) {
    const text = `${humanBytes(bytes)} is too much to copy without reflinks: ${advice}`;
    throw new ShoalError('limitExceeded', text);
  }
  const saveMs = isDemanded ? deadlines.memorySaveMs : deadlines.quickMemorySaveMs;
  let unsaved: readonly (string | undefined)[] = [];
  const options = {
    ...(isDemanded ? demanded : automatic),
    save: async (): Promise<void> => {
      unsaved = await Promise.all(
        volumes.map(({ name }) => saveMemory(parts, name, signal, saveMs)),
      );
    },
    ended: (ms: number) => void (pausedMs = ms),
    meet: (point: string, inner: AbortSignal) => meet(parts, stream, point === 'paused', inner),
  };
  const lost = fills.map(({ shadow }) => shadow.lost);
  await fillShadows(parts, fills, options, AbortSignal.any([signal, ...lost]));
  for (const { shadow } of fills) await shadow.keep(id);
  const copied = fills.map(({ home, survey: { sizeBytes } }, at) => ({
    ...home,
    sizeBytes,
    unsaved: unsaved[at],
  }));
  return newBackupResult({ copied, pausedMs });
}

async function meet(
  { clock }: FillParts,
  stream: ByteStream,
  isPaused: boolean,
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted();
  const answer = stream.write(Uint8Array.of(0)).then(() => stream.read());
  const error = (): Error => new ShoalError('cancelled', 'the other nodes did not pause in time');
  const limit = { clock, durationMs: deadlines.allPausedMs, signal, error };
  if (!(await (isPaused ? awaitWithin(limit, answer) : awaitSignal(answer, signal)))) throw error();
}
