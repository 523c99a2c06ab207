import { mkdir, open, readdir, rename, rm, stat, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { member, numberOf, textOf } from '../../../common/platform/engine/parse.ts';
import { hostFiles, syncDirectory } from '../../../common/platform/host-files.ts';
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import { tryParseJson } from '../../../common/pure/text/json.ts';
import { replaceFile } from '../../../common/run/replace-file.ts';
import type { CopySpec } from '../../../proto/ports/standby-host.ts';
import { readText, unlessAbsent } from './run-files.ts';
import { runTool } from './tools.ts';

const mebibyte = 2 ** 20;
/** ext4's limit for a file. */
const maxCopyBytes = 2 ** 44 - mebibyte;
/** Positions in the output of `get-gi`. */
const field = {
  bitmapId: 1,
  consistent: 4,
  upToDate: 5,
  connected: 7,
  fullSync: 8,
  peerOutdated: 9,
};
const idPattern = /^[a-z0-9]{1,63}$/;
/** Marks the directory of a copy that is being created or deleted. */
const unfinished = '.partial';

/** The content of `copy.json`. */
export interface CopyRecord extends CopySpec {
  readonly isFormatted: boolean;
}

/** Ids become parts of paths, commands and DRBD's configuration. */
function checkId(id: string): void {
  if (!idPattern.test(id)) throw invalid(`${JSON.stringify(id)} is no valid id`);
}

/** The copies' files. It keeps the records in memory, so that a failed disk hides no running copy. */
export class CopyFiles {
  readonly directory: string;
  readonly #records = new Map<string, CopyRecord>();

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async load(directory: string): Promise<CopyFiles> {
    const files = new CopyFiles(directory);
    for (const name of (await unlessAbsent(readdir(directory))) ?? []) {
      if (name.endsWith(unfinished))
        await rm(`${directory}/${name}`, { recursive: true, force: true });
      if (!idPattern.test(name)) continue;
      const record = parseRecord(await readText(`${directory}/${name}/copy.json`));
      if (record?.copyId === name) files.#records.set(name, record);
    }
    return files;
  }

  get records(): ReadonlyMap<string, CopyRecord> {
    return this.#records;
  }

  path(copyId: string, file: 'image' | 'meta' | 'unflushed'): string {
    checkId(copyId);
    return `${this.directory}/${copyId}/${file}`;
  }

  /** False only if the image is known to be gone. */
  async mayExist(copyId: string): Promise<boolean> {
    return (
      (await unlessAbsent(stat(this.path(copyId, 'image'))).catch(() => 'unreadable')) !== undefined
    );
  }

  async create(copy: CopySpec, signal: AbortSignal): Promise<void> {
    const { name, pairId, copyId, sizeBytes, minor, port } = copy;
    checkId(pairId);
    const final = dirname(this.path(copyId, 'image'));
    if (await this.mayExist(copyId)) {
      if (this.#records.has(copyId)) return;
      throw new ShoalError(
        'corrupt',
        `${final} holds an image without a valid copy.json: move that directory away`,
      );
    }
    const partial = final + unfinished;
    const record = { name, pairId, copyId, sizeBytes, minor, port, isFormatted: false };
    await mkdir(partial, { recursive: true, mode: 0o700 });
    try {
      await reserveFiles(partial, sizeBytes, signal);
      await runTool('drbdmeta', metaArguments(`${partial}/meta`, 'create-md'), signal);
      await using meta = await open(`${partial}/meta`, 'r');
      await meta.sync();
      await writeRecord(partial, record);
      await rm(final, { recursive: true, force: true });
      await rename(partial, final);
    } finally {
      await rm(partial, { recursive: true, force: true });
    }
    this.#records.set(copyId, record);
    const parent = dirname(this.directory);
    for (const path of [this.directory, parent, dirname(parent)]) await syncDirectory(path);
  }

  /** Enlarges the files. `update` records the size once the devices have it too. */
  async enlarge(copyId: string, sizeBytes: number, signal: AbortSignal): Promise<void> {
    const image = this.path(copyId, 'image');
    if ((await stat(image)).size < sizeBytes) await reserveFiles(dirname(image), sizeBytes, signal);
  }

  /** Reserves the blocks again that a discard or a zeroing on either node has released. */
  async fillHoles(copyId: string, signal: AbortSignal): Promise<void> {
    const image = this.path(copyId, 'image');
    const { size, blocks } = await stat(image);
    if (blocks * 512 < size) await allocate(image, size, signal);
  }

  async update(record: CopyRecord): Promise<void> {
    await writeRecord(dirname(this.path(record.copyId, 'image')), record);
    this.#records.set(record.copyId, record);
  }

  /** Reads the metadata of a copy that is not attached. */
  generationIds(copyId: string, signal: AbortSignal): Promise<string> {
    return runTool('drbdmeta', metaArguments(this.path(copyId, 'meta'), 'get-gi'), signal);
  }

  /** A disk that cannot be read counts as unflushed. */
  async isUnflushed(copyId: string): Promise<boolean> {
    const marker = unlessAbsent(stat(this.path(copyId, 'unflushed')));
    return (await marker.catch(() => 'unreadable')) !== undefined;
  }

  /** Corrects the metadata of a copy that is not attached, where DRBD would trust a resync too much. */
  async doubtResync(copyId: string, signal: AbortSignal): Promise<void> {
    const ids = await this.generationIds(copyId, signal);
    const changes = doubtedFields(ids, await this.isUnflushed(copyId));
    if (changes === '') return;
    const command = metaArguments(this.path(copyId, 'meta'), 'set-gi');
    await runTool('drbdmeta', [...command, changes], signal);
  }

  async remove(copyId: string): Promise<void> {
    const path = dirname(this.path(copyId, 'image'));
    await unlessAbsent(rename(path, path + unfinished).then(() => syncDirectory(this.directory)));
    this.#records.delete(copyId);
    await rm(path + unfinished, { recursive: true, force: true });
  }
}

/** The argument of `set-gi` for the output of `get-gi`, or empty. Empty fields keep their values. */
export function doubtedFields(ids: string, isUnflushed: boolean): string {
  const flags = ids.split(':');
  const changes = Array.from({ length: field.peerOutdated + 1 }, () => '');
  // A source's disk may have failed before it recorded the end of the resync, and the peer then took
  // further writes. So it attaches as `Consistent`, and waits for its peer.
  if (flags[field.connected] === '1' && flags[field.peerOutdated] === '1')
    changes[field.peerOutdated] = '0';
  if (isUnflushed) {
    changes[field.fullSync] = '1';
    // A copy that has begun a generation of its own has writes that its peer lacks.
    if (/^0+$/.test(flags[field.bitmapId] ?? ''))
      changes[field.consistent] = changes[field.upToDate] = '0';
  }
  return changes.join(':').replace(/:+$/, '');
}

/** Unlike drbdadm, this needs neither a loop device nor a free minor. */
function metaArguments(path: string, verb: string): string[] {
  return ['--force', '-', 'v08', path, 'flex-external', verb];
}

/** A bit for each 4 KiB, after the superblock and the activity log. */
function metaBytes(sizeBytes: number): number {
  return (Math.ceil(sizeBytes / 32_768 / mebibyte) + 1) * mebibyte;
}

async function reserveFiles(
  directory: string,
  sizeBytes: number,
  signal: AbortSignal,
): Promise<void> {
  if (sizeBytes <= 0 || sizeBytes > maxCopyBytes || sizeBytes % mebibyte !== 0)
    throw invalid('its size must be a multiple of 1 MiB, and below 16 TiB');
  await using image = await open(`${directory}/image`, 'a', 0o600);
  await using meta = await open(`${directory}/meta`, 'a', 0o600);
  const { size } = await image.stat();
  const { bavail, bsize } = await statfs(directory);
  const needed = sizeBytes - size + metaBytes(sizeBytes);
  if (needed > bavail * bsize)
    throw new ShoalError(
      'diskFull',
      `it needs ${humanBytes(needed)} in ${dirname(directory)}, where ${humanBytes(bavail * bsize)} are free`,
    );
  // The metadata records the length of its device, so the file has its largest length from the start, as a sparse file.
  await meta.truncate(metaBytes(maxCopyBytes));
  await allocate(`${directory}/meta`, metaBytes(sizeBytes), signal);
  try {
    await allocate(`${directory}/image`, sizeBytes, signal);
  } catch (error) {
    // Releases the blocks beyond the end.
    await image.truncate(size);
    throw error;
  }
  await image.truncate(sizeBytes);
  await image.sync();
}

async function allocate(path: string, bytes: number, signal: AbortSignal): Promise<void> {
  await runTool('fallocate', ['--keep-size', '--length', String(bytes), path], signal);
}

function writeRecord(directory: string, record: CopyRecord): Promise<void> {
  return replaceFile(hostFiles, { path: `${directory}/copy.json` }, (file) =>
    file.writeFile(`${JSON.stringify(record)}\n`),
  );
}

function parseRecord(text: string): CopyRecord | undefined {
  const json = tryParseJson(text);
  if (json === undefined) return undefined;
  const pairId = textOf(json, 'pairId');
  if (!idPattern.test(pairId)) return undefined;
  return {
    name: textOf(json, 'name'),
    pairId,
    copyId: textOf(json, 'copyId'),
    sizeBytes: numberOf(json, 'sizeBytes'),
    minor: numberOf(json, 'minor'),
    port: numberOf(json, 'port'),
    isFormatted: member(json, 'isFormatted') === true,
  };
}
