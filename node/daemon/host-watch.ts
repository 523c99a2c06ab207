import { isDeepStrictEqual } from 'node:util';

import type { Clock } from '../../common/ports/clock.ts';
import { parseIpv4 } from '../../common/pure/net/ipv4.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import type { HostNetwork, NodeDescription } from '../../proto/gen/objects.ts';
import type { HostNetworks } from '../../worker/network/subnet-guard.ts';
import type { PersistedIdentity } from '../identity/persisted-identity.ts';
import { addressOf, interfaceWithin, readHostPort, type Interfaces } from './addresses.ts';
import { readHostNetworks } from './host-networks.ts';

/**
 * Host routes, addresses and resolvers that a node reports. It checks its own bridges against all
 * of them.
 */
const maxHostNetworks = 256;
/** Interval at which a node polls its host's routes, addresses and resolvers. */
const hostNetworksPollMs = 10_000;

/** The host's network information that a node reports to the managers. */
export type HostDescription = Pick<NodeDescription, 'dataPathAddress' | 'hostNetworks'>;

export interface HostWatchParts {
  readonly identity: PersistedIdentity;
  readonly interfaces: () => Interfaces;
  readonly clock: Clock;
}

/** Describes the host's networks, and polls them for changes. */
export class HostWatch implements HostNetworks {
  readonly #parts: HostWatchParts;
  #described: HostDescription = { dataPathAddress: '', hostNetworks: [] };

  constructor(parts: HostWatchParts) {
    this.#parts = parts;
  }

  describe(): HostDescription {
    this.#described = this.#current();
    return this.#described;
  }

  read(): readonly HostNetwork[] {
    return readHostNetworks(this.#parts.interfaces());
  }

  lastRead(): readonly HostNetwork[] {
    return this.#described.hostNetworks;
  }

  interfaceWithin(subnet: string): string | undefined {
    return interfaceWithin(subnet, this.#parts.interfaces());
  }

  /**
   * Calls `changed` when the host differs from its last description.
   * @throws the reason of `signal` once it aborts
   */
  async run(changed: () => void, signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#parts.clock.sleep(pollDelayMs(this.#parts.clock, hostNetworksPollMs), signal);
      if (!isDeepStrictEqual(this.#current(), this.#described)) changed();
    }
  }

  #current(): HostDescription {
    const interfaces = this.#parts.interfaces();
    const { dataPath = '', advertiseAddress } = this.#parts.identity.current;
    const address = addressOf(dataPath || readHostPort(advertiseAddress).host, interfaces) ?? '';
    return {
      dataPathAddress: parseIpv4(address) === undefined ? '' : address,
      hostNetworks: this.read().slice(0, maxHostNetworks),
    };
  }
}
