import type { StreamHandler } from '../../../common/ports/streams.ts';
import type { VolumeSender } from '../../../proto/ports/volume-copier.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { MoveHandler } from '../../../proto/streams/move-channel.ts';
import { CopyState } from '../../../proto/gen/objects.ts';
import { isLiveAt, requireData } from '../local-copies.ts';
import { MoveEnd, type MoveParts } from './move-end.ts';

/** Serves the home's end of a move. */
export function moveSource(parts: MoveParts): StreamHandler {
  return MoveEnd.handler(MoveHandler.source, parts, (end) => send(parts, end));
}

async function send(parts: MoveParts, end: MoveEnd): Promise<void> {
  const { copies, copier } = parts;
  const { signal } = end.hold;
  if ((await end.find()) === undefined) return await end.sendReady(undefined, 0);
  await copier.check(signal);
  await end.waitForForeignUsers();
  const volume = await homeCopy(end);
  // This move seals the copy only after the tasks have stopped. An earlier seal shows that the stored home is outdated.
  if (!end.request.urgent) isLiveAt(volume, end.request);
  const { sizeBytes, inodes } = await copies.host.measure(volume, signal);
  await end.sendReady(volume, sizeBytes, inodes);
  await sendPasses(parts, end, copier.sender(volume));
}

/** Sends the home's copy in each pass that the leader asks for, and seals it before the last one. */
export async function sendPasses(
  parts: MoveParts,
  end: MoveEnd,
  sender: VolumeSender,
): Promise<void> {
  const { copies, clock } = parts;
  const { signal } = end.hold;
  let previous: { readonly wallMs: number; readonly nowMs: number } | undefined;
  await end.runPasses(async ({ last, comparesAll }, link) => {
    const start = { wallMs: clock.wallMs(), nowMs: clock.nowMs() };
    // The second value is the earlier one if the wall clock was set back meanwhile.
    const changedSinceMs =
      previous && Math.min(previous.wallMs, start.wallMs - (start.nowMs - previous.nowMs));
    previous = start;
    // A write through mmap changes the ctime only if its page was clean.
    await (last ? seal(parts, end) : copies.host.flush(await homeCopy(end), signal));
    await sender.send({ isLive: !last, comparesAll, changedSinceMs }, link, signal);
    await (last ? end.hold.excludeContainers() : end.waitForForeignUsers());
  });
}

/** The fingerprint precedes the last pass, so that any write that the pass may miss makes the copy diverged. */
async function seal({ copies: { host } }: MoveParts, end: MoveEnd): Promise<void> {
  const { signal } = end.hold;
  await end.hold.excludeContainers();
  const volume = await homeCopy(end);
  const { lineage, generation } = end.request;
  const sealedFingerprint = (await host.measure(volume, signal)).fingerprint;
  const record = { lineage, generation, state: CopyState.copySealed, sealedFingerprint };
  await host.writeRecord(volume, record, signal);
}

export async function homeCopy(end: MoveEnd): Promise<HostVolume> {
  const { name, lineage, generation } = end.request;
  const volume = await end.find();
  if (volume === undefined) throw new ShoalError('notFound', `volume ${name} was removed`);
  requireData(volume, end.request);
  const { record } = volume;
  const isCurrent = record?.lineage === lineage && record.generation === generation;
  if (isCurrent && record.state === CopyState.copyIncoming)
    throw refused(`its copy of volume ${name} is incomplete`);
  return volume;
}
