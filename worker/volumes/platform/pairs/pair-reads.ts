import type { Clock } from '../../../../common/ports/clock.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { withDeadline } from '../../../../common/run/deadline.ts';
import { Lane } from '../../../../common/run/lane.ts';
import type { HostVolume } from '../../../../proto/ports/volume-host.ts';

/** How long the inventory waits for a pair, and how long other work does. */
const glanceMs = 3_000;
const lookMs = 60_000;

type Work<Result> = (signal: AbortSignal) => Promise<Result>;
type Place = Pick<HostVolume, 'name' | 'directory'>;

/**
 * Limits the work in the file systems of pairs to two of the daemon's threads. A call blocks
 * while DRBD holds writes, and the request that releases them needs a thread too.
 */
export class PairReads {
  readonly #clock: Clock;
  readonly #looks = new Lane();
  readonly #walks = new Lane();
  /** The directory of each piece of work. */
  readonly #running = new Map<AbortController, string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs a few calls. @throws ShoalError `unavailable` if they do not end in time */
  look<Result>(
    place: Place,
    work: Work<Result>,
    signal: AbortSignal,
    durationMs: number = lookMs,
  ): Promise<Result> {
    const error = (): Error =>
      new ShoalError('unavailable', `the file system of volume ${place.name} does not respond`);
    return withDeadline({ clock: this.#clock, durationMs, signal, error }, (timed) =>
      this.#run(this.#looks, place, work, timed),
    );
  }

  /** Like `look`, for a caller that can do without the result. */
  glance<Result>(place: Place, work: Work<Result>, signal: AbortSignal): Promise<Result> {
    return this.look(place, work, signal, glanceMs);
  }

  walk<Result>(place: Place, work: Work<Result>, signal: AbortSignal): Promise<Result> {
    return this.#run(this.#walks, place, work, signal);
  }

  /** Ends the work in a directory, whose open files would keep it mounted. */
  abort({ name, directory }: Place): void {
    for (const [own, place] of this.#running)
      if (place === directory)
        own.abort(new ShoalError('unavailable', `volume ${name} is leaving this node`));
  }

  async #run<Result>(
    lane: Lane,
    { directory }: Place,
    work: Work<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    const own = new AbortController();
    const inner = AbortSignal.any([signal, own.signal]);
    this.#running.set(own, directory);
    try {
      return await lane.run(() => work(inner), inner);
    } finally {
      this.#running.delete(own);
    }
  }
}
