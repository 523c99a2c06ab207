import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError, ShoalError, type ErrorFields } from '../../common/pure/errors.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { StateCheck } from '../../proto/gen/changeset.ts';
import { agrees } from '../store/state-checks.ts';

/** State checksums that a manager keeps for itself and for each peer, to compare them. */
const stateChecksKept = 16;
/**
 * How long a manager whose state checksum differs from the leader's waits for the other managers'
 * checksums.
 */
const stateVotesMs = 10_000;

const remedy =
  'on another manager demote this node and promote it again to copy their state (if they have no quorum without it, run init with --force-new-cluster on one of them instead)';

export interface ConsistencyCheckParts {
  readonly selfNodeId: string;
  /** Returns the node ids of all managers, including this one. */
  readonly managers: () => readonly string[];
  readonly clock: Clock;
  readonly log: Log;
  readonly spawn: (name: string, job: (signal: AbortSignal) => Promise<void>) => void;
  /** Called when this manager's state is the one that has diverged. */
  readonly failed: (error: ShoalError) => void;
}

/**
 * Decides which manager is wrong when applying the same log has produced different states.
 *
 * At each check in the log, all managers exchange their state checksums. A manager that disagrees
 * with the majority is wrong, even the leader. Without a majority (two managers, or too few
 * respond), the leader wins after `stateVotesMs`, because clients were served from its
 * state. A live manager must still report a different checksum: the log alone is not enough, since
 * it is replayed at each start and may hold checks from a leader that had itself diverged.
 */
export class ConsistencyCheck {
  readonly #parts: ConsistencyCheckParts;
  /** This manager's state checksums at the most recent checks, oldest first. */
  #own: readonly StateCheck[] = [];
  /** The other managers' most recent state checksums, by node id, oldest first. */
  readonly #told = new Map<string, readonly StateCheck[]>();
  readonly #streams = new Set<Wakeup>();
  /** The highest log index at which a majority agreed with this manager's checksum. */
  #sharedIndex = 0;
  #isInDoubt = false;

  constructor(parts: ConsistencyCheckParts) {
    this.#parts = parts;
  }

  /**
   * Handles a consistency check in the log, given the local and the leader's checksum for its
   * index.
   */
  applied(own: StateCheck, leader: StateCheck): void {
    this.#own = [...this.#own, own].slice(-stateChecksKept);
    for (const stream of this.#streams) stream.notify();
    this.#judge(own);
    if (!agrees(own, leader) && own.index > this.#sharedIndex) this.#doubt(own.index);
  }

  /** Consumes another manager's stream of state checksums until it ends. */
  async follow(managerId: string, checks: AsyncIterable<StateCheck>): Promise<void> {
    try {
      for await (const check of checks) {
        const told = this.#told.get(managerId) ?? [];
        this.#told.set(managerId, [...told, check].slice(-stateChecksKept));
        const own = this.#own.find(({ index }) => index === check.index);
        if (own !== undefined) this.#judge(own);
      }
    } finally {
      this.#told.delete(managerId);
    }
  }

  /** Streams this manager's recent and future state checksums until `signal` aborts. */
  async *tell(signal: AbortSignal): AsyncIterable<StateCheck> {
    const more = new Wakeup();
    this.#streams.add(more);
    let toldIndex = 0;
    try {
      while (!signal.aborted) {
        for (const check of this.#own.filter(({ index }) => index > toldIndex)) {
          toldIndex = check.index;
          yield check;
        }
        await more.wait(signal);
      }
    } finally {
      this.#streams.delete(more);
    }
  }

  /** Compares the local checksum with the majority's, if there is one, and fails on a mismatch. */
  #judge(own: StateCheck): void {
    const managers = this.#parts.managers();
    const votes = managers.flatMap((id) => this.#voteOf(id, own) ?? []);
    const isMost = (vote: StateCheck): boolean =>
      votes.filter((other) => agrees(vote, other)).length * 2 > managers.length;
    const most = votes.find(isMost);
    if (most === undefined) return;
    if (agrees(own, most)) this.#sharedIndex = Math.max(this.#sharedIndex, own.index);
    else this.#fail('the state of this manager differs from that of most managers', own.index);
  }

  #voteOf(managerId: string, own: StateCheck): StateCheck | undefined {
    if (managerId === this.#parts.selfNodeId) return own;
    return this.#told.get(managerId)?.findLast(({ index }) => index === own.index);
  }

  /**
   * After a mismatch with the leader, waits for the other managers' checksums to show which is
   * wrong.
   */
  #doubt(index: number): void {
    if (this.#isInDoubt) return;
    this.#isInDoubt = true;
    const { spawn, clock, log } = this.#parts;
    log.at('error', "the state of this manager differs from the leader's", { index });
    spawn('states that differ', async (signal) => {
      await clock.sleep(stateVotesMs, signal);
      this.#isInDoubt = false;
      if (this.#sharedIndex >= index || !this.#isContradicted()) return;
      this.#fail("the state of this manager differs from the leader's", index);
    });
  }

  #isContradicted(): boolean {
    return this.#own.some((own) =>
      this.#parts.managers().some((id) => !agrees(own, this.#voteOf(id, own) ?? own)),
    );
  }

  #fail(what: string, index: number): void {
    this.#parts.failed(divergence(what, { index }));
  }
}

/**
 * Creates the error for a manager whose state has diverged. Its message includes the recovery
 * steps.
 */
export function divergence(what: string, fields: ErrorFields = {}): ShoalError {
  return new ShoalError('corrupt', `${what}: ${remedy}`, { fields: { ...fields, diverged: true } });
}

/** True for an error created by `divergence`. */
export function isDivergence(error: unknown): boolean {
  return isShoalError(error, 'corrupt') && error.fields['diverged'] === true;
}
