import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { firstAddress, lastAddress, parseCidr, parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { limits } from '../../../common/pure/limits.ts';
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import type { AttachRequest, NodeAttachment } from '../../../proto/gen/attachments.ts';
import type { Claim, Op, Read } from '../../../proto/gen/changeset.ts';
import { newAttachment, newTaskAddress, Table } from '../../../proto/gen/objects.ts';
import { encodeAttachmentSpec, newAttachmentSpec } from '../../../proto/gen/specs.ts';
import type { AttachmentSpec } from '../../../proto/gen/specs.ts';
import { AddressPool } from '../../allocator/address-pool.ts';
import { bareAddress } from '../../allocator/address-source.ts';
import { addressSpace } from '../../allocator/spaces.ts';
import { createOp, deleteOp, giveBack, homeOf, putOp, readOf, take } from '../../store/ops.ts';
import type { NetworkRow, NodeRow } from '../../store/rows.ts';
import type { AttachmentRow } from '../../store/tables/attachments.ts';
import type { StoreView } from '../../store/view.ts';
import type { Change } from '../../proposer/submit.ts';

/** Encoded size of an attachment's spec. A node's attachments must fit one RPC message. */
const maxAttachmentSpecBytes = 2048;

/**
 * One manager's search positions for free addresses and attachment slots. They make concurrent
 * requests pick different keys, and delay the reuse of a released address.
 */
export interface AttachCursors {
  /** The address allocated last, by network id. */
  readonly addresses: Map<string, number>;
  slot: number;
}

export interface Attaching {
  readonly nodeId: NodeId;
  /** Id for the new attachment. */
  readonly id: string;
  readonly request: AttachRequest;
  readonly cursors: AttachCursors;
}

/**
 * Allocates an address for a container of the node.
 * @throws ShoalError `notFound`, `permissionDenied`, `invalidArgument`, `conflict`, `limitExceeded`
 */
export function attachChange(view: StoreView, attaching: Attaching): Change<NodeAttachment> {
  const { nodeId, id, request, cursors } = attaching;
  const node = requireNode(view, nodeId);
  const spec = checked({ ...(request.spec ?? newAttachmentSpec()), nodeId, containerId: '' });
  const network = attachableNetwork(view, spec.networkId);
  const space = addressSpace(network.id);
  const holder = view.attachment(asId(view.claimOwner(space, request.address) ?? ''));
  if (holder?.spec.nodeId === nodeId) return shareChange(holder);
  const cidr =
    request.address === ''
      ? freeAddress(view, network, attaching)
      : requestedAddress(view, network, request.address);
  const address = bareAddress(cidr);
  const row = newAttachment({
    id,
    spec,
    network: newTaskAddress({ networkId: network.id, address: cidr }),
  });
  return {
    reason: 'network attach',
    // The set is refused if the node or the network is removed first.
    reads: [
      readOf({ ...homeOf.nodeLifecycle, key: nodeId }, node.lifecycleVersion),
      readOf({ ...homeOf.networkSpec, key: network.id }, network.specVersion),
    ],
    claims: [
      take(space, address, id),
      take(slotSpace(nodeId), freeSlot(view, nodeId, cursors), id),
    ],
    ops: [createOp({ kind: 'attachment', value: row })],
    result: { id, version: 0, spec, address },
  };
}

/**
 * Builds the change that updates an attachment's container id, names and nameservers.
 *
 * @throws ShoalError `limitExceeded`
 */
export function updateAttachmentChange(row: AttachmentRow, given: AttachmentSpec): Change<void> {
  const spec = checked({ ...given, nodeId: row.spec.nodeId, networkId: row.spec.networkId });
  return {
    reason: 'attachment update',
    reads: [specRead(row)],
    claims: [],
    ops: [putSpec(row, spec)],
    result: undefined,
  };
}

export function detachChange(view: StoreView, row: AttachmentRow): Change<void> {
  return {
    reason: 'network detach',
    reads: [specRead(row)],
    ...releaseAttachments(view, [row]),
    result: undefined,
  };
}

/** The operations and claims that delete attachments and release their addresses. */
export function releaseAttachments(
  view: StoreView,
  rows: readonly AttachmentRow[],
): { readonly claims: readonly Claim[]; readonly ops: readonly Op[] } {
  return {
    claims: rows.flatMap(({ id }) =>
      view.claimsOf(id).map(({ space, key }) => giveBack(space, key, id)),
    ),
    ops: rows.map(({ id }) => deleteOp(Table.attachments, id)),
  };
}

/**
 * Returns the calling node's row. The check is needed because a removed node's certificate stays
 * valid.
 *
 * @throws ShoalError `permissionDenied`
 */
export function requireNode(view: StoreView, nodeId: NodeId): NodeRow {
  const node = view.node(nodeId);
  if (node !== undefined) return node;
  throw new ShoalError('permissionDenied', 'this node is not a member of the swarm any more');
}

/**
 * Builds the change that lets a new container reuse an attachment of the same node.
 *
 * Containers of one node may have the same `--ip`, because the engine runs only one of them at a
 * time. Compose relies on that: it creates a container before it removes the old one. The new spec
 * version makes the node's pending `Detach` a no-op.
 */
function shareChange(row: AttachmentRow): Change<NodeAttachment> {
  const spec = { ...row.spec, containerId: '' };
  return {
    reason: 'network attach',
    reads: [specRead(row)],
    claims: [],
    ops: [putSpec(row, spec)],
    result: { id: row.id, version: 0, spec, address: bareAddress(row.address?.address ?? '') },
  };
}

function attachableNetwork(view: StoreView, id: string): NetworkRow {
  const network = view.network(asId<'network'>(id));
  if (network === undefined)
    throw new ShoalError('notFound', 'network not found', { fields: { kind: 'network', ref: id } });
  const { name, attachable } = network.spec;
  if (!attachable) {
    throw new ShoalError('permissionDenied', `network ${name} not manually attachable`, {
      fields: { attachTo: name },
    });
  }
  if (isOverlay(network.spec)) return network;
  throw new ShoalError(
    'notImplemented',
    `attaching a container to network ${name} is not supported yet: it is not an overlay network`,
  );
}

/**
 * Picks a free address for an attachment. The first search starts in the middle of the subnet, away
 * from addresses that tasks have just released.
 */
function freeAddress(view: StoreView, network: NetworkRow, { id, cursors }: Attaching): string {
  const subnet = parseCidr(network.allocation?.subnet ?? '');
  const middle = subnet && Math.floor((firstAddress(subnet) + lastAddress(subnet)) / 2);
  const pool = new AddressPool(view, () => cursors.addresses.get(network.id) ?? middle);
  const grant = pool.grant([network], id, []);
  if (grant.kind === 'refused') throw new ShoalError('conflict', grant.error);
  const cidr = grant.addresses[0]?.address ?? '';
  for (const known of cursors.addresses.keys())
    if (view.network(asId<'network'>(known)) === undefined) cursors.addresses.delete(known);
  cursors.addresses.set(network.id, parseCidr(cidr)?.address ?? 0);
  return cidr;
}

/** Validates the address that the user requested with `--ip` and returns it in CIDR notation. */
function requestedAddress(view: StoreView, network: NetworkRow, text: string): string {
  const { name } = network.spec;
  const { subnet: cidr = '', gateway = '' } = network.allocation ?? {};
  const address = parseIpv4(text);
  const subnet = parseCidr(cidr);
  if (address === undefined) throw invalid(`invalid IPv4 address: ${text.slice(0, 64)}`);
  if (subnet === undefined) throw new ShoalError('conflict', `network ${name} has no subnet yet`);
  if (address <= firstAddress(subnet) || address >= lastAddress(subnet)) {
    throw invalid(`invalid address ${text}: it is not a host address of network ${name} (${cidr})`);
  }
  if (text === gateway || view.claimOwner(addressSpace(network.id), text) !== undefined)
    throw new ShoalError('conflict', `address ${text} is already in use in network ${name}`);
  return `${text}/${subnet.prefix}`;
}

/** Each attachment claims one of its node's slots, so the limit also holds for concurrent requests to different managers. */
function slotSpace(nodeId: NodeId): string {
  return `attachment-slot/${nodeId}`;
}

function freeSlot(view: StoreView, nodeId: NodeId, cursors: AttachCursors): string {
  for (let step = 0; step < limits.nodeAttachments; step += 1) {
    cursors.slot = (cursors.slot + 1) % limits.nodeAttachments;
    const key = String(cursors.slot);
    if (view.claimOwner(slotSpace(nodeId), key) === undefined) return key;
  }
  throw new ShoalError(
    'limitExceeded',
    `containers of this node hold ${limits.nodeAttachments} addresses on attachable networks, which is the limit: remove stopped containers`,
  );
}

function checked(spec: AttachmentSpec): AttachmentSpec {
  if (encodeAttachmentSpec(spec).length <= maxAttachmentSpecBytes) return spec;
  throw new ShoalError(
    'limitExceeded',
    `the name, aliases and DNS servers of the container exceed ${maxAttachmentSpecBytes} bytes`,
  );
}

export function specRead({ id, specVersion }: AttachmentRow): Read {
  return readOf({ ...homeOf.attachmentSpec, key: id }, specVersion);
}

function putSpec({ id }: AttachmentRow, value: AttachmentSpec): Op {
  return putOp({ ...homeOf.attachmentSpec, key: id }, { kind: 'attachmentSpec', value });
}
