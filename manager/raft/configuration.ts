import { applyConfChange } from './confchange/changer.ts';
import {
  decodeConfChange,
  encodeConfChange,
  leaveJoint,
  type ConfChange,
} from './confchange/change.ts';
import type { RaftCore } from './core.ts';
import { describeConfChange, describeConfig, hexId } from './describe.ts';
import { noData, type ProposedEntry } from './entry.ts';
import { none } from './member.ts';
import { isJoint, isVoter } from './quorum/joint.ts';
import { releaseReads } from './reads.ts';
import { broadcastAppend, maybeSendAppend } from './replication.ts';
import type { ConfState } from './snapshot.ts';
import { confStateOf, type Config } from './tracker/config.ts';
import type { ProgressMap } from './tracker/tracker.ts';

/**
 * Applies a committed configuration change. An invalid one is a no-op on every member alike,
 * because the log must stay applicable whatever was proposed.
 */
export function makeConfChange(core: RaftCore, change: ConfChange): ConfState {
  const { config, progress } = core.tracker;
  const result = applyConfChange(
    { config, progress, lastIndex: core.log.lastIndex(), limits: inflightLimits(core) },
    change,
  );
  if (result.ok) return switchConfig(core, result.config, result.progress);
  core.options.trace.warn(
    () =>
      `${hexId(core.id)} ignored applied conf change ${describeConfChange(change)} ` +
      `at config ${describeConfig(config)}: ${result.reason}`,
  );
  return confStateOf(config);
}

export function inflightLimits(core: RaftCore): {
  readonly messagesMax: number;
  readonly bytesMax: number;
} {
  return {
    messagesMax: core.options.inflightMessagesMax,
    bytesMax: core.options.inflightBytesMax,
  };
}

/** Switches to a new configuration and, on the leader, acts on the changed quorum. */
export function switchConfig(core: RaftCore, config: Config, progress: ProgressMap): ConfState {
  core.tracker.use(config, progress);
  core.options.trace.info(
    () => `${hexId(core.id)} switched to configuration ${describeConfig(config)}`,
  );
  const confState = confStateOf(config);
  if (core.role !== 'StateLeader') return confState;
  const own = progress.get(core.id);
  if (own === undefined || own.isLearner) {
    // A removed leader leads until the change commits, without counting itself (thesis, §4.2.2).
    if (core.options.stepDownOnRemoval) core.becomeFollower(core.term, none);
    return confState;
  }
  if (confState.voters.length === 0) return confState;
  if (core.maybeCommit()) {
    // The new quorum may be smaller and so may already have committed more entries.
    broadcastAppend(core);
  } else {
    // Probe new members now instead of at the next heartbeat.
    for (const id of core.tracker.ids) {
      if (id !== core.id) maybeSendAppend(core, id, { evenIfEmpty: false });
    }
  }
  // Pending reads may be waiting for a member that is no longer a voter.
  releaseReads(core);
  if (core.transferee !== none && !isVoter(config.voters, core.transferee)) core.transferee = none;
  return confState;
}

/**
 * Screens a leader's proposals for configuration changes. One that is not allowed now is replaced
 * by an empty entry, from which the proposer can see that it was rejected.
 */
export function admitProposals(
  core: RaftCore,
  proposed: readonly ProposedEntry[],
): readonly ProposedEntry[] {
  if (proposed.every(({ type }) => type === 'EntryNormal')) return proposed;
  return proposed.map((one, position) => {
    if (one.type === 'EntryNormal') return one;
    const change = decodeConfChange(one);
    const reason = change === undefined ? 'not a conf change' : reasonAgainst(core, change);
    if (
      change === undefined ||
      (reason !== undefined && !core.options.disableConfChangeValidation)
    ) {
      core.options.trace.info(
        () =>
          `${hexId(core.id)} ignoring conf change ` +
          `${change === undefined ? 'of unknown form' : describeConfChange(change)} ` +
          `at config ${describeConfig(core.tracker.config)}: ${reason ?? ''}`,
      );
      return { type: 'EntryNormal', data: noData };
    }
    core.pendingConfIndex = core.log.lastIndex() + 1 + position;
    return one;
  });
}

function reasonAgainst(core: RaftCore, change: ConfChange): string | undefined {
  if (core.pendingConfIndex > core.log.applied) {
    return (
      `possible unapplied conf change at index ${core.pendingConfIndex} ` +
      `(applied to ${core.log.applied})`
    );
  }
  const inJoint = isJoint(core.tracker.config.voters);
  const isEmpty = change.changes.length === 0;
  if (inJoint && !isEmpty) return 'must transition out of joint config first';
  if (!inJoint && isEmpty) return 'not in joint state; refusing empty conf change';
  return undefined;
}

export function leaveJointProposal(): ProposedEntry {
  return encodeConfChange('EntryConfChangeV2', leaveJoint);
}
