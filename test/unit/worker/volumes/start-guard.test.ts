// Runs tasks with volumes through the task runner and the Docker executor.
import { expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { newAssignedVolume, type Assignment } from '../../../../proto/gen/dispatcher.ts';
import { TaskState, type TaskStatus } from '../../../../proto/gen/objects.ts';
import { TaskSecrets } from '../../../../worker/agent/task-secrets.ts';
import { TaskSet } from '../../../../worker/agent/task-set.ts';
import type { CopyRepair } from '../../../../worker/volumes/local-copies.ts';
import { StartGuard } from '../../../../worker/volumes/start-guard.ts';
import { assignmentOf, signal } from '../../../lib/worker/executor-world.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryFiles } from '../../../lib/fakes/memory-files.ts';
import { dbTask, incoming, live, recordOf, sealed, VolumeRig } from './volume-rig.ts';

class Rig extends VolumeRig {
  readonly statuses = new Map<string, TaskStatus>();
  readonly #tasks: TaskSet;

  constructor(repair?: CopyRepair) {
    super();
    const { executor } = this.world;
    const log = new KeptLog();
    const node = () => executor.node;
    this.#tasks = new TaskSet({
      executor,
      guard: new StartGuard({ copies: this.copies, repair, node, log }),
      secrets: new TaskSecrets(new MemoryFiles(), log, { node: node() }),
      routed: async () => undefined,
      drained: async () => undefined,
      isServed: () => true,
      activity: async () => 'idle',
      clock: this.clock,
      log,
      group: this.group,
      report: (taskId, status) => void this.statuses.set(taskId, status),
      forget: () => undefined,
    });
  }

  async assign(...assignments: readonly Assignment[]): Promise<void> {
    for (const assignment of assignments) this.#tasks.assign(assignment, undefined);
    await this.clock.advance(500);
  }

  state(taskId: string): TaskState | undefined {
    return this.statuses.get(taskId)?.state;
  }
}

const shared = [newAssignedVolume({ name: 'db', lineage: 'l', generation: 2 })];

test("creates a missing volume with the mount's labels, and records the home before the start", async () => {
  await using rig = new Rig();
  const seen: unknown[] = [];
  rig.engine.observe(() => seen.push(rig.host.record('db')));
  await rig.assign(dbTask('a'));
  expect(seen).toEqual([recordOf(live, 2)]);
  expect((await rig.world.run(rig.host.find('db', signal)))?.labels).toEqual({ owner: 'web' });
});

test.for([
  ['no record', undefined],
  ['an older home', recordOf(live, 1)],
  ['the source of a failed move', recordOf(sealed, 1)],
  ['the destination of a committed move', recordOf(incoming, 1)],
  ['another lineage', recordOf(sealed, 9, 'other')],
] as const)('starts on a copy with %s, and keeps its data', async ([, record]) => {
  await using rig = new Rig();
  rig.host.write('db', 'rows', 'kept');
  rig.host.setRecord('db', record);
  await rig.assign(dbTask('a'));
  expect(rig.state('a')).toBe(TaskState.running);
  expect(rig.host.record('db')).toEqual(recordOf(live, 2));
  expect(rig.host.files('db')?.get('rows')).toBe('kept');
});

test.for([
  ['belongs to a newer home', recordOf(live, 3)],
  ['was given up by a move', recordOf(sealed, 2)],
  ['is incomplete', recordOf(incoming, 2)],
] as const)('rejects a task whose copy %s, and disturbs no job', async ([text, record]) => {
  await using rig = new Rig();
  rig.host.setRecord('db', record);
  const job = await rig.holdDb((hold) => hold.excludeContainers());
  await rig.assign(dbTask('a'));
  expect(rig.state('a')).toBe(TaskState.rejected);
  expect(rig.statuses.get('a')?.error).toContain(`the copy of volume db on this node ${text}`);
  expect([rig.engine.containers(), rig.host.record('db'), job.state]).toEqual([
    [],
    record,
    'holds',
  ]);
});

test('keeps a per-node task off a copy that a move fills or has left incomplete', async () => {
  await using rig = new Rig();
  rig.host.setRecord('db', recordOf(sealed, 1));
  await rig.assign(dbTask('a', { volumes: [], desiredState: TaskState.ready }));
  rig.host.setRecord('db', recordOf(incoming, 2));
  await rig.assign(dbTask('a', { volumes: [] }));
  expect(rig.statuses.get('a')).toMatchObject({
    state: TaskState.rejected,
    error: expect.stringContaining('is incomplete'),
  });
  rig.host.setRecord('db', recordOf(sealed, 1));
  const job = await rig.holdDb((hold) => hold.excludeContainers());
  await rig.assign(dbTask('b', { volumes: [] }));
  expect(rig.statuses.get('b')?.message).toContain('waiting for a move');
  expect([rig.engine.callCount('start'), job.state]).toEqual([0, 'holds']);
});

