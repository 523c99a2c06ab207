import { chown, mkdir, readdir, rm, stat, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { EngineStorage } from '../../../../common/platform/engine/volume-client.ts';
import type { StringMap } from '../../../../common/ports/engine-api.ts';
import { refused, ShoalError } from '../../../../common/pure/errors.ts';
import { remappedRoot } from '../../../../common/pure/volumes/id-mapping.ts';
import { replacedCopyId } from '../../../../common/pure/standby/kept-copies.ts';
import { copiesDirectory } from '../../../../common/pure/standby/standby-paths.ts';
import { Lanes } from '../../../../common/run/lanes.ts';
import { CopyState, type KeptCopy, type VolumeHome } from '../../../../proto/gen/objects.ts';
import type {
  ConversionTarget,
  MountedPair,
  PairHost,
  HostVolume,
  StoredRecord,
} from '../../../../proto/ports/volume-host.ts';
import { explained } from '../file-errors.ts';
import { readRecordFile, recordBeside, writeRecordFile } from '../record-file.ts';
import {
  bind,
  makeDirectory,
  requirePlain,
  unbind,
  usersOf,
  type BindingScope,
} from './bindings.ts';
import {
  exists,
  keptDirectories,
  keptPath,
  removeDirectory,
  renameDurably,
  setAside,
} from './kept-directories.ts';
import { readNote, writeNote, type VolumeNote } from './note-file.ts';
import {
  copyLinkPath,
  linkedNames,
  linkOf,
  linkPath,
  removeLink,
  setLink,
  targetOf,
} from './pair-links.ts';
import type { PairReads } from './pair-reads.ts';

interface EnginePairsParts extends Pick<BindingScope, 'engine' | 'logKeeper' | 'volumes'> {
  readonly reads: PairReads;
  readonly storage: (signal: AbortSignal) => Promise<EngineStorage>;
}

type Named = Pick<KeptCopy, 'name' | 'copyId'>;

/** Swaps the volumes of the node's Docker Engine between plain directories and pairs. */
export class EnginePairs implements PairHost {
  readonly #parts: EnginePairsParts;
  readonly #changes = new Lanes(Infinity);
  /** Kept for good, because a pair is also withdrawn from a dead engine. */
  #storage: EngineStorage | undefined;

  constructor(parts: EnginePairsParts) {
    this.#parts = parts;
  }

  expose(
    pair: MountedPair,
    { nodeId, lineage, generation }: Pick<VolumeHome, 'nodeId' | 'lineage' | 'generation'>,
    signal: AbortSignal,
  ): Promise<void> {
    const { name, pairId, directory } = pair;
    return this.#change(name, signal, async (scope) => {
      const record = await plainRecord(scope, name, lineage);
      if (record !== undefined && record.generation > generation) {
        const text = `the plain volume ${name} on this node is newer than the copy with a standby`;
        throw refused(text);
      }
      const read = async (): Promise<VolumeNote> =>
        (await readNote(directory)) ?? (await this.#prepare(pair, undefined, signal));
      const note = await this.#parts.reads.look(pair, read, signal);
      if (note.name !== name || note.pairId !== pairId)
        throw new ShoalError('corrupt', `${directory} is not the directory of volume ${name}`);
      const isStale = record !== undefined && record.state !== CopyState.copyLive;
      await bind(scope, note, { nodeId, copyId: isStale ? replacedCopyId(pairId) : undefined });
      signal.throwIfAborted();
      await setLink(copyLinkPath(scope.root, name), pair.copyId);
      await setLink(linkPath(scope.root, name), directory);
    });
  }

  async withdraw({ name, copyId }: Named, signal: AbortSignal): Promise<void> {
    const { root } = await this.#engineStorage(signal);
    const link = linkPath(root, name);
    const unlink = async (): Promise<void> => {
      if ((await targetOf(copyLinkPath(root, name))) !== copyId) return;
      const directory = (await targetOf(link)) ?? '';
      await removeLink(link);
      this.#parts.reads.abort({ name, directory });
      await removeLink(copyLinkPath(root, name));
    };
    await explained(`remove ${link}`, unlink());
  }

  async isExposed(name: string, signal: AbortSignal): Promise<boolean> {
    const { root } = await this.#engineStorage(signal);
    return (await explained(`read ${root}`, linkedNames(root))).includes(name);
  }

  async rebind(nodeId: string, signal: AbortSignal): Promise<boolean> {
    const { root } = await this.#engineStorage(signal);
    let hasChanged = false;
    for (const name of await explained(`read ${root}`, linkedNames(root)))
      if (await this.#change(name, signal, (scope) => this.#rebind(scope, name, nodeId)))
        hasChanged = true;
    return hasChanged;
  }

  async label(volume: HostVolume, labels: StringMap, signal: AbortSignal): Promise<void> {
    const { name, directory } = volume;
    const { reads } = this.#parts;
    await this.#change(name, signal, async (scope) => {
      const before = await reads.look(volume, () => readNote(directory), signal);
      if (before === undefined || before.labels !== undefined) return;
      const note = { ...before, labels };
      if ((await usersOf(scope, name)).length === 0) {
        await unbind(scope, name);
        await bind(scope, note, { nodeId: '' });
      }
      await reads.look(volume, () => writeNote(directory, note), signal);
    });
  }

  async release(name: string, signal: AbortSignal): Promise<void> {
    const requireWithdrawn = async (): Promise<void> => {
      if (await this.isExposed(name, signal))
        throw new ShoalError(
          'unavailable',
          `volume ${name} has a standby, and is not mounted here`,
        );
    };
    if (await this.isExposed(name, signal))
      await explained(`read volume ${name}`, this.#withdrawIfGone(name, signal));
    await requireWithdrawn();
    const found = await this.#parts.volumes.find(name, signal);
    if (found === undefined || (await linkOf(found)) === undefined) return;
    await this.#change(name, signal, (scope) => requireWithdrawn().then(() => unbind(scope, name)));
  }

  claim(
    pair: MountedPair,
    labels: StringMap | undefined,
    signal: AbortSignal,
  ): Promise<ConversionTarget> {
    const claim = async (): Promise<ConversionTarget> => {
      if ((await readNote(pair.directory))?.labels === undefined)
        await this.#prepare(pair, labels, signal);
      return await targetAt(pair);
    };
    return explained(`prepare volume ${pair.name}`, this.#parts.reads.look(pair, claim, signal));
  }

  stage(
    { name, copyId }: Named,
    labels: StringMap,
    signal: AbortSignal,
  ): Promise<ConversionTarget> {
    return this.#change(name, signal, async ({ root }) => {
      const directory = await keptPath(root, copyId);
      await mkdir(directory, { recursive: true, mode: 0o700 });
      await writeNote(directory, { name, pairId: '', labels });
      return await targetAt({ name, directory });
    });
  }

  leave({ name, copyId }: Named, record: StoredRecord, signal: AbortSignal): Promise<void> {
    return this.#change(name, signal, async (scope) => {
      const { root, volumes } = scope;
      const staged = await keptPath(root, copyId);
      const note = await readNote(staged);
      if (note?.name === name && (await exists(staged))) {
        await removeLink(linkPath(root, name));
        await unbind(scope, name);
        const plain = await volumes.create(
          { name, labels: note.labels ?? {}, options: {} },
          signal,
        );
        requirePlain(plain);
        const isInUse = (await usersOf(scope, name)).some(({ isRunning }) => isRunning);
        await setAside(root, plain, { copyId: undefined, isInUse });
        await mkdir(dirname(plain.mountpoint), { recursive: true, mode: 0o711 });
        await writeRecordFile(recordBeside(plain.mountpoint), { name, record });
        await renameDurably(staged, plain.mountpoint);
      } else if ((await plainRecord(scope, name, record.lineage))?.state !== CopyState.copyLive)
        throw new ShoalError('corrupt', `the plain copy of volume ${name} is gone from this node`);
      if (note?.name === name) await rm(dirname(staged), { recursive: true, force: true });
    });
  }

  async kept(signal: AbortSignal): Promise<readonly KeptCopy[]> {
    const { root } = await this.#engineStorage(signal);
    return await explained(`read ${root}`, keptDirectories(root));
  }

  async removeKept(
    { name, copyId }: Named,
    onlyStale: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const copy = (await this.kept(signal)).find((one) => one.copyId === copyId);
    if (copy?.name === name)
      await explained(`remove ${copy.path}`, removeDirectory(copy, onlyStale, signal));
  }

  /** Nothing else withdraws a copy whose files were deleted by hand. */
  async #withdrawIfGone(name: string, signal: AbortSignal): Promise<void> {
    const { root } = await this.#engineStorage(signal);
    const copyId = (await targetOf(copyLinkPath(root, name))) ?? '';
    if (!(await exists(`${copiesDirectory(root)}/${copyId}`)))
      await this.withdraw({ name, copyId }, signal);
  }

  async #rebind(scope: BindingScope, name: string, nodeId: string): Promise<boolean> {
    const { volumes, root, signal } = scope;
    const directory = await targetOf(linkPath(root, name));
    const found = await volumes.find(name, signal);
    if (directory === undefined || (found && (await linkOf(found)))) return false;
    const note = await this.#parts.reads.look(
      { name, directory },
      () => readNote(directory),
      signal,
    );
    if (note?.name !== name) return false;
    await bind(scope, note, { nodeId });
    return true;
  }

  /** Only this writes a pair's first note, so a note that can be read shows that the pair is mounted. */
  async #prepare(
    { name, pairId, directory }: MountedPair,
    labels: StringMap | undefined,
    signal: AbortSignal,
  ): Promise<VolumeNote> {
    const top = dirname(directory);
    if (!(await exists(top)) || (await stat(top)).dev === (await stat(dirname(top))).dev)
      throw new ShoalError('unavailable', `the file system of volume ${name} is not mounted`);
    if (!(await exists(directory)) || (await readdir(directory)).length === 0) {
      const { root, securityOptions } = await this.#engineStorage(signal);
      const { uid = 0, gid = 0 } = remappedRoot(root, securityOptions) ?? {};
      await makeDirectory(directory, 0o755);
      await chown(directory, uid, gid);
    }
    const note = { name, pairId, labels };
    await writeNote(directory, note);
    return note;
  }

  async #change<Result>(
    name: string,
    signal: AbortSignal,
    work: (scope: BindingScope) => Promise<Result>,
  ): Promise<Result> {
    const scope = { ...this.#parts, root: (await this.#engineStorage(signal)).root, signal };
    return await explained(
      `set up volume ${name}`,
      this.#changes.run(name, () => work(scope), signal),
    );
  }

  async #engineStorage(signal: AbortSignal): Promise<EngineStorage> {
    const storage = this.#storage ?? (await this.#parts.storage(signal));
    this.#storage = storage;
    return storage;
  }
}

/** A volume that leads to a pair has no record in the engine's directory. */
async function plainRecord(
  { volumes, signal }: BindingScope,
  name: string,
  lineage: string,
): Promise<StoredRecord | undefined> {
  const found = await volumes.find(name, signal);
  const file = found && (await readRecordFile(recordBeside(found.mountpoint)));
  return file?.name === name && file.record.lineage === lineage ? file.record : undefined;
}

async function targetAt(
  place: Pick<HostVolume, 'name' | 'directory' | 'pairId'>,
): Promise<ConversionTarget> {
  const { directory } = place;
  const record = (await readRecordFile(recordBeside(directory)))?.record;
  const isEmpty = (await readdir(directory)).length === 0;
  const { bavail, bsize } = await statfs(directory);
  return { volume: { ...place, labels: {}, record, isEmpty }, freeBytes: bavail * bsize };
}
