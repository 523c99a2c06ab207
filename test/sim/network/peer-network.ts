import { ShoalError } from '../../../common/pure/errors.ts';
import type { Random } from '../../../common/pure/random.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import type { Peers } from '../../../manager/consensus/peers.ts';
import { PeerAdmission } from '../../../manager/consensus/peer-admission.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import type { Message } from '../../../manager/raft/message.ts';
import type { SimConsensus } from '../machines/consensus.ts';
import type { Incarnation } from '../machines/incarnation.ts';
import type { Machine } from '../machines/machine.ts';
import type { SimClock } from '../runner/sim-clock.ts';
import type { Ways } from './ways.ts';
import { peerFormerMs } from '../../../manager/consensus/transport/transport.ts';

/** How long a Raft snapshot transfer may stall before it fails, in milliseconds. */
const stillMsMax = 3000;
/** The maximum extra delay of a reordered Raft message, in milliseconds. */
const overtakenMs = 300;
/**
 * One in this many broken Raft connections reconnects so late that the peer is reported as gone.
 */
const resetsAlarm = 10;

/** Faults of Raft messages other than delay. Probabilities are in [0, 1). */
export interface PeerNoise {
  readonly lost: number;
  readonly twice: number;
  readonly overtaken: number;
}

/** A Raft member on the simulated network, for one run of a manager's process. */
export interface PeerMember {
  readonly node: Machine;
  readonly raftId: number;
  /**
   * The cluster incarnation that the member belongs to when it starts. A forced recovery begins a
   * new incarnation.
   */
  readonly incarnation: number;
  readonly thread: Incarnation;
  readonly consensus: SimConsensus;
}

interface Place extends PeerMember {
  /** The Raft ids of the peers whose addresses this member knows. */
  readonly known: Set<number>;
  readonly admission: PeerAdmission;
  /** Raft ids of members that a recovery excluded. This member notifies them. */
  former: readonly number[];
}

/**
 * The network between the Raft members. It loses, delays, duplicates and reorders messages.
 * Snapshots travel separately.
 */
export class PeerNetwork {
  noise: PeerNoise;
  readonly #clock: SimClock;
  readonly #ways: Ways;
  readonly #random: Random;
  readonly #resets: Random;
  readonly #places = new Map<number, Place>();
  /**
   * The arrival time of the last Raft message for each sender and receiver, used to keep messages
   * in order.
   */
  readonly #lastMs = new Map<string, number>();
  /** The mean delay of a Raft message, in milliseconds. */
  #delayMs: number;

  constructor(
    parts: { readonly clock: SimClock; readonly ways: Ways; readonly random: Random },
    delayMs: number,
    noise: PeerNoise,
  ) {
    this.#clock = parts.clock;
    this.#ways = parts.ways;
    this.#random = parts.random;
    this.#resets = parts.random.fork('resets');
    this.#delayMs = delayMs;
    this.noise = noise;
  }

  calm(delayMs: number): void {
    this.#delayMs = Math.min(this.#delayMs, delayMs);
    this.noise = { lost: 0, twice: 0, overtaken: 0 };
  }

  /**
   * Creates a Raft member's transport. It works once the member has been registered with `enter`.
   */
  peersOf(member: () => PeerMember): Peers {
    const place = (): Place | undefined => {
      const { raftId, consensus } = member();
      const found = this.#places.get(raftId);
      return found?.consensus === consensus ? found : undefined;
    };
    return {
      send: (message) => {
        const from = place();
        if (from !== undefined) this.#send(from, message);
      },
      update: (peers, removed) => {
        const from = place();
        if (from === undefined) return;
        from.admission.remove(removed);
        for (const { id } of peers) from.known.add(id);
        for (const id of removed) {
          from.known.delete(id);
          const other = this.#places.get(id);
          if (other?.known.has(from.raftId) === true) void this.#endStream(from, other);
        }
      },
      belong: ({ incarnation, former }) => {
        const from = place();
        if (from === undefined) return;
        from.admission.belong(incarnation);
        if (from.former.length === 0 && former.length > 0) this.#planHellos(from);
        from.former = former.map(({ id }) => id);
      },
      renew: () => undefined,
      sendSnapshot: async (message, content, signal) => {
        const from = place();
        const to = this.#places.get(message.to);
        const isThere = from?.known.has(message.to) === true && to !== undefined;
        if (from === undefined || !isThere || !this.#isHeard(from, to))
          throw new ShoalError('unavailable', 'the member is not there');
        await this.#sendSnapshot(from, to, { message, content, signal });
      },
    };
  }

  enter(member: PeerMember): void {
    const admission = new PeerAdmission(member.incarnation, (incarnation) => {
      member.consensus.removed(incarnation);
    });
    this.#places.set(member.raftId, { ...member, known: new Set(), admission, former: [] });
  }

  /**
   * Takes a stopped Raft member off the network. If `isHeard`, its peers see their connections
   * close.
   */
  leave({ raftId, consensus, node }: PeerMember, isHeard: boolean): void {
    if (this.#places.get(raftId)?.consensus !== consensus) return;
    this.#places.delete(raftId);
    if (!isHeard) return;
    for (const other of this.#places.values()) {
      if (!other.known.has(raftId)) continue;
      this.#clock.schedule(this.#delay(), () => {
        const isGone = !this.#places.has(raftId) && node.isOn && this.#isThere(other);
        if (isGone && this.#ways.isOpen(node, other.node)) void this.#tellGone(other, raftId);
      });
    }
  }

  async #tellGone(to: Place, raftId: number): Promise<void> {
    await to.thread.pass();
    to.consensus.gone(raftId);
  }

