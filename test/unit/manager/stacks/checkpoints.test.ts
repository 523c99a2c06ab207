import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';

import { renderPlan, renderReleases } from '../../../../cli/commands/stacks/render/stacks.ts';
import { translateProject } from '../../../../cli/compose/translate/translate.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { logRequest } from '../../../../manager/logs/log-target.ts';
import { CheckpointKeeper } from '../../../../manager/stacks/checkpoints/checkpoint-keeper.ts';
import { putReleases } from '../../../../manager/stacks/rules/stack.ts';
import { putHome, putOperation } from '../../../../manager/volumes/rules/changes.ts';
import {
  decodeBackupJob,
  encodeBackupResult,
  newBackupResult,
} from '../../../../proto/gen/backups.ts';
import {
  CheckpointState,
  newCheckpointCopy,
  newDataHold,
  newVolumeCopy,
  newVolumeInventory,
  newVolumeOperation,
  NodeState,
  Table,
  VolumeOperationKind,
  VolumeOperationState,
} from '../../../../proto/gen/objects.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { readProject } from '../../../../node/httpapi/shapes/release-reader.ts';
import { ReleasesRig, requestOf } from '../../../lib/manager/releases-rig.ts';

const mount = (source, type = 'volume') => ({
  type,
  source,
  target: `/${source.replaceAll('/', '')}`,
});
const volumes = {
  data: { name: 'shop_data' },
  common: { name: 'common' },
  old: { name: 'old', external: true },
};
const app = (tag, web = {}) => ({
  db: { volumes: [mount('data')] },
  web: { image: `web:${tag}`, ...web },
});
const mode = (checkpoint?) => ({ volumes, 'x-shoal': { checkpoint } });

class Rig extends ReleasesRig {
  /** The jobs that nodes have received. */
  jobs = [];
  /** Runs before each answer of a node. */
  answer = async (_signal) => undefined;
  /** The leader's waits up to this long end at once. */
  skippedMs = 2000;
  activity = () => undefined;
  #term = new AbortController();
  #terms = 0;

  get home() {
    return this.view.row(Table.volumes, 'shop_data').home;
  }

  async history() {
    return (await this.api.stacks.get(this.caller.context, 'shop')).Releases;
  }

  async kept() {
    return (await this.history()).flatMap((one) =>
      one.Checkpoint?.State === 'kept' ? one.Number : [],
    );
  }

  reportCopies(
    more = {},
    ids = this.view
      .row(Table.stacks, 'shop')
      .releases.history.flatMap((one) => one.checkpoint?.id ?? []),
  ) {
    const checkpoints = ids.map((id) => newCheckpointCopy({ id, name: 'shop_data', ...more }));
    this.nodeDescription(this.home.nodeId, { volumes: newVolumeInventory({ checkpoints }) });
    this.run();
  }

