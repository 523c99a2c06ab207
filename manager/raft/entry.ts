/**
 * What an entry's data is: a state machine command, or a configuration change in one of the two
 * encodings of `confchange/change.ts`.
 */
export type EntryType = 'EntryNormal' | 'EntryConfChange' | 'EntryConfChangeV2';

/**
 * A Raft log entry. Its data is immutable, because the log, the transport and the state machine
 * share it.
 */
export interface Entry {
  readonly type: EntryType;
  /** The term in which the leader appended the entry; 0 in a proposal. */
  readonly term: number;
  /** The entry's log index, counting from 1; 0 in a proposal. */
  readonly index: number;
  readonly data: Uint8Array;
}

/** A proposed entry, to which the leader has yet to assign a term and index. */
export type ProposedEntry = Pick<Entry, 'type' | 'data'>;

/**
 * Identifies a log entry by term and index. Two logs that share it also share all earlier entries.
 */
export interface EntryId {
  readonly term: number;
  readonly index: number;
}

/** Upper bound on terms and indexes, low enough that incrementing one is always exact. */
const countMax = 2 ** 52;

/** True if `value` is a valid term or index, or 0. */
export function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0 && value <= countMax;
}

export const noData: Uint8Array = new Uint8Array(0);

/** Converts a proposal to an entry whose term and index are still 0. */
export function unplaced(proposed: ProposedEntry): Entry {
  return { type: proposed.type, term: 0, index: 0, data: proposed.data };
}

export function placed(proposed: ProposedEntry, term: number, index: number): Entry {
  return { type: proposed.type, term, index, data: proposed.data };
}

/**
 * Size of the entry in etcd raft's protobuf encoding. All size limits use it, except those on
 * inflight and uncommitted bytes.
 */
function entryBytes(entry: Entry): number {
  const length = entry.data.length;
  const fixed = 2 + 1 + varintBytes(entry.term) + 1 + varintBytes(entry.index);
  return length === 0 ? fixed : fixed + 1 + varintBytes(length) + length;
}

export function entriesBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entryBytes(entry);
  return bytes;
}

/** Total payload size of the entries, which the limits on inflight and uncommitted bytes use. */
export function payloadBytes(entries: readonly ProposedEntry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  return bytes;
}

/**
 * Returns the longest prefix of `entries` that fits in `maxBytes`, but at least one entry if there
 * is any.
 */
export function limitBytes(entries: readonly Entry[], maxBytes: number): readonly Entry[] {
  const count = countWithin(entries, { start: 0, end: entries.length }, maxBytes);
  return count < entries.length ? entries.slice(0, count) : entries;
}

/**
 * Counts the entries in [`start`, `end`) that `limitBytes` would keep, without examining the rest.
 */
export function countWithin(
  entries: readonly Entry[],
  { start, end }: { readonly start: number; readonly end: number },
  maxBytes: number,
): number {
  let bytes = 0;
  for (let at = start; at < end; at += 1) {
    const entry = entries[at];
    if (entry === undefined) return at - start;
    bytes += entryBytes(entry);
    if (bytes > maxBytes && at > start) return at - start;
  }
  return end - start;
}

function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) bytes += 1;
  return bytes;
}
