import { lstat, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { VolumeUser } from '../../../common/ports/engine-api.ts';
import { isShoalError, lastingRefusal, ShoalError } from '../../../common/pure/errors.ts';
import { holdsNoData } from '../../../common/pure/volumes/system-paths.ts';
import type { PathHost, PinnedPath } from '../../../proto/ports/volume-host.ts';
import { isHostPath, isTaskOf } from '../users.ts';
import { explained, unless } from './file-errors.ts';
import { holdDirect, openDirect, pathIn } from './trees/beneath.ts';
import { WritablePeriods, type WritablePeriodsParts, type Writers } from './writable-periods.ts';

/** The kernel's limit. */
const linksMax = 40;
const volumeData = /^.*?\/volumes\/[^/]+\/_data(?=\/)/;

export interface ResolvedPath {
  /** Has no links, and need not exist. Reach it with `openDirect` or `holdDirect`, which a new link cannot divert. */
  readonly path: string;
  /** A container may have made one of the links, which leads to where that container can write anyway. */
  readonly isRedirected: boolean;
}

/**
 * Resolves host paths for the daemon. A link counts as a container's if it has changed, by its
 * ctime, while a container could write to its directory. Such a link may not lead out of that
 * container's mount. Any other link is the administrator's.
 */
export class HostPaths implements PathHost {
  readonly #periods: WritablePeriods;

  constructor(parts: WritablePeriodsParts) {
    this.#periods = new WritablePeriods(parts);
  }

  /** Call this before the container is removed. */
  async remember(containerId: string, signal: AbortSignal): Promise<void> {
    if (!this.#periods.knows(containerId)) await this.#periods.update(signal);
  }

  /** @throws ShoalError `failedPrecondition` for a link that must not be followed, and `ENOENT` for one that leads nowhere */
  resolve(name: string, signal: AbortSignal): Promise<ResolvedPath> {
    return resolve(name, () => this.#periods.update(signal));
  }

  /** The containers that can write to a resolved path, stopped ones included. */
  async writersOf(path: string, signal: AbortSignal): Promise<readonly VolumeUser[]> {
    const { containers } = await this.#periods.update(signal);
    return containers.filter(({ directories }) => directories.some((one) => isIn(one, path)));
  }

  async pin(name: string, signal: AbortSignal): Promise<PinnedPath> {
    const reach = this.resolve(name, signal).then(({ path }) => holdDirect(path));
    const held = await explained(`read ${name}`, reach);
    if (held === undefined) throw new ShoalError('notFound', `${name} does not exist on the node`);
    return { path: pathIn(held), [Symbol.asyncDispose]: () => held.close() };
  }

  async refusals(nodeId: string, signal: AbortSignal): Promise<readonly string[]> {
    const writers = await explained('record the mounts', this.#periods.update(signal));
    const tasks = writers.containers.filter((one) => one.isRunning && isTaskOf(one, nodeId));
    const outer = new Set([
      ...writers.periods.map(({ directory }) => directory),
      ...writers.containers.flatMap(({ writableMounts = [] }) => writableMounts.filter(isHostPath)),
    ]);
    const refusals: string[] = [];
    for (const name of new Set(tasks.flatMap(({ mounts }) => mounts))) {
      if (holdsNoData(name, true)) continue;
      // Only nested paths are read, because a hung network file system would hold up the caller.
      if (!outer.values().some((one) => name.startsWith(`${one}/`))) continue;
      await resolve(name, () => Promise.resolve(writers)).catch((error: unknown) => {
        if (isShoalError(error)) refusals.push(error.message);
      });
    }
    return refusals.toSorted();
  }
}

async function resolve(name: string, writers: () => Promise<Writers>): Promise<ResolvedPath> {
  let links = 0;
  let isRedirected = false;
  const step = async (directory: string, entry: string): Promise<string> => {
    const path = join(directory, entry);
    const link = await linkIn(directory, entry);
    if (link === undefined) return path;
    links += 1;
    if (links > linksMax) throw lastingRefusal(`${name} leads through a loop of symbolic links`);
    const mounts = (await writers()).periods
      .filter(({ fromMs, untilMs }) => fromMs <= link.ctimeMs && link.ctimeMs <= untilMs)
      .map((period) => period.directory)
      .filter((one) => isIn(one, directory))
      .concat(volumeData.exec(path) ?? []);
    const target = await follow(directory, link.text);
    const left = mounts.find((one) => !isIn(one, target));
    if (left !== undefined)
      throw lastingRefusal(
        `${name} leads out of ${left} through the symbolic link ${path}, which a container may have made: remove the link, or if it is yours, replace it with a bind mount`,
      );
    isRedirected ||= mounts.length > 0;
    // A missing target may be on a disk that is not mounted.
    await lstat(target);
    return target;
  };
  const follow = async (from: string, text: string): Promise<string> => {
    let path = text.startsWith('/') ? '/' : from;
    for (const entry of text.split('/').filter(Boolean)) path = await step(path, entry);
    return path;
  };
  return { path: await follow('/', name), isRedirected };
}

/** Reads the time last, so that a link which is replaced meanwhile counts as new. */
async function linkIn(
  path: string,
  entry: string,
): Promise<{ readonly text: string; readonly ctimeMs: number } | undefined> {
  await using directory = await openDirect(path);
  if (directory === undefined) return undefined;
  const link = pathIn(directory, entry);
  const text = await unless(['EINVAL', 'ENOENT', 'ENAMETOOLONG'], readlink(link));
  return text === undefined ? text : { text, ctimeMs: Math.floor((await lstat(link)).ctimeMs) };
}

function isIn(directory: string, path: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}