  /** Starts a new leader's real job. */
  lead() {
    this.#term.abort();
    this.#term = new AbortController();
    onTestFinished(() => this.#term.abort());
    this.checkpointOutcome = undefined;
    const openStream = async ({ request }, signal) => {
      const { kind, value } = decodeBackupJob(request).job;
      this.jobs.push({ kind, id: value.id, signal, value });
      const result = encodeBackupResult(newBackupResult({ copied: value.volumes, pausedMs: 300 }));
      const answers = kind === 'checkpoint' ? [[0], [0], [0], result] : [];
      const read = () => this.answer(signal).then(() => answers.shift());
      return { read, write: async () => undefined, [Symbol.dispose]: () => undefined };
    };
    const { view, subscribe, newSetId } = this.proposer;
    const submit = (set, signal) => this.proposer.submit({ ...set, term: 0 }, signal);
    const proposer = { view, submit, barrier: async () => undefined };
    const clock = {
      nowMs: () => this.nowMs,
      wallMs: () => this.fixture.wallMs,
      sleep: (ms, signal) => sleep(ms > this.skippedMs ? ms : 1, undefined, { signal }),
    };
    const unary = async () => ({ text: '', copies: [{ activity: this.activity() }] });
    const channelTo = () => ({ unary });
    const parts = { channelTo, proposer, subscribe, newSetId, clock, streams: { openStream } };
    void new CheckpointKeeper(parts, (this.#terms += 1)).run(this.#term.signal);
  }

  async verdict(started) {
    this.run();
    await expect
      .poll(async () => (await this.status(started.Release)).Checkpoint?.State, { timeout: 10_000 })
      .not.toBe('taking');
    return await this.finish(started);
  }
}

const hang = (signal) => sleep(60_000, undefined, { signal });

async function deployed(services = app(1)) {
  const rig = new Rig();
  expect((await rig.deploy(services, mode('required'))).State).toBe('succeeded');
  rig.started.length = 0;
  return rig;
}

test.each([
  ['a new image', app(2), undefined, 'planned'],
  ['a new variable', app(1, { environment: { A: '1' } }), undefined, undefined],
  ['a demand', app(1, { environment: { A: '1' } }), 'required', 'planned'],
  ['no change', app(1), 'required', 'skipped'],
  ['an opt-out', app(2), 'off', 'skipped'],
])('the plan for %s', async (_, services, word, state) => {
  const plan = await (await deployed()).plan(services, mode(word));
  expect([plan.Checkpoint?.State, plan.Errors]).toEqual([state, []]);
});

function beforeRun(rig, web = { image: 'web:edited' }) {
  const body = new JsonFields(requestOf({ web }, { volumes, options: { OneOff: {} } }));
  return rig.api.stacks.checkpoint(rig.caller, 'shop', readProject(body, String), {});
}

test('the checkpoints of one-offs change no service, and are no versions of the stack', async () => {
  const rig = await deployed();
  await rig.deploy(app(2), mode());
  rig.losesLeaders = true;
  for (let number = 3; number < 10; number += 1)
    expect(await rig.finish(await beforeRun(rig))).toMatchObject({
      Number: number,
      State: 'succeeded',
      Current: false,
      Checkpoint: { State: 'kept', Required: true, Release: 2 },
    });
  expect(rig.started).toEqual(['web web:2']);
  // Each repeated command may have copied the first one's damage.
  expect(await rig.kept()).toEqual([9, 8, 3]);
  expect((await rig.plan(app(2), mode('required'))).Unchanged).toBe(true);
  expect((await rig.rollBack()).RollbackTo).toBe(1);
});

test("a one-off's checkpoint is refused after a failed data rollback, whose hold it would lift", async () => {
  const rig = await deployed();
  const hold = newDataHold({ mixedVolumes: ['shop_data'] });
  rig.fixture.change({ ops: [putReleases(rig.view.row(Table.stacks, 'shop'), { hold })] });
  await expect(beforeRun(rig)).rejects.toThrow('cannot take a checkpoint: shop stays stopped');
});

test("a one-off's checkpoint neither hides a failed release nor counts as one", async () => {
  const rig = await deployed();
  await rig.deploy(app('crash'), mode());
  await rig.finish(await beforeRun(rig));
  rig.lead();
  rig.answer = () => Promise.reject(new ShoalError('failedPrecondition', 'the disk is full'));
  expect((await rig.verdict(await beforeRun(rig))).Failure.Cause).toContain('the disk is full');
  expect((await rig.api.stacks.get(rig.caller.context, 'shop')).Release.Number).toBe(2);
});

test('attempts to repair a failed release by one-offs leave its checkpoint', async () => {
  const rig = await deployed();
  await rig.finish(await beforeRun(rig));
  await rig.deploy(app('crash'), mode());
  for (const _ of [4, 5, 6]) await rig.finish(await beforeRun(rig));
  expect(await rig.kept()).toEqual([6, 5, 3, 2]);
});

test("a one-off's checkpoint stores no file tree that was only announced", async () => {
  const rig = await deployed();
  const hash = 'a'.repeat(64);
  const options = { OneOff: {}, PendingTrees: [hash] };
  const project = readProject(new JsonFields(requestOf({ web: {} }, { volumes, options })), String);
  project.services[0].spec.labels.set('shoal.files', `ro:${hash}:/code`);
  await expect(rig.api.stacks.checkpoint(rig.caller, 'shop', project, {})).rejects.toThrow(
    'has not been uploaded',
  );
});

test("a one-off's checkpoint has a volume that only the one-off mounts", async () => {
  const rig = await deployed();
  const { nodeId, lineage, generation } = rig.home;
  const copies = [newVolumeCopy({ name: 'shop_data', lineage, generation })];
  rig.nodeDescription(nodeId, { volumes: newVolumeInventory({ copies }) });
  const options = { Prune: true, Answers: ['leave/db/shop_data'] };
  await rig.deploy({ web: {} }, { ...mode('off'), options });
  rig.lead();
  const { Checkpoint } = await rig.verdict(await beforeRun(rig, app(1).db));
  expect(Checkpoint).toMatchObject({ State: 'kept', Volumes: [{ Name: 'shop_data' }] });
});

test('a one-off goes without its checkpoint only if there is no data', async () => {
  const rig = await deployed({ web: {} });
  expect((await beforeRun(rig)).Release).toBeUndefined();
  await expect(beforeRun(rig, { volumes: [mount('/srv', 'bind')] })).rejects.toThrow(
    'no volume of its own',
  );
});

test.each([{ deploy: { mode: 'replicated-job' } }, { restart: 'no' }])(
  'a job that runs again gets one: %j',
  async (job) => {
    const rig = await deployed(app('exit', job));
    const plan = await rig.plan(app('exit', { ...job, command: ['again'] }), mode());
    expect(plan.Checkpoint.State).toBe('planned');
  },
);

test('changed mounted files are a new version', async () => {
  const rig = await deployed();
  const project = readProject(new JsonFields(requestOf(app(1), mode())), String);
  const hash = 'a'.repeat(64);
  project.services
    .find(({ name }) => name === 'web')
    .spec.labels.set('shoal.files', `ro:${hash}:/code`);
  const plan = await rig.api.stacks.plan(rig.caller, 'shop', { ...project, pendingTrees: [hash] });
  expect([plan.Errors, plan.Checkpoint?.State]).toEqual([[], 'planned']);
});

test('the plan announces the checkpoint before a built image is pushed', async () => {
  const options = { PendingImages: [{ Tag: 'web:1', ID: `sha256:${'b'.repeat(64)}` }] };
  const plan = await (await deployed()).plan(app(1), { ...mode(), options });
  expect(plan.Checkpoint).toMatchObject({ State: 'planned', Expected: true });
});

test('the checkpoints before the last two failed jobs outlast later successes', async () => {
  const rig = await deployed();
  const waits = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };
  for (const tag of [2, 3, 4]) {
    await rig.deploy({ ...app(tag, waits), migrate: { image: 'job:crash' } }, mode());
    await rig.deploy(app(tag), mode());
  }
  for (const tag of [5, 6]) await rig.deploy(app(tag), mode());
  expect(await rig.kept()).toEqual([9, 8, 6, 4]);
});

const job = (tag) => ({
  ...app(1),
  migrate: { image: 'job:exit', command: [tag], deploy: { mode: 'replicated-job' } },
});

test.each([
  [
    'a start-first update',
    app(2, { deploy: { update_config: { order: 'start-first' } } }),
    {},
    [30_000, 2000],
  ],
  ['a job', job('a'), {}, [Number.MAX_SAFE_INTEGER, 10_000]],
  ['a stop', { ...app(1), db: { ...app(1).db, image: 'db:2' } }, {}, [180_000, 10_000]],
  ['the keys', app(2), { 'checkpoint-timeout': '10m', 'checkpoint-pause': '1s' }, [600_000, 1000]],
  [
    'a job with the keys',
    job('a'),
    { 'checkpoint-timeout': '10m', 'checkpoint-pause': '1s' },
    [Number.MAX_SAFE_INTEGER, 1000],
  ],
])('the limits for %s', async (_, services, keys, limits) => {
  const rig = await deployed();
  rig.lead();
  await rig.verdict(await rig.start(services, { volumes, 'x-shoal': keys }));
  const { copyLimitMs, pauseLimitMs } = rig.jobs.at(-1).value;
  expect([copyLimitMs, pauseLimitMs]).toEqual(limits);
});

test.each([5, '0s', '500ms', '2h', 'long', null])('the limit %j is refused', (value) => {
  const model = { name: 'a', services: {}, 'x-shoal': { 'checkpoint-pause': value } };
  expect(translateProject(model, {}).findings).toMatchObject([
    { kind: 'refused', path: ['x-shoal', 'checkpoint-pause'] },
  ]);
});

const refusal = (reason) => ({
  Message: expect.stringMatching(`${reason}.* --no-checkpoint or set x-shoal.checkpoint to off$`),
});

const announced = 'a checkpoint of shop_data is taken first, so that the data can be rolled back';

test.each([
  ['', 'auto', `${announced}\n`, []],
  [undefined, 'auto', `${announced}\n`, []],
  ['no room', 'auto', 'no checkpoint is expected: node n1: no room\n', [refusal('no room')]],
  ['no room', 'required', 'no checkpoint is expected', [refusal('no room')]],
  ['no room', 'off', 'no checkpoint: it is turned off', []],
])('the plan of a job with the estimate %j and %s', async (obstacle, word, line, errors) => {
  const rig = await deployed();
  rig.checkpointObstacle = obstacle;
  const plan = await rig.plan(job('a'), mode(word));
  expect(renderPlan(plan)).toContain(line);
  expect([plan.Errors, plan.Warnings]).toEqual([errors, []]);
});

test('a job is refused if all data is out of reach, but not if there is none', async () => {
  const { migrate } = job('a');
  const db = { volumes: [mount('/srv/db', 'bind')] };
  const errorsOf = async (services) =>
    (await (await deployed(services)).plan({ ...services, migrate }, mode())).Errors;
  expect(await errorsOf({ db })).toEqual([refusal('no volume of its own')]);
  expect(await errorsOf({ web: {} })).toEqual([]);
  expect((await new Rig().plan({ ...job('a'), db }, mode())).Errors).toEqual([]);
});

test('a job is refused if the checkpoint would lack the database', async () => {
  const pg = { volumes: [{ type: 'bind', source: '/srv/pg', target: '/var/lib/postgresql/data' }] };
  const rig = await deployed({ ...app(1), pg });
  expect((await rig.plan({ ...job('a'), pg }, mode())).Errors).toEqual([
    refusal('lack the PostgreSQL data in /srv/pg'),
  ]);
  expect((await rig.plan({ ...job('a'), pg }, mode('required'))).Errors).toEqual([]);
});

test('a job does not run after a failed checkpoint, and a rollback needs none', async () => {
  const rig = await deployed();
  await rig.deploy(job('a'), mode());
  await rig.deploy({ ...job('a'), ...app(2) }, mode());
  rig.started.length = 0;
  rig.answer = () => Promise.reject(new ShoalError('diskFull', 'no space'));
  rig.lead();
  const { Failure } = await rig.verdict(await rig.start(job('b'), mode()));
  expect(Failure.Cause).toMatch(/^nothing was changed.*no space.*--no-checkpoint/);
  expect(rig.started).toEqual([]);
  expect(await rig.rollBack({ To: 2 })).toMatchObject({
    State: 'succeeded',
    Checkpoint: undefined,
  });
});

test('below level 8, a job demands its checkpoint', async () => {
  const rig = new Rig({ level: 7 });
  await rig.deploy(app(1), mode());
  rig.checkpointOutcome = { state: CheckpointState.checkpointSkipped, reason: 'no space' };
  expect((await rig.deploy(job('a'), mode())).Failure.Cause).toContain('the checkpoint failed');
});

test.each(['before', 'after'])(
  'a job waits for a node that goes down %s the plan',
  async (when) => {
    const rig = await deployed();
    rig.lead();
    if (when === 'before') rig.nodeState('n1', NodeState.nodeDown);
    const started = await rig.start(job('a'), mode());
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(120_000);
    await sleep(20);
    expect((await rig.status(started.Release)).Awaits).toContain('node n1');
    expect(rig.started.join()).not.toContain('migrate');
    rig.nodeState('n1', NodeState.nodeReady);
    expect(await rig.verdict(started)).toMatchObject({
      State: 'succeeded',
      Checkpoint: { State: 'kept' },
    });
  },
);

test('a node that stays down fails the release of a job, and then its plan', async () => {
  const rig = await deployed();
  rig.lead();
  rig.nodeState('n1', NodeState.nodeDown);
  const { Failure } = await rig.finish(await rig.start(job('a'), mode()));
  expect(Failure.Cause).toMatch(/^nothing was changed.* which is down.*--no-checkpoint/);
  expect((await rig.plan(job('a'), mode())).Errors).toEqual([refusal('which is down')]);
});

test('the nodes copy once while the release waits for something else', async () => {
  const rig = await deployed();
  rig.skippedMs = 2500;
  rig.lead();
  const started = await rig.start(app(2), mode());
  await expect.poll(() => rig.jobs.length).toBe(1);
  await sleep(20);
  expect((await rig.verdict(started)).Checkpoint.State).toBe('kept');
  expect(rig.jobs.map(({ kind }) => kind)).toEqual(['prepareCheckpoint', 'checkpoint']);
});

test.each([
  ['a demanded checkpoint', app(2), 'required'],
  ["a job's checkpoint", job('a'), 'auto'],
])(
  '%s goes on while it advances, and a retry of the same bytes does not',
  async (_, services, word) => {
    const rig = await deployed();
    let minutes = 0;
    rig.activity = () => {
      rig.advance(60_000);
      rig.run();
      return { text: 'copying', doneBytes: ((minutes++ % 20) + 1) * 2 ** 30, totalBytes: 2 ** 40 };
    };
    Object.assign(rig, { skippedMs: 30_000, answer: hang }).lead();
    const { Failure } = await rig.verdict(await rig.start(services, mode(word)));
    expect(Failure.Cause).toContain('the checkpoint has not advanced for 600 s');
    expect(minutes).toBe(30);
  },
);

test('a suspect node delays the checkpoint', async () => {
  const rig = await deployed();
  rig.lead();
  rig.nodeState('n1', NodeState.nodeDown, true);
  const started = await rig.start(app(2), mode());
  rig.run();
  await sleep(20);
  expect([(await rig.status(started.Release)).Checkpoint.State, rig.jobs]).toEqual(['taking', []]);
  rig.nodeState('n1', NodeState.nodeReady);
  expect((await rig.verdict(started)).Checkpoint.State).toBe('kept');
});

test.each(['Backup', 'Move'])('%s after the plan delays the checkpoint', async (kind) => {
  const rig = await deployed();
  const operate = (state) => {
    const operation = newVolumeOperation({
      id: 'b',
      kind: VolumeOperationKind[`operation${kind}`],
      state,
    });
    rig.fixture.change({ ops: [putOperation('shop_data', operation)] });
  };
  rig.lead();
  const started = await rig.start(app(2), mode('required'));
  operate(VolumeOperationState.operationPreparing);
  rig.run();
  await sleep(20);
  expect([(await rig.status(started.Release)).Awaits, rig.jobs]).toEqual([
    `the ${kind.toLowerCase()} of volume shop_data`,
    [],
  ]);
  operate(VolumeOperationState.operationDone);
  expect(await rig.verdict(started)).toMatchObject({
    State: 'succeeded',
    Checkpoint: { State: 'kept' },
  });
});

test('a stack from before 0.5.0 gets checkpoints', async () => {
  const rig = await deployed();
  rig.fixture.change({
    ops: [putReleases(rig.view.row(Table.stacks, 'shop'), { takesCheckpoints: false })],
  });
  expect((await rig.plan(job('a'), mode())).Checkpoint.State).toBe('planned');
});

test('only a demand pauses a container whose health Traefik follows', async () => {
  const web = {
    volumes: [mount('common')],
    healthcheck: { test: ['CMD', 'true'] },
    labels: { 'traefik.enable': 'true' },
  };
  const rig = await deployed(app(1, web));
  expect((await rig.plan(app(2, web), mode())).Checkpoint.Reason).toContain(
    'take web for unhealthy',
  );
  const migrating = { ...job('a'), web };
  await expect(rig.start(migrating, mode())).rejects.toThrow(
    /unhealthy.* --checkpoint .* required.* --no-checkpoint .* off/,
  );
  expect((await rig.deploy(migrating, mode('required'))).Checkpoint.State).toBe('kept');
});

test('a container that Traefik follows is no obstacle if no pause freezes it', async () => {
  const web = {
    volumes: [mount('/srv/logs', 'bind')],
    healthcheck: { test: ['CMD', 'true'] },
    labels: { 'traefik.enable': 'true' },
  };
  const plan = await (await deployed(app(1, web))).plan({ ...job('a'), web }, mode());
  expect([plan.Errors, plan.Checkpoint.State]).toEqual([[], 'planned']);
});

test('an unknown mode is refused', () => {
  const message = 'it must be required, auto or off';
  expect(translateProject({ name: 'a', services: {}, ...mode('yes') }, {}).findings).toEqual([
    { kind: 'refused', path: ['x-shoal', 'checkpoint'], message },
  ]);
});

test('the plan names what is left out', async () => {
  const rig = await deployed(app(1, { volumes: [mount('common')] }));
  await rig.deploy(
    { reader: { volumes: [{ ...mount('common'), read_only: true }] } },
    { name: 'other', volumes },
  );
  const mounts = [
    mount('common'),
    mount('old'),
    mount('/srv/x', 'bind'),
    mount('/run/x.sock', 'bind'),
  ];
  const text = renderPlan(await rig.plan(app(2, { volumes: mounts }), mode()));
  const left = 'common (shared with another stack), old (external), /srv/x (host path)';
  expect(text).toContain(`  ${announced}; left out: ${left}\n`);
});

test('a node that is down is named before anything starts', async () => {
  const rig = await deployed();
  rig.nodeState(rig.home.nodeId, NodeState.nodeDown);
  expect((await rig.plan(app(2), mode())).Checkpoint.Reason).toContain('which is down');
  await expect(rig.start(app(2), mode('required'))).rejects.toThrow(
    'cannot take a checkpoint: volume shop_data is on',
  );
});

test.each([
  ['required', 'rolled-back', []],
  ['auto', 'succeeded', ['web web:2']],
])('if a node fails, a release with %s has %s', async (word, State, started) => {
  const rig = await deployed();
  rig.answer = () => Promise.reject(new ShoalError('diskFull', 'no space'));
  rig.lead();
  const Checkpoint = { State: 'skipped', Reason: expect.stringMatching(/^node .+: no space$/) };
  expect(await rig.verdict(await rig.start(app(2), mode(word)))).toMatchObject({
    State,
    Checkpoint,
  });
  expect(rig.started).toEqual(started);
});

test('a new leader starts again, and deletes the unconfirmed copy', async () => {
  const rig = await deployed();
  rig.answer = hang;
  rig.lead();
  const started = await rig.start(app(2), mode());
  rig.run(5000);
  await expect.poll(() => rig.jobs.length).toBe(1);
  rig.reportCopies({}, [rig.jobs[0].id]);
  expect(rig.started).toEqual([]);
  rig.answer = async () => undefined;
  rig.lead();
  expect((await rig.verdict(started)).Checkpoint).toMatchObject({
    State: 'kept',
    Release: 1,
    PauseSeconds: 0.3,
  });
  rig.reportCopies({}, [rig.jobs[1].id, rig.jobs[0].id]);
  await expect
    .poll(() => rig.jobs.slice(2))
    .toMatchObject([{ kind: 'removeCheckpoint', id: rig.jobs[0].id }]);
});

test('stopping the release ends the jobs on the nodes', async () => {
  const rig = await deployed();
  rig.answer = hang;
  rig.lead();
  await rig.start(app(2), mode());
  rig.run();
  await expect.poll(() => rig.jobs.length).toBe(1);
  expect(await rig.rollBack()).toMatchObject({ State: 'rolled-back', Checkpoint: undefined });
  await expect.poll(() => rig.jobs[0].signal.aborted).toBe(true);
});

test('the last two stay for a week, and so does the one before the first failure', async () => {
  const rig = await deployed();
  for (const tag of [2, 'crash', 'crash', 'crash', 'crash']) await rig.deploy(app(tag), mode());
  expect(await rig.kept()).toEqual([6, 5, 3]);
  for (const tag of [3, 4]) await rig.deploy(app(tag), mode());
  expect(await rig.kept()).toEqual([8, 7]);
  expect(renderReleases(await rig.history(), { nowMs: 0, format: '{{.Checkpoint}}' })).toMatch(
    /^0.*B\n0.*B\ndeleted\n/,
  );
  rig.advance(7 * 86_400_000);
  rig.run();
  expect(await rig.kept()).toEqual([]);
});

test('a checkpoint keeps its release', async () => {
  const rig = await deployed();
  for (let count = 0; count < 22; count += 1)
    await rig.deploy(app(2, { environment: { A: String(count) } }), mode());
  expect(await rig.kept()).toEqual([2]);
  expect((await rig.rollBack({ To: 1 })).State).toBe('succeeded');
  expect(rig.running()).toContain('web web:1');
});

test('a full disk takes the automatic ones, and a lost copy or a move shows', async () => {
  const rig = await deployed();
  await rig.deploy(app(2), mode('required'));
  await rig.deploy(app(3), mode());
  rig.reportCopies({ isDiskLow: true });
  expect(await rig.kept()).toEqual([2]);
  rig.reportCopies({ isLost: true });
  expect((await rig.status(2)).Checkpoint).toMatchObject({
    State: 'incomplete',
    Reason: expect.stringContaining('is gone'),
  });
  const nodeId = rig.home.nodeId === 'n1' ? 'n2' : 'n1';
  rig.fixture.change({ ops: [putHome('shop_data', { ...rig.home, nodeId })] });
  expect((await rig.status(2)).Checkpoint.Reason).toContain('shop_data has moved to');
});

test('the logs of a release that has outlasted a removal can be asked for', async () => {
  const rig = await deployed();
  await rig.api.stacks.remove(rig.caller, 'shop', false, { spared: [] });
  const selector = { kind: 'services', refs: [], later: { stack: 'shop', names: [] }, release: 1 };
  expect(logRequest(rig.view, selector, { since: '' }).options.since).toMatch(/^\d{10}\./);
});

test('a removal keeps the checkpoints, unless it takes the volumes', async () => {
  const rig = await deployed();
  await rig.deploy(app(2), mode());
  const remove = async (withVolumes) => {
    await rig.api.stacks.remove(rig.caller, 'shop', withVolumes, { spared: ['shop_data'] });
    rig.run();
  };
  await remove(false);
  expect(await rig.kept()).toEqual([2]);
  await rig.deploy(app(2), mode('off'));
  expect(await rig.history()).toMatchObject([
    { Number: 3, Current: true },
    { Number: 2, Kept: false, Checkpoint: { State: 'kept', Release: 1 } },
    { Number: 1, Kept: false },
  ]);
  await remove(true);
  expect(await rig.history()).toEqual([]);
});

test('an interrupted compose down keeps the checkpoints', async () => {
  const rig = await deployed();
  await rig.deploy(app(2), mode());
  const Waves = [rig.view.services().map(({ id }) => id)];
  await rig.api.stacks.command(rig.caller, 'shop', { Verb: 'down', Waves });
  rig.run(35_000);
  expect([rig.view.services(), await rig.kept()]).toEqual([[], [2]]);
});

test('failures after a rollback keep the checkpoint from before the first of them', async () => {
  const rig = await deployed();
  for (const tag of [2, 'crash']) await rig.deploy(app(tag), mode());
  await rig.rollBack({ To: 1 });
  for (const tag of ['crash', 'crash', 'crash']) await rig.deploy(app(tag), mode());
  expect(await rig.kept()).toEqual([7, 6, 5, 3]);
});

test('a checkpoint whose volumes have become shared since the plan does not count', async () => {
  const rig = await deployed();
  rig.checkpointOutcome = undefined;
  const started = await rig.start(app(2), mode('required'));
  const reader = { volumes: [{ ...mount('data'), read_only: true }] };
  const data = { name: 'shop_data', external: true };
  await rig.deploy({ reader }, { name: 'other', volumes: { data } });
  rig.lead();
  expect((await rig.verdict(started)).Failure.Cause).toContain('no volume of its own');
});
