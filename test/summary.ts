// Sums up the reports that run.sh left in the given directories: failures, skipped tests, the slowest files, the time of each part, and last
// `N passed, N failed, N skipped`. Exits with 1 if anything failed or no test ran.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { FileReport } from './reporter.ts';

interface Counts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

/** The result of one check or one vitest project of a test run. */
interface Part extends Counts {
  readonly name: string;
  readonly seconds: number;
  readonly files: readonly FileReport[];
}

/** The number of characters of each failure that are repeated at the end of the log. */
const failureChars = 1500;
const slowestFiles = 10;

/** In these projects a skipped test counts as failed, unless it lacks only third-party files. */
const strictProjects = new Set(['integration', 'e2e']);

function sum<T>(items: readonly T[], pick: (item: T) => number): number {
  return items.reduce((total, item) => total + pick(item), 0);
}

/**
 * Reads the part of one line of `parts.txt`: name, exit code, seconds.
 * A part that exits with an error but has no failed test (a crash, a failed hook) counts as one failure.
 */
function readPart(directory: string, line: string): Part {
  const [name = '', code, time] = line.split(' ');
  const seconds = Number(time);
  const failedAtLeast = code === '0' ? 0 : 1;
  const path = join(directory, `${name}.json`);
  if (!existsSync(path))
    return {
      name,
      seconds,
      files: [],
      passed: 1 - failedAtLeast,
      failed: failedAtLeast,
      skipped: 0,
    };
  const files = JSON.parse(readFileSync(path, 'utf8')) as readonly FileReport[];
  const forbidden = strictProjects.has(name)
    ? sum(files, (file) => file.skipped - file.withoutShared)
    : 0;
  return {
    name,
    seconds,
    files,
    passed: sum(files, (file) => file.passed),
    failed: Math.max(sum(files, (file) => file.failed) + forbidden, failedAtLeast),
    skipped: sum(files, (file) => file.skipped) - forbidden,
  };
}

function describeSkipped({ name, files }: Part): string[] {
  const verdict = strictProjects.has(name) ? ', which counts as failed' : '';
  return files.flatMap(({ file, skipped, withoutShared }) => [
    ...(withoutShared > 0
      ? [`SKIPPED ${withoutShared} in ${file}: SHOAL_TEST_REFERENCE lacks its files`]
      : []),
    ...(skipped > withoutShared ? [`SKIPPED ${skipped - withoutShared} in ${file}${verdict}`] : []),
  ]);
}

function describeCounts(counts: Counts): string {
  return `${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`;
}

function timed(seconds: number, text: string): string {
  return `${seconds.toFixed(0).padStart(5)} s  ${text}`;
}

function summarize(directories: readonly string[]): number {
  const parts = directories.flatMap((directory) =>
    readFileSync(join(directory, 'parts.txt'), 'utf8')
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => readPart(directory, line)),
  );
  const files = parts.flatMap((part) => part.files);
  const slowest = files.toSorted((a, b) => b.durationMs - a.durationMs).slice(0, slowestFiles);
  const total = {
    passed: sum(parts, (part) => part.passed),
    failed: sum(parts, (part) => part.failed),
    skipped: sum(parts, (part) => part.skipped),
  };
  const lines = [
    ...files.flatMap(({ failures }) => failures.map((text) => text.slice(0, failureChars))),
    ...parts.flatMap(describeSkipped),
    'Slowest files:',
    ...slowest.map(({ file, durationMs }) => timed(durationMs / 1000, file)),
    'Parts:',
    ...parts.map((part) => timed(part.seconds, `${part.name}: ${describeCounts(part)}`)),
    timed(
      sum(parts, (part) => part.seconds),
      'in all',
    ),
    ...(parts.length === 0 ? ['No test file of this tier matches.'] : []),
    describeCounts(total),
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
  return total.failed === 0 && parts.length > 0 ? 0 : 1;
}

process.exitCode = summarize(process.argv.slice(2));
