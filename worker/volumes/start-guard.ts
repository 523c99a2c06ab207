import type { VolumeUser } from '../../common/ports/engine-api.ts';
import type { Log } from '../../common/ports/log.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import { attempt, isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { taskLabels } from '../../common/pure/docker/task-labels.ts';
import { SpecTemplates } from '../../common/pure/template/spec-templates.ts';
import type { TemplateNode } from '../../common/pure/template/task-context.ts';
import type { AssignedVolume, Assignment } from '../../proto/gen/dispatcher.ts';
import { CopyState } from '../../proto/gen/objects.ts';
import { MountType } from '../../proto/gen/specs.ts';
import {
  isLiveAt,
  liveRecord,
  type CopyRepair,
  type LocalCopies,
  isVanished,
} from './local-copies.ts';
import { isHostPath, mounts } from './users.ts';

export interface StartGuardParts {
  readonly copies: LocalCopies;
  readonly repair?: CopyRepair | undefined;
  /** The node's values for templates. */
  readonly node: () => TemplateNode;
  readonly log: Log;
}

/** Why a launch did not happen. A task that must `wait` tries again. */
export interface Obstacle {
  readonly kind: 'wait' | 'refuse';
  readonly message: string;
  /** The engine may only be shutting down. */
  readonly mayPass?: boolean;
}

/** Lets a task's container be created and started only on the current copy of each of its volumes. */
export class StartGuard {
  readonly #parts: StartGuardParts;
  /** The slots in which an exclusive task is starting, which the engine does not yet list as running. */
  readonly #starting = new Set<string>();

  constructor(parts: StartGuardParts) {
    this.#parts = parts;
  }

  /** Runs `work`, which creates or starts the container, unless there is an obstacle. */
  async launch(
    assignment: Assignment,
    step: 'prepare' | 'start',
    work: () => Promise<void>,
    signal: AbortSignal,
  ): Promise<Obstacle | undefined> {
    const { volumes, serviceName, slot } = assignment;
    using scope = new DisposableStack();
    if (step === 'start' && volumes.some(({ exclusive }) => exclusive)) {
      const key = `${serviceName}.${slot}`;
      if (this.#starting.has(key))
        return { kind: 'wait', message: 'waiting for another task of this slot to end' };
      this.#starting.add(key);
      scope.defer(() => void this.#starting.delete(key));
      const obstacle = await this.#predecessor(assignment, signal);
      if (obstacle !== undefined) return obstacle;
    }
    try {
      await this.#checkOperatorVolumes(assignment, signal);
      for (const volume of volumes) {
        scope.use(this.#parts.copies.noteLaunch(volume.name));
        const obstacle = await this.#makeLive(volume, assignment, signal);
        if (obstacle !== undefined) return obstacle;
      }
    } catch (error) {
      if (signal.aborted || !isShoalError(error) || error.code === 'engineUnavailable') throw error;
      // Only a pair's file system, or the engine's volume that led to it, is unavailable.
      if (error.code === 'unavailable') return waitFor(error);
      // An engine that shuts down fails lookups of volumes, and a refusal would cost the task its container.
      if (error.code === 'engineRefused' && step === 'start' && assignment.inPlace)
        return { ...waitFor(error), mayPass: true };
      return { kind: 'refuse', message: error.message };
    }
    for (const name of perNodeVolumes(assignment, this.#parts.node)) {
      const obstacle = await this.#checkWhole(name, scope, signal);
      if (obstacle !== undefined) return obstacle;
    }
    await work();
    return undefined;
  }

  /** @throws ShoalError `permissionDenied` if a volume that an operator has chosen maps a host path on this node */
  async #checkOperatorVolumes(assignment: Assignment, signal: AbortSignal): Promise<void> {
    const { copies, node } = this.#parts;
    for (const source of assignment.operatorVolumes) {
      const name = new SpecTemplates(assignment, node()).expand(source, 'mounts');
      if (!(await copies.host.mapsHostPath(name, signal))) continue;
      throw new ShoalError(
        'permissionDenied',
        `volume ${name} maps a host path on this node, and an operator has mounted it: an admin may give the mount the volume's options`,
      );
    }
  }

  /**
   * Keeps a per-node task off a copy that a move or a restore is filling or has left incomplete.
   * The task would find broken data, and the next pass or a prune would delete its writes.
   */
  async #checkWhole(
    name: string,
    scope: DisposableStack,
    signal: AbortSignal,
  ): Promise<Obstacle | undefined> {
    const { copies, repair } = this.#parts;
    const message = `waiting for a move or a restore of volume ${name}`;
    if (copies.excludesContainers(name)) return { kind: 'wait', message };
    scope.use(copies.noteLaunch(name));
    const found = await this.#find(name, signal);
    if (found === undefined) return await this.#release(name, signal);
    if (found === 'unrecorded') return undefined;
    if (found.pairId !== undefined) return wrongPair(name, '');
    if (found.record?.state === CopyState.copyIncoming) {
      const reason = 'is incomplete, because a move or a restore has not finished';
      const text = `the copy of volume ${name} on this node ${reason}: see "shoal volume prune"`;
      return { kind: 'refuse', message: text };
    }
    const isUnsettled = await repair?.isNeeded(found, signal);
    return isUnsettled === true ? { kind: 'wait', message } : undefined;
  }

  /** The engine may still have the volume of a pair that has left this node. */
  async #release(name: string, signal: AbortSignal): Promise<Obstacle | undefined> {
    try {
      await this.#parts.copies.host.pairs?.release(name, signal);
      return undefined;
    } catch (error) {
      if (isShoalError(error, 'unavailable')) return waitFor(error);
      throw error;
    }
  }

  async #predecessor(assignment: Assignment, signal: AbortSignal): Promise<Obstacle | undefined> {
    const users = await this.#parts.copies.host.users(signal);
    const { nodeId } = this.#parts.node();
    const other = users.find((user) => user.isRunning && sharesSlot(user, assignment, nodeId));
    if (other === undefined) return undefined;
    const message = `waiting for container ${other.containerName} to end, because its volume is exclusive`;
    return { kind: 'wait', message };
  }

