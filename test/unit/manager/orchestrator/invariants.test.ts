// Checks over random histories that every decider converges at once, that no slot has two tasks
// that should run, and that each service finally has its tasks or reports why not.
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  action,
  calmDown,
  checkLiveness,
  checkSafety,
  newWorld,
  perform,
} from '../../../lib/deciders/decider-history.ts';
import { ReaperDecider } from '../../../../manager/orchestrator/reaper/reaper.ts';
import { RestartDecider } from '../../../../manager/orchestrator/restart/restart.ts';
import { serviceKey, slotKeyOf } from '../../../../manager/orchestrator/slot/keys.ts';
import { UpdateDecider } from '../../../../manager/orchestrator/update/update.ts';
import { hasRoom } from '../../../../manager/scheduler/has-room.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';

describe('the deciders together', () => {
  test('keep every slot to one wanted task, and settle on what was asked for', async () => {
    await fc.assert(
      fc.property(fc.array(action, { minLength: 20, maxLength: 120 }), (steps) => {
        const rig = newWorld(new DeciderRig());
        for (const step of steps) {
          perform(rig, step);
          checkSafety(rig);
        }
        calmDown(rig);
        checkSafety(rig);
        checkLiveness(rig);
      }),
      { numRuns: 60 },
    );
  });

  test('have nothing to do in a scope that a pass over everything leaves out', async () => {
    const deciders = [new RestartDecider(), new ReaperDecider(), new UpdateDecider(hasRoom)];
    await fc.assert(
      fc.property(fc.array(action, { minLength: 20, maxLength: 80 }), (steps) => {
        const rig = newWorld(new DeciderRig());
        for (const step of steps) {
          perform(rig, step);
          const tasks = [...rig.view.tasks()];
          const keys = new Set(
            tasks.flatMap((task) => [slotKeyOf(task), serviceKey(task.serviceId)]),
          );
          for (const decider of deciders) {
            const looked = new Set([...decider.allKeys(rig.view)].flat());
            for (const key of keys.difference(looked)) {
              const { sets, wakeInMs } = rig.ask(decider, key);
              expect({ key, sets, wakeInMs }).toEqual({ key, sets: [], wakeInMs: undefined });
            }
          }
        }
      }),
      { numRuns: 60 },
    );
  });
});
