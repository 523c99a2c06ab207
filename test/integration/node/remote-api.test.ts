// Calls the TLS listener of a real manager with each role, by bearer token and by client certificate.
import { once } from 'node:events';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { limits } from '../../../common/pure/limits.ts';
import { containerOperations } from '../../../node/httpapi/containers/operations.ts';
import { allRoutes } from '../../../node/httpapi/route-table.ts';
import { runCommand } from '../../e2e/lib/clients.ts';
import { VirtualClock } from '../../lib/fakes/virtual-clock.ts';
import { runShoal } from '../cli/lib/run.ts';
import { MemberDaemon } from './lib/member-daemon.ts';
import { maxNodeReaderStreams } from '../../../node/httpapi/adapter/task-container-handler.ts';

const host = '127.0.0.71';
const port = 24_876;
const remote = `tcp://${host}:${port}`;
let daemon: MemberDaemon;
let ca: string;
const tokens = { admin: '', operator: '', 'read-only': '', monitor: '' };

const local = (line: string) => runShoal(`unix://${daemon.directory}/api.sock`, line.split(' '));

function open(method, path, { token = '', body, headers = {}, ...options } = {}) {
  const login = token === '' ? {} : { authorization: `Bearer ${token}` };
  const all = { 'content-type': 'application/json', ...login, ...headers };
  const sent = request({ host, port, ca, method, path, headers: all, agent: false, ...options });
  sent.end(body === undefined ? undefined : JSON.stringify(body));
  return once(sent, 'response').then(([response]) => response);
}

async function ask(method, path, options) {
  const response = await open(method, path, options);
  const text = Buffer.concat(await response.toArray()).toString();
  return { status: response.statusCode, text, json: text === '' ? undefined : JSON.parse(text) };
}

async function statusOf(method, path, options) {
  return (await open(method, path, options)).destroy().statusCode;
}

const as = (role) => (method, path, body?) => ask(method, path, { token: tokens[role], body });
const admin = as('admin');
const operator = as('operator');
const reader = as('read-only');

const service = (Name, container = {}, task = {}, top = {}) => ({
  Name,
  Mode: { Replicated: { Replicas: 0 } },
  TaskTemplate: { ContainerSpec: { Image: 'web:1', ...container }, ...task },
  ...top,
});

async function update(caller, name, spec, query = '') {
  const { Version } = (await admin('GET', `/services/${name}`)).json;
  return await caller('POST', `/services/${name}/update?version=${Version.Index}${query}`, spec);
}

beforeAll(async () => {
  const flags = { '--api-addr': `${host}:${port}` };
  daemon = await MemberDaemon.start('one', `${host}:24870`, undefined, flags);
  await daemon.init();
  ca = (await local('ca')).out;
  for (const role of Object.keys(tokens))
    tokens[role] = (await local(`token create -q --role ${role} ${role}`)).out.trim();
});

afterAll(() => daemon[Symbol.asyncDispose]());

describe('the dashboard', () => {
  test('is served without a token, under a strict content security policy', async () => {
    const fromLink = { headers: { 'sec-fetch-site': 'cross-site' } };
    expect((await open('GET', '/', fromLink)).resume().headers.location).toBe('/ui/');
    for (const name of ['', 'app.js', 'terminal.js', 'app.css', 'icon.svg']) {
      const { statusCode, headers } = (await open('GET', `/ui/${name}`, fromLink)).resume();
      expect([name, statusCode, headers['x-content-type-options']]).toEqual([name, 200, 'nosniff']);
      expect(headers['content-security-policy']).toMatch(
        /^default-src 'none'.*frame-ancestors 'none'/,
      );
      expect(headers['content-security-policy']).not.toContain('unsafe');
    }
  });

  test('opens nothing else to a caller without a token', async () => {
    for (const path of ['/ui/../services', '/ui/%2e%2e/package.json', '/ui/main.tsx'])
      expect([path, await statusOf('GET', path)]).toEqual([path, 404]);
    expect(await statusOf('POST', '/ui/')).toBe(401);
  });
});

