// What the home of a pair does next.
import { StandbyPhase } from '../../../proto/gen/objects.ts';
import {
  hasLasted,
  isInUse,
  isLinked,
  isMirrored,
  type Action,
  type Member,
  type Plan,
} from './situation.ts';
import { connect, fence, hasOldLink, restart, stepDown } from './steps.ts';

/** DRBD's id of a copy that has never held data. */
const justCreated = 4n;

/** Time for the fence-peer handler to see the permit. Unlike `resume-io`, it records on disk that the peer is outdated. */
const handlerMs = 3_000;
/** Time for the managers to swap the roles, before a failed disk is tried again. */
const reattachMs = 30_000;

/** @param group the group's copies, or undefined unless all are up */
export function planHome(member: Member, group: readonly Member[] | undefined): Plan {
  const { resource, role, copy } = member;
  if (resource.disk === 'Changing') return { actions: [] };
  if (hasLostData(member)) return { actions: fence(member), wait: 'not-current' };
  if (group?.every(canHandOver) === true) {
    if (isInUse(member)) return { actions: stepDown(member) };
    return { actions: group.some(isInUse) ? [] : [{ kind: 'handed-over' }] };
  }
  if (resource.disk === 'Diskless' && !resource.isPrimary)
    return { actions: restart(member), wait: 'not-current' };
  // The copy must be durable before it vouches for its peer, or takes writes alone.
  if (member.copy.isUnflushed) return { actions: [] };
  if (role.row.isForced) return planForced(member);
  if (resource.disk === 'UpToDate' && member.memory.isUnproven === true)
    return { actions: restart(member), wait: 'peer' };
  if (role.row.isDoubted) return planDoubted(member);
  if (!resource.isPrimary) return planStart(member);
  return {
    actions: [...record(member), ...keepLink(member), ...serve(member)],
    wait: resource.isSuspended && !copy.mayWriteAlone ? 'managers' : undefined,
  };
}

/** True for a primary without a good disk that has lost the peer's too, if only for a moment. */
function hasLostData({ resource, copy }: Member): boolean {
  if (!resource.isPrimary || resource.disk === 'UpToDate') return false;
  return resource.peerDisk !== 'UpToDate' || copy.mount?.isReadOnly === true;
}

function canHandOver({ role: { row }, resource }: Member): boolean {
  const isAsked = row.isHandingOver && row.isInSync && !row.isDoubted;
  return isAsked && isLinked(resource) && resource.peerDisk === 'UpToDate';
}

/** Gets the permit. Only the home's own commit rules out that an earlier `in-sync` of its own still commits. */
function goAlone(member: Member): readonly Action[] {
  const { copy, memory } = member;
  if (!copy.mayWriteAlone) return [{ kind: memory.mayPermit === true ? 'permit-alone' : 'behind' }];
  return hasLasted(member, memory.heldAtMs, handlerMs) ? [{ kind: 'resume-io' }] : [];
}

/** Makes the row say what a primary sees. */
function record(member: Member): readonly Action[] {
  const { resource, copy, role } = member;
  const { row, peer } = role;
  if (resource.peerDisk !== 'UpToDate') return goAlone(member);
  // A dead link looks alive for seconds, so the standby must confirm it for this epoch.
  const isConfirmed = peer?.epoch === row.epoch && peer.isConnected && peer.disk === 'UpToDate';
  if (row.isInSync || !isLinked(resource) || !isConfirmed) return [];
  return [{ kind: copy.mayWriteAlone ? 'forbid-alone' : 'in-sync' }];
}

/** Connects only to the copy that the row names: a former one on that node must not be overwritten. */
function keepLink(member: Member): readonly Action[] {
  const { resource, role } = member;
  const { row, peer } = role;
  const awaitsOther = resource.connection === 'Connecting' && peer === undefined && !row.isInSync;
  if (hasOldLink(member) || awaitsOther) return [{ kind: 'disconnect' }];
  if (peer === undefined || peer.disk === '') return [];
  // A deposed home that has not stepped down would resume its writes on meeting a secondary.
  return resource.isPrimary || peer.epoch === row.epoch ? connect(member, false) : [];
}

/**
 * A restarted copy is only `Consistent`, and may have missed writes after a disk error whatever the row says.
 * The exception is one that was writing without a link: it comes up as `UpToDate` with an `Outdated` peer.
 */