test('checks a prepared task again before its start', async () => {
  await using rig = new Rig();
  await rig.assign(dbTask('a', { desiredState: TaskState.ready }));
  expect(rig.state('a')).toBe(TaskState.ready);
  rig.host.setRecord('db', recordOf(sealed, 2));
  await rig.assign(dbTask('a'));
  expect([rig.state('a'), rig.engine.callCount('start')]).toEqual([TaskState.rejected, 0]);
});

test('never touches a running container', async () => {
  await using rig = new Rig();
  await rig.assign(dbTask('a'));
  rig.host.setRecord('db', recordOf(live, 3));
  await rig.assign(dbTask('a'));
  expect([rig.state('a'), rig.engine.callCount('stop')]).toEqual([TaskState.running, 0]);
});

test('rejects a task if the record cannot be written, but waits for a lost engine', async () => {
  await using rig = new Rig();
  let error = new ShoalError('engineUnavailable', 'no engine');
  rig.host.writeRecord = () => Promise.reject(error);
  await rig.assign(dbTask('a'));
  expect(rig.state('a')).toBe(TaskState.preparing);
  error = new ShoalError('diskFull', 'no space left');
  await rig.clock.advance(1000);
  expect(rig.statuses.get('a')).toMatchObject({ state: TaskState.rejected, error: error.message });
});

test('starts without a record where the daemon cannot keep one', async () => {
  await using rig = new Rig();
  const hidden = { name: 'db', directory: '', labels: {}, isEmpty: false, isHidden: true };
  rig.host.find = rig.host.create = async () => ({ ...hidden, record: undefined });
  await rig.assign(dbTask('a'));
  rig.host.find = () => Promise.reject(new ShoalError('failedPrecondition', 'mounts a device'));
  await rig.assign(dbTask('b', { slot: 2 }));
  expect([rig.state('a'), rig.state('b')]).toEqual([TaskState.running, TaskState.running]);
  expect(rig.host.record('db')).toBeUndefined();
});

test('starts beside a backup when the record is right', async () => {
  await using rig = new Rig();
  rig.host.setRecord('db', recordOf(live, 2));
  const job = await rig.holdDb();
  await rig.assign(dbTask('a'));
  expect([rig.state('a'), job.state]).toEqual([TaskState.running, 'holds']);
});

test.for([
  ['the record is outdated', recordOf(sealed, 1), false],
  ['the job overwrites the copy', recordOf(live, 2), true],
] as const)('aborts a job and waits for its end when %s', async ([, record, excludes]) => {
  await using rig = new Rig();
  rig.host.setRecord('db', record);
  const job = await rig.holdDb(
    async (hold) => (excludes ? await hold.excludeContainers() : undefined),
    700,
  );
  await rig.assign(dbTask('a', { volumes: shared }), dbTask('b', { volumes: shared, slot: 2 }));
  expect([job.state, rig.engine.containers()]).toEqual(['aborted', []]);
  await rig.clock.advance(500);
  expect([rig.state('a'), rig.state('b')]).toEqual([TaskState.running, TaskState.running]);
});

test('lets no job take over a copy on which a container is being started', async () => {
  await using rig = new Rig();
  const start = Promise.withResolvers<void>();
  rig.engine.startContainer = () => start.promise;
  await rig.assign(dbTask('a'));
  const options = { activity: 'sealing', preempt: true };
  const seal = rig.copies.hold('db', options, signal, (hold) => hold.excludeContainers());
  await expect(rig.world.run(seal)).rejects.toThrow('a task is starting on volume db');
  start.reject(new ShoalError('engineRefused', 'the test is over'));
});

test('repairs an interrupted restore before the container is created', async () => {
  await using rig: Rig = new Rig({
    isNeeded: async () => rig.host.files('db')?.has('half') === true,
    run: async () => rig.host.replace('db', new Map([['at', `${rig.engine.containers().length}`]])),
  });
  rig.host.write('db', 'half', '');
  rig.host.setRecord('db', recordOf(live, 2));
  await rig.assign(dbTask('a'));
  expect([rig.state('a'), rig.host.files('db')]).toEqual([
    TaskState.running,
    new Map([['at', '0']]),
  ]);
});

test.for([
  ['of its service', 'service1'],
  ['of a removed service of the same name', 'service2'],
] as const)('an exclusive task waits for the last container %s', async ([, serviceId]) => {
  await using rig = new Rig();
  await rig.assign(dbTask('old'));
  await rig.assign(dbTask('new', { serviceId }));
  expect(rig.statuses.get('new')).toMatchObject({
    state: TaskState.starting,
    message: 'waiting for container web.1.old to end, because its volume is exclusive',
  });
  rig.engine.exitContainer('web.1.old', 0);
  await rig.clock.advance(1000);
  expect(rig.state('new')).toBe(TaskState.running);
});

