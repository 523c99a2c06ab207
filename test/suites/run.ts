// Runs the files of a suite, and prints a line for each.
import { join } from 'node:path';

import { attempt, type Outcome } from './attempt.ts';
import type { Run } from './plan.ts';

export interface Options {
  /** How many files run at once. */
  readonly jobs: number;
  /** The time after which a file is killed. */
  readonly limitMs: number;
  /** The directory for the logs. */
  readonly logs: string;
  readonly stop: AbortSignal;
  readonly say: (line: string) => void;
}

/** Returns true if a test has run, and every file that this machine can run has passed. */
export async function runSuite(runs: readonly Run[], options: Options): Promise<boolean> {
  const { jobs, stop, say } = options;
  const startMs = performance.now();
  const outcomes: Outcome[] = [];
  const work = async (queue: Run[]) => {
    while (queue.length > 0 && !stop.aborted) outcomes.push(await runOne(queue.shift(), options));
  };
  const light = runs.filter(({ lacks, isAlone }) => !lacks && !isAlone);
  await Promise.all(Array.from({ length: jobs }, () => work(light)));
  await work(runs.filter(({ lacks, isAlone }) => !lacks && isAlone));
  for (const { name, lacks } of runs) if (lacks) say(`not run          ${name}  ${lacks}`);
  const sum = (key: string) => outcomes.reduce((total, outcome) => total + outcome[key], 0);
  const minutes = ((performance.now() - startMs) / 60_000).toFixed(1);
  say(`${outcomes.length} of ${runs.length} files ran in ${minutes} minutes`);
  say(`${sum('passed')} passed, ${sum('failed')} failed, ${sum('skipped')} skipped`);
  return sum('passed') > 0 && sum('failed') === 0 && !stop.aborted;
}

async function runOne({ name, command }: Run, options: Options): Promise<Outcome> {
  const { limitMs, logs, stop, say } = options;
  const log = join(logs, `${name.replaceAll('/', '-')}.log`);
  const startMs = performance.now();
  const limit = AbortSignal.timeout(limitMs);
  const outcome = await attempt(command, log, AbortSignal.any([stop, limit]));
  const time = `${Math.round((performance.now() - startMs) / 1000)} s`.padStart(7);
  const failure = limit.aborted ? `exceeded its limit of ${limitMs / 1000} s` : outcome.failure;
  say([outcome.failure ? 'failed' : 'passed', time, name, log, failure].filter(Boolean).join('  '));
  return outcome;
}
