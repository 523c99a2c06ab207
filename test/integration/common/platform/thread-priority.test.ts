// Tests raising a thread's priority, which needs root or CAP_SYS_NICE.
import { execFileSync } from 'node:child_process';
import { getPriority } from 'node:os';
import { expect, test } from 'vitest';

test('preferThisThread raises the priority of the calling thread and of no other', () => {
  const module = new URL('../../../../common/platform/thread-priority.ts', import.meta.url);
  const script = `require(${JSON.stringify(module.pathname)}).preferThisThread();
    child_process.execSync('ps -L -o nice= -p ' + process.pid).toString()`;
  const output = execFileSync(process.execPath, ['--print', script], { encoding: 'utf8' });
  const [main, ...others] = output.trim().split(/\s+/).map(Number);
  expect(main).toBe(-10);
  expect(new Set(others)).toEqual(new Set([getPriority()]));
});
