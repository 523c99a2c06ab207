import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { invariant } from '../../../common/pure/invariant.ts';
import type { ConsensusPort, FromConsensus, ToConsensus } from '../port.ts';
import { MessageBatch } from './message-batch.ts';
import type { ThreadConfig } from './thread-config.ts';
import { messageOf } from '../../../common/pure/errors.ts';

/** The consensus thread's entry file: `main.ts` when run from source, `main.js` in a build. */
const entry = new URL(import.meta.url.endsWith('.ts') ? './main.ts' : './main.js', import.meta.url);

/**
 * How long shutdown waits for the consensus thread, so that a hung disk cannot block the daemon's
 * exit.
 */
const endMs = 2000;

/**
 * Runs consensus in a worker thread. The last message is `stopped` or `failed`; an unexpected exit
 * of the thread is reported as `failed`.
 */
export class ThreadConsensusPort implements ConsensusPort, AsyncDisposable {
  readonly #worker: Worker;
  readonly #batch: MessageBatch<ToConsensus>;
  readonly #ended = Promise.withResolvers<void>();
  #early: FromConsensus[] = [];
  #handler: ((message: FromConsensus) => void) | undefined;
  #isOver = false;

  /** Starts the consensus thread. `config.dataKey` is copied. */
  constructor(config: ThreadConfig) {
    this.#worker = new Worker(entry, { workerData: config, name: 'consensus' });
    this.#batch = new MessageBatch('copies', (messages, transfer) => {
      this.#worker.postMessage(messages, transfer);
    });
    this.#worker.on('message', (messages: readonly FromConsensus[]) => {
      for (const message of messages) this.#take(message);
    });
    this.#worker.on('error', (error) => {
      this.#take({ kind: 'failed', code: 'internal', message: messageOf(error) });
    });
    this.#worker.on('exit', () => {
      this.#take({ kind: 'failed', code: 'internal', message: 'the consensus thread ended' });
      this.#ended.resolve();
    });
  }

  /** Resolves when the consensus thread has exited. */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  post(message: ToConsensus): void {
    if (!this.#isOver) this.#batch.add(message);
  }

  receive(handler: (message: FromConsensus) => void): void {
    invariant(this.#handler === undefined, 'the port has one receiver');
    this.#handler = handler;
    const early = this.#early;
    this.#early = [];
    queueMicrotask(() => {
      for (const message of early) handler(message);
    });
  }

  /**
   * Stops the consensus thread and discards its remaining messages. The thread gets time to close
   * its connections first, because Node.js aborts the process if a thread is terminated while it
   * handles network input.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.post({ kind: 'stop' });
    this.#isOver = true;
    const limit = new AbortController();
    await Promise.race([
      this.#ended.promise,
      sleep(endMs, undefined, limit).catch(() => undefined),
    ]);
    limit.abort();
    await this.#worker.terminate();
  }

  #take(message: FromConsensus): void {
    if (this.#isOver) return;
    this.#isOver = message.kind === 'stopped' || message.kind === 'failed';
    if (this.#handler === undefined) this.#early.push(message);
    else this.#handler(message);
  }
}
