import type { StateCheck } from '../../proto/gen/changeset.ts';
import type { RecordedOutcome } from './outcome.ts';

/**
 * Number of recent log entries whose checksums are retained. The leader's check refers to an entry
 * that it applied just before proposing.
 */
const keptEntries = 4096;

/**
 * This manager's state checksums after each recent log entry. Managers that applied the log
 * identically have equal checksums.
 */
export class StateChecks {
  readonly #checks = new Map<number, StateCheck>();

  note(check: StateCheck): void {
    const { index } = check;
    this.#checks.set(index, check);
    // Indexes can have gaps, because of Raft's own entries and installed snapshots.
    for (const old of this.#checks.keys()) {
      if (old > index - keptEntries) break;
      this.#checks.delete(old);
    }
  }

  /**
   * Returns the checksums at a log index, or undefined if that entry is too old or not yet applied.
   */
  at(index: number): StateCheck | undefined {
    return this.#checks.get(index);
  }
}

/**
 * True when two managers' checksums for the same log index match. The content checksum is compared
 * only if both report one.
 */
export function agrees(one: StateCheck, other: StateCheck): boolean {
  const isComparable = one.content !== 0 && other.content !== 0;
  return one.sum === other.sum && (!isComparable || one.content === other.content);
}

/** Extends the running outcome checksum with one log entry and the results of its change sets. */
export function nextChecksum(
  sum: number,
  after: { readonly index: number; readonly revision: number; readonly clusterMs: number },
  results: readonly { readonly outcome: RecordedOutcome; readonly repeated: boolean }[],
): number {
  let next = mix(mix(mix(sum, after.index), after.revision), after.clusterMs);
  for (const { outcome, repeated } of results) {
    const kind = outcome.kind === 'done' ? 'done' : outcome.refusal.kind;
    next = mix(next, kind.length * 4 + kind.charCodeAt(0) * 64 + (repeated ? 1 : 0));
  }
  return next;
}

/** FNV-1a over both halves of a whole number, with a final avalanche. */
function mix(sum: number, value: number): number {
  let hash = Math.imul(sum ^ (value >>> 0), 0x01000193);
  hash = Math.imul(hash ^ Math.floor(value / 2 ** 32), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}
