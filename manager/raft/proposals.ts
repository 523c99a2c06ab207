import { admitProposals, leaveJointProposal } from './configuration.ts';
import type { RaftCore } from './core.ts';
import { describeConfig, hexId } from './describe.ts';
import type { ProposedEntry } from './entry.ts';
import { none } from './member.ts';
import { refusals, type Outcome } from './outcome.ts';
import { broadcastAppend } from './replication.ts';

/**
 * Appends and replicates a proposal on the leader. If it is rejected, none of its entries is ever
 * in the log.
 */
export function proposeAsLeader(core: RaftCore, proposed: readonly ProposedEntry[]): Outcome {
  if (proposed.length === 0) return refusals.malformed;
  const isRemoved = !core.tracker.progress.has(core.id);
  if (isRemoved) return refusals.proposalDropped;
  if (core.transferee !== none) {
    core.options.trace.debug(
      () =>
        `${hexId(core.id)} [term ${core.term}] transfer leadership to ${hexId(core.transferee)} ` +
        'is in progress; dropping proposal',
    );
    return refusals.proposalDropped;
  }
  const { pendingConfIndex } = core;
  if (!core.appendEntries(admitProposals(core, proposed))) {
    // The proposal was dropped, so no configuration change in it is pending.
    core.pendingConfIndex = pendingConfIndex;
    return refusals.proposalDropped;
  }
  broadcastAppend(core);
  return undefined;
}

/**
 * Records that the state machine has applied up to `index`, and frees `bytes` of the apply limit.
 */
export function entriesApplied(core: RaftCore, index: number, bytes: number): void {
  const applied = Math.max(index, core.log.applied);
  core.log.appliedTo(applied, bytes);
  const mustLeave = core.tracker.config.autoLeave && applied >= core.pendingConfIndex;
  if (!mustLeave || core.role !== 'StateLeader') return;
  // The joint configuration is committed, so propose leaving it (thesis, §4.3). If that is dropped,
  // the next applied entry retries.
  const outcome = proposeAsLeader(core, [leaveJointProposal()]);
  const config = describeConfig(core.tracker.config);
  if (outcome === undefined) {
    core.options.trace.info(
      () => `initiating automatic transition out of joint configuration ${config}`,
    );
  } else {
    core.options.trace.debug(
      () => `not initiating automatic transition out of joint configuration ${config}: ${outcome}`,
    );
  }
}
