// The points at which a test holds an operation, and by which it sees that one has taken effect.
import { ShoalError } from '../../../common/pure/errors.ts';
import { minuteCalendar } from '../machines/calendar.ts';
import { override } from '../planted/override.ts';
import { noPlantedParts, type PlantedParts } from '../planted/planted-parts.ts';

/** A cron schedule that fires every `cronMs`, so that no operation is held for a whole minute. */
export const oftenPattern = '1 2 3 4 5';
export const cronMs = 15_000;

/** Counts the arrivals at each point, and holds the first arrival at one of them. */
export class Points {
  /** Called at each arrival. */
  arrived: (point: string) => void = () => undefined;
  /** Every call at this point fails. */
  broken = '';
  isHolding = false;
  /** The held call was aborted. Its operation may still succeed in another attempt. */
  wasCut = false;
  readonly #counts = new Map<string, number>();
  readonly #released = Promise.withResolvers<void>();
  #armed = '';

  count(point: string): number {
    return this.#counts.get(point) ?? 0;
  }

  arm(point: string): void {
    this.#armed = point;
  }

  release(): void {
    this.#armed = '';
    this.#released.resolve();
  }

  /** Like a program, a held call ends when its `signal` aborts. */
  async pass(point: string, signal?: AbortSignal): Promise<void> {
    this.#counts.set(point, this.count(point) + 1);
    this.arrived(point);
    if (point === this.broken) throw new ShoalError('failedPrecondition', `${point} is broken`);
    if (point !== this.#armed) return;
    [this.#armed, this.isHolding] = ['', true];
    const aborted = Promise.withResolvers<never>();
    signal?.addEventListener('abort', () => aborted.reject(signal.reason));
    await Promise.race([this.#released.promise, aborted.promise]).catch((error: unknown) => {
      this.wasCut = true;
      throw error;
    });
  }
}

/** Puts the points into the ports of every daemon. */
export function withPoints(points: Points): PlantedParts {
  /** Each key of `names` is a method, and its function returns the point of a call. */
  const watched = (port, names) =>
    override(
      port,
      Object.fromEntries(
        Object.keys(names).map((method) => [
          method,
          async (...args) => {
            const signal = args.find((one) => one instanceof AbortSignal);
            await points.pass(names[method](...args), signal);
            return await port[method](...args);
          },
        ]),
      ),
    );
  const next = (schedule, afterMs) =>
    schedule.pattern === oftenPattern
      ? { kind: 'at', atMs: (Math.floor(afterMs / cronMs) + 1) * cronMs }
      : minuteCalendar.next(schedule, afterMs);
  return {
    ...noPlantedParts,
    engine: (engine) => watched(engine, { startContainer: () => 'start' }),
    managerParts: { calendar: { ...minuteCalendar, next } },
    volumeParts: ({ volumeCopier, backupPorts, ...rest }) => ({
      ...rest,
      volumeCopier: override(volumeCopier, {
        sender: (volume) =>
          watched(volumeCopier.sender(volume), {
            send: ({ isLive }) => (isLive ? 'live pass' : 'last pass'),
          }),
      }),
      backupPorts: {
        ...backupPorts,
        repository: (...args) =>
          watched(backupPorts.repository(...args), {
            saveTree: ({ waiting }) => (waiting ? 'live upload' : 'last upload'),
          }),
        files: watched(backupPorts.files, { stage: () => 'stage', swap: () => 'swap' }),
        shadows: override(backupPorts.shadows, {
          open: async (...args) => {
            await points.pass(`copy ${args[0].name}`, args[1]);
            const copy = await backupPorts.shadows.open(...args);
            const { update, keep } = watched(copy, {
              update: () => 'live copy',
              keep: () => 'checkpoint',
            });
            return { ...copy, update, keep };
          },
        }),
      },
    }),
  };
}
