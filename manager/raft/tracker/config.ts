import { sortedIds, type MemberId } from '../member.ts';
import type { JointVoters } from '../quorum/joint.ts';
import type { ConfState } from '../snapshot.ts';

/**
 * A Raft configuration: the group's voters and learners. It is immutable; a change creates a new
 * one.
 */
export interface Config {
  readonly voters: JointVoters;
  /** Members that receive the log but do not vote or count towards a quorum. */
  readonly learners: ReadonlySet<MemberId>;
  /** Outgoing voters that become learners when the joint configuration is left. */
  readonly learnersNext: ReadonlySet<MemberId>;
  readonly autoLeave: boolean;
}

export const emptyConfig: Config = {
  voters: { incoming: new Set(), outgoing: new Set() },
  learners: new Set(),
  learnersNext: new Set(),
  autoLeave: false,
};

export function confStateOf(config: Config): ConfState {
  return {
    voters: sortedIds(config.voters.incoming),
    learners: sortedIds(config.learners),
    votersOutgoing: sortedIds(config.voters.outgoing),
    learnersNext: sortedIds(config.learnersNext),
    autoLeave: config.autoLeave,
  };
}
