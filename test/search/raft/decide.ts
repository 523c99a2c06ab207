import type { MemberId } from '../../../manager/raft/member.ts';
import type { JointVoters } from '../../../manager/raft/quorum/joint.ts';

/**
 * True if the members matching `isAmong` are a quorum in both halves of a joint configuration. It
 * does not use the library's code, which is what is being checked.
 */
export function decide(voters: JointVoters, isAmong: (id: MemberId) => boolean): boolean {
  return [voters.incoming, voters.outgoing].every((half) => {
    const count = [...half].filter((id) => isAmong(id)).length;
    return half.size === 0 || count * 2 > half.size;
  });
}
