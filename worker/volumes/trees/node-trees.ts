import type { Clock } from '../../../common/ports/clock.ts';
import type { MountBody } from '../../../common/ports/engine-api.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { HostVolume, VolumeHost } from '../../../proto/ports/volume-host.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { TreeEntry } from '../../../common/pure/file-tree.ts';
import { ownersLabel } from '../../../common/pure/labels.ts';
import { parseMountOwners, rootTarget } from '../../../common/pure/mount-owners.ts';
import { cleanTarget, conflictNotice, waitingForFiles } from '../../../common/pure/tree-mounts.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { pollDelayMs } from '../../../common/run/poll-delay.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';
import type { TreeMount } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { mounts as usesVolume } from '../users.ts';
import { pointsBelow, withMountPoints, type MountPoint } from './mount-points.ts';
import type { CopyUpdate, TreeHost } from './port.ts';
import { settledCopies, versionOf, type NodeTask } from './settled-copies.ts';
import { TreeClient, type TreeManager } from './tree-client.ts';

/** How long a cached tree stays after the last task has asked for it, if no container mounts it. */
const idleMs = 600_000;
const restoreMs = 2000;
const maxKnownVersions = 4096;
const conflictsShown = 5;

export interface NodeTreesParts {
  readonly host: TreeHost;
  readonly volumes: Pick<VolumeHost, 'create' | 'users'>;
  readonly cluster: TreeManager;
  /** The node's tasks that have file trees. */
  readonly tasks: () => readonly NodeTask[];
  readonly clock: Clock;
  readonly log: Log;
}

export interface TaskMounts {
  readonly mounts: readonly MountBody[];
  /** What the user should know although the task starts; usually empty. */
  readonly notice: string;
}

/** Gives a task its file trees, and the seeds of its volumes, before its container is created. */
export class NodeTrees {
  readonly #parts: NodeTreesParts;
  readonly #client: TreeClient;
  readonly #busyVolumes = new Set<string>();
  /** The version that each writable copy was last brought to. */
  readonly #versions = new Map<string, string>();
  readonly #released = new Wakeup();

  constructor(parts: NodeTreesParts) {
    this.#parts = parts;
    this.#client = new TreeClient(parts.cluster, parts.host);
  }

  /**
   * Returns the container's mounts with those of the trees.
   * @throws ShoalError `unavailable` if the task must wait, `engineRefused` if it cannot run here
   */
  async provide(
    assignment: Assignment,
    given: readonly MountBody[],
    signal: AbortSignal,
  ): Promise<TaskMounts> {
    const trees = assignment.spec?.container?.trees ?? [];
    try {
      for (const mount of given.filter(({ Type }) => Type === 'volume'))
        await this.#prepareVolume(mount, assignment, signal);
      const { mounts, notice } = await this.#withCopies(given, trees, signal);
      await this.#makeMountPoints(mounts, signal);
      return { mounts: await this.#withReadOnly(mounts, trees, signal), notice };
    } catch (cause) {
      const isPassing =
        isShoalError(cause, 'unavailable') || isShoalError(cause, 'engineUnavailable');
      if (isPassing || !isShoalError(cause)) throw cause;
      // A slow engine is not the task's fault.
      const code = cause.code === 'timeout' ? 'engineUnavailable' : 'engineRefused';
      throw new ShoalError(code, cause.message, { cause });
    }
  }

  /** Restores writable copies and removes unused trees from the cache, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { host, volumes, clock, log } = this.#parts;
    const mounted = async (): Promise<readonly string[]> =>
      (await volumes.users(signal)).flatMap(({ mounts }) => mounts);
    let trouble = '';
    const note = (error: unknown): void => {
      if (!isShoalError(error) || signal.aborted) throw error;
      if (error.message !== trouble) log.at('warn', 'cannot maintain file trees', { error });
      trouble = error.message;
    };
    try {
      for (let round = 1; ; round += 1) {
        await clock.sleep(pollDelayMs(clock, restoreMs), signal);
        for (const name of settledCopies(this.#parts.tasks()).keys())
          await this.restoreCopy(name, signal).catch(note);
        if (round % (idleMs / restoreMs) === 0)
          await host.sweep(mounted, idleMs, signal).catch(note);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /**
   * Gives a writable copy the version of the tasks that run on it. A rollback keeps the old task
   * and starts none, although its failed successor has already updated the copy.
   */
  async restoreCopy(name: string, signal: AbortSignal): Promise<void> {
    const outdated = (): TreeMount | undefined => {
      const tree = settledCopies(this.#parts.tasks()).get(name);
      return tree && versionOf(tree) !== this.#versions.get(name) ? tree : undefined;
    };
    if (outdated() === undefined) return;
    await this.#onVolume({ Source: name }, signal, async (volume) => {
      const tree = outdated();
      if (tree !== undefined) await this.#update(volume, tree, signal);
    });
  }

