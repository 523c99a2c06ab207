// Shows what the labels that `shoal deploy` sets do on the managers.
import { describe, expect, test } from 'vitest';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { overlaySetOf } from '../../../../manager/agents/dispatcher/overlay-set.ts';
import { NodeState, TaskState } from '../../../../proto/gen/objects.ts';
import {
  newEndpointSpec,
  newPortConfig,
  newRestartPolicy,
  NodeAvailability,
  PublishMode,
  RestartCondition,
} from '../../../../proto/gen/specs.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { HomesRig, volumeSpec } from '../../../lib/manager/homes-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const taskOf = (rig, name) => rig.tasks(rig.named(name).id).at(-1);
const setOf = (rig, name) => overlaySetOf(rig.view, rig.named(name).id);
const errorsOf = ({ Errors }) => Errors.map(({ Message }) => Message);

describe('shoal.ports.address', () => {
  const port = (host_ip, more = {}) => ({ host_ip, published: '5432', target: 5432, ...more });
  const withLabel = (value) => {
    const ports = [
      newPortConfig({ publishedPort: 81, targetPort: 80, publishMode: PublishMode.host }),
    ];
    const spec = { endpoint: newEndpointSpec({ ports }) };
    return { mounts: [], labels: { 'shoal.ports.address': value }, spec };
  };

  test('a port with addresses reaches nodes only in fields that older ones ignore', async () => {
    const rig = new ReleasesRig();
    const dynamic = port('127.0.0.1', { published: '', protocol: 'udp' });
    const ofHost = port('192.0.2.1', { published: '81', mode: 'host' });
    const open = port(undefined, { published: '80', target: 80 });
    await rig.deploy({ db: { ports: [port('127.0.0.1'), port('::1'), dynamic, ofHost, open] } });
    expect(setOf(rig, 'db')).toMatchObject({
      ports: [{ publishedPort: 80 }],
      addressedPorts: [
        { publishedPort: 5432, addresses: ['127.0.0.1', '::1'] },
        { publishedPort: 30_000, addresses: ['127.0.0.1'] },
      ],
    });
    expect(assignmentOf(rig.view, taskOf(rig, 'db'))).toMatchObject({
      hostPorts: [],
      addressedHostPorts: [{ publishedPort: 81, addresses: ['192.0.2.1'] }],
    });
  });

  test('a rollback restores the address', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db: { ports: [port('127.0.0.1')] } });
    await rig.deploy({ db: { ports: [port('0.0.0.0')] } });
    expect(setOf(rig, 'db')).toMatchObject({ ports: [{ addresses: [] }], addressedPorts: [] });
    await rig.rollBack();
    expect(setOf(rig, 'db')).toMatchObject({ ports: [], addressedPorts: [{ targetPort: 5432 }] });
  });

  test.each([
    ['127.0.0.1:82:80/tcp', 'publishes no such port'],
    ['127.0.0.1:81:80/udp', 'publishes no such port'],
    ['127.0.0.1::80', 'publishes no such port'],
    ['localhost:81:80', 'must be ADDRESS'],
    ['0.0.0.0:81:80,127.0.0.1:81:80', '0.0.0.0 alone'],
    ['[::ffff:0.0.0.0]:81:80', 'must be ADDRESS'],
  ])('%s is refused', (value, message) => {
    expect(() => new HomesRig().create('db', withLabel(value))).toThrow(message);
  });

  test('a host-mode port takes its task to the node that has the address', () => {
    const rig = new HomesRig();
    rig.nodeDescription('n3', { dataPathAddress: '192.0.2.3' });
    rig.create('db', withLabel('192.0.2.3:81:80'));
    expect(rig.running('db')).toEqual(['1@n3']);
    expect(rig.change('db', withLabel('192.0.2.9:81:80'))).toEqual([
      expect.stringContaining('no node reports the address 192.0.2.9'),
    ]);
  });

  test('a label that an older release stored has no effect, and a warning says so', () => {
    const rig = new HomesRig();
    const options = withLabel('nonsense');
    rig.createOld('db', options);
    expect(rig.change('db', options)).toEqual([expect.stringContaining('an older version')]);
    expect(rig.serviceNamed('db').current.spec.behaviours.size).toBe(0);
  });
});

test.each([
  ['shoal.health.startup', 'forever', 'must be fail or wait'],
  ['shoal.dns.self', 'yes', 'must be false or true'],
  ['shoal.container-name', 'a b', 'must be a name'],
])('%s=%s is refused', (name, value, message) => {
  expect(() => new HomesRig().create('db', { labels: { [name]: value } })).toThrow(message);
});

