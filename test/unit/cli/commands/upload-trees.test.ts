import { expect, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';
import { projectDisk as disk } from '../../../../cli/commands/stacks/platform/project-disk.ts';
import { uploadTrees } from '../../../../cli/commands/stacks/upload-trees.ts';
import { applyPatch, baseOfPatch } from '../../../../common/pure/stacks/tree-patch.ts';
import { chunkIdsOf, manyFiles, treeOf } from '../../../lib/trees.ts';

const [other, base, tree] = [{ a: '1' }, manyFiles(300), manyFiles(301)].map((one) => treeOf(one));

async function uploaded({ isLost }): Promise<Uint8Array[]> {
  const bodies = [];
  const call = async ({ path, body }) => {
    if (path.endsWith('/missing')) return body;
    if (path.endsWith('/paths')) return { Trees: [other.hash, base.hash] };
    if (path.endsWith('/upload')) return bodies.push(body);
    if (isLost) throw new DaemonError(404, 'no such tree');
    return chunkIdsOf([other, base].find(({ hash }) => path.includes(hash)).archive);
  };
  await uploadTrees({ api: { call } }, { stack: 'shop', paths: [{ tree }], disk }, () => undefined);
  return bodies;
}

test('an edited tree is sent as a patch to the most similar deployed one', async () => {
  const [patch, ...more] = await uploaded({ isLost: false });
  expect([baseOfPatch(patch), more.length]).toEqual([base.hash, 0]);
  expect(patch.length).toBeLessThan(200_000);
  expect(Buffer.concat(applyPatch([base.archive], patch)).equals(tree.archive)).toBe(true);
});

test('a manager that has lost the deployed trees gets the whole archive', async () => {
  expect((await uploaded({ isLost: true })).map((one) => disk.sha256(one))).toEqual([tree.hash]);
});
