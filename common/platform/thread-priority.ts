import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';

/** As far from 0 as system services usually are. */
const preferred = -10;
/** One thread with it gets as much of a busy processor as Node's usual four helpers together (`man 7 sched`: 1.25 times for each step). */
const helping = -6;
/** What Linux calls a process here is one thread, and 0 the calling one. */
const thisThread = 0;
const threadsPath = '/proc/self/task';

/**
 * Has the kernel run this thread before others that are ready (`setpriority`, which on Linux concerns one thread). Elsewhere, and without the right to it, all
 * stays as it is.
 */
export function preferThisThread(): void {
  if (process.platform === 'linux') tryPriority(preferred);
}

/**
 * Has the kernel run V8's helper of collector and compiler sooner. All threads of a process share it, and a preferred one waits for it: for the lock of its queue, and
 * at the start and the end of a collection. The launcher asks for one helper; several stay as they are, because together they would starve the main thread.
 */
export function preferHelperThread(): void {
  if (!existsSync(threadsPath)) return;
  const [helper, ...others] = readdirSync(threadsPath).map(Number).filter(isHelper);
  if (helper !== undefined && others.length === 0 && getPriority(thisThread) > helping)
    tryPriority(helping, helper);
}

function isHelper(thread: number): boolean {
  try {
    return readFileSync(`${threadsPath}/${String(thread)}/comm`, 'utf8').includes('V8Worker');
  } catch {
    // It has ended meanwhile.
    return false;
  }
}

/**
 * Gives what lets this thread do something short as a preferred one. To post a message to such a thread needs that: the kernel runs it at once, in place of this
 * thread, which still holds the lock of its messages, and on a busy machine gets its turn to release it after everybody else (40 ms later, say).
 */
export function lendPriority(): (action: () => void) => void {
  const usual = process.platform === 'linux' ? getPriority(thisThread) : preferred;
  let isLent = usual > preferred;
  return (action) => {
    isLent &&= tryPriority(preferred);
    try {
      action();
    } finally {
      if (isLent) tryPriority(usual);
    }
  };
}

function tryPriority(priority: number, thread = thisThread): boolean {
  try {
    setPriority(thread, priority);
    return true;
  } catch {
    return false;
  }
}
