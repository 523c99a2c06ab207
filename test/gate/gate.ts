// Runs what has not passed on the current source, and reports the state of the record.
import { join } from 'node:path';

import { attempt } from './attempt.ts';
import type { Entry, Subject } from './entry.ts';
import type { Run } from './plan.ts';
import { isSettled, type GateRecord } from './record.ts';

export interface Gate {
  readonly runs: readonly Run[];
  readonly record: GateRecord;
  readonly sourceHash: () => string;
  readonly commit: string;
  readonly stop: AbortSignal;
  readonly say: (line: string) => void;
}

export interface Options {
  readonly filters?: readonly string[];
  readonly status?: boolean;
  readonly save?: boolean;
  readonly minutes?: number;
  /** How many light files run at once. */
  readonly jobs?: number;
  readonly fix?: string;
}

/** Returns true if every selected run that this machine can run has passed or is carried. */
export async function runGate(gate: Gate, options: Options): Promise<boolean> {
  const { filters = [], minutes = Infinity, jobs = 2, fix, status } = options;
  const source = gate.sourceHash();
  const selected = select(gate.runs, filters);
  const subjects = (runs: readonly Run[]) => runs.map((run) => subjectOf(run, source));
  if (options.save) gate.record.save(subjects(gate.runs));
  if (fix !== undefined) {
    if (fix.trim() === '' || filters.length === 0 || status)
      throw new Error('--fix needs a reason and the files that it concerns, and no --status');
    const others = gate.runs.filter((run) => !selected.includes(run) && !run.lacks);
    gate.record.declareFix(fix, subjects(selected), subjects(others));
  }
  const endMs = performance.now() + minutes * 60_000;
  // Untried files go first, so that a failing file cannot use up every --minutes.
  const queue = selected
    .map((run) => ({ run, state: gate.record.stateOf(subjectOf(run, source)) }))
    .filter(({ run, state }) => !status && !run.lacks && !isSettled(state))
    .toSorted((a, b) => (a.state.tries ?? 0) - (b.state.tries ?? 0));
  const mayStart = () => !gate.stop.aborted && performance.now() < endMs;
  await runQueue(
    gate,
    queue.map(({ run }) => run),
    { source, jobs, mayStart },
  );
  return report(gate, fix === undefined ? selected : gate.runs, source);
}

/** Runs a heavy file alone, and light files `jobs` at a time. The first file always starts. */
async function runQueue(
  gate: Gate,
  queue: readonly Run[],
  { source, jobs, mayStart }: { source: string; jobs: number; mayStart: () => boolean },
): Promise<void> {
  const running = new Map<Run, Promise<unknown>>();
  const errors: unknown[] = [];
  const hasRoom = (next: Run) =>
    running.size === 0 ||
    (running.size < jobs && [next, ...running.keys()].every((one) => one.isLight));
  for (const [index, run] of queue.entries()) {
    while (!hasRoom(run)) await Promise.race(running.values());
    if (errors.length > 0 || (index > 0 && !mayStart())) break;
    gate.say(`== ${index + 1} of ${queue.length}: ${run.name}`);
    const ended = runOne(gate, run, source).catch((error: unknown) => errors.push(error));
    running.set(
      run,
      ended.then(() => running.delete(run)),
    );
  }
  await Promise.all(running.values());
  if (errors.length > 0) throw errors[0];
}

/** The time during which at least one of the files ran. */
function elapsedMs(rows: readonly Pick<Entry, 'startedAt' | 'seconds'>[]): number {
  const periods = rows
    .filter(({ seconds }) => seconds > 0)
    .map(({ startedAt, seconds }) => [
      Date.parse(startedAt),
      Date.parse(startedAt) + seconds * 1000,
    ])
    .toSorted(([a], [b]) => a - b);
  let totalMs = 0;
  let lastMs = 0;
  for (const [startMs, endMs] of periods) {
    totalMs += Math.max(0, endMs - Math.max(startMs, lastMs));
    lastMs = Math.max(lastMs, endMs);
  }
  return totalMs;
}

function select(runs: readonly Run[], filters: readonly string[]): readonly Run[] {
  for (const filter of filters)
    if (!runs.some(({ name }) => name.includes(filter)))
      throw new Error(`no file of the long tier matches "${filter}"`);
  return runs.filter(
    ({ name }) => filters.length === 0 || filters.some((one) => name.includes(one)),
  );
}

function subjectOf(run: Run, source: string): Subject {
  return { name: run.name, source, test: run.testHash() };
}

async function runOne(gate: Gate, run: Run, source: string): Promise<void> {
  const { record, commit, stop } = gate;
  const subject = subjectOf(run, source);
  const tries = record.triesOf(subject) + 1;
  const log = join(record.directory, `${run.name.replaceAll('/', '-')}.${source}.${tries}.log`);
  const started = { ...subject, commit, startedAt: new Date().toISOString(), tries, log };
  record.add({ ...started, result: 'unfinished' });
  const startMs = performance.now();
  const note = await attempt(run, log, stop);
  const seconds = Math.round((performance.now() - startMs) / 1000);
  if (gate.sourceHash() !== source)
    throw new Error(`the source changed while ${run.name} ran, so its result does not count`);
  if (stop.aborted) return;
  const entry: Entry = { ...started, result: note ? 'failed' : 'passed', seconds, note };
  record.add(entry);
  gate.say(lineOf(entry));
}

function lineOf(entry: Entry): string {
  const { result, seconds, name, tries, note, log } = entry;
  const time = seconds === undefined ? '' : `${seconds} s`;
  const remarks = [tries > 1 && `try ${tries}`, note, !isSettled(entry) && log].filter(Boolean);
  return [result.padEnd(10) + time.padStart(7), name, ...remarks].join('  ');
}

function report({ record, runs, say }: Gate, shown: readonly Run[], source: string): boolean {
  const rows = shown.map((run) => {
    const state = record.stateOf(subjectOf(run, source));
    return run.lacks && state.result === 'due'
      ? { ...state, result: 'not run', note: run.lacks }
      : state;
  });
  const groups = ['passed', 'carried', 'not run', 'due', 'unfinished', 'failed'].map((result) => ({
    result,
    members: rows.filter((row) => row.result === result),
  }));
  say(`\n${shown.length} of the gate's ${runs.length} runs, on source ${source}:`);
  for (const row of groups.flatMap(({ members }) => members)) say(lineOf(row));
  const repeated = rows.filter(({ tries }) => tries > 1).length;
  say(`${(elapsedMs(rows) / 60_000).toFixed(1)} minutes; ${repeated} needed more than one try`);
  say(groups.map(({ result, members }) => `${members.length} ${result}`).join(', '));
  return rows.some(isSettled) && rows.every((row) => isSettled(row) || row.result === 'not run');
}
