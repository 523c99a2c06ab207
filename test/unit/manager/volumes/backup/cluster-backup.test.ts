import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { NodeClock } from '../../../../../common/platform/clock.ts';
import { imageFileName } from '../../../../../common/ports/backup-stream.ts';
import type { ByteStream, StreamTarget } from '../../../../../common/ports/streams.ts';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import { asId } from '../../../../../common/pure/ids.ts';
import type { Taken } from '../../../../../manager/homes/backups.ts';
import { newestLevel } from '../../../../../manager/store/levels.ts';
import { createOp } from '../../../../../manager/store/ops.ts';
import { backupRepositoryId } from '../../../../../manager/store/tables/backup-repositories.ts';
import { backUpCluster } from '../../../../../manager/volumes/backup/cluster-backup.ts';
import {
  decodeBackupJob,
  encodeBackupResult,
  newBackupResult,
  newBackupSnapshot,
} from '../../../../../proto/gen/backups.ts';
import {
  newBackupRepository,
  newBackupRepositorySpec,
  newCluster,
  newClusterLifecycle,
  newImageVersion,
  newNodeStatus,
  newPushedImage,
  newPushedImageSpec,
  NodeState,
} from '../../../../../proto/gen/objects.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';
import { StoreFixture } from '../../../../lib/manager/store-fixture.ts';

const { signal } = new AbortController();
const idOf = (name: string): string => `sha256:${hash('sha256', name)}`;

/**
 * Backs up a cluster whose images have these holders. The image `stored` is in the repository, and
 * the node `broken` fails. Returns each job as `node kind location`, and its series if it has one.
 */
async function backUp(
  holders: Readonly<Record<string, readonly string[]>>,
): Promise<{ readonly taken: Taken; readonly jobs: readonly string[] }> {
  const store = new StoreFixture();
  const lifecycle = newClusterLifecycle({ level: newestLevel });
  store.change({ ops: [createOp({ kind: 'cluster', value: newCluster({ id: 'c', lifecycle }) })] });
  for (const id of ['leader', 'worker', 'broken'])
    store.node(id, { status: newNodeStatus({ state: NodeState.nodeReady }) });
  const storage = newBackupRepositorySpec({ location: '/b', masterPassword: 'master' });
  const repository = newBackupRepository({ id: backupRepositoryId, spec: storage });
  const images = Object.entries(holders).map(([id, nodes]) => {
    const versions = [newImageVersion({ imageId: idOf(id), holders: nodes })];
    const spec = newPushedImageSpec({ tag: `${id}:1`, versions });
    return createOp({ kind: 'pushedImage', value: newPushedImage({ id, spec }) });
  });
  store.change({ ops: [createOp({ kind: 'backupRepository', value: repository }), ...images] });
  const jobs: string[] = [];
  const openStream = async ({ nodeId, request }: StreamTarget): Promise<ByteStream> => {
    const { job, repository: access } = decodeBackupJob(request);
    const series = job !== undefined && 'series' in job.value ? job.value.series : '';
    jobs.push(`${nodeId} ${job?.kind} ${access?.location} ${series}`.trim());
    if (nodeId === 'broken') throw new ShoalError('failedPrecondition', 'restic is not installed');
    const snapshot = newBackupSnapshot({ id: 'abc', fileName: imageFileName(idOf('stored')) });
    const unread = [encodeBackupResult(newBackupResult({ snapshots: [snapshot] }))];
    const ignore = (): void => undefined;
    const read = async (): Promise<Uint8Array | undefined> => unread.shift();
    return {
      signal,
      read,
      write: async () => undefined,
      end: ignore,
      close: ignore,
      [Symbol.dispose]: ignore,
    };
  };
  const parts = {
    nodeId: asId<'node'>('leader'),
    proposer: store,
    streams: { openStream },
    sha256: (bytes: Uint8Array) => hash('sha256', bytes, 'buffer'),
    clock: new NodeClock(),
    log: new KeptLog(),
    takeBackup: async () => Uint8Array.of(1),
    imagesInUse: () => Object.keys(holders).map((name) => `${name}:1@${idOf(name)}`),
  };
  return { taken: await backUpCluster(parts, signal), jobs };
}

test("only the leader gets the cluster's repository, and the first working holder stores a new image", async () => {
  const { taken, jobs } = await backUp({ stored: ['worker'], app: ['broken', 'worker', 'leader'] });
  expect(taken).toEqual({ snapshot: 'abc', sizeBytes: 0 });
  expect(jobs).toEqual([
    'leader storeFile /b/cluster c',
    'leader forget /b/cluster c',
    'leader list /b/images',
    'broken storeImage /b/images',
    'worker storeImage /b/images',
  ]);
});

test('an image that cannot be stored is a warning, and does not hold up the others', async () => {
  const { taken, jobs } = await backUp({ lost: [], other: ['broken'], app: ['worker'] });
  expect(taken.warning).toBe(
    "the cluster's state is stored, but image lost:1 is not: no node holds it (and 1 more)",
  );
  expect(jobs.at(-1)).toBe('worker storeImage /b/images');
});
