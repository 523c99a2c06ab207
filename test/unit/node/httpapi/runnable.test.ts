// A spec that can never run is refused through the HTTP API, over the real use cases and store.
import { beforeEach, describe, expect, test } from 'vitest';

import {
  newContainerSpec,
  newReplicatedMode,
  newServiceMode,
  newServiceSpec,
  newTaskSpec,
} from '../../../../proto/gen/specs.ts';
import { createOp, take } from '../../../../manager/store/ops.ts';
import { newCluster, newClusterLifecycle, newService } from '../../../../proto/gen/objects.ts';
import { ApiRig } from '../../../lib/api/api-rig.ts';

let rig: ApiRig;

beforeEach(() => {
  rig = new ApiRig();
  const value = newCluster({ id: 'c', lifecycle: newClusterLifecycle({ level: 2 }) });
  rig.store.change({ ops: [createOp({ kind: 'cluster', value })] });
});

function service(container, fields = {}, task = {}) {
  const ContainerSpec = { Image: 'web:1', ...container };
  return { Name: 'web', TaskTemplate: { ContainerSpec, ...task }, ...fields };
}

const create = (...parts) => rig.post('/services/create', service(...parts));
const mount = (Type, Source, Target = '/data', more = {}) => ({
  Mounts: [{ Type, Source, Target, ...more }],
});
const ulimit = (Name, Soft, Hard) => ({ Ulimits: [{ Name, Soft, Hard }] });
const refusal = (text) => ({ status: 400, json: { message: expect.stringContaining(text) } });

async function update(body, query = '') {
  const { Version } = (await rig.get('/services/web')).json;
  return await rig.post(`/services/web/update?version=${Version.Index}${query}`, body);
}

test.each([
  [
    { Env: ['F={{.Nope}}'] },
    'expanding env failed: "F={{.Nope}}": template: line 1: can\'t evaluate field Nope',
  ],
  [{ Env: ['F={{.Service.Labels.tier}}'] }, 'map has no entry for key "tier"'],
  [{ Env: ['F={{range 999999999}}{{end}}', 'G={{1}}'] }, 'more than 100000 steps'],
  [
    { Env: ['F={{range 5000}}{{printf "%.0[1]f%.0[1]f%.0[1]f" 0.1}}{{end}}'] },
    'more than 100000 steps',
  ],
  [{ Hostname: '{{if}}' }, 'expanding hostname failed'],
  [
    mount('volume', 'v', '/v', { VolumeOptions: { Labels: { a: '{{' } } }),
    'expanding mounts failed',
  ],
  [{ Hostname: 'h'.repeat(65) }, 'has at least 65 bytes'],
  [{ Hostname: '{{.Task.Name}}.{{.Service.ID}}.example.com' }, 'has at least 69 bytes'],
  [mount('bind', 'data'), 'source of a bind mount must be an absolute path'],
  [mount('bind', ''), 'source of a bind mount must be an absolute path'],
  [mount('bind', '{{.Service.Name}}'), 'source of a bind mount must be an absolute path'],
  [mount('bind', 'data/{{.Task.Slot}}'), 'source of a bind mount must be an absolute path'],
  [mount('bind', '/a', '/a', { BindOptions: { Propagation: 'x' } }), 'ropagation'],
  [mount('tmpfs', '', 'tmp'), 'target must be an absolute path'],
  [mount('tmpfs', '', '/a', { TmpfsOptions: { SizeBytes: -1 } }), 'cannot be negative'],
  [
    mount('tmpfs', '', '/a', { TmpfsOptions: { Options: [['exec,bind']] } }),
    'unknown tmpfs option',
  ],
  [mount('tmpfs', 'a'), 'tmpfs mount cannot have a source'],
  [mount('volume', 'v1', '/a/..'), 'target cannot be "/"'],
  [mount('volume', '/srv/data'), 'for a path of the host use type=bind'],
  [
    mount('volume', 'a b', '/a', { VolumeOptions: { DriverConfig: { Name: 'local' } } }),
    'not a valid volume name',
  ],
  [mount('volume', '', '/a', { VolumeOptions: { Subpath: 'a' } }), 'must have a name'],
  [mount('volume', 'v1', '/a', { VolumeOptions: { Subpath: 'a/../..' } }), 'within the volume'],
  [
    { Mounts: ['/a', '/a/'].map((Target) => ({ Type: 'volume', Target })) },
    'duplicate mount point: /a',
  ],
  [{ Dir: 'app' }, 'working directory "app" must be an absolute path'],
  [{ StopSignal: 'SIGNOPE' }, 'invalid stop signal "SIGNOPE"'],
  [{ StopSignal: '0' }, 'invalid stop signal'],
  [{ Args: ['a\0'] }, 'Args must not contain a NUL'],
  [{ User: '1:-1' }, 'out of range'],
  [{ CapabilityAdd: ['NET_ADMN'] }, 'unknown capability "NET_ADMN"'],
  [{ CapabilityDrop: ['x'] }, 'unknown capability'],
  [ulimit('files', 1, 1), 'unknown ulimit "files"'],
  [ulimit('nofile', 2, 1), 'exceeds its hard limit'],
  [ulimit('core', -1, 1), 'exceeds its hard limit'],
  [{ OomScoreAdj: -1001 }, 'from -1000 to 1000'],
  [{ Isolation: 'hyperv' }, 'not available on Linux'],
  [{ Hosts: ['db 10.0.0.1'] }, 'must begin with an IP address'],
])('%j is refused at create and at update, and nothing changes', async (container, text) => {
  expect(await create(container)).toMatchObject(refusal(text));
  expect(await create({})).toMatchObject({ status: 201 });
  const before = (await rig.get('/services/web')).json;
  expect(await update(service(container))).toMatchObject(refusal(text));
  expect((await rig.get('/services/web')).json).toEqual(before);
});

