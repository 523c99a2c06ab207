// What an upgrade or a restore finds of a PostgreSQL on a simulated node.
import type { Clock } from '../../../common/ports/clock.ts';
import { versionOfTag } from '../../../common/pure/volumes/database-versions.ts';
import { retryCall } from '../../../worker/volumes/retrying-host.ts';
import type { Machine } from '../machines/machine.ts';
import type { RestoreFiles } from './backups.ts';

const loadMs = 20_000;
const versionScale = 1_000_000;
const encoder = new TextEncoder();

/** The write that stands for `PG_VERSION` in all moves, backups and checkpoints. It is nearer to zero than any row of a walk. */
export function versionWrite(major: number): number {
  return -major / versionScale;
}

export function isVersionWrite(write: number): boolean {
  return write < 0 && write > versionWrite(100);
}

/** The major version of the PostgreSQL that has last written these files. */
export function majorOfFiles(writes: readonly number[]): number | undefined {
  const write = writes.findLast(isVersionWrite);
  return write && Math.round(-write * versionScale);
}

/** @param version what the image's variables say, if anything */
export function majorOfImage(image: string, version = versionOfTag(image)): number | undefined {
  return Number(/^PostgreSQL (\d+)/.exec(version)?.[1]) || undefined;
}

export function simPostgres({ volumes, engine }: Machine, files: RestoreFiles, clock: Clock) {
  const majorIn = (top: string) =>
    majorOfFiles(files.filled.get(top) ?? volumes.writesOf(volumes.nameOf(top)));
  /** As in the official images, the files lie in a subdirectory from version 18 on. */
  const dataDirectoriesIn = async (top: string) => {
    const major = majorIn(top);
    if (major === undefined) return [];
    return [
      { top, path: major < 18 ? top : `${top}/${major}/docker`, owner: { uid: 70, gid: 70 } },
    ];
  };
  /** Gives the new directory the version of the container that loads the dump. */
  const load = async (containerId: string, signal: AbortSignal): Promise<void> => {
    const { body } = engine.containers().find(({ id }) => id === containerId);
    const { Database } = await retryCall(clock, () => engine.inspectImage(body.Image, signal));
    const write = versionWrite(majorOfImage(body.Image, Database));
    await clock.sleep(loadMs, signal);
    for (const { VolumeOptions } of body.HostConfig.Mounts) {
      const top = VolumeOptions?.DriverConfig?.Options?.['device'];
      if (files.filled.has(top)) files.filled.set(top, [...files.filled.get(top), write]);
    }
  };
  return {
    scratch: async () => ({ path: '', [Symbol.asyncDispose]: async () => undefined }),
    logFiles: {
      dataDirectories: dataDirectoriesIn,
      dataDirectoriesIn,
      read: async (path: string) =>
        encoder.encode(`${majorIn(path.replace(/(?:\/\d+\/docker)?\/PG_VERSION$/, ''))}\n`),
    },
    /** The directory gets its content at once, which nothing can see before the load has ended. */
    fillEmpty: async (target: string) => {
      const [, name] = target.split('/');
      if (name) files.filled.set(target, volumes.writesOf(name));
      return target;
    },
    async *output(this: void, containerId: string, script: string, signal: AbortSignal) {
      if (script.includes('pg_dump --create')) await load(containerId, signal);
      if (script.includes('pg_file_settings')) yield encoder.encode('database\0shop\0');
    },
  };
}
