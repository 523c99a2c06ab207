// The scheduler hands each generic resource of a node to one task at a time.
import { expect, test } from 'vitest';
import { asId } from '../../../../common/pure/ids.ts';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { ReplicatedDecider } from '../../../../manager/orchestrator/replicated/replicated.ts';
import { RestartDecider } from '../../../../manager/orchestrator/restart/restart.ts';
import { UpdateDecider } from '../../../../manager/orchestrator/update/update.ts';
import { hasRoom } from '../../../../manager/scheduler/has-room.ts';
import { Scheduler } from '../../../../manager/scheduler/scheduler.ts';
import { noTask } from '../../../../manager/store/task-row.ts';
import {
  newTaskDesired,
  newTaskNetwork,
  newTaskPlacement,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import {
  newContainerSpec,
  newGenericResource,
  newResourceReservations,
  newTaskSpec,
} from '../../../../proto/gen/specs.ts';
import { containerBody } from '../../../../worker/executor/docker/container-body.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';

const resource = (kind, count, name = '') => newGenericResource({ kind, count, name });

test.each([
  ['named', ['a', 'b', 'c', 'd', 'e'], ''],
  ['named, for tasks that are made for the node', ['a', 'b', 'c', 'd', 'e'], 'n1'],
  ['discrete', [], ''],
])('a task holds its resources until it ends: %s', (_, names, nodeId) => {
  const rig = new DeciderRig();
  const offered =
    names.length === 0 ? [resource('gpu', 5)] : names.map((name) => resource('gpu', 1, name));
  rig.node('n0', { description: { genericResources: [resource('ssd', 9)] } });
  rig.node('n1', { description: { genericResources: offered } });
  const reservations = newResourceReservations({ genericResources: [resource('gpu', 2)] });
  rig.service('web', { task: newTaskSpec({ container: newContainerSpec(), reservations }) });
  for (const slot of [1, 2, 3]) {
    rig.fixture.task(`t${slot}`, {
      serviceId: 'web',
      slot,
      desired: newTaskDesired({ state: TaskState.running }),
      network: newTaskNetwork({ allocatedAtMs: 1 }),
      placement: newTaskPlacement({ nodeId }),
    });
  }
  const task = (slot) => rig.view.task(asId(`t${slot}`)) ?? noTask;
  const node = { nodeId: 'n1', hostname: 'n1', platform: undefined };
  const envOf = (slot) => containerBody(assignmentOf(rig.view, task(slot)), node, []).Env;
  const [first, second] = (names.length === 0 ? ['2', '2'] : ['a,b', 'c,d']).map((value) => [
    `DOCKER_RESOURCE_GPU=${value}`,
  ]);

  rig.converge([new Scheduler()]);
  expect([envOf(1), envOf(2), task(3).placedAtMs]).toEqual([first, second, 0]);
  rig.desire(task(1), TaskState.shutdown);
  rig.converge([new Scheduler()]);
  expect(task(3).placedAtMs).toBe(0);
  rig.report(task(1), TaskState.shutdown);
  rig.converge([new Scheduler()]);
  expect(envOf(3)).toEqual(first);
});

test('a changed host option replaces the task, which hands on the only unit', () => {
  const rig = new DeciderRig();
  const deciders = [
    new ReplicatedDecider(),
    new UpdateDecider(hasRoom),
    new RestartDecider(),
    new Allocator(),
    new Scheduler(),
  ];
  const unit = resource('gpu', 1, 'a');
  const specWith = (size) => ({
    mode: { mode: { kind: 'replicated', value: { replicas: 1 } } } as const,
    task: newTaskSpec({
      container: newContainerSpec({ hostOptions: new Map([['shoal.container.shm-size', size]]) }),
      reservations: newResourceReservations({ genericResources: [resource('gpu', 1)] }),
    }),
  });
  const settle = () => {
    for (let round = 0; round < 5; round += 1) {
      rig.converge(deciders);
      for (const task of rig.tasks('web')) {
        if (task.placedAtMs > 0 && task.reportedState < task.desiredState)
          rig.report(task, task.desiredState);
      }
    }
    return rig.tasks('web').filter((task) => task.reportedState === TaskState.running);
  };
  rig.node('n1', { description: { genericResources: [unit] } });
  rig.service('web', specWith('32m'));
  expect(settle()).toMatchObject([{ genericResources: [unit] }]);
  rig.update('web', specWith('48m'));
  const running = settle();
  expect(running).toMatchObject([{ genericResources: [unit] }]);
  expect(running[0]?.revision.spec.task).toEqual(specWith('48m').task);
});
