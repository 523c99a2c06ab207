import type { Log } from '../../common/ports/log.ts';
import type { RpcChannel, RpcDialer } from '../../common/ports/rpc.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { nodeAddress } from '../../common/pure/net/node-address.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { SessionMessage } from '../../proto/gen/dispatcher.ts';
import { newMoveRequest } from '../../proto/gen/managers.ts';
import { nodesClient } from '../../proto/rpc/managers.ts';
import { KernelMonitor, type KernelMonitorParts } from '../../worker/network/kernel-monitor.ts';
import type { PersistedIdentity } from '../identity/persisted-identity.ts';
import { possibleManagers } from '../roles/manager-picks.ts';
import type { AddressTracker } from '../roles/port.ts';
import { currentPlace, hostPortText, type Interfaces, isLost, readHostPort } from './addresses.ts';

/** Interval at which a node checks its own address. It must reconnect within `limits.suspectGraceMs` of a change. */
const addressPollMs = 500;
/** The longest time without that check while the kernel reports no change. */
const monitoredPollMs = 30_000;
const addressEvents = { program: 'ip', args: ['monitor', 'address', 'link'] } as const;
/** Interval at which a node reports an address that the cluster has not recorded. */
export const addressLookMs = 2000;
/**
 * How long a node waits to learn the address that the cluster has for it before it reports its
 * own.
 */
export const addressHearMs = 5000;

export interface OwnAddressParts extends KernelMonitorParts {
  readonly identity: PersistedIdentity;
  /** The daemon's `--advertise-addr`; empty if not given. */
  readonly advertise: string;
  /** `--managers`: manager addresses (host:port) to try besides the address book. */
  readonly managersAt: readonly string[];
  readonly interfaces: () => Interfaces;
  readonly dialer: RpcDialer;
  /** Returns a channel to this node's manager while it serves. */
  readonly ownManager: () => RpcChannel | undefined;
  /** Called when the identity has a new advertise address. */
  readonly moved: () => void;
  readonly log: Log;
}

/**
 * Tracks this node's advertise address as the host's addresses change, and reports it to the
 * managers until the cluster has recorded it.
 *
 * Every known manager is notified separately, so that a manager that cannot commit the change can
 * still reach this node.
 */
export class OwnAddress implements AddressTracker {
  readonly #parts: OwnAddressParts;
  /** This node's addresses in the cluster's record, from the last session message. */
  #recorded: { readonly address: string; readonly managerAddress: string } | undefined;
  #isReported = true;
  #polled: Interfaces | undefined;
  readonly #changed = new Wakeup();
  readonly #monitor = new KernelMonitor(addressEvents, () => this.#changed.notify());

  constructor(parts: OwnAddressParts) {
    this.#parts = parts;
  }