describe('every route of the route table', () => {
  const stub = { clock: new VirtualClock(), doctor: {} };
  const routes = allRoutes(stub, {}, {}).map((route) => ({
    ...route,
    target: route.path.replaceAll(/(\*\*)?:\w+/g, 'x'),
  }));
  const engineRoutes = [
    { method: 'GET', target: '/images/json' },
    { method: 'POST', target: '/containers/x/start' },
    { method: 'GET', target: '/events?filters={"type":["container"]}' },
    { method: 'GET', target: '/networks/x?scope=local' },
    { method: 'POST', target: '/networks/create', body: { Name: 'local', Driver: 'bridge' } },
  ];

  test('gives 401 without a token', async () => {
    for (const { method, target } of [...routes, ...engineRoutes])
      expect([method, target, await statusOf(method, target)]).toEqual([method, target, 401]);
  });

  test.each(['read-only', 'monitor'])('lets a %s token read and change nothing', async (role) => {
    const isWithheld = (path) =>
      role === 'monitor' && /^(\/shoal)?\/(secrets|configs)|\/logs(\/search)?$/.test(path);
    const hidden =
      /^\/(containers|exec|distribution|swarm\/unlockkey|shoal\/(doctor|nodes\/:id\/removal|notifiers|port-forward|seeds|stacks\/:name\/(paths|variables)|dns-providers|registries|variables|tokens|trees|volumes\/repository))/;
    for (const { method, path, target } of routes) {
      const status = await statusOf(method, target, { token: tokens[role] });
      const mayRead = ['GET', 'HEAD'].includes(method) && !hidden.test(path) && !isWithheld(path);
      expect([method, path, status !== 403]).toEqual([method, path, mayRead]);
    }
  });

  test('keeps an operator from the engine, the keys and the settings', async () => {
    const adminOnly =
      /^\/(containers|exec|swarm\/|shoal\/(addresses\/|backup|restore|dns-providers|registries|images\/(?!layers)|tokens|volumes\/(remove|prune|adopt|recover))|networks\/.*(prune|connect))/;
    // These return only a status, never the cluster's state.
    const exempt = /^(GET \/shoal\/restore|(GET|POST) \/shoal\/backup\/cluster)$/;
    const isExempt = ({ method, path }) => exempt.test(`${method} ${path}`);
    const own = routes.filter((route) => adminOnly.test(route.path) && !isExempt(route));
    const refused = [...own, ...engineRoutes];
    for (const { method, target, body } of [...refused, { method: 'DELETE', target: '/nodes/x' }]) {
      const status = await statusOf(method, target, { token: tokens.operator, body });
      expect([method, target, status]).toEqual([method, target, 403]);
    }
    const headers = { connection: 'Upgrade', upgrade: 'tcp' };
    expect(await statusOf('POST', '/exec/x/start', { token: tokens.operator, headers })).toBe(403);
    expect(await statusOf('POST', '/exec/x/start', { headers })).toBe(401);
  });
});

test('a release obeys the rules of an operator, and its verdict quotes no variable', async () => {
  daemon.engine.addImage({ reference: 'web:1' });
  const bind = { Mounts: [{ Type: 'bind', Source: '/etc', Target: '/host' }] };
  const project = (container, more = {}) => ({
    Services: [
      { Name: 'web', Spec: service('app_web', container, { Networks: [{ Target: 'app_net' }] }) },
    ],
    Networks: [{ Name: 'app_net', Spec: { Name: 'app_net', Driver: 'overlay' } }],
    ...more,
  });
  const stack = '/shoal/stacks/app';
  const verdict = async ({ json: { Release } }) => {
    const status = async () => (await as('monitor')('GET', `${stack}/releases/${Release}`)).json;
    await expect.poll(status, { timeout: 20_000 }).toHaveProperty('EndedAt');
    return await status();
  };
  const refusal = {
    status: 403,
    text: expect.stringContaining('web: volumes: a service with a bind mount'),
  };
  expect((await operator('POST', `${stack}/plan`, project(bind))).json.Errors).toHaveLength(1);
  expect(await operator('POST', `${stack}/releases`, project(bind))).toMatchObject(refusal);
  expect((await admin('GET', stack)).status).toBe(404);
  await verdict(await operator('POST', `${stack}/releases`, project({})));
  await verdict(await admin('POST', `${stack}/releases`, project(bind)));
  // A failure would restore the admin's spec, and so would a rollback to it.
  expect(await operator('POST', `${stack}/releases`, project({}))).toMatchObject(refusal);
  await verdict(await admin('POST', `${stack}/rollback`, {}));
  expect(await operator('POST', `${stack}/rollback`, { To: 2 })).toMatchObject(refusal);

  const Env = ['KEY=hunter2{{if eq .Node.Hostname "one"}}{{index .Task.Slot 9}}{{end}}'];
  const Spec = service('app_env', { Env }, { RestartPolicy: { Condition: 'none' } }, { Mode: {} });
  const failed = await verdict(
    await operator('POST', `${stack}/releases`, { Services: [{ Name: 'env', Spec }] }),
  );
  expect(failed).toMatchObject({
    State: 'rolled-back',
    Failure: { Cause: expect.stringContaining('expanding env failed') },
  });
  expect((await admin('GET', stack)).text).not.toContain('hunter2');

  expect((await operator('DELETE', `${stack}?volumes=1`)).status).toBe(403);
  expect((await operator('DELETE', stack)).json).toMatchObject({ Services: ['web'], Warnings: [] });
});

