// Searches every GET route of a real manager for what a role must not see.
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:https';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { encodeTree } from '../../../common/pure/stacks/file-tree.ts';
import { allRoutes } from '../../../node/httpapi/route-table.ts';
import { VirtualClock } from '../../lib/fakes/virtual-clock.ts';
import { runShoal } from '../cli/lib/run.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

const host = '127.0.0.171';
const port = 24_876;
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

/** The GET routes whose response about a service and its task contains `text`. */
async function routesShowing(text, role, name, taskId) {
  const query = `name=x&insertDefaults=1&since=0&until=${Math.ceil(Date.now() / 1000)}`;
  const paths = allRoutes({ clock: new VirtualClock(), doctor: {} }, {}, {})
    .filter(({ method }) => method === 'GET')
    .map(({ path }) =>
      path.replaceAll(/(\*\*)?:\w+/g, /^\/(tasks|containers)/.test(path) ? taskId : name),
    );
  // One at a time: on a busy machine, so many handshakes at once miss their deadline.
  const found = await Array.fromAsync(paths, async (path) => {
    const response = await open('GET', `${path}?${query}`, { token: tokens[role] });
    return Buffer.concat(await response.toArray()).includes(text) ? [path] : [];
  });
  return found.flat();
}

test('only an operator sees an environment value, also in an error that quotes one', async () => {
  daemon.engine.addImage({ reference: 'web:1' });
  const failing = '{{if eq .Node.Hostname "one"}}{{index .Task.Slot 9}}{{end}}';
  const task = { RestartPolicy: { Condition: 'none' } };
  const spec = (Env, Replicas) =>
    service('env', { Env }, task, { Mode: { Replicated: { Replicas } } });
  await admin('POST', '/services/create', spec(['OLD=hunter1'], 0));
  await update(admin, 'env', spec([`KEY=hunter2${failing}`], 1));
  const firstTask = async () => (await operator('GET', '/tasks')).json[0];
  await expect
    .poll(async () => (await firstTask())?.Status.Err, { timeout: 10_000 })
    .toContain('hunter2');
  const { ID } = await firstTask();
  const showing = (role) => routesShowing('hunter', role, 'env', ID);
  expect(await showing('operator')).toEqual(
    expect.arrayContaining(['/services', '/tasks', '/shoal/summary', '/shoal/timeline']),
  );
  expect([await showing('monitor'), await showing('read-only')]).toEqual([[], []]);
  expect((await as('monitor')('GET', `/tasks/${ID}`)).json).toMatchObject({
    Spec: { ContainerSpec: { Env: ['KEY'] } },
    Status: { Err: 'expanding env failed (the details need the operator role)' },
  });
  await admin('DELETE', '/services/env');
});

test('only an operator sees a value in a command, a check, a hook or an option, old or new', async () => {
  const message = 'exec: "serve \\"hunter2\\"": executable file not found in $PATH';
  daemon.engine.addImage({
    reference: 'typo:1',
    program: { startError: { statusCode: 400, message } },
  });
  const spec = (value, Replicas) => {
    const Options = { o: `password=${value}` };
    const hook = JSON.stringify([{ command: ['tell', value] }]);
    const VolumeOptions = { DriverConfig: { Options } };
    const container = {
      Image: 'typo:1',
      Command: [`serve "${value}"`],
      Args: [`redis://:${value}@db`],
      Healthcheck: { Test: ['CMD-SHELL', `ping -a ${value}`] },
      // The fake engine creates no volume with options.
      Mounts: Replicas ? [] : [{ Type: 'volume', Source: 'nas', Target: '/nas', VolumeOptions }],
    };
    const task = { RestartPolicy: { Condition: 'none' }, LogDriver: { Options } };
    const Labels = {
      'traefik.enable': 'true',
      'shoal.hooks.post-start': hook,
      'shoal.hooks.pre-stop': hook,
      'shoal.backup.command': `dump -p${value}`,
      'shoal.backup.load': `load -p${value}`,
    };
    return service('words', container, task, { Labels, Mode: { Replicated: { Replicas } } });
  };
  expect((await admin('POST', '/services/create', spec('hunter1', 0))).status).toBe(201);
  await update(admin, 'words', spec('hunter2', 1));
  const first = async () => (await admin('GET', '/tasks?filters={"service":["words"]}')).json[0];
  await expect
    .poll(async () => (await first())?.Status.Err, { timeout: 10_000 })
    .toContain('hunter2');
  const { ID } = await first();
  expect(await routesShowing('hunter1', 'operator', 'words', ID)).toContain('/services/words');
  const guess = 'filters={"label":["shoal.backup.load=load%20-phunter2"]}';
  expect((await operator('GET', `/services?${guess}`)).json).toHaveLength(1);
  for (const role of ['monitor', 'read-only']) {
    expect(await routesShowing('hunter', role, 'words', ID)).toEqual([]);
    for (const path of ['/services', '/tasks'])
      expect((await as(role)('GET', `${path}?${guess}`)).status).toBe(403);
    const { json } = await as(role)('GET', '/services?filters={"label":["traefik.enable=true"]}');
    expect(json[0].Spec).toMatchObject({
      Labels: { 'traefik.enable': 'true' },
      TaskTemplate: { ContainerSpec: { Image: expect.stringContaining('typo:1') } },
    });
  }
  await admin('DELETE', '/services/words');
});