  async #makeLive(
    home: AssignedVolume,
    assignment: Assignment,
    signal: AbortSignal,
  ): Promise<Obstacle | undefined> {
    const { copies, repair } = this.#parts;
    const { name } = home;
    // The launch is already noted, so no job can exclude containers after this line.
    const isExcluded = copies.excludesContainers(name);
    const found = await this.#find(name, signal);
    const copy = found === 'unrecorded' ? undefined : found;
    if ((copy?.pairId ?? '') !== home.pairId) return wrongPair(name, home.pairId);
    if (copy?.pairId !== undefined && Object.keys(copy.labels).length === 0) {
      const { labels } = settingsOf(name, assignment, this.#parts.node());
      await copies.host.pairs?.label(copy, labels, signal);
    }
    if (isVanished(copy, home)) {
      copies.refresh();
      const message = `waiting, because the data of ${name} has vanished from this node: see "shoal status"`;
      return { kind: 'wait', message };
    }
    if (found === 'unrecorded') return undefined;
    // An outdated task is refused here, before it can preempt anything.
    const isLive = found !== undefined && isLiveAt(found, home);
    if (isLive && !isExcluded && (await repair?.isNeeded(found, signal)) !== true) return undefined;
    const owner = found && (await copies.formerOwner(found, home, signal));
    if (owner !== undefined) {
      const message = `waiting for container ${owner} to stop: it uses volume ${name} and is not a task`;
      return { kind: 'wait', message };
    }
    await this.#takeOver(home, assignment, signal);
    return undefined;
  }

  /** Creates the volume if it is missing, repairs it and records the home. */
  async #takeOver(
    home: AssignedVolume,
    assignment: Assignment,
    signal: AbortSignal,
  ): Promise<void> {
    const { copies, repair, log } = this.#parts;
    const { name } = home;
    // The job ignores its hold's signal, so that tasks which start together do not abort each other.
    await copies.hold(name, { activity: 'starting a task', preempt: true }, signal, async () => {
      const { labels, options } = settingsOf(name, assignment, this.#parts.node());
      const volume = await (home.pairId === ''
        ? copies.host.create(name, labels, signal, options)
        : copies.host.find(name, signal));
      if (volume === undefined || (volume.pairId ?? '') !== home.pairId)
        throw new ShoalError('unavailable', `volume ${name} has just been replaced`);
      const isRecorded = isLiveAt(volume, home);
      if (volume.isHidden === true) {
        log.at('warn', "no access to the engine's files; a volume gets no record", { name });
        return;
      }
      if ((await repair?.isNeeded(volume, signal)) === true) await repair?.run(volume, signal);
      if (!isRecorded) await copies.host.writeRecord(volume, liveRecord(home), signal);
    });
  }

  /**
   * `unrecorded` stands for what cannot have a record and is left to the engine: a missing host path,
   * and a volume that a person has created with another driver or a device.
   */
  async #find(name: string, signal: AbortSignal): Promise<HostVolume | 'unrecorded' | undefined> {
    try {
      const volume = await this.#parts.copies.host.find(name, signal);
      return volume === undefined && isHostPath(name) ? 'unrecorded' : volume;
    } catch (error) {
      if (isShoalError(error, 'failedPrecondition')) return 'unrecorded';
      throw error;
    }
  }
}

