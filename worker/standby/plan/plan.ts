// The node's state machine: from a row, a reading of the host and the daemon's memory to the next actions.
import { StandbyPhase } from '../../../proto/gen/objects.ts';
import type { Pair } from '../../../proto/gen/standby.ts';
import { planHome } from './home.ts';
import { wantsLink } from './memory.ts';
import {
  isLinked,
  type Action,
  type Member,
  type Plan,
  type Role,
  type Situation,
} from './situation.ts';
import { planStandby } from './standby.ts';
import { takeDown } from './steps.ts';

/** The node's roles, by the id of its own copy. */
export function rolesOf(pairs: readonly Pair[], nodeId: string): ReadonlyMap<string, Role> {
  const roles = new Map<string, Role>();
  for (const pair of pairs) {
    const { home } = pair;
    const row = home?.standby;
    if (home === undefined || row === undefined) continue;
    const isHome = home.nodeId === nodeId;
    if (!isHome && row.nodeId !== nodeId) continue;
    const peerNodeId = isHome ? row.nodeId : home.nodeId;
    roles.set(isHome ? row.homeCopyId : row.standbyCopyId, {
      ...pair,
      home,
      row,
      isHome,
      peerNodeId,
    });
  }
  return roles;
}

function memberOf(situation: Situation): Member | undefined {
  const { role, copy } = situation;
  return role && copy?.resource && { ...situation, role, copy, resource: copy.resource };
}

/** The copies that change roles together with this one; undefined unless all are up here, in the same role. */
export function groupOf(
  { role }: Situation,
  all: readonly Situation[],
): readonly Member[] | undefined {
  if (role === undefined) return undefined;
  const names = new Set([role.name, ...role.group]);
  const members = all
    .filter((each) => each.role?.isHome === role.isHome && names.has(each.role.name))
    .flatMap((each) => memberOf(each) ?? []);
  return members.length === names.size ? members : undefined;
}

/** @param all every copy of the node, from the same reading */
export function plan(situation: Situation, all: readonly Situation[]): Plan {
  const { role, copy, memory } = situation;
  const isHome = role?.isHome === true;
  if (copy?.mayWriteAlone === true && (!isHome || role.row.isInSync))
    return { actions: [{ kind: 'forbid-alone' }] };
  const { actions, wait } = planRole(situation, all);
  const more: Action[] = [];
  if (copy !== undefined && !isHome && memory.isWithdrawn !== true) more.push({ kind: 'withdraw' });
  if (role !== undefined && wantsLink(situation)) more.push({ kind: 'open-link' });
  const member = memberOf(situation);
  if (member?.copy.hasOldHandlers === true) more.push({ kind: 'reconfigure' });
  if (member?.copy.isUnflushed === true) more.push({ kind: 'flush' });
  if (member !== undefined && member.resource.disk !== 'Diskless') {
    if (wantsIds(member)) more.push({ kind: 'read-ids' });
    const goesDown =
      memory.running.control === 'down' || actions.some(({ kind }) => kind === 'down');
    if (member.copy.sizeBytes < member.role.row.sizeBytes && !goesDown)
      more.push({ kind: 'reserve' });
  }
  return { actions: [...actions, ...more], wait };
}

function planRole(situation: Situation, all: readonly Situation[]): Plan {
  const { role, copy } = situation;
  if (role === undefined) return { actions: takeDown(situation) };
  if (copy === undefined) return planMissing(role);
  const member = memberOf(situation);
  if (member === undefined) return { actions: [{ kind: 'up' }] };
  const group = groupOf(situation, all);
  if (!role.isHome) return planStandby(member, group);
  const next = planHome(member, group);
  if (!yields(member, all)) return next;
  return { actions: next.actions.filter(({ kind }) => kind !== 'behind'), wait: 'peer' };
}

/** A home that lacks one volume of a group leaves the others in sync, so that the standby can take all. */
function yields({ role, resource }: Member, all: readonly Situation[]): boolean {
  const group = all.filter((each) => each.role && role.group.includes(each.role.name));
  return (
    resource.disk === 'UpToDate' &&
    resource.peerDisk === 'DUnknown' &&
    group.every((each) => each.role?.row.isInSync) &&
    group.some(({ copy }) => copy?.resource?.disk !== 'UpToDate')
  );
}

function planMissing({ row, isHome, peer }: Role): Plan {
  if (row.isDoubted) return { actions: [], wait: 'copy-missing' };
  if (!isHome && row.isInSync) return { actions: [{ kind: 'rejoin' }], wait: 'copy-missing' };
  if (row.phase === StandbyPhase.standbyFilling) return { actions: [{ kind: 'create' }] };
  if (isHome) return { actions: [], wait: 'copy-missing' };
  // DRBD declares any copy current that meets an empty one, so the home must be current by itself.
  const isHomeCurrent = peer?.epoch === row.epoch && peer.disk === 'UpToDate' && !peer.isConnected;
  return isHomeCurrent ? { actions: [{ kind: 'create' }] } : { actions: [], wait: 'peer' };
}

function wantsIds({ role: { row, isHome }, resource, memory }: Member): boolean {
  if (memory.ids !== undefined || isLinked(resource) || resource.disk === 'Changing') return false;
  if (row.isDoubted) return true;
  if (resource.isPrimary) return false;
  return isHome ? resource.peerDisk === 'Outdated' : !row.isInSync || memory.owesRejoin === true;
}
