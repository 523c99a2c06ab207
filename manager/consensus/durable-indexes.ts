import type { MemberId } from '../raft/member.ts';
import { isElectionMessage, type Message } from '../raft/message.ts';
import type { ConfState } from '../raft/snapshot.ts';
import type { Envelope, DurableIndex } from './peers.ts';

/**
 * Tracks the highest committed index that each member has had on disk. Committed entries are never
 * truncated, so a member whose log ends earlier has lost entries and perhaps a vote, for example
 * because its disk was restored from a backup.
 *
 * Raft forgets match indexes at each leader change. So these watermarks travel with heartbeats and
 * all election messages, and such a member is detected on first contact, before it votes or is
 * elected. They are kept in memory only.
 */
export class DurableIndexes {
  readonly #indexes = new Map<MemberId, number>();

  /** Returns the durable index of member `id`; 0 if unknown. */
  of(id: MemberId): number {
    return this.#indexes.get(id) ?? 0;
  }

  note({ id, index }: DurableIndex): void {
    if (index > this.of(id)) this.#indexes.set(id, index);
  }

  /**
   * Updates the watermarks from a sent or received message. A heartbeat's commit index never
   * exceeds what its recipient has acknowledged.
   */
  learn({ type, to, commit, holdings }: Envelope): void {
    if (type === 'MsgHeartbeat') this.note({ id: to, index: commit });
    if (holdings !== undefined) for (const holding of holdings) this.note(holding);
  }

  /**
   * Attaches the watermarks to an outgoing heartbeat or election message. Appends and their
   * responses are too frequent to carry them.
   */
  enclose(message: Message): Envelope {
    if (message.type !== 'MsgHeartbeat' && !isElectionMessage(message.type)) return message;
    this.learn(message);
    return { ...message, holdings: [...this.#indexes].map(([id, index]) => ({ id, index })) };
  }

  /** Discards the watermarks of members that are not in the given configuration. */
  keep({ voters, learners, votersOutgoing }: ConfState): void {
    const members = new Set([...voters, ...learners, ...votersOutgoing]);
    for (const id of this.#indexes.keys()) if (!members.has(id)) this.#indexes.delete(id);
  }
}
