// A good version is not rolled back for being slow, or for the fault of a machine.
import { expect, test } from 'vitest';
import { readinessChecksOf } from '../../../../manager/agents/dispatcher/readiness.ts';
import { releaseFindings } from '../../../../manager/reports/problems/releases.ts';
import { Impairment, newTaskStatus, Table, TaskState } from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { extensionFor } from '../../../../manager/stacks/release/rules/extensions.ts';
import { partsOf } from '../../../../manager/stacks/rules/stack.ts';

const worker = (tag) => ({
  image: `worker:${tag}`,
  stop_grace_period: '2h',
  deploy: { update_config: { order: 'stop-first' } },
});
const newest = ({ view }) => [...view.tasks()].toSorted((a, b) => b.rowVersion - a.rowVersion)[0];

function report(rig, { id }, status) {
  rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value: newTaskStatus(status) })] });
}

/** Starts the second release on nodes that report nothing. */
async function silent(first, second, more) {
  const rig = new ReleasesRig();
  await rig.deploy(first);
  rig.playsNodes = false;
  const { Warnings } = await rig.plan(second, more);
  const started = await rig.start(second, more);
  rig.run();
  return { rig, started, Warnings };
}

test('a grace period does not count, also for a new leader', async () => {
  const { rig, started } = await silent({ worker: worker(1) }, { worker: worker(2) });
  rig.run(720_000);
  expect((await rig.status(2)).Services[0].Message).toContain('its old task to stop');
  rig.playsNodes = true;
  rig.newLeader();
  expect((await rig.finish(started)).State).toBe('succeeded');
});

test('nor does that of a container whose service was stopped', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ worker: worker(1) });
  rig.playsNodes = false;
  const Waves = [[rig.named('worker').id]];
  await rig.api.stacks.command(rig.caller, 'shop', { Verb: 'stop', Waves });
  rig.run();
  const task = rig.view.tasksOfService(Waves[0][0])[0];
  report(rig, task, { state: TaskState.running, error: 'stopped on request', errorCode: 'reboot' });
  const started = await rig.start({ worker: worker(1) });
  rig.run(720_000);
  expect((await rig.status(2)).State).toBe('running');
  report(rig, task, { state: TaskState.running });
  rig.playsNodes = true;
  expect((await rig.finish(started)).State).toBe('succeeded');
});

test('the grace period of one service does not prolong the failure of another', async () => {
  const { rig } = await silent(
    { worker: worker(1), web: {} },
    { worker: worker(2), web: { image: 'web:2' } },
  );
  rig.run(605_000);
  expect((await rig.status(2)).Failure).toMatchObject({ Service: 'web', TimedOut: true });
});

test('an updated service may restart late in the grace period of another', async () => {
  const { rig, started } = await silent(
    { worker: worker(1), web: {} },
    { worker: worker(2), web: { image: 'web:2' } },
  );
  const [old, fresh] = rig.view
    .tasksOfService(rig.named('web').id)
    .toSorted((a, b) => a.revision.version - b.revision.version);
  report(rig, fresh, { state: TaskState.running });
  rig.run(10_000);
  report(rig, old, { state: TaskState.shutdown });
  rig.run(700_000);
  report(rig, fresh, { state: TaskState.failed, exitCode: 137 });
  rig.run(1000);
  rig.playsNodes = true;
  expect((await rig.finish(started)).State).toBe('succeeded');
});

test('the stop of a task that the release has started does not move its deadline', async () => {
  const { rig } = await silent({ web: {} }, { web: {}, worker: worker(1) });
  const { id } = rig.named('worker');
  const [first] = rig.view.tasksOfService(id);
  const stack = rig.view.rows(Table.stacks)[0];
  const release = stack.releases.history.at(-1);
  const part = partsOf(rig.view, release).find(({ spec }) => spec.name === 'worker');
  const extension = (ageMs) => {
    const stopping = {
      ...first,
      desiredState: TaskState.shutdown,
      reportedState: TaskState.running,
      createdAtMs: part.updatedAtMs - ageMs,
    };
    const view = new Proxy(rig.view, {
      get: (real, key) =>
        key === 'tasksOfService' ? () => [first, stopping] : (real[key].bind?.(real) ?? real[key]),
    });
    return extensionFor({ view, stack, release, nowMs: part.updatedAtMs + 60_000 }, part);
  };
  expect(extension(1000)).toBeDefined();
  expect(extension(-1000)).toBeUndefined();
});

