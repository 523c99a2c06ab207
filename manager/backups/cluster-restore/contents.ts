// Finds the file trees and pushed images of a state at the backup location, and brings them back.
import { isShoalError } from '../../../common/pure/errors.ts';
import type { BackupSnapshot, ResticRepository } from '../../../proto/gen/backups.ts';
import { fetchOn, platformOf, platformText } from '../../images/pushed/image-copies.ts';
import { isReporting } from '../../store/node-status.ts';
import {
  contentsInUse,
  holdersOfContent,
  versionsWithId,
  type Content,
} from '../cluster/rules/contents.ts';
import type { StoreView } from '../../store/view.ts';
import {
  contentFileName,
  contentJobs,
  contentRepository,
  failureOf,
  requireTrees,
  type ContentParts,
} from '../cluster/content-backup.ts';
import { jobNodeOf, NodeJobs, requireStorage } from '../repository/node-jobs.ts';
import type { BackupStorage } from '../repository/repositories.ts';
import { repeatable } from '../../leader/node-step.ts';

/** Trees and images that are read at the same time. */
const maxReads = 3;

export interface StoredContent extends Content {
  /** The newest snapshot. Undefined if the location lacks it. */
  readonly snapshot: BackupSnapshot | undefined;
  /** Why its repository could not be listed, or no text. */
  readonly error: string;
}

export interface ContentLocation {
  readonly storage: BackupStorage;
  /** The snapshots that count, oldest first. Empty if there is no repository. */
  readonly list: (repository: ResticRepository) => Promise<readonly BackupSnapshot[]>;
}

/** Lists what a state needs, each with its snapshot. It only reads, and needs no running cluster. */
export async function surveyContents(
  view: StoreView,
  { storage, list }: ContentLocation,
): Promise<readonly StoredContent[]> {
  const byKind = Map.groupBy(contentsInUse(view), ({ kind }) => kind);
  const surveys = [...byKind].map(async ([kind, contents]): Promise<readonly StoredContent[]> => {
    try {
      const snapshots = await list(contentRepository(kind, storage));
      const newest = new Map(snapshots.map((snapshot) => [snapshot.fileName, snapshot]));
      return contents.map((one) => ({
        ...one,
        snapshot: newest.get(contentFileName(one)),
        error: '',
      }));
    } catch (error) {
      if (!isShoalError(error)) throw error;
      return contents.map((one) => ({ ...one, snapshot: undefined, error: error.message }));
    }
  });
  return (await Promise.all(surveys))
    .flat()
    .toSorted((left, right) => right.services.length - left.services.length);
}

/** A tree or an image that did not come back. */
export interface MissingContent extends Content {
  readonly error: string;
  /** True if the location lacks it, so that another attempt cannot help. */
  readonly isLacking: boolean;
}

/**
 * Brings back every tree and image that no reachable node holds, first those that services start with. It runs on a manager,
 * writes nothing to the location, and can be repeated.
 */
export async function restoreContents(
  parts: ContentParts,
  signal: AbortSignal,
): Promise<readonly MissingContent[]> {
  const { proposer, nodeId } = parts;
  if (contentsInUse(proposer.view).every((one) => isBack(proposer.view, one))) return [];
  const list: ContentLocation['list'] = (repository) =>
    new NodeJobs(parts, { nodeId, nodeName: nodeId }, repository).run(
      (client) => client.snapshots(signal),
      signal,
      repeatable,
    );
  const storage = requireStorage(proposer.view);
  const waiting = (await surveyContents(proposer.view, { storage, list })).values();
  const missing: MissingContent[] = [];
  const work = async (): Promise<void> => {
    for (const { snapshot, error: unlisted, ...content } of waiting) {
      if (isBack(proposer.view, content)) continue;
      const restore = content.kind === 'tree' ? restoreTree : restoreImage;
      const error = snapshot
        ? await restore(parts, content, snapshot.id, signal)
        : unlisted || 'the backup lacks it';
      if (error !== '') missing.push({ ...content, error, isLacking: !snapshot && !unlisted });
    }
  };
  await Promise.all(Array.from({ length: maxReads }, work));
  signal.throwIfAborted();
  return missing;
}

function isBack(view: StoreView, content: Content): boolean {
  return holdersOfContent(view, content).some(isReporting);
}

/** The other managers copy the tree from this one. Returns what went wrong. */
function restoreTree(
  parts: ContentParts,
  { id }: Content,
  snapshot: string,
  signal: AbortSignal,
): Promise<string> {
  const read = contentJobs(parts, 'tree').run(
    (client) => requireTrees(parts).putBack(id, client.dump(snapshot, signal), signal),
    signal,
  );
  return failureOf(read, signal);
}

/**
 * Nodes read the snapshot until one is a holder, from which the others copy the image. The classic image store cannot pass on an
 * image that was pushed under a manifest's digest, so then every node reads it. Returns what went wrong.
 */
async function restoreImage(
  parts: ContentParts,
  image: Content,
  snapshot: string,
  signal: AbortSignal,
): Promise<string> {
  const { proposer } = parts;
  const platform = platformText(versionsWithId(proposer.view, image.id)[0]?.platform);
  const nodes = proposer.view
    .nodes()
    .filter((node) => isReporting(node) && platformOf(node) === platform);
  if (nodes.length === 0) return `it was built for ${platform}, and no node has that platform`;
  const job = { imageId: image.id, snapshot };
  let failure = '';
  for (const node of nodes) {
    if (isBack(proposer.view, image)) break;
    const jobs = contentJobs(parts, 'image', jobNodeOf(node));
    const load = jobs.run((client) => client.loadImage(job, signal), signal);
    failure = (await failureOf(load, signal)) || failure;
  }
  if (!isBack(proposer.view, image)) return failure;
  // A second copy outlives the loss of a node. Other nodes fetch theirs when a task needs it.
  const holders = new Set(holdersOfContent(proposer.view, image).map(({ id }) => id));
  const second = nodes.find(({ id }) => !holders.has(id));
  if (second !== undefined && image.services.length > 0)
    await failureOf(
      fetchOn(parts, { nodeId: second.id, image: `${image.name}@${image.id}` }, signal),
      signal,
    );
  return '';
}
