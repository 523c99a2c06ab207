import type { Clock } from '../../common/ports/clock.ts';
import type { DialedChannel, RpcDialer } from '../../common/ports/rpc.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { maxStretch, withStallLimit } from '../../common/run/deadline.ts';
import { newReadyRequest } from '../../proto/gen/dispatcher.ts';
import { dispatcherClient } from '../../proto/rpc/dispatcher.ts';
import type { IdentityStore } from './identity.ts';

export interface ManagerDialsParts {
  readonly identity: IdentityStore;
  readonly dialer: RpcDialer;
  readonly clock: Clock;
}

interface Dial {
  readonly channel: DialedChannel;
  readonly dropped: AbortController;
  readonly ready: Promise<void>;
}

/**
 * The channels to managers that were asked whether they accept sessions, one for each address. A
 * dial outlives the wait of its caller, so that a slow manager does not have to start over.
 */
export class ManagerDials {
  readonly #parts: ManagerDialsParts;
  readonly #dials = new Map<string, Dial>();
  readonly #ready = new Set<string>();
  #closing: Promise<void> = Promise.resolve();

  constructor(parts: ManagerDialsParts) {
    this.#parts = parts;
  }

  /** Resolves when the channels that were closed so far are gone. */
  get closed(): Promise<void> {
    return this.#closing;
  }

  isReady(address: string): boolean {
    return this.#ready.has(address);
  }

  /**
   * Dials `address` unless a dial is under way, and resolves when that manager accepts sessions.
   * @throws ShoalError the manager's refusal, or why it cannot be reached
   */
  whenReady(address: string): Promise<void> {
    const known = this.#dials.get(address);
    if (known !== undefined) return known.ready;
    // Accept any manager's node id: all managers may have been replaced while this node was down.
    const channel = this.#parts.dialer.dial({ nodeId: undefined, address, isPatient: true });
    const dropped = new AbortController();
    const ready = this.#ask(channel, dropped.signal).then(
      () => {
        dropped.signal.throwIfAborted();
        this.#ready.add(address);
      },
      (error: unknown) => {
        if (!dropped.signal.aborted) this.#drop(address);
        throw error;
      },
    );
    this.#dials.set(address, { channel, dropped, ready });
    return ready;
  }

  /** Hands the channel of a ready manager over to the caller, and drops the other dials. */
  take(address: string): DialedChannel | undefined {
    const dial = this.#dials.get(address);
    this.#dials.delete(address);
    this.#ready.delete(address);
    this.dropAll();
    return dial?.channel;
  }

  dropAll(): void {
    for (const address of this.#dials.keys()) this.#drop(address);
  }

  close(channel: DialedChannel): void {
    const closing = channel[Symbol.asyncDispose]();
    this.#closing = Promise.all([this.#closing, closing]).then(() => undefined);
  }

  /** A node that is short of CPU waits longer, because a new handshake would be just as slow. */
  async #ask(channel: DialedChannel, signal: AbortSignal): Promise<void> {
    const limit = { clock: this.#parts.clock, durationMs: limits.rpcHandshakeMs, signal };
    const deadlineMs = maxStretch * limit.durationMs;
    const { clusterIncarnation } = await withStallLimit(limit, (inner) =>
      dispatcherClient(channel).ready(newReadyRequest(), { signal: inner, deadlineMs }),
    );
    if (clusterIncarnation < this.#parts.identity.current.incarnation)
      throw new ShoalError('unavailable', 'the swarm was recovered without this manager');
  }

  #drop(address: string): void {
    const dial = this.#dials.get(address);
    if (dial === undefined) return;
    this.#dials.delete(address);
    this.#ready.delete(address);
    dial.dropped.abort(dialDropped);
    this.close(dial.channel);
  }
}

const dialDropped = new ShoalError('cancelled', 'the dial of the manager is no longer needed');
