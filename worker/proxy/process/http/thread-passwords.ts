import type { Worker } from 'node:worker_threads';
import type { Log } from '../../../../common/ports/log.ts';
import type { Passwords } from '../../http/basic-auth.ts';

/** Time without a check after which the thread ends, to free its memory. */
const threadIdleMs = 30_000;

/** Checks passwords on a thread that runs only while it is needed. */
export class ThreadPasswords implements Passwords {
  readonly #log: Log;
  /** In the order of the messages to the thread. */
  readonly #waiting: ((matches: boolean | undefined) => void)[] = [];
  #key: string | undefined;
  #thread: Worker | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(log: Log) {
    this.#log = log;
  }

  fingerprint(text: string): string {
    const crypto = process.getBuiltinModule('node:crypto');
    this.#key ??= crypto.randomBytes(32).toString('hex');
    return crypto.hash('sha256', this.#key + text, 'base64');
  }

  verify(password: string, stored: string): Promise<boolean | undefined> {
    clearTimeout(this.#idleTimer);
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      try {
        this.#thread ??= this.#start();
        this.#thread.postMessage([password, stored]);
      } catch (error) {
        this.#fail(error);
      }
    });
  }

  #start(): Worker {
    const { Worker } = process.getBuiltinModule('node:worker_threads');
    const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js';
    const thread = new Worker(new URL(`./password-thread/main.${extension}`, import.meta.url));
    thread.on('message', (matches: boolean) => {
      if (this.#thread !== thread) return;
      this.#waiting.shift()?.(matches);
      if (this.#waiting.length > 0) return;
      this.#idleTimer = setTimeout(() => {
        this.#stop();
      }, threadIdleMs).unref();
    });
    thread.on('error', (error) => {
      if (this.#thread === thread) this.#fail(error);
    });
    thread.unref();
    return thread;
  }

  #fail(error: unknown): void {
    // The error's message might quote a part of a hash.
    const kind = error instanceof Error ? ('code' in error ? error.code : error.name) : 'unknown';
    this.#log.at('error', 'the thread that checks passwords has failed', { kind });
    this.#stop();
  }

  #stop(): void {
    void this.#thread?.terminate();
    this.#thread = undefined;
    for (const resolve of this.#waiting.splice(0)) resolve(undefined);
  }
}
