import { limits } from '../../../common/pure/limits.ts';
import type {
  CommittedEntry,
  FromConsensus,
  ToConsensus,
} from '../../../manager/consensus/port.ts';
import type { Message } from '../../../manager/raft/message.ts';
import type { Complain } from './task-rules.ts';
import { maxProposerEntries } from '../../../manager/proposer/proposer.ts';
import {
  maxRaftInflightMessages,
  maxRaftMessageBytes,
} from '../../../manager/consensus/options.ts';

/** A sequence of contiguous append messages to one follower. */
interface Stream {
  readonly term: number;
  /** The index of the last Raft entry that was sent to the follower. */
  end: number;
  /** The last entry index of each append message that the follower has not acknowledged. */
  open: number[];
}

/**
 * Checks one process run of a Raft member: its indexes never go back (invariant R7) and its queues
 * stay bounded (R12). The commit index is not always persisted and the main thread replays its log,
 * so both may start lower in the next run.
 */
export class RunWatch {
  /** The log index of the newest Raft configuration that this member has reported. */
  membersIndex = 0;
  readonly #complain: Complain;
  readonly #credit = { entries: 0, bytes: 0 };
  /** The request ids of Raft proposals that have no outcome yet. */
  readonly #proposals = new Set<number>();
  /** The current sequence of append messages to each follower, by member id. */
  readonly #streams = new Map<number, Stream>();
  /** The index that each follower has acknowledged. The leader learns it later, or never. */
  readonly #acknowledged = new Map<number, number>();
  #commit = 0;
  #handed = 0;
  #applied = 0;

  constructor(complain: Complain) {
    this.#complain = complain;
  }

  /** Checks a message from the main thread to consensus. */
  posted(message: ToConsensus): void {
    if (message.kind === 'credit') this.#addCredit(message.entries, message.bytes);
    if (message.kind === 'propose') this.#proposes(message.requestId);
    if (message.kind !== 'applied') return;
    if (message.index < this.#applied)
      this.#complain('R7', `main has applied ${message.index} after ${this.#applied}`);
    this.#applied = message.index;
  }

  /** Checks a message from consensus to the main thread. */
  told(message: FromConsensus): void {
    if (message.kind === 'members') this.membersIndex = message.index;
    if (message.kind === 'outcome') this.#proposals.delete(message.requestId);
    if (message.kind === 'committed') for (const entry of message.entries) this.#hands(entry);
    if (message.kind !== 'snapshotChunk') return;
    if (message.index < this.#handed)
      this.#complain('R7', `main is handed a snapshot at ${message.index} after ${this.#handed}`);
    this.#handed = message.index;
  }

  /**
   * Checks an outgoing Raft message. Heartbeats and responses do not reveal the commit index:
   * heartbeats cap it at the follower's log, and responses may have waited for the disk.
   */
  sent(message: Message): void {
    const { type, commit, committed } = message;
    // A vote request waits for the disk too, so it gives only a lower bound.
    if (type === 'MsgVote') this.#commit = Math.max(this.#commit, committed?.index ?? 0);
    if (type === 'MsgPreVote') this.#saysCommit(committed?.index);
    if (type !== 'MsgApp') return;
    this.#saysCommit(commit);
    this.#streamsTo(message);
  }

  /** Records a follower's acknowledgement of log entries to this leader. */
  acknowledged({ from, index }: Message): void {
    this.#acknowledged.set(from, Math.max(index, this.#acknowledged.get(from) ?? 0));
  }

  #saysCommit(index = this.#commit): void {
    if (index < this.#commit)
      this.#complain('R7', `a commit index goes back from ${this.#commit} to ${index}`);
    this.#commit = index;
  }

  #hands({ index, data }: CommittedEntry): void {
    if (index !== this.#handed + 1)
      this.#complain('R7', `main is handed entry ${index} after ${this.#handed}`);
    this.#handed = index;
    this.#addCredit(-1, -data.length);
  }

  #addCredit(entries: number, bytes: number): void {
    const left = this.#credit;
    left.entries += entries;
    left.bytes += bytes;
    if (left.entries > limits.consensusCreditEntries || left.bytes > limits.consensusCreditBytes)
      this.#complain('R12', 'main gives more credit than it has room');
    if (left.entries < 0 || left.bytes < 0)
      this.#complain('R12', 'main is handed more than its credit');
  }

  #proposes(requestId: number): void {
    if (this.#proposals.add(requestId).size > maxProposerEntries)
      this.#complain('R12', `${this.#proposals.size} proposals wait for their outcome`);
  }

  /**
   * Checks the limits on in-flight append messages to a follower. A leader that rewinds has dropped
   * its in-flight messages. One extra is allowed, because the probe after a snapshot may look like
   * a continuation.
   */
  #streamsTo({ to, term, index, entries }: Message): void {
    const last = this.#streams.get(to);
    const stream = last?.term === term && last.end === index ? last : { term, end: 0, open: [] };
    this.#streams.set(to, stream);
    stream.end = index + entries.length;
    if (entries.length > 0) stream.open.push(stream.end);
    stream.open = stream.open.filter((end) => end > (this.#acknowledged.get(to) ?? 0));
    if (stream.open.length > maxRaftInflightMessages + 1)
      this.#complain('R12', `${stream.open.length} messages are under way to ${to}`);
    const bytes = entries.reduce((sum, { data }) => sum + data.length, 0);
    if (entries.length > 1 && bytes > maxRaftMessageBytes)
      this.#complain('R12', `one message has ${bytes} bytes of entries`);
  }
}
