import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type {
  BackupContainers,
  BackupFiles,
  Repository,
  StagedRestore,
  StoredSnapshot,
} from '../../../worker/backups/port.ts';
import type { KeptName, ShadowCopies } from '../../../worker/backups/shadow-port.ts';

import type { FakeEngine } from '../../lib/fakes/engine/fake-engine.ts';
import type { Incarnation } from '../machines/incarnation.ts';
import type { NodeCopies, Staged } from './node-copies.ts';
import type { RepositoryChecker } from '../../../worker/backups/check-port.ts';

/** The snapshots of each repository, by its location. All nodes reach it at all times. */
export type BackupStorage = Map<string, Snapshot[]>;

interface Snapshot extends StoredSnapshot {
  readonly writes: readonly number[];
}

export interface RepositoryParts {
  readonly storage: BackupStorage;
  readonly copies: NodeCopies;
  readonly files: RestoreFiles;
  /** Returns the id, time and host name of a new snapshot. */
  readonly stamp: () => Pick<StoredSnapshot, 'id' | 'timeMs' | 'hostname'>;
  /** Waits for as long as saving or restoring a tree takes. */
  readonly work: (signal: AbortSignal) => Promise<void>;
}

/** A restic repository that holds trees. Simulated users set no retention and no backup command. */
export function simRepository(parts: RepositoryParts, location: string): Repository {
  const { storage, copies, files, stamp, work } = parts;
  const all = (): Snapshot[] => storage.get(location) ?? [];
  const find = (id: string): Snapshot => {
    const found = all().find((snapshot) => snapshot.id === id);
    if (found === undefined) throw new ShoalError('notFound', `no snapshot ${id}`);
    return found;
  };
  return {
    snapshots: async () => storage.get(location)?.slice(),
    create: async () => void storage.set(location, all()),
    saveTree: async ({ directory, tag }, signal) => {
      const writes = files.filled.get(directory) ?? copies.writesOf(copies.nameOf(directory));
      await work(signal);
      const snapshot = { ...stamp(), originalId: '', tags: tag.split(','), writes };
      all().push(snapshot);
      return { id: snapshot.id, sizeBytes: writes.length, gaps: '' };
    },
    setTags: async (id, tags) => {
      const old = find(id);
      all()[all().indexOf(old)] = { ...old, id: stamp().id, originalId: id, tags };
    },
    remove: async (ids) => {
      const kept = all().filter(({ id }) => !ids.includes(id));
      storage.set(location, kept);
    },
    restoredBytes: async ({ sizeBytes }) => sizeBytes,
    restore: async (id, target, signal) => {
      await work(signal);
      files.filled.set(target, find(id).writes);
    },
    // Only the claim of the location is a file, and only its name is read.
    saveFile: async ({ tag, content }, signal) => {
      let sizeBytes = 0;
      for await (const { length } of content(signal)) sizeBytes += length;
      const snapshot = { ...stamp(), originalId: '', tags: tag.split(','), writes: [] };
      all().push(snapshot);
      return { id: snapshot.id, sizeBytes, gaps: '' };
    },
    prune: async () => undefined,
    dump: notSimulated,
  };
}

/** The simulated storage loses nothing. */
export function simChecker(storage: BackupStorage, location: string): RepositoryChecker {
  const none = new Set<string>();
  const flags = { hasCorruptIndex: false, hasCorruptTree: false, hasUnlistedPacks: false };
  return {
    identify: async () => (storage.has(location) ? location : ''),
    scan: async () => ({ ...flags, lostPacks: none, lostBlobs: none, suspectFiles: none }),
    corruptAmong: async () => [],
    snapshotsUsing: async () => none,
    setAside: notSimulated,
    rebuildIndex: notSimulated,
    testRestore: notSimulated,
  };
}

/** Pauses the containers of one daemon's backups. They resume when the daemon ends. */
export function simContainers(engine: FakeEngine, life: Incarnation): BackupContainers {
  return {
    pause: async (ids) => {
      const paused = engine.containers().filter(({ id }) => ids.includes(id));
      const set = (isPaused: boolean): void => {
        for (const one of paused)
          Object.assign(one, { isPaused: isPaused && one.status === 'running' });
      };
      set(true);
      const forget = life.onEnd(() => set(false));
      return {
        [Symbol.asyncDispose]: async () => {
          set(false);
          forget();
        },
      };
    },
    output: notSimulated,
    resumeLeftovers: async () => [],
    isHeld: (id) => engine.containers().some((one) => one.id === id && one.isPaused) || undefined,
    wasMounted: async () => false,
  };
}

function simSurveys(copies: NodeCopies): Pick<ShadowCopies, 'survey' | 'estimate'> {
  return {
    survey: async ({ name }) => ({
      entries: 1,
      sizeBytes: copies.writesOf(name).length,
      changedBytes: 0,
    }),
    estimate: async ({ name }) => {
      const missing = { entries: 1, sizeBytes: copies.writesOf(name).length };
      return { ...missing, changedBytes: 0, missing, isClone: false, work: '/shadows' };
    },
  };
}