test('only an admin lowers the retention of backups, or reads and restores their data', async () => {
  const keeping = (count) =>
    service('kept', volume('kept'), {}, { Labels: { 'shoal.backup.keep': count } });
  expect((await operator('POST', '/services/create', keeping('7'))).status).toBe(201);
  expect((await update(operator, 'kept', keeping('6'))).status).toBe(403);
  expect((await update(admin, 'kept', keeping('6'))).status).toBe(200);
  await admin('DELETE', '/services/kept');
  for (const verb of ['repository', 'restore', 'dump', 'export', 'backup', 'standby/add']) {
    const { status } = await operator('POST', `/shoal/volumes/${verb}?name=kept`, {});
    expect([verb, status]).toEqual([verb, verb === 'backup' ? 400 : 403]);
  }
  const importing = '/shoal/volumes/import?name=fresh&dryRun=1';
  expect((await reader('POST', importing)).status).toBe(403);
  expect((await operator('POST', `${importing}&overwrite=1`)).status).toBe(403);
});

test('an operator may upload an image for a stack, and for no other use', async () => {
  const find = (Stack) =>
    operator('POST', '/shoal/images/layers/find', { Tag: 'web:9', Stack, Layers: [] });
  expect(await find('shop')).toMatchObject({ status: 200 });
  expect(await find('')).toMatchObject({ status: 403 });
});

test('only an admin sees the join tokens and reaches the engine', async () => {
  expect((await admin('GET', '/swarm')).text).toContain('SWMTKN');
  const { status, text } = await operator('GET', '/swarm');
  expect([status, text.includes('SWMTKN')]).toEqual([200, false]);
  expect((await admin('GET', '/containers/json')).json).toEqual([]);
  expect((await reader('GET', '/shoal/whoami')).json).toEqual({
    Name: 'read-only',
    Role: 'read-only',
  });
});

const volume = (Source, VolumeOptions?) => ({
  Mounts: [{ Type: 'volume', Source, Target: '/v', VolumeOptions }],
});
const bind = { Mounts: [{ Type: 'bind', Source: '/', Target: '/host' }] };

test.each([
  ['a bind mount', bind],
  ['a volume option', volume('v', { DriverConfig: { Options: { device: '/', o: 'bind' } } })],
  ['a volume driver', volume('v', { DriverConfig: { Name: 'nfs' } })],
  ['an added capability', { CapabilityAdd: ['CAP_SYS_ADMIN'] }],
  ['a security option', { Privileges: { Seccomp: { Mode: 'unconfined' } } }],
  ['a security option', { Privileges: { SELinuxContext: { Disable: true } } }],
  ['a sysctl', { Sysctls: { 'net.ipv4.ip_forward': '1' } }],
  ['the label shoal.container.privileged', { Labels: { 'shoal.container.privileged': 'true' } }],
  [
    'the label shoal.container.privileged',
    {},
    {},
    { Labels: { 'shoal.container.privileged': 'true' } },
  ],
  ['the host network host', {}, { Networks: [{ Target: 'host' }] }],
  ['the host network host', {}, {}, { Networks: [{ Target: 'host' }] }],
  ['a log driver that connects', {}, { LogDriver: { Name: 'syslog' } }],
  [
    'the log option syslog-address',
    {},
    { LogDriver: { Options: { 'syslog-address': 'unix:///x' } } },
  ],
])('an operator cannot create a service with %s', async (what, ...parts) => {
  const { status, json } = await operator('POST', '/services/create', service('bad', ...parts));
  expect([status, json.message]).toEqual([403, expect.stringContaining(`a service with ${what}`)]);
});

