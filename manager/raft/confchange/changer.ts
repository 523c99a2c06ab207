import { invariant } from '../invariant.ts';
import { isMemberId, none, type MemberId } from '../member.ts';
import { isJoint } from '../quorum/joint.ts';
import type { Config } from '../tracker/config.ts';
import type { InflightLimits } from '../tracker/inflights.ts';
import { Progress } from '../tracker/progress.ts';
import type { ProgressMap } from '../tracker/tracker.ts';
import { jointEntry, leavesJoint, type ConfChange, type SingleChange } from './change.ts';

/** The configuration and replication progress to which a change is applied. */
export interface ChangeBase {
  readonly config: Config;
  readonly progress: ProgressMap;
  /** The log's last index, at which replication to new members starts. */
  readonly lastIndex: number;
  readonly limits: InflightLimits;
}

/**
 * The configuration that results from a change, or why the change is invalid. The input is never
 * modified.
 */
export type ChangeResult =
  | { readonly ok: true; readonly config: Config; readonly progress: ProgressMap }
  | { readonly ok: false; readonly reason: string };

/** A mutable copy of the configuration, used while a change is applied. */
interface Draft {
  readonly incoming: Set<MemberId>;
  readonly outgoing: Set<MemberId>;
  readonly learners: Set<MemberId>;
  readonly learnersNext: Set<MemberId>;
  readonly progress: Map<MemberId, Progress>;
  readonly base: ChangeBase;
}

/** Applies a configuration change as a simple change, or by entering or leaving joint consensus. */
export function applyConfChange(base: ChangeBase, change: ConfChange): ChangeResult {
  if (leavesJoint(change)) return leaveJointConfig(base);
  const joint = jointEntry(change);
  if (joint !== undefined) return enterJoint(base, change.changes, joint.autoLeave);
  return simpleChange(base, change.changes);
}

/**
 * Applies changes that alter at most one voter, so that old and new majorities always overlap
 * (thesis, §4.1).
 */
export function simpleChange(base: ChangeBase, changes: readonly SingleChange[]): ChangeResult {
  if (isJoint(base.config.voters)) {
    return refused("can't apply simple config change in joint config");
  }
  const draft = draftOf(base);
  const reason = applyAll(draft, changes);
  if (reason !== undefined) return refused(reason);
  if (differences(base.config.voters.incoming, draft.incoming) > 1) {
    return refused('more than one voter changed without entering joint config');
  }
  return finished(draft, base.config.autoLeave);
}

/**
 * Enters joint consensus: the current voters become the outgoing set, and the changes apply to the
 * incoming set (thesis, §4.3).
 */
export function enterJoint(
  base: ChangeBase,
  changes: readonly SingleChange[],
  autoLeave: boolean,
): ChangeResult {
  if (isJoint(base.config.voters)) return refused('config is already joint');
  if (base.config.voters.incoming.size === 0) {
    return refused("can't make a zero-voter config joint");
  }
  const draft = draftOf(base);
  for (const id of draft.incoming) draft.outgoing.add(id);
  const reason = applyAll(draft, changes);
  return reason === undefined ? finished(draft, autoLeave) : refused(reason);
}

/** Leaves joint consensus by dropping the outgoing set of voters. */
export function leaveJointConfig(base: ChangeBase): ChangeResult {
  if (!isJoint(base.config.voters)) return refused("can't leave a non-joint config");
  const draft = draftOf(base);
  for (const id of draft.learnersNext) {
    draft.learners.add(id);
    setLearner(draft, id, true);
  }
  draft.learnersNext.clear();
  for (const id of draft.outgoing) {
    if (!draft.incoming.has(id) && !draft.learners.has(id)) draft.progress.delete(id);
  }
  draft.outgoing.clear();
  return finished(draft, false);
}

function refused(reason: string): ChangeResult {
  return { ok: false, reason };
}

function draftOf(base: ChangeBase): Draft {
  const { voters, learners, learnersNext } = base.config;
  const draft = {
    incoming: new Set(voters.incoming),
    outgoing: new Set(voters.outgoing),
    learners: new Set(learners),
    learnersNext: new Set(learnersNext),
    progress: new Map(base.progress),
    base,
  };
  checkConsistent(draft, base.config.autoLeave);
  return draft;
}