test('a rollback does not start a service that was stopped during the release', async () => {
  const more = { options: { TimeoutSeconds: 90 } };
  const { rig } = await silent(
    { web: { image: 'web:1' }, worker: worker(1) },
    { web: { image: 'web:2' }, worker: worker(2) },
    more,
  );
  await rig.api.stacks.command(rig.caller, 'shop', {
    Verb: 'stop',
    Waves: [[rig.named('web').id]],
  });
  rig.run(91_000);
  const { task, labels } = rig.named('web').current.spec;
  expect([task.container.image.split('@')[0], labels.get('shoal.stopped')]).toEqual([
    'web:1',
    'true',
  ]);
});

test('a release names the stop of a service that it has not written yet', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web: { image: 'web:1' } });
  const started = await rig.start({ web: { image: 'web:2' } });
  await rig.api.stacks.command(rig.caller, 'shop', {
    Verb: 'stop',
    Waves: [[rig.named('web').id]],
  });
  rig.run();
  expect((await rig.status(started.Release)).Failure.Cause).toContain('stopped by a command');
});

test('an explicit timeout holds, and the plan warns', async () => {
  const more = { options: { TimeoutSeconds: 90 } };
  const { rig, Warnings } = await silent({ worker: worker(1) }, { worker: worker(2) }, more);
  expect(Warnings).toMatchObject([{ Message: expect.stringContaining('7200 s to stop') }]);
  rig.run(91_000);
  expect((await rig.status(2)).Failure.TimedOut).toBe(true);
});

test("a task's own pull does not count while it advances", async () => {
  const { rig, started } = await silent({ web: {} }, { web: {}, added: {} });
  for (let minute = 0; minute < 12; minute += 1) {
    report(rig, newest(rig), { state: TaskState.preparing, message: `${minute} MB` });
    rig.run(60_000);
  }
  rig.playsNodes = true;
  expect((await rig.finish(started)).State).toBe('succeeded');
});

test('a copy of files that stands still fails the release, which names it', async () => {
  const { rig } = await silent({ web: {} }, { web: {}, added: {} });
  const message = 'copying ./src: 120 of 20000 files';
  report(rig, newest(rig), { state: TaskState.preparing, message });
  rig.run(601_000);
  expect((await rig.status(2)).Failure.Cause).toBe(
    `added is not ready after 600 s: 0 of 1 task running; ${message}`,
  );
});

test('only a task with a volume may listen elsewhere until the deadline', async () => {
  const rig = Object.assign(new ReleasesRig(), { imageVolumes: { 'git:1': ['/data'] } });
  await rig.deploy({ git: {}, web: {} });
  const checks = ['git', 'web'].map((name) =>
    readinessChecksOf(rig.view, rig.view.tasksOfService(rig.named(name).id)[0]),
  );
  expect(checks).toMatchObject([{ sharesPorts: true }, { sharesPorts: false }]);
});

test('a successor that exits beside its predecessor leaves it alone', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ bot: {} });
  const started = await rig.start({ bot: { image: 'bot:2' } });
  rig.run(2000);
  report(rig, newest(rig), {
    state: TaskState.failed,
    exitCode: 9,
    error: 'task: non-zero exit (9)',
  });
  expect((await rig.finish(started)).Failure.Cause).toContain('order: stop-first');
  expect([rig.started, rig.running()]).toEqual([['bot bot:1', 'bot bot:2'], ['bot bot:1']]);
});

test('a global service is released without a stalled node, which follows later', async () => {
  const rig = new ReleasesRig();
  const deploy = { mode: 'global' };
  await rig.deploy({ agent: { deploy } });
  rig.nodeDescription('n2', { impairment: Impairment.diskStalled });
  expect((await rig.deploy({ agent: { deploy, image: 'agent:2' } })).State).toBe('succeeded');
  expect(rig.running()).toEqual(['agent agent:1', 'agent agent:2']);
  rig.nodeDescription('n2', { impairment: Impairment.unimpaired });
  rig.run(10_000);
  expect(rig.running()).toEqual(['agent agent:2', 'agent agent:2']);
});

test('a new task whose engine hangs while it starts is replaced on another node', async () => {
  const { rig, started } = await silent({ web: {} }, { web: { image: 'web:2' } });
  report(rig, newest(rig), { state: TaskState.starting });
  rig.nodeDescription(newest(rig).nodeId, { impairment: Impairment.engineStalled });
  rig.playsNodes = true;
  expect((await rig.finish(started)).State).toBe('succeeded');
});

test('deploying the reverted project ends the report of a failed release', async () => {
  const rig = new ReleasesRig();
  const problems = () => releaseFindings({ view: rig.view, nowMs: rig.fixture.wallMs });
  await rig.deploy({ db: {}, web: {} });
  await rig.deploy({ db: {}, web: { image: 'web:crash' } });
  await rig.deploy({ db: {} });
  expect(problems()).toHaveLength(1);
  expect((await rig.deploy({ db: {}, web: {} })).Plan.Unchanged).toBe(true);
  expect(problems()).toEqual([]);
});