test('an operator updates and rolls back a service only between unprivileged specs', async () => {
  const plain = service('web', { ...volume('data'), Env: ['A=1'], CapabilityDrop: ['ALL'] });
  expect((await operator('POST', '/services/create', plain)).status).toBe(201);
  expect((await update(operator, 'web', service('web'))).status).toBe(200);
  expect((await update(operator, 'web', plain, '&rollback=previous')).status).toBe(200);
  expect((await update(operator, 'web', service('web', bind))).status).toBe(403);
  expect((await update(admin, 'web', service('web', bind))).status).toBe(200);
  expect((await update(operator, 'web', plain)).status).toBe(403);
  expect((await update(admin, 'web', plain)).status).toBe(200);
  expect((await update(operator, 'web', plain, '&rollback=previous')).status).toBe(403);
});

test("an operator cannot borrow a privileged service's volume or a stored registry login", async () => {
  const options = { DriverConfig: { Options: { device: '/', o: 'bind', type: 'none' } } };
  await admin('POST', '/services/create', service('agent', volume('root1', options)));
  for (const source of ['root1', 'root{{.Task.Slot}}']) {
    const { json } = await operator('POST', '/services/create', service('bad', volume(source)));
    expect(json.message).toContain('the volume root1 of the privileged service agent');
  }
  const headers = { 'x-registry-auth': btoa('{"username":"u","password":"p"}') };
  await ask('POST', '/services/create', { token: tokens.admin, headers, body: service('private') });
  const moved = await update(
    operator,
    'private',
    service('private', { Image: 'other.test/web:1' }),
  );
  expect(moved.json.message).toContain('another registry needs the admin role');
  expect((await update(operator, 'private', service('private', { Image: 'web:2' }))).status).toBe(
    200,
  );
});

test('an operator runs a job only if it is unprivileged', async () => {
  const job = { Mode: { ReplicatedJob: {} }, Labels: { 'shoal.cron.schedule': '@yearly' } };
  await admin('POST', '/services/create', service('report', {}, {}, job));
  await admin('POST', '/services/create', service('wipe', bind, {}, job));
  expect((await operator('POST', '/shoal/jobs/report/run')).status).toBe(201);
  expect((await operator('POST', '/shoal/jobs/wipe/run')).status).toBe(403);
  expect((await admin('POST', '/shoal/jobs/wipe/run')).status).toBe(201);
});

test.each([
  ['a rollback', 'other.test/web:1', '&rollback=previous'],
  ['an escaped image name', 'other%2etest/web:1', ''],
])('%s does not send a stored login to the registry in the body', async (_, Image, query) => {
  const headers = { 'x-registry-auth': btoa('{"username":"u","password":"p"}') };
  await ask('POST', '/services/create', { token: tokens.admin, headers, body: service('old') });
  const { Version } = (await admin('GET', '/services/old')).json;
  const requests = daemon.recordEngineRequests();
  // Before API 1.30 the server looks up the image's digest.
  const path = `/v1.29/services/old/update?version=${Version.Index}${query}`;
  await operator('POST', path, service('old', { Image }));
  await admin('DELETE', '/services/old');
  const withLogin = requests.filter((sent) => 'x-registry-auth' in sent.headers);
  expect(withLogin.map(({ url }) => url)).toEqual([]);
});

test('a registry lookup reaches no other route of the engine', async () => {
  for (const dots of ['..', '%2e%2E'])
    expect((await operator('GET', `/distribution/${dots}/containers/json`)).status).toBe(400);
});

