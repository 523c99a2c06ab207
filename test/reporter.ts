// A vitest reporter that writes what summary.ts and the suites need. vitest's JSON report omits the errors and the time of hooks.
import { writeFileSync } from 'node:fs';

import type { Reporter, TestModule } from 'vitest/node';

/** The outcome of one test file. */
export interface FileReport {
  readonly file: string;
  readonly durationMs: number;
  readonly passed: number;
  readonly failed: number;
  /** The number of skipped tests, including those in `withoutShared`. */
  readonly skipped: number;
  /** Tests that were skipped because SHOAL_TEST_REFERENCE lacks their files. */
  readonly withoutShared: number;
  readonly failures: readonly string[];
}

/** Writes a list of {@link FileReport} to the file that SHOAL_TEST_REPORT names. */
export default class FileReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const path = process.env['SHOAL_TEST_REPORT'];
    if (path !== undefined) writeFileSync(path, JSON.stringify(modules.map(reportOf)));
  }
}

function reportOf(module: TestModule): FileReport {
  const file = module.relativeModuleId;
  const { duration, collectDuration, setupDuration } = module.diagnostic();
  const failed = [...module.children.allTests('failed')];
  // A test that the command line leaves to another tier does not count as skipped.
  const skipped = [...module.children.allTests('skipped')].filter(
    ({ tags }) =>
      !process.argv.includes(`--tagsFilter=${tags.includes('long') ? '!long' : 'long'}`),
  );
  const sources = [
    { name: file, errors: module.errors() },
    ...[...module.children.allSuites()].map((suite) => ({
      name: `${file} > ${suite.fullName}`,
      errors: suite.errors(),
    })),
    ...failed.map((test) => ({
      name: `${file} > ${test.fullName}`,
      errors: test.result().errors ?? [],
    })),
  ];
  return {
    file,
    durationMs: duration + collectDuration + setupDuration,
    passed: [...module.children.allTests('passed')].length,
    failed: failed.length,
    skipped: skipped.length,
    withoutShared: skipped.filter(({ tags }) => tags.includes('shared')).length,
    failures: sources.flatMap(({ name, errors }) =>
      errors.map(
        ({ stack, message }) => `FAILED ${name}\n${withoutLibraryFrames(stack ?? message)}`,
      ),
    ),
  };
}

function withoutLibraryFrames(stack: string): string {
  return stack.replaceAll(/\n +at .*(?:\/node_modules\/|<anonymous>\)).*/g, '');
}
