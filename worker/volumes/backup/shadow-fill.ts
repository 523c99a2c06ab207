import type { Clock } from '../../../common/ports/clock.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import type { LocalCopies } from '../local-copies.ts';
import { pauseLimitMs } from './pause-plan.ts';
import type { ShadowCopy, TreeSurvey } from './shadow-port.ts';
import type { Pause, VolumeWriters } from './volume-writers.ts';

/** A file's timestamps come from a coarser clock than the daemon's. */
export const timestampSlackMs = 2000;
/** A step before the pause is repeated until it is this quick, because the pause has to make up for its duration. */
const catchUp = { quickMs: 250, rounds: 3 };

export interface FillParts {
  readonly copies: LocalCopies;
  readonly writers: VolumeWriters;
  readonly clock: Clock;
}

export interface Fill {
  readonly volume: HostVolume;
  readonly shadow: ShadowCopy;
  readonly survey: TreeSurvey;
}

interface FillOptions extends Pick<Pause<void>, 'ended' | 'advice'> {
  readonly limitMs?: number;
  readonly freeShare?: number;
  /** Has databases write what they hold in memory, shortly before the pause. */
  readonly save?: () => Promise<void>;
  /** Waits for other nodes at each of these points. */
  readonly meet?: (point: 'copied' | 'ready' | 'paused', signal: AbortSignal) => Promise<void>;
}

/** Makes the shadow copies equal to their volumes at one instant. Only what keeps changing is copied during the pause. */
export async function fillShadows(
  { copies, writers, clock }: FillParts,
  fills: readonly Fill[],
  { meet, save, freeShare, ...pause }: FillOptions,
  signal: AbortSignal,
): Promise<void> {
  const volumes = fills.map(({ volume }) => volume);
  const flush = async (): Promise<void> => {
    for (const volume of volumes) await copies.host.flush(volume, signal);
  };
  const update = async (): Promise<void> => {
    const flushedMs = clock.wallMs() - timestampSlackMs;
    await flush();
    for (const { shadow } of fills) await shadow.update(flushedMs, signal);
  };
  const prepare = async (): Promise<void> => {
    await save?.();
    for (const step of [update, flush]) await repeatUntilQuick(clock, step);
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
  for (const { shadow, survey } of fills) await shadow.reserve(survey, freeShare);
  await update();
  await meet?.('copied', signal);
  // Any file may have changed by the time of the pause.
  const limits = fills.map(({ survey }) =>
    pauseLimitMs({ ...survey, changedBytes: survey.sizeBytes }),
  );
  await writers.paused(volumes, { limitMs: Math.max(...limits), ...pause, prepare, read }, signal);
}

async function repeatUntilQuick(clock: Clock, step: () => Promise<void>): Promise<void> {
  for (let round = 0; round < catchUp.rounds; round += 1) {
    const startedMs = clock.nowMs();
    await step();
    if (clock.nowMs() - startedMs < catchUp.quickMs) return;
  }
}
