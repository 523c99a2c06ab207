// Shows that a slot with more history than one set can hold is cleaned up, however few rows are looked at in one call.
import { expect, test } from 'vitest';
import { limits } from '../../../../common/pure/limits.ts';
import { ReaperDecider } from '../../../../manager/orchestrator/reaper/reaper.ts';
import { createOp, deleteOp } from '../../../../manager/store/ops.ts';
import {
  newTask,
  newTaskDesired,
  newTaskPlacement,
  newTaskStatus,
  Table,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';

const rows = limits.setOps + limits.deciderChunkOps + 1;

/** One slot of `web` with a running task and shut-down tasks on `n1`, each in `state`. */
function longSlot(state: TaskState): DeciderRig {
  const rig = new DeciderRig();
  rig.node('n1');
  rig.service('web', {});
  for (let index = 0; index <= rows; index += 1) {
    const isLast = index === rows;
    const value = newTask({
      id: `task-${String(index).padStart(4, '0')}`,
      serviceId: 'web',
      slot: 1,
      desired: newTaskDesired({ state: isLast ? TaskState.running : TaskState.shutdown }),
      placement: newTaskPlacement({ nodeId: 'n1', placedAtMs: 1 }),
      status: newTaskStatus({ state: isLast ? TaskState.running : state }),
    });
    rig.advance(1);
    rig.fixture.change({ ops: [createOp({ kind: 'task', value })] });
  }
  return rig;
}

test.each([1, 1_000_000])(
  'history of a slot goes in several sets, with %i rows a call',
  (budget) => {
    const rig = longSlot(TaskState.failed);
    const sets = rig.settle(new ReaperDecider(), 'slot/web/1', budget);
    expect(Math.max(...sets.map(({ ops }) => ops.length))).toBe(limits.deciderChunkOps);
    expect(rig.tasks('web')).toHaveLength(5);
  },
);

test('tasks of a node that is gone are orphaned in several sets, then go', () => {
  const rig = longSlot(TaskState.running);
  rig.fixture.change({ ops: [deleteOp(Table.nodes, 'n1')] });
  rig.settle(new ReaperDecider(), 'slot/web/1', 1);
  expect(rig.tasks('web')).toHaveLength(5);
});
