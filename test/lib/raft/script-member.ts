import type { RaftOptions } from '../../../manager/raft/config.ts';
import { decodeConfChange } from '../../../manager/raft/confchange/change.ts';
import type { Entry } from '../../../manager/raft/entry.ts';
import { MemoryStorage } from '../../../manager/raft/log/memory-storage.ts';
import type { Message } from '../../../manager/raft/message.ts';
import { RawNode } from '../../../manager/raft/raw-node.ts';
import type { Ready } from '../../../manager/raft/ready.ts';
import { isEmptyHardState, type HardState, type Snapshot } from '../../../manager/raft/snapshot.ts';

/** A test state machine: returns the new state after applying one command. */
export type Fold = (state: Uint8Array, command: Uint8Array) => Uint8Array;

export interface MemberSetup {
  readonly options: Omit<RaftOptions, 'storage'>;
  readonly start: Snapshot;
  readonly fold: Fold;
  readonly observer?: MemberObserver;
}

/**
 * Callbacks for the entries that a Raft member persists or applies, and the snapshots that it
 * restores.
 */
export interface MemberObserver {
  appended(id: number, entries: readonly Entry[]): void;
  applied(id: number, entry: Entry): void;
  restored(id: number, snapshot: Snapshot): void;
}

/**
 * A member's storage. It serves snapshots of the newest state, but persists only the last snapshot
 * taken.
 */
class HistoryStorage extends MemoryStorage {
  history: Snapshot[];
  /** The last persisted snapshot, from which the member restarts. */
  kept: Snapshot;

  constructor(first: Snapshot) {
    super();
    this.history = [first];
    this.kept = first;
  }

  override snapshot(): Snapshot | undefined {
    return this.history.at(-1);
  }

  override clone(): HistoryStorage {
    const copy = this.copyTo(new HistoryStorage(this.kept));
    copy.history = [...this.history];
    return copy;
  }
}

/** A scripted Raft member, with its storage, its state machine and its queued work. */
export class ScriptMember {
  node: RawNode;
  readonly storage: HistoryStorage;
  readonly isAsync: boolean;
  appendWork: Message[] = [];
  applyWork: Message[] = [];
  /** The number of times that this member has restarted. */
  lives = 0;
  readonly #setup: MemberSetup;

  constructor(setup: MemberSetup, original?: ScriptMember) {
    const { options, start } = setup;
    this.isAsync = options.asyncStorageWrites;
    this.#setup = setup;
    this.storage = original?.storage.clone() ?? new HistoryStorage(start);
    if (original === undefined && start.index > 0) this.storage.applySnapshot(start);
    this.node =
      original?.node.clone(this.storage) ?? new RawNode({ ...options, storage: this.storage });
  }

  /**
   * Copies the Raft member with all its state. The copy shares only the observer and the options.
   */
  clone(): ScriptMember {
    const copy = new ScriptMember(this.#setup, this);
    copy.appendWork = [...this.appendWork];
    copy.applyWork = [...this.applyWork];
    copy.lives = this.lives;
    return copy;
  }

  get id(): number {
    return this.#setup.options.id;
  }

  get state(): Snapshot {
    const state = this.storage.history.at(-1);
    if (state === undefined) throw new Error('a member has a history');
    return state;
  }

  /**
   * Persists and applies a `Ready`, but does not send its messages. Does nothing if storage writes
   * are asynchronous.
   */
  doReady(ready: Ready): void {
    if (this.isAsync) return;
    this.write(ready.hardState, ready.entries, ready.snapshot);
    this.apply(ready.committedEntries);
  }

  /**
   * Performs the oldest queued storage write and returns its request; undefined if none is queued.
   */
  doAppendWork(): Message | undefined {
    const work = this.appendWork.shift();
    if (work !== undefined) {
      const { term, vote, commit } = work;
      this.write({ term, vote, commit }, work.entries, work.snapshot);
    }
    return work;
  }

  doApplyWork(): Message | undefined {
    const work = this.applyWork.shift();
    if (work !== undefined) this.apply(work.entries);
    return work;
  }

  /**
   * Simulates a crash during a storage write: only the snapshot and the first `entries` entries
   * become durable.
   */
  writePartly(entries: number): void {
    const work = this.appendWork.shift();
    if (work === undefined) return;
    this.write(undefined, work.entries.slice(0, entries), work.snapshot);
  }

  /** Restarts the Raft member from its durable state and drops its queued work. */
  restart(): void {
    this.lives += 1;
    this.appendWork = [];
    this.applyWork = [];
    this.storage.history = [this.storage.kept];
    const applied = this.storage.kept.index;
    this.node = new RawNode({ ...this.#setup.options, applied, storage: this.storage });
  }

  /**
   * Takes a snapshot and compacts all but `trailing` entries before it. Returns false if there is
   * no newer state to snapshot.
   */
  keepSnapshot(trailing: number): boolean {
    const { state, storage } = this;
    const { applied } = this.node.status();
    // Only entries that the Raft node knows to be applied may be compacted.
    if (state.index > applied || state.index <= storage.kept.index) return false;
    storage.noteSnapshot(state);
    storage.kept = state;
    const upTo = state.index - trailing;
    if (upTo >= storage.firstIndex()) storage.compact(upTo);
    return true;
  }

  write(
    hardState: HardState | undefined,
    entries: readonly Entry[],
    snapshot: Snapshot | undefined,
  ): void {
    if (hardState !== undefined && !isEmptyHardState(hardState)) {
      this.storage.setHardState(hardState);
    }
    if (snapshot !== undefined) this.#restore(snapshot);
    this.storage.append(entries);
    if (entries.length > 0) this.#setup.observer?.appended(this.id, entries);
  }

  #restore(snapshot: Snapshot): void {
    if (!this.storage.applySnapshot(snapshot)) return;
    this.storage.kept = snapshot;
    if (snapshot.index > this.state.index) this.storage.history.push(snapshot);
    this.#setup.observer?.restored(this.id, snapshot);
  }

  apply(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const previous = this.state;
      // Skip entries that a snapshot has already covered while they were queued.
      if (entry.index <= previous.index) continue;
      const change = decodeConfChange(entry);
      this.storage.history.push({
        data:
          entry.type === 'EntryNormal'
            ? this.#setup.fold(previous.data, entry.data)
            : previous.data,
        index: entry.index,
        term: entry.term,
        confState: change === undefined ? previous.confState : this.node.applyConfChange(change),
      });
      this.#setup.observer?.applied(this.id, entry);
    }
  }
}

/** A test state machine that appends each command's bytes to its state. */
export function joined(a: Uint8Array, b: Uint8Array): Uint8Array {
  const both = new Uint8Array(a.length + b.length);
  both.set(a);
  both.set(b, a.length);
  return both;
}
