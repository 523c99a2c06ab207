import type { Clock } from '../../common/ports/clock.ts';
import type { EndpointSet, NodeNetwork, Topology } from '../../proto/gen/dispatcher.ts';
import { sendsEncrypted } from '../dataplane/kernel/node-plan.ts';
import { usesIngress } from '../dataplane/uses-ingress.ts';
import type { Bridge, BridgeStyle } from './bridge-body.ts';
import type { Bridges } from './bridges.ts';
import { Serial } from './serial.ts';
import { bridgeSpareMs } from './limits.ts';

export interface BridgeReconcilerParts {
  readonly nodeId: string;
  readonly bridges: Bridges;
  readonly clock: Clock;
  readonly topology: () => Topology | undefined;
  readonly sets: () => Iterable<EndpointSet>;
  /** True while the network is being set up for a container, which on a slow host outlasts `touch`. */
  readonly isAwaited: (networkId: string) => boolean;
  readonly isRouted: () => boolean;
  /** True when the network's subnet overlaps no address that the host uses. */
  readonly isHarmless: (network: NodeNetwork) => boolean;
  /** The default MTU of a new bridge. */
  readonly mtuBytes: (signal: AbortSignal) => Promise<number>;
  /** Called before a bridge is removed. */
  readonly removing: (networkId: string) => void;
  /** Called when a pass has created a bridge; `isRepair` when something else had removed it. */
  readonly created: (isRepair: boolean) => void;
}

/** Decides which bridges the node has: creates each on first need, restores those that are pruned, and removes those that are obsolete. */
export class BridgeReconciler {
  readonly #parts: BridgeReconcilerParts;
  readonly #serial = new Serial();
  /** This node's bridges by network id. */
  readonly #known = new Map<string, Bridge>();
  /** When each network's bridge was last requested, in the clock's `nowMs`. */
  readonly #usedAtMs = new Map<string, number>();
  /** The engine's ids of the bridges that `replaceOnceEmpty` has named. */
  readonly #outdated = new Set<string>();
  /** The ids of the attachable networks that have been in a topology, until they are removed and have no bridge. */
  readonly #attachable = new Set<string>();
  #isListed = false;

  constructor(parts: BridgeReconcilerParts) {
    this.#parts = parts;
  }

  get known(): ReadonlyMap<string, Bridge> {
    return this.#known;
  }

  /** True once `known` includes the bridges that an earlier daemon created. */
  get isListed(): boolean {
    return this.#isListed;
  }

  /** True when an obsolete bridge still exists, typically because a container still uses it. */
  get hasObsolete(): boolean {
    return this.#known.values().some((bridge) => this.#isObsolete(bridge));
  }

  get hasIngress(): boolean {
    return this.#known.values().some(({ network }) => network.ingress);
  }

  /** Keeps the network's bridge for a moment, because a container is about to be created on it. */
  touch(networkId: string): void {
    this.#usedAtMs.set(networkId, this.#parts.clock.nowMs());
  }

  /** Marks the bridge for replacement as soon as no container uses it. */
  replaceOnceEmpty({ engineId }: Bridge): void {
    this.#outdated.add(engineId);
  }

  /** Undoes `touch`. */
  release(networkId: string): void {
    this.#usedAtMs.delete(networkId);
  }

  async ensure(network: NodeNetwork, signal: AbortSignal): Promise<void> {
    await this.#serial.run(() => this.#create(network, signal), signal);
    this.touch(network.id);
  }

  /** Replaces the network's routed bridge, unless it is in use, by one that the engine masquerades. That one lasts until it is empty. */
  async makeLocal(network: NodeNetwork, signal: AbortSignal): Promise<void> {
    const { bridges } = this.#parts;
    await this.#serial.run(async () => {
      const bridge = this.#known.get(network.id);
      if (bridge?.isRouted !== true || (await bridges.isInUse(bridge, signal))) return;
      const style = { ...(await this.#style(signal)), isRouted: false };
      if (await bridges.remove(bridge, signal))
        this.#known.set(network.id, await bridges.create(network, style, signal));
    }, signal);
    this.touch(network.id);
  }

