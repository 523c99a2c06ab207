import { setTimeout as sleep } from 'node:timers/promises';

import { runCommand } from '../lib/clients.ts';
import type { Cluster } from '../lib/project-cluster.ts';

export interface Visit {
  readonly atMs: number;
  /** 0 when no response came. */
  readonly status: number;
  readonly body: string;
}

interface VisitOptions {
  /** The number of the host that the request enters by. */
  readonly via?: number;
  readonly port?: number;
  /** The file of a root certificate. With it, the request uses HTTPS. */
  readonly rootFile?: string;
  readonly path?: string;
  readonly limitSeconds?: number;
  /** Further arguments of curl. */
  readonly curl?: readonly string[];
}

/** Requests the site `NAME.test` once, from outside the hosts. */
export async function visit(
  { bed }: Cluster,
  name: string,
  { via = 1, port = 80, path = '/', limitSeconds = 10, curl = [], rootFile }: VisitOptions = {},
): Promise<Visit> {
  const atMs = Date.now();
  const { address } = bed.host(via);
  const target = rootFile
    ? [
        '--cacert',
        rootFile,
        '--resolve',
        `${name}.test:443:${address}`,
        `https://${name}.test${path}`,
      ]
    : [`http://${address}:${port}${path}`];
  const flags = ['-s', '--noproxy', '*', '-m', String(limitSeconds), '-w', '%{http_code}'];
  const { stdout } = await runCommand(
    [...bed.outside, 'curl', ...flags, '-H', `Host: ${name}.test`, ...curl, ...target],
    {},
    (limitSeconds + 30) * 1000,
  );
  return { atMs, status: Number(stdout.slice(-3)), body: stdout.slice(0, -3) };
}

/** The client of a quiet site: one request every two seconds, unless `everyMs` says otherwise. */
export class Visitor implements AsyncDisposable {
  /** The requests that have ended, in that order. */
  readonly visits: Visit[] = [];
  readonly #stopped = new AbortController();
  readonly #running: Promise<void>;

  constructor(cluster: Cluster, name: string, options: VisitOptions & { everyMs?: number } = {}) {
    this.#running = this.#run(() => visit(cluster, name, options), options.everyMs ?? 2000);
  }

  get failures(): readonly Visit[] {
    return this.visits.filter(({ status }) => status !== 200);
  }

  /** Waits for the requests in flight. */
  async stop(): Promise<this> {
    this.#stopped.abort();
    await this.#running;
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  async #run(request: () => Promise<Visit>, everyMs: number): Promise<void> {
    const { signal } = this.#stopped;
    const requests: Promise<number>[] = [];
    while (!signal.aborted) {
      requests.push(request().then((result) => this.visits.push(result)));
      await sleep(everyMs, undefined, { signal }).catch(() => undefined);
    }
    await Promise.all(requests);
  }
}
