import type { ByteStream } from '../../../common/ports/streams.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import { humanBytes } from '../../../common/pure/byte-size.ts';
import { lastingRefusal, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { encodeUtf8 } from '../../../common/pure/utf8.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { piecesOf } from '../../../proto/streams/join.ts';
import { MoveChannel } from '../../../proto/streams/move-channel.ts';
import type { ImportVolumeJob } from '../../../proto/gen/backups.ts';
import { CopyState } from '../../../proto/gen/objects.ts';
import type { ExportNote } from '../../../proto/http/volume-archives.ts';
import { usedBy, type LocalCopies } from '../local-copies.ts';
import { isHostPath } from '../users.ts';
import { noSnapshot, type BackupPorts } from './port.ts';
import { requireEmpty } from './volume-restore.ts';
import { fillWithin, requirePair, whileItFits } from './pair-filling.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { requireCommits } from '../task-databases.ts';

/** Marks an engine volume that an import has created, so that it goes again if the import breaks off. */
const createdLabel = 'shoal.created-by-import';

interface VolumeArchivesParts extends Pick<BackupPorts, 'files' | 'archives'> {
  readonly copies: LocalCopies;
  readonly clock: Clock;
}

/** The node's side of imports and exports. An import only stages its files: `VolumeRestore` swaps them in. */
export class VolumeArchives {
  readonly #parts: VolumeArchivesParts;

  constructor(parts: VolumeArchivesParts) {
    this.#parts = parts;
  }

  /** Returns what `Archives.unpack` does. */
  stage(job: ImportVolumeJob, stream: ByteStream): Promise<string> {
    const { copies, files, archives } = this.#parts;
    const { name, operationId, keepsPrivileges, sizeBytes } = job;
    const options = { activity: 'importing', preempt: false };
    return copies.hold(name, options, stream.signal, async ({ signal }) => {
      await this.#prepare(job, signal);
      const labels = { ...Object.fromEntries(job.labels), [createdLabel]: 'true' };
      const volume = await copies.host.create(name, labels, signal);
      try {
        requirePair(volume, job);
        const archive = whileItFits(this.#parts, volume, piecesOf(stream));
        let onlyDirectory = '';
        await files.stage(volume, { operationId, snapshotId: noSnapshot }, async (target) => {
          const unpacking = { volume, target, keepsPrivileges, archive };
          await fillWithin(this.#parts, { volume, sizeBytes }, signal, async (inner) => {
            onlyDirectory = await archives.unpack(unpacking, inner);
          });
        });
        signal.throwIfAborted();
        return onlyDirectory;
      } catch (error) {
        await files.discard(volume);
        await this.#removeIfAbandoned(name, new AbortController().signal);
        throw error;
      }
    });
  }

  /** Sends the frames that `VolumeArchiveApi.exportVolume` describes. */
  export(name: string, stream: ByteStream): Promise<void> {
    const { copies, archives } = this.#parts;
    const channel = new MoveChannel(stream);
    const note = (value: ExportNote): Promise<void> =>
      channel.sendMessage(encodeUtf8(JSON.stringify(value)));
    const options = { activity: 'exporting', preempt: false };
    return copies.hold(name, options, stream.signal, async ({ signal }) => {
      const volume = await this.#wholeCopy(name, signal);
      await requireCommits(copies.host, volume, signal);
      const before = await copies.host.measure(volume, signal);
      // With clean pages, every later write changes a timestamp, also one through `mmap`.
      await copies.host.flush(volume, signal);
      await note({ Size: before.sizeBytes });
      const link = channel.beginPass();
      let verdict: ExportNote;
      try {
        // A client that does not read must not keep the copy from a job that preempts this one.
        const write = (bytes: Uint8Array): Promise<void> => awaitSignal(link.write(bytes), signal);
        const isSteady = await archives.pack(volume, write, signal);
        const after = await copies.host.measure(volume, signal);
        verdict = { Changed: !isSteady || after.fingerprint !== before.fingerprint };
      } catch (error) {
        if (signal.aborted || !isShoalError(error)) throw error;
        verdict = { Error: error.message };
      }
      await awaitSignal(
        link.end().then(() => note(verdict)),
        signal,
      );
    });
  }

  /** Removes the empty volumes that the imports of an earlier daemon have left. */
  async removeLeftovers(signal: AbortSignal): Promise<void> {
    const { copies } = this.#parts;
    const options = { activity: 'cleaning up after an import', preempt: false };
    for (const { name } of (await copies.host.list(signal)).filter(isUnfilled))
      if (copies.activityOf(name) === undefined)
        await copies.hold(name, options, signal, () => this.#removeIfAbandoned(name, signal));
  }

  async #prepare(
    { name, onlyEmpty, sizeBytes, pairId }: ImportVolumeJob,
    signal: AbortSignal,
  ): Promise<void> {
    const { copies, files } = this.#parts;
    if (isHostPath(name)) throw lastingRefusal('Shoal never overwrites a host path');
    const existing = await copies.host.find(name, signal);
    requirePair(existing, { name, pairId });
    if (existing !== undefined) await files.discard(existing);
    if (onlyEmpty) await requireEmpty(copies, name, signal);
    const foreign = await copies.foreignUser(name, signal);
    if (foreign !== undefined) throw usedBy(name, foreign);
    const { freeBytes } = await copies.host.storage(signal);
    if (sizeBytes > freeBytes && existing?.pairId === undefined)
      throw new ShoalError(
        'diskFull',
        `the import needs ${humanBytes(sizeBytes)} beside the volume's current content, and the node has ${humanBytes(freeBytes)} free`,
      );
  }

  async #wholeCopy(name: string, signal: AbortSignal): Promise<HostVolume> {
    const { copies, files } = this.#parts;
    const volume = isHostPath(name) ? undefined : await copies.host.find(name, signal);
    if (volume === undefined)
      throw new ShoalError('notFound', `volume ${name} does not exist on the node`);
    if (volume.record?.state === CopyState.copyIncoming)
      throw new ShoalError(
        'failedPrecondition',
        `the copy of volume ${name} is incomplete, because a move or a restore has not finished`,
      );
    await files.settle(volume);
    return volume;
  }

  async #removeIfAbandoned(name: string, signal: AbortSignal): Promise<void> {
    const { copies, files } = this.#parts;
    try {
      const volume = await copies.host.find(name, signal);
      if (volume && isUnfilled(volume) && (await files.staged(volume)) === undefined)
        await copies.host.remove(name, signal);
    } catch (error) {
      // The engine keeps a volume that a container has mounted meanwhile.
      if (!isShoalError(error)) throw error;
    }
  }
}

function isUnfilled({ labels, record, isEmpty, replaced }: HostVolume): boolean {
  return createdLabel in labels && record === undefined && isEmpty && replaced === undefined;
}
