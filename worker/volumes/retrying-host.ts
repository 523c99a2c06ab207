import type { Clock } from '../../common/ports/clock.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import type { VolumeHost } from '../../proto/ports/volume-host.ts';

const attemptsMax = 6;
/** A later failure is a timeout, which another attempt would only prolong. */
const quickMs = 2000;

/** Repeats an idempotent call whose connection to the engine broke. A move or a checkpoint makes many, and would otherwise start over. */
export async function retryCall<Result>(
  clock: Clock,
  call: () => Promise<Result>,
): Promise<Result> {
  for (let attempt = 1; ; attempt += 1) {
    const untilMs = clock.nowMs() + quickMs;
    try {
      return await call();
    } catch (error) {
      const isBroken = isShoalError(error, 'engineUnavailable') && clock.nowMs() < untilMs;
      if (!isBroken || attempt === attemptsMax) throw error;
    }
  }
}

export function retryingHost(host: VolumeHost, clock: Clock): VolumeHost {
  const retried: Partial<VolumeHost> = {
    find: (...args) => retryCall(clock, () => host.find(...args)),
    create: (...args) => retryCall(clock, () => host.create(...args)),
    users: (signal) => retryCall(clock, () => host.users(signal)),
    storage: (signal) => retryCall(clock, () => host.storage(signal)),
  };
  return new Proxy(host, {
    get: (_, key: keyof VolumeHost): unknown => {
      const member = retried[key] ?? host[key];
      return typeof member === 'function' ? member.bind(host) : member;
    },
  });
}
