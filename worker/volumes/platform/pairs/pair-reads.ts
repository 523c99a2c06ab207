import type { Clock } from '../../../../common/ports/clock.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { withDeadline } from '../../../../common/run/deadline.ts';
import { Lanes } from '../../../../common/run/lanes.ts';
import type { HostVolume } from '../../../../proto/ports/volume-host.ts';
import { deadlines } from '../../../deadlines.ts';

/** How long the inventory waits for a pair, and how long other work does. */
const glanceMs = 3_000;

type Work<Result> = (signal: AbortSignal) => Promise<Result>;
type Place = Pick<HostVolume, 'name' | 'directory'>;

/**
 * Limits the work in the file systems of pairs to 8 of the daemon's 16 threads. A call blocks
 * while DRBD holds writes, and the request that releases them needs a thread too.
 * The inventory enters every pair, so its glances have lanes of their own.
 */
export class PairReads {
  readonly #clock: Clock;
  readonly #glances = new Lanes(2);
  readonly #looks = new Lanes(4);
  readonly #walks = new Lanes(2);
  /** The directory of each piece of work. */
  readonly #running = new Map<AbortController, string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs a few calls. @throws ShoalError `unavailable` if they do not end in time */
  look<Result>(place: Place, work: Work<Result>, signal: AbortSignal): Promise<Result> {
    return this.#timed(this.#looks, deadlines.pairReadMs, place, work, signal);
  }

  /** Like `look`, for a caller that can do without the result. */
  glance<Result>(place: Place, work: Work<Result>, signal: AbortSignal): Promise<Result> {
    return this.#timed(this.#glances, glanceMs, place, work, signal);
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

  #timed<Result>(
    lanes: Lanes,
    durationMs: number,
    place: Place,
    work: Work<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    const error = (): Error =>
      new ShoalError('unavailable', `the file system of volume ${place.name} does not respond`);
    return withDeadline({ clock: this.#clock, durationMs, signal, error }, (timed) =>
      this.#run(lanes, place, work, timed),
    );
  }

  async #run<Result>(
    lanes: Lanes,
    { name, directory }: Place,
    work: Work<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    const own = new AbortController();
    const inner = AbortSignal.any([signal, own.signal]);
    this.#running.set(own, directory);
    // Replaced content is named VOLUME/ID.
    const [volume = name] = name.split('/');
    try {
      return await lanes.run(volume, () => work(inner), inner);
    } finally {
      this.#running.delete(own);
    }
  }
}
