import { closeSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { parseArgs } from 'node:util';

import { runBatches, seedsPerProcess } from './runner/batches.ts';
import { fixedFailures, knownFailures } from '../walk/known-failures.ts';
import { describePlan, idsOf } from './clients/plan.ts';
import { firstComposeSeed } from './runner/options.ts';
import { optionsOf, parseReplay, replayCommand, UsageError, type Replay } from './runner/replay.ts';
import { failureReport, successLine } from './runner/report.ts';
import { planOf, runSeed, type RunResult } from './runner/run-seed.ts';
import { shrink } from './runner/shrink.ts';
import {
  addTallies,
  emptyTally,
  stepTable,
  tallyOf,
  tallyReport,
  type Tally,
} from './runner/tally.ts';

const usage = `usage: npm run sim -- [--seed N | --seeds A..B | --count N] [OPTIONS]

  --seed N      runs one seed
  --seeds A..B  runs the seeds from A to B
  --count N     runs N fresh seeds
  --compose     takes the fresh seeds from those with a Compose user
  --known NAME  runs the stored walk of a known or fixed failure, named by its invariant and cause
  --minutes M   ends after about M minutes of real time
  --jobs N      runs N processes at the same time
  --keep LIST   with --seed: only these items of its plan happen (o1,o2,f7)
  --set LIST    with --seed: what differs from what it draws (diskMs=0,workers=1)
  --plan        with --seed: prints what is done, and runs nothing
  --shrink      leaves out of a world that fails what it fails without, and says what is left
  --trace FILE  writes every event of the runs to FILE
  --quiet       says nothing of seeds that hold

Without any it runs fresh seeds for one minute. Ends with 1 when a seed failed.
`;

/** Maximum number of runs for shrinking a failing seed. */
const shrinkTries = 400;

const flags = {
  seed: { type: 'string' },
  seeds: { type: 'string' },
  count: { type: 'string' },
  compose: { type: 'boolean' },
  known: { type: 'string' },
  minutes: { type: 'string' },
  jobs: { type: 'string' },
  keep: { type: 'string' },
  set: { type: 'string' },
  plan: { type: 'boolean' },
  shrink: { type: 'boolean' },
  trace: { type: 'string' },
  quiet: { type: 'boolean' },
  tally: { type: 'string' },
  help: { type: 'boolean' },
} as const;

type Values = ReturnType<typeof parseArgs<{ options: typeof flags }>>['values'];

interface Seeds {
  readonly first: number;
  readonly count: number;
  readonly untilMs: number;
}

function seedsOf({ seed, seeds, count, minutes, compose }: Values): Seeds {
  const untilMs = minutes === undefined ? Infinity : Date.now() + Number(minutes) * 60_000;
  if (seed !== undefined) return { first: Number(seed), count: 1, untilMs };
  if (seeds !== undefined) {
    const [first = 0, last = 0] = seeds.split('..').map(Number);
    return { first, count: last - first + 1, untilMs };
  }
  const fresh = (Date.now() % firstComposeSeed) + (compose === true ? firstComposeSeed : 0);
  if (count !== undefined) return { first: fresh, count: Number(count), untilMs };
  if (minutes !== undefined) return { first: fresh, count: Infinity, untilMs };
  return { first: fresh, count: Infinity, untilMs: Date.now() + 60_000 };
}

async function main(): Promise<number> {
  const { values } = parseArgs({ options: flags });
  if (values.help === true) {
    process.stdout.write(usage);
    return 0;
  }
  checkValues(values);
  const known = values.known === undefined ? undefined : findKnown(values.known);
  const seeds = seedsOf(known === undefined ? values : { seed: String(known.seed) });
  const replay = known ?? parseReplay(seeds.first, values);
  const ids = replay.keep && idsOf(planOf(replay, optionsOf(replay)));
  const unknown = [...(replay.keep ?? [])].filter((id) => !ids.includes(id));
  if (unknown.length > 0) throw new UsageError(`--keep: the plan has no ${unknown.join(', ')}`);
  if (values.plan === true) return printPlan(replay);
  const jobs = Number(values.jobs ?? 1);
  const isLong = seeds.count > seedsPerProcess || jobs > 1;
  if (isLong && values.trace === undefined && values.tally === undefined) {
    const tally = await runBatches({ main: import.meta.filename, jobs, ...seeds });
    process.stdout.write(tallyReport(tally, seeds.first >= firstComposeSeed));
    return tally.findings.length === 0 ? 0 : 1;
  }
  const tally = await runAll(seeds, replay, values);
  if (values.tally !== undefined) writeFileSync(values.tally, JSON.stringify(tally));
  return tally.findings.length === 0 ? 0 : 1;
}

function checkValues(values: Values): void {
  for (const name of ['count', 'jobs'] as const)
    if (!(Number(values[name] ?? 1) > 0))
      throw new UsageError(`--${name} must be a number above 0`);
  if (Number.isNaN(Number(values.minutes ?? 1))) throw new UsageError('--minutes must be a number');
  if (!/^\d+$/.test(values.seed ?? '0')) throw new UsageError('--seed must be a whole number');
  const [, first, last] = /^(\d+)\.\.(\d+)$/.exec(values.seeds ?? '0..0') ?? [];
  if (!(Number(first) <= Number(last)))
    throw new UsageError('--seeds must be a range such as 1..200');
  if (values.compose === true && seedsOf(values).first < firstComposeSeed)
    throw new UsageError(`the seeds with a Compose user begin at ${firstComposeSeed}`);
}

function findKnown(name: string): Replay {
  const all = new Map(
    [...knownFailures, ...fixedFailures].map((one) => [`${one.invariant} ${one.cause}`, one]),
  );
  if (all.has(name)) return all.get(name);
  throw new UsageError(
    [`no stored failure is named "${name}". These are:`, ...all.keys()].join('\n  '),
  );
}

function printPlan(replay: Replay): number {
  const plan = planOf(replay, optionsOf(replay));
  process.stdout.write(`${describePlan(plan).join('\n')}\n`);
  return 0;
}

type Sink = { readonly traceSink?: (line: string) => void };

async function runReplay(replay: Replay, sink: Sink): Promise<RunResult> {
  return await runSeed({ ...replay, options: optionsOf(replay), ...sink });
}

/** Runs the simulation for each seed in this process, without child processes. */
async function runAll(seeds: Seeds, given: Replay, values: Values): Promise<Tally> {
  const file = values.trace === undefined ? undefined : openSync(values.trace, 'w');
  const sink: Sink =
    file === undefined ? {} : { traceSink: (line: string) => writeSync(file, `${line}\n`) };
  let tally = emptyTally;
  while (tally.seeds < seeds.count && Date.now() < seeds.untilMs) {
    const startMs = cpuMs();
    const replay = { ...given, seed: seeds.first + tally.seeds };
    const result = await runReplay(replay, sink);
    tally = addTallies(tally, tallyOf(result, cpuMs() - startMs));
    if (result.violation !== undefined) {
      process.stdout.write(failureReport(result, replay));
      if (values.shrink === true) await printShrunk(replay, result);
    } else if (values.quiet !== true) process.stdout.write(successLine(result));
  }
  if (file !== undefined) closeSync(file);
  const rate = Math.round(tally.seeds / (tally.cpuMs / 3_600_000));
  const words = `${tally.seeds} seeds, ${tally.findings.length} failed, ${rate} seeds an hour of processor time\n`;
  if (values.quiet !== true) process.stdout.write([...stepTable(tally.counts), words].join('\n'));
  return tally;
}

async function printShrunk(replay: Replay, result: RunResult): Promise<void> {
  const shrunk = await shrink(replay, result, { triesMax: shrinkTries });
  const { invariant, detail, cause } = shrunk.result.violation ?? {};
  const { seed, changes } = shrunk.replay;
  const entry = { invariant, cause, seed, changes, walk: shrunk.result.plan.walk };
  process.stdout.write(
    [
      ...shrunk.result.tail,
      `options ${JSON.stringify(shrunk.result.options)}`,
      `what is left after ${shrunk.tries} tries:`,
      ...describePlan(shrunk.result.plan),
      ...(cause === undefined ? [] : [`as a known failure: ${JSON.stringify(entry)}`]),
      `SHRUNK invariant=${invariant} detail=${detail}`,
      `replay: ${replayCommand(shrunk.replay)}`,
      '',
    ].join('\n'),
  );
}

/**
 * The CPU time that this process has used, in milliseconds. Unlike wall time, it does not depend on
 * the machine's load.
 */
function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

process.exitCode = await main().catch((error: unknown) => {
  if (!(error instanceof UsageError) && !/^(?:ERR_PARSE_ARGS|ENOENT)/.test(error.code)) throw error;
  process.stderr.write(`${error.message}\n`);
  return 2;
});
