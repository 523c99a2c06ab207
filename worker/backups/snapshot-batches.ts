import type { Clock } from '../../common/ports/clock.ts';
import { invariant } from '../../common/pure/invariant.ts';
import type { StandbySource } from '../../proto/gen/backups.ts';
import type { CopySnapshot, CopySnapshots } from '../../proto/ports/copy-snapshots.ts';

/** How long the first job of a batch waits for the others, one of which may have failed on the home. */
const gatherMs = 60_000;

interface Batch {
  readonly copyIds: string[];
  readonly full: AbortController;
  readonly taken: Promise<readonly CopySnapshot[]>;
}

/** Lets the backup jobs of a service's volumes wait for each other, so that their snapshots are from one instant. */
export class SnapshotBatches {
  readonly #snapshots: CopySnapshots;
  readonly #clock: Clock;
  readonly #open = new Map<string, Batch>();

  constructor(snapshots: CopySnapshots, clock: Clock) {
    this.#snapshots = snapshots;
    this.#clock = clock;
  }

  /** The signal of the first job applies to the whole batch. The caller disposes of its snapshot. */
  async take(
    { copyId, batchId, batchSize }: StandbySource,
    signal: AbortSignal,
  ): Promise<CopySnapshot> {
    const batch = this.#open.get(batchId) ?? this.#begin(batchId, signal);
    const count = batch.copyIds.push(copyId);
    if (count >= batchSize) batch.full.abort();
    const snapshot = (await batch.taken)[count - 1];
    invariant(snapshot !== undefined, 'each copy of a batch gets a snapshot');
    return snapshot;
  }

  #begin(batchId: string, signal: AbortSignal): Batch {
    const copyIds: string[] = [];
    const full = new AbortController();
    const gather = async (): Promise<readonly CopySnapshot[]> => {
      const early = AbortSignal.any([signal, full.signal]);
      await this.#clock.sleep(gatherMs, early).catch(() => undefined);
      this.#open.delete(batchId);
      signal.throwIfAborted();
      return await this.#snapshots.take(copyIds, signal);
    };
    const batch = { copyIds, full, taken: gather() };
    this.#open.set(batchId, batch);
    return batch;
  }
}
