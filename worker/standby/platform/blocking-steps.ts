import type { Clock } from '../../../common/ports/clock.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { CopySpec, CopyStep } from '../../../proto/ports/standby-host.ts';

type Kind = CopyStep['kind'];

const pollMs = 500;
const blocking: ReadonlySet<Kind> = new Set([
  'up',
  'format',
  'mount',
  'unmount',
  'secondary',
  'resize',
  'grow',
  'down',
]);

/**
 * Stops waiting for a step while its device holds writes, because only a later step releases them.
 * The step runs on, and a repetition joins it.
 */
export class BlockingSteps {
  readonly #clock: Clock;
  readonly #holdsWrites: (copy: CopySpec) => Promise<boolean>;
  readonly #running = new Map<string, Promise<void>>();

  constructor(clock: Clock, holdsWrites: (copy: CopySpec) => Promise<boolean>) {
    this.#clock = clock;
    this.#holdsWrites = holdsWrites;
  }

  async run(
    copy: CopySpec,
    kind: Kind,
    work: () => Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    if (!blocking.has(kind)) return await work();
    const key = `${copy.copyId} ${kind}`;
    const running = this.#running.get(key) ?? work().finally(() => this.#running.delete(key));
    this.#running.set(key, running);
    const done = new AbortController();
    try {
      await Promise.race([
        running,
        this.#failWhenHeld(copy, AbortSignal.any([signal, done.signal])),
      ]);
    } finally {
      done.abort();
    }
  }

  async #failWhenHeld(copy: CopySpec, signal: AbortSignal): Promise<never> {
    do await this.#clock.sleep(pollMs, signal);
    while (!(await this.#holdsWrites(copy)));
    throw new ShoalError(
      'unavailable',
      'DRBD holds all writes, because the other copy is unreachable',
    );
  }
}
