import { type NodeId } from '../../../common/pure/ids.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import {
  newEndpointSet,
  newNetworkUpdate,
  newServiceNetwork,
  type EndpointSet,
  type EndpointsMessage,
  type NetworkUpdate,
} from '../../../proto/gen/dispatcher.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { StoreView } from '../../store/view.ts';
import { joinKey, reservedKey, topologyKey } from './endpoint-feed.ts';
import { endpointMessages } from './endpoint-messages.ts';
import type { Feed } from './feed.ts';
import { overlaySetIds, overlaySetOf } from './overlay-set.ts';
import { topologyOf } from './topology.ts';
import { declaredNames, reservedNames } from '../../stacks/release/rules/reserved-names.ts';
import { reservedRoutes } from '../../stacks/release/rules/reserved-routes.ts';

/** Every node works for each join, so joins in quick succession are sent together. A new node's path tests last 5 s. */
const joinBatch = { fromPeers: 5, msPerPeer: 150, maxMs: 1500 };

export interface EndpointStream {
  readonly clock: Clock;
  readonly nodeId: NodeId;
  /** Returns the current state of the store. */
  readonly view: () => StoreView;
  /** Changed endpoint sets and topology. It must be subscribed before the stream is first read. */
  readonly feed: Feed<string>;
  /** Called with the stream's progress before the messages of that version are sent. */
  readonly told: (progress: EndpointProgress) => void;
}

/** How far the endpoint stream to one node has progressed. */
export interface EndpointProgress {
  /** Version of the newest endpoints message sent to the node. */
  readonly version: number;
  /**
   * The latest store revision that the stream has examined. No endpoint changed after `version`, so
   * a node that has applied `version` is up to date as of this revision.
   */
  readonly revision: number;
}

/**
 * Streams all endpoint sets and the topology, then incremental updates, until `signal` aborts.
 *
 * Every node gets every set, so a task's first network needs no round trip. Services without ports
 * and networks cause no messages.
 */
export async function* streamEndpoints(
  stream: EndpointStream,
  signal: AbortSignal,
): AsyncIterable<EndpointsMessage> {
  const { view, feed, told, clock } = stream;
  const known = new Set<string>();
  feed.take();
  let version = view().revision;
  const ids = overlaySetIds(view());
  const all = { ...updateOf(stream, [topologyKey, reservedKey, ...ids], known), complete: true };
  told({ version, revision: version });
  yield* endpointMessages(all, { appliesTo: 0, version });
  let joinsDueMs = 0;
  while (!signal.aborted) {
    await feed.wait(signal);
    await feed.holdBack(joinKey, joinsDueMs, clock, signal);
    const { revision } = view();
    const keys = feed.take().map((key) => (key === joinKey ? topologyKey : key));
    const update = updateOf(stream, keys, known);
    const peers = update.topology?.peers ?? [];
    const pauseMs = (peers.length - joinBatch.fromPeers) * joinBatch.msPerPeer;
    if (peers.some(({ nodeId }) => nodeId === stream.nodeId))
      joinsDueMs = clock.nowMs() + Math.min(pauseMs, joinBatch.maxMs);
    const isEmpty = update.topology === undefined && update.put.length + update.remove.length === 0;
    const appliesTo = version;
    if (!isEmpty) version = revision;
    told({ version, revision });
    if (!isEmpty) yield* endpointMessages(update, { appliesTo, version });
  }
}

/**
 * Builds the update for the changed `keys` from one store revision. Also updates `known`, the ids
 * of the endpoint sets that the node has.
 */
function updateOf(
  { view }: EndpointStream,
  keys: readonly string[],
  known: Set<string>,
): NetworkUpdate {
  const put: EndpointSet[] = [];
  const remove: string[] = [];
  const sets = new Map(keys.includes(reservedKey) ? reservedSets(view(), known) : []);
  for (const id of keys.filter((key) => key !== topologyKey && key !== reservedKey))
    sets.set(id, overlaySetOf(view(), id));
  for (const [id, set] of sets) {
    if (set !== undefined) {
      known.add(id);
      put.push(set);
    } else if (known.delete(id)) remove.push(id);
  }
  const topology = keys.includes(topologyKey) ? topologyOf(view()) : undefined;
  return newNetworkUpdate({ topology, put, remove });
}

/** Yields undefined for each reserved route and name that the node has, and then a set without endpoints for each present one. */
function* reservedSets(
  view: StoreView,
  known: ReadonlySet<string>,
): Iterable<readonly [string, EndpointSet | undefined]> {
  for (const id of known) if (id.startsWith(reservedKey)) yield [id, undefined];
  for (const [name, route] of reservedRoutes(view)) {
    const id = reservedKey + name;
    yield [id, newEndpointSet({ serviceId: id, serviceName: id, version: view.revision, route })];
  }
  for (const row of view.rows(Table.stacks)) {
    const serviceId = `${reservedKey}/${row.id}`;
    const names = declaredNames(row);
    const declared = { serviceId, version: view.revision, stack: row.id, declaredNames: names };
    if (names.length > 0) yield [serviceId, newEndpointSet(declared)];
    for (const { name, networkIds } of reservedNames(view, row)) {
      const id = `${reservedKey}/${row.id}/${name}`;
      const serviceName = `${row.id}_${name}`;
      const networks = [...new Set(networkIds)].map((networkId) =>
        newServiceNetwork({ networkId }),
      );
      const set = { serviceId: id, serviceName, version: view.revision, stack: row.id, networks };
      yield [id, newEndpointSet(set)];
    }
  }
}
