// Sequences that both roles use.
import { isDue, isInUse, type Action, type Member, type Situation } from './situation.ts';

/** Ends the use of a copy that holds no writes: its users die, and it becomes a secondary. */
export function stepDown({ copy, memory }: Situation): readonly Action[] {
  const withdraw: Action[] = memory.isWithdrawn === true ? [] : [{ kind: 'withdraw' }];
  if (memory.areUsersKilled !== true) return [...withdraw, { kind: 'kill-users' }];
  return [...withdraw, { kind: copy?.mount === undefined ? 'secondary' : 'unmount' }];
}

/** Ends the use of a copy that no longer counts. Held writes may succeed when released, so their writers die first. */
export function fence(situation: Situation): readonly Action[] {
  const { copy, memory } = situation;
  const resource = copy?.resource;
  if (resource !== undefined && resource.connection !== 'StandAlone')
    return [{ kind: 'disconnect' }];
  if (resource?.isSuspended !== true || memory.areUsersKilled !== true) return stepDown(situation);
  return [{ kind: resource.disk === 'Diskless' ? 'resume-io' : 'detach' }];
}

export function takeDown(situation: Situation): readonly Action[] {
  const resource = situation.copy?.resource;
  if (isInUse(situation)) return fence(situation);
  if (resource === undefined || situation.memory.running.files !== undefined) return [];
  // `down` alone would disconnect politely, which marks a copy as outdated without the managers.
  return [{ kind: resource.connection === 'StandAlone' ? 'down' : 'disconnect' }];
}

/**
 * Takes a copy down as soon as it may come up again. Meanwhile it stays unconnected,
 * because DRBD declares any copy current that meets a peer without a disk.
 */
export function restart(member: Member): readonly Action[] {
  const isIdle = !isInUse(member) && member.resource.connection === 'StandAlone';
  return isIdle && !isDue(member, 'up') ? [{ kind: 'up' }] : takeDown(member);
}

export function connect({ resource, memory }: Member, discardsData: boolean): readonly Action[] {
  if (resource.connection !== 'StandAlone' || memory.link === undefined) return [];
  return [{ kind: 'connect', link: memory.link.value, discardsData }];
}

/** True when DRBD uses other addresses than those of the pair's tunnel. */
export function hasOldLink({ resource: { connection, link }, memory }: Member): boolean {
  const wanted = memory.link?.value;
  if (connection === 'StandAlone' || link === undefined || wanted === undefined) return false;
  return link.address !== wanted.address || link.peerAddress !== wanted.peerAddress;
}