test('a CPU limit that the kernel refuses is refused', async () => {
  const limited = (NanoCPUs) => create({}, {}, { Resources: { Limits: { NanoCPUs } } });
  expect(await limited(5e6)).toMatchObject(refusal('at least 0.01'));
  expect(await limited(1e7)).toMatchObject({ status: 201 });
});

test('an unknown log mode is refused', async () => {
  const logging = (mode) => create({}, {}, { LogDriver: { Name: 'local', Options: { mode } } });
  expect(await logging('nonblocking')).toMatchObject(refusal('blocking or non-blocking'));
  expect(await logging('non-blocking')).toMatchObject({ status: 201 });
});

test('a memory limit that the engine refuses is refused', async () => {
  const limited = (MemoryBytes) => create({}, {}, { Resources: { Limits: { MemoryBytes } } });
  expect(await limited(5 * 2 ** 20)).toMatchObject(refusal('at least 6MiB'));
  expect(await limited(6 * 2 ** 20)).toMatchObject({ status: 201 });
});

test.each([
  { Env: ['A={{slice .Node.Hostname 0 20}}', 'B={{slice .Task.ID 0 25}}'] },
  { Hostname: '{{.Node.Hostname}}-{{.Task.Name}}' },
  mount('bind', '{{index .Service.Labels .Node.Hostname}}', '/{{.Task.Slot}}'),
  mount('volume', 'data-{{.Task.Slot}}', '/data', { VolumeOptions: { Subpath: 'a/../b' } }),
  mount('volume', 'pool/a b', '/data', { VolumeOptions: { DriverConfig: { Name: 'plugin' } } }),
  mount('volume', '', '/data', { ReadOnly: true }),
  { StopSignal: 'rtmin+3', User: 'www-data:33', CapabilityAdd: ['all', 'cap_bpf', 'CHOWN'] },
  { Hosts: ['::1 a b', 'host-gateway c', 'alone'], ...ulimit('memlock', 5, -1) },
])('%j is accepted', async (container) => {
  expect(await create(container)).toMatchObject({ status: 201 });
});

