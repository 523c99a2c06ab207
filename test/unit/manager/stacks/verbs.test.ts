// What the manager does with the labels of `shoal compose stop` and `pull`.
import { expect, it } from 'vitest';

import { keptNotice } from '../../../../common/pure/stacks/tree-mounts.ts';
import { beginCommand } from '../../../../cli/commands/compose/command.ts';
import { VerbLabel } from '../../../../common/pure/labels/labels.ts';
import { admitService } from '../../../../manager/controlapi/services/admission.ts';
import { pendingSeed } from '../../../../manager/volumes/rules/file-trees.ts';
import { serviceCondition } from '../../../../manager/stacks/release/rules/current-condition.ts';
import { explainService } from '../../../../manager/reports/explain/explain-service.ts';
import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { routeFindings } from '../../../../manager/reports/problems/routes.ts';
import { seedChange, uploadChange } from '../../../../manager/stacks/files/tree-changes.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import {
  newSeed,
  newTaskReadiness,
  newTaskRestart,
  newTaskStatus,
  NodeState,
  RestartPhase,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { ReleasesRig, requestOf } from '../../../lib/manager/releases-rig.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { readProject } from '../../../../node/httpapi/shapes/release-reader.ts';
import { releaseFindings } from '../../../../manager/reports/problems/releases.ts';

function mark(rig, name, label) {
  const { id, current } = rig.named(name);
  const spec = { ...current.spec, labels: new Map([...current.spec.labels, [label, 'true']]) };
  const update = { kind: 'update', ref: id, version: current.version, spec };
  rig.fixture.change(admitService(rig.view, update, {}));
  rig.run(60_000);
}

function findings(rig) {
  const steps = serviceFindings({ view: rig.view, nowMs: rig.fixture.wallMs });
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

it.each([
  ['replicated', { replicas: 2 }, 2],
  ['global', { mode: 'global' }, 2],
  ['autoscaled', { labels: { 'shoal.scale.max': '3', 'shoal.scale.cpu': '70%' } }, 1],
])('stops a %s service without a problem, until the next release', async (_, deploy, count) => {
  const rig = new ReleasesRig();
  await rig.deploy({ web: { deploy } });
  mark(rig, 'web', VerbLabel.stopped);
  expect([rig.running(), findings(rig)]).toEqual([[], []]);
  const condition = serviceCondition(rig.view, rig.named('web'), rig.fixture.wallMs);
  expect(condition).toMatchObject({ State: 'ready', Wanted: 0 });
  const failingRoutes = [{ serviceId: rig.named('web').id }];
  expect(routeFindings({ view: rig.view, nowMs: 0, failingRoutes })).toEqual([]);
  expect((await rig.deploy({ web: { deploy } })).State).toBe('succeeded');
  expect(rig.running()).toHaveLength(count);
});

it('explains that a service is stopped, and how to start it', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ db: {} });
  mark(rig, 'db', VerbLabel.stopped);
  expect(explainService(rig.view, rig.named('db'), rig.fixture.wallMs)).toMatchObject({
    State: 'converged',
    Summary: 'shop_db is stopped: to start it, run "shoal compose -p shop start db"',
  });
});

it('looks up a marked tag once, also for a job with that image', async () => {
  const rig = new ReleasesRig();
  const depends_on = { migrate: { condition: 'service_completed_successfully', required: true } };
  const services = { db: {}, migrate: { image: 'web:1' }, web: { depends_on } };
  const actions = async () =>
    Object.fromEntries(
      (await rig.deploy(services)).Plan.Services.map((one) => [one.Name, one.Action]),
    );
  await actions();
  rig.registryGeneration += 1;
  mark(rig, 'web', VerbLabel.pull);
  expect(await actions()).toEqual({ db: 'unchanged', migrate: 'update', web: 'update' });
  rig.registryGeneration += 1;
  expect(await actions()).toEqual({ db: 'unchanged', migrate: 'unchanged', web: 'unchanged' });
});

