import { imageFileName } from '../../../common/ports/backup-stream.ts';
import type { Log } from '../../../common/ports/log.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { digestOf } from '../../../common/pure/image-reference.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { Taken } from '../../homes/backups.ts';
import type { NodeRow } from '../../store/rows.ts';
import { imageIdKey } from '../../store/tables/pushed-images.ts';
import type { StoreView } from '../../store/view.ts';
import {
  jobNodeOf,
  NodeJobs,
  requireStorage,
  type JobNode,
  type NodeJobParts,
} from './node-jobs.ts';
import { clusterRepository, imagesRepository } from './repositories.ts';

/** The file in which a snapshot holds the cluster's backup. */
const fileName = 'swarm';
const keep = { last: 10, daily: 14, weekly: 8, monthly: 12 };
/** A new leader's own node may still be looking for a session. */
const retryForMs = 10_000;

export interface ClusterBackupParts extends NodeJobParts {
  /** This manager's node. */
  readonly nodeId: NodeId;
  readonly log: Log;
  readonly takeBackup: (signal: AbortSignal) => Promise<Uint8Array>;
  /** The pushed images that services run or can roll back to, as `name:tag@id`. */
  readonly imagesInUse: () => Iterable<string>;
}

/**
 * Stores the cluster's state, and then each pushed image in use that is not stored yet. The state
 * holds the CA's key, so this manager's own node runs that job. A missing image is a warning.
 */
export async function backUpCluster(
  parts: ClusterBackupParts,
  signal: AbortSignal,
): Promise<Taken> {
  const { view } = parts.proposer;
  const own = { nodeId: parts.nodeId, nodeName: parts.nodeId };
  const jobs = new NodeJobs(parts, own, clusterRepository(requireStorage(view), parts.sha256));
  const content = async function* (): AsyncGenerator<Uint8Array> {
    yield await parts.takeBackup(signal);
  };
  // A new cluster at the same location must not age out the snapshots of the lost one.
  const series = view.clusterId() ?? '';
  const stored = await jobs.run(
    (client) => client.storeFile({ fileName, series }, content(), signal),
    signal,
    retryForMs,
  );
  const [snapshot] = stored.snapshots;
  if (snapshot === undefined) throw new ShoalError('internal', 'the node stored no snapshot');
  const taken = { snapshot: snapshot.id, sizeBytes: snapshot.sizeBytes };
  const unpruned = await failureOf(
    jobs.run((client) => client.forget('', { ...keep, series }, signal), signal),
    signal,
  );
  // An append-only storage always refuses, and these snapshots are small.
  if (unpruned !== '')
    parts.log.at('warn', "cannot remove old snapshots of the cluster's state", { error: unpruned });
  const [first, ...others] = await storeImages(parts, own, signal);
  if (first === undefined) return taken;
  const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
  return { ...taken, warning: `the cluster's state is stored, but ${first}${more}` };
}

/** Returns what went wrong. One image's failure does not keep the others from being stored. */
async function storeImages(
  parts: ClusterBackupParts,
  own: JobNode,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const images = [...parts.imagesInUse()];
  if (images.length === 0) return [];
  const repository = imagesRepository(requireStorage(parts.proposer.view), parts.sha256);
  const jobsOn = (node: JobNode): NodeJobs => new NodeJobs(parts, node, repository);
  const stored = new Set<string>();
  const list = jobsOn(own).run(async (client) => {
    for (const snapshot of await client.snapshots(signal)) stored.add(snapshot.fileName);
  }, signal);
  const unlisted = await failureOf(list, signal);
  if (unlisted !== '') return [`the pushed images are not: ${unlisted}`];
  const failures: string[] = [];
  for (const image of images) {
    const imageId = digestOf(image);
    if (stored.has(imageFileName(imageId))) continue;
    const job = { imageId, reference: image.slice(0, image.lastIndexOf('@')) };
    let failure = 'no node holds it';
    for (const node of holdersOf(parts.proposer.view, imageId)) {
      const store = jobsOn(jobNodeOf(node)).run((client) => client.storeImage(job, signal), signal);
      failure = await failureOf(store, signal);
      if (failure === '') break;
    }
    if (failure === '') stored.add(imageFileName(imageId));
    else failures.push(`image ${job.reference} is not: ${failure}`);
  }
  return failures;
}

function holdersOf(view: StoreView, imageId: string): readonly NodeRow[] {
  const ids = view
    .rowsBy(Table.pushedImages, imageIdKey(imageId))
    .flatMap(({ spec }) => spec.versions)
    .flatMap((version) => (version.imageId === imageId ? version.holders : []));
  return [...new Set(ids)].flatMap((id) => view.node(asId<'node'>(id)) ?? []);
}

/** Resolves to the message of an expected failure, or to no text. */
async function failureOf(work: Promise<unknown>, signal: AbortSignal): Promise<string> {
  try {
    await work;
    return '';
  } catch (error) {
    if (signal.aborted || !isShoalError(error)) throw error;
    return error.message;
  }
}