test('a label that a template reads cannot be removed', async () => {
  const container = { Env: ['T={{.Service.Labels.tier}}'] };
  expect(await create(container, { Labels: { tier: 'db' } })).toMatchObject({ status: 201 });
  expect(await update(service(container))).toMatchObject(refusal('no entry for key "tier"'));
});

function specWith(fields) {
  const mode = newServiceMode({ mode: { kind: 'replicated', value: newReplicatedMode() } });
  const task = newTaskSpec({ container: newContainerSpec({ image: 'web:1', ...fields }) });
  return newServiceSpec({ name: 'web', mode, task });
}

test('a stored bad spec can be scaled, fixed step by step, rolled back to and removed', async () => {
  const value = newService({ id: 'old', spec: specWith({ env: ['F={{.Nope}}'], dir: 'app' }) });
  rig.store.change({
    claims: [take('service-name', 'web', 'old')],
    ops: [createOp({ kind: 'service', value })],
  });
  const bad = { Env: ['F={{.Nope}}'], Dir: 'app' };
  const ok = { status: 200 };
  expect(await update(service(bad, { Mode: { Replicated: { Replicas: 3 } } }))).toMatchObject(ok);
  expect(await update(service({ ...bad, StopSignal: 'x' }))).toMatchObject(refusal('stop signal'));
  expect(await update(service({ Dir: 'app' }))).toMatchObject(ok);
  expect(await update(service({}))).toMatchObject(ok);
  expect(await update(service({}), '&rollback=previous')).toMatchObject(ok);
  expect(await rig.api.ask('DELETE', '/services/web')).toMatchObject(ok);
});

describe.each(['secret', 'config'])('a templated %s', (kind) => {
  const noun = kind === 'secret' ? 'Secret' : 'Config';
  const Templating = { Name: 'golang' };
  const store = (text, fields = {}) =>
    rig.post(`/${kind}s/create`, { Name: 'page', Data: btoa(text), Templating, ...fields });
  const reference = { File: { Name: 'page' }, [`${noun}ID`]: 's1', [`${noun}Name`]: 'page' };

  test('keeps its driver through an update of its labels', async () => {
    await store('{{.Task.Slot}}');
    const { Version } = (await rig.get(`/${kind}s/page`)).json;
    const path = `/${kind}s/page/update?version=${Version.Index}`;
    expect(await rig.post(path, { Name: 'page', Templating: { Name: 'x' } })).toMatchObject(
      refusal('only updates to Labels'),
    );
    expect(await rig.post(path, { Name: 'page', Labels: { a: 'b' } })).toMatchObject({
      status: 200,
    });
    expect((await rig.get(`/${kind}s/page`)).json).toMatchObject({ Spec: { Templating } });
  });

  test('needs a known driver and must parse; the error quotes no secret', async () => {
    expect(await store('a', { Templating: { Name: 'jinja' } })).toMatchObject(
      refusal('unknown template driver "jinja"'),
    );
    const reason = kind === 'secret' ? 'syntax error' : 'function "hunter2" not defined';
    expect(await store('\n{{hunter2}}')).toMatchObject(refusal(`template: line 2: ${reason}`));
  });

  test.each([
    ['{{.Task.Slot}} {{secret "db"}}', refusal('secret target db not found')],
    ['{{.Nope}}', refusal(`failed to expand templated ${kind} page`)],
    ['{{secret (print "key-" .Node.Hostname)}}', { status: 201 }],
    [`{{${kind} "page"}}`, { status: 201 }],
  ])('%s is checked when a service uses it', async (text, expected) => {
    await store(text);
    expect(await create({ [`${noun}s`]: [reference] })).toMatchObject(expected);
  });
});
