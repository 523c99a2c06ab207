import { expect, test } from 'vitest';
import { checkpointDraft } from '../../../../manager/stacks/checkpoints/rules/steps.ts';
import { expendableOn } from '../../../../manager/stacks/checkpoints/rules/retention.ts';
import { rollbackNotes } from '../../../../manager/stacks/rollback/rules/data-rollback.ts';
import { latestRelease } from '../../../../manager/stacks/rules/stack.ts';
import { releaseFindings } from '../../../../manager/reports/problems/releases.ts';
import { putHome } from '../../../../manager/volumes/rules/changes.ts';
import {
  newCheckpointCopy,
  newOmittedData,
  newVolumeInventory,
  NodeState,
  Table,
  newTaskStatus,
  TaskState,
  newCheckpointVolume,
} from '../../../../proto/gen/objects.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { StacksRig } from '../../../lib/stacks-rig.ts';
import { isUp } from '../../../../manager/store/task-state.ts';
import { renderReleases } from '../../../../cli/commands/stacks/render/stacks.ts';
import { runSteps } from '../../../../common/pure/steps.ts';
import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { missedJobFindings } from '../../../../manager/reports/problems/missed-jobs.ts';
import {
  first,
  ignore,
  more,
  project,
  Rig,
  second,
  on,
} from '../../../lib/manager/data-rollback-rig.ts';

test.for([false, true])(
  'all volumes are staged, then all tasks stop, and only the earlier code starts (new leaders: %s)',
  async (losesLeaders) => {
    const rig = await Rig.after(2);
    await rig.back();
    expect(await rig.work(() => losesLeaders && rig.lead())).toMatchObject({
      State: 'succeeded',
      DataBefore: 2,
    });
    const stage = { kind: 'stage', checkpointId: 'c2', running: second };
    const swap = { running: [], started: [] };
    expect(rig.jobs.slice(0, 2)).toMatchObject([stage, stage]);
    expect(rig.jobs.filter(({ kind }) => kind === 'swap')).toMatchObject([swap, swap]);
    expect([rig.started.map(String).toSorted(), rig.running()]).toEqual([first, first]);
    expect(rig.view.rows(Table.volumes).map(({ home }) => home.nodeId)).toEqual(['n1', 'n2']);
  },
);

test('--yes answers a data rollback only if it is the way out of a failed release', async () => {
  const rig = await Rig.after(2);
  expect((await rig.planned()).Questions).toMatchObject([{ ID: 'data/2', Consent: 'explicit' }]);
  const started = await rig.start(project(3), more);
  await rig.rollBack();
  await rig.finish(started);
  rig.checkpoint({ release: 2 });
  const [question] = (await rig.planned()).Questions;
  expect([question.ID, question.Consent]).toEqual(['data/3', undefined]);
  const further = await rig.planned({ Before: 2 });
  expect(further.Questions).toMatchObject([{ ID: 'data/2', Consent: 'explicit' }]);
});

test("a plain rollback asks before it undoes a teammate's", async () => {
  const rig = await Rig.after(2);
  const questions = async (request) => (await rig.planned({ Data: false, ...request })).Questions;
  expect(await questions()).toEqual([]);
  await rig.back({ Data: false });
  await rig.work();
  expect(await questions()).toMatchObject([
    {
      ID: 'second-rollback',
      Consent: 'explicit',
      Text: expect.stringMatching(/rolled back to release 1\..* brings back release 2/),
    },
  ]);
  expect(await questions({ To: 2 })).toEqual([]);
});

test("a service's timeline has the change that a data rollback has made", async () => {
  const rig = await Rig.after(2);
  await rig.back();
  await rig.work();
  const { Entries } = await rig.api.timeline(rig.caller.context, { service: '' });
  const changes = Entries.filter(({ Message }) => /^service .* by release 3/.test(Message));
  expect(changes.length).toBeGreaterThan(0);
  for (const { Service, Message } of changes) expect(Message).toContain(`service ${Service} was`);
});

test('an undo brings back the replaced data with its code, which a plain rollback asks about', async () => {
  const rig = await Rig.after(2);
  await expect(rig.back({ Undo: true })).rejects.toThrow('no data rollback that can be undone');
  await rig.back();
  await rig.work();
  expect((await rig.planned({ Data: false })).Questions).toMatchObject([
    { ID: 'older-data' },
    { ID: 'second-rollback' },
  ]);
  const notes = (volume) => rollbackNotes(rig.view, volume, rig.jobs[0].keepAs).join();
  expect(notes('shop_data')).toMatch(/^Release 3 of shop .*rollback shop --data --undo/);
  expect(notes('other')).toBe('');
  await expect(rig.back()).rejects.toThrow('Release 3 has already rolled the data back');
  await rig.back({ Undo: true });
  expect(await rig.work()).toMatchObject({ State: 'succeeded', RollbackTo: 2 });
  expect(rig.jobs.at(-1)).toMatchObject({ kind: 'swap', replacedId: rig.jobs[0].keepAs });
  expect(rig.running()).toEqual(second);
});

