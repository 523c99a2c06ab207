import type { StoreEvent } from '../../../manager/store/events.ts';
import type { VolumeRow } from '../../../manager/store/tables/volumes.ts';
import {
  NodeState,
  Table,
  VolumeOperationKind,
  VolumeOperationState,
} from '../../../proto/gen/objects.ts';
import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import { taskIdOf } from '../machines/container-hosts.ts';
import type { SimNode } from '../machines/sim-node.ts';
import { isExclusive, volumesOf } from '../volumes/services.ts';

/** The parts of the simulated world that the checks use. */
interface Watched {
  readonly nodes: readonly SimNode[];
  readonly seen: Set<string>;
  fail(invariant: string, detail: string): void;
}

/** A person's request that makes another copy the home, and gives up the writes that it lacks. */
export interface HomeRequest {
  readonly kind: 'adopt' | 'recover';
  readonly volume: string;
  readonly node: SimNode;
  /** False if the person asked for an empty volume. */
  readonly keepsContent: boolean;
}

/** What the checks know of one volume, across all its copies. */
interface History {
  homeId: string;
  /** The content of the snapshot that was restored last. */
  restored: readonly number[];
  /** The writes that every exclusive task must find. */
  required: number[];
  /** The tasks that were on other nodes when a person last chose the home. Their writes do not count. */
  givenUp: ReadonlySet<string>;
  /** The nodes whose copy a person named for removal or overwriting, once for each request. */
  named: { readonly node: SimNode }[];
  /** The writes of a copy that a person named or that was destroyed with its machine. */
  readonly released: Set<number>;
}

/**
 * Checks invariants V1 to V3 on the engines' containers and the nodes' copies. The store tells it
 * only when a person's `adopt`, `recover` or `restore` took effect, which tasks were placed by then, and
 * which nodes are lost.
 */
export class VolumeWatch {
  readonly #world: Watched;
  readonly #histories = new Map<string, History>();
  readonly #requests = new Set<HomeRequest>();
  /** The restores that a person has asked for and that have not replaced a copy yet, by operation id. */
  readonly #restores = new Map<string, { readonly isInPlace: boolean }>();
  /** The node id of every task that was ever placed, by task id. */
  readonly #placed = new Map<string, string>();
  /** The ids of the nodes that are down or were removed. */
  readonly #lost = new Set<string>();
  /** The tasks that a person gave up and whose node was lost. They may still run while their successors do. */
  readonly #abandoned = new Set<string>();

  constructor(world: Watched) {
    this.#world = world;
  }

  /** Allows a change of home. Returns a function to call once the request can no longer take effect. */
  allowHome(request: HomeRequest): () => void {
    this.#requests.add(request);
    return () => this.#requests.delete(request);
  }

  /** Allows the loss of a node's copy, until that is the home. Returns a function that withdraws this. */
  allowLoss(volume: string, node: SimNode): () => void {
    const history = this.#historyOf(volume);
    const entry = { node };
    history.named.push(entry);
    return () => {
      history.named = history.named.filter((other) => other !== entry);
    };
  }

  note({ table, key, before, after }: StoreEvent): void {
    if (table === Table.tasks && after?.nodeId) this.#placed.set(key, after.nodeId);
    if (table === Table.nodes) {
      if ((after?.status.state ?? NodeState.nodeDown) === NodeState.nodeDown) this.#lost.add(key);
      else this.#lost.delete(key);
      this.#abandon();
    }
    if (table === Table.volumes && after !== undefined) this.#noteVolume(before, after);
  }

