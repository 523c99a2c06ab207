// The input and the output of the node's state machine. Everything in this folder is free of I/O.
import type { VolumeHome, VolumeStandby } from '../../../proto/gen/objects.ts';
import type { Pair } from '../../../proto/gen/standby.ts';
import type {
  CopyStep,
  LocalCopy,
  PairLink,
  ResourceState,
  StandbyWait,
} from '../../../proto/ports/standby-host.ts';

/** A request to the managers. See `PairChange`. */
export type RequestKind =
  | 'behind'
  | 'in-sync'
  | 'promote'
  | 'handed-over'
  | 'rejoin'
  | 'prepare'
  | 'settled';

export type Action =
  | CopyStep
  | { readonly kind: RequestKind }
  | { readonly kind: 'open-link' }
  | { readonly kind: 'read-ids' }
  | { readonly kind: 'expose' }
  | { readonly kind: 'withdraw' };

export type ActionKind = Action['kind'];

/**
 * A copy runs one action at a time in each lane. Actions in `files` may hang while DRBD holds writes,
 * those in `engine` while the engine does, and those in `disk` while the disk does.
 * Those in `control` release or fence the writes.
 */
export type Lane = 'control' | 'files' | 'engine' | 'disk' | 'lookup';

const lanes: Readonly<Partial<Record<ActionKind, Lane>>> = {
  primary: 'files',
  secondary: 'files',
  format: 'files',
  mount: 'files',
  unmount: 'files',
  reserve: 'files',
  resize: 'files',
  grow: 'files',
  flush: 'disk',
  expose: 'engine',
  withdraw: 'engine',
  'open-link': 'lookup',
  'read-ids': 'lookup',
};

export function laneOf(kind: ActionKind): Lane {
  return lanes[kind] ?? 'control';
}

/** True for a request that names all volumes of a group. */
export function isOfGroup(kind: ActionKind): boolean {
  return kind === 'prepare' || kind === 'promote' || kind === 'handed-over';
}

export interface Attempts {
  readonly count: number;
  readonly notBeforeMs: number;
  /** Of the latest attempt, or empty. */
  readonly error: string;
}

/** What the daemon remembers of a copy. A restart forgets it, which only repeats steps. */
export interface Memory {
  readonly running: Readonly<Partial<Record<Lane, ActionKind | undefined>>>;
  readonly attempts: Readonly<Partial<Record<ActionKind, Attempts | undefined>>>;
  /** This daemon has committed `behind` as the home, and has not asked for `in-sync` since. */
  readonly mayPermit?: boolean;
  /** This daemon has committed `rejoin`, and has not been connected since. */
  readonly mayConnect?: boolean;
  /** This daemon has committed `prepare`, and goes on until the row says `behind`. */
  readonly isPrepared?: boolean;
  /** The standby's copy was seen not to be current, which the row does not say yet. */
  readonly owesRejoin?: boolean;
  /** The copy was seen not to be current, and has not met a peer with a disk since. */
  readonly isUnproven?: boolean;
  readonly areUsersKilled?: boolean;
  readonly isWithdrawn?: boolean;
  readonly exposedGeneration?: number | undefined;
  readonly grownBytes?: number | undefined;
  /** Since when the copy is without its link, without its disk, and holds writes despite a permit. */
  readonly unlinkedAtMs?: number | undefined;
  readonly disklessAtMs?: number | undefined;
  readonly heldAtMs?: number | undefined;
  /** Results of lookups. Each counts while its `key` describes the situation. */
  readonly link?: { readonly key: string; readonly value: PairLink } | undefined;
  readonly ids?: { readonly key: string; readonly value: string } | undefined;
}

/** A pair, from the side of one of its nodes. */
export interface Role extends Pick<
  Pair,
  'name' | 'group' | 'isHomeAbandoned' | 'isTakeoverBarred' | 'peer'
> {
  readonly home: VolumeHome;
  readonly row: VolumeStandby;
  readonly isHome: boolean;
  readonly peerNodeId: string;
}

/** One copy. The host was read after the row, and after the end of every action that is not `running`. */
export interface Situation {
  readonly copyId: string;
  /** Undefined for a copy that no pair names. */
  readonly role: Role | undefined;
  readonly copy: LocalCopy | undefined;
  readonly memory: Memory;
  readonly nowMs: number;
}

/** A pair's copy whose resource is up. */
export interface Member extends Situation {
  readonly role: Role;
  readonly copy: LocalCopy;
  readonly resource: ResourceState;
}

export interface Plan {
  /** Each is safe by itself. In each lane, the first that is due starts. */
  readonly actions: readonly Action[];
  readonly wait?: StandbyWait | undefined;
}

export function isLinked(resource: ResourceState | undefined): boolean {
  const connection = resource?.connection;
  return connection === 'Connected' || connection === 'SyncSource' || connection === 'SyncTarget';
}

export function isMirrored(resource: ResourceState | undefined): boolean {
  return (
    resource?.connection === 'Connected' &&
    resource.disk === 'UpToDate' &&
    resource.peerDisk === 'UpToDate'
  );
}

/** True while the copy may have writers, or may get some from a step that still runs. */
export function isInUse({ copy, memory }: Situation): boolean {
  const step = memory.running.files;
  return (
    copy?.mount !== undefined ||
    copy?.resource?.isPrimary === true ||
    copy?.resource?.isSuspended === true ||
    (step !== undefined && step !== 'reserve')
  );
}

export function isDue({ memory, nowMs }: Situation, kind: ActionKind): boolean {
  return (memory.attempts[kind]?.notBeforeMs ?? nowMs) <= nowMs;
}

export function hasLasted(
  { nowMs }: Situation,
  sinceMs: number | undefined,
  durationMs: number,
): boolean {
  return sinceMs !== undefined && nowMs - sinceMs >= durationMs;
}
