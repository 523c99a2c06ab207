import { existsSync, readFileSync } from 'node:fs';
import { setImmediate as nextIteration } from 'node:timers/promises';
import type { CgroupGauge, HostGauges, HostReading } from '../ports/host-gauges.ts';
import { unlessThrown } from '../pure/errors.ts';

/** Reads /proc and cgroup v1 or v2. The files are in the kernel's memory, so synchronous reads are the cheapest. */
export class KernelGauges implements HostGauges {
  readonly #root: string;

  /** @param root is the directory that holds `proc` and `sys` */
  constructor(root: string = '') {
    this.#root = root;
  }

  host(): HostReading | undefined {
    const stat = this.#read('/proc/stat');
    const memory = this.#read('/proc/meminfo');
    // The columns after the eighth repeat time that the first two include.
    const ticks = /^cpu +(.*)/.exec(stat)?.[1]?.split(' ', 8).map(Number) ?? [];
    const totalTicks = ticks.reduce((sum, each) => sum + each, 0);
    const [idle = NaN, ioWait = NaN] = ticks.slice(3);
    const busyTicks = totalTicks - idle - ioWait;
    const memoryBytes = (field(memory, 'MemTotal:') - field(memory, 'MemAvailable:')) * 1024;
    if (Number.isNaN(busyTicks + memoryBytes)) return undefined;
    return { busyTicks, totalTicks, cpus: stat.match(/^cpu\d/gm)?.length ?? 1, memoryBytes };
  }

  container(containerId: string, pid: number): CgroupGauge | undefined {
    const listing = this.#read(`/proc/${pid}/cgroup`);
    const [cpu, memory, unified] = ['cpuacct', 'memory', ''].map((controller) =>
      cgroupOf(listing, containerId, controller),
    );
    const main = `${this.#root}/proc/${pid}`;
    if (cpu !== undefined && memory !== undefined)
      return gauge(main, () => {
        const stat = this.#read(`${memory}/memory.stat`);
        return [
          Number.parseInt(this.#read(`${cpu}/cpuacct.usage`)),
          Number.parseInt(this.#read(`${memory}/memory.usage_in_bytes`)),
          field(stat, 'total_inactive_file'),
          fieldSum(stat, ['total_rss', 'total_shmem', 'total_swap']),
        ];
      });
    if (unified === undefined) return undefined;
    return gauge(main, () => {
      const stat = this.#read(`${unified}/memory.stat`);
      return [
        field(this.#read(`${unified}/cpu.stat`), 'usage_usec') * 1000,
        Number.parseInt(this.#read(`${unified}/memory.current`)),
        field(stat, 'inactive_file'),
        fieldSum(stat, ['anon', 'shmem']) + Number(this.#read(`${unified}/memory.swap.current`)),
      ];
    });
  }

  #read(path: string): string {
    return readKernelFile(this.#root + path);
  }
}

/**
 * The directory of a container's cgroup, or undefined if the process is not in that container.
 * @param listing is the text of /proc/PID/cgroup
 * @param controller is empty for cgroup v2
 */
export function cgroupOf(
  listing: string,
  containerId: string,
  controller: string,
): string | undefined {
  const line = listing
    .split('\n')
    .find((each) => each.split(':')[1]?.split(',').includes(controller));
  const names = line?.slice(line.indexOf('/')).split('/') ?? [];
  // A container with its own init system moves its first process into a child cgroup.
  const depth = names.findIndex((name) => name.includes(containerId)) + 1;
  if (depth <= 1) return undefined;
  return `/sys/fs/cgroup/${controller}${names.slice(0, depth).join('/')}`;
}

/** Reads a small file, usually one of the kernel. Empty if it cannot be read. */
export function readKernelFile(path: string): string {
  return unlessThrown(() => readFileSync(path, 'utf8')) ?? '';
}

/** @param main is the first process's directory in /proc. A restarted container has the same cgroup, but another process. */
function gauge(
  main: string,
  read: () => readonly [cpuNs: number, used: number, inactive: number, held: number],
): CgroupGauge {
  return async () => {
    await nextIteration();
    const [cpuNs, used, inactive, heldBytes] = read();
    if (Number.isNaN(cpuNs + used) || !existsSync(main)) return undefined;
    return { cpuNs, memoryBytes: inactive < used ? used - inactive : used, heldBytes };
  };
}

/** Adds up those of the fields that the text has. */
export function fieldSum(text: string, names: readonly string[]): number {
  return names.reduce((sum, name) => sum + (field(text, name) || 0), 0);
}

/** Returns the number on the line that starts with `name`, or NaN. */
export function field(text: string, name: string): number {
  return Number(new RegExp(`^${name}[ \\t]+(\\d+)`, 'm').exec(text)?.[1]);
}
