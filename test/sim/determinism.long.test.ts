/**
 * Shows that a seed determines the whole run: two processes produce the same trace. Simulated code
 * that reads the real clock or randomness fails the run.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

import { armTripwires, TripwireError } from './runner/tripwires.ts';

const run = promisify(execFile);

async function tracesOf(seeds: string): Promise<string> {
  const main = join(import.meta.dirname, 'main.ts');
  const { stdout } = await run(process.execPath, [main, '--seeds', seeds]);
  return stdout.replaceAll(/^\d+ seeds,.*$/gm, '');
}

test.each(['1..4', '1000002011..1000002014'])(
  'two processes that run the seeds %s have the same traces',
  async (seeds) => {
    const [one, other] = await Promise.all([tracesOf(seeds), tracesOf(seeds)]);
    expect(one).toMatch(/^(?:seed \d+: .* trace [0-9a-f]{16}\n){4}/);
    expect(other).toBe(one);
  },
);

test('simulated code that reads the present or draws from the process is found out', () => {
  const touched: string[] = [];
  const disarm = armTripwires((name) => touched.push(name));
  const tries: (() => unknown)[] = [
    () => Date.now(),
    () => new Date(),
    () => Temporal.Now.instant(),
    () => Math.random(),
    () => performance.now(),
    () => setTimeout(() => undefined, 1),
    () => setImmediate(() => undefined),
    () => AbortSignal.timeout(1),
    () => fetch('http://localhost/'),
  ];
  const errors: unknown[] = [];
  for (const attempt of tries) {
    try {
      attempt();
    } catch (error) {
      errors.push(error);
    }
  }
  const given = new Date(0).toISOString();
  disarm();
  expect(errors.every((error) => error instanceof TripwireError)).toBe(true);
  expect(errors).toHaveLength(tries.length);
  expect(touched).toHaveLength(tries.length);
  expect(given).toBe('1970-01-01T00:00:00.000Z');
  expect(Date.now()).toBeGreaterThan(0);
});
