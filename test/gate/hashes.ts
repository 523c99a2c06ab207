// The hashes that tie a result to the working tree, committed or not.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

import { readText, repositoryFiles, root } from '../tidy/repository.ts';

/** Everything but tests, docs and CI, so dating the changelog keeps the results. */
export const isProduct = (path: string): boolean =>
  !/^(test|docs|\.ci|\.github)\/|\.md$/.test(path);

export const sourceHash = (): string => hashOf(repositoryFiles().filter(isProduct));

export function hashOf(paths: readonly string[]): string {
  const hash = createHash('sha256');
  for (const path of paths) hash.update(`\0${path}\0`).update(readFileSync(join(root, path)));
  return hash.digest('hex').slice(0, 12);
}

/** A test file, the modules under test/ that it imports, and the pages that it reads. Shared libraries and the testbed are left out. */
export function withSteps(file: string): string[] {
  const found = new Set([file]);
  for (const path of found) {
    const text = readText(path);
    for (const [, page] of text.matchAll(/readText\('(docs\/[^']+)'\)/g)) found.add(page);
    for (const [, target] of text.matchAll(/^(?:import .*|\}) from '(\.[^']+)';$/gm)) {
      const module = posix.join(posix.dirname(path), target);
      if (module.startsWith('test/') && !/\/(lib|testbed)\//.test(module)) found.add(module);
    }
  }
  return [...found];
}
