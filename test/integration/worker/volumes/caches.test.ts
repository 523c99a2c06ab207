import { execSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { ResticCache } from '../../../../worker/backups/platform/restic-cache.ts';
import { UnfinishedShadows } from '../../../../worker/backups/platform/unfinished-shadows.ts';
import { cacheReclaimer, freedBy } from '../../../../worker/volumes/platform/cache-reclaimer.ts';

const { signal } = new AbortController();
const cleanUp = { holds: async () => true, missing: async () => ({ bytes: 1, inodes: 0 }) };

function folderWith(script) {
  const cwd = mkdtempSync(`${tmpdir()}/shoal-caches-`);
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  execSync(script, { cwd });
  return cwd;
}

test('a file is freed only with its last link', async () => {
  const root = folderWith('mkdir a; fallocate -l 4M a/shared; cp -al a b; fallocate -l 1M a/own');
  const freed = async (...names) => {
    const { bytes, inodes } = await freedBy(
      names.map((name) => `${root}/${name}`),
      signal,
    );
    return [Math.round(bytes / 2 ** 20), inodes];
  };
  expect(await freed('a', 'gone')).toEqual([1, 2]);
  expect(await freed('a', 'b')).toEqual([5, 4]);
});

test("restic's cache stays during and between its runs, and their records always", async () => {
  const root = folderWith(`mkdir runs ${'a'.repeat(64)}`);
  const busy = new ResticCache(root);
  const exit = Promise.withResolvers();
  const [listed] = await busy.unused();
  const running = busy.useUntil(exit.promise);
  await listed.remove();
  exit.resolve();
  await running;
  expect([await busy.unused(), existsSync(listed.path)]).toEqual([[], true]);
  await cacheReclaimer(() => new ResticCache(root).unused()).free(cleanUp, signal);
  expect(readdirSync(root)).toEqual(['runs']);
});

test('an unfinished copy stays once a checkpoint has taken it up', async () => {
  const source = folderWith('touch taken left');
  const unfinished = new UnfinishedShadows();
  for (const work of [`${source}/taken`, `${source}/left`])
    unfinished.add({ source, work, remove: async () => rmSync(work) });
  const listed = await unfinished.unused();
  expect(await unfinished.take(`${source}/taken`)).toBe(true);
  await cacheReclaimer(async () => listed).free(cleanUp, signal);
  expect(readdirSync(source)).toEqual(['taken']);
});