test('the engine never gets the token of a caller', async () => {
  const requests = daemon.recordEngineRequests();
  await admin('GET', '/containers/json');
  await reader('GET', '/info');
  expect(requests.length).toBeGreaterThan(1);
  expect(requests.filter(({ headers }) => 'authorization' in headers).length).toBe(0);
});

test('an operator cannot free the volume of a privileged service', async () => {
  const mount = (source) => operator('POST', '/services/create', service('bad', volume(source)));
  expect((await operator('DELETE', '/services/agent')).json?.message).toContain('the volume root1');
  await update(admin, 'agent', service('agent'));
  expect((await mount('root1')).status).toBe(403);
  expect((await operator('DELETE', '/services/agent')).status).toBe(403);
  const onHost = service('on-host', volume('code'), { Networks: [{ Target: 'host' }] });
  await admin('POST', '/services/create', onHost);
  expect((await mount('code')).status).toBe(403);
  const seed = await operator('POST', '/shoal/seeds', { Volume: 'code', Hash: '0'.repeat(64) });
  expect([seed.status, seed.json.message]).toEqual([403, expect.stringContaining('on-host')]);
  await admin('POST', '/services/create', service('binds', bind));
  expect((await operator('DELETE', '/services/binds')).status).toBe(200);
});

test('a network name cannot come to mean a network of the hosts after the check', async () => {
  const lan = { Name: 'lan', Driver: 'bridge', Scope: 'swarm' };
  const Name = (await admin('POST', '/networks/create', lan)).json.Id.slice(0, 12);
  const { Id } = (await operator('POST', '/networks/create', { Name, Driver: 'overlay' })).json;
  const spec = service('swapped', {}, { Networks: [{ Target: Name }] });
  const requests = daemon.recordEngineRequests();
  daemon.engine.hang();
  const created = operator('POST', '/v1.29/services/create', spec);
  await daemon.until('the image is looked up', async () =>
    requests.some(({ url }) => url.includes('/images/web')),
  );
  expect((await operator('DELETE', `/networks/${Id}`)).status).toBe(204);
  daemon.engine.resume();
  expect((await created).status).toBe(404);
});

test('an operator cannot arm an automatic rollback to a privileged spec', async () => {
  daemon.engine.addImage({ reference: 'local:1' });
  const Mode = { Replicated: { Replicas: 1 } };
  const first = service('stuck', { Image: 'local:1', CapabilityAdd: ['ALL'] }, {}, { Mode });
  await admin('POST', '/services/create', first);
  const tasks = `/tasks?filters=${encodeURIComponent('{"service":["stuck"]}')}`;
  await daemon.until('it runs', async () =>
    (await admin('GET', tasks)).text.includes('"State":"running"'),
  );
  // The new task fits no node, so the old one keeps running.
  const Placement = { Constraints: ['node.labels.none==1'] };
  const next = (FailureAction) =>
    service(
      'stuck',
      {},
      { Placement },
      { Mode, UpdateConfig: { Order: 'start-first', FailureAction } },
    );
  await update(admin, 'stuck', next('pause'));
  expect((await update(operator, 'stuck', next('pause'))).status).toBe(200);
  expect((await update(operator, 'stuck', next('rollback'))).status).toBe(403);
  await admin('DELETE', '/services/stuck');
  const safe = service('safe', {}, {}, { UpdateConfig: { FailureAction: 'rollback' } });
  await operator('POST', '/services/create', safe);
  expect((await update(operator, 'safe', safe)).status).toBe(200);
});

test('a connection may queue only a few requests', async () => {
  const line = `GET /shoal/whoami HTTP/1.1\r\nAuthorization: Bearer ${tokens.admin}\r\n`;
  const answered = async (count) => {
    const socket = connect({ host, port, ca });
    socket.write(`${`${line}\r\n`.repeat(count - 1)}${line}Connection: close\r\n\r\n`);
    const received = await socket.toArray().catch(() => []);
    return Buffer.concat(received).toString().split('200 OK').length - 1;
  };
  expect(await answered(10)).toBe(10);
  expect(await answered(100)).toBeLessThan(100);
});

