// Measures the Raft library alone, in memory: CPU time and heap per proposal, how both change as
// the log grows, and the cost of a follower's catch-up. Rates are ratios to plain arrays of the
// same entries, in alternating rounds. `node test/bench/raft/raft.ts` prints the table.
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import type { Entry } from '../../../manager/raft/entry.ts';
import { median } from '../cost.ts';
import { BareGroup, bareCopy } from './bare.ts';
import { BenchGroup } from './group.ts';

/** What one proposal costs, from `propose` until all members have applied it. */
interface ProposalCost {
  /** CPU time per proposal, in microseconds. */
  readonly micros: number;
  /** Heap bytes that all members together allocate per proposal. */
  readonly bytes: number;
}

export interface ProposalFigures {
  readonly members: number;
  /** The number of proposals made between two iterations of the group. */
  readonly batch: number;
  readonly raft: ProposalCost;
  readonly bare: ProposalCost;
  /** The number of garbage collection pauses per 100,000 proposals. */
  readonly pauses: { readonly raft: number; readonly bare: number };
}

export interface GrowthFigures {
  /** The number of entries in the log before the measurement. */
  readonly entries: number;
  /** Mean CPU time per proposal in microseconds, including garbage collection of the log. */
  readonly cpuMicros: number;
  /** Time per proposal in the fastest of many short rounds, in microseconds. */
  readonly leastMicros: number;
  /** Heap bytes allocated per proposal. */
  readonly bytes: number;
}

export interface CatchUpFigures {
  readonly entries: number;
  readonly messages: number;
  /** CPU time per entry that a lagging follower receives, in microseconds. */
  readonly raftMicros: number;
  readonly bareMicros: number;
}

export interface RaftBench {
  readonly proposals: readonly ProposalFigures[];
  readonly growth: readonly GrowthFigures[];
  readonly catchUp: CatchUpFigures;
}

export interface RaftBenchSize {
  /** The number of proposals that each contender makes per round. */
  readonly proposals: number;
  readonly rounds: number;
  readonly logs: readonly number[];
  readonly catchUpEntries: number;
}

export const fullSize: RaftBenchSize = {
  proposals: 20_000,
  rounds: 9,
  logs: [1000, 10_000, 100_000, 1_000_000],
  catchUpEntries: 100_000,
};

/** The payload of every entry. Its content is never read. */
const command = new Uint8Array(128);

/** A replicated log under test: the Raft library or the bare baseline. */
interface Contender {
  propose(data: Uint8Array): void;
  turn(): void;
  settle(index: number): void;
}

/** A contender and its progress in the benchmark. */
interface Run {
  readonly group: Contender;
  index: number;
}

export async function measureRaft(size: RaftBenchSize): Promise<RaftBench> {
  const proposals: ProposalFigures[] = [];
  for (const members of [3, 5]) {
    for (const batch of [1, 64]) proposals.push(await measureProposals(members, batch, size));
  }
  return { proposals, growth: measureGrowth(size), catchUp: measureCatchUp(size) };
}

async function measureProposals(
  members: number,
  batch: number,
  { proposals, rounds }: RaftBenchSize,
): Promise<ProposalFigures> {
  using pauses = new Pauses();
  const raft: Run = { group: new BenchGroup(members), index: 1 };
  const bare: Run = { group: new BareGroup(members), index: 0 };
  const costs = { raft: new Costs(), bare: new Costs() };
  const counted = { raft: 0, bare: 0 };
  // The first round warms up the JIT.
  for (let round = 0; round <= rounds; round += 1) {
    for (const name of ['raft', 'bare'] as const) {
      const before = await pauses.count();
      const cost = proposeMany(name === 'raft' ? raft : bare, proposals, batch);
      if (round === 0) continue;
      costs[name].add(cost);
      counted[name] += (await pauses.count()) - before;
    }
  }
  const per = 100_000 / (proposals * rounds);
  return {
    members,
    batch,
    raft: costs.raft.median,
    bare: costs.bare.median,
    pauses: { raft: counted.raft * per, bare: counted.bare * per },
  };
}

/**
 * Makes `proposals` proposals. With a batch of 1, each waits until all members have applied the
 * previous one; larger batches follow one per iteration.
 */
function proposeMany(run: Run, proposals: number, batch: number): ProposalCost {
  const heap = new HeapSpans();
  const cpu = process.threadCpuUsage();
  // Keep the heap spans short, so that few of them contain a garbage collection.
  const spanEvery = Math.ceil(50 / batch) * batch;
  for (let done = 0; done < proposals; done += batch) {
    for (let one = 0; one < batch; one += 1) run.group.propose(command);
    run.index += batch;
    if (batch === 1) run.group.settle(run.index);
    else run.group.turn();
    if (done % spanEvery === 0) heap.mark(spanEvery);
  }
  run.group.settle(run.index);
  return { micros: microsSince(cpu) / proposals, bytes: heap.median };
}

/**
 * Measures proposals on logs of several sizes, alternating so that other load slows all alike. A
 * log of 1,000 entries stays below 10,000.
 */
