import { isShoalError } from '../../common/pure/errors.ts';
import { invariant } from '../../common/pure/invariant.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { ConfState } from '../raft/snapshot.ts';
import type { Delivery } from './delivery.ts';
import type { DriverOptions } from './options.ts';
import type { SnapshotPiece, Storage } from './storage.ts';
import type { SnapshotMark } from './wal/record.ts';

/**
 * After a snapshot fails on a full disk, it is retried this many times per `snapshotEntries`
 * entries.
 */
const retries = 10;

/** Estimated overhead of one log entry beyond its payload, in memory and in replay at startup. */
const entryCostBytes = 2048;

/** Delay before retrying a snapshot that a follower needs, even if no new entries were applied. */
const missedRetryMs = 2000;

export interface SnapshotParts {
  readonly options: DriverOptions;
  readonly storage: Storage;
  readonly delivery: Delivery;
  readonly clock: Clock;
  /** Returns the Raft configuration at `index`; undefined if it is still the initial one. */
  readonly confStateAt: (index: number) => ConfState | undefined;
  /** Asks the main thread for a snapshot at its applied index. */
  readonly want: () => void;
  /** Called once the write-ahead log references a new snapshot. */
  readonly saved: (mark: SnapshotMark) => void;
}

/**
 * Requests a snapshot from the main thread when the log has grown enough, and writes it to disk.
 */
export class SnapshotTaker {
  readonly #parts: SnapshotParts;
  #appliedIndex: number;
  #isWanted = false;
  /** True if a follower needs a newer snapshot than the latest. */
  #isMissed = false;
  /**
   * True if the snapshot in progress hit a full disk or was superseded by the leader's. Its
   * remaining chunks are discarded.
   */
  #isGivenUp = false;
  /** After a failed snapshot, the next one waits until the applied index reaches this value. */
  #fromIndex = 0;
  /** After a failed snapshot, the earliest time to retry one that a follower needs. */
  #fromMs = 0;

  constructor(parts: SnapshotParts) {
    this.#parts = parts;
    this.#appliedIndex = this.#markIndex;
  }

  /** Records the main thread's applied index, and requests a snapshot if one is due. */
  applied(index: number): void {
    this.#appliedIndex = Math.max(this.#appliedIndex, index);
    this.#want();
  }

  /** Requests a snapshot because a follower needs a newer one. */
  miss(): void {
    this.#isMissed = true;
    this.#want();
  }

  /**
   * Abandons the local snapshot in progress after a newer one from the leader was installed.
   * @throws disk errors.
   */
  async installed(): Promise<void> {
    if (this.#isWanted) await this.#giveUp();
  }

  /** Writes a chunk of the requested snapshot. @throws `storageFailed`, or disk errors. */
  async save(piece: SnapshotPiece): Promise<void> {
    invariant(this.#isWanted, 'a snapshot is sent only when it is wanted');
    invariant(piece.index <= this.#appliedIndex, 'a snapshot holds only what was applied');
    if (!this.#isGivenUp && piece.index <= this.#markIndex) await this.#giveUp();
    if (!this.#isGivenUp) await this.#store(piece);
    if (!piece.last) return;
    this.#isWanted = false;
    if (this.#isGivenUp) this.#postpone();
    else this.#saved();
    this.#want();
  }

  get #markIndex(): number {
    return this.#parts.storage.log.mark?.index ?? 0;
  }

  get #isPausing(): boolean {
    const isUrgent = this.#isMissed && this.#parts.clock.nowMs() >= this.#fromMs;
    return this.#appliedIndex < this.#fromIndex && !isUrgent;
  }

  #want(): void {
    if (this.#isWanted || this.#isPausing) return;
    const { options, delivery } = this.#parts;
    const since = this.#appliedIndex - this.#markIndex;
    const isLong =
      since >= options.snapshotEntries || delivery.bytesSinceSnapshot >= options.snapshotBytes;
    if (since <= 0 || !(this.#isMissed || (isLong && this.#isWorthIt(since)))) return;
    this.#isWanted = true;
    this.#isMissed = false;
    delivery.noteSnapshotWanted();
    this.#parts.want();
  }

  /**
   * A snapshot of a large store is expensive and hits all members at once. So it waits until the
   * log that it would replace costs as much.
   */
  #isWorthIt(entries: number): boolean {
    const { options, delivery, storage } = this.#parts;
    const bytes = delivery.bytesSinceSnapshot;
    const costBytes = bytes + entries * entryCostBytes;
    return costBytes >= (storage.log.mark?.bytes ?? 0) || bytes >= options.waitingBytes / 2;
  }

  /**
   * Writes a snapshot chunk. A full disk only abandons the snapshot, since the log still has every
   * entry.
   */
  async #store(piece: SnapshotPiece): Promise<void> {
    const { storage, confStateAt } = this.#parts;
    try {
      const isNamed = await storage.saveChunk(piece, confStateAt(piece.index));
      this.#isGivenUp = !isNamed;
    } catch (error) {
      if (!isShoalError(error, 'limitExceeded')) throw error;
      await this.#giveUp();
    }
  }

  async #giveUp(): Promise<void> {
    this.#isGivenUp = true;
    await this.#parts.storage.giveUpSnapshot();
  }

  #saved(): void {
    const { delivery, storage, saved } = this.#parts;
    delivery.noteSnapshotDone();
    if (storage.log.mark !== undefined) saved(storage.log.mark);
  }

  #postpone(): void {
    this.#isGivenUp = false;
    const { clock, options } = this.#parts;
    this.#fromIndex = this.#appliedIndex + Math.ceil(options.snapshotEntries / retries);
    this.#fromMs = clock.nowMs() + missedRetryMs;
  }
}