  #noteVolume(before: VolumeRow | undefined, { id, home, operation }: VolumeRow): void {
    const history = this.#historyOf(id);
    history.homeId = home.nodeId;
    const isRestore = operation?.kind === VolumeOperationKind.operationRestore;
    if (isRestore && operation.id !== before?.operation?.id)
      this.#restores.set(`${operation.id}/${id}`, {
        isInPlace: operation.toNodeId === home.nodeId,
      });
    if (home.nodeId === before?.home.nodeId) return;
    const node = this.#world.nodes.find(({ nodeId }) => nodeId === home.nodeId);
    const isDone =
      operation !== before?.operation && operation?.state === VolumeOperationState.operationDone;
    const request = [...this.#requests].findLast((one) => one.node === node && one.volume === id);
    if (isDone && isRestore) this.#chooseHome(history, history.restored, 'a backup');
    else if (isDone)
      this.#world.seen.add(`a volume moved ${operation.automatic ? 'by itself' : 'on request'}`);
    else if (request !== undefined)
      this.#chooseHome(
        history,
        request.keepsContent ? request.node.volumes.writesOf(id) : [],
        request.kind,
      );
  }

  /** Checks invariant V1: no other task of the container's exclusive slot runs. */
  started(node: SimNode, container: Readonly<FakeContainer>): void {
    if (!isExclusive(container)) return;
    for (const there of this.#world.nodes) {
      for (const other of there.engine.containers()) {
        if (other === container || !isRival(container, other)) continue;
        // Even after `recover`, two tasks never share one copy.
        if (there !== node && [container, other].some((one) => this.#abandoned.has(taskIdOf(one))))
          this.#world.seen.add('a task ran beside one that was given up with its node');
        else {
          const first = `${other.name} runs on ${there.name}`;
          this.#world.fail('V1', `${container.name} starts on ${node.name} while ${first}`);
        }
      }
    }
  }

  /** Checks invariant V2 before a container appends `write` to its node's copy: the copy has all earlier writes. */
  writes(node: SimNode, container: Readonly<FakeContainer>, volume: string, write: number): void {
    const history = this.#historyOf(volume);
    if (!isExclusive(container) || history.givenUp.has(taskIdOf(container))) return;
    const found = new Set(node.volumes.writesOf(volume));
    const missing = history.required.filter((earlier) => !found.has(earlier));
    if (missing.length > 0) {
      const what = `${missing.length} of ${history.required.length} writes to ${volume}`;
      this.#world.fail('V2', `${container.name} on ${node.name} lacks ${what}, from ${missing[0]}`);
    }
    history.required.push(write);
    history.named = history.named.filter((entry) => entry.node !== node);
  }

  /**
   * Checks invariant V3 after Shoal has removed or overwritten `lost` in a node's copy. A copy was
   * stale if each of its writes is on another node too, or was in a copy that a person gave up.
   */
  erased(node: SimNode, volume: string, lost: readonly number[]): void {
    const { named, released } = this.#historyOf(volume);
    if (lost.length === 0) return;
    if (named.some((entry) => entry.node === node)) {
      this.#world.seen.add('a copy that a person named was erased');
      this.release(volume, lost);
      return;
    }
    const kept = new Set(this.#world.nodes.flatMap(({ volumes }) => volumes.writesOf(volume)));
    const gone = lost.filter((write) => !kept.has(write) && !released.has(write));
    if (gone.length === 0) this.#world.seen.add('a stale copy was erased');
    else {
      const what = `${gone.length} writes that no other copy has, from ${gone[0]}`;
      this.#world.fail('V3', `the copy of ${volume} on ${node.name} was erased with ${what}`);
    }
  }

  /** Notes that a copy with these writes is gone through no fault of Shoal's. */
  release(volume: string, writes: readonly number[]): void {
    for (const write of writes) this.#historyOf(volume).released.add(write);
  }

  /** Checks invariant V3 for a restore: each request replaces one copy once, and only the home or a stale one. */
  restored(node: SimNode, volume: string, operationId: string, lost: readonly number[]): void {
    const history = this.#historyOf(volume);
    const isInPlace = this.#restores.get(`${operationId}/${volume}`)?.isInPlace;
    if (!this.#restores.delete(`${operationId}/${volume}`))
      this.#world.fail('V3', `${volume} on ${node.name} was restored twice, or unasked`);
    if (isInPlace === true) this.release(volume, lost);
    else this.erased(node, volume, lost);
    history.restored = node.volumes.writesOf(volume);
    if (history.homeId !== node.nodeId) return;
    history.required = [...history.restored];
    this.#world.seen.add('a volume was restored in place');
  }

  #chooseHome(history: History, content: readonly number[], cause: string): void {
    const elsewhere = [...this.#placed].flatMap(([id, at]) => (at === history.homeId ? [] : id));
    history.required = [...content];
    history.givenUp = new Set(elsewhere);
    this.#abandon();
    this.#world.seen.add(`${cause} changed a home`);
  }

  #abandon(): void {
    for (const { givenUp } of this.#histories.values())
      for (const id of givenUp)
        if (this.#lost.has(this.#placed.get(id) ?? '')) this.#abandoned.add(id);
  }

  #historyOf(volume: string): History {
    const history: History = this.#histories.get(volume) ?? {
      homeId: '',
      restored: [],
      required: [],
      givenUp: new Set(),
      named: [],
      released: new Set(),
    };
    this.#histories.set(volume, history);
    return history;
  }
}

/** True if `other` runs in the same exclusive slot. A service that was created again has the slots of the removed one. */
function isRival(container: Readonly<FakeContainer>, other: Readonly<FakeContainer>): boolean {
  const slotOf = (one: Readonly<FakeContainer>): string =>
    `${one.name.split('.')[0]} ${volumesOf(one).join()}`;
  return other.status === 'running' && isExclusive(other) && slotOf(other) === slotOf(container);
}
