// What the standby of a pair does next.
import { StandbyPhase } from '../../../proto/gen/objects.ts';
import { hasLasted, isInUse, isLinked, type Action, type Member, type Plan } from './situation.ts';
import { connect, fence, hasOldLink, restart } from './steps.ts';

/** The head start of a home that has only lost the link. If it wins, its tasks keep running. */
const headStartMs = 2_000;
/** The same while another link of the group still stands, which shows that the home's machine is alive. */
const longHeadStartMs = 15_000;

/** @param group the group's copies, or undefined unless all are up */
export function planStandby(member: Member, group: readonly Member[] | undefined): Plan {
  const { resource, memory, role } = member;
  if (isInUse(member)) return { actions: fence(member) };
  if (resource.disk === 'Changing') return { actions: [] };
  if (memory.owesRejoin === true) return { actions: [{ kind: 'rejoin' }], wait: 'managers' };
  // A resync would overwrite blocks of what may be the only undamaged copy.
  if (role.row.check?.isDifferent === true && resource.disk !== 'Diskless')
    return { actions: resource.connection === 'StandAlone' ? [] : [{ kind: 'disconnect' }] };
  if (resource.disk === 'Diskless') return { actions: restart(member) };
  if (member.copy.isUnflushed) return { actions: [] };
  if (group?.every(isPromotable) === true && isHomeLost(group))
    return { actions: takeOver(member, group), wait: 'managers' };
  if (hasOldLink(member))
    return { actions: [{ kind: role.row.isInSync ? 'rejoin' : 'disconnect' }] };
  if (isLinked(resource)) return { actions: [] };
  if (resource.connection !== 'StandAlone')
    return { actions: [], wait: role.isTakeoverBarred && role.row.isInSync ? 'barred' : 'peer' };
  if (group?.every(isPromotable) === true) return { actions: [], wait: 'peer' };
  // The row must say `behind` during a resync: if the link fails at its very end, this
  // copy is `UpToDate` while the home writes on, and DRBD calls no handler.
  if (memory.mayConnect !== true) return { actions: [{ kind: 'rejoin' }], wait: 'managers' };
  if (resource.disk === 'Consistent' && !hasHomeMovedOn(member))
    return { actions: [], wait: 'peer' };
  return { actions: connect(member, !role.row.isDoubted), wait: 'peer' };
}

/**
 * A restarted copy may have lost cached writes, yet it has the generation of a home that still holds
 * its writes. If that home's disk fails, the ids let it go on with this copy. So the home must first
 * have begun a new generation, or have stopped.
 */
function hasHomeMovedOn({ role: { row, peer } }: Member): boolean {
  if (peer?.epoch !== row.epoch) return false;
  return !peer.isConnected && !peer.holdsWrites && peer.disk !== 'Diskless';
}

function isPromotable(member: Member): boolean {
  const { row } = member.role;
  const isAllowed = row.phase === StandbyPhase.standbyActive && row.isInSync && !row.isDoubted;
  const isCurrent = member.resource.disk === 'UpToDate' && member.memory.owesRejoin !== true;
  return (
    isAllowed && isCurrent && !member.copy.isUnflushed && !isInUse(member) && !isBarred(member)
  );
}

/** A trusted standby that has begun to take over continues, because it would otherwise count as behind. */
function isBarred({ role, memory, resource }: Member): boolean {
  const hasBegun = memory.isPrepared === true || resource.connection === 'StandAlone';
  return role.isTakeoverBarred && !(hasBegun && role.row.check?.isTrusted === true);
}

function isHomeLost(group: readonly Member[]): boolean {
  return (
    group.every((each) => hasLasted(each, each.memory.unlinkedAtMs, headStartMs)) ||
    group.some(
      (each) =>
        each.role.isHomeAbandoned ||
        each.memory.isPrepared === true ||
        hasLasted(each, each.memory.unlinkedAtMs, longHeadStartMs),
    )
  );
}

function takeOver({ resource, memory }: Member, group: readonly Member[]): readonly Action[] {
  if (group.every((each) => each.resource.connection === 'StandAlone'))
    return [{ kind: 'promote' }];
  // Without a quorum the link must stay open, because only its return releases the home's writes.
  if (memory.isPrepared !== true) return [{ kind: 'prepare' }];
  return resource.connection === 'StandAlone' ? [] : [{ kind: 'disconnect' }];
}
