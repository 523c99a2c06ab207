import type {
  ContainerCreateBody,
  ContainerDetails,
  EngineInfo,
  ExecResult,
  ManagedPlugin,
} from '../../../common/ports/engine-api.ts';
import type { TaskFiles } from '../../../common/ports/task-files.ts';
import type { MemoryKills } from '../../../common/ports/host-memory.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { remappedRoot, type RemappedRoot } from '../../../common/pure/volumes/id-mapping.ts';
import { awaitWithin } from '../../../common/run/deadline.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import type { TemplateNode } from '../../../common/pure/template/task-context.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';
import {
  newNodeDescription,
  newTaskAddress,
  type NodeDescription,
  type TaskAddress,
  type ImagePaths,
} from '../../../proto/gen/objects.ts';
import type { ContainerView, Executor, ExecutorEvent, Progress } from '../contract.ts';
import type { TaskNetworks } from '../networks.ts';
import { containerBody, endpointSettings, hookBody } from './container-body.ts';
import { ContainerTable } from './container-table.ts';
import { containerView } from './container-view.ts';
import { withMemoryCause } from './memory-exit.ts';
import { describeByVersion, describeEngine } from './describe.ts';
import { endedWithEngine } from './engine-shutdown.ts';
import { EngineWatch, type EngineWatchParts } from './engine-watch.ts';
import { ExecutorEventQueue } from './executor-event-queue.ts';
import { withFileMounts } from './file-mounts.ts';
import { execFailure } from './exec-failure.ts';
import { ImagePlatforms } from './image-platforms.ts';
import { Images, type ImagesParts } from './images.ts';
import { isKeptName, keptName, taskLabels } from '../../../common/pure/docker/task-labels.ts';
import { orUndefined, unlessCode } from '../../../common/run/failures.ts';
import { mayLeaveVolumes } from '../../task/image-volumes.ts';
import { LogRotation } from './log-rotation.ts';
import { taskName } from './names.ts';
import type { ResolverRedirects } from './resolver-redirects.ts';
import { withShares } from './shared-body.ts';
import { engineAttachmentsOf } from './task-attachments.ts';
import type { TaskResolvConf } from './task-resolv-conf.ts';
import type { PushedImages } from '../../images/pushed/pushed-images.ts';
import { withTrees, type TaskTrees } from './tree-mounts.ts';
import { checkImageProxies } from './image-proxies.ts';
import { replacementBody } from './replacement-body.ts';
import type { PrepareFilesRequest } from '../../../proto/gen/images.ts';

/** Containers inspected concurrently while listing. */
const maxEngineInspectFanOut = 16;

const shortIdLength = 12;

/** A program that damages each of its containers must not fill the disk with them. */
const keptPerTaskMax = 3;

/** How long a description waits for the engine's `/info`, in milliseconds. */
const infoDeadlineMs = 1_000;

export interface DockerExecutorParts extends ImagesParts, Omit<EngineWatchParts, 'table'> {
  readonly pushedImages?: Pick<PushedImages, 'ensure' | 'withPushHint'> | undefined;
  readonly trees?: TaskTrees | undefined;
  readonly memoryWatch?: MemoryKills | undefined;
  readonly networks: TaskNetworks;
  readonly files: Pick<TaskFiles, 'pathOf'>;
  /** Without these two, containers ask the engine's resolver first. */
  readonly resolvConf?: TaskResolvConf;
  readonly redirects?: ResolverRedirects;
  readonly hostname: string;
}

/**
 * Runs tasks on the node's Docker Engine.
 *
 * A task needs one create call and one start call. Engine events keep a cache of container state
 * current, so `inspect` usually needs no engine call. While no caller iterates `events`, every
 * `inspect` queries the engine.
 */
