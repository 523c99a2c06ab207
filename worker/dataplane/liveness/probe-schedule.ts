import { limits } from '../../../common/pure/limits.ts';

/** One other answering peer is probed in every this many rounds. That finds a path which is cut between two nodes only. */
const roundsPerOther = 2;
/** How many other peers that do not answer are probed in a round. */
const absentPerRound = 2;

/** The nodes that follow `nodeId` on the ring of `ids`, at most `limits.reportedPeers`. */
function successors(ids: Iterable<string>, nodeId: string): string[] {
  const ring = [...ids].toSorted();
  const ordered = [...ring.filter((id) => id > nodeId), ...ring.filter((id) => id < nodeId)];
  return ordered.slice(0, limits.reportedPeers);
}

export interface ScheduleInput {
  /** The peers that have a backend. */
  readonly targets: ReadonlySet<string>;
  readonly answering: ReadonlySet<string>;
  /** The peers whose alarms reach this node. */
  readonly alarming: ReadonlySet<string>;
}

/**
 * Chooses the peers of each round of probes. A node guards its successors on the ring of the nodes that answer and send alarms, so each of
 * those has several guards. The other peers take turns.
 *
 * With a round trip above 0.34 s, heavy packet loss or a faulty peer, a node may probe all its peers up to six times a second. If five or more
 * neighbours on the ring fail within 10 s of another such failure, some may be found only as slowly as a cut path. So is a node
 * whose four guards all have their daemons down.
 */
export class ProbeSchedule {
  readonly #nodeId: string;
  #guarded: ReadonlySet<string> = new Set();
  #watched: ReadonlySet<string> = new Set();
  #always: ReadonlySet<string> = new Set();
  #others: readonly string[] = [];
  #absent: readonly string[] = [];
  #round = 0;

  constructor(nodeId: string) {
    this.#nodeId = nodeId;
  }

  /** The peers about which this node alarms the others. */
  get guarded(): ReadonlySet<string> {
    return this.#guarded;
  }

  /** The successors among all targets, on which this node reports to the managers. */
  get watched(): ReadonlySet<string> {
    return this.#watched;
  }

  update({ targets, answering, alarming }: ScheduleInput): void {
    this.#guarded = new Set(successors(answering.intersection(alarming), this.#nodeId));
    this.#watched = new Set(successors(targets, this.#nodeId));
    // A peer whose alarms do not reach this node is outside the ring and has no guard.
    this.#always = this.#guarded.union(this.#watched).union(answering.difference(alarming));
    // Each node starts at its own place on the ring, so that the nodes do not all probe the same peer.
    const rest = [...targets.difference(this.#always)].toSorted();
    const start = rest.findIndex((id) => id > this.#nodeId);
    const ordered = [...rest.slice(start), ...rest.slice(0, start)];
    this.#others = ordered.filter((id) => answering.has(id));
    this.#absent = ordered.filter((id) => !answering.has(id));
  }

  nextRound(): string[] {
    const round = (this.#round += 1);
    return [
      ...this.#always,
      ...(round % roundsPerOther === 0 ? turn(this.#others, round / roundsPerOther, 1) : []),
      ...turn(this.#absent, round, absentPerRound),
    ];
  }
}

/** The `count` items whose turn has the given number, when all items take turns. */
export function turn<T>(items: readonly T[], number: number, count: number): readonly T[] {
  if (items.length <= count) return items;
  const start = (number * count) % items.length;
  const first = items.slice(start, start + count);
  return [...first, ...items.slice(0, count - first.length)];
}
