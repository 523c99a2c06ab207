import { expect, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';
import { projectTarget, withNearService } from '../../../../cli/commands/task/project-target.ts';

const project = 'services: { db: { image: db }, idle: { image: db } }';

function resolve(target, { text = project, status = 200, folder = 'shop', cluster = '' } = {}) {
  const call = async ({ path }) => {
    if (!path.endsWith('/stacks/shop')) return { Name: cluster };
    if (status !== 200) throw new DaemonError(status, 'refused');
    return { Services: [{ Name: 'db' }], Origin: { Path: folder } };
  };
  const host = {
    directory: '/shop',
    variable: () => undefined,
    isFile: (path) => text !== '' && path === '/shop/compose.yaml',
    read: () => Buffer.from(text),
  };
  const context = { api: { call, target: { givenBy: () => 'SHOAL_CONTEXT' } } };
  const disk = { origin: () => ({ Path: 'shop' }) };
  return projectTarget(context, target, { host, disk }, new AbortController().signal);
}

test.each([
  ['db', {}, 'shop_db'],
  ['db.2', {}, 'shop_db.2'],
  ['db', { text: 'services: { db: { image: "${STORED:?}" } }' }, 'shop_db'],
  ['blog_db', {}, 'blog_db'],
  ['blog_db', { status: 403 }, 'blog_db'],
  ['db', { text: '' }, 'db'],
])('%s with %j means %s', async (target, setting, expected) => {
  expect(await resolve(target, setting)).toBe(expected);
});

test.each([
  ['idle', {}],
  ['db', { status: 404 }],
])('%s with %j is refused, because another service may have that name', async (target, setting) => {
  await expect(resolve(target, setting)).rejects.toThrow(/is not deployed.*leave this folder/);
});

test('a stack of the same name from another project is refused', async () => {
  await expect(resolve('db', { folder: 'other/shop' })).rejects.toThrow('write shop_db');
});

test('another cluster than that of the project is refused only for its services', async () => {
  const setting = { text: `x-shoal: { cluster: test }\n${project}`, cluster: 'production' };
  await expect(resolve('db', setting)).rejects.toThrow('the project is for the cluster test');
  expect(await resolve('blog_db', setting)).toBe('blog_db');
});

test('the error for an unknown target names a near service of the project', () => {
  const isFile = (path) => path === '/shop/compose.yaml';
  const read = () => Buffer.from(project);
  const host = { directory: '/shop', variable: () => undefined, isFile, read };
  const error = new DaemonError(404, 'service bd not found');
  expect(withNearService(error, 'bd', host).message).toMatch(/not found; did you mean "db"\?$/);
  for (const given of ['db', 'unlike']) expect(withNearService(error, given, host)).toBe(error);
  expect(withNearService(error, 'bd', { ...host, isFile: () => false })).toBe(error);
});
