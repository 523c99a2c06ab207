import type { MemberId } from '../raft/member.ts';
import { isElectionMessage, type Message } from '../raft/message.ts';
import type { ConfState } from '../raft/snapshot.ts';
import type { Envelope, DurableIndex } from './peers.ts';

/**
 * Up to which committed entry each member has had the log on its disk. No leader ever takes such an entry back: a member whose log ends before
 * it has lost entries, and perhaps a vote, as when its disk was put back from a copy.
 *
 * Raft's own record of this dies with each leadership. So leaders tell it with their heartbeats, and everybody with each word of an election:
 * such a member is found out by whoever it meets first, before it votes or is elected. It is kept in memory only.
 */
export class DurableIndexes {
  readonly #indexes = new Map<MemberId, number>();

  /** 0 where nothing is known. */
  of(id: MemberId): number {
    return this.#indexes.get(id) ?? 0;
  }

  note({ id, index }: DurableIndex): void {
    if (index > this.of(id)) this.#indexes.set(id, index);
  }

  /** Takes what a message shows, sent or received: a heartbeat names no commit index that its addressee has not acknowledged. */
  learn({ type, to, commit, holdings }: Envelope): void {
    if (type === 'MsgHeartbeat') this.note({ id: to, index: commit });
    if (holdings !== undefined) for (const holding of holdings) this.note(holding);
  }

  /** `message` as it leaves. Entries and their answers are too many to carry more, and a heartbeat is never far. */
  enclose(message: Message): Envelope {
    if (message.type !== 'MsgHeartbeat' && !isElectionMessage(message.type)) return message;
    this.learn(message);
    return { ...message, holdings: [...this.#indexes].map(([id, index]) => ({ id, index })) };
  }

  /** Forgets those that do not belong to the group. */
  keep({ voters, learners, votersOutgoing }: ConfState): void {
    const members = new Set([...voters, ...learners, ...votersOutgoing]);
    for (const id of this.#indexes.keys()) if (!members.has(id)) this.#indexes.delete(id);
  }
}
