import type { Random } from '../../common/pure/random.ts';
import { oneOf, type SimOptions } from './options.ts';

/** What one of several clients does with services that all of them write. Times are virtual milliseconds since cluster init. */
export interface SharedOperation {
  /** `s1`, `s2`, … */
  readonly id: string;
  readonly atMs: number;
  readonly client: number;
  readonly service: string;
  readonly kind: 'create' | 'inspect' | 'list' | 'update' | 'scale' | 'remove';
}

export const sharedNames: readonly string[] = ['shared-a', 'shared-b', 'shared-c'];

/** Keeps each service under 200 operations, beyond which the linearizability check is slow. */
const operationsMax = 180;
/** Operations that come close to each other, and within what time, in virtual milliseconds. */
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

/** Rounds in which all clients ask at nearly the same time, all through the run. */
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
