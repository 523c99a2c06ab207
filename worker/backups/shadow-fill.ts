import type { RoomRequest, Work } from '../../common/ports/disk-room.ts';
import type { Clock } from '../../common/ports/clock.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import type { LocalCopies } from '../volumes/local-copies.ts';
import { pauseLimitMs } from './pause-plan.ts';
import type { CopyEstimate, ShadowCopy, TreeSize, TreeSurvey } from './shadow-port.ts';
import type { Pause, VolumeWriters } from './volume-writers.ts';

/** A file's timestamps come from a coarser clock than the daemon's. */
export const timestampSlackMs = 2000;
/** A step before the pause is repeated until it is this quick, because the pause has to make up for its duration. */
const catchUp = { quickMs: 250, rounds: 3 };
/** A dump that took this long to write would also take long to copy in the pause. */
const largeSaveMs = 2000;
/** An inode, a directory entry and the lines in the listings. */
const bytesPerEntry = 2048;

export interface FillParts {
  readonly copies: LocalCopies;
  readonly writers: Pick<VolumeWriters, 'paused' | 'running' | 'undisturbed'>;
  readonly clock: Clock;
}

export interface Fill {
  readonly volume: HostVolume;
  readonly shadow: ShadowCopy;
  readonly survey: TreeSurvey & { readonly missing?: TreeSize };
}

interface FillOptions extends Pick<Pause<void>, 'ended' | 'advice'> {
  readonly limitMs?: number;
  /** Has databases write what they hold in memory, shortly before the pause. */
  readonly save?: () => Promise<void>;
  /** By default that of a backup. */
  readonly kind?: Work;
  /** Called once the disks have room. */
  readonly claimed?: () => void;
  /** Gets the duration of the quickest pass before the pause, which the pause will hardly beat. It may throw. */
  readonly rehearsed?: (ms: number) => void;
  /** Waits for other nodes at each of these points. */
  readonly meet?: (point: 'copied' | 'ready' | 'paused', signal: AbortSignal) => Promise<void>;
}

/** Makes the shadow copies equal to their volumes at one instant. Only what keeps changing is copied during the pause. */
export async function fillShadows(
  { copies, writers, clock }: FillParts,
  fills: readonly Fill[],
  { meet, save, kind, claimed, rehearsed, ...pause }: FillOptions,
  signal: AbortSignal,
): Promise<void> {
  const volumes = fills.map(({ volume }) => volume);
  const flush = async (): Promise<void> => {
    for (const volume of volumes) await copies.host.flush(volume, signal);
  };
  let quickestMs = Infinity;
  const update = async (): Promise<void> => {
    const flushedMs = clock.wallMs() - timestampSlackMs;
    await flush();
    let longestMs = 0;
    for (const { shadow } of fills) {
      const startedMs = clock.nowMs();
      await shadow.update(flushedMs, signal);
      longestMs = Math.max(longestMs, clock.nowMs() - startedMs);
    }
    quickestMs = Math.min(quickestMs, longestMs);
  };
  const prepare = async (): Promise<void> => {
    await repeatUntilQuick(clock, update);
    rehearsed?.(quickestMs);
    const savedMs = clock.nowMs();
    await save?.();
    if (clock.nowMs() - savedMs > largeSaveMs) await update();
    await repeatUntilQuick(clock, flush);
    await meet?.('ready', signal);
  };
  const read = async (timed: AbortSignal): Promise<void> => {
    await using group = new TaskGroup(timed);
    if (meet) group.spawn('other nodes', (inner) => meet('paused', inner));
    for (const { volume, shadow } of fills)
      group.spawn(volume.name, (inner) => shadow.finish(inner));
    await group.settle();
    timed.throwIfAborted();
  };
  const sizes = fills.map(({ shadow: { work, isClone }, survey }) => ({
    work,
    isClone,
    missing: survey.missing ?? survey,
  }));
  const claim = await copies.room.claim(roomFor(sizes, kind), signal).catch((error: unknown) => {
    // The links of a refused copy would keep the last checkpoint's room in use.
    if (!signal.aborted) for (const { shadow } of fills) shadow.giveUp(error);
    throw error;
  });
  claimed?.();
  for (const { shadow, volume, survey } of fills) {
    shadow.watchDisk();
    shadow.wrote = copies.count(volume.name, (survey.missing ?? survey).sizeBytes);
  }
  await update().finally(() => claim[Symbol.dispose]());
  await meet?.('copied', signal);
  // Any file may have changed by the time of the pause.
  const limits = fills.map(({ survey }) =>
    pauseLimitMs({ ...survey, changedBytes: survey.sizeBytes }),
  );
  await writers.paused(volumes, { limitMs: Math.max(...limits), ...pause, prepare, read }, signal);
}

export function roomFor(
  all: readonly Pick<CopyEstimate, 'work' | 'isClone' | 'missing'>[],
  kind: Work = all.every(({ isClone }) => isClone) ? 'scratch' : 'copy',
): RoomRequest {
  const wants = all.map(({ work, isClone, missing: { entries, sizeBytes } }) => ({
    path: work,
    bytes: entries * bytesPerEntry + (isClone ? 0 : sizeBytes),
    inodes: entries,
  }));
  return { work: kind, what: 'a local copy', wants };
}

async function repeatUntilQuick(clock: Clock, step: () => Promise<void>): Promise<void> {
  for (let round = 0; round < catchUp.rounds; round += 1) {
    const startedMs = clock.nowMs();
    await step();
    if (clock.nowMs() - startedMs < catchUp.quickMs) return;
  }
}
