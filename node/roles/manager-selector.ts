import type { DialedChannel, RpcChannel } from '../../common/ports/rpc.ts';
import { backoffMs, jitterBelow } from '../../common/pure/backoff.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Random } from '../../common/pure/random.ts';
import { awaitWithin } from '../../common/run/deadline.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { newReadyRequest } from '../../proto/gen/dispatcher.ts';
import { dispatcherClient } from '../../proto/rpc/dispatcher.ts';
import { ManagerDials, type ManagerDialsParts } from './manager-dials.ts';
import type { LocalManager } from './port.ts';

export interface ManagerSelectorParts extends ManagerDialsParts {
  /** `--managers`: manager addresses (host:port) to try besides the address book. */
  readonly managersAt?: readonly string[];
  readonly random: Random;
  /** The manager of this node, while it serves. */
  readonly ownManager: () => Pick<LocalManager, 'channel'> | undefined;
}

/** Number of former manager addresses that a running node remembers. */
const formerAddressesMax = 16;

/** A manager has caught up when it reports ready within this time. */
const caughtUpMs = 500;

/** Managers that stall together also answer together, so that of the session gets this long after another has answered. */
const lastChanceMs = 20;

/** Backoff between the rounds of a search for a manager to replace a silent one. */
const searchBackoff = { firstMs: 200, maxMs: 6_000 };

/**
 * Picks the manager for the agent's session: the local one if it has caught up, otherwise the first in the address book to respond.
 */
export class ManagerSelector implements AsyncDisposable {
  readonly #parts: ManagerSelectorParts;
  readonly #dials: ManagerDials;
  readonly #changed = new Wakeup();
  /** Cancels the current round of probes. */
  #round = new AbortController();
  #dialed: DialedChannel | undefined;
  /** The manager address of the agent's last session. */
  #last = '';
  /** Current addresses, then former ones: a manager that was dropped may have recovered the cluster since. */
  #known: readonly string[] = [];
  #isClosed = false;

  constructor(parts: ManagerSelectorParts) {
    this.#parts = parts;
    this.#dials = new ManagerDials(parts);
  }

