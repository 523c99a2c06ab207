import type { Clock } from '../../common/ports/clock.ts';
import type { EngineApi } from '../../common/ports/engine-api.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { Semaphore } from '../../common/run/semaphore.ts';
import { usedBy, type LocalCopies } from '../volumes/local-copies.ts';
import { isHostPath, mounts } from '../volumes/users.ts';
import { deadlines } from '../deadlines.ts';
import { awaitResumed } from './leftover-pauses.ts';
import type { BackupContainers } from './port.ts';
import { retryCall } from '../volumes/retrying-host.ts';

const backupAdvice = 'set shoal.backup.command, which needs no pause';

export interface VolumeWritersParts {
  readonly copies: LocalCopies;
  readonly containers: BackupContainers;
  readonly engine: Pick<EngineApi, 'inspectContainer'>;
  readonly clock: Clock;
  /** Replaces the limit of every pause. */
  readonly pauseLimitMs?: number;
}

export interface Pause<T> {
  readonly limitMs: number;
  /** What the user can do if the pause takes longer. */
  readonly advice?: string;
  /** Runs right before the pause, once the pauses of other backups have ended. */
  readonly prepare: () => Promise<void>;
  readonly read: (signal: AbortSignal) => Promise<T>;
  /** Is called after a failure too, but not if no container ran. */
  readonly ended: (pausedMs: number) => void;
}

type Reading<T> = Omit<Pause<T>, 'prepare'>;
type Volumes = readonly HostVolume[];

/** A container that mounts the volume and has run at some time. */
interface Writer {
  readonly id: string;
  readonly name: string;
  readonly volume: string;
  readonly status: string;
  readonly startedAt: string;
}

/** Keeps containers from writing to a volume while a backup reads it. */
export class VolumeWriters {
  readonly #parts: VolumeWritersParts;
  /** A container may mount two volumes, and the end of one pause must not end the other. */
  readonly #pauses: Semaphore;

