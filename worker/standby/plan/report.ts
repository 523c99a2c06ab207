import { limits } from '../../../common/pure/limits.ts';
import { newPairReport, StandbyPhase, type PairReport } from '../../../proto/gen/objects.ts';
import { isInUse, isLinked, type Plan, type Situation } from './situation.ts';

/** DRBD has dropped this many connections in a row, as it does when the copies' histories do not fit. */
const droppedConnections = 6;

/** Every change of a report is stored, so percentages move in steps. */
function coarse(percent: number): number {
  return Math.floor(percent / 5) * 5;
}

/** What the managers and the peer learn of a copy. */
export function reportOf(situation: Situation, plan: Plan): PairReport {
  const { copyId, role, copy, memory } = situation;
  const { resource, mount } = copy ?? {};
  // The home confirms `in-sync` by this report, so a resync lasts until its flush.
  const isUnflushed = copy?.isUnflushed === true;
  const isResyncing = isLinked(resource) && (resource?.connection !== 'Connected' || isUnflushed);
  const isDeposed = role?.isHome === false && isInUse(situation);
  const isExposed =
    role?.row.phase !== StandbyPhase.standbyActive ||
    memory.exposedGeneration === role.home.generation;
  const isServing = mount !== undefined && !isDeposed && isExposed;
  const connects = memory.attempts.connect;
  const isRefused =
    connects?.error === '' &&
    connects.count >= droppedConnections &&
    plan.actions.some(({ kind }) => kind === 'connect') &&
    role?.peer?.epoch === role?.row.epoch;
  return newPairReport({
    name: role?.name ?? copy?.name ?? '',
    copyId,
    epoch: isDeposed ? 0 : (role?.row.epoch ?? 0),
    isConnected: isLinked(resource),
    disk: isUnflushed ? 'Inconsistent' : (resource?.disk ?? ''),
    isServing,
    holdsWrites: resource?.isSuspended === true,
    isReadOnly: mount?.isReadOnly === true,
    isResyncing,
    resyncPercent: isResyncing ? coarse(isUnflushed ? 99 : (resource?.resyncPercent ?? 0)) : 0,
    sizeBytes: isServing ? (memory.grownBytes ?? mount.sizeBytes) : (copy?.sizeBytes ?? 0),
    usedPercent: coarse(mount?.usedPercent ?? 0),
    wait: isRefused ? 'split-brain' : (plan.wait ?? ''),
    error: errorOf(situation, plan).slice(0, limits.taskTextLength).toWellFormed(),
    generationIds: memory.ids?.value ?? '',
  });
}

/** A failure matters for as long as its action is needed. */
function errorOf({ memory, copy }: Situation, { actions }: Plan): string {
  if (copy?.mount?.isReadOnly === true) return 'the file system has become read-only';
  const errors = actions.map(({ kind }) => memory.attempts[kind]?.error ?? '');
  return errors.find((error) => error !== '') ?? '';
}
