import type { Clock } from '../../../common/ports/clock.ts';
import type { Log } from '../../../common/ports/log.ts';
import { isShoalError, refused } from '../../../common/pure/errors.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import type { Peer } from '../../../proto/gen/dispatcher.ts';
import { hasMesh, type NodePlan } from '../../dataplane/kernel/node-plan.ts';
import { hasSession, type WireGuardListing } from '../../dataplane/kernel/wireguard-peers.ts';
import { planWireGuard } from '../../dataplane/kernel/wireguard-plan.ts';
import type { CountRepairs } from '../metrics.ts';
import { Serial } from '../serial.ts';
import { WireGuardKeyFile, type WireGuardKey, type WireGuardKeyFileParts } from './key-file.ts';
import { WireGuardDevices } from './wireguard-devices.ts';

/** Covers three repeats of a WireGuard handshake, which are 5 seconds apart. */
const graceMs = 20_000;
/** The most peers in a node's description. */
const reportedMax = 256;

/** Interval at which a node with encrypted networks checks that its WireGuard device exists. */
export const wireGuardPollMs = 2000;
/** The same for a node that needs the device only for standbys, which no client waits for. */
const standbyPollMs = 10_000;
const noKey: WireGuardKey = { publicKey: '', privateKey: '' };

export interface EncryptionParts extends WireGuardKeyFileParts {
  readonly nodeId: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly countRepairs: CountRepairs;
  /**
   * The plan that is applied to the kernel, including its nftables table; undefined while unknown.
   */
  readonly plan: () => NodePlan | undefined;
  /**
   * False while the node's bridges are not known yet, as just after a restart. No WireGuard device
   * is removed until it is true.
   */
  readonly isComplete: () => boolean;
  /** Called when the devices have changed and need their routes. */
  readonly changed: () => void;
  /** Called when `status` may have changed. */
  readonly statusChanged: () => void;
}

export interface EncryptionStatus {
  /** The node's WireGuard public key; empty when the node cannot run encrypted networks. */
  readonly publicKey: string;
  /** Why the node cannot run encrypted networks, or empty. */
  readonly error: string;
  /** Why WireGuard is down although this node needs it, or empty. */
  readonly failure: string;
  /** The UDP port on which WireGuard listens; undefined while it does not run. */
  readonly port: number | undefined;
  /** See `PathReport.silentTunnels`. */
  readonly silentTunnels: readonly string[];
}

/**
 * Runs WireGuard while the node has the bridge of an encrypted network or a standby link, or the cluster encrypts all traffic. It has a loop of its own, so that a hanging `wireguard-go` does not
 * delay other networks.
 */
export class Encryption {
  readonly #parts: EncryptionParts;
  readonly #devices: WireGuardDevices;
  readonly #keyFile: WireGuardKeyFile;
  readonly #silent: SilentTunnels;
  readonly #serial = new Serial();
  readonly #requested = new Wakeup();
  #key = noKey;
  #error = 'the host has not been probed yet';
  #failure = '';
  #isInKernel = false;
  /** The plan and port for which the WireGuard devices were last configured. */
  #running: { readonly plan: NodePlan; readonly port: number } | undefined;
  /** True while the devices are known not to exist. */
  #isRemoved = false;

  constructor(parts: EncryptionParts) {
    this.#parts = parts;
    this.#devices = new WireGuardDevices(parts.commands, parts.nodeId);
    this.#keyFile = new WireGuardKeyFile(parts);
    this.#silent = new SilentTunnels(parts.clock);
  }

  get status(): EncryptionStatus {
    const port = this.#running?.port;
    const silentTunnels = port === undefined ? [] : this.#silent.nodeIds;
    return {
      publicKey: this.#key.publicKey,
      error: this.#error,
      failure: this.#failure,
      port,
      silentTunnels,
    };
  }

  /** The plan for which WireGuard is set up; undefined while it does not run. */
  get plan(): NodePlan | undefined {
    return this.#running?.plan;
  }

