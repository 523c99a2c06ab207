// A node stages no PostgreSQL that the volume's service cannot read.
import { describe, expect, test } from 'vitest';

import { newImportVolumeJob, newRestoreVolumeJob } from '../../../../proto/gen/backups.ts';
import { VolumeArchives } from '../../../../worker/backups/volume-archives.ts';
import { VolumeRestore } from '../../../../worker/backups/volume-restore.ts';

const { signal } = new AbortController();
const nothing = async () => undefined;
const job = { name: 'data', operationId: 'op', guard: { majors: ['18'], advice: 'db runs 18' } };

/** A node whose new content has one data directory for each of the versions. */
function nodeWith(versions) {
  const volume = { name: 'data', labels: {}, directory: '/data', replaced: [] };
  return {
    copies: {
      host: {
        find: async () => volume,
        create: async () => volume,
        storage: async () => ({ idMapping: '' }),
      },
      hold: (_name, _options, _signal, work) => work({ signal }),
      refuseForeignUser: nothing,
      foreignUser: nothing,
      remappedRoot: nothing,
      claim: nothing,
      count: () => nothing,
    },
    files: {
      staged: nothing,
      settle: nothing,
      discard: nothing,
      stage: (_volume, _restore, fill) => fill('/staged'),
    },
    shadows: { keptTree: async () => '/kept', copyTree: nothing },
    archives: { unpack: async () => '' },
    logFiles: {
      dataDirectories: async (top) => versions.map((one) => ({ path: `${top}/${one}` })),
      read: async (path) => new TextEncoder().encode(`${path.split('/')[2]}\n`),
    },
  };
}

const repository = {
  snapshots: async () => [{ id: 'a', tags: ['shoal'], timeMs: 0 }],
  restoredBytes: async () => 1,
  restore: nothing,
};

describe.each([
  [
    'a snapshot',
    (node) => new VolumeRestore(node).stage(repository, newRestoreVolumeJob(job), signal),
  ],
  [
    'a checkpoint',
    (node) => {
      const copy = newRestoreVolumeJob({ ...job, checkpointId: 'c', sizeBytes: 1 });
      return new VolumeRestore(node).stageLocal(copy, signal);
    },
  ],
  ['an import', (node) => new VolumeArchives(node).stage(newImportVolumeJob(job), { signal })],
])('%s', (_, stage) => {
  test.each([15, 19])('of PostgreSQL %i is refused for good', async (version) => {
    await expect(stage(nodeWith([version]))).rejects.toMatchObject({
      message: `the data is that of PostgreSQL ${version}, but db runs 18`,
      fields: { isLasting: true },
    });
  });

  test.each([[[18]], [[15, 18]], [[]]])('with the versions %j is staged', async (versions) => {
    await expect(stage(nodeWith(versions)).then(() => 'staged')).resolves.toBe('staged');
  });
});