function finished(draft: Draft, autoLeave: boolean): ChangeResult {
  checkConsistent(draft, autoLeave);
  const { incoming, outgoing, learners, learnersNext, progress } = draft;
  return {
    ok: true,
    config: { voters: { incoming, outgoing }, learners, learnersNext, autoLeave },
    progress,
  };
}

/** Applies changes to the draft. Returns why they are invalid, or undefined. */
function applyAll(draft: Draft, changes: readonly SingleChange[]): string | undefined {
  for (const { type, nodeId } of changes) {
    if (nodeId === none) continue;
    if (!isMemberId(nodeId)) return 'not an id of a member';
    if (type === 'ConfChangeAddNode') makeVoter(draft, nodeId);
    else if (type === 'ConfChangeAddLearnerNode') makeLearner(draft, nodeId);
    else if (type === 'ConfChangeRemoveNode') removeMember(draft, nodeId);
  }
  return draft.incoming.size === 0 ? 'removed all voters' : undefined;
}

function makeVoter(draft: Draft, id: MemberId): void {
  if (!draft.progress.has(id)) {
    addMember(draft, id, false);
    return;
  }
  setLearner(draft, id, false);
  draft.learners.delete(id);
  draft.learnersNext.delete(id);
  draft.incoming.add(id);
}

/**
 * Makes a member a learner. An outgoing voter must keep its vote during joint consensus, so it goes
 * into `learnersNext` instead.
 */
function makeLearner(draft: Draft, id: MemberId): void {
  const progress = draft.progress.get(id);
  if (progress === undefined) {
    addMember(draft, id, true);
    return;
  }
  if (progress.isLearner) return;
  removeMember(draft, id);
  draft.progress.set(id, progress);
  if (draft.outgoing.has(id)) {
    draft.learnersNext.add(id);
  } else {
    setLearner(draft, id, true);
    draft.learners.add(id);
  }
}

/** Removes a member. An outgoing voter keeps its progress until the joint configuration is left. */
function removeMember(draft: Draft, id: MemberId): void {
  draft.incoming.delete(id);
  draft.learners.delete(id);
  draft.learnersNext.delete(id);
  if (!draft.outgoing.has(id)) draft.progress.delete(id);
}

function addMember(draft: Draft, id: MemberId, isLearner: boolean): void {
  (isLearner ? draft.learners : draft.incoming).add(id);
  const progress = new Progress({
    match: 0,
    next: Math.max(draft.base.lastIndex, 1),
    isLearner,
    // Start as active, or check-quorum could depose the leader before the new member has responded.
    recentActive: true,
    limits: draft.base.limits,
  });
  draft.progress.set(id, progress);
}

function setLearner(draft: Draft, id: MemberId, isLearner: boolean): void {
  const progress = draft.progress.get(id)?.clone();
  if (progress === undefined) return;
  progress.isLearner = isLearner;
  draft.progress.set(id, progress);
}

function differences(before: ReadonlySet<MemberId>, after: ReadonlySet<MemberId>): number {
  return before.symmetricDifference(after).size;
}

function checkConsistent(draft: Draft, autoLeave: boolean): void {
  const { incoming, outgoing, learners, learnersNext, progress } = draft;
  for (const id of [...incoming, ...outgoing, ...learners, ...learnersNext]) {
    invariant(progress.has(id), 'each member has a progress');
  }
  for (const id of learnersNext) {
    invariant(outgoing.has(id), 'who becomes a learner is an outgoing voter');
    invariant(progress.get(id)?.isLearner === false, 'an outgoing voter is no learner yet');
  }
  for (const id of learners) {
    invariant(!incoming.has(id) && !outgoing.has(id), 'a learner is no voter');
    invariant(progress.get(id)?.isLearner === true, 'a learner is known as one');
  }
  if (outgoing.size > 0) return;
  invariant(learnersNext.size === 0, 'only a joint configuration has learners to be');
  invariant(!autoLeave, 'only a joint configuration can be left');
}
