import { ProbeSchedule } from './probe-schedule.ts';

/**
 * The length of one tick of the peer failure detector, in milliseconds. A dead peer is marked `silent` after at most 8 ticks by its guards,
 * and after at most 11 by the nodes that they alarm.
 */
export const probeTickMs = 170;

/** Number of ticks between rounds of probes. */
const roundTicks = 4;
/** Number of consecutive unanswered probes after which a guard alarms the other nodes. */
const missesToAlarm = 2;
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

/** A request to probe some peers now. It is no verdict: each node judges by its own probes. */
export interface Alarm {
  readonly nodeIds: readonly string[];
  /** True when several peers fail together. Their guards may have failed with them, so all peers need a probe. */
  readonly isWide: boolean;
}

export interface DetectorTick {
  /** Ids of the nodes to probe now. */
  readonly probe: readonly string[];
  readonly changes: readonly PeerChange[];
  /** What to tell the other nodes. */
  readonly alarm: Alarm | undefined;
}

export interface PeerChange {
  readonly nodeId: string;
  readonly kind: 'firstAnswer' | 'lost' | 'back';
}

export interface DetectorTargets {
  /** The peers to judge. */
  readonly targets: ReadonlySet<string>;
  /** All nodes of the cluster. */
  readonly members: ReadonlySet<string>;
  /** The peers whose alarms reach this node. */
  readonly alarming: ReadonlySet<string>;
}

interface Target {
  misses: number;
  responses: number;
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
  readonly #schedule: ProbeSchedule;
  readonly #targets = new Map<string, Target>();
  /** The outcomes since the last tick. */
  readonly #outcomes = new Map<string, ProbeOutcome | 'pending'>();
  /** The peers to probe in the next tick. */
  readonly #due = new Set<string>();
  #alarming: ReadonlySet<string> = new Set();
  #ticksToRound = 0;

  /** @param memory the sets `answered` and `silent` from before a restart */
  constructor(nodeId: string, memory: { answered: Iterable<string>; silent: Iterable<string> }) {
    this.#answered = new Set(memory.answered);
    this.#silent = new Set(memory.silent);
    this.#schedule = new ProbeSchedule(nodeId);
  }

  /** Ids of the nodes that have ever answered. */
  get answered(): ReadonlySet<string> {
    return this.#answered;
  }

  get silent(): ReadonlySet<string> {
    return this.#silent;
  }

  /** Ids of the nodes that this node probes on behalf of the managers. Each node with a backend has several such witnesses. */
  get watched(): ReadonlySet<string> {
    return this.#schedule.watched;
  }

  /** How many of the next ticks have nothing to do, so that the caller may skip them. */
  get idleTicks(): number {
    return this.#due.size + this.#outcomes.size > 0 ? 0 : Math.max(0, this.#ticksToRound - 1);
  }

