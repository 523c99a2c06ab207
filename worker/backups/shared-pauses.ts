// One pause for the backups of a set. Each volume is read while its own containers are paused, and all are paused at one instant.
import type { Clock } from '../../common/ports/clock.ts';
import type { ByteStream } from '../../common/ports/streams.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { linkedGroups } from '../../common/pure/linked-groups.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { awaitWithin } from '../../common/run/deadline.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import { deadlines } from '../deadlines.ts';
import type { Hold } from '../volumes/local-copies.ts';
import type { Pause, VolumeWriters } from './volume-writers.ts';

/** A job that shares its pause. */
export interface SetJob {
  readonly set: string;
  readonly stream: ByteStream;
  readonly hold: Hold;
}

interface Member {
  readonly volumes: readonly HostVolume[];
  readonly pause: Pause<void>;
  readonly stream: ByteStream;
  readonly signal: AbortSignal;
  readonly done: PromiseWithResolvers<void>;
}

/** Tells the leader that a job has reached its next point, and returns the answer. @throws ShoalError `conflict` without one */
export async function meetLeader(
  clock: Clock,
  stream: ByteStream,
  isPaused: boolean,
  signal: AbortSignal,
): Promise<Uint8Array> {
  signal.throwIfAborted();
  const answer = stream.write(Uint8Array.of(0)).then(() => stream.read());
  const error = (): Error => new ShoalError('conflict', 'the other nodes did not pause in time');
  const limit = { clock, durationMs: deadlines.allPausedMs, signal, error };
  const bytes = await (isPaused ? awaitWithin(limit, answer) : awaitSignal(answer, signal));
  if (bytes === undefined) throw error();
  return bytes;
}

export class SharedPauses {
  readonly #writers: VolumeWriters;
  readonly #clock: Clock;
  /** The jobs that wait for the others of their round. */
  readonly #gathering = new Map<string, Set<Member>>();

  constructor(writers: VolumeWriters, clock: Clock) {
    this.#writers = writers;
    this.#clock = clock;
  }

  /** Like `VolumeWriters.paused`. @throws ShoalError `conflict` if another job of the set has failed */
  async paused<T>(
    job: SetJob,
    volumes: readonly HostVolume[],
    pause: Pause<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const answer = await this.#awaitRound(job, signal);
    const key = `${job.set} ${answer}`;
    const result = Promise.withResolvers<T>();
    const read = async (timed: AbortSignal): Promise<void> =>
      result.resolve(await pause.read(timed));
    const done = Promise.withResolvers<void>();
    const member = { volumes, pause: { ...pause, read }, stream: job.stream, signal, done };
    const members = this.#gathering.getOrInsert(key, new Set()).add(member);
    const leave = (): void => {
      if (!this.#gathering.has(key)) return;
      members.delete(member);
      if (members.size === 0) this.#gathering.delete(key);
      done.reject(signal.reason);
    };
    signal.addEventListener('abort', leave, { once: true });
    if (signal.aborted) leave();
    const isLast = members.size === Number(answer.split(' ')[1]) && this.#gathering.delete(key);
    // The last job runs the pause, and goes on like the others once its own containers have resumed.
    if (isLast) void this.#run([...members]).catch((error: unknown) => fail([...members], error));
    await done.promise;
    return await result.promise;
  }

  /** A job that waits for this copy may hold one for which the set waits. */
  async #awaitRound({ stream, hold }: SetJob, signal: AbortSignal): Promise<string> {
    using _ = hold.givingWay();
    return new TextDecoder().decode(await meetLeader(this.#clock, stream, false, signal));
  }

  async #run(members: readonly Member[]): Promise<void> {
    const signal = AbortSignal.any(members.map((one) => one.signal));
    const meet = async (isPaused: boolean): Promise<void> => {
      await Promise.all(
        members.map(({ stream }) => meetLeader(this.#clock, stream, isPaused, signal)),
      );
    };
    using _turn = await this.#writers.turn(signal);
    await runAll(members, ({ pause }) => pause.prepare(), signal);
    const found = await Promise.all(
      members.map(async (one) => ({
        ...one,
        ids: await this.#writers.running(one.volumes, signal),
      })),
    );
    await meet(false);
    const parts = linkedGroups(found, ({ ids }) => ids).map((part) => ({
      part,
      frozen: Promise.withResolvers<void>(),
    }));
    const allFrozen = Promise.all(parts.map(({ frozen }) => frozen.promise))
      .then(() => meet(true))
      .catch((error: unknown) => Promise.reject(isShoalError(error) ? error : otherFailed()));
    const reading = parts.map(async ({ part, frozen }) => {
      try {
        await this.#read(part, () => {
          frozen.resolve();
          return allFrozen;
        });
        for (const { done } of part) done.resolve();
      } catch (error) {
        frozen.reject(error);
        fail(part, error);
      }
    });
    await Promise.allSettled([allFrozen, ...reading]);
  }

  /** Pauses the containers that these volumes share. They resume without waiting for the reading of other volumes. */
  async #read(part: readonly Member[], allFrozen: () => Promise<void>): Promise<void> {
    const pauses = part.map(({ pause }) => pause);
    const read = async (timed: AbortSignal): Promise<void> => {
      const reads = [
        (inner: AbortSignal): Promise<void> => awaitSignal(allFrozen(), inner),
        ...pauses.map((one) => one.read),
      ];
      await runAll(reads, (one, inner) => one(inner), timed);
    };
    const ended = (pausedMs: number): void => {
      for (const one of pauses) one.ended(pausedMs);
    };
    await this.#writers.pausedInTurn(
      part.flatMap(({ volumes }) => volumes),
      { limitMs: Math.max(...pauses.map(({ limitMs }) => limitMs)), read, ended },
      AbortSignal.any(part.map(({ signal }) => signal)),
    );
  }
}

/** Unlike `Promise.all`, it returns only when all work has ended. */
async function runAll<Item>(
  items: readonly Item[],
  work: (item: Item, signal: AbortSignal) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  await using group = new TaskGroup(signal);
  for (const item of items) group.spawn('pause', (inner) => work(item, inner));
  await group.settle();
  signal.throwIfAborted();
}

/** The cause may lie with any of the volumes, so the leader repeats their backups, unless the pause was too long. */
function fail(members: readonly Member[], error: unknown): void {
  for (const { done, signal } of members) {
    if (signal.aborted) done.reject(signal.reason);
    else if (isShoalError(error, 'timeout')) done.reject(error);
    else if (isShoalError(error)) done.reject(new ShoalError('conflict', error.message));
    else if (members.some((one) => one.signal.aborted)) done.reject(otherFailed());
    else done.reject(error);
  }
}

function otherFailed(): ShoalError {
  return new ShoalError('conflict', 'the backup of another volume of the set has ended');
}
