// Priorities of single threads, as the kernel has them. Needs the right to raise one, as root has it.
import { execFileSync } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { getPriority } from 'node:os';
import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { lendPriority } from '../../../../common/platform/thread-priority.ts';

const thread = Number(basename(readlinkSync('/proc/thread-self')));

test('a thread is a preferred one for as long as it does what it borrowed the priority for', () => {
  const usual = getPriority(thread);
  const asPreferred = lendPriority();
  const seen: number[] = [];
  for (let time = 0; time < 2; time += 1) {
    asPreferred(() => {
      seen.push(getPriority(thread));
    });
    expect(getPriority(thread)).toBe(usual);
  }
  expect(seen).toEqual([-10, -10]);
});

test('it is an ordinary one again when that fails', () => {
  const usual = getPriority(thread);
  const asPreferred = lendPriority();
  expect(() => {
    asPreferred(() => {
      throw new Error('not sent');
    });
  }).toThrow('not sent');
  expect(getPriority(thread)).toBe(usual);
});

test.for([
  { helpers: 1, changed: [expect.stringMatching(/^-6 .*V8Worker$/)] },
  { helpers: 4, changed: [] },
])('a single helper of V8 is preferred, and nobody else: $helpers', ({ helpers, changed }) => {
  const module = new URL('../../../../common/platform/thread-priority.ts', import.meta.url);
  const script = `require(${JSON.stringify(module.pathname)}).preferHelperThread();
    child_process.execSync('ps -L -o nice= -o comm= -p ' + process.pid).toString()`;
  const args = [`--v8-pool-size=${String(helpers)}`, '--print', script];
  const threads = execFileSync(process.execPath, args, { encoding: 'utf8' }).trim().split(/\n\s*/);
  expect(threads.length).toBeGreaterThan(helpers);
  const usual = `${String(getPriority(thread))} `;
  expect(threads.filter((line) => !line.startsWith(usual))).toEqual(changed);
});
