// The jobs of `PostgresUpgrade`. They fill a new directory beside the volume, which a restore's `swap` puts in place.
import { isShoalError, refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import {
  newUpgradeFacts,
  type PostgresUpgrade,
  type RestoreVolumeJob,
  type UpgradeFacts,
} from '../../../proto/gen/backups.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import type { Hold } from '../../volumes/local-copies.ts';
import { mounts } from '../../volumes/users.ts';
import type { DataDirectory } from '../rewind/port.ts';
import { taskLogin } from '../rewind/server.ts';
import type { VolumeRestore, VolumeRestoreParts } from '../volume-restore.ts';
import { majorIn } from './file-versions.ts';
import { initializeFor, readCluster } from './fit.ts';
import { oldPath, ownFilesScript } from './own-files.ts';
import { reindex } from './reindex.ts';
import { queryWith, shellIn } from './sessions.ts';
import { sharedPath, withServer, type TemporaryServer } from './temporary-server.ts';
import { transfer } from './transfer.ts';

const progressMs = 3000;
/** An empty database of any version, and the least log that it writes. */
const emptyBytes = 100_000_000;

/** The files that an upgrade starts from. */
interface Source {
  readonly volume: HostVolume;
  readonly data: DataDirectory;
  readonly neededBytes: number;
}

interface Work {
  readonly upgrade: PostgresUpgrade;
  readonly source: Source;
  /** The directory of `sharedPath`, and the owner of the files as the containers see it. */
  readonly shared: string;
  readonly owner: DataDirectory['owner'];
  readonly signal: AbortSignal;
}

export class UpgradeJobs {
  readonly #parts: VolumeRestoreParts;
  readonly #restore: VolumeRestore;

  constructor(parts: VolumeRestoreParts, restore: VolumeRestore) {
    this.#parts = parts;
    this.#restore = restore;
  }

  /** Changes nothing. What only a running server can tell is left to `stage`. */
  async check(
    { name }: RestoreVolumeJob,
    upgrade: PostgresUpgrade,
    signal: AbortSignal,
  ): Promise<UpgradeFacts> {
    const { copies, containers, files } = this.#parts;
    const source = await this.#source(name, upgrade, signal);
    if (typeof source !== 'object') return newUpgradeFacts({ obstacle: source ?? '' });
    const { neededBytes } = source;
    const { freeBytes } = await (source.volume.pairId === undefined
      ? copies.storageFor(neededBytes, signal)
      : files.space(source.volume));
    let facts = newUpgradeFacts({ neededBytes, freeBytes });
    const task = (await copies.host.users(signal)).find(
      (one) => one.isRunning && mounts(one, name),
    );
    if (task === undefined || upgrade.fromMajor === upgrade.toMajor) return facts;
    const query = queryWith(shellIn(containers, task.containerId, signal), taskLogin);
    const cluster = await orUndefined(readCluster(query), signal);
    if (cluster === undefined) return facts;
    await this.#withShared({ upgrade, source, signal }, async ({ shared, owner }) => {
      const directories = new Map([[sharedPath, shared]]);
      const place = { service: upgrade.next, owner, directories, data: `${sharedPath}/data` };
      await withServer(this.#parts, { ...place, side: 'next' }, signal, async (server) => {
        const { obstacle, losses } = await initializeFor(server, cluster).catch(asObstacle);
        facts = { ...facts, obstacle, losses };
      });
    });
    return facts;
  }

  /** The volume's tasks must have stopped. `neededBytes` is 0 if it has no files to upgrade, and then nothing is staged. */
  async stage(
    job: RestoreVolumeJob,
    upgrade: PostgresUpgrade,
    outer: AbortSignal,
  ): Promise<UpgradeFacts> {
    const source = await this.#source(job.name, upgrade, outer);
    if (typeof source === 'string') throw refused(source);
    if (source === undefined) return newUpgradeFacts();
    const content = { what: 'the upgraded database', sizeBytes: source.neededBytes };
    await this.#restore.stageWith(job, content, outer, async (target, hold) => {
      await hold.excludeContainers();
      await this.#withShared({ upgrade, source, signal: hold.signal }, (work) =>
        upgrade.fromMajor === upgrade.toMajor
          ? this.#reindexCopy(work, target, hold)
          : this.#loadDump(work, target, hold),
      );
      // Another mount of the container may have covered the directory, and taken the data with it.
      const filled = await this.#parts.logFiles.dataDirectories(target, hold.signal);
      if (!filled.some((one) => upgrade.target + inVolume(one) === upgrade.directory))
        throw refused(`${upgrade.directory} does not lie in the volume: mount the volume there`);
    });
    return newUpgradeFacts({ neededBytes: source.neededBytes });
  }

  /** Undefined if the volume is empty or has been upgraded by hand. A text says why it cannot be upgraded. */
  async #source(
    name: string,
    { fromMajor, toMajor, target, directory }: PostgresUpgrade,
    signal: AbortSignal,
  ): Promise<Source | string | undefined> {
    const { copies, logFiles } = this.#parts;
    const volume = await copies.host.find(name, signal);
    if (volume === undefined || volume.isEmpty) return undefined;
    const found = [];
    for (const data of await logFiles.dataDirectoriesIn(volume.directory, signal)) {
      const major = await majorIn(logFiles, data);
      if (major === fromMajor || major === toMajor) found.push({ data, major });
    }
    const [first, second] = found;
    if (first && second)
      return `volume ${name} holds two databases, in .${inVolume(first.data)} and .${inVolume(second.data)}: remove the one that is not in use`;
    if (first?.major === fromMajor) {
      const { sizeBytes } = await copies.host.measure(volume, signal);
      return { volume, data: first.data, neededBytes: sizeBytes + emptyBytes };
    }
    if (first && target + inVolume(first.data) === directory) return undefined;
    return `volume ${name} does not hold the files and the log of a PostgreSQL ${fromMajor}`;
  }

  async #withShared(
    known: Omit<Work, 'shared' | 'owner'>,
    run: (work: Work) => Promise<void>,
  ): Promise<void> {
    const { copies, files } = this.#parts;
    const { uid, gid } = known.source.data.owner;
    const root = (await copies.remappedRoot(known.signal)) ?? { uid: 0, gid: 0 };
    await using scratch = await this.#parts.scratch(0, known.signal);
    const shared = await files.fillEmpty(scratch.path, { uid, gid });
    await run({ ...known, shared, owner: { uid: uid - root.uid, gid: gid - root.gid } });
  }

  async #reindexCopy(work: Work, target: string, hold: Hold): Promise<void> {
    const { copies, shadows, logFiles } = this.#parts;
    const { volume, neededBytes } = work.source;
    hold.report({ text: 'copying the database' });
    const wrote = copies.count(volume.name, neededBytes - emptyBytes);
    await shadows.copyTree(volume.directory, target, work.signal, wrote);
    const [copy] = await logFiles.dataDirectories(target, work.signal);
    if (copy === undefined) throw refused('the copy lacks the data directory');
    await this.#withNext(work, copy.top, (server) =>
      reindex(server, (text) => hold.report({ text, doneBytes: 0, totalBytes: 0 })),
    );
  }

  async #loadDump(work: Work, target: string, hold: Hold): Promise<void> {
    const { upgrade, source, shared, owner, signal } = work;
    const { formerTarget, former: service } = upgrade;
    const fresh = await this.#parts.files.fillEmpty(target, source.data.owner);
    const oldData = formerTarget + inVolume(source.data);
    const directories = new Map([
      [formerTarget, source.volume.directory],
      [sharedPath, shared],
    ]);
    const place = { side: 'old', service, owner, directories, data: oldData } as const;
    hold.report({ text: `starting PostgreSQL ${upgrade.fromMajor} for its dump` });
    await withServer(this.#parts, place, signal, async (old) => {
      await old.findSuperuser();
      await old.start([]);
      const cluster = await readCluster(old.query);
      await this.#withNext(work, fresh, async (next) => {
        const { obstacle, removedSettings } = await initializeFor(next, cluster);
        if (obstacle !== '') throw refused(obstacle);
        const paths = { inVolume: inVolume(source.data), oldData, data: upgrade.directory };
        await next.shell(ownFilesScript({ ...paths, target: upgrade.target, removedSettings }));
        await using group = new TaskGroup(signal);
        group.spawn('progress', (inner) => this.#showSize(source, fresh, hold, inner));
        const report = (text: string): void => hold.report({ text });
        await transfer({ old, next, databases: cluster.databases, report });
      });
    });
  }

  /** Runs the new image on the new content, at the paths that its task will have. */
  async #withNext(
    { upgrade, source, shared, owner, signal }: Work,
    content: string,
    run: (server: TemporaryServer) => Promise<void>,
  ): Promise<void> {
    const { next: service, target, directory } = upgrade;
    const directories = new Map([
      [target, content],
      [oldPath, source.volume.directory],
      [sharedPath, shared],
    ]);
    const place = { side: 'next', service, owner, directories } as const;
    await withServer(this.#parts, place, signal, async (server) => {
      // A task that looked elsewhere would start an empty database.
      await server.shell(
        `[ "\${PGDATA%/}" = ${shellQuote(directory)} ] || { echo 'the new image does not say where its data lies: set PGDATA' >&2; exit 1; }`,
      );
      await run(server);
    });
  }

  async #showSize(
    { volume, neededBytes }: Source,
    directory: string,
    hold: Hold,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, copies } = this.#parts;
    for (;;) {
      await clock.sleep(progressMs, signal);
      const size = await orUndefined(copies.host.measure({ ...volume, directory }, signal), signal);
      const totalBytes = neededBytes - emptyBytes;
      if (size) hold.report({ doneBytes: Math.min(size.sizeBytes, totalBytes), totalBytes });
    }
  }
}

function inVolume({ path, top }: DataDirectory): string {
  return path.slice(top.length);
}

/** The new image may lack a locale, a program, or a setting that the service's command names. */
function asObstacle(error: unknown): Pick<UpgradeFacts, 'obstacle' | 'losses'> {
  if (!isShoalError(error, 'failedPrecondition')) throw error;
  return { obstacle: error.message, losses: [] };
}