test('a starting task waits for its health and resolves to itself, until it runs', async () => {
  const rig = new ReleasesRig();
  await rig.start({ web: { image: 'web:hang' } });
  rig.run(1000);
  expect(assignmentOf(rig.view, taskOf(rig, 'web')).waitsForHealth).toBe(true);
  expect(setOf(rig, 'web').members).toMatchObject([{ resolvesToSelf: true }]);
  rig.report(taskOf(rig, 'web'), TaskState.running);
  expect(setOf(rig, 'web').members).toMatchObject([{ serving: true, resolvesToSelf: false }]);
});

test("only a single replica owns its service's names", async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web: { image: 'web:1' } });
  expect(setOf(rig, 'web').members).toMatchObject([{ ownsNames: true }]);
  await rig.deploy({ web: { image: 'web:1', scale: 2 } });
  expect(setOf(rig, 'web').members).toMatchObject([{ ownsNames: false }, { ownsNames: false }]);
});

test('the plan says that a finished one-shot does not run again', async () => {
  const rig = new ReleasesRig();
  const services = { seed: { image: 'seed:1' }, web: { image: 'web:1' } };
  await rig.deploy(services);
  rig.report(taskOf(rig, 'seed'), TaskState.complete);
  rig.run(2000);
  const { Services } = await rig.plan(services);
  expect(Services.filter(({ Finished }) => Finished)).toMatchObject([{ Name: 'seed' }]);
});

test('names lead to a starting task only while none serves, and ports never do', async () => {
  const rig = new ReleasesRig();
  const ports = [{ target: 80, published: '80' }];
  await rig.start({ web: { image: 'web:hang', hostname: 'one', scale: 2, ports } });
  rig.run(1000);
  const named = { serving: true, hostNames: expect.arrayContaining(['one']) };
  expect(setOf(rig, 'web')).toMatchObject({ members: [named, named], endpoints: [] });
  const healthy = taskOf(rig, 'web');
  rig.report(healthy, TaskState.running);
  expect(setOf(rig, 'web').members.filter(({ serving }) => serving)).toMatchObject([
    { id: healthy.id },
  ]);
});

test('names lead to a task of any service that waits only for the port of its route', async () => {
  const rig = new ReleasesRig();
  rig.playsNodes = false;
  const labels = { 'shoal.http.host': 'a.test', 'shoal.http.port': '80' };
  await rig.api.createService(context, volumeSpec('web', { mounts: [], labels }));
  const { id } = rig.view.services()[0];
  rig.run(1000);
  rig.report(rig.tasks(id)[0], TaskState.starting);
  expect(overlaySetOf(rig.view, id)).toMatchObject({ members: [{ serving: true }], endpoints: [] });
});

test('the condition started is met before the dependency is healthy', async () => {
  const rig = new ReleasesRig();
  const after = (value) => ({ deploy: { labels: { 'shoal.depends-on': value } } });
  const [web, api, late] = ['db:started', 'db:healthy', 'api:started'].map(after);
  await rig.start({ db: { image: 'db:hang' }, web, api, late });
  rig.run(10_000);
  expect(rig.started).toEqual(['db db:hang', 'web web:1']);
});

test('a deploy refuses a dependency that neither the project nor the cluster has', async () => {
  const rig = new ReleasesRig();
  const errors = async (name, others = {}) =>
    errorsOf(await rig.plan({ web: { 'x-shoal': { depends_on: [name] } }, ...others }));
  expect(await errors('cahce:started', { cache: {} })).toEqual([
    'label shoal.depends-on: the stack has no service "cahce"; did you mean "cache"?',
  ]);
  expect(await errors('cache', { cache: {} })).toEqual([]);
  expect(await errors('cache')).toEqual([expect.stringContaining('has no service "cache"')]);
  await rig.deploy({ cache: {} });
  expect(await errors('cache')).toEqual([]);
});

describe('shoal.vip', () => {
  const networks = {
    default: { name: 'shop_default', ipam: { config: [{ subnet: '172.22.1.0/24' }] } },
  };
  const at = (ipv4_address, more = {}) => ({ networks: { default: { ipv4_address } }, ...more });
  const vipOf = (rig, name) => setOf(rig, name).networks[0].vip;

  test('services that a release starts earlier leave the address free', async () => {
    const rig = new ReleasesRig();
    const depends_on = { db: { condition: 'service_healthy', required: true } };
    const services = {
      db: {},
      a: at('172.22.1.2', { depends_on }),
      b: at('172.22.1.3', { depends_on }),
    };
    expect(await rig.deploy(services, { networks })).toMatchObject({ State: 'succeeded' });
    expect(['a', 'b'].map((name) => vipOf(rig, name))).toEqual(['172.22.1.2', '172.22.1.3']);
    expect((await rig.plan(services, { networks })).Unchanged).toBe(true);
  });

  test('a changed address frees the old one', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ a: at('172.22.1.200') }, { networks });
    await rig.deploy({ a: at('172.22.1.201') }, { networks });
    await rig.deploy({ a: at('172.22.1.201'), b: at('172.22.1.200') }, { networks });
    expect(['a', 'b'].map((name) => vipOf(rig, name))).toEqual(['172.22.1.201', '172.22.1.200']);
  });

  test.each([
    ['172.22.2.9', 'not a host address of the subnet 172.22.1.0/24'],
    ['172.22.1.255', 'not a host address'],
    ['172.22.1.1', 'gateway'],
    ['172.22.1.200', 'taken by service shop_a'],
    ['172.22.1.2', 'taken by task shop_a.1'],
  ])('%s is refused', async (address, message) => {
    const rig = new ReleasesRig();
    const a = at('172.22.1.200');
    await rig.deploy({ a }, { networks });
    const plan = await rig.plan({ a, b: at(address) }, { networks });
    expect(errorsOf(plan)).toEqual([expect.stringContaining(message)]);
  });
});