  /** An address problem that the operator must fix, if any. */
  get warning(): string | undefined {
    const { identity, interfaces } = this.#parts;
    const known = (this.#monitor.isRunning ? this.#polled : undefined) ?? interfaces();
    if (!isLost(identity.current, known)) return undefined;
    const { advertiseAddress, advertiseInterface = '' } = identity.current;
    const { host } = readHostPort(advertiseAddress);
    // Node.js omits an interface that is down, has no carrier or has no address.
    if (known[advertiseInterface] === undefined)
      return `this node advertises ${host}, but interface ${advertiseInterface} is down or has no address: check its link and run "ip link set ${advertiseInterface} up", or start the daemon with another --advertise-addr if the interface is gone`;
    return `this node advertises ${host}, but interface ${advertiseInterface} does not have that address any more: start the daemon with --advertise-addr set to a current address of this machine`;
  }

  /** Notes the addresses that the cluster has recorded for this node. */
  handleSession({ node }: SessionMessage): void {
    if (node === undefined) return;
    const { address = '' } = node.status ?? {};
    this.#recorded = { address, managerAddress: node.lifecycle?.managerAddress ?? '' };
  }

  /** Updates the advertise address in the identity from the host's interfaces, once. */
  async poll(): Promise<void> {
    const { identity, advertise, interfaces, log } = this.#parts;
    const { current } = identity;
    this.#polled = interfaces();
    const place = currentPlace(current, advertise, this.#polled);
    if (place === undefined) return;
    const saved = identity.change(place);
    if (place.advertiseAddress !== current.advertiseAddress) {
      const fields = { address: place.advertiseAddress, before: current.advertiseAddress };
      log.at('info', 'the advertise address of this node changed', fields);
      this.#parts.moved();
    }
    await saved.catch((error: unknown) => {
      // The new address still applies in memory, and the next start detects it again.
      log.at('warn', 'cannot persist the advertise address of this node', { error });
    });
  }

  /**
   * Periodically checks the address, and reports it if the cluster's record differs.
   * @throws the reason of `signal` once it aborts
   */
  async run(signal: AbortSignal): Promise<void> {
    await using group = new TaskGroup(signal);
    group.spawn('monitor', (inner) => this.#monitor.run(this.#parts, inner));
    group.spawn('poll', (inner) => this.#keepPolling(inner));
    group.spawn('report', (inner) => this.#keepReporting(inner));
    await group.settle();
    signal.throwIfAborted();
  }

  async #keepPolling(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    for (;;) {
      if (this.#monitor.isRunning)
        await this.#changed.waitUpTo({ clock, durationMs: monitoredPollMs, signal });
      await clock.sleep(pollDelayMs(clock, addressPollMs), signal);
      await this.poll();
    }
  }

  async #keepReporting(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    for (;;) {
      // A node with a session learns the cluster's record from it, and rarely has a change to
      // report.
      const waitMs =
        this.#recorded === undefined ? addressHearMs : pollDelayMs(clock, addressLookMs);
      await clock.sleep(waitMs, signal);
      if (!this.#isKnown) await this.#report(signal);
    }
  }

  get #isKnown(): boolean {
    if (this.#recorded === undefined) return false;
    const { address, managerAddress } = this.#recorded;
    const { host: text, port } = readHostPort(this.#parts.identity.current.advertiseAddress);
    // Normalize the address to the form that the cluster stores.
    const host = nodeAddress(text) ?? text;
    return address === host && ['', hostPortText({ host, port })].includes(managerAddress);
  }

  async #report(signal: AbortSignal): Promise<void> {
    const { identity, managersAt, dialer, ownManager, log } = this.#parts;
    const { nodeId, managers } = identity.current;
    const others = managers.filter((manager) => manager.nodeId !== nodeId);
    const own = ownManager();
    const results = await Promise.allSettled([
      ...(own === undefined ? [] : [this.#reportTo(own, signal)]),
      ...possibleManagers(others, managersAt).map(async (manager) => {
        await using channel = dialer.dial(manager);
        await this.#reportTo(channel, signal);
      }),
    ]);
    signal.throwIfAborted();
    // The only manager is this node's own, which is still starting.
    if (results.length === 0) return;
    const failures = results.flatMap((one) =>
      one.status === 'rejected' ? [one.reason as unknown] : [],
    );
    for (const error of failures) if (!isShoalError(error)) throw error;
    const isReported = failures.length < results.length;
    if (!isReported && this.#isReported)
      log.at('warn', 'cannot report the address of this node to any manager; retrying', {
        error: failures[0],
      });
    this.#isReported = isReported;
  }

  async #reportTo(channel: RpcChannel, signal: AbortSignal): Promise<void> {
    const { advertiseAddress, machine } = this.#parts.identity.current;
    const { host, port } = readHostPort(advertiseAddress);
    const request = newMoveRequest({ address: host, port, machineId: machine?.id ?? '' });
    await nodesClient(channel).move(request, { signal, deadlineMs: limits.joinAttemptMs });
  }
}