function waitFor({ message }: ShoalError): Obstacle {
  return { kind: 'wait', message: `waiting, because ${message}` };
}

function wrongPair(name: string, wanted: string): Obstacle {
  const message =
    wanted === ''
      ? `waiting, because volume ${name} on this node has a standby, and the task expects a plain volume`
      : `waiting for this node to mount volume ${name}, which has a standby`;
  return { kind: 'wait', message };
}

/**
 * True for the container of another task in the same slot. A service that was removed and created
 * again has a new id while its old container may still be stopping, so the name counts as well.
 */
function sharesSlot(user: VolumeUser, assignment: Assignment, nodeId: string): boolean {
  const { taskId, serviceId, serviceName, slot, volumes } = assignment;
  const prefix = `${serviceName}.${slot === 0 ? nodeId : slot}.`;
  if (user.labels[taskLabels.taskId] === taskId) return false;
  if (user.labels[taskLabels.taskName]?.startsWith(prefix) !== true) return false;
  return (
    user.labels[taskLabels.serviceId] === serviceId ||
    volumes.some(({ name, exclusive }) => exclusive && mounts(user, name))
  );
}

/** The local volumes that the task mounts although they do not bind it to this node. */
function perNodeVolumes(assignment: Assignment, node: () => TemplateNode): readonly string[] {
  const names = (assignment.spec?.container?.mounts ?? [])
    .filter(({ type, source }) => type === MountType.volume && source !== '')
    .filter(({ volumeDriver }) => volumeDriver === '' || volumeDriver === 'local')
    .flatMap(({ source }) => {
      const name = attempt(() => new SpecTemplates(assignment, node()).expand(source, 'mounts'));
      // The executor reports an invalid template.
      return isShoalError(name) ? [] : name;
    });
  return names.filter(
    (name) => name !== '' && assignment.volumes.every((one) => one.name !== name),
  );
}

/** The labels and driver options with which the engine would create the volume for the task. */
function settingsOf(
  name: string,
  assignment: Assignment,
  node: TemplateNode,
): Readonly<Record<'labels' | 'options', HostVolume['labels']>> {
  const templates = new SpecTemplates(assignment, node);
  const expand = (text: string): string => templates.expand(text, 'mounts');
  const expandAll = (map: ReadonlyMap<string, string> = new Map()): HostVolume['labels'] =>
    Object.fromEntries([...map].map(([key, value]) => [key, expand(value)]));
  const mount = assignment.spec?.container?.mounts.find(
    ({ type, source }) => type === MountType.volume && expand(source) === name,
  );
  return { labels: expandAll(mount?.volumeLabels), options: expandAll(mount?.volumeDriverOptions) };
}
