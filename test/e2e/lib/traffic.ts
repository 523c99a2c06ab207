import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

import type { Dockerd } from '../../integration/lib/dockerd.ts';
import { runCommand } from './clients.ts';
import type { RequestFailure } from './failures.ts';

/** The results of a stream of test requests. */
export interface TrafficReport {
  readonly requests: number;
  readonly failures: readonly RequestFailure[];
  /** Requests that were answered after more than half a second. */
  readonly delayed: readonly Line[];
  /** The number of responses from each replica, by its host name. */
  readonly byReplica: Readonly<Record<string, number>>;
}

interface Line {
  readonly atMs: number;
  readonly tookMs: number;
  readonly replica?: string;
  readonly error?: string;
}

/** Steady requests to a published port, from within the network of the engine. */
export class Traffic implements AsyncDisposable {
  readonly #child: ChildProcess;
  #output = '';

  /**
   * @param perSecond requests a second, each on a connection of its own.
   * @param routeHost the host name of an HTTP route. With it, the requests share keep-alive connections.
   * @param kind `notes` numbers the requests, and makes every second one a POST.
   */
  constructor(
    engine: Pick<Dockerd, 'inside'>,
    port: number,
    perSecond = 50,
    address = '127.0.0.1',
    routeHost = '',
    kind: 'plain' | 'notes' = 'plain',
  ) {
    const [program = '', ...prefix] = engine.inside;
    const script = join(import.meta.dirname, 'traffic', 'main.ts');
    const args = [
      ...prefix,
      process.execPath,
      script,
      String(port),
      String(perSecond),
      address,
      routeHost,
      kind,
    ];
    this.#child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#child.stdout?.setEncoding('utf8');
    this.#child.stdout?.on('data', (chunk: string) => {
      this.#output += chunk;
    });
  }

  /** The number of responses so far. */
  get count(): number {
    return this.#output.split('\n').length - 1;
  }

  /** Stops sending requests and returns their results. */
  async stop(): Promise<TrafficReport> {
    if (this.#child.exitCode === null) {
      const ended = once(this.#child, 'close');
      this.#child.stdin?.end();
      await ended;
    }
    return summarize(
      this.#output
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line) as Line),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

function summarize(lines: readonly Line[]): TrafficReport {
  const failures: RequestFailure[] = [];
  const byReplica: Record<string, number> = {};
  for (const { atMs, tookMs, replica, error } of lines) {
    if (replica === undefined) failures.push({ atMs, tookMs, error: error ?? 'nothing' });
    else byReplica[replica] = (byReplica[replica] ?? 0) + 1;
  }
  const delayed = lines.filter(({ replica, tookMs }) => replica !== undefined && tookMs > 500);
  return { requests: lines.length, failures, delayed, byReplica };
}

/**
 * Sends one request with curl to a port in the engine's network namespace. @returns the response
 * body, or undefined on failure
 */
export async function curl(
  engine: Pick<Dockerd, 'inside'>,
  port: number,
): Promise<string | undefined> {
  const url = `http://127.0.0.1:${String(port)}/`;
  const result = await runCommand([...engine.inside, 'curl', '-sS', '-m', '5', url], {});
  return result.code === 0 ? result.stdout : undefined;
}
