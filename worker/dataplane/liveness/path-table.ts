import type { Topology } from '../../../proto/gen/dispatcher.ts';
import type { PathMemory } from '../../../proto/gen/node.ts';
import type { PathFault, PathReport } from '../../../proto/gen/objects.ts';
import { isFault, type PathResult } from './path-trial.ts';

/** The most faults in a node's description. */
const reportedFaultsMax = 256;

/** Which paths of a node may carry traffic. A proof lasts until the peer leaves the cluster. */
export class PathTable {
  readonly #nodeId: string;
  readonly #results = new Map<string, PathResult>();
  #proven: Set<string>;
  #peers: ReadonlySet<string> = new Set();
  #isTested: boolean;

  constructor(nodeId: string, memory: PathMemory | undefined) {
    this.#nodeId = nodeId;
    this.#proven = new Set(memory?.provenNodes);
    this.#isTested = this.#proven.size > 0;
    for (const { nodeId: id, mtuBytes } of memory?.faults ?? [])
      this.#results.set(id, { kind: mtuBytes === 0 ? 'unreachable' : 'narrow', mtuBytes });
  }

  /** The peers whose paths need a proof. */
  get peers(): ReadonlySet<string> {
    return this.#peers;
  }

  /** The peers that get no traffic: their path has failed its test, and never passed. */
  get barred(): ReadonlySet<string> {
    const unproven = this.#peers.difference(this.#proven);
    return new Set(unproven.values().filter((id) => isFault(this.#results.get(id))));
  }

  /** The peers that get a service's traffic only if no other can: their first test is under way, or their path has stopped working. */
  get doubted(): ReadonlySet<string> {
    const isDoubted = (id: string): boolean =>
      this.#proven.has(id) ? this.isUnreachable(id) : !this.#results.has(id);
    return new Set(this.#peers.values().filter(isDoubted));
  }

  get memory(): PathMemory {
    return { provenNodes: [...this.#proven].toSorted(), faults: this.#faults() };
  }

  /** Undefined while there is nothing to tell the managers. */
  get report(): PathReport | undefined {
    const faults = this.#faults().slice(0, reportedFaultsMax);
    const isEmpty = this.#peers.size === 0 || (!this.#isTested && faults.length === 0);
    return isEmpty ? undefined : { tested: this.#isTested, faults, silentTunnels: [] };
  }

  wasProven(nodeId: string): boolean {
    return this.#proven.has(nodeId);
  }

  isUnreachable(nodeId: string): boolean {
    return this.#results.get(nodeId)?.kind === 'unreachable';
  }

  resultOf(nodeId: string): PathResult | undefined {
    return this.#results.get(nodeId);
  }

  /** A path counts as proven while either end needs no proof, and stays so after the upgrade. */
  follow(topology: Topology | undefined): void {
    const all = topology?.peers ?? [];
    const others = new Set(all.map(({ nodeId }) => nodeId).filter((id) => id !== this.#nodeId));
    const proving = new Set(all.filter((peer) => peer.provesPaths).map(({ nodeId }) => nodeId));
    this.#peers = proving.delete(this.#nodeId) ? proving : new Set();
    // A node that has just joined is not in the topology yet, and has used no path.
    const exempt = others.size < all.length ? others.difference(this.#peers) : new Set<string>();
    this.#proven = this.#proven.union(exempt).intersection(others);
    for (const id of this.#results.keys()) if (!this.#peers.has(id)) this.#results.delete(id);
    this.#noteProgress();
  }

  take(nodeId: string, result: PathResult): void {
    this.#results.set(nodeId, result);
    if (!isFault(result)) this.#proven.add(nodeId);
    this.#noteProgress();
  }

  #noteProgress(): void {
    if (this.#isTested) return;
    const proven = this.#proven.intersection(this.#peers).size;
    const { size } = this.#peers;
    this.#isTested = proven > 0 && (2 * proven >= size || this.#results.size === size);
  }

  #faults(): PathFault[] {
    return [...this.#results]
      .filter(([, result]) => isFault(result))
      .map(([nodeId, { mtuBytes }]) => ({ nodeId, mtuBytes, wasProven: this.#proven.has(nodeId) }))
      .toSorted((left, right) => (left.nodeId < right.nodeId ? -1 : 1));
  }
}
