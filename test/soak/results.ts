import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { judge, type Sample } from './verdict.ts';

/** Runs an act and records its outcome. It never throws. */
export type Attempt = (name: string, act: () => Promise<unknown>) => Promise<void>;

interface Outcome {
  readonly round: number;
  readonly name: string;
  readonly seconds: number;
  readonly error: string | undefined;
}

/** The files of one run. Each record is written at once, so a run that is killed can still be judged. */
export class Results {
  readonly folder: string;
  readonly #samples: string;
  readonly #acts: string;

  constructor(folder: string) {
    this.folder = folder;
    this.#samples = join(folder, 'samples.jsonl');
    this.#acts = join(folder, 'acts.jsonl');
  }

  /** @throws if the folder has the results of another run */
  begin(): void {
    for (const path of [this.#samples, this.#acts]) writeFileSync(path, '', { flag: 'wx' });
    console.log(`writing to ${this.folder}`);
  }

  add(sample: Sample): void {
    append(this.#samples, sample);
  }

  /** Acts are neither started nor recorded once `signal` aborts. */
  attemptIn(round: number, signal: AbortSignal): Attempt {
    console.log(`${new Date().toISOString()} round ${round}`);
    return async (name, act) => {
      const startMs = performance.now();
      const error = signal.aborted ? undefined : await act().then(() => undefined, String);
      if (signal.aborted) return;
      const seconds = Math.round((performance.now() - startMs) / 100) / 10;
      append(this.#acts, { round, name, seconds, error });
      if (error !== undefined) console.log(`${name} failed: ${error}`);
    };
  }

  /** Prints the verdicts. @returns true if every quantity is level and no act has failed */
  report(): boolean {
    const verdicts = judge(read<Sample>(this.#samples));
    console.log('\n| quantity | node | earlier | later | may grow by | verdict |');
    console.log('|---|---|---|---|---|---|');
    for (const { quantity, node, earlier, later, tolerance, verdict } of verdicts) {
      const figures = [earlier, later, tolerance].map((value) => Number(value.toFixed(2)));
      console.log(`| ${[quantity, node, ...figures, verdict].join(' | ')} |`);
    }
    const acts = read<Outcome>(this.#acts);
    const failed = acts.filter(({ error }) => error !== undefined);
    const isLevel = verdicts.length > 0 && verdicts.every(({ verdict }) => verdict === 'level');
    const counts = `${acts.at(-1)?.round ?? 0} rounds, ${failed.length} of ${acts.length} acts failed`;
    console.log(`\n${isLevel ? 'level' : 'not shown to be level'}: ${counts}`);
    for (const { round, name } of failed) console.log(`failed in round ${round}: ${name}`);
    return isLevel && failed.length === 0;
  }
}

function append(path: string, record: Sample | Outcome): void {
  appendFileSync(path, `${JSON.stringify({ time: new Date(), ...record })}\n`);
}

function read<Line>(path: string): Line[] {
  const lines = readFileSync(path, 'utf8').split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line) as Line);
}
