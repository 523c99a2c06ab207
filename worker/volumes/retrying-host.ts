import type { Clock } from '../../common/ports/clock.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import type { VolumeHost } from '../../proto/ports/volume-host.ts';

const attemptsMax = 6;
/** A later failure is a timeout, which another attempt would only prolong. */
const quickMs = 2000;

/** Repeats the idempotent calls whose connection to the engine broke. A move or a checkpoint makes many, and would otherwise start over. */
export function retryingHost(host: VolumeHost, clock: Clock): VolumeHost {
  const retry = async <Result>(call: () => Promise<Result>): Promise<Result> => {
    const untilMs = clock.nowMs() + quickMs;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await call();
      } catch (error) {
        const isBroken = isShoalError(error, 'engineUnavailable') && clock.nowMs() < untilMs;
        if (!isBroken || attempt === attemptsMax) throw error;
      }
    }
  };
  const retried: Partial<VolumeHost> = {
    find: (...args) => retry(() => host.find(...args)),
    create: (...args) => retry(() => host.create(...args)),
    users: (signal) => retry(() => host.users(signal)),
    storage: (signal) => retry(() => host.storage(signal)),
  };
  return new Proxy(host, {
    get: (_, key: keyof VolumeHost): unknown => {
      const member = retried[key] ?? host[key];
      return typeof member === 'function' ? member.bind(host) : member;
    },
  });
}
