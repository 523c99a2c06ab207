import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { noMetrics, type Metrics } from '../../common/ports/metrics.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import type { ProxySession } from './session.ts';

const checkMs = 4_000;
/** A connected proxy is frozen after this many consecutive checks without a message: 20 seconds. */
const missedChecksMax = 5;
/** A proxy is frozen after this many consecutive connections without a hello, of 5 seconds each. */
const missedHellosMax = 4;

const kills = {
  name: 'shoal_proxy_watchdog_kills_total',
  help: 'Proxy processes that this daemon killed because they stopped responding.',
};

export interface ProxyKiller {
  /**
   * Kills the proxy process `pid`, or the one in the pid file if `pid` is undefined. It never throws.
   * Without this method the watchdog is off.
   * @returns the pid that was killed, or undefined if that process is not this node's proxy
   */
  killFrozen?(pid: number | undefined): Promise<number | undefined>;
}

export interface WatchdogDependencies {
  readonly clock: Clock;
  readonly log: Log;
  readonly spawner: ProxyKiller;
  readonly metrics?: Metrics;
}

/**
 * Kills a proxy process that has stopped responding on its control socket.
 *
 * It counts consecutive failed checks instead of elapsed time, so a stalled daemon or a suspended
 * machine fails at most one check.
 */
export class ProxyWatchdog {
  readonly #dependencies: WatchdogDependencies;
  readonly #countKills: (by: number) => void;
  #missedHellos = 0;

  constructor(dependencies: WatchdogDependencies) {
    this.#dependencies = dependencies;
    this.#countKills = (dependencies.metrics ?? noMetrics).counter(kills);
  }

  /**
   * Checks the proxy `pid` until its session closes or it is found frozen.
   * @returns whether the proxy was killed
   * @throws the signal's reason once `signal` aborts.
   */
  async watch(session: ProxySession, pid: number, signal: AbortSignal): Promise<boolean> {
    if (this.#dependencies.spawner.killFrozen === undefined) {
      await awaitSignal(session.closed, signal);
      return false;
    }
    const ended = new AbortController();
    try {
      const frozen = this.#untilFrozen(session, ended.signal).then(() => true);
      const first = Promise.race([frozen, session.closed.then(() => false)]);
      return (await awaitSignal(first, signal)) && (await this.#kill(pid));
    } finally {
      ended.abort(new Error('the proxy is no longer watched'));
    }
  }

  /**
   * Records that a new connection got no hello in time.
   * @returns whether the proxy was killed
   */
  async helloMissed(): Promise<boolean> {
    this.#missedHellos += 1;
    if (this.#missedHellos < missedHellosMax) return false;
    this.#missedHellos = 0;
    return await this.#kill(undefined);
  }

  /** Forgets the missed hellos, because the proxy has responded or is gone. */
  reset(): void {
    this.#missedHellos = 0;
  }

  async #untilFrozen(session: ProxySession, signal: AbortSignal): Promise<void> {
    let missed = 0;
    while (missed < missedChecksMax) {
      const received = session.receivedMessages;
      // One unanswered ping is enough: the proxy answers it as soon as it runs again.
      if (missed === 0) session.sendPing();
      await this.#dependencies.clock.sleep(checkMs, signal);
      missed = session.receivedMessages === received ? missed + 1 : 0;
    }
  }

  async #kill(knownPid: number | undefined): Promise<boolean> {
    const { spawner, log } = this.#dependencies;
    if (spawner.killFrozen === undefined) return false;
    const pid = await spawner.killFrozen(knownPid);
    if (pid === undefined) {
      log.at('error', 'proxy process does not respond and cannot be identified or killed', {});
      return false;
    }
    log.at('error', 'killed the proxy process because it stopped responding', { pid });
    this.#countKills(1);
    return true;
  }
}
