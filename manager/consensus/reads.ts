import type { Entropy } from '../../common/ports/entropy.ts';
import { TransientMap } from '../../common/pure/transient-map.ts';

/** Size of the range of ReadIndex contexts that each process start picks at random. */
const contextsOfRun = 2 ** 20;

export interface ReadEvents {
  /** Sends a ReadIndex request with a context that has never been used before. */
  ask(context: number): void;
  answer(requestId: number, index: number | undefined): void;
}

/**
 * Tracks read barriers while their ReadIndex request is with the leader.
 *
 * Barriers from one event-loop iteration share a request. A request can be lost, so it is retried
 * under a new context: a response to the first attempt must never be mistaken for one to the retry
 * (etcd #20418).
 */
export class Reads {
  readonly #events: ReadEvents;
  #waiting: number[] = [];
  readonly #asked = new TransientMap<number, readonly number[]>();
  #nextContext: number;
  #hasLeader = false;
  #isPlanned = false;

  /**
   * @param entropy picks contexts that differ from those of the previous process, whose responses
   *   may still arrive.
   */
  constructor(entropy: Entropy, events: ReadEvents) {
    this.#events = events;
    const run = entropy.bytes(4).reduce((number, byte) => number * 256 + byte, 0);
    this.#nextContext = run * contextsOfRun + 1;
  }

  add(requestId: number): void {
    this.#waiting.push(requestId);
    this.#plan();
  }

  /** Handles a leader change by retrying all ReadIndex requests. Without a leader they wait. */
  led(hasLeader: boolean): void {
    this.#hasLeader = hasLeader;
    this.askAgain();
  }

  /** Retries all unanswered ReadIndex requests under a new context. */
  askAgain(): void {
    const asked = this.#asked.values().flat();
    this.#asked.clear();
    this.#waiting.unshift(...asked);
    this.#plan();
  }

  answered(context: number, index: number): void {
    const requestIds = this.#asked.get(context) ?? [];
    this.#asked.delete(context);
    for (const requestId of requestIds) this.#events.answer(requestId, index);
  }

  /** Fails all pending read barriers, at shutdown. */
  abandon(): void {
    const requestIds = [...this.#asked.values().flat(), ...this.#waiting];
    this.#asked.clear();
    this.#waiting = [];
    for (const requestId of requestIds) this.#events.answer(requestId, undefined);
  }

  #plan(): void {
    if (this.#isPlanned || !this.#hasLeader || this.#waiting.length === 0) return;
    this.#isPlanned = true;
    queueMicrotask(() => {
      this.#isPlanned = false;
      this.#ask();
    });
  }

  #ask(): void {
    if (!this.#hasLeader || this.#waiting.length === 0) return;
    const context = this.#nextContext;
    this.#nextContext += 1;
    this.#asked.set(context, this.#waiting);
    this.#waiting = [];
    this.#events.ask(context);
  }
}
