// Shows that the scheduler remembers task failures after the reaper has deleted their rows, and for
// how long.
import { expect, test } from 'vitest';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { ReaperDecider } from '../../../../manager/orchestrator/reaper/reaper.ts';
import { ReplicatedDecider } from '../../../../manager/orchestrator/replicated/replicated.ts';
import { RestartDecider } from '../../../../manager/orchestrator/restart/restart.ts';
import { RecentFailures } from '../../../../manager/scheduler/recent-failures.ts';
import { Scheduler } from '../../../../manager/scheduler/scheduler.ts';
import { buildIndex } from '../../../../manager/store/decider.ts';
import type { TaskRow } from '../../../../manager/store/rows.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

test('a replica leaves a node after five failures though its slot keeps fewer rows', () => {
  const rig = new DeciderRig();
  rig.node('n1');
  rig.node('n2');
  rig.service('web', parseServiceSpec(new Map()));
  const scheduler = new Scheduler();
  buildIndex(scheduler.derivedIndex, rig.view);
  const watcher = rig.fixture.store.watch(undefined, () => undefined);
  const nodes: string[] = [];
  for (let attempt = 0; attempt < 6; attempt += 1) {
    rig.converge([new ReplicatedDecider(), new RestartDecider(), new Allocator()]);
    rig.converge([new ReaperDecider()]);
    const take = watcher.take();
    if (take.kind === 'events')
      for (const event of take.events) scheduler.derivedIndex.follow(event);
    rig.apply(rig.ask(scheduler, 'service/web').sets);
    const task = rig.tasks('web').at(-1);
    if (task === undefined) throw new Error('the slot is empty');
    nodes.push(task.nodeId);
    rig.advance(60_000);
    rig.converge([new RestartDecider()]);
    rig.report(task, TaskState.failed);
  }
  expect(nodes).toEqual(['n1', 'n1', 'n1', 'n1', 'n1', 'n2']);
  expect(rig.tasks('web').length).toBeLessThanOrEqual(5);
});

/** Lets the nodes of three zones run or reject the tasks of `web`, and gives the nodes that were tried in each round. */
function attempts(words: Record<string, string>, good: string, rounds: number): string[] {
  const rig = new DeciderRig();
  for (const id of ['n1', 'n2', 'n3']) rig.node(id, { spec: { labels: new Map([['zone', id]]) } });
  rig.service('web', parseServiceSpec(new Map(Object.entries(words))));
  return Array.from({ length: rounds }, () => {
    rig.converge([new ReplicatedDecider(), new RestartDecider(), new Allocator(), new Scheduler()]);
    const live = rig.tasks('web').filter(isLive);
    for (const task of live) {
      rig.advance(1);
      rig.report(task, task.nodeId === good ? TaskState.running : TaskState.rejected);
    }
    rig.advance(60_000);
    return live
      .map(({ nodeId }) => nodeId)
      .toSorted()
      .join(' ');
  });
}

test.each(['', 'node.labels.zone'])(
  'one rejection sends a task elsewhere (spread "%s")',
  (spread) => {
    expect(attempts({ spread }, 'n3', 3)).toEqual(['n1', 'n2', 'n3']);
    expect(attempts({ spread, replicas: '3' }, 'n3', 2)).toEqual(['n1 n2 n3', 'n3 n3 n3']);
  },
);

test('a node that rejected a task is tried again when no other can run it', () => {
  expect(attempts({ replicas: '3', max: '1' }, 'n3', 2)).toEqual(['n1 n2 n3', 'n1 n2 n3']);
  expect(attempts({}, '', 5)).toEqual(['n1', 'n2', 'n3', 'n1', 'n2']);
});

test('tasks that every node rejects stay spread', () => {
  expect(new Set(attempts({ replicas: '3' }, '', 8))).toEqual(new Set(['n1 n2 n3']));
});

test('a container that the engine cannot start counts as a rejection, for five minutes', () => {
  const failures = failuresOf(
    failedTasks(1, 1000).map((task) => ({ ...task, message: 'starting' })),
  );
  expect(failures.nodesOf(web, 301_000).size).toBe(1);
  expect(failures.nodesOf(web, 301_001).size).toBe(0);
});

/** Creates `count` tasks of `web` that failed on node n1 at `atMs`. */
function failedTasks(count: number, atMs: number, version = 1): readonly TaskRow[] {
  return Array.from({ length: count }, (_, index) => {
    const id = `${version}/${atMs}/${index}`;
    const where = { serviceId: 'web', nodeId: 'n1', slot: 1 };
    const status = { reportedState: TaskState.failed, appliedAtMs: atMs };
    return { id, ...where, ...status, revision: { version } } as unknown as TaskRow;
  });
}

function failuresOf(tasks: readonly TaskRow[]): RecentFailures {
  const failures = new RecentFailures();
  for (const task of tasks) failures.add(task);
  return failures;
}

const web = { id: 'web', specVersion: 1 };

test('a task counts once, however often it is told of', () => {
  const four = failedTasks(4, 1000);
  expect(failuresOf([...four, ...four]).nodesOf(web, 1000).size).toBe(0);
  expect([...failuresOf(failedTasks(5, 1000)).nodesOf(web, 1000)]).toEqual([
    ['n1', { failures: 5, failedAtMs: 1000 }],
  ]);
});

test('a newer spec begins anew, and older tasks do not count for it', () => {
  const failures = failuresOf([...failedTasks(4, 1000, 2), ...failedTasks(5, 2000, 1)]);
  expect(failures.nodesOf(web, 2000).size).toBe(0);
  expect(failures.nodesOf({ ...web, specVersion: 2 }, 2000).size).toBe(0);
});

test('nothing is kept of a node or a service that is gone', () => {
  for (const id of ['n1', 'web']) {
    const failures = failuresOf(failedTasks(5, 1000));
    failures.forget(id);
    expect(failures.nodesOf(web, 1000).size).toBe(0);
  }
});

test('rows of old failures that are read in any order do not count', () => {
  const old = failedTasks(5, 1000);
  const fresh = failedTasks(4, 1_000_000);
  expect(failuresOf([...old, ...fresh]).nodesOf(web, 1_000_000).size).toBe(0);
  expect(failuresOf([...fresh, ...old]).nodesOf(web, 1_000_000).size).toBe(0);
});
