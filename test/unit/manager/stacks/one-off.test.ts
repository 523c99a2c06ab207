import { expect, test } from 'vitest';

import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { overlaySetOf } from '../../../../manager/agents/dispatcher/overlay-set.ts';
import { runJobChange } from '../../../../manager/controlapi/services/job.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { followOneOff } from '../../../../manager/stacks/one-offs/one-off-client.ts';
import { deadlines } from '../../../../manager/deadlines.ts';
import { isPlaced, taskError } from '../../../../manager/store/task-state.ts';
import { readProject } from '../../../../node/httpapi/shapes/release-reader.ts';
import { newTaskStatus, TaskState } from '../../../../proto/gen/objects.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { ReleasesRig, requestOf } from '../../../lib/manager/releases-rig.ts';

const data = '/var/lib/postgresql/data';
const mount = (source, target, subpath) => ({
  type: 'volume',
  source,
  target,
  volume: { subpath },
});
const volumes = { pg: { name: 'shop_pg' }, files: { name: 'shop_files' } };
const db = { volumes: [mount('pg', data)] };
const web = { volumes: [mount('files', '/files')] };

async function run(rig, services, OneOff = {}, PreferredNodes = {}) {
  const body = new JsonFields(
    requestOf(services, { volumes, options: { OneOff, PreferredNodes } }),
  );
  const project = readProject(body, ({ message }) => message);
  const { ID } = await rig.api.stacks.createOneOff(rig.caller, 'shop', project, {});
  rig.run();
  const task = () => rig.view.tasksOfService(ID)[0];
  const { spec } = rig.view.service(ID).current;
  const readOnly = spec.task.container.mounts.filter((one) => one.readOnly);
  const start = async () => {
    await rig.api.stacks.startOneOff(rig.caller.context, task().id);
    rig.run();
  };
  return { ID, spec, task, start, readOnly: readOnly.map(({ target }) => target) };
}

test('a one-off writes beside its service, without its names and ports, once its client starts it', async () => {
  const rig = new ReleasesRig();
  const labels = { 'shoal.http.host': 'shop.test' };
  const served = { ...web, hostname: 'www', ports: [{ target: 80, published: '8080' }], labels };
  await rig.deploy({ web: served }, { volumes });
  const { ID, spec, task, start, readOnly } = await run(rig, {
    web: { ...served, image: 'web:hang', environment: { A: '1', VIRTUAL_HOST: 'shop.test' } },
  });
  rig.run(10_000);
  expect(rig.started).toEqual(['web web:1']);
  await start();
  expect(rig.started).toHaveLength(2);
  expect(readOnly).toEqual([]);
  expect(spec.task.container.labels.get('traefik.enable')).toBe('false');
  expect(spec.task.container.env).toEqual(['A=1']);
  expect(task().nodeId).toBe(rig.view.tasksOfService(rig.named('web').id)[0].nodeId);
  expect(overlaySetOf(rig.view, ID)).toMatchObject({
    ports: [],
    route: undefined,
    networks: [{ names: [spec.name] }],
  });
  expect((await rig.plan({ web: served }, { volumes })).Unchanged).toBe(true);
  await expect(start()).rejects.toMatchObject({ code: 'conflict' });
  expect(() => runJobChange(rig.view.service(ID), true)).toThrow('is a one-off');
});

test.each([
  ['the service itself', db, { db }, [data]],
  ['another service', db, { backup: { volumes: [mount('pg', '/b'), ...web.volumes] } }, ['/b']],
  [
    'a parent',
    { volumes: [mount('pg', data, 'a')] },
    { all: { volumes: [mount('pg', '/b')] } },
    ['/b/a'],
  ],
  [
    'a sibling',
    { volumes: [mount('pg', data, 'a')] },
    { b: { volumes: [mount('pg', '/b', 'ab')] } },
    [],
  ],
])('the directory of a running database, mounted by %s', async (_, server, oneOff, expected) => {
  const rig = new ReleasesRig();
  await rig.deploy({ db: server }, { volumes });
  const { readOnly, task } = await run(rig, oneOff);
  expect(readOnly).toEqual(expected);
  expect(task().nodeId).toBe(rig.view.tasksOfService(rig.named('db').id)[0].nodeId);
});

test("a one-off that writes to a database's directory holds back its server and other one-offs", async () => {
  const rig = new ReleasesRig();
  const first = await run(rig, { backup: { volumes: [mount('pg', '/b')] } });
  expect(first.readOnly).toEqual([]);
  expect((await run(rig, { db })).readOnly).toEqual([data]);
  const release = await rig.start({ db }, { volumes });
  rig.run(10_000);
  const [server] = rig.view.tasksOfService(rig.named('db').id);
  expect(isPlaced(server)).toBe(false);
  expect(taskError(server, rig.view)).toContain(`the one-off ${first.spec.name} still writes`);
  await first.start();
  expect((await rig.finish(release)).State).toBe('succeeded');
  expect(rig.view.task(server.id).nodeId).toBe(first.task().nodeId);
});

test('a one-off waits for a database server that is still stopping', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ db }, { volumes });
  rig.playsNodes = false;
  await rig.api.stacks.remove(rig.caller, 'shop', false);
  rig.run();
  const { readOnly, task } = await run(rig, { db });
  expect([readOnly, isPlaced(task())]).toEqual([[], false]);
  rig.playsNodes = true;
  rig.run();
  expect(isPlaced(task())).toBe(true);
});

