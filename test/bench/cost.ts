// Reads a process's CPU time and memory from the kernel, and formats them for benchmarks.
import { readdir, readFile } from 'node:fs/promises';

/** CPU time of a process so far, in microseconds. Threads that have exited are not counted. */
export async function cpuMicros(pid: number): Promise<number> {
  let nanos = 0;
  for (const thread of await readdir(`/proc/${String(pid)}/task`)) {
    const text = await readFile(`/proc/${String(pid)}/task/${thread}/schedstat`, 'utf8').catch(
      (error: unknown) => {
        // The thread has exited since the listing.
        if (['ENOENT', 'ESRCH'].includes(error.code)) return '0';
        throw error;
      },
    );
    nanos += Number(text.split(' ')[0]);
  }
  return nanos / 1000;
}

/** CPU time of a process's main thread so far, in microseconds. */
export async function mainThreadMicros(pid: number): Promise<number> {
  return Number((await readFile(`/proc/${String(pid)}/schedstat`, 'utf8')).split(' ')[0]) / 1000;
}

/** Proportional set size of a process, in kB. */
export async function pssKb(pid: number): Promise<number> {
  const text = await readFile(`/proc/${String(pid)}/smaps_rollup`, 'utf8');
  return Number(/^Pss: +(\d+) kB/m.exec(text)?.[1]);
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}
