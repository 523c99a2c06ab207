import {
  encodeEndpointSet,
  newNetworkUpdate,
  type EndpointSet,
  type NetworkUpdate,
  type Topology,
} from '../../proto/gen/dispatcher.ts';
import { newProxyNames, type ProxyNames } from '../../proto/gen/node.ts';
import { hasContestedName } from '../dataplane/own-names.ts';
import { checkFrameLength } from './frames.ts';

/** Size of the endpoint sets after which an update of DNS records continues in another frame. */
export const proxyNamesPartBytes = 1_048_576;

interface SizedSet {
  readonly set: EndpointSet;
  /** The encoded size of the endpoint set, in bytes. */
  readonly bytes: number;
}

/** The daemon's copy of the state behind the DNS records. Turns updates into frames, and refills a proxy after each reconnect. */
export class NamesFeed {
  readonly #sets = new Map<string, SizedSet>();
  /** The networks on which a set has members on this node, for the sets that have any. */
  readonly #localNetworks = new Map<string, ReadonlySet<string>>();
  /** Undefined until the first update: an adopted proxy keeps its records until then. */
  #nodeId: string | undefined;
  #topology: Topology | undefined;
  /** Ids of the overlay networks other than ingress. */
  #namedNetworks: ReadonlySet<string> = new Set();
  #sequence = 0;
  #appliedSequence = 0;

  /** True when this node has a member on a network other than ingress, so that a proxy has to run. */
  get isNeeded(): boolean {
    return this.#localNetworks.values().some((ids) => !ids.isDisjointFrom(this.#namedNetworks));
  }

  /** True when a proxy without `hasDeclaredNames` could lead a task of this node to another stack, or would ignore its links. */
  needsDeclaredNames(): boolean {
    const sets = Array.from(this.#sets.values(), ({ set }) => set);
    const local = sets
      .flatMap(({ members }) => members)
      .filter((one) => one.nodeId === this.#nodeId);
    if (local.some(({ links }) => links.size > 0)) return true;
    return hasContestedName(sets, this.#nodeId ?? '');
  }

  /** True when a proxy has confirmed the newest update. */
  get isApplied(): boolean {
    return this.#appliedSequence === this.#sequence;
  }

  /**
   * Records an update and returns the frames for a proxy that has all earlier ones.
   * @throws ShoalError `limitExceeded` when one set is too large for a frame; nothing has changed then
   */
  update(nodeId: string, update: NetworkUpdate): ProxyNames[] {
    const put = update.put.map((set) => sized(set));
    if (update.complete) this.clear();
    this.#nodeId = nodeId;
    this.#sequence += 1;
    if (update.topology !== undefined) this.#setTopology(update.topology);
    for (const id of update.remove) {
      this.#sets.delete(id);
      this.#localNetworks.delete(id);
    }
    for (const entry of put) this.#put(entry);
    return this.#frames(nodeId, update, put);
  }

  /** Returns the frames that send the complete DNS state to a newly connected proxy. */
  whole(): ProxyNames[] {
    if (this.#nodeId === undefined) return [];
    const update = newNetworkUpdate({ complete: true, topology: this.#topology });
    return this.#frames(this.#nodeId, update, this.#sets.values());
  }

  applied(sequence: number): void {
    this.#appliedSequence = sequence;
  }

  clear(): void {
    this.#nodeId = undefined;
    this.#topology = undefined;
    this.#namedNetworks = new Set();
    this.#sets.clear();
    this.#localNetworks.clear();
  }

  #setTopology(topology: Topology): void {
    this.#topology = topology;
    const named = topology.networks.filter((network) => !network.ingress);
    this.#namedNetworks = new Set(named.map(({ id }) => id));
  }

  #put(entry: SizedSet): void {
    const { serviceId, members } = entry.set;
    this.#sets.set(serviceId, entry);
    const local = members.filter((member) => member.nodeId === this.#nodeId);
    const ids = local.flatMap((member) => member.addresses.map(({ networkId }) => networkId));
    if (ids.length === 0) this.#localNetworks.delete(serviceId);
    else this.#localNetworks.set(serviceId, new Set(ids));
  }

  /** The first frame has the topology and the removals of `update`; the sets come from `put`. */
  #frames(nodeId: string, update: NetworkUpdate, put: Iterable<SizedSet>): ProxyNames[] {
    const { complete } = update;
    const parts = [
      { ...update, put: [] },
      ...batches(put).map((sets) => newNetworkUpdate({ complete, put: sets })),
    ];
    return parts.map((part, index) =>
      newProxyNames({
        sequence: this.#sequence,
        nodeId,
        update: part,
        last: index === parts.length - 1,
      }),
    );
  }
}

/** Strips the fields that DNS does not need from an endpoint set, and measures its encoded size. */
function sized(whole: EndpointSet): SizedSet {
  const noRoutes = { route: undefined, moreRoutes: [] };
  const set = { ...whole, ports: [], addressedPorts: [], endpoints: [], ...noRoutes };
  const bytes = encodeEndpointSet(set).length;
  checkFrameLength(bytes + proxyNamesPartBytes);
  return { set, bytes };
}

function batches(entries: Iterable<SizedSet>): EndpointSet[][] {
  const all: EndpointSet[][] = [];
  let freeBytes = 0;
  for (const { set, bytes } of entries) {
    if (bytes >= freeBytes) {
      all.push([]);
      freeBytes = proxyNamesPartBytes;
    }
    all.at(-1)?.push(set);
    freeBytes -= bytes;
  }
  return all;
}
