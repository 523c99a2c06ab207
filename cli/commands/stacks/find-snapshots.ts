// Looks up the snapshots of the volumes that a deploy would start empty.
import { withDeadline } from '../../../common/run/deadline.ts';
import type { VolumeSnapshot } from '../../../proto/http/volume-backups.ts';
import { CliError, type CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { deadlines } from '../../deadlines.ts';

/** Each lookup keeps a core of the manager busy for a second. */
const width = 2;

export interface FoundSnapshots {
  /** Oldest first, by volume. */
  readonly byVolume: ReadonlyMap<string, readonly VolumeSnapshot[]>;
  /** Names the volumes that could not be looked up, and the cause. */
  readonly failure: string | undefined;
}

/** Gives up on the remaining volumes after the first timeout, so that an unreachable location costs it only once. */
export async function findSnapshots(
  context: CommandContext,
  names: readonly string[],
  signal: AbortSignal,
): Promise<FoundSnapshots> {
  const byVolume = new Map<string, readonly VolumeSnapshot[]>();
  const deadline = { clock: context.clock, durationMs: deadlines.snapshotSearchMs, signal };
  const waiting = [...names];
  let cause = '';
  const lookUp = async (name: string, inner: AbortSignal): Promise<void> => {
    try {
      const query = { name };
      byVolume.set(
        name,
        await callRoute(context, 'GET /shoal/volumes/snapshots', { query }, inner),
      );
    } catch (error) {
      signal.throwIfAborted();
      if (inner.aborted) {
        cause = `no response within ${deadline.durationMs / 1000} s`;
        waiting.length = 0;
      } else if (error instanceof CliError) cause = error.message;
      else throw error;
    }
  };
  const work = async (): Promise<void> => {
    for (let name = waiting.shift(); name !== undefined; name = waiting.shift())
      await withDeadline(deadline, lookUp.bind(undefined, name));
  };
  await Promise.all(Array.from({ length: width }, work));
  const unknown = names.filter((name) => !byVolume.has(name)).join(', ');
  const failure = `cannot tell whether the backup repository has snapshots of ${unknown} (${cause})`;
  return { byVolume, failure: unknown === '' ? undefined : failure };
}
