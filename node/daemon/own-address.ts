import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import type { RpcChannel, RpcDialer } from '../../common/ports/rpc.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { nodeAddress } from '../../common/pure/node-address.ts';
import type { SessionMessage } from '../../proto/gen/dispatcher.ts';
import { newMoveRequest } from '../../proto/gen/managers.ts';
import { nodesClient } from '../../proto/rpc/managers.ts';
import type { PersistedIdentity } from '../identity/persisted-identity.ts';
import { possibleManagers } from '../roles/manager-picks.ts';
import type { AddressTracker } from '../roles/port.ts';
import { currentPlace, hostPortText, isLost, readHostPort } from './addresses.ts';
import type { Interfaces } from './addresses.ts';

export interface OwnAddressParts {
  readonly identity: PersistedIdentity;
  /** What the daemon was told with `--advertise-addr`; empty when nothing. */
  readonly advertise: string;
  /** Where managers may be beside the addresses of before: host:port. */
  readonly managersAt: readonly string[];
  readonly interfaces: () => Interfaces;
  readonly dialer: RpcDialer;
  /** To the manager of this node, while it answers. */
  readonly ownManager: () => RpcChannel | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Where this node is found: follows the addresses of the machine, and tells the managers until the cluster has it right.
 *
 * All managers that are known are told, each by itself: those that cannot write it down can find this one even so.
 */
export class OwnAddress implements AddressTracker {
  readonly #parts: OwnAddressParts;
  /** What the cluster says, as last heard. */
  #heard: { readonly address: string; readonly managerAddress: string } | undefined;
  #isHeard = true;

  constructor(parts: OwnAddressParts) {
    this.#parts = parts;
  }

  /** What people have to mend; undefined when nothing. */
  get warning(): string | undefined {
    const { identity, interfaces } = this.#parts;
    if (!isLost(identity.current, interfaces())) return undefined;
    const { advertiseAddress, advertiseInterface = '' } = identity.current;
    const { host } = readHostPort(advertiseAddress);
    return `other nodes look for this one at ${host}, but interface ${advertiseInterface} does not have that address any more: start the daemon with --advertise-addr and the one that this machine has now`;
  }

  /** Takes what a manager says of this node. */
  hear({ node }: SessionMessage): void {
    if (node === undefined) return;
    const { address = '' } = node.status ?? {};
    this.#heard = { address, managerAddress: node.lifecycle?.managerAddress ?? '' };
  }

  /** Looks once where the node is: whoever reads the identity afterwards has it. */
  async look(): Promise<void> {
    const { identity, advertise, interfaces, log } = this.#parts;
    const { current } = identity;
    const place = currentPlace(current, advertise, interfaces());
    if (place === undefined) return;
    if (place.advertiseAddress !== current.advertiseAddress) {
      const fields = { address: place.advertiseAddress, before: current.advertiseAddress };
      log.at('info', 'this node has another address', fields);
    }
    await identity.change(place).catch((error: unknown) => {
      // It counts even so, and is found out again at the next start.
      log.at('warn', 'the address of this node could not be kept', { error });
    });
  }

  /** Looks and tells now and then. @throws the reason of `signal` once it aborts */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    for (;;) {
      // Who has a session hears from it what the cluster thinks, and has most often nothing to tell.
      const waitMs = this.#heard === undefined ? limits.addressHearMs : limits.addressLookMs;
      await clock.sleep(waitMs, signal);
      await this.look();
      if (!this.#isKnown) await this.#tell(signal);
    }
  }

  get #isKnown(): boolean {
    if (this.#heard === undefined) return false;
    const { address, managerAddress } = this.#heard;
    const { host: text, port } = readHostPort(this.#parts.identity.current.advertiseAddress);
    // As the cluster writes it.
    const host = nodeAddress(text) ?? text;
    return address === host && ['', hostPortText({ host, port })].includes(managerAddress);
  }

  async #tell(signal: AbortSignal): Promise<void> {
    const { identity, managersAt, dialer, ownManager, log } = this.#parts;
    const { nodeId, managers } = identity.current;
    const others = managers.filter((manager) => manager.nodeId !== nodeId);
    const own = ownManager();
    const told = await Promise.allSettled([
      ...(own === undefined ? [] : [this.#tellOne(own, signal)]),
      ...possibleManagers(others, managersAt).map(async (manager) => {
        await using channel = dialer.dial(manager);
        await this.#tellOne(channel, signal);
      }),
    ]);
    signal.throwIfAborted();
    const failures = told.flatMap((one) =>
      one.status === 'rejected' ? [one.reason as unknown] : [],
    );
    for (const error of failures) if (!isShoalError(error)) throw error;
    const isHeard = failures.length < told.length;
    if (!isHeard && this.#isHeard)
      log.at('warn', 'no manager could note down yet where this node is', { error: failures[0] });
    this.#isHeard = isHeard;
  }

  async #tellOne(channel: RpcChannel, signal: AbortSignal): Promise<void> {
    const { host, port } = readHostPort(this.#parts.identity.current.advertiseAddress);
    const request = newMoveRequest({ address: host, port });
    await nodesClient(channel).move(request, { signal, deadlineMs: limits.joinAttemptMs });
  }
}
