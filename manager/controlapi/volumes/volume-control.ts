import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import type { VolumeApi, VolumeQuery } from '../../../common/ports/volume-api.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { ClusterVolume } from '../../../proto/http/volumes.ts';
import { activeOperation } from '../../homes/changes.ts';
import { copyOn } from '../../homes/copies.ts';
import { cleanPath, describeVolume } from '../../homes/policy.ts';
import { volumeRow } from '../../homes/users.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { SubmitParts } from '../submit.ts';
import { askNode, type CopyQuery, type NodeAnswer } from './node-copies.ts';
import { volumeViews } from './volume-views.ts';

/** The use cases of `shoal volume` that neither move nor back up data. */
export class VolumeControl implements VolumeApi {
  readonly #parts: SubmitParts;
  readonly #channelTo: (nodeId: string) => RpcChannel;

  constructor(parts: SubmitParts, channelTo: (nodeId: string) => RpcChannel) {
    this.#parts = parts;
    this.#channelTo = channelTo;
  }

  async list({ signal }: RequestContext, query: VolumeQuery): Promise<readonly ClusterVolume[]> {
    await this.#parts.proposer.barrier(signal);
    const answers = await this.#ask(this.#view.nodes(), { ...query, names: [] }, signal);
    return volumeViews(this.#view, answers);
  }

  async inspect(
    { signal }: RequestContext,
    given: string,
    query: VolumeQuery,
  ): Promise<ClusterVolume> {
    const name = cleanPath(given);
    await this.#parts.proposer.barrier(signal);
    const answers = await this.#ask(
      holdersOf(this.#view, name),
      { ...query, names: [name] },
      signal,
    );
    const [volume] = volumeViews(this.#view, answers, name);
    if (volume !== undefined) return volume;
    throw new ShoalError('notFound', `${describeVolume(name)} not found`);
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  async #ask(
    nodes: readonly NodeRow[],
    query: CopyQuery,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, NodeAnswer>> {
    const ask = async (node: NodeRow): Promise<readonly [string, NodeAnswer]> => [
      node.id,
      await askNode(this.#channelTo, node, query, signal),
    ];
    return new Map(await Promise.all(nodes.map(ask)));
  }
}

/** The nodes that may have a copy. Any node may just have got a volume that has no home. */
function holdersOf(view: StoreView, name: string): readonly NodeRow[] {
  const row = volumeRow(view, name);
  const involved = new Set([row?.home.nodeId, activeOperation(row)?.toNodeId]);
  const holders = view
    .nodes()
    .filter(
      (node) =>
        involved.has(node.id) ||
        copyOn(node, name) !== undefined ||
        node.status.description?.volumes?.truncated === true,
    );
  return row === undefined ? view.nodes() : holders;
}
