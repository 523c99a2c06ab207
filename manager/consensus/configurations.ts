import type { MemberId } from '../raft/member.ts';
import { emptyConfState, type ConfState } from '../raft/snapshot.ts';
import type { SnapshotMark } from './wal/record.ts';

interface Configuration {
  readonly index: number;
  readonly confState: ConfState;
}

/** The history of Raft configurations (memberships) since the latest snapshot. */
export class Configurations {
  readonly #initial: ConfState;
  /** Configurations in ascending order of log index; never empty. */
  #known: readonly [Configuration, ...Configuration[]];

  /** @param voters the initial voters, from when the log was created. */
  constructor(voters: readonly MemberId[], mark: SnapshotMark | undefined) {
    this.#initial = { ...emptyConfState, voters };
    this.#known = [{ index: mark?.index ?? 0, confState: mark?.confState ?? this.#initial }];
  }

  /** The current Raft configuration. */
  get confState(): ConfState {
    return (this.#known.at(-1) ?? this.#known[0]).confState;
  }

  /** The configuration in effect once the log is applied up to `index`. */
  at(index: number): ConfState {
    return (this.#known.findLast((known) => known.index <= index) ?? this.#known[0]).confState;
  }

  /** Like `at`, but undefined if the initial configuration is still in effect at `index`. */
  changedAt(index: number): ConfState | undefined {
    const confState = this.at(index);
    return confState === this.#initial ? undefined : confState;
  }

  /** Resets the history to the configuration of a snapshot installed at `index`. */
  restart(index: number, confState: ConfState): void {
    this.#known = [{ index, confState }];
  }

  add(index: number, confState: ConfState): void {
    this.#known = [...this.#known, { index, confState }];
  }

  /** Discards configurations that were superseded at or before `index`. */
  forget(index: number): void {
    const first = this.#known.findLastIndex((known) => known.index <= index);
    const [head, ...rest] = this.#known.slice(Math.max(0, first));
    if (head !== undefined) this.#known = [head, ...rest];
  }

  /** True if `id` is a voter and the only member of the group. */
  isAlone(id: MemberId): boolean {
    const { voters, learners, votersOutgoing, learnersNext } = this.confState;
    const others = [...learners, ...votersOutgoing, ...learnersNext];
    return voters.length === 1 && voters[0] === id && others.length === 0;
  }
}
