import { randomBytes } from 'node:crypto';
import {
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { newResticRepository } from '../../../../proto/gen/backups.ts';
import { Restic } from '../../../../worker/backups/platform/restic.ts';

const { signal } = new AbortController();
let root: string;
let id: string;

function repository(name: string): Restic {
  const access = newResticRepository({ location: join(root, name), password: 'the-password' });
  return new Restic(access, { cacheDirectory: join(root, `${name}-cache`) });
}

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'shoal-damage-'));
  const directory = join(root, '_data');
  mkdirSync(directory);
  writeFileSync(join(directory, 'file'), randomBytes(100_000));
  await repository('good').create(signal);
  await repository('good').saveTree(
    { directory, tag: 'shoal', parentId: '', progress: () => undefined },
    signal,
  );
  [{ id }] = await repository('good').snapshots(signal);
}, 60_000);

afterAll(() => rmSync(root, { recursive: true }));

it('reads one snapshot by its id', { timeout: 30_000 }, async () => {
  expect(await repository('good').snapshot(id, signal)).toMatchObject({ id, tags: ['shoal'] });
  expect(await repository('good').snapshot('f'.repeat(64), signal)).toBeUndefined();
});

it.each([
  ['lost data', ({ data }) => rmSync(data)],
  ['a lost tree', ({ tree }) => rmSync(tree)],
  ['a lost index', ({ index }) => rmSync(index)],
  ['a short file', ({ data }) => truncateSync(data, 1000)],
  ['changed bytes', ({ data }) => writeFileSync(data, 'changed', { flag: 'r+' })],
])('a restore fails soon after %s', { timeout: 25_000 }, async (name, damage) => {
  cpSync(join(root, 'good'), join(root, name), { recursive: true });
  const [tree, data] = globSync(join(root, name, 'data/*/*')).toSorted(
    (left, right) => statSync(left).size - statSync(right).size,
  );
  damage({ tree, data, index: globSync(join(root, name, 'index/*'))[0] });
  await expect(
    repository(name).restore(id, join(root, `${name}-out`), signal),
  ).rejects.toMatchObject({
    code: 'corrupt',
    message: expect.stringContaining(`snapshot ${id.slice(0, 8)} is damaged`),
  });
});
