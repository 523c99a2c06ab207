import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { Capability } from '../../../common/pure/capabilities.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { NodeState } from '../../../proto/gen/objects.ts';
import { newInspectVolumesRequest, type CopyDetails } from '../../../proto/gen/volumes.ts';
import { nodeVolumesClient } from '../../../proto/rpc/volumes.ts';
import type { NodeRow } from '../../store/rows.ts';

/** The copies that a node has now, or the reason why it could not be asked. */
export type NodeAnswer = readonly CopyDetails[] | string;

export interface CopyQuery {
  /** Empty for all of the node's copies. */
  readonly names: readonly string[];
  readonly measure: boolean;
}

/** Returns why the node cannot be asked about its volumes, or an empty string. */
export function obstacleOf({ status }: NodeRow): string {
  if (status.state === NodeState.nodeDown) return 'it is down';
  const isOlder = status.description?.capabilities.includes(Capability.volumes) === false;
  return isOlder ? 'it runs an older release of Shoal' : '';
}

/** Asks a node about its copies, within `limits.volumeInspectMs`. */
export async function askNode(
  channelTo: (nodeId: string) => RpcChannel,
  node: NodeRow,
  { names, measure }: CopyQuery,
  signal: AbortSignal,
): Promise<NodeAnswer> {
  if (obstacleOf(node) !== '') return obstacleOf(node);
  try {
    const request = newInspectVolumesRequest({ names: [...names], measure });
    const options = { signal, deadlineMs: limits.volumeInspectMs };
    return (await nodeVolumesClient(channelTo(node.id)).inspectVolumes(request, options)).copies;
  } catch (error) {
    if (!isShoalError(error) || signal.aborted) throw error;
    if (error.code !== 'timeout') return error.message;
    return `it did not respond within ${String(limits.volumeInspectMs / 1000)} s`;
  }
}
