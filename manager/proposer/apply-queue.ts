import { freeBytes } from '../../common/pure/text/bytes.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { invariant } from '../../common/pure/invariant.ts';
import { limits } from '../../common/pure/limits.ts';
import type { CommittedEntry, FromConsensus } from '../consensus/port.ts';
import { SnapshotInstaller } from '../store/snapshot-installer.ts';
import type { ApplyResult, SetResult, Store } from '../store/store.ts';
import { maxApplyTurnBytes } from './limits.ts';

type SnapshotChunk = Extract<FromConsensus, { kind: 'snapshotChunk' }>;

type Work =
  | { readonly kind: 'entry'; readonly entry: CommittedEntry }
  | { readonly kind: 'chunk'; readonly chunk: SnapshotChunk };

/** Called with the local and the leader's state checksum for the same log index. */
export type StateComparer = (compared: NonNullable<ApplyResult['compared']>) => void;

/** The result of one round of applying queued entries and snapshot chunks. */
export interface ApplyRound {
  readonly entries: number;
  readonly bytes: number;
  readonly results: readonly SetResult[];
  /**
   * True if a snapshot replaced the store's state. Outcomes of the change sets that the snapshot
   * covers are not in `results`.
   */
  readonly isReplaced: boolean;
}

/**
 * Queue of committed entries and snapshot chunks. It applies them to the store in order, in rounds
 * short enough not to block the event loop.
 */
export class ApplyQueue {
  readonly #store: Store;
  readonly #compared: StateComparer;
  readonly #chunkTaken: () => void;
  readonly #work: Work[] = [];
  #next = 0;
  #installer: SnapshotInstaller | undefined;

  constructor(store: Store, compared: StateComparer, chunkTaken: () => void) {
    this.#store = store;
    this.#compared = compared;
    this.#chunkTaken = chunkTaken;
  }

  get isEmpty(): boolean {
    return this.#next === this.#work.length;
  }

  addEntries(entries: readonly CommittedEntry[]): void {
    for (const entry of entries) this.#work.push({ kind: 'entry', entry });
  }

  addChunk(chunk: SnapshotChunk): void {
    this.#work.push({ kind: 'chunk', chunk });
  }

  /**
   * Applies about `bytes` of queued work, stopping early when `isOver` returns true. Always applies
   * at least one item if any is queued.
   * @throws ShoalError `corrupt`, `levelTooLow`
   */
  round(bytes: number, isOver: () => boolean): ApplyRound {
    const results: SetResult[] = [];
    let entries = 0;
    let entryBytes = 0;
    let done = 0;
    let isReplaced = false;
    for (let work = this.#shift(); work !== undefined; work = this.#shift()) {
      if (work.kind === 'entry') {
        invariant(this.#installer === undefined, 'entries come after the whole snapshot');
        const applied = this.#store.apply(work.entry);
        for (const result of applied.results) results.push(result);
        if (applied.compared !== undefined) this.#compared(applied.compared);
        entries += 1;
        entryBytes += work.entry.data.length;
        done += work.entry.data.length;
      } else {
        isReplaced = this.#install(work.chunk, isOver) || isReplaced;
        done += maxApplyTurnBytes;
      }
      if (done >= bytes || isOver()) break;
    }
    return { entries, bytes: entryBytes, results, isReplaced };
  }

  #shift(): Work | undefined {
    const work = this.#work[this.#next];
    if (work === undefined) return undefined;
    this.#next += 1;
    if (this.isEmpty || this.#next >= limits.consensusCreditEntries) {
      this.#work.splice(0, this.#next);
      this.#next = 0;
    }
    return work;
  }

  /**
   * Installs one slice of a snapshot chunk and requeues the rest at the front. Returns true when
   * the whole snapshot is installed.
   */
  #install(chunk: SnapshotChunk, isOver: () => boolean): boolean {
    const installer = this.#installer ?? new SnapshotInstaller();
    this.#installer = installer;
    installer.feed(chunk.data);
    freeBytes(chunk.data);
    if (installer.step(limits.snapshotSliceRows, isOver)) {
      const rest = { ...chunk, data: new Uint8Array() };
      this.#work.splice(this.#next, 0, { kind: 'chunk', chunk: rest });
      return false;
    }
    this.#chunkTaken();
    if (!chunk.last) return false;
    const state = installer.finish();
    if (state.applied.index !== chunk.index || state.applied.term !== chunk.term) {
      throw new ShoalError('corrupt', 'snapshot is of another entry than its name says');
    }
    this.#store.replace(state);
    this.#installer = undefined;
    return true;
  }
}
