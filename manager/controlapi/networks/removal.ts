// `network rm`. A stopped container keeps its address, so only its node knows whether it uses the network.
import { isShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { RequestContext } from '../../../proto/ports/cluster-api.ts';
import { attachmentReportsClient } from '../../../proto/rpc/attachments.ts';
import { bareAddress } from '../../allocator/address-source.ts';
import { deadlines } from '../../deadlines.ts';
import { submitAnyway } from '../../proposer/submit.ts';
import type { AttachmentRow } from '../../store/tables/attachments.ts';
import { findNetwork, removeNetworkChange } from './network.ts';
import type { ControlParts } from '../control-parts.ts';

/** Removes a network. As in swarm mode, containers that do not run are no obstacle. */
export async function removeNetwork(
  parts: ControlParts,
  context: RequestContext,
  ref: string,
): Promise<void> {
  try {
    await submitAnyway(parts, context, (view) => removeNetworkChange(view, ref));
  } catch (error) {
    if (!isShoalError(error) || error.fields['userKind'] !== 'container') throw error;
    const { view } = parts.proposer;
    const { id } = findNetwork(view, ref);
    const byNode = Map.groupBy(view.attachmentsOfNetwork(id), ({ spec }) => spec.nodeId);
    const found = await Promise.all(
      [...byNode].map(([nodeId, rows]) => askStopped(parts, context, nodeId, rows)),
    );
    context.advanced?.();
    // No more fit one change set.
    const stopped = found.flat().slice(0, limits.nodeAttachments);
    await submitAnyway(parts, context, (now) => removeNetworkChange(now, id, stopped));
  }
}

/** Those of a node's attachments whose container does not run. None if the node cannot tell. */
async function askStopped(
  { channelTo }: ControlParts,
  { signal }: RequestContext,
  nodeId: string,
  rows: readonly AttachmentRow[],
): Promise<readonly AttachmentRow[]> {
  try {
    const options = { signal, deadlineMs: deadlines.attachmentReportMs };
    const client = attachmentReportsClient(channelTo(nodeId));
    const { addresses } = await client.reportAddresses({ addresses: rows.map(addressOf) }, options);
    // An attachment without a container id belongs to a container that is being created.
    return rows.filter((row) => row.spec.containerId !== '' && !addresses.includes(addressOf(row)));
  } catch (error) {
    if (!isShoalError(error) || signal.aborted) throw error;
    return [];
  }
}

function addressOf({ address }: AttachmentRow): string {
  return bareAddress(address?.address ?? '');
}
