import type { Random } from '../../common/pure/random.ts';
import { isShoalError, type ShoalError } from '../../common/pure/errors.ts';
import { newBalancing, type Balancing } from '../../proto/gen/dispatcher.ts';
import { Balancer } from '../dataplane/balancer.ts';
import type { PublishedPort } from '../dataplane/port-plan.ts';

/** A listening TCP or UDP socket. */
export interface BoundSocket {
  close(): Promise<void> | void;
}

/**
 * Binds `port` on one address, or on all of them when `host` is empty.
 * @throws ShoalError with the system's error code in the field `reason`
 */
export type Listen = (port: PortListener, host: string) => Promise<BoundSocket>;

/**
 * One published port: its sockets, as far as they could be bound, and its endpoints.
 *
 * It binds the wildcard address. That fails when a host program holds the port even on a spare loopback address, as systemd-resolved holds
 * 127.0.0.53:53. It then binds each interface address instead, and serves the port only if it gets all of them.
 *
 * A port with `addresses` binds only those, each as soon as the machine has it.
 */
export class PortListener {
  readonly port: number;
  readonly protocol: PublishedPort['protocol'];
  readonly addresses: readonly string[];
  readonly balancer: Balancer;
  options: Balancing = newBalancing();
  serviceName = '';
  /** The number of TCP connections or UDP flows so far. */
  accepted = 0;
  readonly #listen: Listen;
  /**
   * The listening sockets by bound address. The key of the wildcard address is the empty string.
   */
  readonly #sockets = new Map<string, BoundSocket>();
  #error: ShoalError | undefined;
  #isClosed = false;

  constructor({ port, protocol, addresses }: PublishedPort, random: Random, listen: Listen) {
    this.port = port;
    this.protocol = protocol;
    this.addresses = addresses;
    this.balancer = new Balancer(random);
    this.#listen = listen;
  }

  /** Why the port is not bound; undefined while it is, and before the first try. */
  get error(): string | undefined {
    return this.#error?.message;
  }

  /** See `PortFailure.errno`. */
  get errno(): string {
    return String(this.#error?.fields['reason'] ?? '');
  }

  /** False while `bind` should be called again: the port is not bound, or it is bound to single addresses, which may change. */
  get isSettled(): boolean {
    const wanted = this.addresses.length > 0 ? this.addresses : [''];
    return this.#isClosed || wanted.every((host) => this.#sockets.has(host));
  }

  /** The port's IPv4 addresses that the machine has not had so far, joined by commas. */
  get awaited(): string {
    if (this.#isClosed || this.#error !== undefined) return '';
    return this.addresses.filter((host) => !host.includes(':') && !this.#sockets.has(host)).join();
  }

  /** Tries to bind the port. The outcome is in `error`. @param addresses lists the machine's interface addresses */
  async bind(addresses: () => readonly string[]): Promise<void> {
    try {
      if (this.addresses.length > 0) await this.#bindEach(this.addresses);
      else if (this.#sockets.size === 0) await this.#bindFirst(addresses);
      else await this.#bindEach(addresses());
      this.#error = undefined;
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#error = error;
      await this.#closeExcept([]);
    }
    if (this.#isClosed) await this.close();
  }

  /** Releases the port. Accepted connections stay open. Idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#error = undefined;
    await this.#closeExcept([]);
  }

  async #bindFirst(addresses: () => readonly string[]): Promise<void> {
    try {
      this.#sockets.set('', await this.#listen(this, ''));
    } catch (error) {
      if (reasonOf(error) === 'EADDRINUSE') await this.#bindEach(addresses());
      if (this.#sockets.size === 0) throw error;
    }
  }

  async #bindEach(hosts: readonly string[]): Promise<void> {
    // The list of interface addresses is empty only when it could not be read.
    if (hosts.length > 0) await this.#closeExcept(hosts);
    const isServed = this.#sockets.size > 0;
    for (const host of hosts) {
      try {
        if (!this.#sockets.has(host)) this.#sockets.set(host, await this.#listen(this, host));
      } catch (error) {
        // The next call tries again: the address may not be usable yet, and a served port must outlast a shortage of file descriptors.
        const reason = reasonOf(error);
        const isAbsent = reason === 'EADDRNOTAVAIL' || reason === 'EAFNOSUPPORT';
        const canWait = isAbsent || (isServed && isShoalError(error));
        if (reason === 'EADDRINUSE' || !canWait) throw error;
      }
    }
  }

  async #closeExcept(hosts: readonly string[]): Promise<void> {
    for (const [host, socket] of this.#sockets) {
      if (hosts.includes(host)) continue;
      this.#sockets.delete(host);
      await socket.close();
    }
  }
}

function reasonOf(error: unknown): unknown {
  return isShoalError(error) ? error.fields['reason'] : undefined;
}
