import { readFileSync } from 'node:fs';

import type { SimOptions } from '../sim/runner/options.ts';
import type { Walk } from './plan.ts';

/** A fault of the product that the search has found, with a shrunk run that shows it. `--shrink` prints such an entry. */
export interface KnownFailure {
  readonly invariant: string;
  readonly cause: string;
  readonly seed: number;
  readonly changes: Partial<SimOptions>;
  readonly walk: Walk;
}

/** A run goes on after one of these. Remove an entry together with its fault: its test fails once the run no longer shows it. */
export const knownFailures: readonly KnownFailure[] = readFileSync(
  new URL('known-failures.jsonl', import.meta.url),
  'utf8',
)
  .split('\n')
  .filter(Boolean)
  .map((line) => JSON.parse(line));

export function isKnownFailure({ invariant, cause }: Partial<KnownFailure>): boolean {
  return knownFailures.some((one) => one.invariant === invariant && one.cause === cause);
}
