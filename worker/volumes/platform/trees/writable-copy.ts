// Updates the shipped paths in a volume. Each path is compared three ways: what was shipped, what
// is to be shipped, and what is there.
import { createHash, hash, randomUUID, subtle } from 'node:crypto';
import {
  createReadStream,
  existsSync,
  linkSync,
  lstatSync,
  renameSync,
  unlinkSync,
  type BigIntStats,
} from 'node:fs';
import {
  glob,
  link,
  lstat,
  lutimes,
  mkdir,
  mkdtemp,
  open,
  readlink,
  rename,
  rm,
  rmdir,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { refused } from '../../../../common/pure/errors.ts';
import { maxTreeBytes, type TreeEntry } from '../../../../common/pure/stacks/file-tree.ts';
import type { CopyMode, CopyUpdate, FileWork, TreeSource } from '../../trees/port.ts';
import { unless } from '../file-errors.ts';
import { hold, openBeneath, openDirectory, pathIn } from './beneath.ts';
import { hasLoggedWrites, isDatabase, keptPath, moveAside, moveWithLogs } from './kept-versions.ts';
import { OpenWriters } from './open-writers.ts';
import { readShipped, recordName, writeShipped } from './shipped-record.ts';
import { settle } from './settle.ts';
import { batchesOf, hasContentOf, type BulkFiles } from './bulk-files.ts';

/** The name in the volume of a tree that is one file. */
const singleName = 'file';
const pathsAtOnce = 8;
const runId = randomUUID();

/** What is at a path. `content` is the first word of a signature. */
interface Found {
  readonly content: string;
  readonly status: BigIntStats;
}

interface Wanted {
  readonly entry: TreeEntry;
  /** The kind with the digest, a space, and the mode with the owner. */
  readonly signature: string;
}

/**
 * How what is at a path stands in the way of an update.
 * - `same`: it needs no replacement.
 * - `shipped`: no container has changed it.
 * - `open`: the same, but a process holds it open for writing.
 * - `changed`: it is a container's version of an ordinary file.
 * - `guarded`: it is a container's version of a database, an open file or a directory.
 */
type Occupant = 'same' | 'shipped' | 'open' | 'changed' | 'guarded';

export async function sha256(bytes: Uint8Array): Promise<string> {
  return Buffer.from(await subtle.digest('SHA-256', bytes as Uint8Array<ArrayBuffer>)).toString(
    'hex',
  );
}

/** One update of a writable copy. `stage` writes the new files beside the volume, and `apply` moves them into place. */
export class StagedUpdate implements AsyncDisposable {
  readonly #root: string;
  readonly #version: string;
  readonly #files: BulkFiles;
  readonly #conflicts: string[] = [];
  readonly #keptPaths: string[] = [];
  #writers = this.#newWriters();
  /** The paths that stay because later writes to a replaced or removed file would be lost. */
  readonly #held = new Set<string>();
  /** The paths that differ from what was shipped, with their directories. */
  readonly #needed = new Set(['']);
  readonly #wanted = new Map<string, Wanted>();
  /** The inodes of the paths that had the wanted content during `stage`. */
  readonly #inodes = new Map<string, number>();
  /** The new directories that were moved into place with their content. */
  readonly #moved = new Set<string>();
  readonly #unflushed = new Set<string>();
  #shipped = new Map<string, readonly string[]>();
  #kept = new Map<string, readonly string[]>();
  #mode: CopyMode = 'start';
  #deployId = '';
  #hasRestored = false;
  #isFile = false;
  #appliedAtMs = 0;
  /** No container can reach this directory. Undefined if the copy has the version. */
  #staged: { path: string; atMs: number; record: BigIntStats | undefined } | undefined;

  /** `root` is the volume's directory. */
  constructor(root: string, version: string, files: BulkFiles) {
    this.#root = root;
    this.#version = version;
    this.#files = files;
  }

  /** `load` returns the host's ids. */
  async stage(load: TreeSource['load'], work: FileWork): Promise<void> {
    const root = this.#root;
    const staging = `${dirname(this.#root)}/shoal-staged`;
    await rm(staging, { recursive: true, force: true });
    const record = await unless(['ENOENT'], lstat(`${root}/${recordName}`, { bigint: true }));
    const { isFile, version, shipped, kept } = await readShipped(root);
    const lacksFile = isFile && (await look(`${root}/${singleName}`)) === undefined;
    this.#isFile = isFile;
    if (version === this.#version && !lacksFile) return;
    if (!lacksFile) this.#shipped = new Map(shipped);
    this.#kept = new Map(kept);
    await mkdir(staging, { mode: 0o700 });
    const staged = await mkdtemp(`${staging}/${runId}`);
    this.#staged = { path: staged, atMs: (await lstat(staged)).ctimeMs, record };
    const present = await this.#files.read(root, this.#shipped.keys(), work);
    const entries = await load([...present.values()]);
    this.#isFile = entries[0]?.kind === 'file';
    const needed = this.#needed;
    for (const batch of batchesOf(entries, 'checking', work)) {
      for (const entry of batch.filter(({ path }) => path.split('/')[0] !== recordName)) {
        const path = this.#isFile ? singleName : entry.path;
        const signature = await signatureOf(entry);
        this.#wanted.set(path, { entry, signature });
        const found = present.get(path);
        if (hasContentOf(entry, found)) this.#inodes.set(path, found.inode);
        if (this.#of(path).join() === signature) continue;
        for (let one = path; !needed.has(one); one = parentOf(one)) needed.add(one);
      }
      await setImmediate();
    }
    const written = entries.filter(({ path }) => needed.has(path));
    await this.#files.write(`${staged}/root`, written, work);
  }

  /** False once another update, a restore or a move has replaced the record. */
  isStagedFor(version: string): boolean {
    if (version !== this.#version || !this.#staged || !existsSync(this.#staged.path)) return false;
    return isUnchanged(`${this.#root}/${recordName}`, { status: this.#staged.record });
  }

  /**
   * The paths that only the mode `accepted` replaces. A tree that is one file has the empty path.
   * @param isEarly the old task may yet stop and close its files
   */
  async guardedPaths(isEarly: boolean): Promise<readonly string[]> {
    this.#writers = this.#newWriters();
    const guarded: string[] = [];
    for (const [path, wanted] of this.#due().filter(([one]) => one !== '')) {
      await this.#inParent(path, async (place) => {
        const found = await look(place);
        // `apply` first removes what was shipped as another kind.
        if (!found || (this.#isObsolete(path) && this.#isShipped(path, found))) return false;
        const occupant = await this.#occupantOf(path, place, found, wanted);
        if (occupant === 'guarded' || (occupant === 'open' && !isEarly))
          guarded.push(this.#isFile ? '' : path);
        return false;
      });
    }
    return guarded;
  }

  async apply(work: FileWork & Pick<TreeSource, 'mode' | 'deployId'>): Promise<CopyUpdate> {
    this.#mode = work.mode ?? 'start';
    this.#deployId = work.deployId ?? '';
    this.#writers = this.#newWriters();
    this.#held.clear();
    if (this.#staged !== undefined) await this.#change(this.#staged.atMs, work);
    const file = this.#isFile ? await exposeFile(this.#root) : undefined;
    return { conflicts: this.#conflicts, kept: this.#keptPaths.toSorted(), file };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#staged !== undefined) await rm(this.#staged.path, { recursive: true, force: true });
  }

  #newWriters(): OpenWriters {
    return new OpenWriters(() => this.#files.run('openFiles'));
  }

  /** A container may have removed or replaced the directory of a changed file. */
  #due(): readonly (readonly [string, Wanted])[] {
    return [...this.#wanted].filter(
      ([path, { signature }]) =>
        this.#of(path).join() !== signature || (path !== '' && this.#needed.has(path)),
    );
  }

  async #change(stagedAtMs: number, work: FileWork): Promise<void> {
    const wanted = this.#wanted;
    const due = this.#due();
    const gone = [...this.#shipped.keys()].filter((path) => this.#isObsolete(path));
    // After a crash, the old content, the new content and none must all count as shipped.
    const both = [...gone, ...due.map(([path]) => path)].map((path): [string, string[]] => [
      path,
      [...new Set([...this.#of(path), wanted.get(path)?.signature ?? '', ''])],
    ]);
    await this.#record('', new Map([...this.#shipped, ...both]));
    this.#appliedAtMs = Math.floor((await lstat(`${this.#root}/${recordName}`)).mtimeMs);
    for (const [path = ''] of batchesOf(gone.toSorted().toReversed(), 'removing', work, 1)) {
      if (path !== '') await this.#inParent(path, (at) => this.#remove(path, at, wanted.has(path)));
      if (!wanted.has(path) && !this.#held.has(path)) this.#shipped.delete(path);
    }
    const directories = due.filter(([, { entry }]) => entry.kind === 'directory');
    const leaves = due.filter(([, { entry }]) => entry.kind !== 'directory');
    for (const batch of batchesOf(directories, 'placing', work, 1)) await this.#ship(batch);
    for (const batch of batchesOf(leaves, 'placing', work, pathsAtOnce)) await this.#ship(batch);
    // Removing a link changes the file's ctime, which must precede the record.
    await this[Symbol.asyncDispose]();
    for (const batch of batchesOf([...this.#unflushed], 'flushing', work, pathsAtOnce))
      await Promise.all(batch.map((path) => flushDirectory(this.#root, path)));
    const untouched = new Set(wanted.keys()).difference(new Map(due));
    const isWhole = this.#conflicts.length === 0;
    const isEdited =
      !isWhole || this.#hasRestored || (await this.#hasEdit(untouched, stagedAtMs, work.signal));
    await this.#record(isWhole ? this.#version : '', this.#shipped, isEdited);
  }

  async #ship(batch: readonly (readonly [string, Wanted])[]): Promise<void> {
    const placed = batch.map(async ([path, one]) => {
      if (path === '') return await placeDirectory(this.#root, one.entry);
      if (this.#moved.has(parentOf(path))) this.#moved.add(path);
      return this.#moved.has(path) || this.#inParent(path, (at) => this.#place(path, at, one));
    });
    await Promise.allSettled(placed);
    for (const [index, [path, { signature }]] of batch.entries())
      if ((await placed[index]) === true) this.#shipped.set(path, [signature]);
      else this.#conflict(path);
  }

  /** The inventory finds only the edits that are newer than the record. */
  async #hasEdit(paths: Set<string>, sinceMs: number, signal: AbortSignal): Promise<boolean> {
    const changed = await this.#files.run(
      'changedSince',
      this.#root,
      [...paths],
      this.#inodes,
      sinceMs,
    );
    for (const path of changed.filter(Boolean)) {
      signal.throwIfAborted();
      const names = path.split('/');
      await using parent = await openBeneath(this.#root, names.slice(0, -1));
      const found = parent && (await look(pathIn(parent, names.at(-1))));
      if (found?.status.isFile() === true && !this.#isShipped(path, found)) return true;
    }
    return false;
  }

  #of(path: string): readonly string[] {
    return this.#shipped.get(path) ?? [];
  }

  #isShipped(path: string, { content }: Pick<Found, 'content'>): boolean {
    return this.#of(path).some((signature) => signature.startsWith(`${content} `));
  }

  async #isHeld(path: string, { status }: Found): Promise<boolean> {
    if (status.isFile() && (await this.#writers.has(path, status))) this.#held.add(path);
    return this.#held.has(path);
  }

  #conflict(path: string): void {
    this.#conflicts.push(this.#held.has(path) ? `${path} (open for writing)` : path);
  }

  #isObsolete(path: string): boolean {
    const kind = this.#wanted.get(path)?.entry.kind;
    return !kind || this.#of(path).some((one) => one !== '' && !one.startsWith(kind));
  }

  #record(
    version: string,
    shipped: ReadonlyMap<string, readonly string[]>,
    isEdited?: boolean,
  ): Promise<void> {
    return writeShipped(this.#root, `${dirname(this.#root)}/shoal-scratch`, {
      version,
      isFile: this.#isFile,
      isEdited,
      shipped,
      kept: this.#kept,
    });
  }

  /** Runs `change` on a path that leads through no link. Returns undefined if its parent is not a directory. */
  async #inParent(
    path: string,
    change: (place: string) => Promise<boolean>,
  ): Promise<boolean | undefined> {
    const names = path.split('/');
    await using parent = await openBeneath(this.#root, names.slice(0, -1));
    if (parent === undefined) return undefined;
    const isDone = await change(pathIn(parent, names.at(-1)));
    if (isDone) this.#unflushed.add(parentOf(path));
    return isDone;
  }

  async #occupantOf(path: string, place: string, found: Found, wanted?: Wanted): Promise<Occupant> {
    const isSame = wanted?.signature.startsWith(`${found.content} `) === true;
    if (found.content === 'directory' || wanted?.entry.kind === 'directory')
      return isSame ? 'same' : 'guarded';
    const hasLog = hasLoggedWrites(place) && !this.#shipped.has(`${path}-wal`);
    if (!hasLog && (this.#isShipped(path, found) || (await this.#isTorn(found, wanted))))
      return !this.#isFile && (await this.#isHeld(path, found)) ? 'open' : 'shipped';
    if (isSame || (wanted && this.#keepsContent(path, wanted))) return 'same';
    const isOpen = await this.#isHeld(path, found);
    return hasLog || isOpen || (await isDatabase(this.#root, path, place)) ? 'guarded' : 'changed';
  }

  /** True if the project has changed only the file's mode or owner. */
  #keepsContent(path: string, { signature }: Wanted): boolean {
    const [content = ''] = signature.split(' ');
    return this.#of(path).length === 1 && this.#isShipped(path, { content });
  }

  /** True if a crash has interrupted `overwrite`. */
  async #isTorn({ content, status }: Found, wanted: Wanted | undefined): Promise<boolean> {
    if (!this.#isFile || !wanted || !this.#of(singleName).includes(wanted.signature)) return false;
    return content === `file:${await sha256(wanted.entry.data.subarray(0, Number(status.size)))}`;
  }

  /** The container's version that was moved aside when the path had this signature, which is empty for no file. */
  #keptFor(path: string, place: string, signature: string): string | undefined {
    if (this.#mode !== 'rollback') return undefined;
    const [id = '', , ...signatures] = this.#kept.get(path) ?? [];
    const kept = keptPath(place, id);
    return signatures.includes(signature) && !isUnchanged(kept) ? kept : undefined;
  }

  #moveAside(path: string, place: string): void {
    const id = moveAside(place);
    this.#kept.set(path, [id, this.#deployId, ...(this.#shipped.get(path) ?? [''])]);
    this.#keptPaths.push(keptPath(path, id));
  }

  #restore(path: string, kept: string, place: string): void {
    this.#kept.delete(path);
    moveWithLogs(kept, place);
    this.#hasRestored = true;
  }

  /** A directory stays for as long as it holds something. A changed file that has left the project stays as the container's own. */
  async #remove(path: string, place: string, isReplaced: boolean): Promise<boolean> {
    const found = await look(place);
    if (found === undefined) return false;
    const kept = isReplaced ? undefined : this.#keptFor(path, place, '');
    if (found.content === 'directory') {
      if (!this.#isShipped(path, found)) return false;
      await unless(['ENOTEMPTY', 'EBUSY', 'ENOTDIR', 'ENOENT'], rmdir(place));
    } else {
      const occupant = await this.#occupantOf(path, place, found);
      if (!isUnchanged(place, found)) return false;
      if (occupant === 'shipped') unlinkSync(place);
    }
    if (kept !== undefined && isUnchanged(place)) this.#restore(path, kept, place);
    return true;
  }

  /** Returns false if a container's file stays in the way. */
  async #place(path: string, place: string, wanted: Wanted): Promise<boolean> {
    const { entry, signature } = wanted;
    const staged = join(`${this.#staged?.path}/root`, entry.path);
    const found = await look(place);
    const occupant = found && (await this.#occupantOf(path, place, found, wanted));
    if (occupant === 'same') {
      if (this.#of(path).join() !== signature) await settleAt(place, entry);
      return true;
    }
    const kept = this.#keptFor(path, place, signature);
    const isInWay = occupant !== undefined && occupant !== 'shipped';
    const mayMove = this.#mode === 'accepted' || (this.#mode !== 'start' && occupant === 'changed');
    if (isInWay && !mayMove) return false;
    // No rollback returns to a version that an earlier deploy has kept.
    if (this.#deployId !== '' && this.#kept.get(path)?.[1] !== this.#deployId)
      this.#kept.delete(path);
    if (found && this.#isFile && !isInWay && !kept) return await overwrite(place, found, entry);
    // What a container has compiled from the old file since `stage` must look outdated.
    await lutimes(staged, this.#appliedAtMs / 1000, this.#appliedAtMs / 1000);
    // The calls from here on are synchronous, to leave a container as little time as possible.
    if (!isUnchanged(place, found)) return false;
    if (isInWay) this.#moveAside(path, place);
    if (kept !== undefined) this.#restore(path, kept, place);
    else if (occupant === 'shipped' || entry.kind === 'directory') renameSync(staged, place);
    else linkSync(staged, place);
    if (kept === undefined && entry.kind === 'directory') this.#moved.add(path);
    return true;
  }
}

/** Running containers have the single file's inode mounted. Their later writes would be lost if it were replaced. */
async function overwrite(place: string, found: Found, entry: TreeEntry): Promise<boolean> {
  await using held = await hold(place);
  if (held === undefined || !(await held.stat()).isFile() || !isUnchanged(place, found))
    return false;
  await using file = await open(pathIn(held), 'w');
  await file.writeFile(entry.data);
  await settle(file, entry);
  return true;
}

async function settleAt(place: string, entry: TreeEntry): Promise<void> {
  await using held = await hold(place);
  const status = await held?.stat();
  if (!held || !(status?.isFile() || status?.isDirectory()) || entry.kind === 'link') return;
  await using file = await open(pathIn(held));
  await settle(file, entry);
}

/** Removes what earlier runs of the daemon have staged below the engine's root. */
export async function removeAbandoned(cwd: string): Promise<void> {
  for await (const path of glob('volumes/*/shoal-staged/*', { cwd }))
    if (!path.includes(runId)) await rm(join(cwd, path), { recursive: true, force: true });
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}

async function flushDirectory(root: string, path: string): Promise<void> {
  await using directory = await openBeneath(root, path.split('/').filter(Boolean));
  await directory?.sync();
}

async function signatureOf({ kind, data, mode, uid, gid }: TreeEntry): Promise<string> {
  const digest = data.length < 65_536 ? hash('sha256', data) : await sha256(data);
  const content = kind === 'directory' ? kind : `${kind}:${digest}`;
  return `${content} ${mode}:${uid}:${gid}`;
}

/** True when the content at `place` is that of one of the signatures. */
export async function hasSignature(place: string, signatures: readonly string[]): Promise<boolean> {
  const found = await look(place);
  return found !== undefined && signatures.some((one) => one.startsWith(`${found.content} `));
}

async function look(place: string): Promise<Found | undefined> {
  await using held = await hold(place);
  if (held === undefined) return undefined;
  const status = await held.stat({ bigint: true });
  if (status.isDirectory()) return { content: 'directory', status };
  if (status.isSymbolicLink()) {
    const target = await unless(['ENOENT', 'EINVAL'], readlink(place, 'buffer'));
    return { content: target ? `link:${await sha256(target)}` : 'other', status };
  }
  if (!status.isFile() || status.size > maxTreeBytes) return { content: 'other', status };
  const digest = createHash('sha256');
  for await (const piece of createReadStream(pathIn(held), { end: maxTreeBytes }))
    digest.update(piece as Buffer);
  return { content: `file:${digest.digest('hex')}`, status };
}

function isUnchanged(place: string, found?: { status: BigIntStats | undefined }): boolean {
  const now = lstatSync(place, { bigint: true, throwIfNoEntry: false });
  const then = found?.status;
  return now?.ino === then?.ino && now?.ctimeNs === then?.ctimeNs && now?.size === then?.size;
}

/** Returns false if something else is in the way. */
async function placeDirectory(place: string, entry: TreeEntry): Promise<boolean> {
  await unless(['EEXIST'], mkdir(place, { mode: 0o700 }));
  await using directory = await openDirectory(place);
  if (directory !== undefined) await settle(directory, entry);
  return directory !== undefined;
}

export function exposedFile(root: string): string {
  return `${dirname(root)}/shoal-file`;
}

/**
 * Returns a hard link to the single file, beside the volume. The engine follows links in the source
 * of a bind mount, so it must never get a path that a container can replace.
 */
async function exposeFile(root: string): Promise<string> {
  const exposed = exposedFile(root);
  const next = `${exposed}.new`;
  await rm(next, { force: true });
  try {
    await link(`${root}/${singleName}`, next);
    if (!(await lstat(next)).isFile())
      throw refused(`a container has replaced the file in ${root}`);
    await rename(next, exposed);
  } finally {
    await rm(next, { force: true });
  }
  return exposed;
}
