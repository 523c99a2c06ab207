import { limits } from '../../../common/pure/limits.ts';
import type {
  CommittedEntry,
  FromConsensus,
  ToConsensus,
} from '../../../manager/consensus/port.ts';
import type { Message } from '../../../manager/raft/message.ts';
import type { Complain } from './task-rules.ts';

/** A sequence of contiguous append messages to one follower. */
interface Stream {
  readonly term: number;
  /** Index of the last entry that was sent. */
  end: number;
  /** Last index of each message that the follower has not acknowledged. */
  open: number[];
}

/**
 * Checks R7 and R12 for one run of a member. The commit index is not always persisted and the main
 * thread replays its log, so both may start lower in the next run.
 */
export class RunWatch {
  /** Index of the newest configuration that the member is known to go by. */
  membersIndex = 0;
  readonly #complain: Complain;
  readonly #credit = { entries: 0, bytes: 0 };
  /** Requests of proposals that have no outcome. */
  readonly #proposals = new Set<number>();
  /** By follower. */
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
   * Checks an outgoing message. Heartbeats and responses do not reveal the commit index: the first
   * are capped at the follower's log, and the second may have waited for the disk.
   */
  sent(message: Message): void {
    const { type, commit, committed } = message;
    if (type === 'MsgVote' || type === 'MsgPreVote') this.#saysCommit(committed?.index);
    if (type !== 'MsgApp') return;
    this.#saysCommit(commit);
    this.#streamsTo(message);
  }

  /** A follower sends this acknowledgement to the member. */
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
    if (this.#proposals.add(requestId).size > limits.proposerEntries)
      this.#complain('R12', `${this.#proposals.size} proposals wait for their outcome`);
  }

  /**
   * A leader that rewinds has dropped its in-flight messages. The single probe after a snapshot may
   * look like a continuation.
   */
  #streamsTo({ to, term, index, entries }: Message): void {
    const last = this.#streams.get(to);
    const stream = last?.term === term && last.end === index ? last : { term, end: 0, open: [] };
    this.#streams.set(to, stream);
    stream.end = index + entries.length;
    if (entries.length > 0) stream.open.push(stream.end);
    stream.open = stream.open.filter((end) => end > (this.#acknowledged.get(to) ?? 0));
    if (stream.open.length > limits.raftInflightMessages + 1)
      this.#complain('R12', `${stream.open.length} messages are under way to ${to}`);
    const bytes = entries.reduce((sum, { data }) => sum + data.length, 0);
    if (entries.length > 1 && bytes > limits.raftMessageBytes)
      this.#complain('R12', `one message has ${bytes} bytes of entries`);
  }
}
