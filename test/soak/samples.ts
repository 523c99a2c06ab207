import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { outputOf, runCommand } from '../e2e/lib/clients.ts';
import type { Dockerd } from '../integration/lib/dockerd.ts';

/** The resource use of one process at one moment. */
export interface ProcessSample {
  readonly pid: number;
  /** Proportional set size, bytes. */
  readonly pssBytes: number;
  readonly descriptors: number;
  readonly threads: number;
}

/** The resource use of a node at the end of a soak round. */
export interface Sample {
  readonly round: number;
  readonly atMinutes: number;
  readonly daemon: ProcessSample;
  /** The daemon's main heap size after garbage collection, in bytes. */
  readonly heapBytes: number;
  readonly proxy: ProcessSample;
  /** Total size of the data root's files in bytes, excluding the proxy's compile cache. */
  readonly dataRootBytes: number;
  readonly logBytes: number;
  readonly journalBytes: number;
}

/** Reads a process's resource use. @throws if the process does not exist */
export async function sampleProcess(pid: number): Promise<ProcessSample> {
  const folder = `/proc/${String(pid)}`;
  const rollup = await readFile(`${folder}/smaps_rollup`, 'utf8');
  const status = await readFile(`${folder}/status`, 'utf8');
  return {
    pid,
    pssBytes: Number(/^Pss:\s+(\d+) kB/m.exec(rollup)?.[1] ?? 0) * 1024,
    descriptors: (await readdir(`${folder}/fd`)).length,
    threads: Number(/^Threads:\s+(\d+)/m.exec(status)?.[1] ?? 0),
  };
}

/** Bytes that the heap of a Node process in the engine's network holds, after its garbage was collected. */
export async function collectedHeapBytes(engine: Dockerd, pid: number): Promise<number> {
  process.kill(pid, 'SIGUSR1');
  const script = join(import.meta.dirname, 'heap', 'main.ts');
  return Number(outputOf(await runCommand([...engine.inside, process.execPath, script], {})));
}

/** Total size in bytes of the files below `folder`, excluding the folders named in `without`. */
export async function bytesBelow(folder: string, without: readonly string[] = []): Promise<number> {
  let sum = 0;
  for (const entry of await readdir(folder, { withFileTypes: true }).catch(() => [])) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) sum += without.includes(path) ? 0 : await bytesBelow(path, without);
    else sum += (await stat(path).catch(() => undefined))?.size ?? 0;
  }
  return sum;
}