it('keeps the seed and the class of a volume that a removal spares', async () => {
  const rig = new ReleasesRig();
  const hash = '1'.repeat(64);
  rig.fixture.change(uploadChange(rig.view, { hash, nodeId: 'n1', wantedAtMs: 1 }));
  rig.fixture.change(seedChange(rig.view, hash, newSeed({ volume: 'shop_data' })));
  const volumes = [{ type: 'volume', source: 'data', target: '/data' }];
  const PathClasses = { './data': 'data' };
  await rig.deploy(
    { db: { volumes, deploy: { replicas: 0 } } },
    { volumes: { data: { name: 'shop_data' } }, options: { PathClasses } },
  );
  await rig.api.stacks.remove(rig.caller, 'shop', true, { spared: ['shop_data'] });
  expect(pendingSeed(rig.view, 'shop_data')?.id).toBe(hash);
  const stack = await rig.api.stacks.get(context, 'shop');
  expect(stack).toMatchObject({ Volumes: ['shop_data'], PathClasses });
});

it('the verdict and the next plan name an edit that a container has kept from arriving', async () => {
  const rig = new ReleasesRig();
  const started = await rig.start({ web: {} });
  rig.run();
  const [{ id }] = rig.view.tasks();
  const value = newTaskStatus({ state: TaskState.running, notice: 'not updated: /a.ini' });
  rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
  const text = expect.stringContaining('files of shop_web were not updated: /a.ini');
  expect((await rig.finish(started)).Services).toMatchObject([{ Warning: text }]);
  expect((await rig.plan({ web: {} })).Warnings).toMatchObject([{ Message: text }]);
});

it("the verdict says where a container's version is kept, which is no problem", async () => {
  const rig = new ReleasesRig();
  const started = await rig.start({ web: {} });
  rig.run();
  const [{ id }] = rig.view.tasks();
  const notice = `${keptNotice}/.a.ini.kept-1`;
  const value = newTaskStatus({ state: TaskState.running, notice });
  rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
  const Warning = expect.stringContaining(notice);
  expect((await rig.finish(started)).Services).toMatchObject([{ Warning }]);
  expect((await rig.plan({ web: {} })).Warnings).toEqual([]);
});

const pair = { db: {}, web: { depends_on: { db: { condition: 'service_started' } } } };
const problems = (rig) => releaseFindings({ view: rig.view, nowMs: rig.fixture.wallMs });

function command(rig, Verb, names, more = {}) {
  const Waves = names.map((name) => [rig.named(name)?.id ?? name]);
  return rig.api.stacks.command(rig.caller, 'shop', { Verb, Waves, ...more });
}

async function deployedPair() {
  const rig = new ReleasesRig();
  await rig.deploy(pair);
  rig.started.length = 0;
  return rig;
}

it('restarts in order after one request, with a new leader at every step', async () => {
  const rig = await deployedPair();
  rig.losesLeaders = true;
  await command(rig, 'restart', ['db', 'web']);
  rig.run(60_000);
  expect([rig.started, rig.running().length]).toEqual([['db db:1', 'web web:1'], 2]);
  expect((await rig.api.stacks.get(context, 'shop')).Commands).toEqual([]);
});

it.each([
  ['starts a sidecar', { network_mode: 'service:db' }, false],
  ['holds back another dependent', {}, true],
])('%s while the port of its dependency is closed', async (_, more, isHeld) => {
  const rig = new ReleasesRig();
  await rig.deploy({ ...pair, web: { ...pair.web, ...more } });
  await command(rig, 'stop', ['web', 'db']);
  rig.run(60_000);
  rig.playsNodes = false;
  await command(rig, 'start', ['db', 'web']);
  rig.run(1000);
  const { id } = rig.view.tasksOfService(rig.named('db').id).at(-1);
  const readiness = newTaskReadiness({ obstacle: 'port' });
  const restart = newTaskRestart({ phase: RestartPhase.restartStarting });
  const value = newTaskStatus({
    state: TaskState.running,
    error: 'stopped on request',
    errorCode: 'reboot',
    readiness,
    restart,
  });
  rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
  rig.run(5000);
  expect(rig.named('web').current.spec.labels.has(VerbLabel.stopped)).toBe(isHeld);
});

it('reports a slow restart, and ends it although a release is rolled back meanwhile', async () => {
  const rig = await deployedPair();
  rig.playsNodes = false;
  await command(rig, 'restart', ['db']);
  rig.run(50_000);
  expect(problems(rig)[0].cause).toContain('waits for shop_db to stop');
  rig.playsNodes = true;
  expect((await rig.deploy({ ...pair, web: { image: 'web:crash' } })).State).toBe('rolled-back');
  rig.run(60_000);
  expect(rig.running()).toEqual(['db db:1', 'web web:1']);
});

