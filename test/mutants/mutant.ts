/** A deliberate bug: replaces a text that occurs exactly once in one source file. */
export interface Mutant {
  /** The mutant's unique name, which describes the bug in kebab-case. */
  readonly name: string;
  /** The mutated file, relative to the repository root. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
  /** Why the mutation is a bug: a section of the Raft paper or thesis, or a real incident. */
  readonly reason: string;
  /** For a mutant that survives, why no test suite can detect it. */
  readonly survives?: string;
}

/**
 * The part that a mutant changes: `core` is the Raft library, `log` its disk storage, and `driver`
 * the code between them.
 */
export type MutantGroup = 'core' | 'log' | 'driver';

const logFiles = ['manager/consensus/wal/', 'manager/consensus/storage.ts'];

export function groupOf({ file }: Mutant): MutantGroup {
  if (file.startsWith('manager/raft/')) return 'core';
  return logFiles.some((path) => file.startsWith(path)) ? 'log' : 'driver';
}

/** Declares several mutants of one source file. */
export function inFile(file: string, mutants: readonly Omit<Mutant, 'file'>[]): readonly Mutant[] {
  return mutants.map((mutant) => ({ ...mutant, file }));
}

/** Applies a mutant to a file's text. @throws unless the text to replace occurs exactly once */
export function planted(text: string, { name, file, from, to }: Mutant): string {
  const at = text.indexOf(from);
  if (at < 0) throw new Error(`${name}: its text is not in ${file} any more`);
  if (text.includes(from, at + 1))
    throw new Error(`${name}: its text is more than once in ${file}`);
  return text.slice(0, at) + to + text.slice(at + from.length);
}
