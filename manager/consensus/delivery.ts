import { invariant } from '../../common/pure/invariant.ts';
import type { CommittedEntry } from './port.ts';

/**
 * Maximum entry bytes per message to the main thread, which applies a message without yielding. A
 * larger entry is sent alone.
 */
const messageBytes = 256 * 1024;
/** Maximum number of entries per message to the main thread. */
const messageEntries = 512;

/**
 * Delivers committed entries to the main thread in order, exactly once, and within its flow-control
 * credit.
 *
 * Entries committed in the same event-loop iteration share a message.
 */
export class Delivery {
  readonly #send: (entries: readonly CommittedEntry[]) => void;
  readonly #waiting: CommittedEntry[] = [];
  #waitingBytes = 0;
  #creditEntries = 0;
  #creditBytes = 0;
  #sentIndex = 0;
  #lastIndex = 0;
  #isFlushPlanned = false;
  /** Index of a snapshot being sent to the main thread. Entries are held until it has arrived. */
  #heldAt: number | undefined;
  #milestone: { readonly index: number; reached(): void } | undefined;
  #bytesSinceSnapshot = 0;
  #bytesAtWanted = 0;

  constructor(send: (entries: readonly CommittedEntry[]) => void) {
    this.#send = send;
  }

  /** Index of the latest committed entry. */
  get lastIndex(): number {
    return this.#lastIndex;
  }

  /** Highest log index delivered to the main thread, as an entry or in a snapshot. */
  get sentIndex(): number {
    return this.#sentIndex;
  }

  /** Bytes of committed entries that wait for flow-control credit. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Bytes of entries committed since the last completed snapshot was requested. */
  get bytesSinceSnapshot(): number {
    return this.#bytesSinceSnapshot;
  }

  noteSnapshotWanted(): void {
    this.#bytesAtWanted = this.#bytesSinceSnapshot;
  }

  noteSnapshotDone(): void {
    this.#bytesSinceSnapshot -= this.#bytesAtWanted;
    this.#bytesAtWanted = 0;
  }

  /** Starts delivery after `index`, up to which the startup snapshot reaches. Called once. */
  begin(index: number): void {
    this.#sentIndex = index;
    this.#lastIndex = index;
  }

  /** Discards queued entries in favour of a snapshot at `index`, and pauses until `release`. */
  restart(index: number): void {
    this.#heldAt = index;
    this.#waiting.length = 0;
    this.#waitingBytes = 0;
    this.#bytesSinceSnapshot = 0;
    this.#bytesAtWanted = 0;
    this.#sentIndex = index;
    this.#lastIndex = index;
  }

  /** Resumes delivery after the snapshot at `index` was sent, unless a newer one superseded it. */
  release(index: number): void {
    if (this.#heldAt !== index) return;
    this.#heldAt = undefined;
    this.#planFlush();
  }

  /** Calls `reached` once all entries up to `index` are delivered, before any later entry is. */
  whenReached(index: number, reached: () => void): void {
    this.#milestone = { index, reached };
    this.#planFlush();
  }

  addCredit(entries: number, bytes: number): void {
    this.#creditEntries += entries;
    this.#creditBytes += bytes;
    this.#planFlush();
  }

  /** Queues the next committed entry for delivery. */
  add(entry: CommittedEntry): void {
    invariant(entry.index === this.#lastIndex + 1, 'entries are committed in order');
    this.#lastIndex = entry.index;
    this.#waiting.push(entry);
    this.#waitingBytes += entry.data.length;
    this.#bytesSinceSnapshot += entry.data.length;
    this.#planFlush();
  }

  #planFlush(): void {
    if (this.#isFlushPlanned) return;
    this.#isFlushPlanned = true;
    queueMicrotask(() => {
      this.#isFlushPlanned = false;
      this.#flush();
    });
  }

  #flush(): void {
    while (this.#heldAt === undefined) {
      this.#passMilestone();
      const count = this.#countSendable();
      if (count === 0) return;
      const entries = this.#waiting.splice(0, count);
      for (const entry of entries) {
        this.#waitingBytes -= entry.data.length;
        this.#creditBytes -= entry.data.length;
      }
      this.#creditEntries -= count;
      this.#sentIndex += count;
      this.#send(entries);
    }
  }

  #passMilestone(): void {
    if (this.#milestone === undefined || this.#sentIndex < this.#milestone.index) return;
    const milestone = this.#milestone;
    this.#milestone = undefined;
    milestone.reached();
  }

  /**
   * Counts the queued entries that fit in the credit and one message, up to the milestone index.
   */
  #countSendable(): number {
    const last = this.#milestone?.index ?? Number.POSITIVE_INFINITY;
    const countMax = Math.min(this.#creditEntries, messageEntries, last - this.#sentIndex);
    let bytes = 0;
    let count = 0;
    for (const entry of this.#waiting) {
      bytes += entry.data.length;
      const isTooMuch = bytes > this.#creditBytes || (count > 0 && bytes > messageBytes);
      if (count >= countMax || isTooMuch) break;
      count += 1;
    }
    return count;
  }
}
