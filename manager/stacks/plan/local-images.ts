import type { Clock } from '../../../common/ports/clock.ts';
import type { CallOptions } from '../../../common/ports/rpc.ts';
import type { ImageAnswer, NodeCopy, ReleaseCaller } from '../../../proto/ports/stack-api.ts';
import {
  newDescribeImageRequest,
  newImageOrigin,
  newReadOriginRequest,
} from '../../../proto/gen/images.ts';
import { imageOriginsClient, nodeImagesClient } from '../../../proto/rpc/images.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import { deadlines } from '../../deadlines.ts';
import { NodeRole, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import { fetchRequestOf, imageOf } from '../../images/rules/image-fetch.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import type { PlanLookups } from './lookups.ts';
import type { NodeAccess } from '../../leader/node-step.ts';

/** Nodes that are asked for an image. */
export const nodesAsked = 32;

export interface Nodes extends NodeAccess {
  readonly clock: Clock;
}

/** Returns a plan's lookup of a service's image: it asks the registry, and then the nodes. */
export function clusterLookup(
  nodes: Nodes,
  lookups: PlanLookups,
  caller: ReleaseCaller,
): (spec: ServiceSpec, isPull: boolean) => Promise<ImageAnswer> {
  return async (spec, isPull) => {
    const { image = '', registryAuth = '' } = spec.task?.container ?? {};
    const lookUpImage = async (): Promise<ImageAnswer> =>
      await withWorkerLookup(nodes, spec, await caller.lookUpImage(image, registryAuth, isPull));
    const answer = await lookups.ask({ lookUpImage }, image, registryAuth);
    return await withLocalCopies(nodes, spec, answer);
  };
}

/** Asks the registry through a worker that may run the service, because the managers may have no way to it. */
async function withWorkerLookup(
  nodes: Nodes,
  spec: ServiceSpec,
  answer: ImageAnswer,
): Promise<ImageAnswer> {
  const worker = nodes.view
    .nodes()
    .filter(mayRun(spec))
    .find((node) => isReporting(node) && node.lifecycle.role === NodeRole.worker);
  if (answer.kind !== 'unpinned' || worker === undefined) return answer;
  const client = imageOriginsClient(nodes.channelTo(worker.id));
  const request = { ...fetchRequestOf(nodes.view, spec), image: imageOf(spec) };
  const found = await ask(nodes, (options) => client.lookUpImage(request, options));
  return found?.digest ? { kind: 'found', digest: found.digest, platforms: [] } : answer;
}

/**
 * Refines the answer about an image that no registry has pinned. It is no error if a node's engine
 * has the image, and no warning if all have it.
 */
async function withLocalCopies(
  nodes: Nodes,
  spec: ServiceSpec,
  answer: ImageAnswer,
): Promise<ImageAnswer> {
  if (answer.kind === 'found') return answer;
  const image = imageOf(spec);
  const reporting = nodes.view.nodes().filter(isReporting);
  const holders = await nodesWithImage(nodes, reporting, image);
  const [first] = holders;
  if (first === undefined) return answer;
  const hosts = reporting.filter((node) => holders.includes(nodeName(node))).filter(mayRun(spec));
  const copies = await Promise.all(hosts.map((node) => copyOn(nodes, node, image)));
  const isLocal = answer.kind === 'missing' || copies.some(({ digests }) => digests.length === 0);
  const local = { kind: 'unpinned', lookupError: answer.message, isLocal, copies } as const;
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

async function hasImage(nodes: Nodes, { id }: NodeRow, reference: string): Promise<boolean> {
  const client = nodeImagesClient(nodes.channelTo(id));
  const request = newDescribeImageRequest({ reference });
  return (await ask(nodes, (options) => client.describeImage(request, options))) !== undefined;
}

async function copyOn(nodes: Nodes, node: NodeRow, image: string): Promise<NodeCopy> {
  const client = imageOriginsClient(nodes.channelTo(node.id));
  const request = newReadOriginRequest({ image });
  const origin = await ask(nodes, (options) => client.readOrigin(request, options));
  return { ...(origin ?? newImageOrigin()), node: nodeName(node) };
}

function mayRun({ task }: ServiceSpec): (node: NodeRow) => boolean {
  return nodeMatcher(task?.placement?.constraints ?? []);
}

/** Undefined if the call to a node fails. */
function ask<Result>(
  { signal }: Nodes,
  call: (options: CallOptions) => Promise<Result>,
): Promise<Result | undefined> {
  return orUndefined(call({ signal, deadlineMs: deadlines.imageSearchMs }), signal);
}
