import type { Clock } from '../../../common/ports/clock.ts';
import type { CallOptions } from '../../../common/ports/rpc.ts';
import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { ImageAnswer } from '../../../proto/ports/stack-api.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { newDescribeImageRequest, newReadOriginRequest } from '../../../proto/gen/images.ts';
import { imageOriginsClient, nodeImagesClient } from '../../../proto/rpc/images.ts';
import { isReporting, nodeName } from '../../volumes/rules/copies.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { deadlines } from '../../deadlines.ts';

/** Nodes that are asked for an image. */
export const nodesAsked = 32;

export interface Nodes extends Pick<ClusterApi, 'channelTo'> {
  readonly view: StoreView;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/**
 * Refines the answer about an image that no registry has pinned. It is no error if a node's engine
 * has the image, and no warning if all have it.
 */
export async function withLocalCopies(
  nodes: Nodes,
  image: string,
  answer: ImageAnswer,
): Promise<ImageAnswer> {
  if (answer.kind === 'found') return answer;
  const reporting = nodes.view.nodes().filter(isReporting);
  const holders = await nodesWithImage(nodes, reporting, image);
  const [first] = holders;
  if (first === undefined) return answer;
  const holder = reporting.find((node) => nodeName(node) === first);
  const isLocal = answer.kind === 'missing' || !holder || !(await hasDigest(nodes, holder, image));
  const local = { kind: 'unpinned', lookupError: answer.message, isLocal } as const;
  if (holders.length === reporting.length) return { ...local, message: '' };
  const message = `${answer.message}, and only some nodes have it: run "shoal push --from ${first} ${image}"`;
  return { ...local, message, missingImage: '' };
}

/** Asks the engines of the first `candidates`, and returns the names of the nodes that have an image. */
export async function nodesWithImage(
  nodes: Nodes,
  candidates: readonly NodeRow[],
  image: string,
): Promise<readonly string[]> {
  const asked = candidates.slice(0, nodesAsked);
  const has = await Promise.all(asked.map((node) => hasImage(nodes, node, image)));
  return asked.filter((_, index) => has[index]).map(nodeName);
}

function hasImage(nodes: Nodes, { id }: NodeRow, reference: string): Promise<boolean> {
  return confirms(nodes, async (options) => {
    const request = newDescribeImageRequest({ reference });
    await nodeImagesClient(nodes.channelTo(id)).describeImage(request, options);
    return true;
  });
}

function hasDigest(nodes: Nodes, { id }: NodeRow, image: string): Promise<boolean> {
  return confirms(nodes, async (options) => {
    const client = imageOriginsClient(nodes.channelTo(id));
    return (await client.readOrigin(newReadOriginRequest({ image }), options)).digests.length > 0;
  });
}

/** False if the call to a node fails. */
async function confirms(
  nodes: Nodes,
  ask: (options: CallOptions) => Promise<boolean>,
): Promise<boolean> {
  try {
    return await ask({ signal: nodes.signal, deadlineMs: deadlines.imageSearchMs });
  } catch (error) {
    nodes.signal.throwIfAborted();
    if (!isShoalError(error)) throw error;
    return false;
  }
}