function planStart(member: Member): Plan {
  const { resource, role, copy } = member;
  const primary: Action = { kind: 'primary', isForced: false };
  if (resource.isPeerPrimary) return { actions: [], wait: 'peer' };
  if (isMirrored(resource)) return { actions: [primary] };
  const wasAlone = resource.peerDisk === 'Outdated' && !isLinked(resource);
  if (resource.disk === 'UpToDate' && !(wasAlone && role.row.isInSync)) {
    if (wasAlone && awaitsIds(member)) return { actions: [], wait: 'peer' };
    // The peer claims later writes, and connecting would overwrite those that this copy took alone.
    if (wasAlone && compared(member) === 'older') return { actions: [], wait: 'split-brain' };
    if (!copy.mayWriteAlone) return { actions: goAlone(member), wait: 'managers' };
    return { actions: [...goAlone(member), primary] };
  }
  const isNew = role.row.phase === StandbyPhase.standbyFilling && !copy.isFormatted;
  const areBlank = resource.disk === 'Inconsistent' && resource.peerDisk === 'Inconsistent';
  if (isNew && areBlank && resource.connection === 'Connected')
    return { actions: [{ kind: 'skip-sync' }] };
  const mayBeCurrent = isNew || resource.disk === 'Consistent' || resource.disk === 'UpToDate';
  return { actions: keepLink(member), wait: mayBeCurrent ? 'peer' : 'not-current' };
}

/** The `rejoin` of a restarted standby makes the row say `behind` before that standby reports its ids. */
function awaitsIds({ memory, role: { peer } }: Member): boolean {
  return memory.ids === undefined || (peer?.disk === 'Consistent' && peer.generationIds === '');
}

function compared({ memory, role }: Member): ReturnType<typeof compareGenerations> {
  return compareGenerations(memory.ids?.value ?? '', role.peer?.generationIds ?? '');
}

function planForced(member: Member): Plan {
  const { resource, copy } = member;
  if (resource.connection !== 'StandAlone') return { actions: [{ kind: 'disconnect' }] };
  if (!copy.mayWriteAlone) return { actions: goAlone(member), wait: 'managers' };
  return {
    actions: [resource.isPrimary ? { kind: 'settled' } : { kind: 'primary', isForced: true }],
  };
}

/** DRBD compares the copies when they connect, and the newer one wins. Without a link, their reports do. */
function planDoubted(member: Member): Plan {
  const { resource, role } = member;
  const order = role.peer?.epoch === role.row.epoch ? compared(member) : 'unknown';
  if (order === 'older' && resource.isSuspended)
    return { actions: fence(member), wait: 'not-current' };
  const hasMet = isMirrored(resource) || resource.connection === 'SyncSource';
  const counts = resource.disk === 'UpToDate' && (hasMet || order === 'covers');
  const settle: Action[] = counts && !resource.isPeerPrimary ? [{ kind: 'settled' }] : [];
  return {
    actions: [...settle, ...keepLink(member), ...(resource.isPrimary ? serve(member) : [])],
    wait: order === 'diverged' ? 'split-brain' : 'peer',
  };
}

function serve(member: Member): readonly Action[] {
  const { resource, copy, memory } = member;
  const { row, home, peer } = member.role;
  if (resource.isSuspended) return [];
  const actions: Action[] = [];
  if (hasLasted(member, memory.disklessAtMs, reattachMs)) actions.push({ kind: 'up' });
  if (copy.mount === undefined) {
    const isNew = row.phase === StandbyPhase.standbyFilling && !copy.isFormatted;
    return [...actions, { kind: isNew ? 'format' : 'mount' }];
  }
  const isActive = row.phase === StandbyPhase.standbyActive && memory.running.files !== 'unmount';
  if (isActive && memory.exposedGeneration !== home.generation) actions.push({ kind: 'expose' });
  const isReserved = Math.min(copy.sizeBytes, peer?.sizeBytes ?? 0) >= row.sizeBytes;
  if (resource.deviceBytes < row.sizeBytes && isReserved && isMirrored(resource))
    actions.push({ kind: 'resize' });
  if ((memory.grownBytes ?? copy.mount.sizeBytes) < resource.deviceBytes)
    actions.push({ kind: 'grow' });
  return actions;
}

/** The current id, the bitmap's and two former ones. The lowest bit of each only records a role. */
function parse(text: string): readonly bigint[] {
  const match = /^[\da-f]{16}(?::[\da-f]{16}){3}/i.exec(text.trim());
  return match?.[0].split(':').map((id) => BigInt(`0x${id}`) & ~1n) ?? [];
}

/**
 * Compares two copies by their generation ids, as `drbdadm get-gi` prints them.
 * `covers` means that the own copy has every write of the peer's.
 */
function compareGenerations(
  own: string,
  peer: string,
): 'covers' | 'older' | 'diverged' | 'unknown' {
  const ours = parse(own);
  const theirs = parse(peer);
  const [current] = ours;
  const [peerCurrent] = theirs;
  if (current === undefined || peerCurrent === undefined) return 'unknown';
  if (peerCurrent === justCreated || ours.includes(peerCurrent)) return 'covers';
  return current === justCreated || theirs.includes(current) ? 'older' : 'diverged';
}