test('of many exclusive tasks of a slot one starts, and the others hold no launch permit', async () => {
  await using rig = new Rig();
  const rivals = Array.from({ length: limits.launchTurns + 2 }, (_, index) => dbTask(`t${index}`));
  await rig.assign(...rivals);
  await rig.assign(assignmentOf('other', {}, { slot: 2, desiredState: TaskState.running }));
  expect(rig.state('other')).toBe(TaskState.running);
  await rig.clock.advance(3000);
  expect(rivals.filter(({ taskId }) => rig.state(taskId) === TaskState.running)).toHaveLength(1);
});

test('waits for a container that is not a task only before the copy first becomes the home', async () => {
  await using rig = new Rig();
  rig.host.write('/srv/pg', 'rows', 'x');
  await rig.runForeign('compose-db-1', '/srv/pg');
  const volumes = [newAssignedVolume({ name: '/srv/pg', lineage: 'l', generation: 1 })];
  await rig.assign(dbTask('a', { volumes }));
  expect(rig.statuses.get('a')?.message).toContain('waiting for container compose-db-1 to stop');
  rig.engine.exitContainer('compose-db-1', 0);
  await rig.clock.advance(1000);
  await rig.runForeign('log-reader', '/srv/pg');
  await rig.assign(dbTask('b', { volumes }));
  expect([rig.state('a'), rig.state('b')]).toEqual([TaskState.running, TaskState.running]);
});

test('tasks overlap in other slots and on a shared volume', async () => {
  await using rig = new Rig();
  await rig.assign(dbTask('a', { slot: 11 }));
  await rig.assign(dbTask('b'));
  await rig.assign(dbTask('c', { volumes: shared }));
  expect(rig.engine.containers().map(({ status }) => status)).toEqual(Array(3).fill('running'));
});

test('rejects a task whose volume maps a host path only if an operator has chosen the volume', async () => {
  await using rig = new Rig();
  rig.host.devices = ['web-1'];
  const operatorVolumes = ['{{.Service.Name}}-{{.Task.Slot}}'];
  await rig.assign({ ...dbTask('a'), operatorVolumes });
  expect(rig.statuses.get('a')).toMatchObject({
    state: TaskState.rejected,
    error: expect.stringContaining('volume web-1 maps a host path on this node'),
  });
  await rig.assign({ ...dbTask('b'), operatorVolumes: ['db'] });
  expect(rig.state('b')).toBe(TaskState.running);
});

test.for([
  ['a missing volume', 'db', undefined],
  ['a volume that was created again', 'db', new Map([['fresh', '']])],
  ['a missing host path', '/srv/db', undefined],
  ['an empty mount point', '/srv/db', new Map()],
] as const)('waits at %s that had data, until the user gives that up', async ([, name, files]) => {
  await using rig = new Rig();
  if (files !== undefined) rig.host.replace(name, files);
  const home = newAssignedVolume({ name, lineage: 'l', generation: 2, hadData: true });
  await rig.assign(dbTask('a', { volumes: [home] }));
  expect(rig.statuses.get('a')?.message).toContain(`the data of ${name} has vanished`);
  expect([rig.engine.containers(), rig.host.record(name)]).toEqual([[], undefined]);
  await rig.assign(dbTask('a', { volumes: [{ ...home, generation: 3, hadData: false }] }));
  await rig.clock.advance(5000);
  expect(rig.state('a')).toBe(TaskState.running);
});

test.for([
  ['p1', undefined, 'waiting for this node to mount volume db'],
  ['p1', 'p0', 'waiting for this node to mount volume db'],
  ['', 'p1', 'the task expects a plain volume'],
])('a task of the pair "%s" waits while the volume leads to %s', async ([wanted, found, text]) => {
  await using rig = new Rig();
  let pairId = found;
  rig.host.write('db', 'rows', 'kept');
  const find = rig.host.find.bind(rig.host);
  rig.host.find = async (...args) => ({ ...(await find(...args)), pairId });
  await rig.assign(dbTask('a', { volumes: [{ ...shared[0], pairId: wanted }] }));
  expect(rig.statuses.get('a')?.message).toContain(text);
  expect([rig.engine.containers(), rig.host.record('db')]).toEqual([[], undefined]);
  pairId = wanted || undefined;
  await rig.clock.advance(1000);
  expect(rig.state('a')).toBe(TaskState.running);
});

test('a task that keeps its container waits while the engine cannot look up its volume', async () => {
  await using rig = new Rig();
  rig.host.find = () => Promise.reject(new ShoalError('engineRefused', 'database not open'));
  const guard = new StartGuard({ copies: rig.copies, node: () => rig.world.executor.node });
  const launch = guard.launch({ ...dbTask('a'), inPlace: {} }, 'start', undefined, signal);
  expect(await rig.world.run(launch)).toMatchObject({ kind: 'wait', mayPass: true });
});
