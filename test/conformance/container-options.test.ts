/** Follows privileges, swap and `shoal.container.*` labels from the API to the container that the engine is asked for. */
import { beforeEach, expect, test } from 'vitest';

import { findService } from '../../manager/controlapi/services/service.ts';
import { readServiceSpec } from '../../node/httpapi/shapes/service-spec-reader.ts';
import { newAssignment } from '../../proto/gen/dispatcher.ts';
import { JsonFields } from '../../common/pure/text/json-fields.ts';
import { containerBody } from '../../worker/executor/docker/container-body.ts';
import { ApiRig } from '../lib/api/api-rig.ts';

let rig: ApiRig;

beforeEach(() => {
  rig = new ApiRig();
  // Requests without an API version keep the fields that are newer than the engine's version.
  rig.api.engine.version = '1.41';
});

const labelsOf = (options: object) =>
  Object.fromEntries(
    Object.entries(options).map(([name, value]) => [`shoal.container.${name}`, value]),
  );

const spec = ({ Labels = {}, container = {}, Resources = {} }) => ({
  Name: 'web',
  Labels,
  TaskTemplate: { ContainerSpec: { Image: 'nginx:1', ...container }, Resources },
});

const create = (parts) => rig.post('/services/create', spec(parts));
const stored = () => findService(rig.store.view, 's1').current;
const update = (parts, query = '') =>
  rig.post(`/services/s1/update?version=${stored().version}${query}`, spec(parts));

function hostConfig() {
  const assignment = newAssignment({ spec: stored().spec.task });
  return containerBody(assignment, { nodeId: 'n', hostname: 'h', platform: undefined }, [])
    .HostConfig;
}

const device = (PathOnHost, PathInContainer, CgroupPermissions) => ({
  PathOnHost,
  PathInContainer,
  CgroupPermissions,
});
const Capabilities = [['gpu']];
const Limits = { MemoryBytes: 2 ** 26 };
const privileged = labelsOf({ privileged: 'true' });

test.each([
  [
    { privileged: ' True\r', pid: 'host' },
    { Privileged: true, PidMode: 'host' },
  ],
  [{ 'shm-size': '1.5g' }, { ShmSize: 1.5 * 2 ** 30 }],
  [{ gpus: 'all' }, { DeviceRequests: [{ Count: -1, Capabilities }] }],
  [{ gpus: '2' }, { DeviceRequests: [{ Count: 2, Capabilities }] }],
  [{ gpus: '"device=0,2"' }, { DeviceRequests: [{ DeviceIDs: ['0', '2'], Capabilities }] }],
  [
    { devices: '/dev/a, /dev/b:r\r\n/dev/c:/dev/d:rw,example.com/gpu=0' },
    {
      Devices: [
        device('/dev/a', '/dev/a', 'rwm'),
        device('/dev/b', '/dev/b', 'r'),
        device('/dev/c', '/dev/d', 'rw'),
      ],
      DeviceRequests: [{ Driver: 'cdi', DeviceIDs: ['example.com/gpu=0'] }],
    },
  ],
])('the labels %j give %j', async (options, expected) => {
  expect(await create({ Labels: labelsOf(options) })).toMatchObject({ json: { Warnings: null } });
  expect(hostConfig()).toMatchObject(expected);
});

test.each([
  ['privileged', 'yes'],
  ['pid', 'container:x'],
  ['shm-size', '0'],
  ['shm-size', 'big'],
  ['gpus', '-1'],
  ['gpus', 'device='],
  ['devices', '/dev/a,dev/b'],
  ['devices', '/dev/a:/dev/b:x'],
])('the label %s=%s is refused by name', async (name, value) => {
  const message = expect.stringContaining(`"${value}" for label shoal.container.${name}: must be`);
  const answer = await create({ container: { Labels: labelsOf({ [name]: value }) } });
  expect(answer).toMatchObject({ status: 400, json: { message } });
});

test('a service label changes the task spec, a rollback restores it, and a container label overrides it', async () => {
  await create({ Labels: privileged });
  await update({});
  expect(hostConfig()).not.toHaveProperty('Privileged');
  await update({}, '&rollback=previous');
  expect(hostConfig()).toHaveProperty('Privileged', true);
  await update({ Labels: privileged, container: { Labels: labelsOf({ privileged: 'false' }) } });
  expect(hostConfig()).not.toHaveProperty('Privileged');
});