it('still reports a failing route while its service restarts', async () => {
  const rig = await deployedPair();
  rig.playsNodes = false;
  await command(rig, 'restart', ['web']);
  rig.run(1000);
  const streak = { firstMs: 0, lastMs: 1, errors: 9, abandoned: 0, taskless: 0, missing: 0 };
  const failingRoutes = [{ serviceId: rig.named('web').id, forMs: 60_000, streak }];
  expect(routeFindings({ view: rig.view, nowMs: 0, failingRoutes })).toMatchObject([
    { kind: 'route-failing', remedy: expect.not.stringContaining('compose start') },
  ]);
});

it('restarts the remaining services after a deploy', async () => {
  const rig = await deployedPair();
  await command(rig, 'restart', ['db', 'web']);
  await rig.deploy({ ...pair, added: {} });
  rig.run(60_000);
  expect(rig.started).toEqual(['added added:1', 'db db:1', 'web web:1']);
});

it('finishes a down without its client, and says that the volumes stay', async () => {
  const rig = await deployedPair();
  const oneOff = readProject(
    new JsonFields(requestOf({ db: {} }, { options: { OneOff: { Detach: true } } })),
    String,
  );
  await rig.api.stacks.createOneOff(rig.caller, 'shop', oneOff, {});
  await command(rig, 'down', ['web', 'db'], { Volumes: true });
  rig.run(90_000);
  expect([rig.view.services(), rig.names('networks')]).toEqual([[], ['ingress']]);
  expect(problems(rig)[0].cause).toContain('the volumes were kept');
  await rig.api.stacks.remove(rig.caller, 'shop', true);
  expect(problems(rig)).toEqual([]);
});

it.for([
  ['deploy', (rig) => rig.deploy(pair)],
  ['start', (rig) => command(rig, 'start', ['db', 'web'])],
])('a %s replaces an unfinished down', async ([, request]) => {
  const rig = await deployedPair();
  await command(rig, 'down', ['web', 'db']);
  rig.run(5000);
  await request(rig);
  rig.run(90_000);
  expect(rig.running()).toEqual(['db db:1', 'web web:1']);
});

it.for(['down', 'stop'])('the client of a %s fails once a deploy has taken over', async (verb) => {
  const rig = await deployedPair();
  const call = async ({ method, path, body }) => {
    if (method === 'POST') return await rig.api.stacks.command(rig.caller, 'shop', body);
    if (path.includes('/stacks/')) return await rig.api.stacks.get(context, 'shop');
    const Labels = Object.fromEntries(rig.named('web').current.spec.labels);
    return path === '/services' ? [{ Spec: { Labels } }] : [];
  };
  const clock = { nowMs: () => 0, sleep: async () => rig.run(1000) };
  const client = { api: { call }, clock, err: () => {}, openScreen: () => undefined };
  const found = { name: 'shop', stack: await rig.api.stacks.get(context, 'shop') };
  const waves = ['web', 'db'].map((name) => [{ ID: rig.named(name).id }]);
  const finish = await beginCommand(client, { found, verb, waves, flags: {} }, context.signal);
  await finish(waves[0]);
  await rig.deploy(pair);
  await expect(finish(waves[0])).rejects.toThrow('has taken over');
});

it('refuses a command for a service of another stack, or beyond the role', async () => {
  const rig = await deployedPair();
  await rig.deploy({ app: {} }, { name: 'blog' });
  const [{ ID }] = (await rig.api.stacks.get(context, 'blog')).Services;
  await expect(command(rig, 'stop', [ID])).rejects.toThrow('no service of the stack shop');
  rig.caller.authorizeSpec = () => Promise.reject(new Error('needs the admin role'));
  await expect(command(rig, 'stop', ['db'])).rejects.toThrow('admin role');
});

it('stops a database only once its client on a suspect node is given up', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ db: {}, web: {} });
  const Waves = [[rig.named('web').id], [rig.named('db').id]];
  const [{ nodeId }] = rig.view.tasksOfService(Waves[0][0]);
  rig.playsNodes = false;
  await rig.api.stacks.command(rig.caller, 'shop', { Verb: 'stop', Waves });
  rig.run();
  const isStopped = [true, false].map((mayReturn) => {
    rig.nodeState(nodeId, NodeState.nodeDown, mayReturn);
    rig.run(2000);
    return rig.named('db').current.spec.labels.has(VerbLabel.stopped);
  });
  expect(isStopped).toEqual([false, true]);
});
