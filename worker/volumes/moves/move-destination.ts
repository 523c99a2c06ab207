import type { StreamHandler } from '../../../common/ports/streams.ts';
import type { HostVolume, TreeUsage } from '../../../proto/ports/volume-host.ts';
import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { MoveHandler } from '../../../proto/streams/move-channel.ts';
import type { MovePass } from '../../../proto/gen/moves.ts';
import { CopyState } from '../../../proto/gen/objects.ts';
import { mounts } from '../users.ts';
import { flushDuring } from './early-flushes.ts';
import { MoveEnd, type MoveParts } from './move-end.ts';

/** Serves the end of a move that receives the volume. */
export function moveDestination(parts: MoveParts): StreamHandler {
  return MoveEnd.handler(MoveHandler.destination, parts, (end) => receive(parts, end));
}

async function receive(parts: MoveParts, end: MoveEnd): Promise<void> {
  const { copies, copier } = parts;
  const { signal } = end.hold;
  await copier.check(signal);
  await end.waitForForeignUsers();
  const base = await replaceableCopy(parts, end);
  await end.sendReady(base.volume, base.sizeBytes, base.inodes);
  await end.runPasses(async (pass, link) => {
    const { roomBytes: bytes, roomInodes: inodes } = pass;
    using _room =
      bytes + inodes > 0 ? await copies.claim('the move', bytes, signal, inodes) : undefined;
    await end.hold.excludeContainers();
    const volume = await (pass.number === 1 ? claim(parts, end, pass) : claimedCopy(end));
    try {
      const { last, comparesAll } = pass;
      const copying = copier.receive(volume, { isLive: !last, comparesAll }, link, signal);
      await flushDuring(copying, () => copies.host.flush(volume, signal), parts.clock);
      // Flushing after each pass leaves little to flush while the service is stopped.
      await copies.host.flush(volume, signal);
    } catch (error) {
      // A partial copy would keep the disk full for everything else on the node.
      if (isShoalError(error, 'diskFull')) await removeIfUnused(parts, end);
      throw error;
    }
  });
}

/** Returns the node's copy, if any. @throws ShoalError `failedPrecondition` if the move may not replace it */
async function replaceableCopy(
  { copies }: MoveParts,
  end: MoveEnd,
): Promise<{ readonly volume: HostVolume | undefined } & Pick<TreeUsage, 'sizeBytes' | 'inodes'>> {
  const { name, lineage, overwrite } = end.request;
  const volume = await end.find();
  if (volume === undefined) return { volume, sizeBytes: 0 };
  const { fingerprint, ...size } = await copies.host.measure(volume, end.hold.signal);
  const { record, isEmpty } = volume;
  const isOurs = record?.lineage === lineage;
  const isStale =
    record?.state === CopyState.copySealed && record.sealedFingerprint === fingerprint;
  const isSpare = isOurs && (isStale || record.state === CopyState.copyIncoming);
  if (overwrite || isSpare || (record === undefined && isEmpty)) return { volume, ...size };
  if (isOurs && (await copies.isReplaceable(volume, end.hold.signal))) return { volume, ...size };
  const what = isOurs
    ? `its copy of volume ${name} has diverged and may hold writes that the home lacks`
    : `it has another volume named ${name}`;
  const advice = 'remove that copy with shoal volume rm --node, or move with --overwrite';
  throw refused(`${what}: ${advice}`);
}

/** Creates the volume if necessary, and records durably that its content is incomplete from now on. */
async function claim(parts: MoveParts, end: MoveEnd, pass: MovePass): Promise<HostVolume> {
  const { host } = parts.copies;
  const { name, lineage, generation } = end.request;
  const { volume: found } = await replaceableCopy(parts, end);
  if (found?.isEmpty === false && !pass.comparesAll)
    throw new ShoalError('unavailable', `volume ${name} was written to while the move began`);
  // The engine cannot change a volume's labels.
  if (found !== undefined && !hasLabels(found, pass.labels)) await removeIfUnused(parts, end);
  const volume = await host.create(name, Object.fromEntries(pass.labels), end.hold.signal);
  const record = { lineage, generation, state: CopyState.copyIncoming, sealedFingerprint: '' };
  await host.writeRecord(volume, record, end.hold.signal);
  return volume;
}

async function claimedCopy(end: MoveEnd): Promise<HostVolume> {
  const volume = await end.find();
  if (volume?.record?.state === CopyState.copyIncoming) return volume;
  const message = `volume ${end.request.name} was removed or put to use during the move`;
  throw refused(message);
}

/** The engine refuses to remove a volume that a container names, even a stopped one. What a restore has replaced must stay until a prune. */
async function removeIfUnused({ copies: { host } }: MoveParts, end: MoveEnd): Promise<void> {
  const { name } = end.request;
  if ((await host.find(name, end.hold.signal))?.replaced !== undefined) return;
  const users = await host.users(end.hold.signal);
  if (!users.some((user) => mounts(user, name))) await host.remove(name, end.hold.signal);
}

function hasLabels(volume: HostVolume, labels: ReadonlyMap<string, string>): boolean {
  const own = Object.entries(volume.labels);
  return own.length === labels.size && own.every(([key, value]) => labels.get(key) === value);
}
