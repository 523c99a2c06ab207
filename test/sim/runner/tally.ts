import type { RunResult } from './run-seed.ts';
import { results } from '../../walk/commands.ts';
import { ofCompose } from '../compose/rare.ts';
import { sometimes as ofOtherClients } from './sometimes.ts';

export interface Finding {
  readonly seed: number;
  readonly invariant: string;
  readonly detail: string;
}

/** The totals of many runs, as plain data that a child process can send to its parent. */
export interface Tally {
  readonly seeds: number;
  readonly steps: number;
  readonly virtualMs: number;
  readonly cpuMs: number;
  /** The number of operations and faults that the simulations performed, by kind. */
  readonly counts: Readonly<Record<string, number>>;
  /** The number of simulations that reached each rare event, by event name. */
  readonly seen: Readonly<Record<string, number>>;
  readonly findings: readonly Finding[];
}

export const emptyTally: Tally = {
  seeds: 0,
  steps: 0,
  virtualMs: 0,
  cpuMs: 0,
  counts: {},
  seen: {},
  findings: [],
};

export function tallyOf(result: RunResult, cpuMs: number): Tally {
  const { seed, steps, virtualMs, counts, seen, violation } = result;
  return {
    seeds: 1,
    steps,
    virtualMs,
    cpuMs,
    counts: Object.fromEntries(counts),
    seen: Object.fromEntries([...seen].map((name) => [name, 1])),
    findings: violation === undefined ? [] : [{ seed, ...violation }],
  };
}

export function addTallies(left: Tally, right: Tally): Tally {
  return {
    seeds: left.seeds + right.seeds,
    steps: left.steps + right.steps,
    virtualMs: left.virtualMs + right.virtualMs,
    cpuMs: left.cpuMs + right.cpuMs,
    counts: addCounts(left.counts, right.counts),
    seen: addCounts(left.seen, right.seen),
    findings: [...left.findings, ...right.findings],
  };
}

function addCounts(
  left: Readonly<Record<string, number>>,
  right: Readonly<Record<string, number>>,
): Record<string, number> {
  const sum: Record<string, number> = { ...left };
  for (const [name, count] of Object.entries(right)) sum[name] = (sum[name] ?? 0) + count;
  return sum;
}

/**
 * Formats the totals of many simulations as tables: run counts, operations and faults, rare events
 * reached, and failures.
 */
export function tallyReport(tally: Tally, isCompose: boolean): string {
  const sometimes = isCompose ? ofCompose : ofOtherClients;
  const { seeds, steps, virtualMs, cpuMs, counts, seen, findings } = tally;
  const cpuHours = cpuMs / 3_600_000;
  const missed = sometimes.filter((name) => seen[name] === undefined);
  return [
    '',
    '| seeds | failed | steps | virtual hours | hours of one core | seeds an hour of one core |',
    '|---|---|---|---|---|---|',
    `| ${seeds} | ${findings.length} | ${steps} | ${(virtualMs / 3_600_000).toFixed(1)} | ${cpuHours.toFixed(2)} | ${Math.round(seeds / cpuHours)} |`,
    '',
    ...countTable(counts, 'operation or fault | times', /^(?!step |excuse |downtime |overlap )/),
    ...stepTable(counts),
    ...countTable(counts, 'overlap | times', /^overlap /),
    ...countTable(counts, 'cause of downtime | seconds', /^downtime /),
    ...countTable(counts, 'excuse | times', /^excuse /),
    '| sometimes | seeds |',
    '|---|---|',
    ...sometimes.map((name) => `| ${name} | ${seen[name] ?? 0} |`),
    '',
    `${sometimes.length - missed.length} of ${sometimes.length} rare things were reached`,
    ...missed.map((name) => `not reached: ${name}`),
    ...Object.keys(seen)
      .filter((name) => name.startsWith('known failure'))
      .toSorted()
      .map((name) => `${name}, in ${seen[name]} seeds`),
    ...findings.map(({ seed, invariant, detail }) => `FOUND ${invariant} seed ${seed}: ${detail}`),
    '',
  ].join('\n');
}

function countTable(counts: Tally['counts'], heads: string, prefix: RegExp): readonly string[] {
  const names = Object.keys(counts).filter((name) => prefix.test(name));
  const rows = names.toSorted().map((name) => `| ${name.replace(prefix, '')} | ${counts[name]} |`);
  return rows.length === 0 ? [] : [`| ${heads} |`, '|---|---|', ...rows, ''];
}

/** What has become of each kind of the Compose user's steps. */
export function stepTable(counts: Tally['counts']): readonly string[] {
  const kinds = new Set(Object.keys(counts).flatMap((one) => /^step (\w+):/.exec(one)?.[1] ?? []));
  const rows = [...kinds].toSorted().map((kind) => {
    const cells = results.map((result) => counts[`step ${kind}: ${result}`] ?? 0);
    return `| ${kind} | ${cells.join(' | ')} |`;
  });
  const heads = [`| step | ${results.join(' | ')} |`, `|---|${'---|'.repeat(results.length)}`];
  return rows.length === 0 ? [] : [...heads, ...rows, ''];
}
