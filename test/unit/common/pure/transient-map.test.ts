// Shows that `TransientMap` behaves like a Map, but does not promote its short-lived entries to
// V8's old generation.
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

import { seededRandom } from '../../../../common/pure/random.ts';
import { TransientMap } from '../../../../common/pure/transient-map.ts';

test('holds what a Map holds, in the same order', () => {
  const random = seededRandom(1);
  const ours = new TransientMap<number, number>();
  const plain = new Map<number, number>();
  for (let step = 1; step <= 2000; step += 1) {
    const come = random.below(40);
    const gone = random.below(40);
    const asked = random.below(40);
    for (const map of [ours, plain]) {
      map.set(come, step);
      map.delete(gone);
      if (step % 700 === 0) map.clear();
    }
    const [seen, wanted] = [ours, plain].map((map) => [
      [map.size, map.get(asked), map.has(asked)],
      [...map.entries(), ...map.keys(), ...map.values()],
    ]);
    expect(seen).toEqual(wanted);
  }
});

/**
 * Measures in a child process how many bytes V8's old generation grows while 200,000 objects pass
 * through a long-lived map.
 */
function promotedBytes(kind: 'Map' | 'TransientMap'): number {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { TransientMap } from '${import.meta.resolve('../../../../common/pure/transient-map.ts')}';
    const old = () => getHeapSpaceStatistics().find((space) => space.space_name === 'old_space').space_used_size;
    const map = new ${kind}();
    gc();
    gc();
    const before = old();
    for (let key = 0; key < 200_000; key += 1) {
      map.set(key, { key });
      map.delete(key - 10);
    }
    process.stdout.write(String(old() - before));`;
  const heap = ['--expose-gc', '--max-semi-space-size=1', '--initial-old-space-size=256'];
  const args = [...heap, '--input-type=module', '-e', program];
  return Number(execFileSync(process.execPath, args, { encoding: 'utf8' }));
}

test('what has passed through it dies young', () => {
  expect(promotedBytes('Map')).toBeGreaterThan(5_000_000);
  expect(promotedBytes('TransientMap')).toBeLessThan(1_000_000);
});
