import { readdirSync, writeFileSync } from 'node:fs';
import type { HostMemory, MemoryReading, UnitReading } from '../ports/host-memory.ts';
import { field, readKernelFile } from './host-gauges.ts';

const cgroups = '/sys/fs/cgroup';
const slice = `${cgroups}/system.slice`;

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

  runOomKiller(): boolean {
    if ((this.units()[0]?.minBytes ?? 0) === 0) return false;
    try {
      writeFileSync(`${this.#root}/proc/sysrq-trigger`, 'f');
      return true;
    } catch {
      return false;
    }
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

function protectedCache({ minBytes, sliceMinBytes, fixedBytes, cacheBytes }: UnitReading): number {
  return Math.min(cacheBytes, Math.max(0, Math.min(minBytes, sliceMinBytes) - fixedBytes));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, each) => all + each, 0);
}
