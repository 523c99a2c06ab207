import { expect, onTestFinished, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { LeaderWriter } from '../../../../manager/leader/leader-writer.ts';
import { latestRelease, putRelease } from '../../../../manager/releases/stack.ts';
import { releaseFindings } from '../../../../manager/reports/problems/releases.ts';
import { withDataRollbacks } from '../../../../manager/volumes/backup/rollback-runner.ts';
import { putHome } from '../../../../manager/volumes/rules/changes.ts';
import { VolumeKeeper } from '../../../../manager/volumes/volume-keeper.ts';
import { decodeBackupJob } from '../../../../proto/gen/backups.ts';
import {
  CheckpointState,
  newCheckpoint,
  newCheckpointVolume,
  newCheckpointCopy,
  newOmittedData,
  newVolumeInventory,
  NodeState,
  Table,
  VolumeOperationKind,
  newTaskStatus,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { StacksRig } from '../../../lib/stacks-rig.ts';
import { isUp } from '../../../../manager/store/task-state.ts';
import { renderReleases } from '../../../../cli/commands/stack/render/stacks.ts';
import { runSteps } from '../../../../common/pure/steps.ts';
import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { missedJobFindings } from '../../../../manager/reports/problems/missed-jobs.ts';

const on = (node, source) => ({
  volumes: [{ type: 'volume', source, target: '/data' }],
  deploy: { placement: { constraints: [`node.id==${node}`] } },
});
const project = (version) => ({
  db: on('n1', 'data'),
  files: on('n2', 'uploads'),
  web: {
    restart: 'always',
    image: `web:${version}`,
    depends_on: { db: { condition: 'service_started' } },
  },
  ...(version === 2 && { added: {} }),
});
const more = { volumes: { data: { name: 'shop_data' }, uploads: { name: 'shop_uploads' } } };
const first = ['db db:1', 'files files:1', 'web web:1'];
const second = ['added added:1', 'db db:1', 'files files:1', 'web web:2'];
const ignore = () => undefined;

/** Adds the leader's volume operations, and nodes that record their jobs. */
class Rig extends ReleasesRig {
  readonly jobs = [];
  /** The code with which a job, such as `swap shop_data`, fails. */
  faults = {};
  readonly #clock = new VirtualClock();
  readonly #listeners = new Set();
  #term = new AbortController();

  static async after(...versions) {
    const rig = new Rig();
    await rig.deploy(project(1), more);
    for (const version of versions) {
      await rig.deploy(project(version), more);
      rig.checkpoint();
    }
    rig.started.length = 0;
    rig.lead();
    onTestFinished(() => rig.#term.abort());
    return rig;
  }

  checkpoint(fields = {}) {
    const stack = this.view.row(Table.stacks, 'shop');
    const release = latestRelease(stack);
    const checkpoint = newCheckpoint({
      id: `c${release.number}`,
      state: CheckpointState.checkpointKept,
      release: 1,
      createdAtMs: release.startedAtMs,
      volumes: this.view
        .rows(Table.volumes)
        .map(({ id, home }) => newCheckpointVolume({ ...home, name: id })),
      ...fields,
    });
    this.fixture.change({ ops: [putRelease(stack, { ...release, checkpoint })] });
  }

  lead() {
    this.#term.abort();
    this.#term = new AbortController();
    this.newLeader();
    const parts = {
      proposer: this.proposer,
      newSetId: this.proposer.newSetId,
      clock: this.#clock,
      log: { at: ignore },
      streams: { openStream: async ({ request }) => this.#serve(decodeBackupJob(request).job) },
      subscribe: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    };
    const runner = withDataRollbacks(parts, new LeaderWriter(parts, 0, 'volumes'));
    const runners = new Map([[VolumeOperationKind.operationRestore, runner]]);
    new VolumeKeeper({ ...parts, runners }, 0).run(this.#term.signal).catch(ignore);
  }

  #serve({ kind, value }) {
    const code = this.faults[`${kind} ${value.name}`];
    if (code) throw new ShoalError(code, code);
    this.jobs.push({ kind, ...value, running: this.running(), started: [...this.started] });
    return { read: async () => undefined, end: ignore, close: ignore, [Symbol.dispose]: ignore };
  }

  back(request = {}) {
    return this.api.stacks.rollBack(this.caller, 'shop', {
      Data: true,
      Answers: ['data/2', 'data/3'],
      ...request,
    });
  }

  async planned(request = {}) {
    return (await this.back({ ...request, PlanOnly: true })).Plan;
  }

  /** Runs the cluster for 40 s, and returns the state of the latest release. */
  async work(each = ignore) {
    for (let round = 0; round < 40; round += 1) {
      this.run(1000);
      each();
      for (const listener of this.#listeners) listener([{ table: Table.volumes }]);
      await this.#clock.advance(1000);
    }
    return (await this.api.stacks.get(this.caller.context, 'shop')).Release;
  }
}

test.for([false, true])(
  'all volumes are staged, then all tasks stop, and only the earlier code starts (new leaders: %s)',
  async (losesLeaders) => {
    const rig = await Rig.after(2);
    await rig.back();
    expect(await rig.work(() => losesLeaders && rig.lead())).toMatchObject({
      State: 'succeeded',
      DataBefore: 2,
    });
    const [stage, swap] = [
      { kind: 'stage', checkpointId: 'c2', running: second },
      { running: [], started: [] },
    ];
    expect(rig.jobs.slice(0, 2)).toMatchObject([stage, stage]);
    expect(rig.jobs.filter(({ kind }) => kind === 'swap')).toMatchObject([swap, swap]);
    expect([rig.started.map(String).toSorted(), rig.running()]).toEqual([first, first]);
    expect(rig.view.rows(Table.volumes).map(({ home }) => home.nodeId)).toEqual(['n1', 'n2']);
  },
);

test('an undo brings back the replaced data with its code, which a plain rollback asks about', async () => {
  const rig = await Rig.after(2);
  await expect(rig.back({ Undo: true })).rejects.toThrow('no data rollback that can be undone');
  await rig.back();
  await rig.work();
  expect((await rig.planned({ Data: false })).Questions).toMatchObject([{ ID: 'older-data' }]);
  await expect(rig.back()).rejects.toThrow('Release 3 has already rolled the data back');
  await rig.back({ Undo: true });
  expect(await rig.work()).toMatchObject({ State: 'succeeded', RollbackTo: 2 });
  expect(rig.jobs.at(-1)).toMatchObject({ kind: 'swap', replacedId: rig.jobs[0].keepAs });
  expect(rig.running()).toEqual(second);
});

test('after repeated failures, status names the command, which returns to before the first', async () => {
  const rig = await Rig.after('crash', 'crash');
  expect(releaseFindings(rig)[0].remedy).toContain('"shoal stack rollback shop --data"');
  expect((await rig.planned()).Data.Before).toBe(2);
  expect((await rig.planned({ Before: 3 })).Data.Before).toBe(3);
  await expect(rig.back({ Before: 1 })).rejects.toThrow('no such checkpoint');
});

test('a service may exit while its database starts', async () => {
  const rig = await Rig.after(2);
  await rig.back();
  rig.onReport = () => {
    const task = rig.view.tasksOfService(rig.named('web').id).find(isUp);
    if (task === undefined) return;
    rig.onReport = ignore;
    const value = newTaskStatus({ state: TaskState.failed, exitCode: 1 });
    rig.fixture.change({ ops: [putValue(task.id, { kind: 'taskStatus', value })] });
  };
  expect([(await rig.work()).State, rig.started.length]).toEqual(['succeeded', 4]);
});

test('a full disk stops nothing, the other staged copy goes, and the checkpoint stays', async () => {
  const rig = await Rig.after(2);
  rig.faults = { 'stage shop_uploads': 'diskFull' };
  await rig.back();
  expect((await rig.work()).Failure.Cause).toMatch(/^nothing was changed.*n2.*diskFull/);
  expect([rig.started, rig.running()]).toEqual([[], second]);
  expect(rig.jobs.map(({ kind }) => kind)).toEqual(['stage', 'discard', 'discard']);
  const checkpoints = [newCheckpointCopy({ id: 'c2', name: 'shop_data', isDiskLow: true })];
  rig.nodeDescription('n1', { volumes: newVolumeInventory({ checkpoints }) });
  rig.run();
  expect((await rig.planned()).Data.Before).toBe(2);
});

test('a swap waits for its node, and can be neither stopped nor removed', async () => {
  const rig = await Rig.after(2);
  rig.faults = { 'swap shop_uploads': 'unavailable' };
  await rig.back({ TimeoutSeconds: 30 });
  expect([(await rig.work()).State, rig.running()]).toEqual(['running', []]);
  expect(
    releaseFindings({ view: rig.view, nowMs: rig.fixture.wallMs + 10_000 })[0].cause,
  ).toContain('swapping');
  await expect(rig.back({ Data: false })).rejects.toThrow('is swapping');
  await expect(rig.api.stacks.remove(rig.caller, 'shop', false)).rejects.toThrow('is swapping');
  rig.faults = {};
  rig.lead();
  expect([(await rig.work()).State, rig.running()]).toEqual(['succeeded', first]);
});

test.for([
  ['a repetition', (rig) => rig.back(), first],
  [
    'a consent',
    (rig) => rig.start(project(2), { ...more, options: { Answers: ['mixed-data'] } }),
    second,
  ],
])('after half a swap, nothing starts until %s', async ([, repair, running]) => {
  const rig = await Rig.after(2);
  rig.faults = { 'swap shop_uploads': 'storageFailed' };
  await rig.back();
  expect([(await rig.work()).State, rig.started]).toEqual(['failed', []]);
  expect(releaseFindings(rig)[0].cause).toContain('stays stopped');
  expect(releaseFindings(rig)[0].remedy).toContain('--data --before 2"');
  const start = { Verb: 'start', Waves: [[rig.named('web').id]] };
  await expect(rig.api.stacks.command(rig.caller, 'shop', start)).rejects.toThrow('stays stopped');
  rig.advance(8 * 86_400_000);
  rig.run();
  expect(JSON.stringify((await rig.planned()).Warnings)).toContain('--undo will not work');
  await expect(rig.start(project(2), more)).rejects.toThrow('only some of shop_data');
  rig.faults = {};
  await repair(rig);
  expect([(await rig.work()).State, rig.running()]).toEqual(['succeeded', running]);
});

test('the plan names left-out data, a moved volume and a node that is down', async () => {
  const rig = await Rig.after(2);
  rig.checkpoint({ omitted: [newOmittedData({ name: '/srv/media' })] });
  await expect(rig.back()).rejects.toThrow('/srv/media is not in the checkpoint');
  const home = { ...rig.view.row(Table.volumes, 'shop_data').home, nodeId: 'n2' };
  const value = { ...rig.view.node('n2').status, state: NodeState.nodeDown };
  rig.fixture.change({
    ops: [putHome('shop_data', home), putValue('n2', { kind: 'nodeStatus', value })],
  });
  await expect(rig.back()).rejects.toThrow(
    /which has shop_uploads, is down[^]*shop_data has moved/,
  );
});

test.for([
  ['operator', { Data: true }, 403],
  ['admin', { Undo: true }, 400],
  ['admin', { Data: true, Undo: true, Before: 2 }, 400],
])('an %s who sends %j gets %i', async ([role, body, status]) => {
  const answer = await new StacksRig().ask('POST', '/shoal/stacks/shop/rollback', { role, body });
  expect(answer.status).toBe(status);
});

test('after its swap, only a stuck rollback can be stopped, and its repetition can be undone', async () => {
  const rig = await Rig.after(2);
  await rig.back();
  await rig.work(() => (rig.playsNodes = !rig.view.row(Table.stacks, 'shop').releases.hold));
  await expect(rig.back({ Data: false })).rejects.toThrow('is starting the services');
  await expect(rig.start(project(2), more)).rejects.toThrow(/without progress$/);
  rig.run(120_000);
  expect((await rig.back({ Data: false })).Plan).toMatchObject({
    Data: { Before: 2 },
    Warnings: [{ Message: expect.stringContaining('stay STOPPED') }],
  });
  expect(releaseFindings(rig)[0].remedy).toContain('"shoal stack rollback shop --data --undo"');
  rig.playsNodes = true;
  await rig.back();
  expect((await rig.work()).DataUndoable).toBe(true);
  await rig.back({ Undo: true });
  await rig.work();
  expect([rig.jobs.at(-1).replacedId, rig.running()]).toEqual([rig.jobs[0].keepAs, second]);
});

test.for([
  [3, 'Release 3 has succeeded'],
  ['crash', 'release 3 has no checkpoint'],
])('an older checkpoint is no silent default after version %s', async ([version, text]) => {
  const rig = await Rig.after(2);
  await rig.deploy(project(version), { ...more, options: { Checkpoint: 'off' } });
  expect((await rig.planned()).Questions[1]).toEqual({
    ID: 'older-checkpoint',
    Consent: 'explicit',
    Text: expect.stringContaining(text),
  });
  expect((await rig.planned({ Before: 2 })).Questions).toHaveLength(1);
  await expect(rig.back({ To: 2 })).rejects.toThrow('pass --before 2');
});

test('half an undo is repeated under the same ids, as status advises', async () => {
  const rig = await Rig.after(2);
  await rig.back();
  await rig.work();
  rig.faults = { 'swap shop_uploads': 'storageFailed' };
  await rig.back({ Undo: true });
  await rig.work();
  const { keepAs, replacedId } = rig.jobs.at(-1);
  expect(releaseFindings(rig)[0].remedy).toContain('run "shoal stack rollback shop --data --undo"');
  rig.faults = {};
  await rig.back({ Undo: true });
  const release = await rig.work();
  expect([release.DataUndoable, rig.running()]).toEqual([true, second]);
  expect(rig.jobs.at(-1)).toMatchObject({ kind: 'swap', keepAs, replacedId });
  expect(renderReleases([release], { nowMs: 0 })).toContain('data to before 3; ');
});

const migrating = (tag) => ({
  ...project(1),
  migrate: { image: `migrate:${tag}` },
  app: { depends_on: { migrate: { condition: 'service_completed_successfully' } } },
});

test('a migration is missed while its version is back without its data, and a deploy repeats it', async () => {
  const rig = await Rig.after();
  await rig.deploy(migrating(1), more);
  const createdAtMs = rig.fixture.wallMs;
  rig.run(1000);
  await rig.deploy(migrating(2), more);
  rig.checkpoint({ release: 2, createdAtMs });
  await rig.back();
  await rig.work();
  expect(missedJobFindings(rig)).toEqual([]);
  for (const found of [[{ kind: 'job-undone' }], [], [{ kind: 'job-undone' }]]) {
    await rig.back({ Data: false, Answers: ['older-data'] });
    await rig.work();
    expect(missedJobFindings(rig)).toMatchObject(found);
  }
  rig.started.length = 0;
  await rig.deploy(migrating(2), more);
  expect([rig.started.map(String), missedJobFindings(rig)]).toEqual([['migrate migrate:2'], []]);
});

test.for([
  ['it refuses BGSAVE', ['it refuses BGSAVE']],
  [undefined, ['its node did not ask it to save']],
  ['', []],
])('the plan and the release say what a copy of Redis lacks: %j', async ([unsaved, reasons]) => {
  const rig = await Rig.after();
  await rig.deploy({ ...project(2), db: { ...on('n1', 'data'), image: 'redis:7' } }, more);
  const { home } = rig.view.row(Table.volumes, 'shop_data');
  rig.checkpoint({ volumes: [newCheckpointVolume({ ...home, name: 'shop_data', unsaved })] });
  const { Unsaved = [] } = await rig.status(2);
  expect(Unsaved).toEqual(reasons.map((one) => expect.stringContaining(one)));
  const warnings = (await rig.planned()).Warnings.map(({ Message }) => Message);
  expect(warnings.filter((one) => one.includes('LACK'))).toEqual(Unsaved);
});

test('plans and status name a failed migration until its data is rolled back', async () => {
  const rig = await Rig.after();
  for (const tag of [1, 'crash']) await rig.deploy(migrating(tag), more);
  rig.checkpoint({ release: 2 });
  const advice = async () =>
    JSON.stringify([
      (await rig.plan(migrating(2), more)).Warnings,
      runSteps(serviceFindings({ view: rig.view, nowMs: rig.fixture.wallMs })),
    ]);
  expect(await advice()).toMatch(/rollback shop --data.*job-failed/);
  await rig.back();
  await rig.work();
  expect(await advice()).not.toMatch(/--data|job-failed/);
});

test.for([2, 'crash'])(
  'the plan names an update by hand from before version %s',
  async (version) => {
    const rig = await Rig.after();
    const changed = async (one) =>
      (await one.planned()).Warnings.filter(({ Message }) => Message.includes('service update'));
    rig.run(1000);
    const { id, current } = rig.named('web');
    const value = { ...current.spec, labels: new Map([...current.spec.labels, ['by', 'hand']]) };
    rig.fixture.change({ ops: [putValue(id, { kind: 'serviceSpec', value })] });
    rig.run(1000);
    await rig.deploy(project(version), more);
    rig.checkpoint({
      createdAtMs: latestRelease(rig.view.row(Table.stacks, 'shop')).startedAtMs - 500,
    });
    expect(await changed(rig)).toMatchObject([{ Service: 'web' }]);
    expect(await changed(await Rig.after(version))).toEqual([]);
  },
);

test('after a removal, the advice names the checkpoint, because the next deploy takes another', async () => {
  const rig = await Rig.after();
  await rig.api.stacks.remove(rig.caller, 'shop', false);
  rig.run();
  const { Number: number } = await rig.deploy(project('crash'), more);
  rig.checkpoint({ release: 0 });
  const advice = `deploy the version of that time, then run "shoal stack rollback shop --data --before ${number}"`;
  await expect(rig.back()).rejects.toThrow(advice);
  expect(releaseFindings(rig)[0].remedy).toContain(advice);
  await rig.deploy(project(1), more);
  rig.checkpoint({ release: 0 });
  expect((await rig.planned()).Questions).toContainEqual({
    ID: 'newer-checkpoint',
    Consent: 'explicit',
    Text: expect.stringContaining(`--before ${number}.`),
  });
});
