import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';

/**
 * How long a running majority may have no leader, in virtual milliseconds. It allows for several
 * failed elections.
 */
const leaderlessMsMax = 10_000;
/** The durable writes in a row that those elections may take. */
const syncsMax = 15;
/** Above this loss rate of Raft messages, the election time is not checked. */
const lostMax = 0.1;
/** The interval between checks for a Raft leader, in virtual milliseconds. */
const lookMs = 200;

/**
 * Checks invariant L1: a connected majority of managers elects a leader soon, even if one member's
 * consensus thread is always late.
 */
export class LeaderWatch {
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  /**
   * Checks periodically, until the simulation ends, that the managers are not leaderless for too
   * long.
   */
  async run(): Promise<void> {
    const { clock } = this.#world;
    let fineMs = clock.nowMs();
    let lastSyncMs = 0;
    for (;;) {
      if (!this.#lacksLeader()) fineMs = clock.nowMs();
      const syncMs = Math.max(...this.#world.nodes.map((node) => node.syncMs));
      if (syncMs < lastSyncMs) fineMs = clock.nowMs();
      lastSyncMs = syncMs;
      if (clock.nowMs() - fineMs > leaderlessMsMax + syncsMax * syncMs) {
        const detail = 'most managers run and reach each other, and nobody leads';
        this.#world.fail('L1', detail, syncMs > 0 ? 'slow durable writes' : undefined);
        fineMs = clock.nowMs();
      }
      await this.#world.sleep(lookMs);
    }
  }

  /** True if there is no leader although nothing prevents an election. */
  #lacksLeader(): boolean {
    const { nodes, options, peers, ways } = this.#world;
    // A new leader needs free disk space to append to the log.
    if (!ways.isWhole || options.faults.includes('fullDisk')) return false;
    if (nodes.some(({ space }) => space.freeBytes === 0)) return false;
    // With a bare majority, an election needs four messages in a row to arrive.
    if (peers.noise.lost > lostMax) return false;
    const running = nodes.filter(runs);
    if (running.some(({ daemon }) => daemon?.consensus?.leadership.self === true)) return false;
    // A member with a slow disk may be leader, but its vote may come too late for others.
    const able = running.filter(({ diskSlowMs, storage }) => diskSlowMs === 0 && !storage.isPaused);
    const configurations = able.flatMap(({ daemon }) => daemon?.consensus?.confState ?? []);
    return (
      configurations.length > 0 &&
      configurations.every(({ voters, votersOutgoing }) => {
        const count = able.filter((node) => voters.includes(raftIdOf(node))).length;
        return votersOutgoing.length === 0 && count * 2 > voters.length;
      })
    );
  }
}

function runs({ daemon, link, isLeftBehind }: SimNode): boolean {
  if (daemon?.isServing !== true || isLeftBehind || link.isCut) return false;
  return !daemon.life.isPaused && (!daemon.thread.isPaused || daemon.thread.isLate);
}

function raftIdOf({ daemon }: SimNode): number {
  return daemon?.identity?.raftId ?? 0;
}
