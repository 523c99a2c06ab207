import type { StreamHandler } from '../../../common/ports/streams.ts';
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { CopyState } from '../../../proto/gen/objects.ts';
import type { VolumeSender } from '../../../proto/ports/volume-copier.ts';
import type { ConversionTarget, HostVolume } from '../../../proto/ports/volume-host.ts';
import { MoveHandler } from '../../../proto/streams/move-channel.ts';
import { isLiveAt, usedBy } from '../local-copies.ts';
import type { NodePairs } from '../node-pairs.ts';
import { isTaskOf, mounts } from '../users.ts';
import { runLocalPass } from './local-pass.ts';
import { foreignPollMs, MoveEnd, type MoveParts } from './move-end.ts';
import { homeCopy, sendPasses } from './move-source.ts';

/** The share of the data's size that the target needs on top, for metadata and temporary files. */
const spaceReserve = 0.05;

export interface ConversionParts extends MoveParts {
  readonly nodeId: string;
  readonly pairs: Pick<NodePairs, 'target'>;
}

/** Serves a move within the node, from a plain volume into a pair or back. The leader only paces the passes. */
export function moveConversion(parts: ConversionParts): StreamHandler {
  return MoveEnd.handler(MoveHandler.conversion, parts, (end) => convert(parts, end));
}

async function convert(parts: ConversionParts, end: MoveEnd): Promise<void> {
  const { copies, copier, pairs } = parts;
  const { request, hold } = end;
  const { name, lineage, generation, toPlain, pairId } = request;
  await waitForContainers(parts, end);
  const found = await end.find();
  if (toPlain && found?.pairId !== pairId)
    throw new ShoalError('unavailable', `volume ${name} is not mounted`);
  const target = await pairs.target(request, found, hold.signal);
  const state = CopyState.copyIncoming;
  if ((target.volume.record?.state ?? state) !== state || (!toPlain && found?.pairId === pairId))
    throw new ShoalError('corrupt', `the new copy of volume ${name} is in use already`);
  const record = { lineage, generation, state, sealedFingerprint: '' };
  await copies.host.writeRecord(target.volume, record, hold.signal);
  if (found === undefined && target.volume.isEmpty) return await end.sendReady(undefined, 0);
  await copier.check(hold.signal);
  const source = await homeCopy(end);
  if (!request.urgent) isLiveAt(source, request);
  const { sizeBytes } = await copies.host.measure(source, hold.signal);
  const bytes = await checkRoom(parts, end, target, sizeBytes);
  await end.sendReady(source, sizeBytes);
  await sendPasses(parts, end, localSender(parts, end, source, { ...target, bytes }));
}

/** The engine cannot replace a volume that a container names, even a stopped one. Stopped tasks are not kept waiting for that. */
async function waitForContainers(
  { copies, clock, nodeId }: ConversionParts,
  end: MoveEnd,
  isUrgent = end.request.urgent,
): Promise<void> {
  const { name } = end.request;
  for (const { signal } = end.hold; ; await clock.sleep(foreignPollMs, signal)) {
    const users = await copies.host.users(signal);
    const other = users.find((user) => mounts(user, name) && !isTaskOf(user, nodeId));
    if (other === undefined) return;
    if (isUrgent) throw usedBy(name, other.containerName);
    end.show(`waiting for container ${other.containerName}, which is not a task, to be removed`);
  }
}

/** Returns the bytes to claim. The leader starts no pass until all volumes are ready, so a claim here could wait for ever. */
async function checkRoom(
  { copies }: ConversionParts,
  { request, hold }: MoveEnd,
  { volume, freeBytes }: ConversionTarget,
  sizeBytes: number,
): Promise<number> {
  const copied = (await copies.host.measure(volume, hold.signal)).sizeBytes;
  const needed = Math.ceil(sizeBytes * (1 + spaceReserve));
  const bytes = request.toPlain ? needed - copied : 0;
  const free = bytes > freeBytes ? await copies.storageFor(bytes, hold.signal) : { freeBytes };
  const room = free.freeBytes + copied;
  if (needed <= room) return bytes;
  const lack = request.toPlain
    ? `the disk has ${humanBytes(room)} free`
    : `the standby's size leaves room for ${humanBytes(room)}: choose a larger size`;
  const text = `the data of volume ${request.name} needs ${humanBytes(needed)}, and ${lack}`;
  throw new ShoalError('diskFull', text);
}

function localSender(
  parts: ConversionParts,
  end: MoveEnd,
  source: HostVolume,
  { volume: target, bytes }: { readonly volume: HostVolume; readonly bytes: number },
): VolumeSender {
  const { copier, copies } = parts;
  const sender = copier.sender(source);
  let due = bytes;
  return {
    send: async (asked, _link, signal) => {
      using _room = due > 0 ? await copies.claim(`volume ${source.name}`, due, signal) : undefined;
      due = 0;
      const pass = { ...asked, comparesAll: asked.changedSinceMs === undefined && !target.isEmpty };
      let doneBytes = 0;
      const count = (more: number): void => {
        doneBytes += more;
        const totalBytes = copies.activityOf(source.name)?.totalBytes ?? 0;
        end.hold.report({ doneBytes: Math.min(doneBytes, totalBytes || Infinity) });
      };
      try {
        await runLocalPass(
          {
            send: (link, inner) => sender.send(pass, link, inner),
            receive: (link, inner) => copier.receive(target, pass, link, inner),
          },
          count,
          signal,
        );
      } catch (cause) {
        if (!isShoalError(cause, 'diskFull')) throw cause;
        const text = `volume ${source.name} does not fit into its new copy: ${cause.message}`;
        throw new ShoalError('diskFull', text, { cause });
      }
      await copies.host.flush(target, signal);
      await waitForContainers(parts, end, !pass.isLive);
    },
  };
}
