/**
 * Preloaded (`NODE_OPTIONS`) into the main and consensus threads of every benchmarked daemon. Logs
 * each thread's event-loop stalls, and how much of each was Shoal's own work.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { appendFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { isMainThread, threadName } from 'node:worker_threads';

/** One event-loop stall, logged as a line of JSON. */
export interface Stall {
  /**
   * A `slice` is one event-loop callback with the ticks and promises that follow it. A `turn` is
   * all slices that delayed one timer.
   */
  readonly kind: 'turn' | 'slice';
  /** Wall time of the stall, in milliseconds since the epoch. */
  readonly atMs: number;
  /** Start and end of the stall, in microseconds on the clock of the garbage collection trace. */
  readonly fromUs: number;
  readonly toUs: number;
  /** CPU time of the thread during the stall, in milliseconds. */
  readonly cpuMs: number;
}

/**
 * The environment variable that names the folder for stall logs. If it is unset, the probe is off.
 */
export const probeVariable = 'SHOAL_BENCH_BUSY';

/** The signal that makes a daemon flush its garbage collection trace. */
export const flushSignal = 'SIGUSR2';

const tickMs = 2;
const notedMs = 5;
/**
 * Async resource types that only the event loop calls, so that each callback begins a new slice.
 */
const sliceBeginners = new Set(['Timeout', 'Immediate', 'MessagePort', 'HTTPServerAsyncResource']);

type Note = (kind: Stall['kind'], tookMs: number, cpuMs: number) => void;

/**
 * Logs the calling thread's stalls to `<directory>/<thread id>`, and writes its id to
 * `<directory>/<name>`.
 */
function probe(directory: string, name: string): void {
  const thread = basename(readlinkSync('/proc/thread-self'));
  writeFileSync(join(directory, name), thread);
  const path = join(directory, thread);
  const note: Note = (kind, tookMs, cpuMs) => {
    const toUs = Number(process.hrtime.bigint() / 1000n);
    const atMs = performance.timeOrigin + performance.now();
    const stall: Stall = { kind, atMs, fromUs: toUs - tookMs * 1000, toUs, cpuMs };
    appendFileSync(path, `${JSON.stringify(stall)}\n`);
  };
  watchTurns(note);
  if (isMainThread) watchSlices(note);
}

function watchTurns(note: Note): void {
  const lap = stopwatch();
  // Stalls while a thread loads its modules do not count.
  let isLoading = true;
  setInterval(() => {
    const { tookMs, cpuMs } = lap();
    if (!isLoading && tookMs - tickMs >= notedMs) note('turn', tookMs - tickMs, cpuMs);
    isLoading = false;
  }, tickMs).unref();
}

/**
 * Reports each long slice of this thread until the returned function is called. A slice lasts until
 * the next one begins, so it is never underestimated.
 */
export function watchSlices(note: Note): () => void {
  const lap = stopwatch();
  const before = (): void => {
    if (!sliceBeginners.has(executionAsyncResource().constructor.name)) return;
    const { tookMs, cpuMs } = lap();
    if (cpuMs >= notedMs) note('slice', tookMs, cpuMs);
  };
  const hook = createHook({ before, trackPromises: false }).enable();
  return () => {
    hook.disable();
  };
}

/** Returns a function that reports the wall time and the thread's CPU time since its last call. */
function stopwatch(): () => { readonly tookMs: number; readonly cpuMs: number } {
  let last = { atMs: performance.now(), cpuMs: threadCpuMs() };
  return () => {
    const since = last;
    last = { atMs: performance.now(), cpuMs: threadCpuMs() };
    return { tookMs: last.atMs - since.atMs, cpuMs: last.cpuMs - since.cpuMs };
  };
}

/** CPU time of this thread so far. */
export function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** Enables garbage collection tracing on all threads, including incremental steps. */
async function traceCollector(): Promise<void> {
  // `node:trace_events` exists only on the main thread; importing it in a worker thread fails.
  const { createTracing } = await import('node:trace_events');
  const tracing = createTracing({ categories: ['disabled-by-default-v8.gc'] });
  tracing.enable();
  process.on(flushSignal, () => {
    tracing.disable();
    tracing.enable();
  });
}

const directory = process.env[probeVariable];
const [, program = ''] = process.argv;
if (directory !== undefined && isMainThread && program.endsWith('node/daemon/main.ts')) {
  probe(directory, `${String(process.pid)}-main`);
  await traceCollector();
}
if (directory !== undefined && threadName === 'consensus')
  probe(directory, `${String(process.pid)}-consensus`);
