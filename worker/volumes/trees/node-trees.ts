import type { Clock } from '../../../common/ports/clock.ts';
import type { MountBody } from '../../../common/ports/engine-api.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { HostVolume, VolumeHost } from '../../../proto/ports/volume-host.ts';
import { invalid, isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { ownersLabel } from '../../../common/pure/labels/labels.ts';
import { parseMountOwners, rootTarget } from '../../../common/pure/volumes/mount-owners.ts';
import {
  cleanTarget,
  conflictNotice,
  filesAnswer,
  keptNotice,
  waitingForFiles,
} from '../../../common/pure/stacks/tree-mounts.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { pollDelayMs } from '../../../common/run/poll-delay.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';
import type { PrepareFilesRequest } from '../../../proto/gen/images.ts';
import type { TreeMount } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { mounts as usesVolume } from '../users.ts';
import { pointsBelow, withMountPoints, type MountPoint } from './mount-points.ts';
import type { CopyUpdate, FileWork, TreeHost, TreeSource } from './port.ts';
import { settledCopies, versionOf, type NodeTask, type SettledCopy } from './settled-copies.ts';
import { TreeClient, type TreeManager } from './tree-client.ts';
import { TaskState } from '../../../proto/gen/objects.ts';

/** How long a cached tree stays after the last task has asked for it, if no container mounts it. */
const idleMs = 600_000;
const restoreMs = 2000;
const maxKnownVersions = 4096;
const pathsShown = 5;
/** Shorter work reports no progress, because each message is a write to the store. */
const quietMs = 1000;

export interface NodeTreesParts {
  readonly host: TreeHost;
  readonly volumes: Pick<VolumeHost, 'create' | 'users'>;
  readonly cluster: TreeManager;
  /** The node's tasks that have file trees. */
  readonly tasks: () => readonly NodeTask[];
  readonly clock: Clock;
  readonly log: Log;
}

type FileDeploy = Pick<Assignment, 'deployId' | 'acceptedCopies'> & Partial<Assignment>;
type CopyRules = Pick<TreeSource, 'mode' | 'deployId' | 'undoneDeployId' | 'checkGuarded'>;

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
  /** The `stateOf` to which each writable copy was last brought. */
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
    report?: FileWork['progress'],
  ): Promise<TaskMounts> {
    const { clock } = this.#parts;
    const fromMs = clock.nowMs() + quietMs;
    const progress = (text: string): void => (clock.nowMs() < fromMs ? undefined : report?.(text));
    const work = { signal, progress };
    const trees = assignment.spec?.container?.trees ?? [];
    try {
      for (const mount of given.filter(({ Type }) => Type === 'volume'))
        await this.#prepareVolume(mount, assignment, work);
      const { mounts, notice } = await this.#withCopies(given, trees, assignment, work);
      await this.#makeMountPoints(mounts, signal);
      return {
        mounts: await this.#withReadOnly(mounts, assignment.serviceId, trees, work),
        notice,
      };
    } catch (cause) {
      const isPassing =
        isShoalError(cause, 'unavailable') || isShoalError(cause, 'engineUnavailable');
      if (isPassing || !isShoalError(cause)) throw cause;
      // A slow engine is not the task's fault.
      const code = cause.code === 'timeout' ? 'engineUnavailable' : 'engineRefused';
      throw new ShoalError(code, cause.message, { cause });
    }
  }

  /** Fetches and writes the trees of a service's next task, while its running task still sees the old ones. */
  async prepare(
    { serviceId, trees, ...deploy }: PrepareFilesRequest,
    mountsOf: (assignment: Assignment) => readonly MountBody[],
    work: FileWork,
  ): Promise<void> {
    const [task] = this.#tasksOf(serviceId);
    const given = task?.state === TaskState.running ? mountsOf(task.assignment) : [];
    for (const tree of trees.filter(({ writable }) => writable)) {
      const mount = given.find(({ Target }) => cleanTarget(Target) === tree.target);
      if (mount?.Type !== 'volume') continue;
      const source = { ...this.#sourceOf(tree, work), ...rulesOf(deploy, mount) };
      await this.#onVolume(mount, work.signal, (volume) =>
        this.#parts.host.prepareCopy(volume, source, work.signal),
      );
    }
    await this.#withReadOnly(given, serviceId, trees, work);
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
    const outdated = (): SettledCopy | undefined => {
      const tree = settledCopies(this.#parts.tasks()).get(name);
      return tree && stateOf(tree, tree) !== this.#versions.get(name) ? tree : undefined;
    };
    if (outdated() === undefined) return;
    await this.#onVolume({ Source: name }, signal, async (volume) => {
      const tree = outdated();
      if (tree === undefined) return;
      const { undoneDeployId } = tree;
      await this.#update(volume, tree, { mode: 'rollback', undoneDeployId }, { signal });
    });
  }

  /** The running tasks first, then the newest. */
  #tasksOf(serviceId: string): readonly NodeTask[] {
    const own = this.#parts.tasks().filter(({ assignment }) => assignment.serviceId === serviceId);
    return [...own, ...own.filter(({ state }) => state === TaskState.running)].toReversed();
  }

  #sourceOf(tree: TreeMount, work: FileWork, below: readonly MountPoint[] = []): TreeSource {
    const load: TreeSource['load'] = async (present) =>
      withMountPoints(await this.#client.entries(tree.hash, tree.keepsSetId, work, present), below);
    return { version: versionOf(tree), progress: work.progress, load };
  }

  async #update(
    volume: HostVolume,
    tree: TreeMount,
    rules: CopyRules,
    work: FileWork,
  ): Promise<CopyUpdate> {
    const source = { ...this.#sourceOf(tree, work), ...rules };
    this.#versions.delete(volume.name);
    const update = await this.#parts.host.updateCopy(volume, source, work.signal);
    for (const path of update.kept)
      this.#parts.log.at('info', "kept a container's version of a file", {
        name: volume.name,
        path,
      });
    if (this.#versions.size >= maxKnownVersions) this.#versions.clear();
    this.#versions.set(volume.name, stateOf(tree, rules));
    return update;
  }

  async #prepareVolume(mount: MountBody, assignment: Assignment, work: FileWork): Promise<void> {
    const { signal } = work;
    if (assignment.volumesToSeed.includes(mount.Source ?? ''))
      await this.#onVolume(mount, signal, (volume) => this.#seed(volume, work));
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
  async #seed(volume: HostVolume, work: FileWork): Promise<void> {
    const { host, volumes, log } = this.#parts;
    const { name } = volume;
    const { signal } = work;
    const { hash, seed } = await this.#client.findSeed(name, signal);
    if (seed === undefined) return;
    if (await host.isEmpty(volume)) {
      const entries = await this.#client.entries(hash, seed.keepsSetId, work);
      const user = (await volumes.users(signal)).find(
        (one) => one.isRunning && usesVolume(one, name),
      );
      if (user !== undefined)
        throw new ShoalError(
          'unavailable',
          `${waitingForFiles}container ${user.containerName} must stop before volume ${name} is filled`,
        );
      await host.seed(volume, entries, work);
    } else log.at('warn', 'a volume already has data, so its seed is dropped', { name });
    await this.#client.endSeed(name, signal);
  }

  async #withCopies(
    given: readonly MountBody[],
    trees: readonly TreeMount[],
    deploy: FileDeploy,
    work: FileWork,
  ): Promise<TaskMounts> {
    const mounts = [...given];
    const conflicts: string[] = [];
    const kept: string[] = [];
    for (const [index, tree] of trees.entries()) {
      if (!tree.writable) continue;
      const { target } = tree;
      const mount = given.find(({ Target }) => cleanTarget(Target) === target);
      if (mount?.Type !== 'volume') throw invalid(`no volume is mounted at ${target}`);
      const { file, ...update } = await this.#onVolume(mount, work.signal, (volume) =>
        this.#update(volume, tree, rulesOf(deploy, mount), work),
      );
      conflicts.push(...update.conflicts.map((path) => (file ? target : `${target}/${path}`)));
      const root = file ? `/.shoal/${index}` : target;
      kept.push(...update.kept.map((path) => `${root}/${path}`));
      if (file === undefined) continue;
      // The volume stays mounted, so that the engine and moves see that it is in use.
      const aside = { ...mount, Target: root, ReadOnly: true };
      const bind = {
        Type: 'bind',
        Source: file,
        Target: target,
        ReadOnly: mount.ReadOnly === true,
      } as const;
      mounts.splice(mounts.indexOf(mount), 1, aside, bind);
    }
    const notices = [noticeOf(conflictNotice, conflicts), noticeOf(keptNotice, kept)];
    return { mounts, notice: notices.filter(Boolean).join('; ') };
  }

  /** Takes the deepest trees first, because a tree needs the kinds of the mount points below it. */
  async #withReadOnly(
    given: readonly MountBody[],
    serviceId: string,
    trees: readonly TreeMount[],
    work: FileWork,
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
      const { target } = tree;
      const below = pointsBelow(target, points);
      const variantOf = (one: TreeMount): string => JSON.stringify([versionOf(one), below]);
      const earlier = this.#tasksOf(serviceId)
        .flatMap(({ assignment }) => assignment.spec?.container?.trees ?? [])
        .flatMap((one) => (one.target === target ? variantOf(one) : []));
      const source = { ...this.#sourceOf(tree, work, below), version: variantOf(tree), earlier };
      const { path, isFile } = await host.cached(source, work.signal);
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
      throw invalid(`volume ${name} cannot hold shipped files: it is not a plain local volume`);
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

function stateOf(tree: TreeMount, { undoneDeployId = '' }: CopyRules): string {
  return `${versionOf(tree)} ${undoneDeployId}`;
}

/** Only a deploy is refused. Any other task starts, and leaves a container's files as they are. */
function rulesOf(deploy: FileDeploy, { Source: volume = '', Target }: MountBody): CopyRules {
  const { deployId, undoneDeployId = '', rollsBackFiles = false } = deploy;
  if (deployId === '') return { mode: rollsBackFiles ? 'rollback' : 'start', undoneDeployId };
  if (deploy.acceptedCopies.includes(volume)) return { mode: 'accepted', deployId };
  const checkGuarded = (paths: readonly string[]): void => {
    if (paths.length === 0) return;
    const shown = listOf(paths.map((path) => cleanTarget(`${Target}/${path}`)));
    throw refused(
      `your edit would replace a container's database, open file or directory: ${shown}. To replace it and keep the container's version beside it, deploy with --accept ${filesAnswer(volume)}`,
    );
  };
  return { mode: 'deploy', deployId, checkGuarded };
}

function noticeOf(opening: string, paths: readonly string[]): string {
  return paths.length === 0 ? '' : opening + listOf(paths);
}

function listOf(paths: readonly string[]): string {
  const more = paths.length - pathsShown;
  return `${paths.slice(0, pathsShown).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}
