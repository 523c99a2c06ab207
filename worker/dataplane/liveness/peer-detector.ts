/**
 * The length of one tick of the peer failure detector, in milliseconds. A dead peer is marked
 * `silent` after at most 7 ticks.
 */
export const probeTickMs = 170;

/** Number of ticks between probes of a peer whose state is stable. */
const periodTicks = 3;
/** Number of consecutive unanswered probes after which a peer is marked `silent`. */
const missesToSilence = 4;
/**
 * Number of responses that a `silent` peer needs to count as answering again, so that one stray
 * packet does not restore its tasks.
 */
const responsesToReturn = 2;

/** `unprobed`: this node has no reason to probe the peer, so its state is not known. */
export type PeerState = 'unprobed' | 'neverAnswered' | 'answering' | 'silent';

/** `unsent`: the probe did not leave this node, for a reason that says nothing about the peer. */
export type ProbeOutcome = 'answered' | 'unsent';

export interface DetectorTick {
  /** Ids of the nodes to probe now. */
  readonly probe: readonly string[];
  readonly changes: readonly PeerChange[];
}

export interface PeerChange {
  readonly nodeId: string;
  readonly kind: 'firstAnswer' | 'lost' | 'back';
}

interface Target {
  /** The outcome since the last tick; undefined when no probe was due. */
  outcome: ProbeOutcome | 'pending' | undefined;
  misses: number;
  responses: number;
  waitTicks: number;
}

/**
 * Failure detector for peer nodes: decides when to probe each peer and which peers are `silent`
 * (unresponsive).
 *
 * It counts missed probes and never reads a clock, so a stalled caller costs at most one missed
 * probe. A peer that has never answered is never marked `silent`.
 */
export class PeerDetector {
  readonly #answered: Set<string>;
  readonly #silent: Set<string>;
  readonly #targets = new Map<string, Target>();

  /** @param memory the sets `answered` and `silent` from before a restart */
  constructor(memory: { answered: Iterable<string>; silent: Iterable<string> }) {
    this.#answered = new Set(memory.answered);
    this.#silent = new Set(memory.silent);
  }

  /** Ids of the nodes that have ever answered. */
  get answered(): ReadonlySet<string> {
    return this.#answered;
  }

  get silent(): ReadonlySet<string> {
    return this.#silent;
  }

  stateOf(nodeId: string): PeerState {
    if (this.#silent.has(nodeId)) return 'silent';
    if (!this.#targets.has(nodeId)) return 'unprobed';
    return this.#answered.has(nodeId) ? 'answering' : 'neverAnswered';
  }

  /** Sets the nodes to probe, and forgets the nodes that are no longer `members` of the cluster. */
  retarget(nodes: { targets: ReadonlySet<string>; members: ReadonlySet<string> }): void {
    const { targets, members } = nodes;
    for (const id of this.#answered) if (!members.has(id)) this.#answered.delete(id);
    for (const id of this.#silent) if (!targets.has(id)) this.#silent.delete(id);
    for (const id of this.#targets.keys()) if (!targets.has(id)) this.#targets.delete(id);
    for (const id of targets) {
      if (!this.#targets.has(id))
        this.#targets.set(id, { outcome: undefined, misses: 0, responses: 0, waitTicks: 0 });
    }
  }

  /** Takes the outcome of a probe. A late response to an earlier probe counts too. */
  note(nodeId: string, outcome: ProbeOutcome): void {
    const target = this.#targets.get(nodeId);
    if (target !== undefined && target.outcome !== 'answered') target.outcome = outcome;
  }

  tick(): DetectorTick {
    const probe: string[] = [];
    const changes: PeerChange[] = [];
    for (const [nodeId, target] of this.#targets) {
      const kind = this.#judge(nodeId, target);
      if (kind !== undefined) changes.push({ nodeId, kind });
      target.outcome = undefined;
      target.waitTicks -= 1;
      if (target.waitTicks > 0 && !this.#isInDoubt(nodeId, target)) continue;
      target.outcome = 'pending';
      target.waitTicks = periodTicks;
      probe.push(nodeId);
    }
    return { probe, changes };
  }

  #judge(nodeId: string, target: Target): PeerChange['kind'] | undefined {
    if (target.outcome === 'answered') {
      target.misses = 0;
      target.responses += 1;
      if (target.responses >= responsesToReturn && this.#silent.delete(nodeId)) return 'back';
      if (this.#answered.has(nodeId)) return undefined;
      this.#answered.add(nodeId);
      return 'firstAnswer';
    }
    if (target.outcome !== 'pending') return undefined;
    target.misses += 1;
    if (target.misses < missesToSilence) return undefined;
    target.responses = 0;
    if (this.stateOf(nodeId) !== 'answering') return undefined;
    this.#silent.add(nodeId);
    return 'lost';
  }

  #isInDoubt(nodeId: string, { misses, responses }: Target): boolean {
    return this.#silent.has(nodeId) ? responses > 0 : this.#answered.has(nodeId) && misses > 0;
  }
}
