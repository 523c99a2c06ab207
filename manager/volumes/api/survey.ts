import type { VolumeQuery } from '../../../proto/ports/volume-api.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { NodeState, type VolumeCopy } from '../../../proto/gen/objects.ts';
import { newInspectVolumesRequest } from '../../../proto/gen/volumes.ts';
import type { ClusterVolume } from '../../../proto/http/volumes.ts';
import { nodeVolumesClient } from '../../../proto/rpc/volumes.ts';
import { activeOperation } from '../rules/changes.ts';
import { copyOn } from '../rules/copies.ts';
import { describeVolume, isHostPath } from '../rules/policy.ts';
import { slotsUsing, volumeRow } from '../rules/users.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { volumeViews, type NodeAnswer } from './volume-views.ts';
import { deadlines } from '../../deadlines.ts';
import type { NodeChannels } from '../../leader/node-step.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';

/** What the store and the nodes said about one volume. */
export interface Survey {
  readonly volume: ClusterVolume;
  /** The row before the nodes were asked. */
  readonly row: VolumeRow | undefined;
  /** By node id. */
  readonly answers: ReadonlyMap<string, NodeAnswer>;
}

interface CopyQuery extends VolumeQuery {
  /** Undefined for all volumes. */
  readonly names: readonly string[] | undefined;
  readonly digest?: boolean;
  readonly contents?: boolean;
  /** See `volumeViews`. */
  readonly withKept?: boolean;
}

/** Describes the volumes that `names` selects, after asking the nodes that may have them. */
export async function surveyVolumes(
  parts: ControlParts,
  query: CopyQuery,
  signal: AbortSignal,
): Promise<readonly ClusterVolume[]> {
  const { names } = query;
  if (names?.length === 0) return [];
  const { view } = parts.proposer;
  const nodes = names?.flatMap((name) => holdersOf(view, name)) ?? view.nodes();
  const answers = await askNodes(parts, nodes, query, signal);
  return volumeViews(parts.proposer.view, answers, names, query.withKept);
}

/**
 * Describes one volume, after asking the nodes that may have it, and `also`.
 * @throws ShoalError `notFound`
 */
export async function surveyVolume(
  parts: ControlParts,
  query: Omit<CopyQuery, 'names'> & { readonly name: string; readonly also?: NodeRow | undefined },
  signal: AbortSignal,
): Promise<Survey> {
  const { name, measure, also, withKept } = query;
  const { view } = parts.proposer;
  const row = volumeRow(view, name);
  const nodes = [...holdersOf(view, name), ...(also === undefined ? [] : [also])];
  const answers = await askNodes(parts, nodes, { names: [name], measure }, signal);
  const [volume] = volumeViews(parts.proposer.view, answers, [name], withKept);
  if (volume !== undefined) return { volume, row, answers };
  throw new ShoalError('notFound', `${describeVolume(name)} not found`);
}

/** The copy that the node had when it was asked. */
export function answeredCopy({ volume, answers }: Survey, nodeId: string): VolumeCopy | undefined {
  const answer = answers.get(nodeId);
  if (typeof answer !== 'object') return undefined;
  return answer.find(({ copy }) => copy?.name === volume.Name)?.copy;
}

/**
 * The nodes that may have a copy. Any node may just have got a volume that has no home. A path that
 * no service names is looked up only where it has a record, so a reader cannot probe a node's files.
 */
function holdersOf(view: StoreView, name: string): readonly NodeRow[] {
  const row = volumeRow(view, name);
  const isPath = isHostPath(name);
  if (row === undefined && (!isPath || slotsUsing(view, name).length > 0)) return view.nodes();
  const involved = new Set([row?.home.nodeId, activeOperation(row)?.toNodeId]);
  return view
    .nodes()
    .filter(
      (node) =>
        involved.has(node.id) ||
        copyOn(node, name) !== undefined ||
        (!isPath && node.status.description?.volumes?.truncated === true),
    );
}

/** Returns each node's copies, or why it cannot be asked, by node id. */
export async function askNodes(
  parts: NodeChannels,
  nodes: readonly NodeRow[],
  query: CopyQuery,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, NodeAnswer>> {
  const ask = async (node: NodeRow): Promise<readonly [string, NodeAnswer]> => [
    node.id,
    await askNode(parts, node, query, signal),
  ];
  return new Map(await Promise.all([...new Set(nodes)].map(ask)));
}

async function askNode(
  { channelTo }: NodeChannels,
  { id, status }: NodeRow,
  { names = [], measure, digest = false, contents = false }: CopyQuery,
  signal: AbortSignal,
): Promise<NodeAnswer> {
  if (status.state === NodeState.nodeDown) return 'it is down';
  try {
    const request = newInspectVolumesRequest({ names: [...names], measure, digest, contents });
    const options = { signal, deadlineMs: deadlines.volumeInspectMs };
    return (await nodeVolumesClient(channelTo(id)).inspectVolumes(request, options)).copies;
  } catch (error) {
    if (!isShoalError(error) || signal.aborted) throw error;
    if (error.code !== 'timeout') return error.message;
    return `it did not respond within ${String(deadlines.volumeInspectMs / 1000)} s`;
  }
}
