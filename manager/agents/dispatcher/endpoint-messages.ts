import {
  encodeEndpointSet,
  encodeNetworkMember,
  encodeNodeNetwork,
  encodePeer,
  newEndpointSet,
  newEndpointsMessage,
  type EndpointSet,
  type EndpointsMessage,
  type NetworkUpdate,
  type NodeNetwork,
  type Peer,
} from '../../../proto/gen/dispatcher.ts';
import { batches } from './batches.ts';

type Part =
  | { readonly kind: 'put'; readonly set: EndpointSet }
  | { readonly kind: 'remove'; readonly id: string }
  | { readonly kind: 'network'; readonly network: NodeNetwork }
  | { readonly kind: 'peer'; readonly peer: Peer };

/**
 * Splits a network update into messages that fit the RPC size limit. The agent reassembles them.
 */
export function* endpointMessages(
  update: NetworkUpdate,
  versions: { readonly appliesTo: number; readonly version: number },
): Iterable<EndpointsMessage> {
  for (const { rows, isLast } of batches(partsOf(update), bytesOf)) {
    yield newEndpointsMessage({
      ...versions,
      complete: update.complete,
      last: isLast,
      put: rows.flatMap((row) => (row.kind === 'put' ? [row.set] : [])),
      remove: rows.flatMap((row) => (row.kind === 'remove' ? [row.id] : [])),
      topology: update.topology && {
        ...update.topology,
        networks: rows.flatMap((row) => (row.kind === 'network' ? [row.network] : [])),
        peers: rows.flatMap((row) => (row.kind === 'peer' ? [row.peer] : [])),
      },
    });
  }
}

function* partsOf({ topology, put, remove }: NetworkUpdate): Iterable<Part> {
  for (const network of topology?.networks ?? []) yield { kind: 'network', network };
  for (const peer of topology?.peers ?? []) yield { kind: 'peer', peer };
  for (const id of remove) yield { kind: 'remove', id };
  for (const set of put) {
    const parts = [...batches(set.members, (member) => encodeNetworkMember(member).length)];
    yield { kind: 'put', set: parts.length > 1 ? { ...set, members: [] } : set };
    if (parts.length === 1) continue;
    for (const { rows: members } of parts)
      yield { kind: 'put', set: newEndpointSet({ serviceId: set.serviceId, members }) };
  }
}

function bytesOf(part: Part): number {
  switch (part.kind) {
    case 'put':
      return encodeEndpointSet(part.set).length;
    case 'remove':
      return part.id.length;
    case 'network':
      return encodeNodeNetwork(part.network).length;
    case 'peer':
      return encodePeer(part.peer).length;
  }
}