test("only an operator sees the hash of a service's files", async () => {
  const data = Buffer.from('1234');
  const archive = encodeTree([{ path: '', kind: 'file', mode: 0o644, uid: 0, gid: 0, data }]);
  const digest = hash('sha256', archive);
  const headers = { authorization: `Bearer ${tokens.admin}` };
  const path = `/shoal/trees/${digest}/upload`;
  const upload = request({ host, port, ca, method: 'POST', path, headers, agent: false });
  expect((await once(upload.end(archive), 'response'))[0].resume().statusCode).toBe(204);
  const Labels = { 'shoal.files': `ro:${digest}:/pin` };
  await admin('POST', '/services/create', service('pin', { Labels }, {}, { Labels, Mode: {} }));
  const first = async () => (await admin('GET', '/tasks?filters={"service":["pin"]}')).json[0];
  await expect.poll(first, { timeout: 10_000 }).toBeDefined();
  const { ID } = await first();
  await update(admin, 'pin', service('pin'));
  const showing = (role) => routesShowing(digest.slice(0, 8), role, 'pin', ID);
  expect(await showing('operator')).toContain('/services/pin');
  expect([await showing('monitor'), await showing('read-only')]).toEqual([[], []]);
  await admin('DELETE', '/services/pin');
});

test("a failed health check's output is shown to every role that may read logs", async () => {
  const program = { health: { afterMs: 10, status: 'unhealthy' }, checkOutput: '"no\\" swordfish' };
  daemon.engine.addImage({ reference: 'sick:1', hasHealthcheck: true, program });
  const task = { RestartPolicy: { Condition: 'none' } };
  await admin('POST', '/services/create', service('sick', { Image: 'sick:1' }, task, { Mode: {} }));
  const first = async () => (await reader('GET', '/tasks?filters={"service":["sick"]}')).json[0];
  await expect.poll(first, { timeout: 10_000 }).toMatchObject({ Status: { State: 'failed' } });
  const { ID, Status } = await first();
  expect(await routesShowing('swordfish', 'read-only', 'sick', ID)).toEqual(
    expect.arrayContaining(['/tasks', '/shoal/problems', '/shoal/services/sick/explain']),
  );
  expect(await routesShowing('swordfish', 'monitor', 'sick', ID)).toEqual([]);
  expect((await as('monitor')('GET', `/tasks/${ID}`)).json.Status.Err).toBe(Status.Err);
  expect((await local('service ps --no-trunc sick')).out).toContain(
    `dockerexec: unhealthy container; health check output (exit code 1): ${program.checkOutput}`,
  );
  expect((await as('monitor')('GET', '/shoal/stacks/any/logs?stdout=1')).status).toBe(403);
  expect((await as('monitor')('GET', '/shoal/stacks/any/logs/search')).status).toBe(403);
  await admin('DELETE', '/services/sick');
});
