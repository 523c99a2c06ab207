import type { Clock } from '../../../common/ports/clock.ts';
import type { Peer } from '../../../proto/gen/dispatcher.ts';
import { hasSession, type WireGuardListing } from '../../dataplane/kernel/wireguard-peers.ts';

/** Covers three repeats of a WireGuard handshake, which are 5 seconds apart. */
const graceMs = 20_000;
/** The most peers in a node's description. */
const reportedMax = 256;

/**
 * Finds the peers with which WireGuard has no session. Keepalives renew the session of an idle
 * tunnel, so such a peer is cut off, is down or has no WireGuard device.
 */
export class SilentTunnels {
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
    const [nowMs, wallMs] = [this.#clock.nowMs(), this.#clock.wallMs()];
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
