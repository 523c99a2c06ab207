// How two copies meet, after the rules of DRBD 8.4 without an automatic policy for a split brain.
import { justCreated, type ModelCopy } from './copy.ts';

/** The copy to resync from, by generation ids. */
function byIds(one: ModelCopy, other: ModelCopy) {
  const ends = [one, other];
  const ours = one.meta.ids;
  const theirs = other.meta.ids;
  if (ours[0] === theirs[0]) {
    const marked = ends.filter(({ meta }) => meta.ids[1] !== 0);
    if (marked.length === 1) return marked[0];
    const crashed = ends.find(({ kernel }) => kernel.hasCrashed);
    return crashed ? (ends.find(({ kernel }) => kernel.isPrimary) ?? crashed) : 'equal';
  }
  if (ours[0] === justCreated || theirs.includes(ours[0])) return other;
  if (theirs[0] === justCreated || ours.includes(theirs[0])) return one;
  return ours.some((id) => id !== 0 && theirs.includes(id)) ? 'split' : 'refused';
}

function sourceOf(one: ModelCopy, other: ModelCopy) {
  const ends = [one, other];
  if (ends.every(({ kernel }) => kernel.isPrimary)) return 'refused';
  if (!one.hasDisk || !other.hasDisk) {
    const [bare, rest] = one.hasDisk ? [other, one] : ends;
    const isOther = rest.hasDisk && bare.kernel.exposedId !== rest.meta.ids[0];
    return bare.kernel.isPrimary && isOther ? 'refused' : 'equal';
  }
  let source = byIds(one, other);
  if (source === 'refused') return source;
  const whole = ends.filter(({ kernel }) => kernel.disk !== 'Inconsistent');
  const keeping = ends.filter(({ kernel }) => !kernel.discardsData);
  if (whole.length === 1) source = whole[0];
  if (source === 'split') source = keeping.length === 1 ? keeping[0] : 'refused';
  if (typeof source === 'string') return source;
  const { kernel } = source === one ? other : one;
  return whole.length === 0 || (kernel.isPrimary && kernel.disk === 'UpToDate')
    ? 'refused'
    : source;
}

/** Connects two copies, or compares them again after one has attached its disk. False if DRBD refuses. */
export function handshake(one: ModelCopy, other: ModelCopy, resyncMs: number): boolean {
  const ends = [one, other];
  const frozen = ends.find(({ kernel }) => kernel.isSuspended);
  // A primary does not resend to a restarted peer: it begins a generation, and resyncs.
  if (sourceOf(one, other) === 'equal' && ends.some(({ kernel }) => kernel.disk === 'Consistent'))
    frozen?.diverge();
  const source = sourceOf(one, other);
  for (const { kernel } of ends) kernel.discardsData = false;
  if (source === 'refused') return false;
  const session = { ends, isAlive: true, resyncedAtMs: one.nowMs + resyncMs };
  const deviceBytes = Math.min(one.spec.sizeBytes, other.spec.sizeBytes);
  for (const end of ends) {
    const { kernel } = end;
    Object.assign(kernel, { session, connection: 'Connected' });
    end.deviceBytes = deviceBytes;
    // This also happens beside a peer without a disk, which cannot vouch for anything.
    if (['Consistent', 'Outdated'].includes(kernel.disk)) kernel.disk = 'UpToDate';
    if (source === end) kernel.connection = 'SyncSource';
    else if (source !== 'equal')
      Object.assign(kernel, { connection: 'SyncTarget', disk: 'Inconsistent' });
  }
  if (source !== 'equal') {
    const [current, bitmap, ...former] = source.meta.ids;
    const target = source.peer;
    const isFar =
      ![current, bitmap].includes(target.meta.ids[0]) &&
      !(bitmap !== 0 && bitmap === target.meta.ids[1]);
    if (isFar || ends.some(({ meta }) => meta.needsFullSync))
      for (const id of source.data.union(target.data)) source.bitmap.add(id);
    for (const { meta } of ends) meta.needsFullSync = false;
    target.isUnflushed = one.host.network.flaw !== 'no handler';
    const syncId = one.host.network.newId();
    source.meta.ids = [current, syncId, ...(bitmap === 0 ? former : [bitmap, former[0]])];
    source.peer.meta.ids = [syncId, 0, ...source.peer.meta.ids.slice(2)];
  }
  for (const end of ends) end.set({ peerDisk: end.peer.kernel.disk });
  // A copy that meets a primary without a disk begins a generation (`after_state_ch` in the kernel).
  const bare = ends.find((end) => end.kernel.isPrimary && !end.hasDisk);
  if (bare?.peer.kernel.disk === 'UpToDate') bare.peer.diverge();
  frozen?.release();
  return true;
}

/** The target finishes first. If the link fails just then, the source still takes it for `Inconsistent`. */
export function finishResync(source: ModelCopy, isSourceTold: boolean): void {
  const target = source.peer;
  const [current, bitmap, former] = source.meta.ids;
  const done = {
    connection: 'Connected',
    disk: 'UpToDate',
    peerDisk: 'UpToDate',
    hasCrashed: false,
  };
  target.resync();
  target.fileSystemBytes = source.fileSystemBytes;
  for (const end of isSourceTold ? [target, source] : [target]) {
    end.meta.ids = [current, 0, bitmap, former];
    end.set({ ...done, cached: [] });
  }
}
