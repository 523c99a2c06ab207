import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Host } from '../../integration/testbed/host.ts';
import { flushSignal, probeVariable, type Stall } from './busy-probe.ts';
import { readCollectorTrace, type CollectorWork } from './collector-trace.ts';
import type { Standstill } from './machine-probe.ts';

/**
 * The longest stalls of one thread, in milliseconds, excluding times when the whole machine was
 * paused.
 */
interface BusyThread {
  /** Total event-loop delay: Shoal's work, garbage collection and other load on the machine. */
  readonly lateMs: number;
  /** Shoal's own work in a stall: the thread's CPU time minus garbage collection. */
  readonly ownMs: number;
  /** Garbage collection time on the thread within one stall, in pauses and incremental steps. */
  readonly collectorMs: number;
  /**
   * Like `ownMs`, for stalls whose trace lost the end of a garbage collection, which then counts as
   * Shoal's work.
   */
  readonly mixedMs: number;
}

/** The longest event-loop stalls of one daemon's threads. */
export interface BusyDaemon {
  readonly name: string;
  readonly mainSlice: BusyThread;
  readonly mainTurn: BusyThread;
  readonly consensus: BusyThread;
}

/** Outside causes of event-loop stalls: garbage collections and pauses of the machine. */
interface Circumstances {
  readonly works: readonly CollectorWork[];
  /** The pauses of the machine, one list per CPU. */
  readonly standstills: readonly (readonly Standstill[])[];
}

/** Milliseconds that a daemon needs to flush its garbage collection trace. */
const flushMs = 1000;

/** Records the event-loop stalls of every daemon that starts after the watch is created. */
export class BusyWatch implements AsyncDisposable {
  readonly #directory: string;
  readonly #optionsBefore = process.env['NODE_OPTIONS'];
  readonly #machineProbes: readonly ChildProcess[];

