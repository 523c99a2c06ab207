import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';

import { faithfulBuild } from '../../../deploy/bundle/faithful-build.ts';
import { root } from '../../tidy/repository.ts';

test.each([
  ['decodeURIComponent(value)', 'sure100%'],
  ['decodeURI(value)', '%'],
  ['encodeURIComponent(value)', '\uD800'],
  ['String.fromCodePoint(value)', -1],
  ['const unused = decodeURIComponent(value)', '%'],
  ['new RegExp(value)', '('],
  ['BigInt(value)', 'x'],
  ['JSON.parse(value)', '{'],
])('a bundle keeps %s, which only throws', async (statement, value) => {
  const source = `globalThis.isValid = (value) => { try { ${statement}; } catch { return false; } return true; };`;
  const { output } = await faithfulBuild({
    input: 'probe',
    plugins: [{ name: 'probe', resolveId: (id) => id, load: () => source }],
    write: false,
    output: { format: 'iife' },
  });
  expect(runInNewContext(`${output[0].code}; isValid(value)`, { value })).toBe(false);
});

test('no other module runs the bundler', () => {
  const users = globSync('deploy/**/*.ts', { cwd: root }).filter((path) =>
    /^(?!import type ).*'rolldown'/m.test(readFileSync(join(root, path), 'utf8')),
  );
  expect(users).toEqual(['deploy/bundle/faithful-build.ts']);
});
