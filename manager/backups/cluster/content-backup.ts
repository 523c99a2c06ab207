// Each file tree and pushed image is one snapshot of one file, which is named after its hash.
import { imageFileName } from '../../../common/ports/backup-stream.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { errorOf } from '../../../common/run/failures.ts';
import { newStoreFileJob, type ResticRepository } from '../../../proto/gen/backups.ts';
import { describeContent, holdersOfContent, type Content } from './rules/contents.ts';
import {
  jobNodeOf,
  NodeJobs,
  requireStorage,
  type JobNode,
  type NodeJobParts,
} from '../repository/node-jobs.ts';
import {
  imagesRepository,
  treesRepository,
  type BackupStorage,
} from '../repository/repositories.ts';
import { repeatable } from '../../leader/node-step.ts';

/** This manager's archives of file trees. */
export interface TreeCopies {
  read(hash: string, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Stores the archive of a known tree, and makes this manager a holder. Throws if it has another hash. */
  putBack(hash: string, archive: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void>;
}

export interface ContentParts extends NodeJobParts {
  /** This manager's node. */
  readonly nodeId: NodeId;
  readonly trees: TreeCopies | undefined;
}

export function contentRepository(kind: Content['kind'], storage: BackupStorage): ResticRepository {
  return (kind === 'tree' ? treesRepository : imagesRepository)(storage);
}

export function contentFileName({ kind, id }: Content): string {
  return kind === 'tree' ? `${id}.tree` : imageFileName(id);
}

/** The jobs on the repository of trees or images, by default on this manager's node. */
export function contentJobs(
  parts: ContentParts,
  kind: Content['kind'],
  node: JobNode = { nodeId: parts.nodeId, nodeName: parts.nodeId },
): NodeJobs {
  const storage = requireStorage(parts.proposer.view);
  return new NodeJobs(parts, node, contentRepository(kind, storage));
}

export function requireTrees({ trees }: ContentParts): TreeCopies {
  if (trees === undefined) throw new ShoalError('unavailable', 'this manager stores no files');
  return trees;
}

export interface ContentsToStore {
  readonly contents: readonly Content[];
  /** The kinds whose repository is damaged, so that their snapshots do not count. */
  readonly again: readonly Content['kind'][];
}

/** Stores what the location lacks, and returns what went wrong. One failure does not keep the others from being stored. */
export async function storeContents(
  parts: ContentParts,
  { contents, again }: ContentsToStore,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const ofKinds = [...Map.groupBy(contents, ({ kind }) => kind)].map(async ([kind, ofKind]) => {
    const stored = new Set<string>();
    const list = contentJobs(parts, kind).run(
      async (client) => {
        for (const snapshot of await client.snapshots(signal)) stored.add(snapshot.fileName);
      },
      signal,
      repeatable,
    );
    const unlisted = await failureOf(list, signal);
    if (unlisted !== '')
      return [`the ${kind === 'tree' ? 'file trees' : 'pushed images'} are not: ${unlisted}`];
    const failures: string[] = [];
    for (const content of ofKind) {
      const isStored = stored.has(contentFileName(content));
      if (isStored && !again.includes(kind)) continue;
      // No command brings back what only a rollback needs, so a warning would have no remedy.
      const isGone = holdersOfContent(parts.proposer.view, content).length === 0;
      if (isGone && content.services.length === 0) continue;
      const failure = await (kind === 'tree'
        ? failureOf(storeTree(parts, content, signal), signal)
        : storeImage(parts, content, isStored, signal));
      if (failure !== '') failures.push(`${describeContent(content)} is not: ${failure}`);
    }
    return failures;
  });
  return (await Promise.all(ofKinds)).flat();
}

async function storeTree(parts: ContentParts, tree: Content, signal: AbortSignal): Promise<void> {
  const series = parts.proposer.view.clusterId() ?? '';
  const file = newStoreFileJob({ fileName: contentFileName(tree), series });
  await contentJobs(parts, 'tree').run(
    (client) => client.storeFile(file, requireTrees(parts).read(tree.id, signal), signal),
    signal,
    repeatable,
  );
}

/** Returns the last holder's failure, or no text. */
async function storeImage(
  parts: ContentParts,
  image: Content,
  again: boolean,
  signal: AbortSignal,
): Promise<string> {
  const { view } = parts.proposer;
  const job = { imageId: image.id, reference: image.name, series: view.clusterId() ?? '', again };
  let failure = 'no node holds it';
  for (const node of holdersOfContent(view, image)) {
    const jobs = contentJobs(parts, 'image', jobNodeOf(node));
    failure = await failureOf(
      jobs.run((client) => client.storeImage(job, signal), signal, repeatable),
      signal,
    );
    if (failure === '') break;
  }
  return failure;
}

/** Resolves to the message of an expected failure, or to no text. */
export async function failureOf(work: Promise<unknown>, signal: AbortSignal): Promise<string> {
  return (await errorOf(work, signal))?.message ?? '';
}
