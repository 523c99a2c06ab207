// Changes a service's image as the dashboard does, with `resolveImage`.
import { beforeEach, expect, test } from 'vitest';

import { ApiFixture } from '../../../lib/api-fixture.ts';

let api: ApiFixture;
const digest = `sha256:${'1'.repeat(64)}`;
const login = 'c2VjcmV0';
const specWith = (Image) => ({
  Name: 'web',
  TaskTemplate: {
    ContainerSpec: { Image },
    Placement: {
      Constraints: ['node.role==worker'],
      Platforms: [{ Architecture: 'amd64', OS: 'linux' }],
    },
  },
});
const storedTask = () => [...api.control.api.services.values()][0].spec.task;
const sentLogins = () =>
  api.engine.requests.flatMap(({ headers }) => headers.get('x-registry-auth') ?? []);

async function change(image, { headers = {}, Platforms = [] } = {}) {
  api.engine.json(`/distribution/${image}/json`, { Descriptor: { digest }, Platforms });
  const path = '/services/web/update?version=10&resolveImage=1';
  expect((await api.ask('POST', path, { body: specWith(image), headers })).status).toBe(200);
  expect(storedTask().container.image).toBe(`${image.split('@')[0]}@${digest}`);
}

beforeEach(async () => {
  api = new ApiFixture();
  const headers = { 'x-registry-auth': login };
  await api.ask('POST', '/services/create', { body: specWith('one.test/app:1'), headers });
});

test.each([
  ['one.test/other:2', {}, [login]],
  ['two.test/app:2', {}, []],
  ['nginx:2', {}, []],
  ['two.test/app:2', { 'x-registry-auth': 'bmV3' }, ['bmV3']],
])('the stored login stays with its registry: %s with %j', async (image, headers, logins) => {
  await change(image, { headers });
  expect(sentLogins()).toEqual(logins);
  expect(storedTask().container.registryAuth).toBe(logins[0] ?? '');
});

test.each([
  [[{ architecture: 'arm64', os: 'linux' }], 'arm64'],
  [[], 'amd64'],
])(
  "the new image's platforms %j replace the old one's, if known",
  async (Platforms, architecture) => {
    await change('one.test/app:2', { Platforms });
    expect(storedTask().placement).toMatchObject({
      constraints: ['node.role==worker'],
      platforms: [{ architecture, os: 'linux' }],
    });
  },
);

test('an image that is given by digest gets its own platforms', async () => {
  await change(`one.test/app@${digest}`, { Platforms: [{ architecture: 'arm64', os: 'linux' }] });
  expect(storedTask().placement.platforms).toMatchObject([{ architecture: 'arm64' }]);
});