  /**
   * Closes the Raft stream to a member that was removed from the cluster, and sends it the reason.
   */
  async #endStream(from: Place, to: Place): Promise<void> {
    await this.#ways.pass(from.node, to.node);
    await to.thread.pass();
    const { incarnation } = from.admission;
    if (!this.#isThere(from) || !this.#isThere(to)) return;
    to.admission.refused({ reason: 'removed', incarnation });
  }

  #send(from: Place, message: Message): void {
    const to = this.#places.get(message.to);
    if (to === undefined || from.admission.isLeftBehind || !from.known.has(message.to)) {
      from.consensus.unreachable(message.to);
      return;
    }
    const { lost, twice, overtaken } = this.noise;
    if (this.#random.unit() < lost) {
      if (this.#random.below(2) === 0) this.#reset(from, message.to);
      return;
    }
    const count = this.#random.unit() < twice ? 2 : 1;
    for (let copy = 0; copy < count; copy += 1) {
      const isOvertaken = this.#random.unit() < overtaken;
      this.#clock.schedule(this.#waitMs(from, to, isOvertaken), () => {
        this.#arrive(from, to, message);
      });
    }
  }

  /** Breaks a connection. If the reconnect is slow, the live peer is wrongly reported as gone. */
  #reset(from: Place, raftId: number): void {
    from.consensus.unreachable(raftId);
    if (this.#resets.below(resetsAlarm) === 0) void this.#tellGone(from, raftId);
  }

  #waitMs(from: Place, to: Place, isOvertaken: boolean): number {
    const nowMs = this.#clock.nowMs();
    if (isOvertaken) return this.#delay() + this.#random.unit() * overtakenMs;
    const pair = `${from.raftId} ${to.raftId}`;
    const atMs = Math.max(nowMs + this.#delay(), this.#lastMs.get(pair) ?? 0);
    this.#lastMs.set(pair, atMs);
    return atMs - nowMs;
  }

  #delay(): number {
    const spike = this.#random.below(500) === 0 ? 20 : 1;
    return 0.05 - Math.log(1 - this.#random.unit()) * this.#delayMs * spike;
  }

  #arrive(from: Place, to: Place, message: Message): void {
    if (!this.#isThere(to) || !this.#ways.isOpen(from.node, to.node)) return;
    if (to.thread.isPaused) void to.thread.pass().then(() => this.#take(from, to, message));
    else this.#take(from, to, message);
  }

  #take(from: Place, to: Place, message: Message): void {
    if (!this.#isThere(to) || !this.#isHeard(from, to)) return;
    to.known.add(from.raftId);
    to.consensus.deliver(message);
  }

  /**
   * True if member `to` accepts Raft messages from member `from`. Otherwise `from` receives the
   * refusal.
   */
  #isHeard(from: Place, to: Place): boolean {
    const { incarnation } = from.admission;
    const reason = to.admission.judge({ raftId: from.raftId, incarnation });
    if (reason === undefined) return true;
    this.#clock.schedule(this.#delay(), () => {
      if (!this.#isThere(from) || !this.#ways.isOpen(to.node, from.node)) return;
      from.admission.refused({ reason, incarnation: to.admission.incarnation });
    });
    return false;
  }

  /** Repeatedly sends a hello to the members from before a recovery, while any remain. */
  #planHellos(from: Place): void {
    this.#clock.schedule(peerFormerMs, () => {
      if (!this.#isThere(from) || from.former.length === 0) return;
      for (const id of from.former) {
        const to = this.#places.get(id);
        const isOpen = to !== undefined && this.#ways.isOpen(from.node, to.node);
        if (isOpen && this.#isThere(to) && !to.thread.isPaused) this.#isHeard(from, to);
      }
      this.#planHellos(from);
    });
  }

  #isThere({ raftId, consensus, thread }: PeerMember): boolean {
    return this.#places.get(raftId)?.consensus === consensus && !thread.isDead;
  }

  /**
   * Transfers a snapshot. The transfer ends early if either process ends or it stalls for too long.
   */
  async #sendSnapshot(
    from: Place,
    to: Place,
    sent: {
      readonly message: Message;
      readonly content: AsyncIterable<Uint8Array>;
      readonly signal: AbortSignal;
    },
  ): Promise<void> {
    const gone = new AbortController();
    const forgets = [from, to].map(({ thread }) =>
      thread.onEnd(() => {
        gone.abort(new ShoalError('unavailable', 'the connection is gone'));
      }),
    );
    const signal = AbortSignal.any([gone.signal, sent.signal]);
    try {
      const pass = (): Promise<void> => this.#passPiece(from, to, signal);
      const content = carried(sent.content, pass, signal);
      await awaitSignal(to.consensus.deliverSnapshot(sent.message, content), signal);
      await pass();
    } finally {
      for (const forget of forgets) forget();
    }
  }

  async #passPiece(from: Place, to: Place, signal: AbortSignal): Promise<void> {
    const deadline = { clock: this.#clock, durationMs: stillMsMax, signal };
    await withDeadline(deadline, (inner) =>
      awaitSignal(
        this.#ways.pass(from.node, to.node).then(() => to.thread.pass()),
        inner,
      ),
    );
  }
}

async function* carried(
  content: AsyncIterable<Uint8Array>,
  pass: () => Promise<void>,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const chunks = content[Symbol.asyncIterator]();
  for (;;) {
    const next = await awaitSignal(chunks.next(), signal);
    if (next.done === true) return;
    await pass();
    yield next.value;
  }
}
