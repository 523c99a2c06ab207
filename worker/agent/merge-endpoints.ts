import {
  newNetworkUpdate,
  type EndpointSet,
  type EndpointsMessage,
  type NetworkUpdate,
  type Topology,
} from '../../proto/gen/dispatcher.ts';

/** Joins the messages of one version into one update. The manager splits long lists of members, networks and peers across messages. */
export function mergeEndpointsMessages(messages: readonly EndpointsMessage[]): NetworkUpdate {
  const sets = new Map<string, EndpointSet>();
  for (const part of messages.flatMap(({ put }) => put)) {
    const first = sets.get(part.serviceId);
    const set = first ? { ...first, members: [...first.members, ...part.members] } : part;
    sets.set(part.serviceId, set);
  }
  return newNetworkUpdate({
    complete: messages.some(({ complete }) => complete),
    topology: joinTopology(messages.flatMap(({ topology }) => topology ?? [])),
    put: [...sets.values()],
    remove: messages.flatMap(({ remove }) => remove),
  });
}

function joinTopology(parts: readonly Topology[]): Topology | undefined {
  const [first] = parts;
  return (
    first && {
      ...first,
      networks: parts.flatMap(({ networks }) => networks),
      peers: parts.flatMap(({ peers }) => peers),
    }
  );
}