  constructor(parts: VolumeWritersParts) {
    this.#parts = parts;
    this.#pauses = new Semaphore({
      clock: parts.clock,
      width: 1,
      permitMs: 2 * deadlines.pauseMaxMs,
    });
  }

  /** The ids of the containers that a pause would freeze. */
  async running(volumes: Volumes, signal: AbortSignal): Promise<readonly string[]> {
    const writers = await this.#writers(volumes, signal);
    return writers.filter(({ status }) => status === 'running').map(({ id }) => id);
  }

  /** Like `undisturbed`, with the volumes' containers paused. */
  async paused<T>(volumes: Volumes, pause: Pause<T>, signal: AbortSignal): Promise<T> {
    using _ = await this.turn(signal);
    await pause.prepare();
    return await this.pausedInTurn(volumes, pause, signal);
  }

  /** Waits for the end of the node's other pauses. */
  async turn(signal: AbortSignal): Promise<Disposable> {
    const permit = await this.#pauses.take(signal);
    return { [Symbol.dispose]: () => permit.end() };
  }

  /** The caller has the `turn`. Calls that run at the same time must have no container in common. */
  async pausedInTurn<T>(volumes: Volumes, pause: Reading<T>, signal: AbortSignal): Promise<T> {
    const ids = await this.running(volumes, signal);
    const read =
      ids.length === 0
        ? pause.read
        : (): Promise<T> => this.#frozen({ volumes, ids }, pause, signal);
    return await this.undisturbed(volumes, read, signal, { inUse: startedLate, except: ids });
  }

  /** Runs `read`, and throws if any container could write to the volume meanwhile. */
  async undisturbed<T>(
    volumes: Volumes,
    read: Pause<T>['read'],
    signal: AbortSignal,
    { inUse = usedBy, except }: { inUse?: typeof usedBy; except?: readonly string[] } = {},
  ): Promise<T> {
    const { containers, clock } = this.#parts;
    const sinceMs = clock.wallMs();
    const before = await this.#writers(volumes, signal, except);
    const active = before.find(isActive);
    if (active !== undefined) throw inUse(active.volume, active.name);
    const result = await read(signal);
    const after = await this.#writers(volumes, signal, except);
    const moved =
      after.find((now) => !before.some((then) => isSame(then, now))) ??
      before.find((then) => then.status === 'paused' && !after.some((now) => isSame(then, now)));
    if (moved !== undefined) throw disturbed(`container ${moved.name} started or stopped`);
    for (const { name } of volumes)
      if (!isHostPath(name) && (await containers.wasMounted(name, sinceMs, signal)))
        throw disturbed('a container mounted the volume');
    return result;
  }

  /** If the kernel shows that the containers are frozen, the pause waits for no answer of a slow engine. */
  async #frozen<T>(
    { volumes, ids }: { volumes: Volumes; ids: readonly string[] },
    pause: Reading<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const { containers, clock, pauseLimitMs: durationMs = pause.limitMs } = this.#parts;
    await this.#requireResumed(ids, signal);
    const startedMs = clock.nowMs();
    const error = (): Error => pauseTooLong(durationMs, pause.advice);
    const areHeld = (): boolean => ids.every((id) => containers.isHeld(id));
    const result = withDeadline({ clock, durationMs, signal, error }, async (timed) => {
      await using _pause = await containers.pause(ids, durationMs, timed);
      if (!areHeld())
        return await this.undisturbed(volumes, pause.read, timed, { inUse: startedLate });
      const value = await pause.read(timed);
      if (!areHeld()) throw disturbed('a container started or stopped');
      return value;
    }).finally(() => pause.ended(Math.ceil(clock.nowMs() - startedMs)));
    await result.catch(() => undefined);
    await this.#requireResumed(ids, signal);
    return await result;
  }

  async #requireResumed(ids: readonly string[], signal: AbortSignal): Promise<void> {
    const id = (await awaitResumed(this.#parts, signal, ids))?.slice(0, 12);
    if (id) throw new ShoalError('conflict', `container ${id} is still frozen after a pause`);
  }

  /** Inspects the containers concurrently, because the other nodes of a checkpoint may have paused already. */
  async #writers(
    volumes: Volumes,
    signal: AbortSignal,
    except: readonly string[] = [],
  ): Promise<readonly Writer[]> {
    const { copies, containers, engine, clock } = this.#parts;
    const writers = (await copies.host.users(signal)).map(async (user): Promise<Writer[]> => {
      const volume = volumes.find(({ name }) => mounts(user, name))?.name;
      if (volume === undefined || except.includes(user.containerId)) return [];
      try {
        const { containerId: id, containerName } = user;
        // The engine may not answer about a container whose health check a pause has interrupted.
        const isHeld = containers.isHeld(id);
        const { Status, StartedAt } = isHeld
          ? { Status: 'paused', StartedAt: '' }
          : (await retryCall(clock, () => engine.inspectContainer(id, signal))).State;
        const status = isHeld === false && Status === 'paused' ? 'running' : Status;
        if (status !== 'created' && status !== 'removing')
          return [{ id, name: containerName, volume, status, startedAt: StartedAt }];
      } catch (error) {
        if (!isShoalError(error, 'notFound')) throw error;
      }
      return [];
    });
    return (await Promise.all(writers)).flat();
  }
}

function isActive({ status }: Writer): boolean {
  return status === 'running' || status === 'restarting';
}

function isSame(left: Writer, right: Writer): boolean {
  return left.id === right.id && left.status === right.status && left.startedAt === right.startedAt;
}

/** The container has started since the pause listed the running ones, so the next attempt pauses it. */
function startedLate(volume: string, container: string): ShoalError {
  return new ShoalError('conflict', usedBy(volume, container).message);
}

function disturbed(what: string): ShoalError {
  return new ShoalError('conflict', `${what} during the second pass, so the copy does not count`);
}

function pauseTooLong(durationMs: number, advice = backupAdvice): ShoalError {
  return new ShoalError(
    'timeout',
    `the second pass took longer than a pause may last (${durationMs / 1000} s): ${advice}`,
  );
}
