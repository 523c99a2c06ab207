import { createHash } from 'node:crypto';
import { createReadStream, lstatSync, statSync, type Stats } from 'node:fs';
import { opendir } from 'node:fs/promises';
import { addAbortSignal, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import type { ArchiveSource } from '../archives/port.ts';
import { CliError } from '../../context.ts';
import { readFailure } from '../../../platform/input.ts';
import { startTar } from './local-tar.ts';
import { at } from '../../../render/json-fields.ts';
import { printable } from '../../../render/text.ts';

/** The first bytes of other compressed files, in hex, by the program that unpacks them. */
const otherFormats = { xz: /^fd377a585a00/, zstd: /^28b52ffd/, bzip2: /^425a683.3141/ };
const magicBytes = 6;

interface Tree {
  readonly root: string;
  /** As `walk` yields them. */
  readonly leftOut: readonly string[];
}

/** Implements `ArchiveHost.open`. */
export async function openSource(
  path: string,
  leftOut: readonly string[],
  signal: AbortSignal,
): Promise<ArchiveSource> {
  try {
    const stats = path === '-' ? undefined : statSync(path);
    if (stats?.isDirectory() !== true)
      return { size: stats?.size ?? 0, read: (inner) => readArchive(path, inner) };
    const tree = {
      root: path,
      leftOut: leftOut.map((one) => Buffer.from(`./${one}`).toString('latin1')),
    };
    const measured = await measure(tree, signal);
    return { ...measured, read: (inner) => pack(tree, measured.fingerprint, inner) };
  } catch (error) {
    throw unreadable(path, error);
  }
}

async function* readArchive(path: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const shown = path === '-' ? 'standard input' : path;
  const input = addAbortSignal<Readable>(
    signal,
    path === '-' ? process.stdin : createReadStream(path),
  );
  try {
    const chunks = input[Symbol.asyncIterator]() as AsyncIterableIterator<Buffer, undefined>;
    let head = Buffer.alloc(0);
    while (head.length < magicBytes) {
      const { value } = await chunks.next();
      if (value === undefined) throw new CliError(printable(`${shown} holds no tar archive`));
      head = Buffer.concat([head, value]);
    }
    const magic = head.toString('hex', 0, magicBytes);
    const [other] = Object.entries(otherFormats).find(([, form]) => form.test(magic)) ?? [];
    if (other !== undefined)
      throw new CliError(
        printable(
          `${shown} is compressed with ${other}: pipe it through "${other} -dc", and import -`,
        ),
      );
    const all = async function* (): AsyncGenerator<Buffer, void> {
      yield head;
      yield* chunks;
    };
    if (!magic.startsWith('1f8b')) return yield* all();
    const plain = createGunzip({ chunkSize: 65_536 });
    // A failure also destroys `plain`, whose reader then throws it.
    pipeline(all, plain).catch(() => undefined);
    yield* plain as AsyncIterable<Buffer>;
  } catch (error) {
    throw unreadable(shown, error);
  }
}

async function* pack(
  tree: Tree,
  fingerprint: string,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const names = async function* (): AsyncGenerator<Buffer> {
    for await (const [path] of walk(tree, '.', signal)) yield Buffer.from(`${path}\0`, 'latin1');
  };
  try {
    await using tar = startTar('pack', tree.root, signal);
    const listed = pipeline(Readable.from(names()), tar.input);
    listed.catch(() => undefined);
    yield* tar.output as AsyncIterable<Buffer>;
    if ((await measure(tree, signal)).fingerprint !== fingerprint)
      throw new CliError(
        printable(
          `${tree.root} changed while it was read: stop whatever writes to it, and try again`,
        ),
      );
    await tar.succeeded();
    await listed;
  } catch (error) {
    throw unreadable(tree.root, error);
  }
}

async function measure(
  tree: Tree,
  signal: AbortSignal,
): Promise<{ size: number; fingerprint: string }> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const [path, stats] of walk(tree, '.', signal)) {
    const { size, blocks, nlink, mtimeMs, mode, uid, gid } = stats;
    if (stats.isFile()) bytes += Math.min(size, blocks * 512) / Math.max(1, nlink);
    hash.update(`${path}\0${size} ${mtimeMs} ${mode} ${uid} ${gid}\0`);
  }
  return { size: Math.round(bytes), fingerprint: hash.digest('hex') };
}

/** Yields everything but sockets, and follows no link. Latin-1 keeps every byte of a name that is not UTF-8. */
async function* walk(
  tree: Tree,
  path: string,
  signal: AbortSignal,
): AsyncGenerator<[string, Stats]> {
  signal.throwIfAborted();
  const full = Buffer.concat([Buffer.from(tree.root), Buffer.from(path.slice(1) || '/', 'latin1')]);
  const stats = lstatSync(full);
  if (!stats.isSocket()) yield [path, stats];
  if (!stats.isDirectory() || tree.leftOut.includes(path)) return;
  for await (const { name } of await opendir(full, { encoding: 'latin1' }))
    yield* walk(tree, `${path}/${name}`, signal);
}

function unreadable(path: string, error: unknown): unknown {
  if (at(error, 'errno') === undefined) return error;
  const reason = readFailure(error);
  const failed = at(error, 'path');
  const why = reason.startsWith('Z_') ? 'its gzip data is incomplete or damaged' : reason;
  return new CliError(
    printable(`cannot read ${typeof failed === 'string' ? failed : path}: ${why}`),
    undefined,
    error,
  );
}
