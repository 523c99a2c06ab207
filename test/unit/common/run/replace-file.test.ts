// Shows the order of a replacement's steps, on which its durability depends, and its cleanup.
import { expect, test } from 'vitest';
import { replaceFile } from '../../../../common/run/replace-file.ts';

async function stepsOf(target: Parameters<typeof replaceFile>[1], failing = ''): Promise<string> {
  const steps: string[] = [];
  const step = (name: string): Promise<void> => {
    steps.push(name);
    return steps.includes(failing) && name !== 'close'
      ? Promise.reject(new Error(name))
      : Promise.resolve();
  };
  const file = { sync: () => step('sync'), [Symbol.asyncDispose]: () => step('close') };
  const files = {
    open: (path: string) => step(`create ${path}`).then(() => file),
    rename: () => step('rename'),
    remove: (path: string) => step(`remove ${path}`),
    syncDirectory: (path: string) => step(`sync ${path}`),
  };
  await replaceFile(files, target, () => step('write')).catch((error: unknown) =>
    steps.push(String(error)),
  );
  return steps.join(', ');
}

test.each([
  ['/a/b', '/a'],
  ['/b', '/'],
  ['b', '.'],
])('syncs %s before the rename and %s after it', async (path, directory) => {
  expect(await stepsOf({ path })).toBe(
    `remove ${path}.new, create ${path}.new, write, sync, close, rename, sync ${directory}`,
  );
});

test('syncs nothing for a file that need not be durable', async () => {
  expect(await stepsOf({ path: '/b', temporary: '/t', isDurable: false })).toBe(
    'remove /t, create /t, write, close, rename',
  );
});

test.each([
  ['write', 'write, close'],
  ['sync', 'write, sync, close'],
  ['rename', 'write, sync, close, rename'],
])(
  'removes the temporary file after a failed %s, and throws the first error',
  async (failing, steps) => {
    expect(await stepsOf({ path: '/b', temporary: '/t' }, failing)).toBe(
      `remove /t, create /t, ${steps}, remove /t, Error: ${failing}`,
    );
  },
);
