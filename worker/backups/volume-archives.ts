import type { ByteStream } from '../../common/ports/streams.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import { isShoalError, lastingRefusal, refused, ShoalError } from '../../common/pure/errors.ts';
import { rootOfMapping } from '../../common/pure/volumes/id-mapping.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { piecesOf } from '../../proto/streams/join.ts';
import { MoveChannel } from '../../proto/streams/move-channel.ts';
import type {
  ImportVolumeJob,
  ExportVolumeJob,
  SnapshotEntry,
  SnapshotPathJob,
} from '../../proto/gen/backups.ts';
import { CopyState, type KeptData } from '../../proto/gen/objects.ts';
import type { ExportNote } from '../../proto/http/volume-archives.ts';
import { usedBy } from '../volumes/local-copies.ts';
import { isHostPath } from '../volumes/users.ts';
import { noSnapshot, type BackupPorts, type Repository } from './port.ts';
import { requireEmpty } from './volume-restore.ts';
import { fillWithin, requirePair, whileItFits } from './pair-filling.ts';
import { fillShadows, type FillParts } from './shadow-fill.ts';
import { requireCommits, saveMemory } from '../volumes/task-databases.ts';
import { requireVersion } from './postgres-upgrade/file-versions.ts';
import { readKept } from './kept-data.ts';
import { addEntry, listFiles, walkSnapshot } from './snapshot-files.ts';
import { factOf, findSnapshot } from './snapshots.ts';

/** Marks an engine volume that an import has created, so that it goes again if the import breaks off. */
const createdLabel = 'shoal.created-by-import';

type Write = (bytes: Uint8Array) => Promise<void>;

