import { expect, test } from 'vitest';
import { endpointSetOf } from '../../../../manager/agents/dispatcher/endpoint-set.ts';
import { UpdateFailureAction } from '../../../../proto/gen/specs.ts';
import { portEntries } from '../../../../worker/dataplane/kernel/frontend-entries.ts';
import { boundPorts } from '../../../../worker/dataplane/proxy-share.ts';
import { admit } from '../../../lib/manager/admission.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const label = 'shoal.ports.address';
const route = { 'shoal.http.host': 'a.example', 'shoal.http.port': '80' };
const guarded = { ...route, 'shoal.http.allow': '10.0.0.0/8' };
const db = (port = {}, more = {}) => ({
  app: { image: 'postgres:17', ports: [{ target: 5432, published: '5432', ...port }], ...more },
});
const web = (labels, port = {}, image = 'web:1') => ({
  app: { image, labels, ports: [{ target: 80, published: '8080', ...port }] },
});
const everywhere = { host_ip: '0.0.0.0' };
const closing = { options: { Answers: ['close/app'] } };
const portNotes = ({ Warnings }) =>
  Warnings.map(({ Message }) => Message).filter((text) => text.startsWith('port '));
const reach = (rig) =>
  rig
    .named('app')
    .current.spec.endpoint.ports.map(({ addresses, admitsContainers }) =>
      admitsContainers ? `${addresses}+containers` : addresses.join() || 'open',
    )
    .join(' ');
const closed = '127.0.0.1+containers';

/** Updates the service through Docker's API, and returns the warnings. An undefined `address` removes the label. */
function update(rig, address, edit = (_spec) => ({})) {
  const { id, current } = rig.named('app');
  const labels = new Map(current.spec.labels).set(label, address);
  if (address === undefined) labels.delete(label);
  const spec = { ...current.spec, labels, ...edit(current.spec) };
  const change = admit(rig.view, { kind: 'update', ref: id, version: current.version, spec });
  rig.fixture.change(change);
  rig.run(60_000);
  return change.result;
}

/** A database as 0.7.0 has stored it: open, without the label. */
async function openDatabase() {
  const rig = new ReleasesRig({ level: 7 });
  await rig.deploy(db(everywhere));
  expect(rig.named('app').current.spec.labels.has(label)).toBe(false);
  const value = { ...rig.view.cluster().lifecycle, level: 8 };
  rig.fixture.change({ ops: [putValue('c1', { kind: 'clusterLifecycle', value })] });
  return rig;
}

test.each([
  ['a database', db(), closed],
  ['another published number', db({ published: '15432' }), closed],
  ['no published number', db({ published: undefined }), closed],
  ['host mode', db({ mode: 'host' }), closed],
  [
    "a port in the database's variables",
    db({ target: 54 }, { environment: { PGPORT: '54' } }),
    closed,
  ],
  ['a port in its command', db({ target: 54 }, { command: ['postgres', '-p', '54'] }), closed],
  ['a database in an image of another name', db({}, { image: 'mine:1' }), closed],
  ['a guarded route', web(guarded), closed],
  ['every address', db(everywhere), 'open'],
  ['every IPv6 address', db({ host_ip: '::' }), 'open'],
  ['one address', db({ host_ip: '::1' }), '::1'],
  ["another port of a database's image", db({ target: 80 }), 'open'],
  ['an unguarded route', web(route), 'open'],
  ['a port beside the routed one', web(guarded, { target: 22 }), 'open'],
  ['UDP beside a route', web(guarded, { protocol: 'udp' }), 'open'],
])('a deploy of %s', async (_, services, expected) => {
  const rig = new ReleasesRig();
  const { Plan, State } = await rig.deploy(services);
  expect([State, reach(rig)]).toEqual(['succeeded', expected]);
  expect(portNotes(Plan)).toHaveLength(expected === closed ? 1 : 0);
  expect(await rig.plan(services)).toMatchObject({ Unchanged: true, Questions: [] });
});

test('the kernel translates a closed port for containers alone', async () => {
  const rig = new ReleasesRig();
  expect(portNotes((await rig.deploy(db())).Plan)).toEqual([
    'port 5432 leads to PostgreSQL, so it is open only on loopback and inside the cluster: to open it to everyone, publish 0.0.0.0:5432:5432',
  ]);
  const collections = () => {
    const set = endpointSetOf(rig.view, rig.named('app').id, 1);
    return portEntries(set, ['10.0.0.9'], boundPorts([set], [])).map((one) => one.collection);
  };
  expect(collections()).toEqual(['container_ports', 'picker', 'ports', 'port_backends']);
  await rig.deploy(db({ host_ip: '127.0.0.1' }));
  expect(collections()).toEqual([]);
});

test('a cluster of level 7 closes the port to containers too', async () => {
  const rig = new ReleasesRig({ level: 7 });
  await rig.deploy(db());
  expect(rig.named('app').current.spec.labels.get(label)).toBe('127.0.0.1:5432:5432');
  expect(() => update(rig, '0.0.0.0:5432:5432')).toThrow('newer version');
  await rig.deploy(db(everywhere));
  expect(reach(rig)).toBe('open');
});

