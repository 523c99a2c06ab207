import { crc32 } from 'node:zlib';

import type { CommittedEntry, FromConsensus } from '../../../manager/consensus/port.ts';
import type { Message, MessageType } from '../../../manager/raft/message.ts';
import type { ConfState } from '../../../manager/raft/snapshot.ts';
import { RunWatch } from './run-watch.ts';
import type { Complain } from './task-rules.ts';

/** What the checker knows about one Raft term in which a member has sent messages as the leader. */
interface LedTerm {
  readonly leader: number;
  /** The index of the first entry of its own term that the leader has sent. */
  firstIndex: number;
  /** The highest log index that each follower has acknowledged to this leader, by member id. */
  readonly acknowledged: Map<number, number>;
  /** The highest log index acknowledged by each member that the leader knew to be removed. */
  readonly ofRemoved: Map<number, number>;
}

const claimsToLead: ReadonlySet<MessageType> = new Set<MessageType>([
  'MsgPreVote',
  'MsgVote',
  'MsgApp',
  'MsgHeartbeat',
]);

/**
 * Checks Raft's invariants for one cluster incarnation, from the messages that drivers send to each
 * other and to their main threads.
 *
 * The driver itself asserts that acknowledged entries and granted votes are on disk.
 */
export class RaftWatch {
  readonly #complain: Complain;
  readonly #seen: (name: string) => void;
  /**
   * The Raft facts seen so far, such as the entry committed at an index, by subject. No subject may
   * ever get a second value.
   */
  readonly #facts = new Map<string, string>();
  readonly #terms = new Map<number, LedTerm>();
  /** The Raft candidates whose log lacked committed entries, as `<member id> <term>`. */
  readonly #unfit = new Set<string>();
  /** The last term in which each member granted a vote or acknowledged entries, by member id. */
  readonly #promised = new Map<number, number>();
  readonly #configurations: { readonly index: number; readonly confState: ConfState }[] = [];
  /**
   * The log index of the membership change that removed each member. The entry is deleted if the
   * member is added again.
   */
  readonly #removedAt = new Map<number, number>();
  /** The checker for the latest process run of each Raft member, by member id. */
  readonly #runs = new Map<number, RunWatch>();
  #committed = { index: 0, term: 0 };

  constructor(complain: Complain, seen: (name: string) => void) {
    this.#seen = seen;
    this.#complain = complain;
  }