export class DockerExecutor implements Executor {
  readonly #parts: DockerExecutorParts;
  readonly #images: Images;
  readonly #platforms: ImagePlatforms;
  readonly #logRotation: LogRotation;
  readonly #networks: TaskNetworks;
  readonly #table = new ContainerTable();
  #description: NodeDescription;
  #describing: Promise<void> | undefined;
  /** The last `/info` response since the engine was last unavailable. */
  #info: EngineInfo | undefined;
  /** True when the last availability event said that the engine is down. */
  #isEngineLost = false;
  /**
   * Wall-clock time at which the engine last recovered from being unavailable; 0 if it never has.
   */
  #engineBackAtMs = 0;
  #pulls = 0;

  constructor(parts: DockerExecutorParts) {
    this.#parts = parts;
    this.#images = new Images(parts);
    this.#platforms = new ImagePlatforms(parts.engine);
    this.#logRotation = new LogRotation(parts);
    this.#networks = parts.networks;
    this.#description = newNodeDescription({ hostname: parts.hostname });
  }

  /** The node values that a task's templates can refer to. */
  get node(): TemplateNode {
    const { nodeId, hostname } = this.#parts;
    return { nodeId, hostname, platform: this.#description.platform };
  }

  get warnings(): readonly string[] {
    return Array.from(
      this.#table.kept,
      ([id, name]) =>
        `the container ${name} was replaced because the engine refused to start it: once you need none of its files, run "docker rm ${id.slice(0, shortIdLength)}" on the node`,
    ).toSorted();
  }

  /** The engine's data root; empty while it is unknown. */
  get rootDirectory(): string {
    return this.#info?.DockerRootDir ?? '';
  }

  /** Undefined unless the engine runs with `userns-remap`. */
  async remappedRoot(signal: AbortSignal): Promise<RemappedRoot | undefined> {
    const info = await this.#knownInfo(signal);
    return remappedRoot(info?.DockerRootDir ?? '', info?.SecurityOptions ?? []);
  }

  async #knownInfo(signal: AbortSignal): Promise<EngineInfo | undefined> {
    try {
      return (this.#info ??= await this.#parts.engine.info(signal));
    } catch (cause) {
      // An authorization plugin may forbid `/info`.
      if (isShoalError(cause, 'engineRefused')) return undefined;
      if (!isShoalError(cause, 'timeout')) throw cause;
      // A timeout would fail the task, although it is not the task's fault.
      throw new ShoalError('engineUnavailable', 'the Docker Engine does not respond', { cause });
    }
  }

  async describe(signal: AbortSignal): Promise<NodeDescription> {
    const isFirstCaller = this.#describing === undefined;
    this.#describing ??= this.#describeFully().finally(() => {
      this.#describing = undefined;
    });
    try {
      const deadline = { clock: this.#parts.clock, durationMs: infoDeadlineMs, signal };
      await awaitWithin(deadline, this.#describing);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      if (this.#isEngineLost) this.#description = { ...this.#description, engineAvailable: false };
      if (error.code !== 'timeout' || (isFirstCaller && !this.#description.engineAvailable))
        await this.#describeBriefly(signal);
    }
    return this.#description;
  }

  /**
   * Outlasts its callers, up to the client's own timeout. The engine starts programs for each `/info` and `/version`, so
   * cancelling and repeating them would keep a slow host too busy to ever respond in time.
   */
  async #describeFully(): Promise<void> {
    const { engine, hostname } = this.#parts;
    const { signal } = new AbortController();
    const info = await engine.info(signal);
    this.#info = info;
    const plugins = await engine.listPlugins(signal).catch(noneIfRefused);
    this.#description = describeEngine(hostname, info, plugins);
  }

  /**
   * Falls back to `/version` for the node description. `/info` can block behind an unresponsive
   * registry, because Engine 20.10 holds a lock during the registry's DNS lookup for ten seconds or
   * more. Other fields keep their last known values.
   */
  async #describeBriefly(signal: AbortSignal): Promise<void> {
    try {
      const version = await this.#parts.engine.version(signal);
      this.#description = describeByVersion(this.#description, version);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      // A timeout alone does not mark the engine unavailable. The pings, which wait longer, detect
      // a hung engine.
      if (error.code === 'engineUnavailable' || this.#isEngineLost)
        this.#description = { ...this.#description, engineAvailable: false };
    }
  }

  async pull(assignment: Assignment, progress: Progress, signal: AbortSignal): Promise<void> {
    this.#pulls += 1;
    try {
      await this.#ensureImage(assignment, !assignment.keepsImage, progress, signal);
    } finally {
      this.#pulls -= 1;
    }
  }

  /** True while a task, a deploy or a move waits for an image. */
  get isPulling(): boolean {
    return this.#pulls > 0;
  }

  async imagePaths(assignment: Assignment, signal: AbortSignal): Promise<ImagePaths> {
    const image = assignment.spec?.container?.image ?? '';
    // The image may have been removed since it was last seen.
    this.#images.forget(image);
    const pushedId = await this.#ensureImage(assignment, false, () => undefined, signal);
    const found = await this.#parts.engine.inspectImage(pushedId ?? image, signal);
    const { Volumes: paths = [], Pgdata: pgdata = '', Database: database = '' } = found;
    return { image, paths, pgdata, database };
  }

  async prepare(
    assignment: Assignment,
    progress: Progress,
    signal: AbortSignal,
    notify?: (notice: string) => void,
  ): Promise<void> {
    if ((await this.inspect(assignment.taskId, signal)) !== undefined) return;
    const body = await this.#body(assignment, progress, signal, notify);
    const ensured = async (): Promise<typeof body> => {
      const pushedId = await this.#ensureImage(assignment, false, progress, signal);
      return { ...body, Image: pushedId ?? body.Image };
    };
    const first = await ensured();
    for (const network of assignment.networks) await this.#networks.ensure(network, signal);
    try {
      await this.#create(assignment, first, signal);
    } catch (error) {
      if (!isNoSuchImage(error)) throw asRefusal(error);
      this.#images.forget(body.Image);
      await this.#create(assignment, await ensured(), signal).catch(rethrowAsRefusal);
    }
  }

  /** The request that would create the assignment's container, once its image is on the node. */
  async bodyWithImage(assignment: Assignment, signal: AbortSignal): Promise<ContainerCreateBody> {
    const body = await this.#body(assignment, () => undefined, signal);
    const pushedId = await this.#ensureImage(assignment, false, () => undefined, signal);
    return { ...body, Image: pushedId ?? body.Image };
  }

  async prepareFiles(
    request: PrepareFilesRequest,
    progress: Progress,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#parts.trees?.prepare(
      request,
      (one) => this.#plainBody(one).HostConfig?.Mounts ?? [],
      { progress, signal },
    );
  }

  #plainBody(assignment: Assignment): ContainerCreateBody {
    const body = containerBody(
      assignment,
      this.node,
      engineAttachmentsOf(assignment, this.#networks),
    );
    return withFileMounts(body, assignment, this.#parts.files);
  }

  async #body(
    assignment: Assignment,
    progress: Progress,
    signal: AbortSignal,
    notify?: (notice: string) => void,
  ): Promise<ContainerCreateBody> {
    const plain = this.#plainBody(assignment);
    const own = await withTrees(plain, assignment, { ...this.#parts, progress, notify }, signal);
    return await withShares(own, assignment, this.#parts.engine, signal);
  }

  async replace(assignment: Assignment, signal: AbortSignal): Promise<boolean> {
    const { engine, nodeId } = this.#parts;
    const name = taskName(assignment, nodeId);
    const old = await this.#details(assignment.taskId, signal);
    const kept = [...this.#table.kept.values()].filter((one) => one.startsWith(name));
    if (old?.State.Status !== 'exited' || kept.length >= keptPerTaskMax) return false;
    const own = await this.#body(assignment, () => undefined, signal);
    const body = await replacementBody(own, old, engine, signal);
    try {
      await engine.renameContainer(old.Id, keptName(name, old.Id), signal);
    } finally {
      this.#table.touch(assignment.taskId);
    }
    this.#table.setAside(assignment.taskId, old.Id, keptName(name, old.Id));
    await this.#create(assignment, body, signal).catch(rethrowAsRefusal);
    await this.start(assignment, signal);
    return true;
  }

  async reinstate(
    assignment: Assignment,
    containerId: string,
    signal: AbortSignal,
  ): Promise<ContainerView | undefined> {
    const { engine, nodeId } = this.#parts;
    const name = taskName(assignment, nodeId);
    if ((await this.inspectNamed(containerId, signal)) !== undefined) {
      const holder = await this.inspectNamed(name, signal);
      if (holder?.startedAtMs === 0)
        await engine.removeContainer(holder.containerId, { force: false, volumes: false }, signal);
      if (!holder?.startedAtMs) await engine.renameContainer(containerId, name, signal);
      this.#table.put(assignment.taskId, holder?.startedAtMs ? holder.containerId : containerId);
    }
    return await this.inspect(assignment.taskId, signal);
  }

  async start(assignment: Assignment, signal: AbortSignal): Promise<void> {
    const name = taskName(assignment, this.#parts.nodeId);
    await this.#parts.resolvConf?.write(assignment, () => this.#knownInfo(signal));
    try {
      await this.#startOnce(assignment, name, signal);
    } catch (error) {
      if (!isNoSuchNetwork(error)) throw asRefusal(error);
      this.#networks.forget();
      for (const network of assignment.networks) await this.#networks.ensure(network, signal);
      if (await this.#hasRun(assignment, signal))
        await this.#leaveNetworks(assignment, name, signal);
      await this.#startOnce(assignment, name, signal).catch(rethrowAsRefusal);
    }
    await this.#networks.containerStarted(assignment.networks, signal);
    const { redirects } = this.#parts;
    if (redirects === undefined || assignment.networks.every(({ ingress }) => ingress)) return;
    const details = await this.#details(assignment.taskId, signal);
    if (details !== undefined) await redirects.started(details, signal);
  }

  async inspect(taskId: string, signal: AbortSignal): Promise<ContainerView | undefined> {
    const details = await this.#details(taskId, signal);
    return details === undefined ? undefined : await this.#explained(details, signal);
  }

  async inspectNamed(name: string, signal: AbortSignal): Promise<ContainerView | undefined> {
    const details = await unlessCode('notFound', this.#parts.engine.inspectContainer(name, signal));
    if (details === undefined) return undefined;
    // The engine also takes a name such as `db` for the start of an id.
    return details.Name === `/${name}` || name.length >= shortIdLength
      ? containerView(details)
      : undefined;
  }

  async createHook(
    assignment: Assignment,
    event: string,
    index: number,
    signal: AbortSignal,
  ): Promise<string> {
    const { engine, nodeId } = this.#parts;
    return await engine.createExec(
      taskName(assignment, nodeId),
      hookBody(assignment, this.node, event, index),
      signal,
    );
  }

  async finishHook(execId: string, signal: AbortSignal): Promise<ExecResult> {
    return await this.#parts.engine.finishExec(execId, signal);
  }

  async checkHealth(taskId: string, signal: AbortSignal): Promise<boolean | undefined> {
    const containerId = await this.#find(taskId, signal);
    if (containerId === undefined) return undefined;
    return await this.#parts.engine.runHealthCheck(containerId, signal);
  }

  async missingCheckProgram(taskId: string, signal: AbortSignal): Promise<string> {
    const containerId = await this.#find(taskId, signal);
    if (containerId === undefined) return '';
    return await this.#parts.engine.missingCheckProgram(containerId, signal);
  }

  async endedWithEngine(container: ContainerView, signal: AbortSignal): Promise<boolean> {
    const { engine, clock } = this.#parts;
    const backAtMs = this.#isEngineLost ? clock.wallMs() : this.#engineBackAtMs;
    return await endedWithEngine({ engine, clock, backAtMs }, container, signal);
  }

  async stop(taskId: string, graceMs: number, signal: AbortSignal): Promise<void> {
    const graceSeconds = Math.ceil(graceMs / 1000);
    await this.#ifPresent(taskId, signal, async (containerId) => {
      await this.#parts.engine.stopContainer(containerId, graceSeconds, signal);
    });
  }

  async remove(taskId: string, signal: AbortSignal, leavesVolumes?: boolean): Promise<void> {
    const volumes = !(
      leavesVolumes ?? mayLeaveVolumes((await this.#details(taskId, signal))?.Labels)
    );
    await this.#ifPresent(taskId, signal, async (containerId) => {
      await this.#parts.engine
        .removeContainer(containerId, { force: true, volumes }, signal)
        .catch((error: unknown) => {
          // A conflict means that another removal has outlasted the client's wait. The container goes
          // away anyway.
          if (!isShoalError(error, 'conflict')) throw error;
        });
      this.#table.remove(taskId, containerId);
    });
    await this.#parts.resolvConf?.remove(taskId);
    await this.#logRotation.tidy(signal);
  }

  async list(signal: AbortSignal): Promise<readonly ContainerView[]> {
    const label = [`${taskLabels.nodeId}=${this.#parts.nodeId}`];
    const found = await this.#parts.engine.listContainers({ label }, signal);
    const views: ContainerView[] = [];
    const waiting = found.filter(({ Names }) => !Names.some(isKeptName)).values();
    const look = async (): Promise<void> => {
      for (const container of waiting) {
        const taskId = container.Labels[taskLabels.taskId] ?? '';
        this.#table.putIfNone(taskId, container.Id);
        const details = await this.#ask(taskId, container.Id, signal);
        if (details !== undefined) views.push(containerView(details));
      }
    };
    await Promise.all(Array.from({ length: maxEngineInspectFanOut }, look));
    await this.#parts.resolvConf?.keepOnly(new Set(views.map(({ taskId }) => taskId)));
    return views;
  }

  async *events(signal: AbortSignal): AsyncGenerator<ExecutorEvent, void> {
    const queue = new ExecutorEventQueue();
    const watch = new EngineWatch({ ...this.#parts, table: this.#table }, queue);
    await using group = new TaskGroup(signal);
    group.spawn('engine watch', (inner) => watch.run(inner));
    const { redirects } = this.#parts;
    if (redirects) group.spawn('DNS redirects', (inner) => redirects.run(inner));
    try {
      while (!group.signal.aborted) {
        for (const event of await queue.take(group.signal)) {
          if (event.kind === 'engine') this.#noteEngine(event.available);
          if (event.kind !== 'container') this.#logRotation.forget();
          yield event;
        }
      }
    } finally {
      this.#table.lose();
    }
  }

  async addresses(taskId: string, signal: AbortSignal): Promise<readonly TaskAddress[]> {
    const details = await this.#details(taskId, signal);
    const found: TaskAddress[] = [];
    for (const endpoint of Object.values(details?.Networks ?? {})) {
      if (endpoint.IPAddress === '') continue;
      const networkId = await this.#networks.idOf(endpoint.NetworkID, signal);
      if (networkId === undefined) continue;
      const address = `${endpoint.IPAddress}/${endpoint.IPPrefixLen}`;
      found.push(newTaskAddress({ networkId, address }));
    }
    return found;
  }

  /** Returns the id that a pushed image has in this engine, and undefined for any other image. */
  async #ensureImage(
    assignment: Assignment,
    refresh: boolean,
    progress: Progress,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { image = '', registryAuth: login = '', pushedImage } = assignment.spec?.container ?? {};
    if (pushedImage === true)
      return await this.#parts.pushedImages?.ensure(image, progress, signal);
    const registryAuth = assignment.incomplete ? undefined : login;
    try {
      if (image !== '')
        await this.#images.ensure({ image, registryAuth, refresh }, progress, signal);
      return undefined;
    } catch (error) {
      if (!isShoalError(error, 'notFound')) throw error;
      throw (await this.#parts.pushedImages?.withPushHint(error, image, signal)) ?? error;
    }
  }

  #noteEngine(isAvailable: boolean): void {
    if (isAvailable && this.#isEngineLost) this.#engineBackAtMs = this.#parts.clock.wallMs();
    this.#isEngineLost = !isAvailable;
    if (!isAvailable) this.#info = undefined;
    // A starved engine answers pings long before it answers `/info` in time. Asking again each second would keep it
    // starved, because it runs programs for every such request.
    else if (this.#description.nanoCpus > 0)
      this.#description = { ...this.#description, engineAvailable: true };
  }

  /**
   * Returns the container's state, and adds an explanation to the exit code if the image was built
   * for another architecture, or its program cannot be executed.
   */
  async #explained(details: ContainerDetails, signal: AbortSignal): Promise<ContainerView> {
    const plain = containerView(details);
    const killedAtMs = this.#table.killedAtMs(plain.taskId);
    const view = withMemoryCause(plain, details, this.#parts.memoryWatch, killedAtMs);
    if (view.state !== 'exited' || view.exitCode === 0 || view.error || view.exitCause) return view;
    const architecture = this.#description.platform?.architecture ?? '';
    const reason = await this.#platforms.mismatch(details.Image, architecture, signal);
    const failure = await orUndefined(
      execFailure(this.#parts.engine, details, view, signal),
      signal,
    );
    if (failure) return { ...view, exitCause: reason || failure, isNotRunnable: true };
    return reason === '' ? view : { ...view, exitCause: reason };
  }

  /**
   * Creates the task's container. Its name derives from the task, so a retry finds the container of
   * an earlier attempt.
   */
  async #create(
    assignment: Assignment,
    body: ReturnType<typeof containerBody>,
    signal: AbortSignal,
  ): Promise<void> {
    await checkImageProxies(this.#parts.engine, body.Image, assignment.barredProxies, signal);
    const { engine, nodeId, resolvConf } = this.#parts;
    const name = taskName(assignment, nodeId);
    const logging = assignment.rotatesLogs ? await this.#logRotation.apply(body, signal) : body;
    try {
      const info = (): Promise<EngineInfo | undefined> => this.#knownInfo(signal);
      const resolving = (await resolvConf?.mount(assignment, logging, info)) ?? logging;
      const { Id: containerId } = await engine.createContainer(name, resolving, signal);
      this.#table.put(assignment.taskId, containerId);
    } catch (error) {
      if (!isShoalError(error, 'conflict')) throw error;
      const owner = await engine.inspectContainer(name, signal);
      if (owner.Labels[taskLabels.taskId] !== assignment.taskId) throw error;
      this.#table.put(assignment.taskId, owner.Id);
    }
  }

  async #startOnce(assignment: Assignment, name: string, signal: AbortSignal): Promise<void> {
    try {
      if (assignment.spec?.isIsolated) await this.#networks.isolate(signal);
      await this.#joinNetworks(assignment, name, signal);
      await this.#parts.engine.startContainer(name, signal);
    } finally {
      this.#table.touch(assignment.taskId);
    }
  }

  /**
   * Connects the container to its remaining networks; it is created on the first one only. Networks
   * that an interrupted earlier attempt connected are skipped.
   */
  async #joinNetworks(assignment: Assignment, name: string, signal: AbortSignal): Promise<void> {
    // A container that has run may have been disconnected from the first one too.
    const hasRun = await this.#hasRun(assignment, signal);
    const others = engineAttachmentsOf(assignment, this.#networks).slice(hasRun ? 0 : 1);
    if (others.length === 0) return;
    const joined = (await this.#details(assignment.taskId, signal))?.Networks ?? {};
    for (const attachment of others) {
      const { networkName } = attachment;
      if (Object.hasOwn(joined, networkName)) continue;
      const settings = endpointSettings(attachment);
      await this.#parts.engine.connectNetwork(networkName, name, settings, signal);
    }
  }

  /** A container that has run knows its networks by id, so it has to join a recreated one again. */
  async #leaveNetworks(assignment: Assignment, name: string, signal: AbortSignal): Promise<void> {
    const joined = (await this.#details(assignment.taskId, signal))?.Networks ?? {};
    try {
      for (const { networkName } of engineAttachmentsOf(assignment, this.#networks)) {
        if (Object.hasOwn(joined, networkName))
          await this.#parts.engine.forceDisconnect(networkName, name, signal);
      }
    } finally {
      this.#table.touch(assignment.taskId);
    }
  }

  async #hasRun({ inPlace, taskId }: Assignment, signal: AbortSignal): Promise<boolean> {
    return inPlace !== undefined && ((await this.inspect(taskId, signal))?.startedAtMs ?? 0) > 0;
  }

  async #details(taskId: string, signal: AbortSignal): Promise<ContainerDetails | undefined> {
    const known = this.#table.details(taskId);
    if (known !== undefined) return known;
    const containerId = await this.#find(taskId, signal);
    if (containerId === undefined) return undefined;
    const details = await this.#ask(taskId, containerId, signal);
    if (details !== undefined) return details;
    const newer = this.#table.containerId(taskId);
    return newer === undefined ? undefined : await this.#ask(taskId, newer, signal);
  }

  async #ask(
    taskId: string,
    containerId: string,
    signal: AbortSignal,
  ): Promise<ContainerDetails | undefined> {
    const changes = this.#table.changes(taskId);
    try {
      const details = await this.#parts.engine.inspectContainer(containerId, signal);
      if (isKeptName(details.Name)) {
        this.#table.setAside(taskId, containerId, details.Name.slice(1));
        return undefined;
      }
      this.#table.keep(taskId, details, changes);
      return details;
    } catch (error) {
      if (!isShoalError(error, 'notFound')) throw error;
      this.#table.remove(taskId, containerId);
      return undefined;
    }
  }

  /**
   * Returns the id of the task's container, from the cache if that is complete and otherwise from
   * the engine.
   */
  async #find(taskId: string, signal: AbortSignal): Promise<string | undefined> {
    if (this.#table.isComplete) return this.#table.containerId(taskId);
    const label = [`${taskLabels.taskId}=${taskId}`];
    const all = await this.#parts.engine.listContainers({ label }, signal);
    const found = all.find(({ Names }) => !Names.some(isKeptName));
    if (found !== undefined) this.#table.put(taskId, found.Id);
    return found?.Id;
  }

  /** Runs `action` on the task's container. A missing container is not an error. */
  async #ifPresent(
    taskId: string,
    signal: AbortSignal,
    action: (containerId: string) => Promise<void>,
  ): Promise<void> {
    const containerId = await this.#find(taskId, signal);
    if (containerId === undefined) return;
    try {
      await action(containerId);
    } catch (error) {
      if (!isShoalError(error, 'notFound')) throw asRefusal(error);
      this.#table.remove(taskId, containerId);
    } finally {
      this.#table.touch(taskId);
      this.#networks.containerEnded();
    }
  }
}

/** An authorization plugin may forbid the list of plugins. The rest of the description is still valid. */
function noneIfRefused(error: unknown): readonly ManagedPlugin[] {
  if (isShoalError(error, 'engineRefused') || isShoalError(error, 'notFound')) return [];
  throw error;
}

/**
 * Converts a `conflict` error (wrong container state or name in use) to `engineRefused`, which
 * fails the task.
 */
function asRefusal(error: unknown): unknown {
  if (!isShoalError(error, 'conflict')) return error;
  return new ShoalError('engineRefused', error.message, { fields: error.fields, cause: error });
}

function rethrowAsRefusal(error: unknown): never {
  throw asRefusal(error);
}

function isNoSuchImage(error: unknown): boolean {
  return isShoalError(error, 'notFound') && /no such image/i.test(error.message);
}

/**
 * Recognises a missing network by its error text, because the HTTP status and the surrounding words
 * differ between engine versions.
 */
function isNoSuchNetwork(error: unknown): boolean {
  return isShoalError(error) && /\bnetwork \S+ not found\b|no such network/i.test(error.message);
}
