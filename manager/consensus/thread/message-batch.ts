import type { Transferable } from 'node:worker_threads';
import { largeBuffers, tightMessage } from '../message.ts';
import type { FromConsensus, ToConsensus } from '../port.ts';

/** From this size on, transferring a buffer to another thread is cheaper than copying it. */
const transferBytesMin = 64 * 1024;

/**
 * Microtask rounds for which a message waits for others to join its batch. This adds no timer
 * delay.
 */
const gatherTicks = 6;

/**
 * Batches the messages of one event-loop iteration into a single `postMessage` call.
 *
 * With `moves`, large buffers are transferred and become unusable in the sender. With `copies`, all
 * buffers are copied.
 */
export class MessageBatch<Message extends ToConsensus | FromConsensus> {
  readonly #post: (messages: readonly Message[], transfer: Transferable[]) => void;
  readonly #moves: boolean;
  #messages: Message[] = [];

  constructor(
    buffers: 'moves' | 'copies',
    post: (messages: readonly Message[], transfer: Transferable[]) => void,
  ) {
    this.#moves = buffers === 'moves';
    this.#post = post;
  }

  /** Queues `message` for sending at the end of this event-loop iteration. */
  add(message: Message): void {
    if (this.#messages.length === 0) void this.#flushSoon();
    this.#messages.push(tightMessage(message));
  }

  /** Sends the queued messages immediately. */
  flush(): void {
    if (this.#messages.length === 0) return;
    const messages = this.#messages;
    this.#messages = [];
    this.#post(messages, this.#moves ? movable(messages) : []);
  }

  /**
   * Flushes after a few microtasks, so that related messages, such as an outcome and its committed
   * entry, share a batch.
   */
  async #flushSoon(): Promise<void> {
    for (let tick = 0; tick < gatherTicks; tick += 1) await Promise.resolve();
    this.flush();
  }
}

function movable(messages: readonly (ToConsensus | FromConsensus)[]): Transferable[] {
  const buffers = messages.flatMap((message) => largeBuffers(message, transferBytesMin));
  return [...new Set(buffers.filter((buffer) => buffer instanceof ArrayBuffer))];
}
