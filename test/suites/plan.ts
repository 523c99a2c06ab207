// Turns the entries of a suite into commands.
import { globSync } from 'node:fs';
import { matchesGlob, posix } from 'node:path';

import { readText, root } from '../tidy/repository.ts';
import { tierOf } from '../tiers.ts';
import { runAlone, runWhole } from './lists.ts';

/** One test file on one variant. */
export interface Run {
  /** The file, and `@VARIANT` if it has one. */
  readonly name: string;
  readonly command: readonly string[];
  readonly isAlone?: boolean;
  /** Why this machine cannot run the file. */
  readonly lacks?: string;
}

/** Matches the source of a tagged test, also where a variable holds its tags. */
export const longTag = /\btags\b.*\[[^\]]*'long'/;

export function planRuns(entries: readonly string[], cores: number): Run[] {
  return entries.flatMap((entry) => {
    const [glob, variant] = entry.split('@');
    const files = globSync(`test/${glob}.test.ts`, { cwd: root }).toSorted();
    return files.flatMap((file) => {
      const options = variant === undefined ? longOptions(file) : [];
      if (options === undefined) return [];
      const need = /^\/\/ (Needs more than (\d+) cores?: .+)$/m.exec(readText(file));
      return {
        name: variant === undefined ? file : `${file}@${variant}`,
        command: ['sh', 'test/suites/run-file.sh', variant ?? 'default', file, ...options],
        isAlone: isIn(runAlone, file),
        lacks: need && cores <= Number(need[2]) ? need[1] : undefined,
      };
    });
  });
}

/** The options with which vitest runs what CI leaves out of a file, or undefined if CI runs all of it. */
export function longOptions(file: string): string[] | undefined {
  if (tierOf(file) === 'long' || isIn(runWhole, file)) return [];
  const text = withSteps(file).map(readText).join('\n');
  if (/^import .*\b(isLongRun|findDockerClients)\b/m.test(text)) return [];
  return longTag.test(text) ? ['--tagsFilter=long'] : undefined;
}

/** A test file and the modules under test/ that it imports, without shared libraries and the testbed. */
export function withSteps(file: string): string[] {
  const found = new Set([file]);
  for (const path of found) {
    for (const [, target] of readText(path).matchAll(/^(?:import .*|\}) from '(\.[^']+)';$/gm)) {
      const module = posix.join(posix.dirname(path), target);
      if (module.startsWith('test/') && !/\/(lib|testbed)\//.test(module)) found.add(module);
    }
  }
  return [...found];
}

function isIn(globs: readonly string[], file: string): boolean {
  return globs.some((glob) => matchesGlob(file, `test/${glob}.test.ts`));
}
