import { readdirSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { setImmediate as nextIteration } from 'node:timers/promises';
import type { HostMemory, MemoryReading, UnitReading } from '../ports/host-memory.ts';
import { unlessThrown } from '../pure/errors.ts';
import { cgroupOf, field, fieldSum, readKernelFile } from './host-gauges.ts';

const cgroups = '/sys/fs/cgroup';
const slice = `${cgroups}/system.slice`;
const largeProcessBytes = 8 * 1024 * 1024;

/** Reads /proc and cgroup v2. */
export class KernelMemory implements HostMemory {
  readonly #root: string;

  /** @param root is the directory that holds `proc` and `sys` */
  constructor(root: string = '') {
    this.#root = root;
  }

  read(): MemoryReading | undefined {
    const info = this.#read('/proc/meminfo');
    const totalBytes = field(info, 'MemTotal:') * 1024;
    // MemAvailable counts protected page cache, which no container can get.
    const available = field(info, 'MemAvailable:') * 1024 - sum(this.units().map(protectedCache));
    if (Number.isNaN(totalBytes + available)) return undefined;
    // The root has no such file. The counts of its children include their descendants, also removed ones.
    const events = this.#topCgroups().map((name) => this.#read(`${cgroups}/${name}/memory.events`));
    const stalled = /^some avg10=([\d.]+)/.exec(this.#read('/proc/pressure/memory'))?.[1];
    return {
      totalBytes,
      availableBytes: Math.max(0, available),
      freeSwapBytes: (field(info, 'SwapFree:') || 0) * 1024,
      stalledPercent: Number(stalled ?? 0),
      kills: sum(events.map((text) => field(text, 'oom_kill') || 0)),
      limitHits: sum(events.map((text) => field(text, 'oom') || 0)),
    };
  }

  units(): readonly UnitReading[] {
    const own = /^0::\/system\.slice\/(shoal[^/\n]*\.service)$/m.exec(
      this.#read('/proc/self/cgroup'),
    )?.[1];
    if (own === undefined) return [];
    const sliceMinBytes = this.#bytes(`${slice}/memory.min`);
    return [own, 'docker.service', 'containerd.service'].flatMap((unit) => {
      const stat = this.#read(`${slice}/${unit}/memory.stat`);
      const cacheBytes = field(stat, 'active_file') + field(stat, 'inactive_file');
      const evictable = cacheBytes + field(stat, 'slab_reclaimable');
      const fixedBytes = Math.max(0, this.#bytes(`${slice}/${unit}/memory.current`) - evictable);
      const minBytes = this.#bytes(`${slice}/${unit}/memory.min`);
      if (Number.isNaN(fixedBytes + minBytes + sliceMinBytes)) return [];
      return [{ unit, minBytes, fixedBytes, cacheBytes, sliceMinBytes }];
    });
  }

  async processesOutside(containerIds: readonly string[]): Promise<ReadonlyMap<string, number>> {
    const names = await readdir(`${this.#root}/proc`).catch(() => []);
    const processes = new Map<string, number>();
    for (const [index, pid] of names.filter((name) => /^\d+$/.test(name)).entries()) {
      if (index % 64 === 63) await nextIteration();
      const status = this.#read(`/proc/${pid}/status`);
      const bytes = fieldSum(status, ['RssAnon:', 'VmSwap:']) * 1024;
      if (bytes < largeProcessBytes) continue;
      const listing = this.#read(`/proc/${pid}/cgroup`);
      if (containerIds.some((id) => listing.includes(id))) continue;
      // A process chooses its own name.
      const name = /^Name:\t(.*)/.exec(status)?.[1]?.replaceAll(/[^ -~]/g, '?') ?? '';
      processes.set(`${name} (pid ${pid})`, bytes);
    }
    return processes;
  }

  killContainer(containerId: string, pid: number): boolean {
    if ((this.units()[0]?.minBytes ?? 0) === 0) return false;
    const cgroup = cgroupOf(this.#read(`/proc/${pid}/cgroup`), containerId, '');
    const isExempt = Number(this.#read(`/proc/${pid}/oom_score_adj`)) === -1000;
    if (cgroup === undefined || isExempt) return false;
    // In a shared PID namespace, the others outlive the first process. One that the daemon cannot see is listed as 0.
    const others = this.#read(`${cgroup}/cgroup.procs`).match(/^[1-9]\d*$/gm) ?? [];
    return [...new Set([pid, ...others.map(Number)])].map(kill).includes(true);
  }

  #topCgroups(): readonly string[] {
    try {
      return readdirSync(this.#root + cgroups, { withFileTypes: true })
        .filter((entry) => entry.isDirectory() && !entry.name.endsWith('.mount'))
        .map(({ name }) => name);
    } catch {
      return [];
    }
  }

  #bytes(path: string): number {
    const text = this.#read(path);
    return Math.min(
      Number.MAX_SAFE_INTEGER,
      text.startsWith('max') ? Infinity : Number.parseInt(text),
    );
  }

  #read(path: string): string {
    return readKernelFile(this.#root + path);
  }
}

function kill(pid: number): boolean {
  return unlessThrown(() => process.kill(pid, 'SIGKILL')) ?? false;
}

function protectedCache({ minBytes, sliceMinBytes, fixedBytes, cacheBytes }: UnitReading): number {
  return Math.min(cacheBytes, Math.max(0, Math.min(minBytes, sliceMinBytes) - fixedBytes));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, each) => all + each, 0);
}