interface VolumeArchivesParts extends BackupPorts, FillParts {}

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
      using _room = await this.#prepare(job, signal);
      const labels = { ...Object.fromEntries(job.labels), [createdLabel]: 'true' };
      const volume = await copies.host.create(name, labels, signal);
      try {
        requirePair(volume, job);
        const archive = whileItFits(this.#parts, volume, piecesOf(stream));
        let onlyDirectory = '';
        await files.stage(volume, { operationId, snapshotId: noSnapshot }, async (target) => {
          const root = await copies.remappedRoot(signal);
          const unpacking = { volume, target, keepsPrivileges, archive, root };
          await fillWithin(this.#parts, { volume, sizeBytes }, signal, async (inner) => {
            onlyDirectory = await archives.unpack(unpacking, inner);
          });
          await requireVersion(this.#parts.logFiles, target, job.guard, signal);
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
  export({ name, pauses }: ExportVolumeJob, stream: ByteStream): Promise<void> {
    const { copies } = this.#parts;
    const options = { activity: 'exporting', preempt: false };
    return copies.hold(name, options, stream.signal, async ({ signal }) => {
      const volume = await this.#wholeCopy(name, signal);
      await requireCommits(copies.host, volume, signal);
      const Unsaved = (await saveMemory(this.#parts, name, signal))?.why || undefined;
      const before = await copies.host.measure(volume, signal);
      // With clean pages, every later write changes a timestamp, also one through `mmap`.
      await copies.host.flush(volume, signal);
      await sendArchive(stream, { Size: before.sizeBytes, Unsaved }, signal, async (write) => {
        const note = pauses ? await this.#packCopy(volume, write, signal) : {};
        if (note.Changed !== undefined) return note;
        const isSteady = await this.#pack(volume.directory, write, signal);
        const after = await copies.host.measure(volume, signal);
        return { ...note, Changed: !isSteady || after.fingerprint !== before.fingerprint };
      });
    });
  }

  /** Like `export`, for one path of a snapshot, which keeps its place within the volume. */
  async exportSnapshot(from: Repository, job: SnapshotPathJob, stream: ByteStream): Promise<void> {
    if (job.kept) return await this.#exportKept(job.kept, job.path, stream);
    const { signal } = stream;
    let Size = 0;
    const all = { ...job, isRecursive: true };
    const top = await walkSnapshot(from, all, (entry) => (Size += entry.sizeBytes), signal);
    const root = rootOfMapping(factOf(await findSnapshot(from, job.snapshot, signal), 'ids'));
    const only = job.path && `${top.path}/${job.path}`;
    const part = { id: job.snapshot, sizeBytes: Size, only };
    await using scratch = await this.#parts.scratch(await from.restoredBytes(part, signal), signal);
    await sendArchive(stream, { Size, Snapshot: job.snapshot }, signal, async (write) => {
      await from.restore(job.snapshot, scratch.path, signal, { only });
      const directory = scratch.path + (top.type === 'dir' ? top.path : '');
      return { Changed: !(await this.#parts.archives.pack({ directory, root }, write, signal)) };
    });
  }

  /** Lists a path of a snapshot, a checkpoint or replaced content. */
  async list(
    from: Repository,
    job: SnapshotPathJob,
    outer: AbortSignal,
  ): Promise<readonly SnapshotEntry[]> {
    if (!job.kept) return await listFiles(from, job, outer);
    const all: SnapshotEntry[] = [];
    await readKept(this.#parts, job.kept, outer, async (tree, signal) => {
      for await (const one of this.#parts.archives.entries(tree, job, signal)) addEntry(all, one);
    });
    return all.toSorted((left, right) => (left.path < right.path ? -1 : 1));
  }

  /** Removes the empty volumes that the imports of an earlier daemon have left. */
  async removeLeftovers(signal: AbortSignal): Promise<void> {
    const { copies } = this.#parts;
    const options = { activity: 'cleaning up after an import', preempt: false };
    for (const { name } of (await copies.host.list(signal)).filter(isUnfilled))
      if (copies.activityOf(name) === undefined)
        await copies.hold(name, options, signal, () => this.#removeIfAbandoned(name, signal));
  }

  async #exportKept(kept: KeptData, path: string, stream: ByteStream): Promise<void> {
    const { archives, copies } = this.#parts;
    let Size = 0;
    await readKept(this.#parts, kept, stream.signal, async (directory, signal) => {
      for await (const one of archives.entries(directory, { path, isRecursive: true }, signal))
        Size += one.sizeBytes;
    });
    const root = await copies.remappedRoot(stream.signal);
    await sendArchive(stream, { Size }, stream.signal, async (write) => {
      await readKept(this.#parts, kept, stream.signal, (directory, signal) =>
        archives.pack(
          { directory, root, path },
          (bytes) => awaitSignal(write(bytes), signal),
          signal,
        ),
      );
      // tar's verdict does not count, because another checkpoint's hard link to a file changes its ctime.
      return { Changed: false };
    });
  }

  async #pack(directory: string, write: Write, signal: AbortSignal): Promise<boolean> {
    const { archives, copies } = this.#parts;
    const root = await copies.remappedRoot(signal);
    return await archives.pack({ directory, root }, write, signal);
  }

  /** Sends nothing, and returns no `Changed`, if no container runs or the node cannot make a local copy. */
  async #packCopy(volume: HostVolume, write: Write, outer: AbortSignal): Promise<ExportNote> {
    const { shadows, writers } = this.#parts;
    if ((await writers.running([volume], outer)).length === 0) return {};
    let PausedMs = 0;
    let isSending = false;
    try {
      await using shadow = await shadows.open(volume, outer);
      const signal = AbortSignal.any([outer, shadow.lost]);
      const fill = { volume, shadow, survey: await shadows.survey(volume, 0, signal) };
      await fillShadows(this.#parts, [fill], { ended: (ms) => (PausedMs = ms) }, signal);
      isSending = true;
      const send: Write = (bytes) => awaitSignal(write(bytes), signal);
      return { PausedMs, Changed: !(await this.#pack(shadow.path, send, signal)) };
    } catch (error) {
      if (isSending || outer.aborted || !isShoalError(error)) throw error;
      return { PausedMs, NoCopy: error.message };
    }
  }

  async #prepare(
    { name, onlyEmpty, sizeBytes, pairId }: ImportVolumeJob,
    signal: AbortSignal,
  ): Promise<Disposable | undefined> {
    const { copies, files } = this.#parts;
    if (isHostPath(name)) throw lastingRefusal('Shoal never overwrites a host path');
    const existing = await copies.host.find(name, signal);
    requirePair(existing, { name, pairId });
    if (existing !== undefined) await files.discard(existing);
    if (onlyEmpty) await requireEmpty(copies, name, signal);
    const foreign = await copies.foreignUser(name, signal);
    if (foreign !== undefined) throw usedBy(name, foreign);
    if (existing?.pairId !== undefined) return undefined;
    return await copies.claim('the import', sizeBytes, signal);
  }

  async #wholeCopy(name: string, signal: AbortSignal): Promise<HostVolume> {
    const { copies, files } = this.#parts;
    const volume = isHostPath(name) ? undefined : await copies.host.find(name, signal);
    if (volume === undefined)
      throw new ShoalError('notFound', `volume ${name} does not exist on the node`);
    if (volume.record?.state === CopyState.copyIncoming)
      throw refused(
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

/** Sends `first`, what `pack` writes, and its verdict or its error. */
async function sendArchive(
  stream: ByteStream,
  first: ExportNote,
  signal: AbortSignal,
  pack: (write: Write) => Promise<ExportNote>,
): Promise<void> {
  const channel = new MoveChannel(stream);
  await channel.sendMessage(new TextEncoder().encode(JSON.stringify(first)));
  const link = channel.beginPass();
  // A client that does not read must not keep the copy from a job that preempts this one.
  const write: Write = (bytes) => awaitSignal(link.write(bytes), signal);
  const verdict = await pack(write).catch((error: unknown) => {
    if (signal.aborted || !isShoalError(error)) throw error;
    return { Error: error.message };
  });
  await awaitSignal(link.end(), signal);
  await awaitSignal(channel.sendMessage(new TextEncoder().encode(JSON.stringify(verdict))), signal);
}
