/**
 * Preloaded (`NODE_OPTIONS`) into the main and consensus threads of every benchmarked daemon. Logs
 * each thread's event-loop stalls, and how much of each was Shoal's own work.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { appendFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { isMainThread, threadName } from 'node:worker_threads';

/** A loop that was held up, as one line of JSON. */
export interface Stall {
  /** `slice`: one callback of the event loop with all ticks and promises that follow from it. `turn`: all slices that a timer had to wait for. */
  readonly kind: 'turn' | 'slice';
  /** Since the epoch. */
  readonly atMs: number;
  /** On the clock of the garbage collector's events, in microseconds: when it began to be held up, and until when. */
  readonly fromUs: number;
  readonly toUs: number;
  /** CPU time of the thread meanwhile. */
  readonly cpuMs: number;
}

/** Names the folder for the files; without it nothing is noted. */
export const probeVariable = 'SHOAL_BENCH_BUSY';

/** The signal that makes a daemon flush its garbage collection trace. */
export const flushSignal = 'SIGUSR2';

const tickMs = 2;
const notedMs = 5;
/** What only the event loop calls back, never other code. */
const sliceBeginners = new Set(['Timeout', 'Immediate', 'MessagePort', 'HTTPServerAsyncResource']);

type Note = (kind: Stall['kind'], tookMs: number, cpuMs: number) => void;

/** Notes stalls of the thread that calls it in `<directory>/<thread id>`, and its id in `<directory>/<name>`. */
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

/** Gives the time since it was asked last, and how much of it this thread had a processor. */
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
  // There is none for other threads, and importing it fails there.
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