test('the first request of a connection may have a large body, or upgrade it', async () => {
  const Data = Buffer.alloc(300_000, 'x').toString('base64');
  expect((await operator('POST', '/configs/create', { Name: 'large', Data })).status).toBe(201);
  expect((await reader('GET', '/configs/large')).json.Spec.Data).toBe(Data);
  const headers = { connection: 'Upgrade', upgrade: 'tcp' };
  const body = { Padding: 'x'.repeat(2000) };
  const { json } = await ask('POST', '/exec/x/start', { token: tokens.admin, headers, body });
  expect(json.message).toBe('page not found');
});

test("an operator drains a node and cannot change the node's role", async () => {
  const [{ ID, Version, Spec }] = (await operator('GET', '/nodes')).json;
  const path = `/nodes/${ID}/update?version=${Version.Index}`;
  expect((await operator('POST', path, { ...Spec, Role: 'worker' })).status).toBe(403);
  expect((await operator('POST', path, { ...Spec, Availability: 'drain' })).status).toBe(200);
});

test('a reader sees the plan of a rebalance, and an operator starts it', async () => {
  expect((await reader('GET', '/shoal/rebalance/plan')).json.Moves).toEqual([]);
  expect((await reader('POST', '/shoal/rebalance')).status).toBe(403);
  expect((await operator('POST', '/shoal/rebalance?services=web')).status).toBe(200);
  expect((await operator('POST', '/shoal/rebalance?services=web,nope')).status).toBe(404);
});

test('an operator may move a volume, and only an admin may overwrite a copy', async () => {
  const path = '/shoal/volumes/move';
  const move = { Name: 'missing', Node: 'n' };
  expect((await reader('POST', path, move)).status).toBe(403);
  expect((await operator('POST', path, move)).status).toBe(404);
  expect((await operator('POST', path, { ...move, Overwrite: true })).status).toBe(403);
  expect((await admin('POST', path, { ...move, Overwrite: true })).status).toBe(404);
});

test.each([
  ['remove', {}, 'Name must not be empty'],
  ['remove', { Name: 'pg', Node: '' }, 'Node must not be empty'],
  ['standby/add', { Names: ['pg'], Size: 20 }, 'Size must be a number of bytes from 64M'],
  ['standby/promote', { Names: ['pg'] }, 'Node must name a node'],
  ['adopt', { Name: 'pg' }, 'Node must not be empty'],
  ['recover', { Name: 'pg', Node: 'one', From: 'thin air' }, 'thin air'],
])('volumes/%s refuses %j', async (verb, body, text) => {
  const { status, json } = await admin('POST', `/shoal/volumes/${verb}`, body);
  expect([status, json.message]).toEqual([400, expect.stringContaining(text)]);
});

test('the timeline names the token behind each change, and shows no login or value', async () => {
  const { text, json } = await reader('GET', '/shoal/timeline');
  const lines = json.Entries.map(({ Actor, Message }) => `${Actor} ${Message}`);
  expect(lines).toEqual(
    expect.arrayContaining([
      'user:local token operator was created with the role operator',
      'user:admin service private was created with image web:1 and 0 replicas',
      'user:operator service private was updated: image web:1 → web:2',
      'user:operator service web was updated: env -A; mounts -/v; capability drop changed',
      expect.stringMatching(/^user:operator node \S+ was updated: availability active → drain$/),
    ]),
  );
  expect(text).not.toContain(btoa('{"username":"u","password":"p"}'));
  expect((await reader('GET', '/shoal/services/web/explain')).json.State).toBe('converged');
  expect((await reader('GET', '/shoal/timeline?service=private&limit=1')).json.Entries).toEqual([
    expect.objectContaining({ Service: 'private', Actor: 'user:operator' }),
  ]);
  for (const [query, status] of [
    ['service=none', 404],
    ['since=soon', 400],
    ['limit=-1', 400],
  ])
    expect([query, (await reader('GET', `/shoal/timeline?${query}`)).status]).toEqual([
      query,
      status,
    ]);
});

