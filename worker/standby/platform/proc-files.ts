import type { DiskState, ResourceState } from '../../../proto/ports/standby-host.ts';

export const drbdMajor = 147;

export type MinorState = Omit<ResourceState, 'deviceBytes' | 'link'>;

const connections: readonly (readonly [MinorState['connection'], RegExp])[] = [
  ['StandAlone', /^(?:StandAlone|Unconfigured)$/],
  [
    'Connecting',
    /^(?:Unconnected|Timeout|BrokenPipe|NetworkFailure|ProtocolError|TearDown|WFConnection|WFReportParams)$/,
  ],
  ['Connected', /^(?:Connected|Verify[ST])$/],
  ['SyncSource', /^(?:SyncSource|StartingSyncS|WFBitMapS|PausedSyncS)$/],
  ['SyncTarget', /^(?:SyncTarget|StartingSyncT|WFBitMapT|WFSyncUUID|PausedSyncT)$/],
];

const disks: readonly DiskState[] = [
  'UpToDate',
  'Consistent',
  'Outdated',
  'Inconsistent',
  'Diskless',
  'DUnknown',
];

/** The devices in the /proc/drbd of DRBD 8.4, by minor. */
export function parseMinors(text: string): ReadonlyMap<number, MinorState> {
  const minors = new Map<number, MinorState>();
  for (const entry of text.split(/^ *(?=\d+: cs:)/m)) {
    const match = /^(\d+): cs:(\w+)(?: ro:(\w+)\/(\w+) ds:(\w+)\/(\w+) . ([rs]))?/.exec(entry);
    if (match === null) continue;
    const [, minor, connection = '', role, peerRole, disk = 'Diskless', peer = 'DUnknown', io] =
      match;
    minors.set(Number(minor), {
      isPrimary: role === 'Primary',
      isPeerPrimary: peerRole === 'Primary',
      connection: connections.find(([, words]) => words.test(connection))?.[0] ?? 'Changing',
      disk: diskState(disk),
      peerDisk: diskState(peer),
      isSuspended: io === 's',
      resyncPercent: Number(/sync'ed: *(\d+)/.exec(entry)?.[1] ?? 0),
    });
  }
  return minors;
}

function diskState(word: string): DiskState {
  // A failed disk takes no I/O, and stays `Failed` while held requests refer to it.
  if (word === 'Failed') return 'Diskless';
  return disks.find((each) => each === word) ?? 'Changing';
}

/** The driver's version in /proc/drbd. DRBD 9 can pose as 8.4, and then adds a line `core:`. */
export function unsupportedDriver(text: string): string | undefined {
  const version = /^version: (\S+)/m.exec(text)?.[1] ?? 'unknown';
  if (/\bcore:/.test(text)) return /\bcore: *(\d[\w.-]*)/.exec(text)?.[1] ?? '9';
  return version.startsWith('8.4.') ? undefined : version;
}

/** Finds a DRBD device's mount at `path` in /proc/self/mountinfo. */
export function findMount(
  mountinfo: string,
  minor: number,
  path: string,
): { readonly isReadOnly: boolean } | undefined {
  const line = mountinfo
    .split('\n')
    .find((each) => each.includes(` ${drbdMajor}:${minor} / ${path} `));
  if (line === undefined) return undefined;
  return { isReadOnly: /[ ,](?:ro|emergency_ro|shutdown)(?:[ ,]|$)/.test(line) };
}
