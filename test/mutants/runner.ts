import { spawn, type ChildProcess } from 'node:child_process';
import { vectorsDirectory } from '../lib/raft/vectors-place.ts';
import type { Suite } from './suites.ts';

/** The outcome of a test suite: it exited with 0, exited with an error, or timed out. */
export type Verdict = 'passed' | 'failed' | 'hung';

export interface Outcome {
  readonly verdict: Verdict;
  readonly ms: number;
  /** The last part of the suite's output. */
  readonly output: string;
}

/** Heap limit for one suite, because a mutant may allocate without bound. */
const heapMegabytesMax = 1024;
const outputCharsMax = 20_000;

/** Runs test suites. Disposal kills those that still run, including their child processes. */
export class Runner implements Disposable {
  readonly #running = new Set<ChildProcess>();

  /** Runs a test suite in the directory `tree`, for at most `limitMs`. */
  async run(suite: Suite, tree: string, limitMs: number): Promise<Outcome> {
    const started = performance.now();
    let output = '';
    for (const command of suite.commands) {
      const left = limitMs - (performance.now() - started);
      const said = await this.#runProcess(command, tree, left);
      output += said.output;
      if (said.verdict !== 'passed') {
        return { verdict: said.verdict, ms: performance.now() - started, output };
      }
    }
    return { verdict: 'passed', ms: performance.now() - started, output };
  }

  async #runProcess(
    command: readonly string[],
    tree: string,
    limitMs: number,
  ): Promise<Omit<Outcome, 'ms'>> {
    const directory = vectorsDirectory();
    const place = directory === undefined ? {} : { SHOAL_RAFT_VECTORS: directory };
    const heap = `--max-old-space-size=${heapMegabytesMax}`;
    const child = spawn(process.execPath, [heap, ...command], {
      cwd: tree,
      env: { ...process.env, ...place },
      // Give the suite its own process group, so that its children can be killed with it.
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#running.add(child);
    let output = '';
    const keep = (data: Buffer): void => {
      output = (output + data.toString('utf8')).slice(-outputCharsMax);
    };
    child.stdout.on('data', keep);
    child.stderr.on('data', keep);
    const verdict = await verdictOf(child, limitMs);
    this.#running.delete(child);
    return { verdict, output };
  }

  [Symbol.dispose](): void {
    for (const child of this.#running) end(child);
    this.#running.clear();
  }
}

async function verdictOf(child: ChildProcess, limitMs: number): Promise<Verdict> {
  const { promise, resolve, reject } = Promise.withResolvers<Verdict>();
  const timer = setTimeout(() => {
    end(child);
    resolve('hung');
  }, limitMs);
  child.on('error', reject);
  child.on('close', (code) => {
    resolve(code === 0 ? 'passed' : 'failed');
  });
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
  }
}

function end(child: ChildProcess): void {
  if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
}
