import { VirtualClock } from '../../lib/fakes/virtual-clock.ts';

/**
 * The simulator's virtual clock. It drains microtasks with `process.nextTick` instead of
 * `setImmediate`, which has the same effect and is several times faster.
 */
export class SimClock extends VirtualClock {
  override async settle(): Promise<void> {
    await new Promise<void>((resolve) => {
      process.nextTick(resolve);
    });
  }
}