  /**
   * Reconciles the engine's bridges with the topology. @returns true when an obsolete bridge was
   * kept only because it was recently requested
   */
  async reconcile(signal: AbortSignal): Promise<boolean> {
    return await this.#serial.run(async () => {
      this.#noteAttachable();
      const missing = await this.#list(signal);
      await this.#detachRemoved(signal);
      let isSpared = false;
      for (const bridge of this.#known.values().toArray()) {
        if (!this.#isObsolete(bridge)) continue;
        if (this.#isRecent(bridge.network.id)) isSpared = true;
        else if (await this.#remove(bridge, signal)) await this.#restore(bridge, signal);
      }
      for (const bridge of missing)
        if (await this.#restore(bridge, signal)) this.#parts.created(true);
      await this.#createForAttachments(signal);
      await this.#createIngress(signal);
      return isSpared;
    }, signal);
  }

  #noteAttachable(): void {
    for (const { id, attachable } of this.#parts.topology()?.networks ?? [])
      if (attachable) this.#attachable.add(id);
  }

  /** Only a network that has left the topology counts as removed: after a crash, the stored topology may be older than a bridge. */
  async #detachRemoved(signal: AbortSignal): Promise<void> {
    const current = this.#parts.topology()?.networks.map(({ id }) => id);
    for (const id of current ? this.#attachable.difference(new Set(current)) : []) {
      const bridge = this.#known.get(id);
      if (bridge === undefined) this.#attachable.delete(id);
      else await this.#parts.bridges.detachPlain(bridge, signal);
    }
  }

  /** Updates `known`. @returns the bridges that are gone from the engine */
  async #list(signal: AbortSignal): Promise<Bridge[]> {
    const listed = await this.#parts.bridges.list(signal);
    const missing = new Map(this.#known);
    for (const bridge of listed) {
      const { id } = bridge.network;
      const isOwn = bridge.owner === this.#parts.nodeId || this.#inTopology(id) !== undefined;
      const isKnown = missing.delete(id);
      if (!isKnown && !isOwn && bridge.owner !== '') continue;
      this.#known.set(id, bridge);
      // The engine's response to the creation of this bridge was lost.
      if (!isKnown && this.#isListed) this.#parts.created(false);
    }
    for (const id of missing.keys()) this.#known.delete(id);
    for (const id of this.#usedAtMs.keys()) if (!this.#isRecent(id)) this.#usedAtMs.delete(id);
    this.#isListed = true;
    return [...missing.values()];
  }

  /**
   * True for a bridge that should be removed once it is empty: one that is no longer needed, is outdated, or is
   * routed when it should be local or the reverse.
   */
  #isObsolete({ engineId, network, isRouted }: Bridge): boolean {
    if (network.localDriver !== '') return true;
    if (this.#parts.topology() === undefined) return false;
    if (this.#inTopology(network.id) === undefined || this.#outdated.has(engineId)) return true;
    return isRouted !== this.#parts.isRouted() || !this.#isNeeded(network);
  }

  /** A bridge's route hides the machines in its subnet, so one with a chosen subnet goes with its last user. A rollback may keep the network. */
  #isNeeded(network: NodeNetwork): boolean {
    if (!network.ingress && this.#inTopology(network.id)?.hasChosenSubnet !== true) return true;
    // The tasks of a removed service finish their connections, which may pass through this node.
    for (const set of this.#parts.sets())
      if ((network.ingress && usesIngress(set)) || networkIdsOf(set).has(network.id)) return true;
    return false;
  }

  async #remove(bridge: Bridge, signal: AbortSignal): Promise<boolean> {
    const { bridges, removing } = this.#parts;
    const { id } = bridge.network;
    if ((await bridges.isInUse(bridge, signal)) || this.#isRecent(id)) return false;
    removing(id);
    if (!(await bridges.remove(bridge, signal))) return false;
    this.#known.delete(id);
    this.#outdated.delete(bridge.engineId);
    return true;
  }

  /**
   * Recreates a removed bridge, because a stopped container can restart only if its network exists.
   * @returns false when the network needs no bridge
   */
  async #restore({ network: { id } }: Bridge, signal: AbortSignal): Promise<boolean> {
    const network = this.#inTopology(id);
    if (network === undefined || !this.#isNeeded(network)) return false;
    if (!network.ingress && !this.#parts.isRouted()) return false;
    const bridge = await this.#parts.bridges.create(network, await this.#style(signal), signal);
    this.#known.set(id, bridge);
    return true;
  }

  /**
   * Creates the missing bridges of attached standalone containers. A stopped container's bridge may
   * have been pruned while the daemon was down.
   */
  async #createForAttachments(signal: AbortSignal): Promise<void> {
    const { nodeId, sets, isRouted, created } = this.#parts;
    if (!isRouted()) return;
    const addresses = [...sets()]
      .filter(({ serviceName }) => serviceName === '')
      .flatMap(({ members }) => members.filter((member) => member.nodeId === nodeId))
      .flatMap((member) => member.addresses);
    for (const { networkId } of addresses) {
      const network = this.#known.has(networkId) ? undefined : this.#inTopology(networkId);
      if (network === undefined) continue;
      await this.#create(network, signal);
      created(false);
    }
  }

  /**
   * Creates the ingress bridge when a service publishes ports or has a route. Every node serves them,
   * even without tasks.
   */
  async #createIngress(signal: AbortSignal): Promise<void> {
    const { nodeId, topology, isRouted, isHarmless, created } = this.#parts;
    const network = topology()?.networks.find(({ ingress }) => ingress);
    if (network === undefined || this.hasIngress || !isRouted() || !this.#isNeeded(network)) return;
    if (topology()?.peers.some((peer) => peer.nodeId === nodeId) !== true || !isHarmless(network))
      return;
    await this.#create(network, signal);
    created(false);
  }

  async #create(network: NodeNetwork, signal: AbortSignal): Promise<void> {
    this.#noteAttachable();
    if (this.#isListed) await this.#detachRemoved(signal);
    const bridge = await this.#parts.bridges.ensure(network, await this.#style(signal), signal);
    // The new bridge has replaced any bridge of a removed network with the same name or subnet.
    for (const [id, { network: other }] of this.#known)
      if (other.subnet !== '' && other.subnet === network.subnet) this.#known.delete(id);
    this.#known.set(network.id, bridge);
  }

  async #style(signal: AbortSignal): Promise<BridgeStyle> {
    const topology = this.#parts.topology();
    return {
      isRouted: this.#parts.isRouted(),
      isAllEncrypted: topology !== undefined && sendsEncrypted(topology),
      mtuBytes: await this.#parts.mtuBytes(signal),
    };
  }

  #isRecent(networkId: string): boolean {
    if (this.#parts.isAwaited(networkId)) return true;
    const usedAtMs = this.#usedAtMs.get(networkId) ?? Number.NEGATIVE_INFINITY;
    return this.#parts.clock.nowMs() - usedAtMs < bridgeSpareMs;
  }

  #inTopology(networkId: string): NodeNetwork | undefined {
    return this.#parts.topology()?.networks.find(({ id }) => id === networkId);
  }
}

/** True if a service and its tasks are no longer on one of their networks. */
export function leavesNetwork(before: EndpointSet | undefined, after: EndpointSet): boolean {
  return before !== undefined && !networkIdsOf(before).isSubsetOf(networkIdsOf(after));
}

function networkIdsOf({ networks, members }: EndpointSet): ReadonlySet<string> {
  const all = [...networks, ...members.flatMap(({ addresses }) => addresses)];
  return new Set(all.map(({ networkId }) => networkId));
}
