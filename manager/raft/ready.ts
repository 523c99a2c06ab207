import type { Role } from './core.ts';
import { describeEntry, describeHardState, describeMessage, describeSnapshot } from './describe.ts';
import type { Entry } from './entry.ts';
import type { MemberId } from './member.ts';
import type { Message } from './message.ts';
import type { ReadState } from './read-queue.ts';
import type { HardState, Snapshot } from './snapshot.ts';

/** A member's volatile state, which is never persisted: its role and the current leader. */
export interface SoftState {
  readonly leader: MemberId;
  readonly role: Role;
}

/**
 * Work for the driver, in this order: write the snapshot, entries and hard state, with one sync if
 * there is a snapshot or `mustSync`; send the messages; apply the committed entries; call
 * `advance`.
 *
 * With asynchronous storage writes, writing and applying are requested as messages to the two local
 * threads.
 */
export interface Ready {
  /** The new role and leader; undefined if unchanged. */
  readonly softState: SoftState | undefined;
  /** The new term, vote and commit index; undefined if unchanged. */
  readonly hardState: HardState | undefined;
  readonly readStates: readonly ReadState[];
  /**
   * Entries to write before the messages are sent. They replace existing entries from their first
   * index on.
   */
  readonly entries: readonly Entry[];
  /** A snapshot to write, and to load into the state machine, before the entries. */
  readonly snapshot: Snapshot | undefined;
  /** Committed entries to apply to the state machine, in order and exactly once. */
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  /**
   * True if entries, term or vote must be synced before the messages are sent. A snapshot always
   * must be.
   */
  readonly mustSync: boolean;
}

export function describeReady(ready: Ready): string {
  const parts = [
    ready.softState && `Lead:${ready.softState.leader} State:${ready.softState.role}`,
    ready.hardState && `HardState ${describeHardState(ready.hardState)}`,
    ready.readStates.length > 0 && `ReadStates ${describeReadStates(ready.readStates)}`,
    ready.entries.length > 0 && `Entries:\n${lines(ready.entries, describeEntry)}`,
    ready.snapshot && `Snapshot ${describeSnapshot(ready.snapshot)}`,
    ready.committedEntries.length > 0 &&
      `CommittedEntries:\n${lines(ready.committedEntries, describeEntry)}`,
    ready.messages.length > 0 && `Messages:\n${lines(ready.messages, describeMessage)}`,
  ].filter((part) => typeof part === 'string');
  if (parts.length === 0) return '<empty Ready>';
  return `Ready MustSync=${String(ready.mustSync)}:\n${parts.join('\n')}\n`;
}

function describeReadStates(states: readonly ReadState[]): string {
  return states.map(({ index, context }) => `${context}@${index}`).join(' ');
}

function lines<T>(items: readonly T[], describe: (item: T) => string): string {
  return items.map((item) => describe(item)).join('\n');
}
