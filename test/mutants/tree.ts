import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { planted, type Mutant } from './mutant.ts';

/** The root of the repository that contains this file. */
export const root: string = fileURLToPath(new URL('../..', import.meta.url));

/** Runs git in the repository and returns its output. */
function git(...args: readonly string[]): string {
  return execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: 1 << 26 }).trim();
}

/** A copy of the repository to which one mutant at a time is applied. */
export class Tree implements Disposable {
  readonly path: string = mkdtempSync(join(tmpdir(), 'shoal-mutants-'));

  constructor() {
    for (const file of git('ls-files', '-co', '--exclude-standard').split('\n')) this.#copy(file);
    // Link each package separately, so that tool caches in node_modules are not shared with the
    // copy.
    const packages = join(root, 'node_modules');
    mkdirSync(join(this.path, 'node_modules'));
    for (const name of readdirSync(packages)) {
      symlinkSync(join(packages, name), join(this.path, 'node_modules', name));
    }
  }

  /** Applies `mutant`, calls `run`, and restores the file. */
  async with<Result>(mutant: Mutant, run: () => Promise<Result>): Promise<Result> {
    const path = join(this.path, mutant.file);
    const text = readFileSync(path, 'utf8');
    writeFileSync(path, planted(text, mutant));
    try {
      return await run();
    } finally {
      writeFileSync(path, text);
    }
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true });
  }

  #copy(file: string): void {
    const to = join(this.path, file);
    mkdirSync(dirname(to), { recursive: true });
    // Skip files that git tracks but that were deleted in the working tree.
    try {
      copyFileSync(join(root, file), to);
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw error;
    }
  }
}
