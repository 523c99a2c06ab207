// Tests when a task's status carries the output of its health check.
import { afterEach, beforeEach, expect, test } from 'vitest';
import { healthNote } from '../../../../common/pure/docker/health-note.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { newAssignment } from '../../../../proto/gen/dispatcher.ts';
import { TaskState, type TaskStatus } from '../../../../proto/gen/objects.ts';
import { reportOf } from '../../../../worker/agent/task-reports.ts';
import { TaskSecrets } from '../../../../worker/agent/task-secrets.ts';
import { TaskSet } from '../../../../worker/agent/task-set.ts';
import { FakeExecutor } from '../../../lib/fakes/fake-executor.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryFiles } from '../../../lib/fakes/memory-files.ts';
import { OpenConnections } from '../../../lib/fakes/open-connections.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

let clock: VirtualClock;
let executor: FakeExecutor;
let group: TaskGroup;
let tasks: TaskSet;
let reports: TaskStatus[];

beforeEach(() => {
  [clock, executor, group, reports] = [new VirtualClock(), new FakeExecutor(), new TaskGroup(), []];
  const log = new KeptLog();
  const connections = new OpenConnections();
  tasks = new TaskSet({
    executor,
    secrets: new TaskSecrets(new MemoryFiles(), log, { node: { nodeId: 'n1', hostname: 'host' } }),
    drained: (taskId, signal) => connections.drained(taskId, signal),
    isServed: () => true,
    activity: () => connections.inspect(),
    clock,
    log,
    group,
    report: (_taskId, status) => reports.push(reportOf('a', status).status),
    forget: () => undefined,
  });
  group.spawn('events', async (signal) => {
    for await (const event of executor.events(signal)) tasks.handle(event);
  });
});

afterEach(async () => {
  await group[Symbol.asyncDispose]();
});

async function assign(desiredState: TaskState): Promise<void> {
  tasks.assign(newAssignment({ taskId: 'a', desiredState, waitsForHealth: true }), undefined);
  await clock.settle();
}

test("a failed task keeps the output of the check that failed it, and swarm mode's error", async () => {
  await assign(TaskState.running);
  const release = executor.hold('stop');
  executor.change('a', { health: 'unhealthy', failedCheck: healthNote(1, 'refused') });
  await clock.settle();
  executor.change('a', { failedCheck: healthNote(137, 'killed by the stop') });
  release();
  await clock.settle();
  expect(reports.at(-1)).toMatchObject({
    error: 'task: non-zero exit (143): dockerexec: unhealthy container',
    message: 'started; health check output (exit code 1): refused',
  });
});

test.each([
  ['healthy', 'started'],
  ['stopped', 'shutdown; health check output (exit code 1): try 300'],
])('a starting task reports its checks ever more rarely, until it is %s', async (end, last) => {
  executor.startHealth = 'starting';
  await assign(TaskState.running);
  reports.length = 0;
  for (let second = 1; second <= 300; second++) {
    // `put` emits no event, like a failed check.
    const failedCheck = healthNote(1, `try ${second}`);
    executor.put('a', {
      state: 'running',
      health: second < 4 ? 'starting' : 'unhealthy',
      failedCheck,
    });
    await clock.advance(1000);
  }
  expect(reports.map(({ state, error, message }) => [state, error, message])).toEqual(
    [2, 12, 32, 72, 152].map((second) => [
      TaskState.starting,
      '',
      `starting; health check output (exit code 1): try ${second}`,
    ]),
  );
  if (end === 'healthy') executor.change('a', { health: 'healthy', failedCheck: undefined });
  else await assign(TaskState.shutdown);
  await clock.settle();
  expect(reports.at(-1)?.message).toBe(last);
});