  /**
   * Probes all managers once. Waits while none is known.
   * @throws ShoalError `unavailable` once closed, or a manager's refusal if none accepts the node; or the reason of `signal`
   */
  async connect(signal: AbortSignal): Promise<RpcChannel> {
    for (;;) {
      this.#disconnect();
      signal.throwIfAborted();
      if (this.#isClosed)
        throw new ShoalError('unavailable', 'this node is disconnecting from its managers');
      const own = this.#parts.ownManager()?.channel();
      const addresses = this.#addresses();
      if (own !== undefined) return await this.#unlessBehind(own, addresses, signal);
      if (addresses.length === 0) await this.#changed.wait(signal);
      else this.#take(await this.#probeAll(addresses, signal));
      if (this.#dialed !== undefined) return this.#dialed;
    }
  }

  /**
   * Looks for a manager that answers while that of the session is silent, until `signal` aborts.
   * Only when it has found one does it close the session's channel. The same manager on a new
   * connection counts too, as the last choice.
   * @throws the reason of `signal`
   */
  async replace(signal: AbortSignal): Promise<void> {
    const { clock, random } = this.#parts;
    const silent = this.#dialed;
    if (silent === undefined) return;
    try {
      for (let retries = 0; this.#dialed === silent; retries += 1) {
        const found = await orUndefined(this.#probeAll(this.#addresses(), signal));
        if (found !== undefined) await clock.sleep(lastChanceMs, signal);
        signal.throwIfAborted();
        if (this.#dialed !== silent) return;
        if (found !== undefined) return this.#disconnect();
        await clock.sleep(jitterBelow(backoffMs(searchBackoff, retries), random), signal);
      }
    } finally {
      if (this.#dialed === silent) this.#dials.dropAll();
    }
  }

  /**
   * Moves the session to the local manager once that has caught up. Until then it accepts no session, and a node without a session is soon marked down.
   * @throws the reason of `signal`
   */
  async moveToOwnManager(signal: AbortSignal): Promise<void> {
    const { clock, ownManager } = this.#parts;
    this.#changed.notify();
    const dialed = this.#dialed;
    if (dialed !== undefined) {
      const own = ownManager()?.channel();
      if (own === undefined) return;
      while (!(await hasCaughtUp(own, signal))) {
        await clock.sleep(caughtUpMs, signal);
        if (this.#dialed !== dialed || ownManager() === undefined) return;
      }
    }
    if (this.#dialed === dialed) this.reset();
  }

  /** Closes all channels to remote managers, which makes the agent reconnect with the node's current certificate. */
  reset(): void {
    this.#disconnect();
    this.#dials.dropAll();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#changed.notify();
    this.reset();
    await this.#dials.closed;
  }

  /** Closes the session's channel. The next session may use a dial that is under way. */
  #disconnect(): void {
    this.#round.abort(roundOver);
    if (this.#dialed !== undefined) this.#dials.close(this.#dialed);
    this.#dialed = undefined;
  }

  /** Returns the local manager, unless it lags and a remote one is ready. */
  async #unlessBehind(
    own: RpcChannel,
    addresses: readonly string[],
    signal: AbortSignal,
  ): Promise<RpcChannel> {
    if (addresses.length > 0 && !(await hasCaughtUp(own, signal)) && !this.#isClosed) {
      signal.throwIfAborted();
      this.#take(await orUndefined(this.#probeAll(addresses, signal)));
    }
    this.#dials.dropAll();
    return this.#dialed ?? own;
  }

  #take(address: string | undefined): void {
    if (address === undefined) return;
    this.#dialed = this.#dials.take(address);
    this.#last = address;
  }

  /** Probe order: random to spread load, then the manager of the last session, then former addresses. */
  #addresses(): readonly string[] {
    const { identity, managersAt = [], random } = this.#parts;
    const { nodeId, managers } = identity.current;
    const others = managers.filter((manager) => manager.nodeId !== nodeId);
    const places = new Set([...others.map(({ address }) => address), ...managersAt]);
    const now = [...places]
      .map((address) => ({ address, order: address === this.#last ? 1 : random.unit() }))
      .toSorted((a, b) => a.order - b.order)
      .map(({ address }) => address);
    const before = this.#known.filter((address) => !places.has(address));
    this.#known = [...now, ...before.slice(0, formerAddressesMax)];
    return this.#known;
  }

  /**
   * Returns the address of the first manager that is ready; undefined if the round is cancelled.
   * @throws the first refusal if all refuse
   */
  async #probeAll(addresses: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    const found = (): string | undefined => addresses.find((one) => this.#dials.isReady(one));
    if (found() !== undefined) return found();
    const round = new AbortController();
    this.#round = round;
    const onAbort = (): void => {
      round.abort(signal.reason);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      // All probes start within one connect timeout, so a round takes at most two, whatever the number of managers.
      await this.#probeStaggered(addresses, limits.rpcConnectMs / addresses.length, round);
    } catch (error) {
      if (!round.signal.aborted && found() === undefined) throw error;
    } finally {
      signal.removeEventListener('abort', onAbort);
      round.abort(roundOver);
    }
    return found();
  }

  /** Starts the next probe when the previous one fails or has been silent for `pauseMs`. */
  async #probeStaggered(
    [address = '', ...others]: readonly string[],
    pauseMs: number,
    round: AbortController,
  ): Promise<void> {
    const probing = this.#probe(address, round);
    if (others.length === 0) return await probing;
    const pause = this.#parts.clock.sleep(pauseMs, round.signal);
    const next = Promise.race([probing.catch(() => undefined), pause]).then(() =>
      this.#probeStaggered(others, pauseMs, round),
    );
    await Promise.any([probing, next]).catch(() => probing);
  }

  /** The first manager that is ready ends the round. The next round waits on for one that is slow. */
  async #probe(address: string, round: AbortController): Promise<void> {
    const { signal } = round;
    signal.throwIfAborted();
    const limit = { clock: this.#parts.clock, durationMs: limits.rpcConnectMs, signal };
    const error = (): Error => new ShoalError('unavailable', 'no connection in time');
    await awaitWithin({ ...limit, error }, this.#dials.whenReady(address));
    round.abort(roundOver);
  }
}

async function hasCaughtUp(manager: RpcChannel, signal: AbortSignal): Promise<boolean> {
  try {
    await dispatcherClient(manager).ready(newReadyRequest(), { signal, deadlineMs: caughtUpMs });
    return true;
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return false;
  }
}

const roundOver = new ShoalError('cancelled', 'the probes of the managers were cancelled');