  /**
   * Registers the start of a Raft member. Returns the checker for this process run, which must see
   * the member's outgoing messages and its exchange with the main thread.
   */
  started(memberId: number): RunWatch {
    const run = new RunWatch(this.#complain);
    this.#runs.set(memberId, run);
    return run;
  }

  /** Checks a Raft message that a member sends to a peer. */
  sent(message: Message): void {
    const { type, from, reject, index } = message;
    if (claimsToLead.has(type) && this.#knowsRemoved({ knower: from, id: from }))
      this.#complain('R11', `${from} knows that it was removed, and sends ${type}`);
    if (type === 'MsgVote') this.#stands(message);
    if (type === 'MsgApp' || type === 'MsgHeartbeat') this.#leads(message);
    const isPromise = type === 'MsgVoteResp' || (type === 'MsgAppResp' && index > 0);
    if (isPromise && !reject) this.#promises(message);
  }

  /** Checks a message that a member's consensus thread sends to its main thread. */
  told(message: FromConsensus): void {
    if (message.kind === 'members') this.#reconfigured(message.index, message.confState);
    if (message.kind === 'committed') for (const entry of message.entries) this.#commits(entry);
  }

  /**
   * True if Raft member `knower` has applied the removal of member `id`. Until then it may count
   * the removed member in quorums, and even elect it.
   */
  #knowsRemoved({ knower, id }: { readonly knower: number; readonly id: number }): boolean {
    return (this.#runs.get(knower)?.membersIndex ?? 0) >= (this.#removedAt.get(id) ?? Infinity);
  }

  #stands({ from, term, logTerm, index }: Message): void {
    const isBehind = (logTerm - this.#committed.term || index - this.#committed.index) < 0;
    if (isBehind) this.#unfit.add(`${from} ${term}`);
    else this.#unfit.delete(`${from} ${term}`);
  }

  #leads({ from, term, logTerm, entries }: Message): void {
    const led = this.#terms.get(term) ?? this.#begin(term, from);
    if (led.leader !== from) this.#complain('R1', `${led.leader} and ${from} lead term ${term}`);
    let before = logTerm;
    for (const entry of entries) {
      const content = `${crc32(entry.data)} after term ${before}`;
      this.#once('R2', `entry ${entry.index} of term ${entry.term}`, content);
      if (entry.term === term) led.firstIndex = Math.min(led.firstIndex, entry.index);
      before = entry.term;
    }
  }

  #begin(term: number, leader: number): LedTerm {
    if (this.#unfit.has(`${leader} ${term}`))
      this.#complain('R3', `${leader} leads term ${term} without all that is committed`);
    const led: LedTerm = {
      leader,
      firstIndex: Infinity,
      acknowledged: new Map(),
      ofRemoved: new Map(),
    };
    this.#terms.set(term, led);
    return led;
  }

  #promises(message: Message): void {
    const { type, from, to, term } = message;
    if (term < (this.#promised.get(from) ?? 0))
      this.#complain('R7', `the term of ${from} goes back to ${term}`);
    this.#promised.set(from, term);
    if (type === 'MsgVoteResp') this.#once('R7', `the vote of ${from} in term ${term}`, `${to}`);
    else this.#acknowledges(message);
  }

  #acknowledges(message: Message): void {
    const { from, to, term, index } = message;
    this.#runs.get(to)?.acknowledged(message);
    const led = this.#terms.get(term);
    const indexes = this.#knowsRemoved({ knower: to, id: from })
      ? led?.ofRemoved
      : led?.acknowledged;
    indexes?.set(from, Math.max(index, indexes.get(from) ?? 0));
  }

  #commits({ index, term, data }: CommittedEntry): void {
    this.#once('R4', `what is committed at ${index}`, `${crc32(data)} of term ${term}`);
    if (index <= this.#committed.index) return;
    this.#committed = { index, term };
    // Skip terms without observed messages: a leader that is the only member, as after a recovery,
    // sends none.
    if (!this.#terms.has(term)) return;
    this.#seen('acknowledgements of a commit counted');
    const since = [...this.#terms].filter(([number]) => number >= term);
    const isOfOwnTerm = ([number, led]: [number, LedTerm]): boolean =>
      this.#hasQuorum(led, number === term ? index : led.firstIndex);
    if (since.some(isOfOwnTerm)) return;
    if (since.some(([, led]) => this.#hasQuorum(led, index)))
      this.#complain('R5', `${index} is committed by counting, though it is of an earlier term`);
    else if (since.some(([, led]) => this.#hasQuorum(withRemoved(led), index)))
      this.#complain('R11', `${index} is committed by counting a member that was removed`);
    else this.#complain('R6', `${index} is committed without a quorum`);
  }

  /**
   * True if a quorum has acknowledged `index`, in the last committed configuration or the one
   * before. A membership change takes effect only when it is applied.
   */
  #hasQuorum({ leader, acknowledged }: LedTerm, index: number): boolean {
    const has = (id: number): boolean => id === leader || (acknowledged.get(id) ?? 0) >= index;
    return this.#configurations
      .filter((configuration) => configuration.index < this.#committed.index)
      .slice(-2)
      .some(({ confState }) =>
        halvesOf(confState).every((half) => half.filter(has).length * 2 > half.length),
      );
  }

  #reconfigured(index: number, confState: ConfState): void {
    this.#once('R9', `who votes at ${index}`, halvesOf(confState).join(' and '));
    const last = this.#configurations.at(-1);
    if (last !== undefined && index <= last.index) return;
    if (last !== undefined && !quorumsMeet(last.confState, confState))
      this.#complain('R9', `quorums before and after ${index} need not meet`);
    const isNew = JSON.stringify(last?.confState) !== JSON.stringify(confState);
    if (!isNew) return;
    this.#configurations.push({ index, confState });
    for (const id of membersOf(last?.confState)) this.#removedAt.set(id, index);
    for (const id of membersOf(confState)) this.#removedAt.delete(id);
  }

  #once(invariant: string, subject: string, fact: string): void {
    const known = this.#facts.get(subject) ?? fact;
    if (known !== fact) this.#complain(invariant, `${subject} is ${known}, and ${fact}`);
    this.#facts.set(subject, fact);
  }
}

function withRemoved(led: LedTerm): LedTerm {
  return { ...led, acknowledged: new Map([...led.acknowledged, ...led.ofRemoved]) };
}

function membersOf(confState: ConfState | undefined): readonly number[] {
  if (confState === undefined) return [];
  const { voters, votersOutgoing, learners, learnersNext } = confState;
  return [...voters, ...votersOutgoing, ...learners, ...learnersNext];
}

function halvesOf({ voters, votersOutgoing }: ConfState): readonly (readonly number[])[] {
  return [voters, votersOutgoing].filter((half) => half.length > 0);
}

/** Majorities of two configurations intersect if they differ by at most one member. */
function quorumsMeet(before: ConfState, after: ConfState): boolean {
  return halvesOf(before).some((one) =>
    halvesOf(after).some((other) => new Set(one).symmetricDifference(new Set(other)).size <= 1),
  );
}
