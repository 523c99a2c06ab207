import { availableParallelism } from 'node:os';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';

import { SlowFirstSequencer } from './test/sequencer.ts';
import { testFiles } from './test/tiers.ts';

/** `quick`, `hosts` or `long`, set by test/run.sh. Without it vitest finds every file. */
const tier = process.env['SHOAL_TEST_TIER'];

/** One folder of `test/` is one project. */
interface Project {
  readonly name: string;
  readonly testTimeoutMs: number;
  /** Runs one file at a time: for tests that start engines or measure time. */
  readonly sequential: boolean;
  /** A file that runs alone after the others, also if they run side by side. */
  readonly alone?: string;
}

const projects: readonly Project[] = [
  { name: 'tidy', testTimeoutMs: 120_000, sequential: false },
  { name: 'unit', testTimeoutMs: 60_000, sequential: false },
  { name: 'conformance', testTimeoutMs: 60_000, sequential: false },
  { name: 'sim', testTimeoutMs: 300_000, sequential: false },
  { name: 'integration', testTimeoutMs: 300_000, sequential: tier !== 'hosts' },
  {
    name: 'e2e',
    testTimeoutMs: 300_000,
    sequential: tier !== 'hosts',
    // Its four hosts need both cores of a small machine.
    alone: 'test/e2e/cluster-features.test.ts',
  },
  { name: 'bench', testTimeoutMs: 600_000, sequential: true },
];

function projectConfigs(project: Project): TestProjectInlineConfiguration[] {
  const { name, sequential, alone } = project;
  const files = testFiles(name, tier);
  if (sequential || alone === undefined) return [projectConfig(project, files)];
  const others = files.filter((file) => file !== alone);
  return [
    projectConfig(project, others),
    projectConfig({ ...project, name: `${name}-alone`, sequential: true }, [alone]),
  ];
}

function projectConfig(project: Project, include: string[]): TestProjectInlineConfiguration {
  return {
    test: {
      name: project.name,
      include,
      setupFiles: ['unit', 'sim', 'integration'].includes(project.name)
        ? ['test/fixed-seed.ts']
        : [],
      tags: [
        { name: 'long', description: 'CI leaves it to a suite.' },
        { name: 'shared', description: 'Needs a file in SHOAL_TEST_REFERENCE.' },
      ],
      pool: 'forks',
      // Modules hold no state, and loading them again for each file takes longer than the tests.
      isolate: !['unit', 'sim'].includes(project.name),
      // Node.js runs the sources itself. Vite's loader would turn each use of an import into a slow property access.
      experimental: { viteModuleRunner: !['unit', 'sim'].includes(project.name) },
      testTimeout: project.testTimeoutMs,
      // A log of a run should show the whole difference.
      chaiConfig: { truncateThreshold: 0 },
      hookTimeout: project.testTimeoutMs,
      ...(project.sequential ? { maxWorkers: 1, fileParallelism: false } : {}),
    },
  };
}

export default defineConfig({
  test: {
    // vitest's default leaves one core idle, which is half of a small machine.
    maxWorkers: availableParallelism(),
    sequence: { sequencer: SlowFirstSequencer },
    projects: projects.flatMap(projectConfigs),
    coverage: {
      provider: 'v8',
      include: ['{common,proto,manager,worker,node,cli}/**/*.ts'],
      reportsDirectory: 'coverage',
    },
  },
});