describe('shoal.restart.lost', () => {
  const restart = newRestartPolicy({ condition: RestartCondition.restartNone });
  const drain = (rig) => rig.nodeSpec('n1', { availability: NodeAvailability.drain });
  const lose = (rig) => rig.nodeState('n1', NodeState.nodeDown);
  const fail = (rig) => rig.report(rig.live('web'), TaskState.failed);

  test.each([
    ['true', 'drained', drain, 'n2'],
    ['true', 'lost', lose, 'n2'],
    ['true', 'failed', fail, undefined],
    ['false', 'drained', drain, undefined],
  ])('=%s, for a task that is %s', (value, _, happen, nodeId) => {
    const rig = new HomesRig();
    rig.create('web', { mounts: [], labels: { 'shoal.restart.lost': value }, task: { restart } });
    happen(rig);
    rig.run(10_000);
    expect(rig.live('web')?.nodeId).toBe(nodeId);
  });
});

test('a container name finds the task, unless two services have it', async () => {
  const rig = new ReleasesRig();
  const services = { db: { container_name: 'my.db' } };
  await rig.deploy(services);
  expect(rig.api.containers.find('my.db').taskId).toBe(taskOf(rig, 'db').id);
  expect(rig.api.containers.find('my')).toBeUndefined();
  await rig.deploy(services, { name: 'blog' });
  expect(() => rig.api.containers.find('my.db')).toThrow('use blog_db.1 or shop_db.1');
});

describe('shoal.placement.sticky', () => {
  const sticky = { mounts: [], labels: { 'shoal.placement.sticky': 'true' } };

  test('the service waits for its node, also after it was scaled to 0, until a constraint moves it', () => {
    const rig = new HomesRig();
    rig.create('vpn', { ...sticky, replicas: 2 });
    expect(rig.running('vpn').toSorted()).toEqual(['1@n1', '2@n1']);
    rig.change('vpn', { ...sticky, replicas: 0 });
    rig.run(10_000);
    expect(rig.tasks(rig.serviceNamed('vpn').id)).toEqual([]);
    rig.nodeSpec('n1', { availability: NodeAvailability.drain });
    rig.change('vpn', sticky);
    expect(rig.error('vpn')).toContain('the service stays on n1');
    rig.change('vpn', { ...sticky, constraints: ['node.hostname==n3'] });
    rig.run(10_000);
    rig.nodeSpec('n1', { availability: NodeAvailability.active });
    rig.change('vpn', { ...sticky, image: 'vpn:2' });
    rig.run(10_000);
    expect(rig.running('vpn')).toEqual(['1@n3']);
  });

  test('a node on which no task ran is not remembered', () => {
    const rig = new HomesRig();
    rig.rejecting.add('n1');
    rig.create('vpn', sticky);
    rig.run(300_000);
    expect(rig.running('vpn')).toEqual(['1@n2']);
  });

  test('a drain does not move its volume', () => {
    const rig = new HomesRig();
    rig.create('vpn', { ...sticky, mounts: ['data'] });
    rig.nodeSpec('n1', { availability: NodeAvailability.drain });
    rig.run(10_000);
    expect(rig.volume().operation.error).toContain('has the label shoal.placement.sticky');
  });
});

test.each([
  ['data', {}],
  ['/srv/media', { 'shoal.volumes.paths': '/srv/media' }],
])('a labelled reader of %s that is placed first decides the node', (name, more) => {
  const rig = new HomesRig();
  const labels = { 'shoal.volumes': 'shared', ...more };
  rig.create('reader', { mounts: [`${name}:ro`], labels });
  expect(rig.volume(name).home.nodeId).toBe('n1');
  rig.create('writer', { mounts: [name], labels });
  expect([rig.running('reader'), rig.running('writer')]).toEqual([['1@n1'], ['1@n1']]);
});
