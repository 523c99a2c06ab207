import type { SimNode } from '../sim-node.ts';
import type { World } from '../world.ts';

/** How long a majority that runs may be without a leader, virtual milliseconds: some elections in which votes are split, lost or late. */
const leaderlessMsMax = 10_000;
/** Where more of the messages between members are lost, it is a matter of chance. */
const lostMax = 0.1;
/** How often is looked, virtual milliseconds. */
const lookMs = 200;

/** L1: where most managers run and reach each other somebody leads soon, also while the thread of one of them is always late. */
export class LeaderWatch {
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  /** Looks until the world ends. */
  async run(): Promise<void> {
    const { clock } = this.#world;
    let fineMs = clock.nowMs();
    for (;;) {
      if (!this.#lacksLeader()) fineMs = clock.nowMs();
      if (clock.nowMs() - fineMs > leaderlessMsMax)
        this.#world.fail('L1', 'most managers run and reach each other, and nobody leads');
      await this.#world.sleep(lookMs);
    }
  }

  /** True when nobody leads and nothing is in the way of an election. */
  #lacksLeader(): boolean {
    const { nodes, options, peers, ways } = this.#world;
    // A leadership needs room in the log.
    if (!ways.isWhole || options.faults.includes('fullDisk')) return false;
    // An election takes four messages where only just enough members run.
    if (peers.noise.lost > lostMax) return false;
    const running = nodes.filter(runs);
    if (running.some(({ daemon }) => daemon?.consensus?.leadership.self === true)) return false;
    // One whose disk is slow may lead, but others cannot count on its vote.
    const able = running.filter(({ diskSlowMs }) => diskSlowMs === 0);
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
