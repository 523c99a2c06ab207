import type { StoreEvent } from '../../../manager/store/events.ts';
import type { NodeRow } from '../../../manager/store/rows.ts';
import { NodeState, Table } from '../../../proto/gen/objects.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';

/**
 * How long a node and the network must have been healthy before marking the node down counts as a
 * bug, in virtual milliseconds.
 */
const wellMs = 30_000;
/** The interval between checks for network or process stalls, in virtual milliseconds. */
const lookMs = 200;
/**
 * The highest mean message delay, in milliseconds, at which node heartbeats are sure to arrive in
 * time.
 */
const quickMs = 5;

/**
 * Checks invariant D2: a live node that was always reachable is never marked down, whichever
 * managers died meanwhile. Its tasks therefore never move because of a leader change.
 */
export class NodeWatch {
  readonly #world: World;
  /** The last time that the network or a process was stalled. */
  #troubledMs = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /**
   * Records periodically, until the simulation ends, whether the network or any process is stalled.
   */
  async run(): Promise<void> {
    for (;;) {
      if (this.#isTroubled()) this.#troubledMs = this.#world.clock.nowMs();
      await this.#world.sleep(lookMs);
    }
  }

  note({ table, key, before, after }: StoreEvent): void {
    if (table !== Table.nodes || !isReady(before) || !isDown(after)) return;
    const { nodes, clock, seen } = this.#world;
    seen.add('node marked down');
    const node = nodes.find(({ nodeId }) => nodeId === key);
    const nowMs = clock.nowMs();
    if (node?.daemon === undefined || nowMs - node.bootedAtMs < wellMs) return;
    if (nowMs - this.#troubledMs < wellMs) return;
    // A node whose engine stays away for minutes counts as down.
    if ((after as NodeRow).status.description?.engineAvailable === false) return;
    this.#world.fail('D2', `${node.name} was taken for gone, and was there all the time`);
  }

  #isTroubled(): boolean {
    const { options, nodes, ways } = this.#world;
    const isSlow = options.linkMs > quickMs || options.linkBreaks > 0;
    return isSlow || !ways.isWhole || nodes.some(isStill);
  }
}

function isStill({ daemon, link, storage }: SimNode): boolean {
  return link.isCut || storage.isPaused || daemon?.life.isPaused === true;
}

function isReady(row: StoreEvent['after']): boolean {
  return (row as NodeRow | undefined)?.status.state === NodeState.nodeReady;
}

function isDown(row: StoreEvent['after']): boolean {
  return (row as NodeRow | undefined)?.status.state === NodeState.nodeDown;
}