  async #update(volume: HostVolume, tree: TreeMount, signal: AbortSignal): Promise<CopyUpdate> {
    const load = (): Promise<readonly TreeEntry[]> =>
      this.#client.entries(tree.hash, tree.keepsSetId, signal);
    const version = versionOf(tree);
    this.#versions.delete(volume.name);
    const update = await this.#parts.host.updateCopy(volume, { version, load }, signal);
    if (this.#versions.size >= maxKnownVersions) this.#versions.clear();
    this.#versions.set(volume.name, version);
    return update;
  }

  async #prepareVolume(
    mount: MountBody,
    assignment: Assignment,
    signal: AbortSignal,
  ): Promise<void> {
    if (assignment.volumesToSeed.includes(mount.Source ?? ''))
      await this.#onVolume(mount, signal, (volume) => this.#seed(volume, signal));
    if (!isProjectPath(mount)) return;
    const { host } = this.#parts;
    const owners = parseMountOwners(assignment.spec?.container?.labels.get(ownersLabel));
    const owner = owners.get(cleanTarget(mount.Target));
    const path = cleanTarget(mount.VolumeOptions?.Subpath ?? '').slice(1);
    const rootOwner = owners.get(rootTarget(mount.Source ?? ''));
    if (path === '' && owner === undefined) return;
    await this.#onVolume(mount, signal, async (volume) => {
      if (rootOwner !== undefined) await host.own(volume, '', rootOwner, signal);
      // Under Compose it is a bind mount, whose source is created.
      await host.makeDirectories(volume, path, signal);
      if (owner !== undefined) await host.own(volume, path, owner, signal);
    });
  }

  /** The engine cannot create the mount point of a volume inside a read-only one. */
  async #makeMountPoints(mounts: readonly MountBody[], signal: AbortSignal): Promise<void> {
    const points = mounts.map(({ Type, Target }) => ({
      path: cleanTarget(Target),
      isFile: Type === 'bind',
    }));
    for (const mount of mounts.filter((one) => one.ReadOnly === true && isProjectPath(one))) {
      for (const { path, isFile } of pointsBelow(cleanTarget(mount.Target), points)) {
        const whole = cleanTarget(`${mount.VolumeOptions?.Subpath ?? ''}/${path}`).slice(1);
        if (!isFile)
          await this.#onVolume(mount, signal, (volume) =>
            this.#parts.host.makeDirectories(volume, whole, signal),
          );
      }
    }
  }

  /** The seed ends before any container starts, so a volume with data either has it or must not get it. */
  async #seed(volume: HostVolume, signal: AbortSignal): Promise<void> {
    const { host, volumes, log } = this.#parts;
    const { name } = volume;
    const { hash, seed } = await this.#client.findSeed(name, signal);
    if (seed === undefined) return;
    if (await host.isEmpty(volume)) {
      const entries = await this.#client.entries(hash, seed.keepsSetId, signal);
      const user = (await volumes.users(signal)).find(
        (one) => one.isRunning && usesVolume(one, name),
      );
      if (user !== undefined)
        throw new ShoalError(
          'unavailable',
          `${waitingForFiles}container ${user.containerName} must stop before volume ${name} is filled`,
        );
      await host.seed(volume, entries, signal);
    } else log.at('warn', 'a volume already has data, so its seed is dropped', { name });
    await this.#client.endSeed(name, signal);
  }

  async #withCopies(
    given: readonly MountBody[],
    trees: readonly TreeMount[],
    signal: AbortSignal,
  ): Promise<TaskMounts> {
    const mounts = [...given];
    const conflicts: string[] = [];
    for (const [index, tree] of trees.entries()) {
      if (!tree.writable) continue;
      const { target } = tree;
      const mount = given.find(({ Target }) => cleanTarget(Target) === target);
      if (mount?.Type !== 'volume')
        throw new ShoalError('invalidArgument', `no volume is mounted at ${target}`);
      const { file, ...update } = await this.#onVolume(mount, signal, (volume) =>
        this.#update(volume, tree, signal),
      );
      conflicts.push(...update.conflicts.map((path) => (file ? target : `${target}/${path}`)));
      if (file === undefined) continue;
      // The volume stays mounted, so that the engine and moves see that it is in use.
      const aside = { ...mount, Target: `/.shoal/${index}`, ReadOnly: true };
      const bind = {
        Type: 'bind',
        Source: file,
        Target: target,
        ReadOnly: mount.ReadOnly === true,
      } as const;
      mounts.splice(mounts.indexOf(mount), 1, aside, bind);
    }
    return { mounts, notice: noticeOf(conflicts) };
  }

  /** Takes the deepest trees first, because a tree needs the kinds of the mount points below it. */
  async #withReadOnly(
    given: readonly MountBody[],
    trees: readonly TreeMount[],
    signal: AbortSignal,
  ): Promise<readonly MountBody[]> {
    const { host } = this.#parts;
    const readOnly = trees.filter(({ writable }) => !writable);
    const mounts = [...given];
    const points: MountPoint[] = [];
    for (const { Type, Source = '', Target } of given) {
      const path = cleanTarget(Target);
      if (readOnly.some(({ target }) => path.startsWith(`${target}/`)))
        points.push({ path, isFile: Type === 'bind' && (await host.isFile(Source)) });
    }
    for (const tree of readOnly.toSorted(
      (left, right) => right.target.length - left.target.length,
    )) {
      const { hash, keepsSetId, target } = tree;
      const below = pointsBelow(target, points);
      const source = {
        version: JSON.stringify([versionOf(tree), below]),
        load: async () =>
          withMountPoints(await this.#client.entries(hash, keepsSetId, signal), below),
      };
      const { path, isFile } = await host.cached(source, signal);
      points.push({ path: target, isFile });
      mounts.push({ Type: 'bind', Source: path, Target: target, ReadOnly: true });
    }
    return mounts;
  }

  /** Creates the mount's volume if it is missing. Tasks that start together take turns. */
  async #onVolume<T>(
    { Source: name = '', VolumeOptions: options }: Pick<MountBody, 'Source' | 'VolumeOptions'>,
    signal: AbortSignal,
    work: (volume: HostVolume) => Promise<T>,
  ): Promise<T> {
    const { Name: driver = '', Options } = options?.DriverConfig ?? {};
    if (!['', 'local'].includes(driver) || Options?.['device'] !== undefined)
      throw new ShoalError(
        'invalidArgument',
        `volume ${name} cannot hold shipped files: it is not a plain local volume`,
      );
    while (this.#busyVolumes.has(name)) await this.#released.next(signal);
    this.#busyVolumes.add(name);
    try {
      return await work(
        await this.#parts.volumes.create(name, options?.Labels ?? {}, signal, Options),
      );
    } finally {
      this.#busyVolumes.delete(name);
      this.#released.notify();
    }
  }
}

/** These options mark a volume that stands for a path of a project. */
function isProjectPath({ VolumeOptions: options }: MountBody): boolean {
  return (
    options?.NoCopy === true &&
    !options.DriverConfig &&
    Boolean(options.Labels?.[stackNamespaceLabel])
  );
}

function noticeOf(conflicts: readonly string[]): string {
  if (conflicts.length === 0) return '';
  const more = conflicts.length - conflictsShown;
  const shown = conflicts.slice(0, conflictsShown).join(', ');
  return `${conflictNotice}${shown}${more > 0 ? ` and ${more} more` : ''}`;
}
