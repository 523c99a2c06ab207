// Shows that a lost node's tasks are replaced, unless they report completion at that moment.
import { expect, test } from 'vitest';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { ReplicatedDecider } from '../../../../manager/orchestrator/replicated/replicated.ts';
import { RestartDecider } from '../../../../manager/orchestrator/restart/restart.ts';
import { Scheduler } from '../../../../manager/scheduler/scheduler.ts';
import { NodeState, TaskState } from '../../../../proto/gen/objects.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

test.each([
  { meanwhile: 'completes', isReplaced: false },
  { meanwhile: 'says nothing', isReplaced: true },
])('a task of a lost node that $meanwhile', ({ meanwhile, isReplaced }) => {
  const rig = new DeciderRig();
  for (const id of ['n1', 'n2']) rig.node(id);
  rig.service('web', parseServiceSpec(new Map([['replicas', '1']])));
  rig.converge([new ReplicatedDecider(), new Allocator(), new Scheduler()]);
  const [task] = rig.tasks('web');
  if (task === undefined) throw new Error('there is no task');
  rig.report(task, TaskState.running);
  rig.nodeState(task.nodeId, NodeState.nodeDown);
  const decider = new RestartDecider();
  const sets = [...decider.allKeys(rig.view)].flat().flatMap((key) => rig.ask(decider, key).sets);
  expect(sets).toHaveLength(1);
  if (meanwhile === 'completes') rig.report(task, TaskState.complete);
  expect(sets.map((set) => rig.try(set))).toEqual([isReplaced]);
});
