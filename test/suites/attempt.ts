// Runs one file, and judges the outcome.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync, rmSync } from 'node:fs';

import type { FileReport } from '../reporter.ts';

/** The counts of a file's tests. A file with a `failure` counts at least one as failed. */
export interface Outcome extends Pick<FileReport, 'passed' | 'failed' | 'skipped'> {
  readonly failure?: string;
}

export async function attempt(
  [program, ...args]: readonly string[],
  log: string,
  stop: AbortSignal,
): Promise<Outcome> {
  const report = log.replace(/log$/, 'json');
  rmSync(report, { force: true });
  const output = openSync(log, 'w');
  const child = spawn(program, args, {
    env: { ...process.env, SHOAL_TEST_REPORT: report, NO_COLOR: '1' },
    stdio: ['ignore', output, output],
    detached: true,
  });
  closeSync(output);
  const exited = once(child, 'exit');
  await Promise.race([exited, once(stop, 'abort')]);
  // Also after a normal exit, for what the test left. Engines end by themselves when their test is gone.
  killGroup(child.pid);
  const [code, signal] = await exited;
  const [file]: FileReport[] = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')) : [];
  const { passed = 0, failed = 0, skipped = 0 } = file ?? {};
  const failure = code === 0 ? failureOf(file) : `ended with ${signal ?? `exit code ${code}`}`;
  return { passed, failed: Math.max(failed, failure ? 1 : 0), skipped, failure };
}

function failureOf(file: FileReport | undefined): string | undefined {
  if (file?.withoutShared > 0) return 'SHOAL_TEST_REFERENCE lacks its files';
  if (file === undefined || file.passed === 0) return 'no test ran';
  return file.skipped > 0 ? `${file.skipped} skipped` : undefined;
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}