function measureGrowth({ logs }: RaftBenchSize): GrowthFigures[] {
  const each = 100;
  const runs = logs.map((entries) => ({
    entries,
    run: { group: new BenchGroup(3, logOf(entries)), index: entries + 1 },
    costs: new Costs(),
    leastMs: Infinity,
  }));
  for (let round = 0; round < 80; round += 1) {
    for (const one of runs) {
      const startMs = performance.now();
      const cost = proposeMany(one.run, each, 1);
      // The first rounds warm up the JIT.
      if (round < 10) continue;
      one.costs.add(cost);
      one.leastMs = Math.min(one.leastMs, performance.now() - startMs);
    }
  }
  return runs.map(({ entries, costs, leastMs }) => ({
    entries,
    cpuMicros: costs.meanMicros,
    leastMicros: (leastMs * 1000) / each,
    bytes: costs.median.bytes,
  }));
}

function measureCatchUp({ catchUpEntries: entries, rounds }: RaftBenchSize): CatchUpFigures {
  const log = logOf(entries);
  const raftMicros: number[] = [];
  const bareMicros: number[] = [];
  let messages = 0;
  for (let round = 0; round <= rounds; round += 1) {
    const group = new BenchGroup(3, log, [3]);
    group.appends = 0;
    const cpu = process.threadCpuUsage();
    group.join();
    group.settle(entries + 1);
    raftMicros.push(microsSince(cpu) / entries);
    messages = group.appends;
    const bareCpu = process.threadCpuUsage();
    const copy = bareCopy(log, Math.ceil(entries / messages));
    bareMicros.push(microsSince(bareCpu) / copy.length);
  }
  return {
    entries,
    messages,
    raftMicros: median(raftMicros.slice(1)),
    bareMicros: median(bareMicros.slice(1)),
  };
}

function logOf(entries: number): Entry[] {
  return Array.from({ length: entries }, (_, position) => ({
    type: 'EntryNormal',
    term: 1,
    index: position + 1,
    data: command,
  }));
}

function microsSince(cpu: NodeJS.CpuUsage): number {
  const { user, system } = process.threadCpuUsage(cpu);
  return user + system;
}

class Costs {
  readonly #all: ProposalCost[] = [];

  add(cost: ProposalCost): void {
    this.#all.push(cost);
  }

  /**
   * The kernel counts CPU time in milliseconds, so only the mean over all short rounds is accurate.
   */
  get meanMicros(): number {
    return this.#all.reduce((sum, { micros }) => sum + micros, 0) / this.#all.length;
  }

  get median(): ProposalCost {
    return {
      micros: median(this.#all.map(({ micros }) => micros)),
      // A round in which every span had a garbage collection has no allocation figure.
      bytes: median(this.#all.map(({ bytes }) => bytes).filter(Number.isFinite)),
    };
  }
}

/**
 * Measures allocation as the median over short spans, which discards the spans with a garbage
 * collection.
 */
class HeapSpans {
  readonly #bytes: number[] = [];
  #before = usedHeap();

  mark(proposals: number): void {
    const now = usedHeap();
    if (now > this.#before) this.#bytes.push((now - this.#before) / proposals);
    this.#before = usedHeap();
  }

  get median(): number {
    return median(this.#bytes.slice(1));
  }
}

function usedHeap(): number {
  return getHeapStatistics().used_heap_size;
}

/** Counts garbage collection pauses, which Node reports asynchronously through the event loop. */
class Pauses implements Disposable {
  #count = 0;
  readonly #observer: PerformanceObserver;

  constructor() {
    this.#observer = new PerformanceObserver((list) => {
      this.#count += list.getEntries().length;
    });
    this.#observer.observe({ entryTypes: ['gc'] });
  }

  async count(): Promise<number> {
    for (let turn = 0; turn < 2; turn += 1) {
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
    }
    return this.#count;
  }

  [Symbol.dispose](): void {
    this.#observer.disconnect();
  }
}

export function describeRaft({ proposals, growth, catchUp }: RaftBench): string {
  const lines = proposals.map(
    ({ members, batch, raft, bare, pauses }) =>
      `${members} members, ${batch} at a time: ${rate(raft.micros)} proposals/s of processor time, ` +
      `${(bare.micros / raft.micros).toFixed(3)} of bare arrays; ${raft.bytes.toFixed(0)} bytes each, ` +
      `${(raft.bytes / bare.bytes).toFixed(1)} of bare arrays; ` +
      `${pauses.raft.toFixed(1)} pauses in 100,000, bare arrays ${pauses.bare.toFixed(1)}`,
  );
  const first = growth[0]?.leastMicros ?? Number.NaN;
  for (const { entries, cpuMicros, leastMicros, bytes } of growth) {
    lines.push(
      `log of ${entries}: ${leastMicros.toFixed(2)} us a proposal at best, ` +
        `${(leastMicros / first).toFixed(2)} of the shortest log's; ` +
        `${cpuMicros.toFixed(1)} us of processor time; ${bytes.toFixed(0)} bytes`,
    );
  }
  const { entries, messages, raftMicros, bareMicros } = catchUp;
  lines.push(
    `catching up ${entries} entries: ${rate(raftMicros)} entries/s of processor time, ${messages} messages, ` +
      `${(bareMicros / raftMicros).toFixed(3)} of a bare copy`,
  );
  return lines.join('\n');
}

function rate(micros: number): string {
  return (1e6 / micros).toFixed(0);
}

if (import.meta.main) process.stdout.write(`${describeRaft(await measureRaft(fullSize))}\n`);