test('a reader gets the logs and statistics of a task, and only an admin anything else', async () => {
  daemon.engine.addImage({ reference: 'talker:1', program: { lines: ['hello'] } });
  const [{ ID, Version, Spec }] = (await admin('GET', '/nodes')).json;
  await admin('POST', `/nodes/${ID}/update?version=${Version.Index}`, {
    ...Spec,
    Availability: 'active',
  });
  await admin(
    'POST',
    '/services/create',
    service('talker', { Image: 'talker:1' }, {}, { Mode: {} }),
  );
  const inspect = () => admin('GET', '/containers/talker.1/json');
  await expect
    .poll(async () => (await inspect()).json.State?.Status, { timeout: 30_000 })
    .toBe('running');
  const { Id, Name } = (await inspect()).json;
  expect((await reader('GET', '/containers/talker.1/json')).json).toEqual({
    Id,
    Name,
    Config: { Tty: false },
  });
  const token = tokens['read-only'];
  const logs = await open('GET', `/containers/${Id}/logs?stdout=1`, { token });
  expect(Buffer.concat(await logs.toArray()).toString()).toContain('hello');
  const exec = Id + Buffer.from(Name.split('.')[2]).toString('hex');
  const allowed = [];
  for (const { method, path } of Object.values(containerOperations)) {
    const target = path.replace(':id', path.startsWith('/exec') ? exec : 'talker.1');
    if ((await statusOf(method, target, { token: tokens.operator })) !== 403)
      allowed.push(path.split('/')[3]);
  }
  expect(allowed).toEqual(['json', 'logs', 'stats']);
  await admin('POST', '/containers/talker.1/exec', { Cmd: ['psql', 'hunter2'] });
  const { Entries } = (await reader('GET', '/shoal/timeline?service=talker')).json;
  expect(Entries.filter(({ Kind }) => Kind === 'access')).toMatchObject([
    { Actor: 'user:admin', Message: 'user admin asked to run psql in task talker.1' },
  ]);
});

test("a reader's open logs leave room for an admin's requests to the node", async () => {
  const follow = (index) =>
    open('GET', '/containers/talker.1/logs?stdout=1&follow=1', {
      token: tokens['read-only'],
      localAddress: `127.0.0.${72 + (index % 2)}`,
    });
  const responses = [];
  try {
    while (responses.length < limits.nodeStreams) {
      responses.push(await follow(responses.length));
      if (responses.at(-1).statusCode !== 200) break;
    }
    expect(await admin('GET', '/containers/talker.1/json')).toMatchObject({ status: 200 });
    expect(responses).toHaveLength(maxNodeReaderStreams + 1);
  } finally {
    for (const response of responses) response.destroy();
  }
  const token = tokens['read-only'];
  await expect
    .poll(() => statusOf('GET', '/containers/talker.1/logs?stdout=1', { token }), {
      timeout: 20_000,
    })
    .toBe(200);
}, 120_000);

test('a removed or expired token ends its open streams and is refused', async () => {
  const removed = (await local('token create -q --role read-only removed')).out.trim();
  const expiring = (await local('token create -q --role read-only --ttl 3s brief')).out.trim();
  const streams = await Promise.all(
    [removed, expiring].map((token) => open('GET', '/events', { token })),
  );
  expect(streams.map(({ statusCode }) => statusCode)).toEqual([200, 200]);
  const ends = streams.map((stream) => stream.toArray().catch(({ code }) => code));
  expect((await local('token rm removed')).code).toBe(0);
  expect(await Promise.all(ends)).toEqual(['ECONNRESET', 'ECONNRESET']);
  for (const token of [removed, expiring])
    expect(await statusOf('GET', '/nodes', { token })).toBe(401);
  expect((await local('token ls')).out).toMatch(/brief +read-only +bearer .* expired/);
});

test('a request from another site and a node certificate are refused', async () => {
  const headers = { origin: 'https://other.test' };
  expect(await statusOf('GET', '/nodes', { token: tokens.admin, headers })).toBe(403);
  const identity = JSON.parse(
    await readFile(join(daemon.dataRoot, 'node', 'identity.json'), 'utf8'),
  );
  const { certificatePem: cert, privateKeyPem: key } = identity;
  expect(await statusOf('GET', '/nodes', { cert, key })).toBe(401);
});

