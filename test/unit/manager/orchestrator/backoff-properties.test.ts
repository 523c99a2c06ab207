// Compares the restart delays of random histories with a model that counts consecutive crashes.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { shownError } from '../../../../manager/orchestrator/slot/hold-reason.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseCommand, parseServiceSpec } from '../../../lib/deciders/decider-words.ts';
import { allDeciders } from '../../../lib/manager/loop-bench.ts';

const life = fc.record({
  ranMs: fc.constantFrom(undefined, 1, 1, 29_999, 30_000),
  end: fc.constantFrom(TaskState.failed, TaskState.failed, TaskState.failed, TaskState.complete),
});
const policy = fc.record({
  delayMs: fc.constantFrom(0, 100, 5000, 45_000, 90_000),
  attempts: fc.constantFrom(0, 0, 4),
});

test('the delay doubles with each consecutive crash, and the attempts are counted as without it', async () => {
  await fc.assert(
    fc.property(policy, fc.array(life, { minLength: 4, maxLength: 14 }), (given, lives) => {
      const { delayMs, attempts } = given;
      const rig = new DeciderRig();
      rig.node('n1');
      const { options } = parseCommand(`service delay=${delayMs}ms attempts=${attempts}`);
      rig.service('web', parseServiceSpec(options));
      // Use new deciders each time, as after a change of leader.
      const newest = () => {
        rig.converge(allDeciders());
        return rig.tasks('web').at(-1);
      };
      let doublings = 0;
      for (const [index, { ranMs, end }] of lives.entries()) {
        const task = newest();
        expect(task.desiredState).toBe(TaskState.running);
        if (ranMs !== undefined) rig.report(task, TaskState.running);
        rig.advance(ranMs ?? 1);
        rig.report(task, end);
        const next = newest();
        const isSpent = attempts > 0 && index === attempts;
        expect(next.id === task.id).toBe(isSpent);
        if (isSpent) return;
        const isCrash = end === TaskState.failed && ranMs !== 30_000;
        doublings = isCrash && index > 0 ? doublings + 1 : 0;
        const waitMs = Math.max(delayMs, Math.min(60_000, delayMs * 2 ** doublings));
        expect(shownError(next, rig.view).startsWith('crash loop')).toBe(waitMs > delayMs);
        if (waitMs === 0) continue;
        rig.advance(waitMs - 1);
        expect(newest().desiredState).toBe(TaskState.ready);
        rig.advance(1);
      }
    }),
    { numRuns: 60 },
  );
});
