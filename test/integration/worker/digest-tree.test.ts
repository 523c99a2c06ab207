import { execFileSync } from 'node:child_process';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { digestTree } from '../../../worker/volumes/platform/digest-tree.ts';

test('a digest depends on the content alone, and directories are no data', async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'shoal-digest-'));
  const script = `mkdir -p a/d disk/lost+found; echo 1 >a/d/f; mkfifo a/pipe; ln -s . a/loop
    cp -R a b; touch -d 2001-01-01 b/d/f; cp -a a c; echo 2 >c/d/f; touch -r a/d/f c/d/f; ln -s a link`;
  execFileSync('sh', ['-ec', script], { cwd: root.path });
  const of = (name) => digestTree(join(root.path, name), new AbortController().signal);
  expect(await of('b')).toEqual(await of('link'));
  expect(await of('c')).not.toEqual(await of('a'));
  expect(await of('c/d/f')).not.toEqual(await of('a/d/f'));
  expect([(await of('a/d/f')).hasFiles, (await of('disk')).hasFiles]).toEqual([true, false]);
});
