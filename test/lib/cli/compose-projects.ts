// Compose projects for tests. A sample is one file of test/testdata/compose, in which a line `--- PATH` starts each of
// the project's files. Two of them are no files: `flags` holds the options as JSON, and `variables` the shell's.
import { globSync, readFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';

import type { ComposeOptions } from '../../../cli/compose/load/discover.ts';
import { loadCompose, type LoadResult } from '../../../cli/compose/load/load.ts';
import { ShoalError } from '../../../common/pure/errors.ts';

export interface SampleProject {
  readonly files: Readonly<Record<string, string | Uint8Array>>;
  readonly options?: ComposeOptions;
  readonly variables?: Readonly<Record<string, string>>;
  /** The working directory. Paths of `files` start at /shop. */
  readonly directory?: string;
}

export const samplesFolder: string = join(import.meta.dirname, '../../testdata/compose');

export function sampleNames(): string[] {
  return globSync('*.txt', { cwd: samplesFolder }).map((file) => basename(file, '.txt'));
}

export function readSample(name: string): SampleProject & { files: Record<string, string> } {
  const parts = readFileSync(join(samplesFolder, `${name}.txt`), 'utf8').split(/^--- (.+)\n/m);
  const entries = parts.flatMap((path, at) => (at % 2 === 1 ? [[path, parts[at + 1]]] : []));
  const {
    flags = '{}',
    variables = '',
    ...files
  } = Object.fromEntries(entries) as Record<string, string>;
  const pairs = variables
    .split('\n')
    .filter(Boolean)
    .map((line) => line.split('='));
  return {
    files,
    options: JSON.parse(flags),
    variables: { HOME: '/home/user', ...Object.fromEntries(pairs) },
  };
}

/** Loads a project from memory. */
export function loadSample({
  files,
  options = {},
  variables = {},
  directory = '/shop',
}: SampleProject): LoadResult {
  const shell = new Map(Object.entries(variables));
  const find = (path: string) => files[relative('/shop', path)];
  return loadCompose(options, {
    directory,
    variable: (name) => shell.get(name),
    isFile: (path) => find(path) !== undefined,
    read: (path, bytesMax) => {
      const content = find(path);
      if (content === undefined) throw new ShoalError('invalidArgument', 'no such file');
      return Buffer.from(content).subarray(0, bytesMax);
    },
  });
}