  /** Why WireGuard cannot carry a standby's replication, or empty. A process in the path of disk writes could deadlock when memory is short. */
  get standbyError(): string {
    if (this.#error !== '' || this.#isInKernel) return this.#error;
    return 'a standby needs WireGuard in the kernel, and this node uses wireguard-go: boot a kernel with the wireguard module';
  }

  /** Warnings about encrypted networks, shown by `docker info`. */
  get warnings(): readonly string[] {
    if (this.#error !== '') return [`this node cannot run encrypted networks: ${this.#error}`];
    if (this.#failure === '') return [];
    return [`encrypted networks may not reach other nodes: ${this.#failure}`];
  }

  /** @throws ShoalError `failedPrecondition` with the reason when the node cannot run encrypted networks */
  requireCapable(): void {
    if (this.#error !== '') throw refused(`encryption is not available: ${this.#error}`);
  }

  /**
   * Checks whether the host has WireGuard, and loads or creates the node's key. Does nothing if the
   * last check succeeded and WireGuard has not failed.
   */
  async probe(signal: AbortSignal): Promise<void> {
    if (this.#error === '' && this.#failure === '') return;
    try {
      this.#isInKernel = await this.#devices.probe(signal);
      this.#key = await this.#keyFile.load(signal);
      this.#error = '';
    } catch (error) {
      if (!isShoalError(error) || signal.aborted) throw error;
      this.#key = noKey;
      this.#error = error.message;
    }
  }

  /** Requests a WireGuard reconcile pass. Call it when the node's network plan may have changed. */
  requestPass(): void {
    this.#requested.notify();
  }

  /**
   * Reconciles the WireGuard devices with the plan and polls them while the node needs them, until
   * `signal` aborts. The devices are left in place afterwards.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    for (;;) {
      if (this.#running === undefined && this.#failure === '') await this.#requested.wait(signal);
      else {
        const isUrgent = this.plan === undefined || encryptsNetworks(this.plan);
        await this.#requested.waitUpTo({
          clock,
          durationMs: isUrgent ? wireGuardPollMs : standbyPollMs,
          signal,
        });
      }
      signal.throwIfAborted();
      await orUndefined(this.sync(signal), signal);
    }
  }

  /**
   * Reconciles the WireGuard devices with the current plan.
   * @throws ShoalError with the reason when that fails
   */
  async sync(signal: AbortSignal): Promise<void> {
    await this.#serial.run(async () => {
      try {
        await this.#sync(signal);
      } catch (error) {
        if (!isShoalError(error) || signal.aborted) throw error;
        if (error.message !== this.#failure)
          this.#parts.log.at('warn', 'cannot set up WireGuard; retrying', { error });
        this.#failure = error.message;
        this.#running = undefined;
        throw error;
      } finally {
        this.#parts.statusChanged();
      }
    }, signal);
  }

  async #sync(signal: AbortSignal): Promise<void> {
    const { countRepairs, changed, clock, log } = this.#parts;
    const plan = this.#parts.plan() ?? this.#running?.plan;
    if (plan === undefined) return;
    if (!encryptsNetworks(plan) && plan.standbyLinks.size === 0) return await this.#remove(signal);
    const wanted = planWireGuard(plan);
    if (wanted === undefined) return;
    this.requireCapable();
    const key = this.#key;
    const running = this.#running;
    const isUp = running !== undefined && (await this.#devices.isListening(running.port, signal));
    await this.#checkSessions(plan, isUp, signal);
    if (isUp && running.plan === plan) return;
    if (!isUp && running !== undefined) {
      log.at('warn', 'the WireGuard device is gone; creating it again');
      countRepairs('link', 1);
    }
    this.#isRemoved = false;
    const hasChanged = await this.#devices.converge(wanted, key, clock.wallMs(), signal);
    if (hasChanged || this.#failure !== '') changed();
    this.#running = { plan, port: wanted.port };
    this.#failure = '';
  }

  /** Skips the tunnels of a mesh, which the path tests cover. */
  async #checkSessions(plan: NodePlan, isUp: boolean, signal: AbortSignal): Promise<void> {
    const listing = isUp && !hasMesh(plan) ? await this.#devices.list(signal) : undefined;
    this.#silent.update([...plan.peers.values()], listing);
  }

  async #remove(signal: AbortSignal): Promise<void> {
    if (!this.#parts.isComplete()) return;
    if (!this.#isRemoved) await this.#devices.remove(signal);
    this.#isRemoved = true;
    this.#running = undefined;
    this.#failure = '';
  }
}

function encryptsNetworks(plan: NodePlan): boolean {
  return hasMesh(plan) || plan.networks.values().some(({ isEncrypted }) => isEncrypted);
}

/**
 * Finds the peers with which WireGuard has no session. Keepalives renew the session of an idle
 * tunnel, so such a peer is cut off, is down or has no WireGuard device.
 */
class SilentTunnels {
  readonly #clock: Clock;
  #sinceMs: ReadonlyMap<string, number> = new Map();
  #nodeIds: readonly string[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Sorted. */
  get nodeIds(): readonly string[] {
    return this.#nodeIds;
  }

  /** @param listing undefined while the node has no working device */
  update(peers: readonly Peer[], listing: WireGuardListing | undefined): void {
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    const starts = peers.flatMap(({ nodeId, wireguardKey }) => {
      const listed = listing?.peers.get(wireguardKey);
      if (listed === undefined || hasSession(listed, wallMs)) return [];
      return [[nodeId, this.#sinceMs.get(nodeId) ?? nowMs] as const];
    });
    this.#sinceMs = new Map(starts);
    this.#nodeIds = starts
      .filter(([, sinceMs]) => nowMs - sinceMs >= graceMs)
      .map(([nodeId]) => nodeId)
      .toSorted()
      .slice(0, reportedMax);
  }
}
