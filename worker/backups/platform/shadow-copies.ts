import { hash } from 'node:crypto';
import { once } from 'node:events';
import {
  mkdir,
  readdir,
  readFile,
  readlink,
  realpath,
  stat,
  statfs,
  symlink,
} from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { startProgram } from '../../../common/platform/programs.ts';
import type { DiskRoom } from '../../../common/ports/disk-room.ts';
import { syncDirectory } from '../../../common/platform/host-files.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import { refused } from '../../../common/pure/errors.ts';
import type {
  CopyEstimate,
  EstimateOptions,
  ShadowCopies,
  ShadowCopy,
  ShadowUse,
  TreeSurvey,
} from '../shadow-port.ts';
import { isHostPath } from '../../volumes/users.ts';
import { explained, unless } from '../../volumes/platform/file-errors.ts';
import { directPath } from '../../volumes/platform/trees/beneath.ts';
import { removeTree } from './backup-files.ts';
import { HostShadowCopy } from './shadow-copy.ts';
import { KeptShadows } from './kept-shadows.ts';
import { UnfinishedShadows } from './unfinished-shadows.ts';

interface SurveyOptions {
  readonly sinceMs: number;
  /** The walk ends soon after this many entries. */
  readonly entriesMax?: number;
  readonly visit?: (bytes: number, changedMs: number, isLinked: boolean) => void;
}

const workNames: Readonly<Record<ShadowUse, string>> = {
  backup: 'shoal-backup',
  checkpoint: 'shoal-unfinished',
};
/** The `statfs` types of XFS and Btrfs, which usually have reflinks. */
const cloningTypes = [0x58465342, 0x9123683e];
/** A listing of this age most likely belongs to a volume that has left the node. */
const listingAgeMaxMs = 40 * 86_400_000;

/**
 * Each copy has an entry in the daemon's directory `shadows`, where the next daemon finds it. That
 * entry holds the copy of a host path, or of a pair, whose file system has a fixed size. For any
 * other volume it is a link to a directory beside `_data`, because reflinks work only within one
 * file system.
 */
export class HostShadowCopies extends KeptShadows implements ShadowCopies {
  readonly #entries: string;
  readonly #listings: string;
  readonly #room: DiskRoom;
  readonly unfinished: UnfinishedShadows = new UnfinishedShadows();
  #cleaned: Promise<void> | undefined;

  constructor(directory: string, room: DiskRoom) {
    super(directory);
    this.#room = room;
    this.#entries = join(directory, 'shadows');
    this.#listings = join(directory, 'listings');
  }

  survey(
    { name, directory }: HostVolume,
    sinceMs: number,
    signal: AbortSignal,
  ): Promise<TreeSurvey> {
    return explained(`read ${name}`, surveyTree(directory, { sinceMs }, signal));
  }