test('a constraint in the local file does not move the data', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web }, { volumes });
  const [{ nodeId }] = rig.view.tasksOfService(rig.named('web').id);
  const deploy = { placement: { constraints: [`node.id!=${nodeId}`] } };
  expect((await run(rig, { web: { ...web, deploy } })).task().nodeId).toBe(nodeId);
});

test('a failed one-off is not repeated, and stays for a day', async () => {
  const rig = new ReleasesRig();
  const { ID, task } = await run(
    rig,
    { web: { image: 'web:crash', restart: 'always' } },
    { Detach: true },
  );
  rig.run(2 * deadlines.oneOffLeaseMs);
  expect([rig.started.length, task().reportedState]).toEqual([1, TaskState.failed]);
  rig.advance(86_400_000);
  rig.run();
  expect(rig.view.service(ID)).toBeUndefined();
  expect(rig.names('networks')).toEqual(['ingress']);
});

test('a one-off lasts while its client is followed, and a new leader grants a whole lease', async () => {
  const rig = new ReleasesRig();
  const { ID, spec } = await run(rig, { web });
  const clock = { nowMs: () => rig.nowMs, sleep: async () => rig.run(1000) };
  const parts = { proposer: rig.proposer, newSetId: rig.proposer.newSetId, clock };
  const statuses = followOneOff(parts, rig.caller.context, ID, spec.oneOff);
  for (const untilMs = rig.nowMs + 3 * deadlines.oneOffLeaseMs; rig.nowMs < untilMs;)
    await statuses.next();
  rig.newLeader();
  rig.run(deadlines.oneOffLeaseMs - 1000);
  expect(rig.view.service(ID)).toBeDefined();
  rig.run(2000);
  expect(rig.view.service(ID)).toBeUndefined();
});

test('a manager that has stopped ends the statuses of a one-off', async () => {
  const rig = new ReleasesRig();
  const { ID, spec } = await run(rig, { web });
  const clock = { nowMs: () => rig.nowMs, sleep: async () => rig.run(1000) };
  const barrier = () => Promise.reject(new ShoalError('unavailable', 'the manager is stopping'));
  const parts = { proposer: { view: rig.view, barrier }, newSetId: rig.proposer.newSetId, clock };
  const statuses = followOneOff(parts, rig.caller.context, ID, {
    ...spec.oneOff,
    isAttached: false,
  });
  await expect(Array.fromAsync(statuses)).rejects.toThrow('the manager is stopping');
});

test.each(
  ['n1', 'n2'].flatMap((node) => [
    [node, 'volume', 'files'],
    [node, 'bind', '/srv/files'],
  ]),
)('new data goes to %s, where another service needs the %s', async (node, type, source) => {
  const rig = new ReleasesRig();
  const app = {
    volumes: [
      {
        type,
        source,
        target: '/files',
        ...(type === 'bind' && { bind: { create_host_path: true } }),
      },
    ],
  };
  const other = { ...app, deploy: { placement: { constraints: [`node.id==${node}`] } } };
  const { VolumeNodes } = await rig.plan({ app, other }, { volumes });
  expect((await run(rig, { app }, {}, VolumeNodes)).task().nodeId).toBe(node);
  const elsewhere = { shop_files: node === 'n1' ? 'n2' : 'n1' };
  expect((await run(rig, { app }, {}, elsewhere)).task().nodeId).toBe(node);
});

test('a rollback skips the releases that only started dependencies', async () => {
  const rig = new ReleasesRig();
  const forOneOff = { volumes, options: { ForOneOff: true } };
  await rig.deploy({ db }, forOneOff);
  await rig.deploy({ db, web }, { volumes });
  await expect(rig.rollBack()).rejects.toThrow(/no earlier release.*"compose run"/);
  const changed = { ...db, image: 'db:2' };
  await rig.deploy({ db: changed }, forOneOff);
  await rig.deploy({ db: changed, web: { ...web, image: 'web:2' } }, { volumes });
  expect(await rig.rollBack()).toMatchObject({ Number: 5, RollbackTo: 2 });
  expect(await rig.rollBack({ To: 1 })).toMatchObject({ RollbackTo: 1 });
  await rig.deploy({ db: changed, web }, { volumes });
  expect(await rig.rollBack()).toMatchObject({ RollbackTo: 5 });
});

test('a rollback undoes the last deploy after a one-off has waited for a dependency', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ db, web }, { volumes });
  await rig.deploy({ db, web: { ...web, image: 'web:2' } }, { volumes });
  const [{ id, nodeId }] = rig.view.tasksOfService(rig.named('db').id);
  const value = newTaskStatus({ state: TaskState.failed, exitCode: 1 });
  const ops = [putValue(id, { kind: 'taskStatus', value })];
  rig.fixture.change({ actor: `node:${nodeId}`, reason: 'status report', ops });
  const forOneOff = { volumes, options: { ForOneOff: true } };
  expect(await rig.deploy({ db }, forOneOff)).toMatchObject({ Number: 3, State: 'succeeded' });
  expect(await rig.rollBack()).toMatchObject({ Number: 4, RollbackTo: 1 });
  await rig.deploy({ db: { ...db, image: 'db:2' } }, forOneOff);
  expect(await rig.rollBack()).toMatchObject({ RollbackTo: 4 });
});
