import { crc32 } from '../../../common/pure/crc.ts';
import { limits } from '../../../common/pure/limits.ts';
import type {
  CommittedEntry,
  FromConsensus,
  ToConsensus,
} from '../../../manager/consensus/port.ts';
import type { Message } from '../../../manager/raft/message.ts';
import type { ConfState } from '../../../manager/raft/snapshot.ts';
import type { Complain } from './task-rules.ts';

/** A term in which somebody has spoken as the leader. */
interface LedTerm {
  readonly leader: number;
  /** The first of its own entries that it has sent. */
  firstIndex: number;
  /** By member. */
  readonly acknowledged: Map<number, number>;
}

/**
 * The invariants of Raft for one incarnation of a cluster, by what its drivers send each other and hand to their mains.
 *
 * That what a member acknowledges or grants is on its disk the driver asserts itself, each time.
 */
export class RaftWatch {
  readonly #complain: Complain;
  readonly #seen: (name: string) => void;
  /** What may be said in one way only, by subject. */
  readonly #facts = new Map<string, string>();
  readonly #terms = new Map<number, LedTerm>();
  /** Who stood for election without all that was committed, as `member term`. */
  readonly #unfit = new Set<string>();
  /** The last term in which each member has promised something. */
  readonly #promised = new Map<number, number>();
  readonly #configurations: { readonly index: number; readonly confState: ConfState }[] = [];
  #committed = { index: 0, term: 0 };

  constructor(complain: Complain, seen: (name: string) => void) {
    this.#seen = seen;
    this.#complain = complain;
  }

  /** A member sends this to another one. */
  sent(message: Message): void {
    const { type, reject, index } = message;
    if (type === 'MsgVote') this.#stands(message);
    if (type === 'MsgApp' || type === 'MsgHeartbeat') this.#leads(message);
    const isPromise = type === 'MsgVoteResp' || (type === 'MsgAppResp' && index > 0);
    if (isPromise && !reject) this.#promises(message);
  }

  /** A member tells this to its main. */
  told(message: FromConsensus): void {
    if (message.kind === 'members') this.#reconfigured(message.index, message.confState);
    if (message.kind === 'committed') for (const entry of message.entries) this.#commits(entry);
  }

  /** R12: gives what follows the credit of one run of a member. */
  credit(): (message: ToConsensus | FromConsensus) => void {
    const left = { entries: 0, bytes: 0 };
    return (message) => {
      if (message.kind === 'credit') {
        left.entries += message.entries;
        left.bytes += message.bytes;
      } else if (message.kind === 'committed') {
        left.entries -= message.entries.length;
        for (const { data } of message.entries) left.bytes -= data.length;
      }
      const isBeyond =
        left.entries > limits.consensusCreditEntries || left.bytes > limits.consensusCreditBytes;
      if (isBeyond) this.#complain('R12', 'main gives more credit than it has room');
      if (left.entries < 0 || left.bytes < 0)
        this.#complain('R12', 'main is handed more than its credit');
    };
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
    const led = { leader, firstIndex: Infinity, acknowledged: new Map<number, number>() };
    this.#terms.set(term, led);
    return led;
  }

  #promises({ type, from, to, term, index }: Message): void {
    if (term < (this.#promised.get(from) ?? 0))
      this.#complain('R7', `the term of ${from} goes back to ${term}`);
    this.#promised.set(from, term);
    const acknowledged = this.#terms.get(term)?.acknowledged;
    if (type === 'MsgVoteResp') this.#once('R7', `the vote of ${from} in term ${term}`, `${to}`);
    else acknowledged?.set(from, Math.max(index, acknowledged.get(from) ?? 0));
  }

  #commits({ index, term, data }: CommittedEntry): void {
    this.#once('R4', `what is committed at ${index}`, `${crc32(data)} of term ${term}`);
    if (index <= this.#committed.index) return;
    this.#committed = { index, term };
    // Who leads alone, or has recovered the cluster, asks nobody.
    if (!this.#terms.has(term)) return;
    this.#seen('acknowledgements of a commit counted');
    const since = [...this.#terms].filter(([number]) => number >= term);
    const isOfOwnTerm = ([number, led]: [number, LedTerm]): boolean =>
      this.#hasQuorum(led, number === term ? index : led.firstIndex);
    if (since.some(isOfOwnTerm)) return;
    if (since.some(([, led]) => this.#hasQuorum(led, index)))
      this.#complain('R5', `${index} is committed by counting, though it is of an earlier term`);
    else this.#complain('R6', `${index} is committed without a quorum`);
  }

  /** In the configuration of the last commit, or the one before it: a change counts once it is applied. */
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
    if (isNew) this.#configurations.push({ index, confState });
  }

  #once(invariant: string, subject: string, fact: string): void {
    const known = this.#facts.get(subject) ?? fact;
    if (known !== fact) this.#complain(invariant, `${subject} is ${known}, and ${fact}`);
    this.#facts.set(subject, fact);
  }
}

function halvesOf({ voters, votersOutgoing }: ConfState): readonly (readonly number[])[] {
  return [voters, votersOutgoing].filter((half) => half.length > 0);
}

/** Majorities of two sets meet where these differ in one member at most. */
function quorumsMeet(before: ConfState, after: ConfState): boolean {
  return halvesOf(before).some((one) =>
    halvesOf(after).some((other) => new Set(one).symmetricDifference(new Set(other)).size <= 1),
  );
}