/** A shadow copy ends with its daemon, unless a checkpoint keeps it. */
export function simShadows(
  { copies, files }: Pick<RepositoryParts, 'copies' | 'files'>,
  delay: () => Promise<void>,
): ShadowCopies {
  const { space } = copies;
  const keyOf = ({ id, name }: KeptName): string => `${id}.${name}`;
  return {
    ...simSurveys(copies),
    open: async ({ name }) => {
      const path = `/shadows/${name}`;
      const lost = new AbortController();
      space.require('a local copy');
      return {
        path,
        isClone: false,
        lost: lost.signal,
        giveUp: (cause) => lost.abort(cause),
        work: path,
        watchDisk: () => undefined,
        update: delay,
        finish: async () => {
          await delay();
          files.filled.set(path, copies.writesOf(name));
          space.require('a local copy');
        },
        keep: async (id) => {
          await delay();
          copies.checkpoints.set(keyOf({ id, name }), { id, name, writes: files.filled.get(path) });
        },
        continues: async () => false,
        remember: async () => undefined,
        [Symbol.asyncDispose]: async () => {
          files.filled.delete(path);
        },
      };
    },
    removeLeftovers: async () => undefined,
    kept: async () =>
      [...copies.checkpoints].map(([path, { id, name, writes }]) => ({
        id,
        name,
        path,
        isLost: !writes,
      })),
    freedBy: async () => ({ bytes: 0, inodes: 0 }),
    keptTree: async (copy) => copies.checkpoints.get(keyOf(copy))?.writes && keyOf(copy),
    copyTree: async (tree, target) => {
      await delay();
      files.filled.set(target, copies.checkpoints.get(tree)?.writes ?? []);
    },
    removeKept: async (copy) => {
      await delay();
      copies.checkpoints.delete(keyOf(copy));
    },
  };
}

/** The file operations of restores. A swap has two steps, and the volume is empty between them. */
export class RestoreFiles implements BackupFiles {
  /** The restored trees and the shadow copies, by directory. */
  readonly filled = new Map<string, readonly number[]>();
  readonly #copies: NodeCopies;
  readonly #staged: Map<string, Staged>;
  readonly #between: () => Promise<void>;

  /** @param between waits between the two steps of a swap */
  constructor(copies: NodeCopies, between: () => Promise<void>) {
    this.#between = between;
    this.#copies = copies;
    this.#staged = copies.staged;
  }

  async renewChangeTimes(): Promise<boolean> {
    return true;
  }

  async staged({ name }: HostVolume): Promise<Staged | undefined> {
    return this.#staged.get(name);
  }

  async stage(
    { name }: HostVolume,
    restore: StagedRestore,
    fill: (target: string) => Promise<void>,
  ): Promise<void> {
    const target = `${restore.operationId}/${name}`;
    await fill(target);
    this.#copies.space.require('a restored copy');
    const writes = this.filled.get(target) ?? [];
    this.#staged.set(name, { ...restore, writes, isSwapped: false, old: undefined });
  }

  async stageReplaced({ name }: HostVolume, operationId: string, undoneId: string, keepAs: string) {
    const writes = this.#copies.replacedOf(name).get(undoneId);
    this.#staged.set(name, { operationId, keepAs, undoneId, writes, isSwapped: false });
  }

  async removeReplaced({ name }: HostVolume, id: string): Promise<void> {
    this.#copies.replacedOf(name).delete(id);
  }

  async swap({ name }: HostVolume): Promise<void> {
    const staged = this.#staged.get(name);
    if (staged === undefined) throw new ShoalError('notFound', 'nothing is staged');
    const old = this.#copies.writesOf(name);
    staged.old = old;
    this.#copies.store(name, []);
    await this.#between();
    const lost = [...old, ...this.#copies.writesOf(name)];
    this.#copies.store(name, staged.writes);
    staged.isSwapped = true;
    // Simulated users undo only data rollbacks, so nothing else is kept.
    if (staged.keepAs) this.#copies.replacedOf(name).set(staged.keepAs, old);
    this.#copies.replacedOf(name).delete(staged.undoneId);
    this.#copies.restored(name, staged.operationId, lost);
  }

  async isUnsettled({ name }: HostVolume): Promise<boolean> {
    return this.#staged.get(name)?.old !== undefined;
  }

  hasLeftovers(volume: HostVolume): Promise<boolean> {
    return this.isUnsettled(volume);
  }

  async settle({ name }: HostVolume): Promise<void> {
    const staged = this.#staged.get(name);
    if (staged?.old === undefined) return;
    if (!staged.isSwapped) this.#copies.store(name, staged.old);
    staged.old = undefined;
  }

  async discard(volume: HostVolume): Promise<void> {
    await this.settle(volume);
    this.#staged.delete(volume.name);
  }
}

function notSimulated(): never {
  throw new ShoalError('failedPrecondition', 'this kind of backup is not simulated');
}
