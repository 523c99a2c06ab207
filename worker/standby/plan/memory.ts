// How readings of the host and the results of actions change what the daemon remembers of a copy.
import { backoffMs, type Backoff } from '../../../common/pure/backoff.ts';
import type { PairLink } from '../../../proto/ports/standby-host.ts';
import {
  isInUse,
  isLinked,
  isMirrored,
  laneOf,
  type ActionKind,
  type Attempts,
  type Memory,
  type Situation,
} from './situation.ts';

export const noMemory: Memory = { running: {}, attempts: {} };

export interface Outcome {
  readonly isDone: boolean;
  /** For users. A request that merely lost a race has none. */
  readonly error?: string;
  readonly link?: PairLink;
  readonly ids?: string;
}

const urgent: Backoff = { firstMs: 250, maxMs: 1_000 };
const patient: Backoff = { firstMs: 1_000, maxMs: 60_000 };
const ordinary: Backoff = { firstMs: 250, maxMs: 10_000 };
const backoffs: Readonly<Partial<Record<ActionKind, Backoff>>> = {
  behind: urgent,
  prepare: urgent,
  promote: urgent,
  up: patient,
  create: patient,
  reserve: patient,
};

/** How often a copy without a link asks for its peer's address, which may have changed. */
const linkRefreshMs = 10_000;

function linkKey({ role }: Situation): string {
  return role?.peerNodeId ?? '';
}

function idsKey({ role, copy }: Situation): string {
  const resource = copy?.resource;
  return [role?.row.epoch, resource?.disk, resource?.isPrimary, isLinked(resource)].join();
}

/** New users may start, as after a cancelled hand-over whose `kill-users` ended last. */
function isExposed({ exposedGeneration, running }: Memory): boolean {
  return exposedGeneration !== undefined && running.engine === undefined;
}

/** The memory after a reading. */
export function observed(situation: Situation): Memory {
  const { role, copy, memory, nowMs } = situation;
  const resource = copy?.resource;
  const since = (holds: boolean, atMs: number | undefined): number | undefined =>
    holds ? (atMs ?? nowMs) : undefined;
  const isInSync = role?.row.isInSync === true;
  const isStandby = role?.isHome === false;
  const isOld = resource?.disk !== 'UpToDate' && resource?.disk !== 'Changing';
  const hasMet = isLinked(resource) && resource?.peerDisk !== 'Diskless';
  const isProven = hasMet || resource?.isPrimary === true || resource?.peerDisk === 'Outdated';
  const isMounted = copy?.mount !== undefined;
  return {
    ...memory,
    attempts: isMirrored(resource)
      ? { ...memory.attempts, up: undefined, connect: undefined }
      : memory.attempts,
    mayPermit:
      memory.mayPermit === true && role?.isHome === true && !isInSync && !role.row.isDoubted,
    mayConnect: memory.mayConnect === true && isStandby && !isInSync && !isLinked(resource),
    isPrepared: memory.isPrepared === true && isStandby && isInSync,
    owesRejoin:
      isStandby &&
      isInSync &&
      (memory.owesRejoin === true || isOld || resource.peerDisk === 'Outdated'),
    isUnproven: !isProven && (memory.isUnproven === true || isOld),
    areUsersKilled: memory.areUsersKilled === true && isInUse(situation) && !isExposed(memory),
    exposedGeneration: isMounted ? memory.exposedGeneration : undefined,
    grownBytes: isMounted ? memory.grownBytes : undefined,
    unlinkedAtMs: since(!isLinked(resource), memory.unlinkedAtMs),
    disklessAtMs: since(resource?.disk === 'Diskless', memory.disklessAtMs),
    heldAtMs: since(
      resource?.isSuspended === true && copy?.mayWriteAlone === true,
      memory.heldAtMs,
    ),
    link: memory.link?.key === linkKey(situation) ? memory.link : undefined,
    ids: memory.ids?.key === idsKey(situation) ? memory.ids : undefined,
  };
}

export function wantsLink(situation: Situation): boolean {
  const { memory, copy, nowMs } = situation;
  if (memory.link === undefined) return true;
  const askedAtMs = memory.attempts['open-link']?.notBeforeMs ?? 0;
  return !isLinked(copy?.resource) && nowMs - askedAtMs >= linkRefreshMs;
}

/** The memory once an action has begun. From then on it may take effect, whatever its outcome. */
export function started(memory: Memory, kind: ActionKind): Memory {
  const next = { ...memory, running: { ...memory.running, [laneOf(kind)]: kind } };
  if (kind === 'in-sync') return { ...next, mayPermit: false };
  if (kind === 'withdraw') return { ...next, exposedGeneration: undefined };
  if (kind === 'expose') return { ...next, isWithdrawn: false, areUsersKilled: false };
  return next;
}

/** The memory once the action that began in `before` has ended. */
export function finished(
  memory: Memory,
  { kind, before, outcome }: { kind: ActionKind; before: Situation; outcome: Outcome },
  nowMs: number,
): Memory {
  // DRBD may undo an attach or a connect a moment later, so those count until the copies are equal.
  const counts = !outcome.isDone || kind === 'up' || kind === 'connect';
  const earlier = counts ? (memory.attempts[kind]?.count ?? 0) : 0;
  const attempts: Attempts = {
    count: earlier + Number(counts),
    notBeforeMs: nowMs + backoffMs(backoffs[kind] ?? ordinary, earlier),
    error: outcome.error ?? '',
  };
  const hasUsers = !outcome.isDone && (kind === 'unmount' || kind === 'secondary');
  return {
    ...memory,
    running: { ...memory.running, [laneOf(kind)]: undefined },
    attempts: { ...memory.attempts, [kind]: attempts },
    ...(outcome.isDone ? learned(kind, before, outcome) : {}),
    ...(hasUsers ? { areUsersKilled: false } : {}),
  };
}

function learned(kind: ActionKind, before: Situation, { link, ids }: Outcome): Partial<Memory> {
  if (link !== undefined) return { link: { key: linkKey(before), value: link } };
  if (ids !== undefined) return { ids: { key: idsKey(before), value: ids } };
  const facts: Partial<Record<ActionKind, Partial<Memory>>> = {
    behind: { mayPermit: true },
    promote: { mayPermit: true },
    rejoin: { mayConnect: true },
    prepare: { isPrepared: true },
    'kill-users': { areUsersKilled: true },
    withdraw: { isWithdrawn: true },
    expose: { exposedGeneration: before.role?.home.generation, areUsersKilled: false },
    grow: { grownBytes: before.copy?.resource?.deviceBytes },
  };
  return facts[kind] ?? {};
}
