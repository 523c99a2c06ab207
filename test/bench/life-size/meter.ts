// Reads the kernel's counters of hosts and of process trees.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

import type { Host } from '../../integration/testbed/host.ts';

/** Totals by names such as `cpu n1 engine`, in seconds and MB. */
export type Counters = Readonly<Record<string, number>>;

/** Empty for a process that has ended. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

const sum = (values: readonly (number | string)[]): number =>
  values.reduce<number>((all, one) => all + Number(one), 0);

export function difference(from: Counters, to: Counters): Counters {
  return Object.fromEntries(Object.entries(to).map(([key, one]) => [key, one - (from[key] ?? 0)]));
}

export function total(counters: Counters, names: RegExp): number {
  return sum(Object.entries(counters).flatMap(([key, one]) => (names.test(key) ? one : [])));
}

export class Meter {
  /** The processes that are counted, each with its descendants. */
  readonly roots = new Map<string, number>([['client', 0]]);
  readonly #hosts: { name: string; host: Host; pid: number; device: string }[] = [];

  async add(name: string, host: Host): Promise<void> {
    const pid = Number(read(join(dirname(host.engine.socketPath), 'pid')));
    const { stdout } = await host.engine.exec('findmnt', ['-no', 'SOURCE', host.diskPath]);
    this.#hosts.push({ name, host, pid, device: basename(stdout.trim()) });
    if (host.node.pid !== 0) this.roots.set(`${name} daemon`, host.node.pid);
    this.roots.set(`${name} engine`, pid);
  }

  async sync(): Promise<void> {
    for (const { host } of this.#hosts)
      await host.engine.exec('sync', ['-f', host.diskPath], 300_000);
  }

  /** `read` includes sockets and cached files. `written` counts a page when it gets dirty, and `disk` when it reaches the device. */
  sample(): Counters {
    const counters = { time: performance.now() / 1000 };
    const processes = readdirSync('/proc')
      .filter(Number)
      .map((pid) => ({ pid, stat: read(`/proc/${pid}/stat`).split(') ').at(-1).split(' ') }));
    for (const [name, root] of this.roots) {
      const tree = processes.filter(({ pid }) => pid === String(root));
      for (const { pid } of tree) tree.push(...processes.filter(({ stat }) => stat[1] === pid));
      const texts = tree.map(({ pid }) => read(`/proc/${pid}/io`));
      const megabytes = (field: RegExp) => sum(texts.map((io) => field.exec(io)?.[1] ?? 0)) / 1e6;
      counters[`cpu ${name}`] = sum(tree.flatMap(({ stat }) => stat.slice(11, 15))) / 100;
      counters[`read ${name}`] = megabytes(/^rchar: (\d+)/m);
      counters[`written ${name}`] = megabytes(/^write_bytes: (\d+)/m);
    }
    const [user, nice, system] = read('/proc/stat').match(/\d+/g);
    counters['cpu machine'] = sum([user, nice, system]) / 100;
    for (const { name, pid, device } of this.#hosts) {
      const sent = / eth0:(?:\s*\d+\b){8}\s+(\d+)/.exec(read(`/proc/${pid}/net/dev`))[1];
      const sectors = read(`/sys/block/${device}/stat`).match(/\d+/g)[6];
      counters[`sent ${name}`] = Number(sent) / 1e6;
      counters[`disk ${name}`] = (Number(sectors) * 512) / 1e6;
    }
    return counters;
  }
}
