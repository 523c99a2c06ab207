import type { Random } from '../../../common/pure/random.ts';
import { oneOf, type SimOptions } from '../runner/options.ts';

/**
 * One client's operation on a service that several clients write concurrently. Times are virtual
 * milliseconds since cluster init.
 */
export interface SharedOperation {
  /** The operation's id in the simulation plan: `s1`, `s2`, … */
  readonly id: string;
  readonly atMs: number;
  readonly client: number;
  readonly service: string;
  readonly kind: 'create' | 'inspect' | 'list' | 'update' | 'scale' | 'remove';
}

export const sharedNames: readonly string[] = ['shared-a', 'shared-b', 'shared-c'];

/** Keeps each service under 200 operations, beyond which the linearizability check is slow. */
const operationsMax = 180;
/**
 * The number of operations in one burst of concurrent requests, and the burst's length in virtual
 * milliseconds.
 */
const roundSize = 9;
const roundMs = 500;

const kinds: readonly SharedOperation['kind'][] = [
  'create',
  'create',
  'create',
  'update',
  'update',
  'update',
  'scale',
  'scale',
  'inspect',
  'inspect',
  'list',
  'remove',
];

/**
 * Plans bursts of nearly simultaneous operations on the shared services, spread over the whole run.
 */
export function drawShared(random: Random, options: SimOptions): readonly SharedOperation[] {
  const { sharedClients, chaosMs } = options;
  if (sharedClients === 0) return [];
  const operations: Omit<SharedOperation, 'id'>[] = [];
  while (operations.length < operationsMax) {
    const startMs = random.unit() * chaosMs;
    for (let count = 0; count < roundSize; count += 1) {
      operations.push({
        atMs: startMs + random.unit() * roundMs,
        client: random.below(sharedClients),
        service: oneOf(random, sharedNames),
        kind: oneOf(random, kinds),
      });
    }
  }
  return operations
    .toSorted((left, right) => left.atMs - right.atMs)
    .map((operation, index) => ({ ...operation, id: `s${index + 1}` }));
}