  private constructor(directory: string) {
    this.#directory = directory;
    const program = join(import.meta.dirname, 'machine-probe.ts');
    this.#machineProbes = Array.from({ length: availableParallelism() }, (_, cpu) => {
      const path = standstillsPath(directory, cpu);
      const command = ['taskset', '-c', String(cpu), process.execPath, program, path];
      return spawn('chrt', ['--fifo', '50', ...command], { stdio: ['pipe', 'inherit', 'inherit'] });
    });
  }

  static async begin(): Promise<BusyWatch> {
    const watch = new BusyWatch(await mkdtemp(join(tmpdir(), 'shoal-busy-')));
    const probe = join(import.meta.dirname, 'busy-probe.ts');
    // Node fills in the process id and the file number in this trace file pattern.
    const traces = join(watch.#directory, '${pid}-trace-${rotation}');
    process.env[probeVariable] = watch.#directory;
    process.env['NODE_OPTIONS'] = [
      watch.#optionsBefore,
      `--import=${probe}`,
      `--trace-event-file-pattern=${traces}`,
    ]
      .join(' ')
      .trim();
    return watch;
  }

  /**
   * Returns the longest stalls of each host's main and consensus threads since the wall time
   * `sinceMs`. Stalls under 5 ms count as 0.
   */
  async measure(hosts: readonly Host[], sinceMs: number): Promise<readonly BusyDaemon[]> {
    // Exclude the work that this measurement itself causes in the daemons.
    const untilMs = Date.now();
    const cpus = this.#machineProbes.map((_, cpu) => standstillsPath(this.#directory, cpu));
    const standstills = await Promise.all(
      cpus.map(async (path) => await readLines<Standstill>(path)),
    );
    const daemons: BusyDaemon[] = [];
    for (const host of hosts) {
      process.kill(host.node.pid, flushSignal);
      await sleep(flushMs);
      const traces = await this.#traces(host.node.pid);
      const inThread = async (
        name: 'main' | 'consensus',
        kind: Stall['kind'],
      ): Promise<BusyThread> => {
        const path = join(this.#directory, `${String(host.node.pid)}-${name}`);
        const thread = await readFile(path, 'utf8');
        const works = traces.flatMap((trace) => trace.get(Number(thread)) ?? []);
        const stalls = await readLines<Stall>(join(this.#directory, thread));
        const seen = stalls.filter(
          (stall) => stall.kind === kind && stall.atMs >= sinceMs && stall.atMs <= untilMs,
        );
        return longest(seen.map((stall) => taken(stall, { works, standstills })));
      };
      daemons.push({
        name: host.name,
        mainSlice: await inThread('main', 'slice'),
        mainTurn: await inThread('main', 'turn'),
        consensus: await inThread('consensus', 'turn'),
      });
    }
    return daemons;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    Reflect.deleteProperty(process.env, probeVariable);
    if (this.#optionsBefore === undefined) Reflect.deleteProperty(process.env, 'NODE_OPTIONS');
    else process.env['NODE_OPTIONS'] = this.#optionsBefore;
    for (const probe of this.#machineProbes) {
      if (probe.exitCode !== null) continue;
      const ended = once(probe, 'exit');
      probe.kill();
      await ended;
    }
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #traces(pid: number): Promise<readonly ReadonlyMap<number, readonly CollectorWork[]>[]> {
    const names = await readdir(this.#directory);
    const own = names.filter((name) => name.startsWith(`${String(pid)}-trace-`));
    return await Promise.all(own.map((name) => readCollectorTrace(join(this.#directory, name))));
  }
}

function standstillsPath(directory: string, cpu: number): string {
  return join(directory, `machine-${String(cpu)}`);
}

/** Reads a file with one JSON value per line. A missing file has no values. */
async function readLines<Value>(path: string): Promise<readonly Value[]> {
  const text = await readFile(path, 'utf8').catch(() => '');
  const lines = text.split('\n').filter((line) => line !== '');
  return lines.map((line) => JSON.parse(line) as Value);
}

/**
 * Subtracts from a stall the garbage collection time and the longest pause of any CPU, which may
 * have been the thread's.
 */
export function taken(stall: Stall, { works, standstills }: Circumstances): BusyThread {
  const within = works.filter((work) => commonUs(work, stall) > 0);
  const collectorMs = within.reduce((sum, work) => sum + commonUs(work, stall), 0) / 1000;
  const collectorCpuMs = within.reduce((sum, { cpuUs }) => sum + cpuUs, 0) / 1000;
  const stillMs = standstills.reduce((most, cpu) => {
    const stillUs = cpu.reduce((sum, standstill) => sum + commonUs(standstill, stall), 0);
    return Math.max(most, stillUs / 1000);
  }, 0);
  const lateMs = Math.max(0, (stall.toUs - stall.fromUs) / 1000 - stillMs);
  const cpuMs = stall.cpuMs - collectorCpuMs - stillMs;
  const ownMs = Math.max(0, Math.min(cpuMs, lateMs - collectorMs));
  const isMixed = works.some(
    ({ isEndLost, fromUs }) => isEndLost && fromUs >= stall.fromUs && fromUs < stall.toUs,
  );
  return { lateMs, ownMs, collectorMs, mixedMs: isMixed ? ownMs : 0 };
}

function commonUs(one: Standstill, other: Standstill): number {
  return Math.max(0, Math.min(one.toUs, other.toUs) - Math.max(one.fromUs, other.fromUs));
}

function longest(stalls: readonly BusyThread[]): BusyThread {
  const most = (of: keyof BusyThread): number =>
    stalls.reduce((long, stall) => Math.max(long, stall[of]), 0);
  return {
    lateMs: most('lateMs'),
    ownMs: most('ownMs'),
    collectorMs: most('collectorMs'),
    mixedMs: most('mixedMs'),
  };
}

export function describeBusy({ name, mainSlice, mainTurn, consensus }: BusyDaemon): string {
  const { ownMs, mixedMs } = mainSlice;
  const mixed =
    mixedMs > 0 && mixedMs === ownMs ? ', with a collection whose end the trace has lost' : '';
  return `${name}: longest slice of main ${ownMs.toFixed(0)} ms${mixed}; in a turn ${inWords(mainTurn)}; consensus ${inWords(consensus)}`;
}

function inWords({ ownMs, collectorMs, lateMs }: BusyThread): string {
  return `${ownMs.toFixed(0)} ms of its own, ${collectorMs.toFixed(0)} ms of the collector, late by ${lateMs.toFixed(0)} ms`;
}
