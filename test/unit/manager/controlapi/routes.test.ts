// HTTP routes through the control API over a real store: claims, ports, settings and reports.
import { describe, expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { predefinedNetworkIds } from '../../../../common/pure/net/network-kinds.ts';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { updateClusterChange } from '../../../../manager/controlapi/cluster/cluster.ts';
import { RouteControl } from '../../../../manager/routes/route-control.ts';
import { Freshness } from '../../../../manager/orchestrator/slot/freshness.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { servedRoutes } from '../../../../manager/specs/routes/routes.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { newNodeRouteReport } from '../../../../proto/gen/routes.ts';
import * as specs from '../../../../proto/gen/specs.ts';
import { context, ControlRig, spec } from '../../../lib/manager/control-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

function labelled(name, labels, fields = {}) {
  const entries = Object.entries(labels).map(([key, value]) => [`shoal.http.${key}`, value]);
  return spec(name, { labels: new Map(entries), ...fields });
}

function published(publishedPort, fields = {}) {
  const port = specs.newPortConfig({ publishedPort, targetPort: 80, ...fields });
  return { endpoint: specs.newEndpointSpec({ ports: [port] }) };
}

function start() {
  const rig = new ControlRig();
  const { api, proposer } = rig;
  const { fixture, view } = proposer;
  const cluster = objects.newCluster({
    id: 'c1',
    spec: specs.newClusterSpec({ name: 'default', heartbeatPeriodNs: 5e9, nodeCertExpiryNs: 4e12 }),
    lifecycle: objects.newClusterLifecycle({ level: newestLevel }),
  });
  const ingress = objects.newNetwork({
    id: 'net1',
    spec: specs.newNetworkSpec({ name: 'ingress', driver: 'overlay', ingress: true }),
    network: objects.newNetworkAllocation({ subnet: '10.0.0.0/24', gateway: '10.0.0.1' }),
  });
  fixture.change({ ops: [createOp({ kind: 'cluster', value: cluster })] });
  fixture.change({ ops: [createOp({ kind: 'network', value: ingress })] });
  const update = async (wanted, options?) => {
    const { meta } = await api.getService(context, wanted.name);
    return (await api.updateService(context, wanted.name, meta.version, wanted, options)).warnings;
  };
  const allocate = (id) => {
    const now = { nowMs: 0, clusterMs: 1 };
    const { sets } = new Allocator().decide(view, `service/${id}`, now, { spend: () => true });
    for (const set of sets) fixture.change(set);
  };
  /**
   * Computes the request `first`, commits `second` before it, and returns the outcome of `first`.
   */
  const race = async (first, second) => {
    const release = proposer.holdOnce();
    const count = proposer.requests.length;
    const held = first();
    await expect.poll(() => proposer.requests.length).toBeGreaterThan(count);
    await second();
    release();
    return await held;
  };
  const claims = (id) =>
    view.claimsOf(id).flatMap(({ space, key }) => (space === 'route' ? key : []));
  const configure = (changed) => api.routes.updateSettings(context, changed);
  const create = (wanted) => rig.create(wanted);
  return { rig, api, fixture, view, create, update, allocate, race, claims, configure };
}

const shop = labelled('shop', { host: 'shop.test' });

describe('the default route', () => {
  const any = labelled('any', { host: '*' });

  test('belongs to one service', async () => {
    const { create } = start();
    await create(any);
    await expect(create(labelled('twin', { host: 'a.test,*' }))).rejects.toThrow(
      'service any already has the default route',
    );
  });

  test.each([
    [{ path: '/api' }, 'which takes every path'],
    [{ tls: 'auto' }, 'has no name to issue a certificate for'],
    [{ host: 'a.test', 'redirect-from': '*' }, 'must not be a wildcard'],
  ])('is refused with %j', async (labels, message) => {
    await expect(start().create(labelled('any', { host: '*', ...labels }))).rejects.toThrow(
      message,
    );
  });
});

describe('a host and path', () => {
  test('belong to one service until it gives them up', async () => {
    const { api, create, update, claims } = start();
    await create(labelled('shop', { host: 'shop.test,www.test' }));
    await create(labelled('api', { host: 'shop.test', path: '/api' }));
    await expect(create(labelled('twin', { host: 'Shop.Test.', path: '/api/' }))).rejects.toThrow(
      'label shoal.http.host: service api already has the route shop.test/api',
    );
    await update(shop);
    expect(claims('s1')).toEqual(['shop.test/']);
    await update(labelled('api', { host: 'www.test' }));
    await expect(update(shop, { rollback: true })).rejects.toThrow('service api already has');
    await api.removeService(context, 'api');
    await update(shop, { rollback: true });
    expect(claims('s1')).toEqual(['shop.test/', 'www.test/']);
  });

  test('go to one of two concurrent services', async () => {
    const { create, race } = start();
    await create(labelled('first', { host: 'first.test' }));
    const twin = labelled('twin', { host: 'shop.test' });
    await expect(
      race(
        () => create(shop),
        () => create(twin),
      ),
    ).rejects.toThrow('service twin already has');
  });

  test('are not taken back from another service by an automatic rollback', async () => {
    const { api, fixture, view, create, update, allocate, claims } = start();
    const original = labelled('shop', { host: 'a.test,b.test' });
    await create(original);
    await update(labelled('shop', { host: 'c.test' }));
    await create(labelled('other', { host: 'b.test' }));
    const value = view.service('s1').previous.spec;
    fixture.change({ ops: [putValue('s1', { kind: 'serviceSpec', value })] });
    allocate('s1');
    expect(claims('s1')).toEqual(['a.test/']);
    expect(servedRoutes(view, view.service('s1'))[0].hosts).toEqual(['a.test']);
    expect((await api.routes.list(context))[0].Problems).toContain(
      'service other has taken b.test/',
    );
    await update(original);
    await api.removeService(context, 'other');
    allocate('s1');
    expect(claims('s1')).toEqual(['a.test/', 'b.test/']);
  });
});

describe('the ports of routes', () => {
  const secure = labelled('shop', { host: 'shop.test', tls: 'internal' });
  const hostMode = { publishMode: specs.PublishMode.host };
  const needs = (label, port) =>
    `label shoal.http.${label} needs port ${port} on every node, but service web publishes it`;
  const needed = (label, port) =>
    `port ${port} cannot be published: label shoal.http.${label} of service shop`;

  test.each([[{}], [hostMode]])('are refused while a service publishes them (%o)', async (mode) => {
    const { create, update } = start();
    await create(spec('web', published(80, mode)));
    await expect(create(shop)).rejects.toThrow(needs('host', 80));
    await update(spec('web', published(443, mode)));
    await create(shop);
    await expect(update(secure)).rejects.toThrow(needs('tls', 443));
  });

  test.each([[{}], [hostMode]])(
    'cannot be published while a route needs them (%o)',
    async (mode) => {
      const { api, create, update } = start();
      await create(secure);
      await create(spec('web', published(80, { ...mode, protocol: specs.PortProtocol.udp })));
      await expect(update(spec('web', published(80, mode)))).rejects.toThrow(needed('host', 80));
      await expect(update(spec('web', published(443, mode)))).rejects.toThrow(needed('tls', 443));
      await api.removeService(context, 'shop');
      await update(spec('web', published(80, mode)));
    },
  );

  test('go to the first of a concurrent route and publisher', async () => {
    const web = spec('web', published(80));
    const one = start();
    const two = start();
    await expect(
      one.race(
        () => one.create(shop),
        () => one.create(web),
      ),
    ).rejects.toThrow(needs('host', 80));
    await expect(
      two.race(
        () => two.create(web),
        () => two.create(shop),
      ),
    ).rejects.toThrow(needed('host', 80));
  });

  test('can replace the published port of the same service, but not join it', async () => {
    const { view, create, update } = start();
    await create(spec('shop', published(80)));
    await expect(update({ ...shop, ...published(80) })).rejects.toThrow(
      'service shop publishes it',
    );
    await update(shop);
    expect(view.claimOwner('port/tcp', '80')).toBeUndefined();
    await update(spec('shop', published(80)));
  });

  test('move with the settings, but not to a published port', async () => {
    const { create, configure, race } = start();
    await create(spec('web', published(80)));
    await configure({ httpPort: 8080 });
    await create(shop);
    await expect(configure({ httpPort: 80 })).rejects.toThrow(
      'routes cannot use port 80: service web publishes it',
    );
    const late = () => create(spec('late', published(81)));
    await expect(race(late, () => configure({ httpPort: 81 }))).rejects.toThrow(needed('host', 81));
  });
});

describe('a routed service', () => {
  test.each(['vip', 'dnsrr'])('gets ingress addresses without a port (%s)', async (mode) => {
    const { api, fixture, view, create, allocate } = start();
    await create({ ...shop, endpoint: specs.newEndpointSpec({ mode: specs.EndpointMode[mode] }) });
    await expect(api.removeNetwork(context, 'ingress')).rejects.toMatchObject({
      fields: { userId: 's1' },
    });
    fixture.task('t1', {
      serviceId: 's1',
      desired: objects.newTaskDesired({ state: objects.TaskState.running }),
    });
    allocate('s1');
    expect(view.task('t1').addresses).toMatchObject([{ networkId: 'net1' }]);
  });

  test('keeps its tasks for a new host, but not for its first route or a new port', async () => {
    const { fixture, view, create, update } = start();
    const isStale = (id) => new Freshness(view, view.service('s1')).isStale(view.task(id));
    await create(spec('shop'));
    fixture.task('plain', { serviceId: 's1' });
    await update(shop);
    fixture.task('routed', { serviceId: 's1' });
    await update(labelled('shop', { host: 'new.test', sticky: 'cookie' }));
    expect([isStale('plain'), isStale('routed')]).toEqual([true, false]);
    await update(labelled('shop', { host: 'new.test', port: '81' }));
    expect(isStale('routed')).toBe(true);
  });

  test('cannot be a job or be on the host network', async () => {
    const { create } = start();
    const job = { kind: 'globalJob', value: specs.newGlobalJobMode() };
    const once = { ...shop, mode: specs.newServiceMode({ mode: job }) };
    await expect(create(once)).rejects.toThrow('label shoal.http.host cannot be used with a job');
    const networks = [specs.newNetworkAttachmentConfig({ target: predefinedNetworkIds.host })];
    await expect(create({ ...shop, task: { ...shop.task, networks } })).rejects.toThrow(
      'a service on the host network cannot have the label shoal.http.host',
    );
  });
});

test('labels that an older release stored do not stop updates', async () => {
  const { api, fixture, update } = start();
  const old = labelled('old', { host: 'not a/name', port: 'web' });
  fixture.service('old', { spec: old });
  expect(await update({ ...old, mode: spec('old', {}, 5).mode })).toEqual([
    expect.stringContaining('label shoal.http.host was stored by an older version'),
  ]);
  expect(await api.routes.list(context)).toEqual([]);
  expect(await update(labelled('old', { port: 'web' }))).toEqual([
    'label shoal.http.port has no effect without shoal.http.host',
  ]);
});

test('rollout labels have no effect if an older release stored them', async () => {
  const { fixture, update } = start();
  const old = spec('old', { labels: new Map([['shoal.update.canary', 'soon']]) });
  fixture.service('old', { spec: old });
  expect(await update(old)).toEqual([
    expect.stringContaining('label shoal.update.canary was stored by an older version'),
  ]);
});

describe('the settings', () => {
  test('change one at a time, and survive an update of the swarm', async () => {
    const { api, fixture, view, configure } = start();
    const trustedProxies = ['10.0.0.0/8', '192.0.2.1', 'fd00::/8'];
    await configure({ trustedProxies, httpsPort: 8443 });
    await configure({ accessLog: true });
    const row = view.cluster();
    const { ops } = updateClusterChange(row, row.specVersion, { ...row.spec, routes: undefined });
    fixture.change({ ops });
    expect(await api.routes.settings(context)).toMatchObject({
      httpPort: 80,
      httpsPort: 8443,
      trustedProxies,
      accessLog: true,
    });
  });

  test.each([
    [{ httpPort: 443 }, 'cannot both use port 443'],
    [{ httpsPort: 65_536 }, 'invalid HTTPS port 65536'],
    [{ httpPort: 30_000 }, 'are assigned to services'],
    [{ trustedProxies: ['proxy.test'] }, 'invalid trusted proxy "proxy.test"'],
    [{ trustedProxies: ['tunnel'] }, 'or service:NAME'],
    [{ trustedProxies: ['10.0.0.0/33'] }, 'invalid trusted proxy'],
    [{ trustedProxies: Array.from({ length: 257 }, () => '::1') }, 'at most 256'],
  ])('refuse bad value %#', async (changed, message) => {
    await expect(start().configure(changed)).rejects.toThrow(message);
  });
});

test('an inspection sums the counts of the nodes, and names those with a problem', async () => {
  const { rig, fixture, create, configure } = start();
  for (const id of ['a', 'b', 'lost']) {
    const description = objects.newNodeDescription({ hostname: id });
    fixture.node(id, {
      status: objects.newNodeStatus({ state: objects.NodeState.nodeReady, description }),
    });
  }
  const counts = { requests: 3, serverErrors: 1, latencyBuckets: [{ upperMs: 5, count: 2 }] };
  const channelTo = (id) => ({
    unary: async () => {
      if (id === 'lost') throw new ShoalError('unavailable', 'no session');
      return newNodeRouteReport({ ...counts, problems: id === 'b' ? ['port 81 is taken'] : [] });
    },
  });
  const routes = new RouteControl({ proposer: rig.proposer, channelTo });
  await configure({ httpPort: 81 });
  await create(shop);
  await create(spec('db'));
  expect(await routes.inspect(context, 'shop')).toMatchObject({
    URLs: ['http://shop.test:81/'],
    Traffic: { Nodes: 2, Requests: 6, ServerErrors: 2, LatencyBuckets: [{ UpperMs: 5, Count: 4 }] },
    Problems: [
      'no healthy task: requests get 503',
      'node b: port 81 is taken',
      'node lost did not report: no session',
    ],
  });
  await expect(routes.inspect(context, 'db')).rejects.toMatchObject({ code: 'notFound' });
});

describe('guards', () => {
  const guarded = (labels, fields?) => labelled('shop', { host: 'shop.test', ...labels }, fields);

  test('refuse a sender of the PROXY protocol that is no address', async () => {
    await expect(start().configure({ proxyProtocolFrom: ['lb'] })).rejects.toThrow('sender "lb"');
  });

  test('are a problem of the route if an older release stored them', async () => {
    const { api, fixture } = start();
    const route = specs.newHttpRoute({ hosts: ['shop.test'], port: 80 });
    fixture.service('shop', { spec: guarded({ allow: '10.0.0.1' }, { route }) });
    expect((await api.routes.list(context))[0].Problems).toContainEqual(
      expect.stringContaining('label shoal.http.allow was stored by an older version'),
    );
  });

  test('claim the hosts that redirect', async () => {
    const { create } = start();
    await create(guarded({ 'redirect-from': 'old.test' }));
    await expect(create(labelled('a', { host: 'old.test' }))).rejects.toThrow(
      'service shop already',
    );
    await expect(
      create(labelled('b', { host: 'b.test', 'redirect-from': 'shop.test' })),
    ).rejects.toThrow('label shoal.http.redirect-from: service shop already');
  });

  test('need a secret with users, and keep it from being removed', async () => {
    const { api, create, update } = start();
    for (const [name, text] of Object.entries({ users: 'ann:hunter2', bad: 'hunter2' })) {
      const data = new TextEncoder().encode(text);
      await api.files.secret.create(context, { spec: specs.newSecretSpec({ name }), data });
    }
    await expect(create(guarded({ auth: 'secret:none', tls: 'off' }))).rejects.toThrow(
      'secret none not found',
    );
    await expect(create(guarded({ auth: 'secret:bad', tls: 'off' }))).rejects.toThrow(
      /but line 1 is not user:password$/,
    );
    await create(guarded({ auth: 'secret:users', tls: 'off' }));
    await expect(api.files.secret.remove(context, 'users')).rejects.toThrow('shop');
    await update(guarded({ open: 'true' }));
    await api.files.secret.remove(context, 'users');
  });

  test('name a published port that bypasses them', async () => {
    const { api, create, update } = start();
    await create(shop);
    expect(await update(guarded({ allow: '10.0.0.1' }, published(8080)))).toContainEqual(
      expect.stringContaining("port 8080 goes around the route's guards, and is open to everyone"),
    );
    const [route] = await api.routes.list(context);
    expect(route.Guards).toEqual(['allow=10.0.0.1']);
  });
});