test('a label that an older release stored has no effect until it is set again', async () => {
  const Labels = { ...privileged, ...labelsOf({ pid: 'bad' }) };
  const old = readServiceSpec(new JsonFields(spec({ Labels })));
  rig.store.service('s1', { spec: old });
  const warning = expect.stringContaining('stored by an older version');
  expect(await update({ Labels })).toMatchObject({ json: { Warnings: [warning, warning] } });
  expect(stored().spec.task).toEqual(old.task);
  await update({});
  await update({ Labels: privileged });
  expect(hostConfig()).toHaveProperty('Privileged', true);
});

test.each([
  ['shoal.container.priviliged', 'shoal.container.privileged'],
  ['shoal.gpus', 'shoal.container.gpus'],
  ['Shoal.container.shm_size', 'shoal.container.shm-size'],
  ['shoal.lb.afinity', 'shoal.lb.affinity'],
  ['shoal.http.auht', 'shoal.http.auth'],
  ['shoal.http.admin.alow', 'shoal.http.admin.allow'],
])('the label %s is refused with %s as a hint', async (name, nearest) => {
  const json = { message: expect.stringContaining(`label "${name}": did you mean ${nearest}?`) };
  await create({ Labels: { 'shoaling.x': '' } });
  expect(await create({ Labels: { [name]: 'x' } })).toMatchObject({ status: 400, json });
  expect(await update({ container: { Labels: { [name]: 'x' } } })).toMatchObject({ json });
});

const volumeWith = (Labels) => ({
  Mounts: [{ Type: 'volume', Source: 'data', Target: '/data', VolumeOptions: { Labels } }],
});

test.each([
  ['"shoal.minify": remove it', { Labels: { 'shoal.minify': 'true' } }],
  ['set it on the service', { container: { Labels: { 'shoal.http.auth': 'secret:users' } } }],
  ['it belongs on a service', { container: volumeWith({ 'shoal.backup.schedule': '@daily' }) }],
])('a label without effect is refused with "%s", unless it is stored', async (text, parts) => {
  expect((await create(parts)).json.message).toContain(text);
  rig.store.service('s1', { spec: readServiceSpec(new JsonFields(spec(parts))) });
  expect(await update({ ...parts, Resources: { Limits } })).toMatchObject({ status: 200 });
  expect(await update({})).toMatchObject({ status: 200 });
  expect(await update({}, '&rollback=previous')).toMatchObject({ status: 200 });
});

test('privileges become security options', async () => {
  const Privileges = {
    SELinuxContext: { Type: 't', Level: 's0:c1' },
    Seccomp: { Mode: 'custom', Profile: Buffer.from('\uFEFF{"a":1}\r\n').toString('base64') },
    AppArmor: { Mode: 'disabled' },
    NoNewPrivileges: true,
  };
  await create({ container: { Privileges } });
  expect(hostConfig()?.SecurityOpt).toEqual([
    'label=level:s0:c1',
    'label=type:t',
    'seccomp={"a":1}',
    'apparmor=unconfined',
    'no-new-privileges=true',
  ]);
});

test('the empty privileges of a stack deploy are not stored', async () => {
  await create({ container: { Privileges: { SELinuxContext: null, NoNewPrivileges: false } } });
  expect(stored().spec.task?.container?.privileges).toBeUndefined();
});

test.each([
  [0, 2 ** 26],
  [2 ** 26, 2 ** 27],
  [-1, -1],
])('%i bytes of swap give the engine %i', async (SwapBytes, MemorySwap) => {
  const Resources = { Limits, SwapBytes, MemorySwappiness: 0 };
  await create({ Resources });
  expect(hostConfig()).toMatchObject({ MemorySwap, MemorySwappiness: 0 });
  expect((await rig.get('/services/s1')).json).toMatchObject({
    Spec: { TaskTemplate: { Resources } },
  });
});

const gpu = (Value) => ({ DiscreteResourceSpec: { Kind: 'gpu', Value } });
const reserving = (...GenericResources) => ({ Resources: { Reservations: { GenericResources } } });

test.each([
  [{ Resources: { SwapBytes: 1 } }, 'no memory-limit was set'],
  [{ Resources: { Limits, SwapBytes: -2 } }, 'invalid SwapBytes -2'],
  [{ Resources: { MemorySwappiness: 101 } }, 'invalid MemorySwappiness 101'],
  [reserving(gpu(-1)), 'cannot be negative'],
  [reserving(gpu(1), gpu(2)), 'reserved twice'],
  [{ container: { Privileges: { Seccomp: { Mode: 'custom', Profile: 'eA==' } } } }, 'JSON object'],
  [{ container: { Privileges: { AppArmor: { Mode: 'mine' } } } }, 'AppArmor.Mode must be one of'],
])('%j is refused', async (parts, words) => {
  const message = expect.stringContaining(words);
  expect(await create(parts)).toMatchObject({ status: 400, json: { message } });
});
