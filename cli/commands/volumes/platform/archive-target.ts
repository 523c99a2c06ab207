import { randomBytes } from 'node:crypto';
import { lstatSync } from 'node:fs';
import { mkdir, open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { outputOrNothing } from '../../../../common/platform/programs.ts';
import { CliError, usageError } from '../../context.ts';
import { startTar } from './local-tar.ts';
import { writeFailure } from '../../../platform/private-file.ts';
import { at } from '../../../render/json-fields.ts';
import { printable } from '../../../render/text.ts';

/** Implements `ArchiveHost.save`. */
export async function saveArchive(
  { path, overwrite }: { readonly path: string; readonly overwrite: boolean },
  archive: AsyncIterable<Uint8Array>,
): Promise<readonly string[]> {
  const isFile = /\.(?:tar|tar\.gz|tgz)$/i.test(path);
  if (!isFile && /\.(?:zip|gz|t?xz|t?bz2|zst|7z)$/i.test(path))
    throw usageError(
      'an export is a .tar, a .tar.gz or a directory: for another format, export to - and use a pipe',
    );
  const target = resolve(path);
  const checkFree = (): void => {
    const stats = lstatSync(target, { throwIfNoEntry: false });
    const isReplaceable = isFile && stats?.isFile() === true;
    if (stats === undefined || (isReplaceable && overwrite)) return;
    const or = isReplaceable ? ', or replace it with --overwrite' : '';
    throw new CliError(`${printable(path)} already exists: give a new path${or}`);
  };
  const partial = join(dirname(target), `shoal-export-${randomBytes(4).toString('hex')}.partial`);
  try {
    checkFree();
    await (isFile ? store(partial, archive, /gz$/i.test(path)) : unpack(partial, archive));
    checkFree();
    await rename(partial, target);
  } catch (error) {
    // A read-only directory would keep its files.
    if (!isFile) outputOrNothing('chmod', ['-R', 'u+rwx', partial]);
    await rm(partial, { recursive: true, force: true }).catch(() => undefined);
    if (at(error, 'errno') === undefined) throw error;
    throw new CliError(`cannot write ${printable(path)}: ${writeFailure(error)}`, undefined, error);
  }
  const keepsOwners = isFile || process.geteuid?.() === 0;
  const warnings = keepsOwners
    ? []
    : ['the files now belong to you: to keep their owners, export to a .tar file'];
  if (!isFile && process.platform === 'darwin')
    warnings.push('of names that differ only in case, macOS keeps one: a .tar file keeps all');
  return warnings;
}

async function store(
  path: string,
  archive: AsyncIterable<Uint8Array>,
  isGzip: boolean,
): Promise<void> {
  await using file = await open(path, 'wx', 0o600);
  const write = (bytes: AsyncIterable<Uint8Array>): Promise<void> => writeFile(file, bytes);
  await (isGzip ? pipeline(archive, createGzip({ chunkSize: 65_536 }), write) : write(archive));
  await file.sync();
}

/** The directory is new, and tar neither accepts `..` in a name nor writes through a link that leads out of it. */
async function unpack(directory: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
  await mkdir(directory, { mode: 0o700 });
  await using tar = startTar('unpack', directory);
  tar.output.resume();
  // tar may exit at the end marker, but only the end of `archive` says that the export counts.
  for await (const bytes of archive)
    if (await new Promise((done) => tar.input.write(bytes, done))) await tar.succeeded();
  tar.input.end();
  await tar.succeeded();
  outputOrNothing('sync', ['-f', directory]);
}