test('an open port is a risk until a deploy names its address, or asks and closes it', async () => {
  const rig = await openDatabase();
  const risks = async () =>
    (await rig.api.risks.list(rig.caller.context)).filter(
      ({ Kind }) => Kind === 'database-exposed',
    );
  expect(await risks()).toHaveLength(1);
  await expect(rig.deploy(db())).rejects.toThrow(
    /publish 0.0.0.0:5432:5432. \[--accept close\/app/,
  );
  const renamed = await rig.plan({ next: db().app }, { options: { Prune: true } });
  expect(renamed.Questions.map(({ ID }) => ID)).toContain('close/next');
  const starts = rig.started.length;
  await rig.deploy(db(everywhere));
  expect([reach(rig), await risks(), rig.started.length]).toEqual(['open', [], starts]);
  await rig.deploy(db(), closing);
  expect([reach(rig), await risks()]).toEqual([closed, []]);
});

test('rollbacks and image updates leave an open port open, and a closed one closed', async () => {
  const rig = await openDatabase();
  rig.registryGeneration += 1;
  await rig.finish(await rig.api.updates.update(rig.caller, 'shop', {}));
  await rig.rollBack();
  expect(reach(rig)).toBe('open');
  const { Number: closedRelease } = await rig.deploy(db(), closing);
  expect(portNotes((await rig.rollBack({ To: 3 })).Plan)).toEqual([
    expect.stringContaining('stays open only on loopback'),
  ]);
  expect(reach(rig)).toBe(closed);
  await rig.deploy(db(everywhere));
  const { Plan } = await rig.rollBack({ To: closedRelease });
  expect([reach(rig), portNotes(Plan)]).toEqual([
    'open',
    [expect.stringContaining('stays open to everyone')],
  ]);
});

test('a new guard closes the port, also if its release fails', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(web(route));
  expect((await rig.plan(web(guarded))).Questions).toMatchObject([{ ID: 'close/app' }]);
  expect((await rig.deploy(web(guarded, {}, 'web:crash'), closing)).State).toBe('rolled-back');
  expect(reach(rig)).toBe(closed);
  expect((await rig.deploy(web(guarded, everywhere, 'web:crash'))).State).toBe('rolled-back');
  expect(reach(rig)).toBe(closed);
});

test.each([
  ['another mode', { app: { ...web(guarded, {}, 'web:crash').app, deploy: { mode: 'global' } } }],
  ['another name', { next: web(guarded, {}, 'web:crash').app }],
])('a failed release that closes the port under %s leaves it closed', async (_, services) => {
  const rig = new ReleasesRig();
  await rig.deploy(web(guarded, everywhere));
  const options = { Prune: true, Answers: ['close/app', 'close/next'] };
  expect((await rig.deploy(services, { options })).State).toBe('rolled-back');
  expect(reach(rig)).toBe(closed);
});

test('a rollback brings a removed port back closed', async () => {
  const rig = await openDatabase();
  await rig.deploy(db({}, { ports: [] }));
  await rig.rollBack();
  expect(reach(rig)).toBe(closed);
});

test('a rollback reopens a port that is not private', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(web(route));
  await rig.deploy(web(route, { host_ip: '127.0.0.1' }));
  await rig.rollBack();
  expect(reach(rig)).toBe('open');
});

test("a service's own rollbacks do not reopen its port", async () => {
  const rig = new ReleasesRig();
  await rig.deploy(web(guarded, everywhere));
  update(rig, '127.0.0.1:8080:80', ({ task, update: config }) => ({
    task: { ...task, container: { ...task.container, image: 'web:crash' } },
    update: { ...config, failureAction: UpdateFailureAction.updateRollback },
  }));
  expect(rig.named('app').current.spec.task.container.image).toMatch(/^web:1/);
  expect(reach(rig)).toBe('127.0.0.1');
  update(rig, '0.0.0.0:8080:80');
  update(rig, 'cluster:8080:80');
  const { id, current } = rig.named('app');
  rig.fixture.change(admit(rig.view, { kind: 'rollback', ref: id, version: current.version }));
  expect(reach(rig)).toBe(closed);
});

test('an update without the address keeps it, also under another number', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(web(route, { host_ip: '127.0.0.1' }));
  expect(portNotes((await rig.deploy(web(route, {}, 'web:2'))).Plan)).toEqual([
    'port 8080 stays open only on 127.0.0.1: to open it to everyone, publish 0.0.0.0:8080:80',
  ]);
  update(rig, undefined);
  expect(reach(rig)).toBe('127.0.0.1');
  update(rig, '127.0.0.1:8080:80', ({ endpoint }) => ({
    endpoint: { ...endpoint, ports: [{ ...endpoint.ports[0], publishedPort: 8081 }] },
  }));
  expect(rig.named('app').current.spec.labels.get(label)).toBe('127.0.0.1:8081:80');
  update(rig, '127.0.0.1:8081:80', ({ endpoint }) => ({ endpoint: { ...endpoint, ports: [] } }));
  expect(rig.named('app').current.spec.labels.has(label)).toBe(false);
});

test("Docker's API leaves an open port open, and names the label that closes it", async () => {
  const rig = await openDatabase();
  expect(update(rig, undefined)).toContainEqual(expect.stringContaining(`${label}=127.0.0.1:5432`));
  expect(reach(rig)).toBe('open');
});
