import type { RequestContext } from '../../proto/ports/cluster-api.ts';
import type { RpcHandler, ServerCall } from '../../common/ports/rpc.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { asId, type NodeId } from '../../common/pure/ids.ts';
import type { DetachRequest, ListAttachmentsResponse } from '../../proto/gen/attachments.ts';
import { Table } from '../../proto/gen/objects.ts';
import { newAttachmentSpec } from '../../proto/gen/specs.ts';
import { attachmentsHandlers } from '../../proto/rpc/attachments.ts';
import { bareAddress } from '../allocator/address-source.ts';
import {
  attachChange,
  type AttachCursors,
  detachChange,
  requireNode,
  updateAttachmentChange,
} from '../controlapi/networks/attachment.ts';
import { findNetwork } from '../controlapi/networks/network.ts';
import { type Change, submitAnyway, submitChange, type SubmitParts } from '../proposer/submit.ts';
import { nodeNetworkOf } from '../agents/dispatcher/assignment.ts';
import { activeRelease, servicesOfStack } from '../stacks/rules/stack.ts';
import type { AttachmentRow } from '../store/tables/attachments.ts';
import type { StoreView } from '../store/view.ts';

export interface AttachmentHandlersParts extends SubmitParts {
  readonly newAttachmentId: () => string;
}

/**
 * The `Attachments` RPCs. A follower serves them too: it reads after a read barrier, and its
 * proposer forwards writes to the leader.
 */
export function attachmentHandlers(parts: AttachmentHandlersParts): readonly RpcHandler[] {
  const cursors: AttachCursors = { addresses: new Map(), slot: 0 };
  const freshView = async ({ peer, signal }: ServerCall): Promise<StoreView> => {
    await parts.proposer.barrier(signal);
    requireNode(parts.proposer.view, peer.nodeId);
    return parts.proposer.view;
  };
  return attachmentsHandlers({
    findNetwork: async ({ ref }, call) => ({
      network: nodeNetworkOf(findNetwork(await freshView(call), ref)),
    }),
    findStack: async ({ name }, call) => {
      const view = await freshView(call);
      const isReleasing = activeRelease(view.row(Table.stacks, name)) !== undefined;
      return { deployed: isReleasing || servicesOfStack(view, name).length > 0 };
    },
    attach: (request, call) => {
      const attaching = { nodeId: call.peer.nodeId, id: parts.newAttachmentId(), request, cursors };
      return submitChange(parts, contextOf(call), (view) => attachChange(view, attaching));
    },
    listAttachments: async (_, call) => listOf(await freshView(call), call.peer.nodeId),
    updateAttachment: async (request, call) => {
      await changeOwn(parts, request, call, (_, row) =>
        updateAttachmentChange(row, request.spec ?? newAttachmentSpec()),
      );
      return {};
    },
    detach: async (request, call) => {
      await changeOwn(parts, request, call, detachChange);
      return {};
    },
  });
}

function listOf(view: StoreView, nodeId: NodeId): ListAttachmentsResponse {
  const rows = view.attachmentsOfNode(nodeId);
  const networkIds = new Set(rows.map(({ spec }) => asId<'network'>(spec.networkId)));
  return {
    attachments: rows.map(({ id, specVersion: version, spec, address }) => ({
      id,
      version,
      spec,
      address: bareAddress(address?.address ?? ''),
    })),
    networks: [...networkIds].flatMap((id) => view.network(id) ?? []).map(nodeNetworkOf),
  };
}

/** Changes the attachment if it belongs to the calling node and still has the given version. Does nothing otherwise. */
async function changeOwn(
  parts: SubmitParts,
  { id, version }: DetachRequest,
  call: ServerCall,
  compute: (view: StoreView, row: AttachmentRow) => Change<void>,
): Promise<void> {
  try {
    await submitAnyway(parts, contextOf(call), (view) => {
      const row = view.attachment(asId<'attachment'>(id));
      if (row?.spec.nodeId !== call.peer.nodeId || row.specVersion !== version)
        throw new ShoalError('outOfSequence', 'the attachment is gone or has changed');
      return compute(view, row);
    });
  } catch (error) {
    if (!isShoalError(error, 'outOfSequence')) throw error;
  }
}

function contextOf({ peer, signal }: ServerCall): RequestContext {
  return { actor: { kind: 'node', nodeId: peer.nodeId }, traceId: '', signal };
}