  estimate(
    volume: HostVolume,
    options: EstimateOptions,
    signal: AbortSignal,
  ): Promise<CopyEstimate> {
    return explained(`read ${volume.name}`, this.#estimate(volume, options, signal));
  }

  async open(
    volume: HostVolume,
    signal: AbortSignal,
    use: ShadowUse = 'backup',
  ): Promise<ShadowCopy> {
    // The cleanup must not take this copy for a leftover. Its first caller reports its failure.
    await this.removeLeftovers().catch(() => undefined);
    return await explained('make a local copy', this.#open(volume, use, signal));
  }

  removeLeftovers(): Promise<void> {
    this.#cleaned ??= explained('remove the local copies of earlier backups', this.#clean());
    return this.#cleaned;
  }

  async #placeOf(
    { name, directory, pairId, isDevice }: HostVolume,
    use: ShadowUse,
  ): Promise<Record<'entry' | 'work', string>> {
    await mkdir(this.#entries, { recursive: true, mode: 0o700 });
    const key = hash('sha256', name) + (use === 'backup' ? '' : `.${use}`);
    const entry = join(await realpath(this.#entries), key);
    const isApart = isHostPath(name) || pairId !== undefined || isDevice === true;
    return { entry, work: isApart ? entry : join(dirname(directory), workNames[use]) };
  }

  async #estimate(
    volume: HostVolume,
    options: EstimateOptions,
    signal: AbortSignal,
  ): Promise<CopyEstimate> {
    const { entry, work } = await this.#placeOf(volume, 'checkpoint');
    const baseMs = (await this.newest(volume.name))?.atMs ?? 0;
    const missing = { entries: 0, sizeBytes: 0 };
    const count = (entries: number, bytes: number): void => {
      missing.entries = Math.max(0, missing.entries + entries);
      missing.sizeBytes = Math.max(0, missing.sizeBytes + entries * bytes);
    };
    const changed = (bytes: number, ms: number): void => count(ms >= baseMs ? 1 : 0, bytes);
    const copied = (bytes: number, _: number, isLinked: boolean): void =>
      count(isLinked ? 0 : -1, bytes);
    const survey = await surveyTree(volume.directory, { ...options, visit: changed }, signal);
    await surveyTree(join(work, 'tree'), { ...options, visit: copied }, signal);
    const disk = dirname(work);
    const isClone = work !== entry && cloningTypes.includes((await statfs(disk)).type);
    return { ...survey, missing, isClone, work: disk };
  }

  async #open(volume: HostVolume, use: ShadowUse, signal: AbortSignal): Promise<ShadowCopy> {
    const { name } = volume;
    const { entry, work } = await this.#placeOf(volume, use);
    const source = await directPath(volume.directory);
    await checkSource(source, work);
    const remove = async (): Promise<void> => {
      await removeTree(work);
      await removeTree(entry);
    };
    const place = { source, work, remove };
    const copy = new HostShadowCopy({
      ...place,
      listings: join(this.#listings, basename(entry)),
      room: this.#room,
      keep: (id) => this.keep({ id, name }, work, work !== entry),
      leave: use === 'backup' ? undefined : () => this.unfinished.add(place),
    });
    const isBegun = await this.unfinished.take(work);
    try {
      if (!isBegun) {
        await remove();
        if (work !== entry) await symlink(work, entry);
        await syncDirectory(this.#entries);
        await mkdir(work, { mode: 0o700 });
      }
      await copy.begin(signal);
      const base = isBegun || use === 'backup' ? undefined : await this.newest(name);
      if (isBegun || base) await copy.adopt(base?.path, signal);
      return copy;
    } catch (error) {
      if (isBegun && signal.aborted) this.unfinished.add(place);
      else await remove();
      throw error;
    }
  }

  async #clean(): Promise<void> {
    for (const entry of await pathsIn(this.#entries)) {
      const work = await unless(['EINVAL'], readlink(entry));
      if (work !== undefined && Object.values(workNames).includes(basename(work)))
        await removeTree(work);
      await removeTree(entry);
    }
    for (const path of await pathsIn(this.#listings))
      if ((await stat(path)).mtimeMs < Date.now() - listingAgeMaxMs) await removeTree(path);
  }
}

async function pathsIn(directory: string): Promise<readonly string[]> {
  const names = (await unless(['ENOENT'], readdir(directory))) ?? [];
  return names.map((name) => join(directory, name));
}

/** restic reads the mounts within a tree, but a confined process sees what they cover. */
async function checkSource(source: string, work: string): Promise<void> {
  const prefix = join(source, '/');
  if (work.startsWith(prefix)) throw refused(`a local copy would lie within ${source}`);
  const isDirectory = (await stat(source)).isDirectory();
  const inner = (await mountPoints()).find((path) =>
    isDirectory ? path.startsWith(prefix) : path === source,
  );
  if (inner !== undefined) throw refused(`a local copy would lack the mount at ${inner}`);
}

async function mountPoints(): Promise<readonly string[]> {
  const lines = (await readFile('/proc/self/mounts', 'utf8')).split('\n');
  return lines.map((line) =>
    (line.split(' ')[1] ?? '').replaceAll(/\\([0-7]{3})/g, (_, code: string) =>
      String.fromCodePoint(Number.parseInt(code, 8)),
    ),
  );
}

/** Uses `find`, which is many times faster than `measureTree` and follows no link below `root`. */
async function surveyTree(
  root: string,
  { sinceMs, entriesMax = Infinity, visit }: SurveyOptions,
  signal: AbortSignal,
): Promise<TreeSurvey> {
  const args = ['-H', root, '-printf', String.raw`%y %b %n %C@\n`];
  const find = startProgram('find', args, { signal, stdio: ['ignore', 'pipe', 'ignore'] });
  const survey = { entries: 0, sizeBytes: 0, changedBytes: 0 };
  createInterface({ input: find.stdout }).on('line', (line) => {
    const [type, blocks, links, ctime] = line.split(' ');
    const shares = type === 'd' ? 1 : Math.max(1, Number(links));
    const bytes = Math.ceil((Number(blocks) * 512) / shares) || 0;
    survey.entries += 1;
    survey.sizeBytes += bytes;
    if (Number(ctime) * 1000 >= sinceMs) survey.changedBytes += bytes;
    visit?.(bytes, Number(ctime) * 1000, shares > 1);
    if (survey.entries > entriesMax) find.kill();
  });
  await once(find, 'close').finally(() => signal.throwIfAborted());
  return survey;
}
