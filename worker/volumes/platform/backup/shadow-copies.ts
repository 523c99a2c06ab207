import { hash } from 'node:crypto';
import { mkdir, readdir, readFile, readlink, realpath, stat, symlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { syncDirectory } from '../../../../common/platform/host-files.ts';
import type { HostVolume } from '../../../../proto/ports/volume-host.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import type { ShadowCopies, ShadowCopy, TreeSurvey } from '../../backup/shadow-port.ts';
import { isHostPath } from '../../users.ts';
import { explained, unless } from '../file-errors.ts';
import { directPath } from '../trees/beneath.ts';
import { removeTree } from './backup-files.ts';
import { HostShadowCopy } from './shadow-copy.ts';
import { ShadowSpace } from './shadow-space.ts';
import { surveyTree } from './survey-tree.ts';
import { KeptShadows } from './kept-shadows.ts';

const workName = 'shoal-backup';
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
  readonly #space = new ShadowSpace();
  #cleaned: Promise<void> | undefined;

  constructor(directory: string) {
    super(directory);
    this.#entries = join(directory, 'shadows');
    this.#listings = join(directory, 'listings');
  }

  survey(
    { name, directory }: HostVolume,
    sinceMs: number,
    signal: AbortSignal,
  ): Promise<TreeSurvey> {
    return explained(`read ${name}`, surveyTree(directory, sinceMs, signal));
  }

  async open(volume: HostVolume, signal: AbortSignal): Promise<ShadowCopy> {
    // The cleanup must not take this copy for a leftover. Its first caller reports its failure.
    await this.removeLeftovers().catch(() => undefined);
    return await explained('make a local copy', this.#open(volume, signal));
  }

  removeLeftovers(): Promise<void> {
    this.#cleaned ??= explained('remove the local copies of earlier backups', this.#clean());
    return this.#cleaned;
  }

  async #open({ name, directory, pairId }: HostVolume, signal: AbortSignal): Promise<ShadowCopy> {
    const key = hash('sha256', name);
    await mkdir(this.#entries, { recursive: true, mode: 0o700 });
    const entry = join(await realpath(this.#entries), key);
    const work =
      isHostPath(name) || pairId !== undefined ? entry : join(dirname(directory), workName);
    const source = await directPath(directory);
    await checkSource(source, work);
    const remove = async (): Promise<void> => {
      await removeTree(work);
      await removeTree(entry);
    };
    await remove();
    const listings = join(this.#listings, key);
    const keep = (id: string): Promise<void> => this.keep({ id, name }, work, work !== entry);
    const copy = new HostShadowCopy({ source, work, listings, space: this.#space, remove, keep });
    try {
      if (work !== entry) await symlink(work, entry);
      await syncDirectory(this.#entries);
      await mkdir(work, { mode: 0o700 });
      await copy.begin(signal);
      return copy;
    } catch (error) {
      await remove();
      throw error;
    }
  }

  async #clean(): Promise<void> {
    for (const entry of await pathsIn(this.#entries)) {
      const work = await unless(['EINVAL'], readlink(entry));
      if (work !== undefined && basename(work) === workName) await removeTree(work);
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
  if (work.startsWith(prefix))
    throw new ShoalError('failedPrecondition', `a local copy would lie within ${source}`);
  const isDirectory = (await stat(source)).isDirectory();
  const inner = (await mountPoints()).find((path) =>
    isDirectory ? path.startsWith(prefix) : path === source,
  );
  if (inner !== undefined)
    throw new ShoalError('failedPrecondition', `a local copy would lack the mount at ${inner}`);
}

async function mountPoints(): Promise<readonly string[]> {
  const lines = (await readFile('/proc/self/mounts', 'utf8')).split('\n');
  return lines.map((line) =>
    (line.split(' ')[1] ?? '').replaceAll(/\\([0-7]{3})/g, (_, code: string) =>
      String.fromCodePoint(Number.parseInt(code, 8)),
    ),
  );
}
