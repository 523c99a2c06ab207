import { executionAsyncResource } from 'node:async_hooks';
import { getHeapStatistics } from 'node:v8';
import type { Clock } from '../ports/clock.ts';

const lookMs = 10_000;
/** Of the time between two looks. */
const idleUtilization = 0.03;
/** The pause grows with the heap, and beside a large one there is little to gain. */
const heapBytesMax = 64 * 1024 * 1024;
const gainBytesMin = 16 * 1024 * 1024;

/** A trim forgets the hidden classes of which no object lives. Once that of ticks is among them, `process.nextTick` is slow for good. */
const keptTicks = new Set<object>();

/** What is seen of a thread at one look. */
export interface HeapUse {
  /** Share of the time since the last look in which its event loop was busy, 0 to 1. */
  readonly utilization: number;
  readonly heapBytes: number;
  /** By how much the memory that the heap holds has grown since the last trim. */
  readonly grownBytes: number;
}

/** True when a trim is likely to gain something, and to hold up nobody. */
export function isTrimDue({ utilization, heapBytes, grownBytes }: HeapUse): boolean {
  return utilization < idleUtilization && heapBytes < heapBytesMax && grownBytes > gainBytesMin;
}

/**
 * Gives back what a burst of work has left in this thread's heap, once it is idle; does nothing without `--expose-gc`.
 *
 * V8 keeps the pages of its young generation, 31 MB, until a collection that is meant to save memory. Its own ones of that kind are
 * turned off (`cli/shoal`), as they come however busy the thread and however large its heap is.
 * @throws the reason of `signal`
 */
export async function trimHeapWhenIdle(clock: Clock, signal: AbortSignal): Promise<void> {
  process.nextTick(() => keptTicks.add(executionAsyncResource()));
  let trimmedBytes = 0;
  for (;;) {
    const before = performance.eventLoopUtilization();
    await clock.sleep(lookMs, signal);
    const heap = getHeapStatistics();
    const use = {
      utilization: performance.eventLoopUtilization(before).utilization,
      heapBytes: heap.used_heap_size,
      grownBytes: heap.total_physical_size - trimmedBytes,
    };
    if (!isTrimDue(use)) continue;
    globalThis.gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
    trimmedBytes = getHeapStatistics().total_physical_size;
  }
}