test('the plan of an undo says that a prune has deleted the replaced data', async () => {
  const rig = await Rig.after(2);
  await rig.back();
  await rig.work();
  const kept = {
    shop_data: [{ id: rig.jobs[0].keepAs }],
    shop_uploads: [{ id: rig.jobs[0].keepAs }],
  };
  rig.answerCall = (_, { names }) => ({
    copies: names.map((name) => ({ copy: { name }, replaced: kept[name] })),
  });
  const warnings = async () =>
    (await rig.planned({ Undo: true })).Warnings.map(({ Message }) => Message).join('\n');
  expect(await warnings()).not.toContain('will fail');
  kept.shop_uploads = [];
  expect(await warnings()).toMatch(
    /^this undo will fail .* replaced data of shop_uploads is gone.*"shoal volume prune"/m,
  );
});

test('after repeated failures, status names the command, which returns to before the first', async () => {
  const rig = await Rig.after('crash', 'crash');
  expect(releaseFindings(rig)[0].remedy).toContain(
    '"shoal stack rollback shop --data --before 2"; --before 3',
  );
  expect((await rig.planned()).Data.Before).toBe(2);
  expect(JSON.stringify((await rig.planned()).Warnings)).toContain(
    '--before 3 would return to a newer',
  );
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
  expect(releaseFindings(rig)[0].remedy).toContain('repeat the rollback');
  expect([rig.started, rig.running()]).toEqual([[], second]);
  expect(rig.jobs.map(({ kind }) => kind)).toEqual(['stage', 'discard', 'discard']);
  const checkpoints = [newCheckpointCopy({ id: 'c2', name: 'shop_data', isDiskLow: true })];
  rig.nodeDescription('n1', { volumes: newVolumeInventory({ checkpoints }) });
  rig.run();
  expect((await rig.planned()).Data.Before).toBe(2);
});

test('a node may give up the checkpoints that it holds, except that of a rollback', async () => {
  const rig = await Rig.after(2, 3);
  const of = (nodeId) => expendableOn(rig.fixture.view, nodeId);
  expect([[...of('n1').keys()], of('n3').size]).toEqual([['c2', 'c3'], 0]);
  await rig.back();
  expect([...of('n1').keys()]).toEqual(['c2']);
  rig.fixture.change(of('n1').get('c2')());
  expect([(await rig.work()).State, of('n1').has('c2')]).toEqual(['succeeded', false]);
});

test.each([
  [20e3, 0],
  [70e6, 1],
])('a node with %i bytes of a large checkpoint may give up %i', async (bytes, count) => {
  const { fixture } = await Rig.after(2);
  const stack = fixture.view.row(Table.stacks, 'shop');
  const release = latestRelease(stack);
  const volumes = release.checkpoint.volumes.map((one) => ({
    ...one,
    sizeBytes: one.nodeId === 'n1' ? bytes : 1e9,
  }));
  fixture.change(checkpointDraft(stack, release, { volumes }));
  expect(['n1', 'n2'].map((id) => expendableOn(fixture.view, id).size)).toEqual([count, 1]);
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
    await rig.back({ Data: false, Answers: ['older-data', 'second-rollback'] });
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

test('long after a removal, the advice names the checkpoint, because the next deploy takes another', async () => {
  const rig = await Rig.after();
  await rig.api.stacks.remove(rig.caller, 'shop', false);
  rig.fixture.wallMs += 8 * 86_400_000;
  rig.newLeader();
  rig.run();
  const { Number: number } = await rig.deploy(project('crash'), more);
  rig.checkpoint({ release: 0 });
  const advice = `deploy the version of that time or only its database, then run "shoal stack rollback shop --data --before ${number}"`;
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

test.for([
  [5, 0, 'succeeded'],
  [35, 0, 'rolled-back'],
  [5, 12, 'succeeded'],
  [35, 12, 'rolled-back'],
])('an engine is away for %i s after %i minutes: %s', async ([seconds, minutes, State]) => {
  const rig = await Rig.after(2);
  await rig.back();
  // The nodes stage the data only during `work`.
  for (let minute = 0; minute < minutes; minute += 1) rig.run(60_000);
  rig.nodeDescription('n1', { engineAvailable: false });
  let round = 0;
  const release = await rig.work(() => {
    if ((round += 1) !== seconds) return;
    expect(rig.jobs.filter(({ kind }) => kind === 'swap')).toEqual([]);
    rig.nodeDescription('n1', { engineAvailable: true });
  });
  expect(release.State).toBe(State);
});
