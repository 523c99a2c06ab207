import { withBytes } from '../../common/pure/text/progress-text.ts';
import { newFetchImageRequest } from '../../proto/gen/images.ts';
import { newInspectVolumesRequest } from '../../proto/gen/volumes.ts';
import { imageFetchesClient } from '../../proto/rpc/images.ts';
import { nodeVolumesClient } from '../../proto/rpc/volumes.ts';
import { nodeNameOf } from '../specs/nodes/names.ts';
import { copiedVolumes } from './checkpoints/rules/scope.ts';
import { needsOfRelease } from '../images/placement/rules/needed-fetches.ts';
import { activeRelease } from './rules/stack.ts';
import { pinnedImage } from '../images/rules/image-pin.ts';
import { Table } from '../../proto/gen/objects.ts';
import type { StoreView } from '../store/view.ts';
import type { NodeChannels } from '../leader/node-step.ts';

/** Asks the nodes for the progress of the fetches and copies that a stack's release waits for. A silent node is left out. */
export async function releaseActivities(
  nodes: NodeChannels,
  view: StoreView,
  stackName: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const stack = view.row(Table.stacks, stackName);
  const release = activeRelease(stack);
  const options = { signal, deadlineMs: 2000 };
  if (!stack || !release) return [];
  const needs = needsOfRelease(view, release).flatMap((one) => one.needs);
  const fetches = needs.map(async ({ nodeId, spec, filesOf }) => {
    const request = newFetchImageRequest({ image: filesOf ?? pinnedImage(view, spec) });
    const client = imageFetchesClient(nodes.channelTo(nodeId));
    const { text } = await client.readProgress(request, options);
    return text && `${nodeNameOf(view, nodeId)}: ${text}`;
  });
  const copies = copiedVolumes(view, stack, release).map(async ({ name, nodeId }) => {
    const request = newInspectVolumesRequest({ names: [name] });
    const client = nodeVolumesClient(nodes.channelTo(nodeId));
    const work = (await client.inspectVolumes(request, options)).copies[0]?.activity;
    return work ? withBytes(`${name}: ${work.text}`, work.doneBytes, work.totalBytes) : '';
  });
  const lines = await Promise.all([...fetches, ...copies].map((asked) => asked.catch(() => '')));
  return [...new Set(lines)].filter(Boolean);
}
