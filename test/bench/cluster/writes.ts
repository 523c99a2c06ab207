import { Agent, request } from 'node:http';

/** Where a client writes to: an HTTP server on a unix socket. */
export interface Target {
  readonly socketPath: string;
}

export interface Load {
  readonly targets: readonly Target[];
  readonly connections: number;
  readonly durationMs: number;
  /** Stops the write load before its duration is over. */
  readonly signal?: AbortSignal | undefined;
  /** Returns the path and body of the write request with this sequence number. */
  readonly next: (number: number) => { readonly path: string; readonly body: string };
}

export interface LoadResult {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The error of the first failed write; undefined if every write was accepted. */
  readonly failure: string | undefined;
}

/** Measures writes over keep-alive connections to all targets, with one write in flight on each. */
export async function measureWrites({
  targets,
  connections,
  durationMs,
  signal,
  next,
}: Load): Promise<LoadResult> {
  const times: number[] = [];
  let number = 0;
  let failure: string | undefined;
  const startMs = performance.now();
  const endMs = startMs + durationMs;
  const connection = async (at: number): Promise<void> => {
    const target = targets[at % targets.length];
    if (target === undefined) return;
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    while (performance.now() < endMs && signal?.aborted !== true) {
      number += 1;
      const { path, body } = next(number);
      const beganMs = performance.now();
      const { status, text } = await post({ ...target, agent, path }, body);
      times.push(performance.now() - beganMs);
      if (status >= 300) failure ??= `${status} ${text}`;
    }
    agent.destroy();
  };
  await Promise.all(Array.from({ length: connections }, (_, at) => connection(at)));
  const tookMs = performance.now() - startMs;
  const sorted = times.toSorted((one, other) => one - other);
  const quantile = (part: number): number => sorted[Math.floor(sorted.length * part)] ?? 0;
  return {
    perSecond: (times.length / tookMs) * 1000,
    p50Ms: quantile(0.5),
    p99Ms: quantile(0.99),
    failure,
  };
}

/** The median of each figure over several rounds. */
export function middle(results: readonly LoadResult[]): LoadResult {
  const of = (figure: (result: LoadResult) => number): number => {
    const sorted = results.map(figure).toSorted((one, other) => one - other);
    return sorted[Math.floor(sorted.length / 2)] ?? 0;
  };
  return {
    perSecond: of(({ perSecond }) => perSecond),
    p50Ms: of(({ p50Ms }) => p50Ms),
    p99Ms: of(({ p99Ms }) => p99Ms),
    failure: results.find(({ failure }) => failure !== undefined)?.failure,
  };
}

async function post(
  options: Target & { readonly agent: Agent; readonly path: string },
  body: string,
): Promise<{ readonly status: number; readonly text: string }> {
  const { promise, resolve, reject } = Promise.withResolvers<{ status: number; text: string }>();
  const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) };
  const call = request({ ...options, method: 'POST', headers }, (response) => {
    const chunks: Buffer[] = [];
    response.on('data', (chunk: Buffer) => chunks.push(chunk));
    response.on('end', () => {
      resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() });
    });
    response.on('error', reject);
  });
  call.on('error', reject);
  call.end(body);
  return await promise;
}
