// Shows that scaling keeps exactly the requested number of slots, prefers the lowest slot numbers,
// and removes tasks from the fullest node first.
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ServiceSlots } from '../../../../manager/orchestrator/replicated/service-slots.ts';
import { slotsOf, type Slot } from '../../../../manager/orchestrator/slot/slot.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';
import { ReplicatedDecider } from '../../../../manager/orchestrator/replicated/replicated.ts';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { Scheduler } from '../../../../manager/scheduler/scheduler.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

/** `replicas` slots over three nodes, of which those in `idle` do not run. */
function slotsWith(replicas: number, idle: readonly number[]): Slot[] {
  const rig = new DeciderRig();
  for (const id of ['n1', 'n2', 'n3']) rig.node(id);
  rig.service('web', parseServiceSpec(new Map([['replicas', String(replicas)]])));
  rig.converge([new ReplicatedDecider(), new Allocator(), new Scheduler()]);
  for (const task of rig.tasks('web')) {
    if (!idle.includes(task.slot)) rig.report(task, TaskState.running);
  }
  return slotsOf(rig.view.tasksOfService('web' as never));
}

function slotsFrom(slots: readonly Slot[]): ServiceSlots {
  return ServiceSlots.of(slots.flatMap(({ tasks }) => tasks));
}

/**
 * The reference model for scaling down: removes one slot at a time, scanning all slots each time.
 */
function removeNaively(slots: readonly Slot[], count: number): number[] {
  let left = [...slots];
  for (let round = 0; round < count; round += 1) {
    const nodeOf = (slot: Slot): string => {
      const task = slot.tasks[0];
      return task?.reportedState === TaskState.running ? task.nodeId : '';
    };
    const size = (slot: Slot): number =>
      left.filter((other) => nodeOf(other) === nodeOf(slot)).length;
    const [next] = left.toSorted(
      (a, b) =>
        Number(nodeOf(a) !== '') - Number(nodeOf(b) !== '') ||
        (nodeOf(a) === '' ? 0 : size(b) - size(a)) ||
        b.number - a.number,
    );
    left = left.filter((slot) => slot !== next);
  }
  const kept = new Set(left);
  return slots.filter((slot) => !kept.has(slot)).map(({ number }) => number);
}

describe('scaling', () => {
  test('down equals taking slots away one by one', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 9 }),
        fc.array(fc.integer({ min: 1, max: 9 }), { maxLength: 4 }),
        fc.nat({ max: 9 }),
        (replicas, idle, wanted) => {
          const slots = slotsWith(replicas, idle);
          const goal = Math.min(wanted, replicas);
          const going = slotsFrom(slots).surplus(replicas - goal);
          expect(going).toEqual(removeNaively(slots, replicas - goal));
        },
      ),
      { numRuns: 40 },
    );
  });

  test('is decided from added and removed tasks as from a full scan', async () => {
    const slots = slotsWith(9, [2, 7]);
    const step = fc.record({
      at: fc.nat({ max: 8 }),
      isGone: fc.boolean(),
      count: fc.nat({ max: 4 }),
    });
    await fc.assert(
      fc.property(fc.array(step), (steps) => {
        const there = new Set(slots);
        const kept = slotsFrom(slots);
        for (const { at, isGone, count } of steps) {
          const slot = slots[at];
          if (slot === undefined) continue;
          if (isGone) there.delete(slot);
          else there.add(slot);
          kept.note(isGone ? { ...slot, tasks: [] } : slot);
          const fresh = slotsFrom([...there]);
          const going = Math.min(count, there.size);
          expect(kept.surplus(going)).toEqual(fresh.surplus(going));
          const numbers = new Set([...there].map(({ number }) => number));
          const free = Array.from({ length: 20 }, (_, n) => n + 1).filter((n) => !numbers.has(n));
          expect(kept.lowestFree(count)).toEqual(free.slice(0, count));
          expect(kept.size).toBe(there.size);
        }
      }),
    );
  });
});
