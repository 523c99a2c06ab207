import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

import type { Dockerd } from '../../integration/lib/dockerd.ts';

/** The summary that wrk prints when it exits. */
export interface WrkReport {
  readonly requests: number;
  readonly perSecond: number;
  /** The number of failed connects, reads and writes, plus timeouts. */
  readonly socketErrors: number;
  /** The number of responses with a status outside 200 to 399. */
  readonly badStatuses: number;
  /** The 99th percentile latency as wrk prints it, such as `12.30ms`. */
  readonly latency99: string;
}

interface WrkOptions {
  readonly port: number;
  readonly connections: number;
  /** Whether each request sends `Connection: close`. */
  readonly closes: boolean;
  /** The host name of a route. */
  readonly host?: string;
  readonly path?: string;
}

/** wrk's run time, longer than any test, because the test stops it. */
const duration = '24h';
/** wrk counts a request as failed after this long without a response. */
const timeout = '30s';

/** wrk against a published port, from within the network of the engine, until it is stopped. */
export class Wrk implements AsyncDisposable {
  readonly #child: ChildProcess;
  #output = '';

  constructor(engine: Dockerd, { port, connections, closes, host, path = '/' }: WrkOptions) {
    const [program = '', ...prefix] = engine.inside;
    const how = ['-t1', `-c${String(connections)}`, `-d${duration}`, '--timeout', timeout];
    const pause = ['-s', join(import.meta.dirname, 'wrk', 'pause.lua')];
    const header = [
      ...(closes ? ['-H', 'Connection: close'] : []),
      ...(host === undefined ? [] : ['-H', `Host: ${host}`]),
    ];
    const url = `http://127.0.0.1:${String(port)}${path}`;
    this.#child = spawn(
      program,
      [...prefix, 'wrk', ...how, ...pause, '--latency', ...header, url],
      {
        stdio: ['ignore', 'pipe', 'inherit'],
      },
    );
    this.#child.stdout?.setEncoding('utf8');
    this.#child.stdout?.on('data', (chunk: string) => {
      this.#output += chunk;
    });
  }

  /** Stops wrk and returns its summary. @throws if wrk printed none */
  async stop(): Promise<WrkReport> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const ended = once(this.#child, 'close');
      this.#child.kill('SIGINT');
      await ended;
    }
    return parseWrk(this.#output);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop().catch(() => undefined);
  }
}

/** Parses wrk's summary. @throws if the text is not one */
export function parseWrk(text: string): WrkReport {
  const requests = /(\d+) requests in/.exec(text)?.[1];
  const perSecond = /Requests\/sec:\s+([\d.]+)/.exec(text)?.[1];
  if (requests === undefined || perSecond === undefined)
    throw new Error(`wrk gave no summary: ${text}`);
  const errors = /Socket errors: connect (\d+), read (\d+), write (\d+), timeout (\d+)/.exec(text);
  return {
    requests: Number(requests),
    perSecond: Number(perSecond),
    socketErrors: (errors ?? []).slice(1).reduce((sum, count) => sum + Number(count), 0),
    badStatuses: Number(/Non-2xx or 3xx responses: (\d+)/.exec(text)?.[1] ?? 0),
    latency99: /99%\s+(\S+)/.exec(text)?.[1] ?? '?',
  };
}