  stateOf(nodeId: string): PeerState {
    if (this.#silent.has(nodeId)) return 'silent';
    if (!this.#targets.has(nodeId)) return 'unprobed';
    return this.#answered.has(nodeId) ? 'answering' : 'neverAnswered';
  }

  /** Sets the nodes to judge, and forgets the nodes that are no longer members. A new target is probed at once. */
  retarget({ targets, members, alarming }: DetectorTargets): void {
    for (const id of this.#answered) if (!members.has(id)) this.#answered.delete(id);
    for (const ids of [this.#silent, this.#targets, this.#outcomes, this.#due])
      for (const id of ids.keys()) if (!targets.has(id)) ids.delete(id);
    for (const id of targets.difference(this.#targets)) {
      this.#targets.set(id, { misses: 0, responses: 0 });
      this.#due.add(id);
    }
    this.#alarming = alarming;
    this.#reschedule();
  }

  /** Takes the outcome of a probe. A late response to an earlier probe counts too. */
  note(nodeId: string, outcome: ProbeOutcome): void {
    const isSound = this.#targets.get(nodeId)?.misses === 0 && this.stateOf(nodeId) === 'answering';
    // Such an answer changes nothing, so it needs no tick.
    if (isSound && outcome === 'answered') this.#outcomes.delete(nodeId);
    else if (this.#targets.has(nodeId) && this.#outcomes.get(nodeId) !== 'answered')
      this.#outcomes.set(nodeId, outcome);
  }

  /** Takes an answer from a peer that is no target yet, so that it is judged from its first probe on. */
  noteEarly(nodeId: string): void {
    if (!this.#targets.has(nodeId)) this.#answered.add(nodeId);
  }

  /** Probes the peers of an alarm in the next tick. */
  check({ nodeIds, isWide }: Alarm): void {
    for (const id of isWide ? this.#targets.keys() : nodeIds)
      if (this.#targets.has(id)) this.#due.add(id);
  }

  /** @param skippedTicks how many idle ticks the caller has left out before this one */
  tick(skippedTicks = 0): DetectorTick {
    const changes: PeerChange[] = [];
    const news: string[] = [];
    for (const [nodeId, outcome] of this.#outcomes) {
      const target = this.#targets.get(nodeId);
      if (target === undefined) continue;
      const kind = outcome === 'unsent' ? undefined : this.#judge(nodeId, target, outcome);
      if (kind !== undefined) changes.push({ nodeId, kind });
      if (this.#isInDoubt(nodeId, target)) this.#due.add(nodeId);
      if (outcome !== 'unsent' && this.#isNews(nodeId, target, kind)) news.push(nodeId);
    }
    this.#outcomes.clear();
    const alarm = news.length > 0 ? { nodeIds: news, isWide: this.#areSeveralLost() } : undefined;
    if (alarm?.isWide === true) this.check(alarm);
    // Peers that were lost together are likely to return together.
    if (changes.some(({ kind }) => kind === 'back'))
      for (const id of this.#silent) this.#due.add(id);
    if (changes.length > 0) this.#reschedule();
    return { probe: this.#takeDue(skippedTicks), changes, alarm };
  }

  #takeDue(skippedTicks: number): string[] {
    this.#ticksToRound -= 1 + skippedTicks;
    if (this.#ticksToRound <= 0) {
      this.#ticksToRound = roundTicks;
      for (const id of this.#schedule.nextRound()) this.#due.add(id);
    }
    const probe = [...this.#due];
    this.#due.clear();
    for (const id of probe) this.#outcomes.set(id, 'pending');
    return probe;
  }

  #reschedule(): void {
    const targets = new Set(this.#targets.keys());
    const answering = targets.intersection(this.#answered).difference(this.#silent);
    this.#schedule.update({ targets, answering, alarming: this.#alarming });
  }

  #judge(
    nodeId: string,
    target: Target,
    outcome: 'answered' | 'pending',
  ): PeerChange['kind'] | undefined {
    if (outcome === 'answered') {
      target.misses = 0;
      target.responses += 1;
      if (target.responses >= responsesToReturn && this.#silent.delete(nodeId)) return 'back';
      if (this.#answered.has(nodeId)) return undefined;
      this.#answered.add(nodeId);
      return 'firstAnswer';
    }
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

  /** A guard raises the alarm early, so that the others' probes overlap its own, and repeats it with each further miss. */
  #isNews(nodeId: string, { misses }: Target, kind: PeerChange['kind'] | undefined): boolean {
    const { guarded, watched } = this.#schedule;
    if (kind === 'back') return watched.has(nodeId);
    return guarded.has(nodeId) && misses >= missesToAlarm && kind === undefined;
  }

  #areSeveralLost(): boolean {
    const isMissed = (id: string): boolean => (this.#targets.get(id)?.misses ?? 0) >= missesToAlarm;
    return [...this.#schedule.guarded].filter(isMissed).length > 1;
  }
}
