// Compares the specs of a service through the HTTP API, over real releases.
import { beforeEach, expect, test } from 'vitest';

import { readServiceSpec } from '../../../../node/httpapi/shapes/service-spec-reader.ts';
import { specDifference } from '../../../../node/httpapi/shapes/spec-difference.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { ApiFixture } from '../../../lib/api-fixture.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

let rig: ReleasesRig;
let api: ApiFixture;
const changes = async (query = '', { role = 'operator', service = 'shop_web' } = {}) =>
  (await api.ask('GET', `/shoal/services/${service}/changes?${query}`, { role })).json;
const specOf = (json) => readServiceSpec(new JsonFields(json));

async function setHostname(name, hostname) {
  const { meta, spec } = await rig.api.getService(rig.caller.context, name);
  const task = { ...spec.task, container: { ...spec.task.container, hostname } };
  await rig.api.updateService(rig.caller.context, name, meta.version, { ...spec, task }, {});
}

beforeEach(async () => {
  rig = new ReleasesRig();
  api = new ApiFixture();
  api.control.api.stacks = rig.api.stacks;
  await rig.deploy({ web: { environment: { KEY: 'hunter1', OLD: 'gone' } } });
  const web = { image: 'web:2', environment: { KEY: 'hunter=2' } };
  await rig.deploy({ web });
  await rig.deploy({ web: { image: 'web:crash' } });
  await rig.deploy({ web, db: {} });
});

test('the default is the last release that changed the service, and failed ones are left out', async () => {
  const image = (tag) => expect.stringMatching(`^web:${tag}@sha256:`);
  expect(await changes()).toEqual({
    Versions: ['1', '2', '4', 'previous', 'current'],
    From: '1',
    To: '2',
    Summary: ['image web:1 → web:2', 'environment -OLD, ~KEY'],
    Fields: [
      { Field: 'Env.KEY', Before: 'hunter1', After: 'hunter=2' },
      { Field: 'Env.OLD', Before: 'gone' },
      { Field: 'Image', Before: image(1), After: image(2) },
    ],
  });
  expect((await changes('', { service: 'shop_db' })).Versions).toEqual(['4', 'current']);
});

test('any two versions compare, and an unknown one is refused', async () => {
  expect((await changes('from=4&to=1')).Fields).toContainEqual({ Field: 'Env.OLD', After: 'gone' });
  expect(await changes('from=2&to=current')).toMatchObject({ Summary: [], Fields: [] });
  expect((await changes('from=3')).message).toContain('no version "3"; it has 1, 2, 4, previous');
});

test('a change outside a release is the latest change', async () => {
  await setHostname('shop_web', 'box');
  expect(await changes()).toMatchObject({
    From: '4',
    To: 'current',
    Fields: [{ Field: 'Hostname', After: 'box' }],
  });
});

test('a service without releases compares its previous and its current spec', async () => {
  const spec = specOf({ Name: 'solo', TaskTemplate: { ContainerSpec: { Image: 'solo:1' } } });
  await rig.api.createService(rig.caller.context, spec);
  expect(await changes('', { service: 'solo' })).toMatchObject({
    Versions: ['current'],
    Fields: [],
  });
  await setHostname('solo', 'box');
  expect(await changes('', { service: 'solo' })).toMatchObject({
    From: 'previous',
    To: 'current',
    Summary: ['hostname changed'],
  });
});

test.each(['monitor', 'read-only'])(
  '%s sees which variables changed, but no value',
  async (role) => {
    const seen = await changes('', { role });
    expect(seen.Fields).toContainEqual({ Field: 'Env.KEY', Before: '', After: '', Hidden: true });
    expect(JSON.stringify(seen)).not.toMatch(/hunter|gone/);
  },
);

test('lists show only the items that differ, integers keep their digits, and logins never appear', () => {
  const mount = (name) => ({ Type: 'volume', Source: name, Target: `/${name}` });
  const spec = (Mounts, Args, registryAuth, forceUpdateDigits) => {
    const { task, ...rest } = specOf({ TaskTemplate: { ContainerSpec: { Mounts, Args } } });
    const container = { ...task.container, registryAuth };
    return { ...rest, task: { ...task, container, forceUpdate: 2 ** 53, forceUpdateDigits } };
  };
  const before = spec([mount('a')], ['x', 'y'], 'login1', '9007199254740992');
  const after = spec([mount('a'), mount('b')], ['y', 'x'], 'login2', '9007199254740993');
  expect(specDifference(before, after)).toEqual([
    { Field: 'Args', Before: '["x","y"]', After: '["y","x"]' },
    { Field: 'ForceUpdate', Before: '9007199254740992', After: '9007199254740993' },
    { Field: 'Mounts', After: JSON.stringify(mount('b')) },
  ]);
});
