// Updates the shipped paths in a volume. Each path is compared three ways: what was shipped, what
// is to be shipped, and what is there.
import { createHash, subtle } from 'node:crypto';
import {
  createReadStream,
  linkSync,
  lstatSync,
  renameSync,
  unlinkSync,
  type BigIntStats,
} from 'node:fs';
import { link, lstat, mkdir, open, readlink, rename, rm, rmdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { maxTreeBytes, type TreeEntry } from '../../../../common/pure/file-tree.ts';
import type { CopyUpdate, TreeSource } from '../../trees/port.ts';
import { unless } from '../file-errors.ts';
import { hold, openBeneath, openDirectory, pathIn } from './beneath.ts';
import { OpenWriters } from './open-writers.ts';
import { readShipped, recordName, writeShipped } from './shipped-record.ts';
import { settle, writeLeaf } from './unpack.ts';

/** The name in the volume of a tree that is one file. */
const singleName = 'file';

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

export async function sha256(bytes: Uint8Array): Promise<string> {
  return Buffer.from(await subtle.digest('SHA-256', bytes as Uint8Array<ArrayBuffer>)).toString(
    'hex',
  );
}

/** See `TreeHost.updateCopy`. `root` is the volume's directory, and the source has the host's ids. */
export async function updateCopy(
  root: string,
  source: TreeSource,
  signal: AbortSignal,
): Promise<CopyUpdate> {
  const record = await readShipped(root);
  const lacksFile = record.isFile && (await look(`${root}/${singleName}`)) === undefined;
  if (record.version === source.version && !lacksFile)
    return { conflicts: [], file: record.isFile ? await exposeFile(root) : undefined };
  const entries = await source.load();
  const isFile = entries[0]?.kind === 'file';
  const wanted = new Map<string, Wanted>();
  for (const entry of entries.filter(({ path }) => path.split('/')[0] !== recordName))
    wanted.set(isFile ? singleName : entry.path, { entry, signature: await signatureOf(entry) });
  const update = new Update(root, isFile, lacksFile ? new Map() : record.shipped);
  const checked =
    record.isEdited === false
      ? await unless(['ENOENT'], lstat(`${root}/${recordName}`))
      : undefined;
  await update.run(wanted, source.version, checked?.mtimeMs ?? 0, signal);
  return { conflicts: update.conflicts, file: isFile ? await exposeFile(root) : undefined };
}

class Update {
  readonly conflicts: string[] = [];
  readonly #root: string;
  /** New files are written here, where no container can reach them, and then moved into place. */
  readonly #scratch: string;
  readonly #isFile: boolean;
  readonly #writers = new OpenWriters();
  /** The paths that stay because later writes to a replaced or removed file would be lost. */
  readonly #held = new Set<string>();
  readonly #shipped: Map<string, readonly string[]>;

  constructor(root: string, isFile: boolean, shipped: ReadonlyMap<string, readonly string[]>) {
    this.#root = root;
    this.#scratch = `${dirname(root)}/shoal-scratch`;
    this.#isFile = isFile;
    this.#shipped = new Map(shipped);
  }

  async run(
    wanted: ReadonlyMap<string, Wanted>,
    version: string,
    uneditedAtMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const due = [...wanted].filter(([path, { signature }]) => this.#of(path).join() !== signature);
    // After a crash, both the old and the new content must count as shipped.
    const both = due.map(
      ([path, { signature }]) => [path, [...new Set([...this.#of(path), signature, ''])]] as const,
    );
    await this.#record('', new Map([...this.#shipped, ...both]));
    for (const path of [...this.#shipped.keys()].toSorted().toReversed()) {
      signal.throwIfAborted();
      const kept = wanted.get(path)?.entry.kind;
      if (path !== '' && (kept === undefined || this.#changesKind(path, kept)))
        await this.#inParent(path, (place) => this.#remove(path, place, kept !== undefined));
      if (kept === undefined && !this.#held.has(path)) this.#shipped.delete(path);
    }
    for (const [path, one] of due) {
      signal.throwIfAborted();
      const isDone =
        path === ''
          ? await placeDirectory(this.#root, one.entry)
          : await this.#inParent(path, (place) => this.#place(path, place, one));
      if (isDone === true) this.#shipped.set(path, [one.signature]);
      else this.#conflict(path);
    }
    const untouched = new Set(wanted.keys()).difference(new Map(due));
    const isWhole = this.conflicts.length === 0;
    const isEdited = !isWhole || (await this.#hasEdit(untouched, uneditedAtMs, signal));
    await this.#record(isWhole ? version : '', this.#shipped, isEdited);
  }

  /** The inventory finds only the edits that are newer than the record. */
  async #hasEdit(paths: Iterable<string>, sinceMs: number, signal: AbortSignal): Promise<boolean> {
    for (const path of paths) {
      signal.throwIfAborted();
      const status = await unless(['ENOENT', 'ENOTDIR', 'ELOOP'], lstat(`${this.#root}/${path}`));
      if (status?.isFile() !== true || status.ctimeMs < sinceMs) continue;
      const names = path.split('/');
      await using parent = await openBeneath(this.#root, names.slice(0, -1));
      const found = parent && (await look(pathIn(parent, names.at(-1))));
      if (found !== undefined && !this.#isShipped(path, found)) return true;
    }
    return false;
  }

  #of(path: string): readonly string[] {
    return this.#shipped.get(path) ?? [];
  }

  #isShipped(path: string, { content }: Found): boolean {
    return this.#of(path).some((signature) => signature.startsWith(`${content} `));
  }

  async #isHeld(path: string, { status }: Found): Promise<boolean> {
    if (status.isFile() && (await this.#writers.has(path, status))) this.#held.add(path);
    return this.#held.has(path);
  }

  #conflict(path: string): void {
    this.conflicts.push(this.#held.has(path) ? `${path} (open for writing)` : path);
  }

  #changesKind(path: string, kind: TreeEntry['kind']): boolean {
    return this.#of(path).some((signature) => signature !== '' && !signature.startsWith(kind));
  }

  #record(
    version: string,
    shipped: ReadonlyMap<string, readonly string[]>,
    isEdited?: boolean,
  ): Promise<void> {
    return writeShipped(this.#root, this.#scratch, {
      version,
      isFile: this.#isFile,
      isEdited,
      shipped,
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
    if (isDone) await parent.sync();
    return isDone;
  }

  /** A directory stays for as long as it holds something. */
  async #remove(path: string, place: string, isReplaced: boolean): Promise<boolean> {
    const found = await look(place);
    if (found === undefined) return false;
    if (!this.#isShipped(path, found) || (await this.#isHeld(path, found))) {
      if (!isReplaced) this.#conflict(path);
      return false;
    }
    if (found.content === 'directory')
      await unless(['ENOTEMPTY', 'EBUSY', 'ENOTDIR', 'ENOENT'], rmdir(place));
    else if (isUnchanged(place, found)) unlinkSync(place);
    return true;
  }

  /** Returns false if a container's file is in the way. */
  async #place(path: string, place: string, { entry, signature }: Wanted): Promise<boolean> {
    if (entry.kind === 'directory') return await placeDirectory(place, entry);
    const found = await look(place);
    if (found !== undefined && this.#isFile)
      return await this.#overwrite(place, found, { entry, signature });
    const isSame = found !== undefined && signature.startsWith(`${found.content} `);
    if (found !== undefined && (found.content === 'directory' || !this.#isShipped(path, found)))
      return isSame;
    if (found !== undefined && (await this.#isHeld(path, found))) return false;
    await rm(this.#scratch, { force: true });
    await writeLeaf(this.#scratch, entry);
    // The calls from here on are synchronous, to leave a container as little time as possible.
    if (!isUnchanged(place, found)) return false;
    if (found === undefined) linkSync(this.#scratch, place);
    else renameSync(this.#scratch, place);
    await rm(this.#scratch, { force: true });
    return true;
  }

  /** Running containers have the single file's inode mounted. Their later writes would be lost if it were replaced. */
  async #overwrite(place: string, found: Found, { entry, signature }: Wanted): Promise<boolean> {
    const start = entry.data.subarray(0, Number(found.status.size));
    const wasInterrupted =
      this.#of(singleName).includes(signature) && found.content === `file:${await sha256(start)}`;
    if (!this.#isShipped(singleName, found) && !wasInterrupted)
      return signature.startsWith(`${found.content} `);
    await using held = await hold(place);
    if (held === undefined || !(await held.stat()).isFile() || !isUnchanged(place, found))
      return false;
    await using file = await open(pathIn(held), 'w');
    await file.writeFile(entry.data);
    await settle(file, entry);
    return true;
  }
}

async function signatureOf({ kind, data, mode, uid, gid }: TreeEntry): Promise<string> {
  const content = kind === 'directory' ? kind : `${kind}:${await sha256(data)}`;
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

function isUnchanged(place: string, found: Found | undefined): boolean {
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
      throw new ShoalError('failedPrecondition', `a container has replaced the file in ${root}`);
    await rename(next, exposed);
  } finally {
    await rm(next, { force: true });
  }
  return exposed;
}
