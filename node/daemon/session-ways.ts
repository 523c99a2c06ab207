import type { Clock } from '../../common/ports/clock.ts';
import type { DialedChannel, RpcChannel, RpcDialer } from '../../common/ports/rpc.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Random } from '../../common/pure/random.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { newReadyRequest } from '../../proto/gen/dispatcher.ts';
import { dispatcherClient } from '../../proto/rpc/dispatcher.ts';
import type { KeptIdentity } from '../identity/kept-identity.ts';
import type { ManagerRole } from './manager-role.ts';

export interface SessionWaysParts {
  readonly identity: KeptIdentity;
  /** Where managers may be beside the addresses of before, host:port; nowhere else when absent. */
  readonly managersAt?: readonly string[];
  readonly dialer: RpcDialer;
  readonly clock: Clock;
  readonly random: Random;
  /** The manager of this node, while it serves. */
  readonly ownManager: () => Pick<ManagerRole, 'channel'> | undefined;
}

/** Places where managers were before that a node remembers while it runs. */
const formerPlacesMax = 16;

/** A manager has caught up when it is ready for a session within so many milliseconds. */
const caughtUpMs = 500;

/**
 * The ways on which the worker of this node reaches a manager: its own node's while that serves and is not behind, else whichever of the address book answers first.
 * One at a time: the one before is closed.
 */
export class SessionWays implements AsyncDisposable {
  readonly #parts: SessionWaysParts;
  readonly #changed = new Wakeup();
  /** Ends the round in which managers are asked. */
  #round = new AbortController();
  #dialed: DialedChannel | undefined;
  /** Where the last session was. */
  #last = '';
  /** Where managers are, and then where they were: one that was given up may have recovered the cluster since. */
  #known: readonly string[] = [];
  #closing: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(parts: SessionWaysParts) {
    this.#parts = parts;
  }

  /**
   * Asks all managers once; waits while there is none to ask.
   * @throws ShoalError `unavailable` once closed, or why a manager refused when none takes the node; or the reason of `signal`
   */
  async connect(signal: AbortSignal): Promise<RpcChannel> {
    for (;;) {
      this.reset();
      signal.throwIfAborted();
      if (this.#isClosed) throw new ShoalError('unavailable', 'this node leaves its managers');
      const own = this.#parts.ownManager()?.channel();
      const addresses = this.#addresses();
      if (own !== undefined) return await this.#unlessBehind(own, addresses, signal);
      if (addresses.length === 0) await this.#changed.wait(signal);
      else await this.#askAll(addresses, signal);
      if (this.#dialed !== undefined) return this.#dialed;
    }
  }

  /**
   * The manager of this node serves from now on: the session moves to it once it has caught up. Before that it opens none, and a node that is without one
   * for some seconds is taken for gone.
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

  /** Ends the session with another node's manager, so that the next one begins anew. */
  reset(): void {
    this.#round.abort(roundOver);
    if (this.#dialed !== undefined) this.#close(this.#dialed);
    this.#dialed = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#changed.notify();
    this.reset();
    await this.#closing;
  }

  /** This node's own manager, unless that is behind and another one is ready. */
  async #unlessBehind(
    own: RpcChannel,
    addresses: readonly string[],
    signal: AbortSignal,
  ): Promise<RpcChannel> {
    if (addresses.length === 0 || (await hasCaughtUp(own, signal)) || this.#isClosed) return own;
    signal.throwIfAborted();
    try {
      await this.#askAll(addresses, signal);
    } catch (error) {
      if (!isShoalError(error)) throw error;
    }
    return this.#dialed ?? own;
  }

  /** By chance, so that nodes spread over them; the one that had the last session after the others, and then those of before. */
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
    this.#known = [...now, ...before.slice(0, formerPlacesMax)];
    return this.#known;
  }

  /** Resolves when a manager was found, or there is reason to look anew. @throws why the first of them refused, when all did */
  async #askAll(addresses: readonly string[], signal: AbortSignal): Promise<void> {
    const round = new AbortController();
    this.#round = round;
    const onAbort = (): void => {
      round.abort(signal.reason);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      // All are asked within the time that one may take to answer: a round takes twice that at most, however many there are.
      await this.#askOneByOne(addresses, limits.rpcConnectMs / addresses.length, round);
    } catch (error) {
      if (!round.signal.aborted) throw error;
    } finally {
      signal.removeEventListener('abort', onAbort);
      round.abort(roundOver);
    }
  }

  /** The next one is asked when the first has refused, or has not answered for `pauseMs`. */
  async #askOneByOne(
    [address = '', ...others]: readonly string[],
    pauseMs: number,
    round: AbortController,
  ): Promise<void> {
    const asking = this.#ask(address, round);
    if (others.length === 0) return await asking;
    const pause = this.#parts.clock.sleep(pauseMs, round.signal);
    const next = Promise.race([asking.catch(() => undefined), pause]).then(() =>
      this.#askOneByOne(others, pauseMs, round),
    );
    await Promise.any([asking, next]).catch(() => asking);
  }

  /** The first one that takes sessions ends the round. */
  async #ask(address: string, round: AbortController): Promise<void> {
    const { signal } = round;
    signal.throwIfAborted();
    // All managers may have been replaced while this node was away.
    const { dialer, identity } = this.#parts;
    const channel = dialer.dial({ nodeId: undefined, address });
    try {
      const options = { signal, deadlineMs: limits.rpcConnectMs };
      const { clusterIncarnation } = await dispatcherClient(channel).ready(
        newReadyRequest(),
        options,
      );
      signal.throwIfAborted();
      // A manager of an older version does not say.
      if (clusterIncarnation !== 0 && clusterIncarnation < identity.current.incarnation)
        throw new ShoalError('unavailable', 'the swarm was recovered without this manager');
    } catch (error) {
      this.#close(channel);
      throw error;
    }
    this.#dialed = channel;
    this.#last = address;
    round.abort(roundOver);
  }

  #close(channel: DialedChannel): void {
    const closing = channel[Symbol.asyncDispose]();
    this.#closing = Promise.all([this.#closing, closing]).then(() => undefined);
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

const roundOver = new ShoalError('cancelled', 'the managers are not asked any more');
