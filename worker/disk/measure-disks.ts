// Walks the directories of the engine and of Shoal, and tells from each path what uses the space.
import {
  isIrreplaceable,
  type DiskReading,
  type GarbageKind,
  type WalkDirectory,
} from '../../common/ports/disk-room.ts';
import type { ImageStore } from '../../common/ports/image-store.ts';
import { excessOf, nothing, sumOf, type Amount } from '../../common/pure/host/disk-amount.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { CopyState, type PairReport, type VolumeCopy } from '../../proto/gen/objects.ts';
import { newDiskReport, newDiskUserReport, type DiskReport } from '../../proto/gen/usage.ts';
import type { DiskOwner } from './disk-owner.ts';

const namedVolumesMax = 5;
/** The checkpoints of host paths and pairs, finished or not. */
const copyPath = /^checkpoints\/|\.checkpoint$/;
/** The kinds of users, each with the garbage that is a part of it. */
const kinds = {
  volumes: [],
  'old-copies': [],
  checkpoints: ['checkpoints'],
  images: ['images', 'spares'],
  containers: [],
  'build-cache': ['buildCache'],
  logs: ['logs'],
  other: ['caches'],
} satisfies Record<string, GarbageKind[]>;

type User = readonly [kind: keyof typeof kinds, volume?: string];
type Share = Amount & { readonly user: User; readonly device: number };
type Walk = readonly [directory: string, depth: number, userOf: (...path: string[]) => User];

interface MeasureParts {
  readonly owner: DiskOwner;
  readonly walk: WalkDirectory;
  readonly imageStore: ImageStore;
  /** The directories of the engine and the worker. */
  readonly root: string;
  readonly worker: string;
  readonly copies: readonly VolumeCopy[];
  readonly pairs: readonly PairReport[];
}

/** Returns a report by device. */
export async function measureDisks(
  parts: MeasureParts,
  signal: AbortSignal,
): Promise<ReadonlyMap<number, DiskReport>> {
  const disks = new Map<number, DiskReading & { path: string }>();
  const { owner, walk, imageStore, root, worker } = parts;
  if (root === '') throw new ShoalError('engineUnavailable', 'its engine does not respond');
  const images = await imageStore.directory(signal);
  for (const path of [images, root, `${root}/volumes`, worker, `${root}/shoal/standby`]) {
    const disk = await owner.read(path);
    if (disk && !disks.has(disk.device)) disks.set(disk.device, { ...disk, path });
  }
  const shares: Share[] = [];
  for (const [directory, depth, userOf] of walksOf(parts, images)) {
    // The slash leaves out a host path that is a file.
    const { device = -1 } = (await owner.read(`${directory}/`)) ?? {};
    for (const [path, amount] of disks.has(device) ? await walk(directory, depth, signal) : [])
      shares.push({ ...amount, device, user: userOf(...path.split('/')) });
  }
  // Only the engine can tell its layers apart. If it fails, as it may on a full disk, they all count as images.
  const layers = await orUndefined(imageStore.otherLayers(signal));
  const { device = -1 } = (await owner.read(images)) ?? {};
  for (const kind of ['containers', 'build-cache'] as const) {
    const part = { device, bytes: layers?.[kind] ?? 0, inodes: 0 };
    shares.push({ ...part, user: [kind] }, { ...part, user: ['images'], bytes: -part.bytes });
  }
  const reports = new Map<number, DiskReport>();
  for (const [id, disk] of disks) {
    const own = shares.filter((one) => one.device === id);
    const garbage = [...(await owner.freeable(disk, signal))];
    const freed = garbage.filter(([kind]) => owner.threshold < 100 || isIrreplaceable(kind));
    reports.set(id, reportOf(disk, own, new Map(freed)));
  }
  return reports;
}

function walksOf({ root, worker, copies, pairs }: MeasureParts, images: string): readonly Walk[] {
  const left = copies.filter(({ record }) => record && record.state !== CopyState.copyLive);
  const ofVolume = (name = '', entry = ''): User => {
    if (/^shoal-(?:checkpoint-|unfinished)/.test(entry)) return ['checkpoints'];
    if (/^shoal-(?:replaced-|pruned)/.test(entry) || name.startsWith('shoal-kept-'))
      return ['old-copies'];
    if (entry !== '_data') return ['other'];
    return left.some((one) => one.name === name) ? ['old-copies'] : ['volumes', name];
  };
  const ofStandby = (id = ''): User => {
    const pair = pairs.find(({ copyId }) => copyId === id);
    return pair ? ['volumes', pair.name] : [id ? 'old-copies' : 'other'];
  };
  const drivers = ['overlay2', 'fuse-overlayfs', 'vfs', 'image'].map((name) => `${root}/${name}`);
  const layers = [...(images === root ? drivers : [images]), `${worker}/images`];
  const walks: Walk[] = [
    [`${root}/volumes`, 2, ofVolume],
    [`${root}/shoal`, 1, ofVolume],
    [`${root}/shoal/standby`, 1, ofStandby],
    [`${root}/containers`, 2, (_, file = '') => [file.includes('log') ? 'logs' : 'other']],
    [`${worker}/backup`, 2, (...path) => [copyPath.test(path.join('/')) ? 'checkpoints' : 'other']],
    [`${worker}/logs`, 0, () => ['logs']],
    ...layers.map((path): Walk => [path, 0, () => ['images']]),
  ];
  for (const { name } of copies.filter((one) => /^\/./.test(one.name)))
    if (!walks.some(([path]) => `${path}/`.startsWith(`${name}/`) || name.startsWith(`${path}/`)))
      walks.push([name, 0, () => ['volumes', name]]);
  return walks;
}

function reportOf(
  { path, size, free }: DiskReading & { path: string },
  shares: readonly Share[],
  garbage: ReadonlyMap<GarbageKind, Amount>,
): DiskReport {
  const used = excessOf(size, free) ?? nothing;
  const beside = (...except: string[]): Amount =>
    excessOf(used, sumOf(shares.filter(({ user }) => !except.includes(user[0])))) ?? nothing;
  const totals = Object.entries(kinds).map(([kind, parts]) => {
    const sum =
      kind === 'other' ? beside(kind) : sumOf(shares.filter(({ user }) => user[0] === kind));
    // A walk counts the blocks that a clone shares with its volume again.
    const most = kind === 'checkpoints' ? beside(kind, 'other') : used;
    const bytes = Math.max(0, Math.min(sum.bytes, most.bytes));
    const freeableBytes = Math.min(bytes, sumOf(parts.map((one) => garbage.get(one) ?? {})).bytes);
    return newDiskUserReport({ ...sum, kind, bytes, freeableBytes });
  });
  const volumes = [...Map.groupBy(shares, ({ user }) => user[1])]
    .flatMap(([name, all]) =>
      name ? newDiskUserReport({ kind: 'volumes', name, ...sumOf(all) }) : [],
    )
    .toSorted((left, right) => right.bytes - left.bytes);
  const [mostFiles] = volumes.toSorted((left, right) => right.inodes - left.inodes);
  const named = volumes.filter((one, rank) => rank < namedVolumesMax || one === mostFiles);
  const users = totals.toSpliced(1, 0, ...named);
  return newDiskReport({ path, ...size, usedBytes: used.bytes, usedInodes: used.inodes, users });
}
