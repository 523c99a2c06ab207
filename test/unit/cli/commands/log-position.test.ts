import { expect, test } from 'vitest';

import { LogPosition } from '../../../../cli/commands/logs/log-position.ts';

const line = (task: string, second: number) => ({
  time: `1970-01-01T00:00:${second}.000000000Z`,
  details: new Map([['com.docker.swarm.task.id', task]]),
});

test("a resumed log skips what each task has printed, and keeps another task's late line", () => {
  const position = new LogPosition(0);
  const take = (...lines: object[]) => lines.map((one) => position.advance(one));
  expect(take(line('a', 10), line('b', 50), line('b', 50))).toEqual([true, true, true]);
  expect(position.resume({ tail: '3' })).toEqual({ tail: 'all', since: '20.000' });
  expect(take(line('a', 49), line('b', 50), line('b', 51))).toEqual([true, false, true]);
});

test('a silent log with --tail 0 resumes at the start of the command', () => {
  expect(new LogPosition(7000).resume({ tail: '0' })).toEqual({ tail: 'all', since: '7.000' });
});
