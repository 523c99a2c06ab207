import { expect, test } from 'vitest';
import { decodeTree, encodeTree } from '../../../../../common/pure/stacks/file-tree.ts';

const entry = (path, kind = 'file', text = '') => ({
  path,
  kind,
  mode: 0o644,
  uid: 1,
  gid: 2,
  data: new TextEncoder().encode(text),
});
const root = entry('', 'directory');

test('an archive gives its entries back, in a format that stays', () => {
  const entries = [
    root,
    entry('d', 'directory'),
    entry('d/ä\n', 'file', 'x\n'),
    entry('l', 'link', '/etc'),
  ];
  const archive = encodeTree(entries);
  expect(decodeTree(archive)).toEqual(entries);
  expect(new TextDecoder().decode(archive)).toMatchInlineSnapshot(`
    "shoal-tree 1
    [["","directory",420,1,2,0],["d","directory",420,1,2,0],["d/ä\\n","file",420,1,2,2],["l","link",420,1,2,4]]
    x
    /etc"
  `);
});

test.for([
  ['a parent directory', [root, entry('..')]],
  ['an absolute path', [root, entry('/etc')]],
  ['a path through a link', [root, entry('l', 'link', '/etc'), entry('l/passwd')]],
  ['a file over a link', [root, entry('l', 'link', '/etc/passwd'), entry('l')]],
  ['a root that is a link', [entry('', 'link', '/')]],
  ['a device', [root, entry('d', 'device')]],
])('refuses %s', ([, entries]) => {
  expect(() => decodeTree(encodeTree(entries))).toThrow('the file tree is damaged');
});

test('refuses an archive that was cut short', () => {
  expect(() => decodeTree(encodeTree([entry('', 'file', 'abc')]).subarray(0, -1))).toThrow(
    'its length is wrong',
  );
});