test('docker and shoal contexts reach the cluster with a bundle or a token', async () => {
  const [bundle, home] = ['bundle', 'home'].map((name) => join(daemon.directory, name));
  expect((await local(`token create --role operator --bundle ${bundle} laptop`)).code).toBe(0);
  const files = ['ca', 'cert', 'key'].map((name) => `${name}=${bundle}/${name}.pem`).join(',');
  const docker = (line) => runCommand(['docker', '--config', home, ...line.split(' ')]);
  await docker(`context create shoal --docker host=${remote},${files}`);
  expect((await docker('--context shoal service ls')).stdout).toContain('private');
  expect((await docker('--context shoal ps')).stderr).toContain('needs the admin role');

  const shoal = (line, input?) => runShoal('', line.split(' '), input, { XDG_CONFIG_HOME: home });
  await shoal(`context create cert ${remote} --bundle ${bundle}`);
  expect((await shoal('--context cert service ls')).out).toContain('private');
  const caFile = join(daemon.directory, 'ca.pem');
  await writeFile(caFile, `\uFEFF${ca.replaceAll('\n', '\r\n')}`);
  const typed = `\uFEFF${tokens['read-only']} \r\n`;
  await shoal(`context create bearer ${remote} --ca ${caFile} --token-file -`, typed);
  await shoal('context use bearer');
  expect((await shoal('context ls')).out).toMatch(/bearer \* +tcp:\S+ +token/);
  expect((await shoal('service rm web')).err).toContain('needs the operator role');
  expect((await stat(join(home, 'shoal', 'contexts.json'))).mode & 0o777).toBe(0o600);
  expect((await shoal(`-H ${remote} node ls`)).err).toContain('Give the root CA');
});

test('bad token requests are refused with the cause', async () => {
  expect((await local('token create --role admin ADMIN')).err).toContain('already exists');
  expect((await local('token create --role admin local')).err).toContain('invalid token name');
  expect((await local('token create --role admin --ttl 0 x')).err).toContain('out of range');
  const lost = await local('token create --role admin --bundle /dev/null/bundle lost');
  expect(lost.err).toContain('cannot write to /dev/null/bundle');
  expect((await local('token ls')).out).not.toContain('lost');
});

test('failed logins are rate-limited without locking out a valid token', async () => {
  const statuses = [];
  for (let attempt = 0; attempt < 22; attempt += 1)
    statuses.push(await statusOf('GET', '/nodes', { token: 'shoal_wrong' }));
  expect(statuses).toContain(429);
  expect((await reader('GET', '/nodes')).status).toBe(200);
});

test('a client keeps its CA through a root rotation, and no token is stored or logged', async () => {
  expect((await local('ca --rotate')).code).toBe(0);
  const newCa = (await local('ca')).out;
  expect(newCa).not.toBe(ca);
  for (const trusted of [ca, newCa])
    expect(await statusOf('GET', '/nodes', { token: tokens.admin, ca: trusted })).toBe(200);
  const backup = await open('POST', '/shoal/backup', { token: tokens.admin });
  const stored = Buffer.concat(await backup.toArray()).toString('latin1') + (await daemon.log(1e6));
  expect(stored).toContain('laptop');
  expect(stored).not.toContain(tokens.admin);
});

test('a forced leave reports its result, although it ends the token that has asked for it', async () => {
  const home = { XDG_CONFIG_HOME: join(daemon.directory, 'leaver') };
  const caFile = join(daemon.directory, 'ca.pem');
  await writeFile(caFile, (await local('ca')).out);
  const shoal = (line, input?) => runShoal('', line.split(' '), input, home);
  await shoal(`context create far ${remote} --ca ${caFile} --token-file -`, tokens.admin);
  const events = await open('GET', '/events', { token: tokens.admin });
  const { engine } = daemon;
  const list = engine.listContainers.bind(engine);
  // The node removes its containers after the cluster's state is closed, until the next check of tokens and beyond.
  const checked = events
    .toArray()
    .catch(() => undefined)
    .then(() => sleep(1500));
  engine.listContainers = (...given) => checked.then(() => list(...given));
  expect(await shoal('--context far leave --force')).toMatchObject({
    code: 0,
    out: 'Node left the swarm.\n',
  });
});
