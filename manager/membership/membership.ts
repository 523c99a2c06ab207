import type { Clock } from '../../common/ports/clock.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import type { Log } from '../../common/ports/log.ts';
import type { SetId } from '../../common/pure/ids.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import type { FromConsensus, PeerProgress, ToConsensus } from '../consensus/port.ts';
import type { ProposerPort } from '../proposer/port.ts';
import type { ChangeType, ConfChange } from '../raft/confchange/change.ts';
import { emptyConfState, type ConfState } from '../raft/snapshot.ts';
import type { Draft } from '../store/decider.ts';
import type { StoreView } from '../store/view.ts';
import { planLevel } from './plan-level.ts';
import { canGo, planMembers, type MemberStep } from './plan-members.ts';
import { newRaftId } from './raft-ids.ts';
import { planRole } from './roles.ts';

/** Delay before retrying a role or membership change that failed. */
const retryMs = 500;

const changeTypes: Readonly<Record<'add' | 'promote' | 'remove', ChangeType>> = {
  add: 'ConfChangeAddLearnerNode',
  promote: 'ConfChangeAddNode',
  remove: 'ConfChangeRemoveNode',
};

export interface MembershipParts {
  readonly raftId: number;
  /** The highest cluster level that this version supports. */
  readonly newestLevel: number;
  readonly proposer: ProposerPort;
  readonly changeMembers: (
    term: number,
    change: ConfChange,
    signal: AbortSignal,
  ) => Promise<'committed' | 'dropped' | 'noRoom' | 'unknown'>;
  readonly post: (message: ToConsensus) => void;
  readonly clock: Clock;
  readonly log: Log;
  readonly entropy: Entropy;
  readonly newSetId: () => SetId;
}

/**
 * The leader's controller that reconciles Raft membership with node roles. A manager node becomes a
 * voter once it has caught up, and any other member is removed. It also raises the cluster level
 * once all managers support the next one.
 *
 * It is level-triggered: a new leader resumes unfinished changes from the store and the Raft
 * configuration.
 */
export class Membership {
  readonly #parts: MembershipParts;
  readonly #changed = new Wakeup();
  #confState: ConfState = emptyConfState;
  #peers: readonly PeerProgress[] = [];
  #lastIndex = 0;

  constructor(parts: MembershipParts) {
    this.#parts = parts;
  }

  /** Handles a membership or replication-progress report from the consensus thread. */
  hear(message: Extract<FromConsensus, { kind: 'members' | 'progress' }>): void {
    if (message.kind === 'members') this.#confState = message.confState;
    else {
      this.#peers = message.peers;
      this.#lastIndex = message.lastIndex;
    }
    this.#changed.notify();
  }

  /** Triggers a reconcile pass because nodes may have changed. */
  look(): void {
    this.#changed.notify();
  }

  /** The Raft ids of the voting members. */
  get voters(): readonly number[] {
    return this.#confState.voters;
  }

  /** True if the Raft group has a member other than this one. */
  get hasOthers(): boolean {
    const { voters, learners } = this.#confState;
    return [...voters, ...learners].some((id) => id !== this.#parts.raftId);
  }

  /**
   * True if the active voters still form a quorum after `raftId` is removed. Uses replication
   * progress, so call it on the leader.
   */
  canGo(raftId: number): boolean {
    const confState = this.#confState;
    const peers = this.#peers;
    const self = this.#parts.raftId;
    return !confState.voters.includes(raftId) || canGo({ confState, peers, self }, raftId);
  }

  /** Like `canGo`, for a follower: `isAnswering` says which voters are reachable. */
  canGoBy(isAnswering: (raftId: number) => boolean, raftId: number): boolean {
    const confState = this.#confState;
    const self = this.#parts.raftId;
    const answering = confState.voters.filter((id) => isAnswering(id));
    const peers = answering.map((id) => ({ id, matchIndex: 0, isActive: true }));
    return !confState.voters.includes(raftId) || canGo({ confState, peers, self }, raftId);
  }

  /** Reconciles membership as the leader of `term` until `signal` aborts. */
  async lead(term: number, signal: AbortSignal): Promise<void> {
    this.#peers = [];
    while (!signal.aborted) {
      if (await this.#step(term, signal)) await this.#changed.wait(signal);
      else await this.#parts.clock.sleep(retryMs, signal).catch(() => undefined);
    }
  }

  /** Runs one reconcile pass. Returns false if a needed change did not succeed. */
  async #step(term: number, signal: AbortSignal): Promise<boolean> {
    const { view } = this.#parts.proposer;
    const change =
      planRole(view, this.#confState, newRaftId(this.#parts.entropy)) ??
      planLevel(view, this.#parts.newestLevel);
    if (change !== undefined && !(await this.#write(term, change, signal))) return false;
    const step = planMembers({
      wanted: wantedMembers(this.#parts.proposer.view),
      confState: this.#confState,
      peers: this.#peers,
      lastIndex: this.#lastIndex,
      self: this.#parts.raftId,
    });
    return step === undefined || (await this.#change(term, step, signal));
  }

  async #write(term: number, change: Draft, signal: AbortSignal): Promise<boolean> {
    const { proposer, newSetId } = this.#parts;
    const id = newSetId();
    const actor = { kind: 'controller', name: 'membership' } as const;
    const { reason, reads, claims, ops } = change;
    const outcome = await proposer.submit(
      { reason, reads, claims, ops, id, term, actor, traceId: id },
      signal,
    );
    return outcome.kind === 'done';
  }

  async #change(term: number, step: MemberStep, signal: AbortSignal): Promise<boolean> {
    const { log, post, changeMembers } = this.#parts;
    if (step.kind === 'transfer') {
      log.at('info', 'this manager is being demoted; transferring leadership');
      post({ kind: 'transfer', to: 0 });
      return false;
    }
    const { kind, raftId } = step;
    const changes = [{ type: changeTypes[kind], nodeId: raftId }];
    const change = { transition: 'ConfChangeTransitionAuto', changes } as const;
    const outcome = await changeMembers(term, change, signal);
    log.at('info', 'proposed a Raft membership change', { kind, raftId, outcome });
    return outcome === 'committed';
  }
}

/** Raft ids of the nodes that are managers and are not being demoted. */
function wantedMembers(view: StoreView): ReadonlySet<number> {
  const managers = view
    .nodes()
    .filter(({ spec, lifecycle }) => spec.role === NodeRole.manager && lifecycle.raftId !== 0);
  return new Set(managers.map(({ lifecycle }) => lifecycle.raftId));
}
