// Runs one file under its time limit, and judges the outcome.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';

import type { FileReport } from '../reporter.ts';
import type { Run } from './plan.ts';

/** Returns why the run failed, or undefined if it passed. */
export async function attempt(
  run: Run,
  log: string,
  stop: AbortSignal,
): Promise<string | undefined> {
  const report = log.replace(/log$/, 'json');
  const output = openSync(log, 'w');
  const [program, ...args] = run.command;
  const child = spawn(program, args, {
    env: { ...process.env, SHOAL_TEST_REPORT: report, NO_COLOR: '1' },
    stdio: ['ignore', output, output],
    detached: true,
  });
  closeSync(output);
  const limit = AbortSignal.timeout(run.limitMs);
  const exited = once(child, 'exit');
  await Promise.race([exited, once(AbortSignal.any([stop, limit]), 'abort')]);
  // Also after a normal exit, for what the test left. Engines end by themselves when their test is gone.
  killGroup(child.pid);
  const [code, signal] = await exited;
  if (limit.aborted) return `exceeded its limit of ${run.limitMs / 1000} s`;
  if (code !== 0) return `ended with ${signal ?? `exit code ${code}`}`;
  const [file]: FileReport[] = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')) : [];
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
