import { readFileSync } from 'node:fs';

import type { SimOptions } from '../sim/runner/options.ts';
import type { Walk } from './plan.ts';

/** A fault of the product that the search has found, with a shrunk run that shows it. `--shrink` prints such an entry. */
export interface KnownFailure {
  readonly invariant: string;
  /** Other invariants that the same cause breaks. */
  readonly also?: readonly string[];
  readonly cause: string;
  readonly seed: number;
  readonly changes: Partial<SimOptions>;
  readonly walk: Walk;
}

/** A run goes on after one of these. An entry's test fails once its run no longer shows it. */
export const knownFailures: readonly KnownFailure[] = read('known-failures.jsonl');

/** Walks that once failed, and must pass. */
export const fixedFailures: readonly KnownFailure[] = read('fixed-failures.jsonl');

/** Walks that reach what those do not. Each has a `name` instead of an invariant and a cause. */
export const storedWalks: readonly KnownFailure[] = read('stored-walks.jsonl');

export function isKnownFailure({ invariant, cause }: Partial<KnownFailure>): boolean {
  return knownFailures.some(
    (one) => [one.invariant, ...(one.also ?? [])].includes(invariant) && one.cause === cause,
  );
}

function read(name: string): readonly KnownFailure[] {
  const lines = readFileSync(new URL(name, import.meta.url), 'utf8').split('\n');
  return lines.filter(Boolean).map((line) => JSON.parse(line));
}
