import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

import type { Dockerd } from '../../integration/lib/dockerd.ts';
import type { RequestFailure } from './failures.ts';

export interface LoopFailure extends RequestFailure {
  readonly kind: 'kept' | 'fresh' | 'slow';
}

/** The results of the client loops that put load on a published port. */
export interface LoopsReport {
  /** Counts of complete responses: on keep-alive connections, on new connections, and downloads. */
  readonly counts: { readonly kept: number; readonly fresh: number; readonly slow: number };
  readonly failures: readonly LoopFailure[];
}

interface LoopsOptions {
  /** Duration of one slow download, in milliseconds. */
  readonly slowMs: number;
  /** The number of keep-alive clients. */
  readonly kept: number;
  /** The number of clients that open a new connection per request; 16 by default. */
  readonly fresh?: number;
  /** The number of clients that download slowly; 1 by default. */
  readonly slow?: number;
}

/**
 * Continuous load on a published port from keep-alive clients, connection-per-request clients and
 * slow downloads.
 */
export class Loops implements AsyncDisposable {
  readonly #child: ChildProcess;
  #line = '';
  #rest = '';

  constructor(
    engine: Pick<Dockerd, 'inside'>,
    port: number,
    { slowMs, kept, fresh = 16, slow = 1 }: LoopsOptions,
  ) {
    const [program = '', ...prefix] = engine.inside;
    const script = join(import.meta.dirname, 'loops', 'main.ts');
    const numbers = [port, slowMs, kept, fresh, slow].map(String);
    const args = [...prefix, process.execPath, script, ...numbers];
    this.#child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#child.stdout?.setEncoding('utf8');
    this.#child.stdout?.on('data', (chunk: string) => {
      const lines = (this.#rest + chunk).split('\n');
      this.#rest = lines.pop() ?? '';
      this.#line = lines.at(-1) ?? this.#line;
    });
  }

  /** The number of responses so far, not counting downloads. */
  get count(): number {
    if (this.#line === '') return 0;
    return (JSON.parse(this.#line) as { readonly count?: number }).count ?? 0;
  }

  /** Stops the clients and returns their counts and failures. */
  async stop(): Promise<LoopsReport> {
    if (this.#child.exitCode === null) {
      const ended = once(this.#child, 'close');
      this.#child.stdin?.end();
      await ended;
    }
    return JSON.parse(this.#line) as LoopsReport;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}
