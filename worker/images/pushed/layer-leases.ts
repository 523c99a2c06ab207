import type { Clock } from '../../../common/ports/clock.ts';

/** How long layers outside an archive stay, for other nodes and for the next attempt of a broken transfer. */
const keptMs = 3_600_000;

interface Lease {
  readonly digests: Set<string>;
  users: number;
  usedAtMs: number;
}

/** Says which layers must stay although no archive has them. */
export class LayerLeases {
  readonly #clock: Clock;
  readonly #leases = new Map<string, Lease>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Keeps an image's config and layers until an hour after the result is disposed of. */
  hold(imageId: string, layers: readonly string[]): Disposable {
    const lease = this.#leases.get(imageId) ?? { digests: new Set(), users: 0, usedAtMs: 0 };
    this.#leases.set(imageId, lease);
    for (const digest of [imageId, ...layers]) lease.digests.add(digest);
    lease.users += 1;
    return {
      [Symbol.dispose]: () => {
        lease.users -= 1;
        lease.usedAtMs = this.#clock.nowMs();
      },
    };
  }

  readonly has = (digest: string): boolean =>
    this.#leases.values().some(({ digests }) => digests.has(digest));

  readonly isInUse = (digest: string): boolean =>
    this.#leases.values().some(({ digests, users }) => users > 0 && digests.has(digest));

  /** Ends an image's lease, or all, unless they are in use. Returns true if one has ended. */
  end(imageId?: string, idleMs = 0): boolean {
    const before = this.#leases.size;
    for (const [id, { users, usedAtMs }] of this.#leases)
      if ((imageId ?? id) === id && users === 0 && this.#clock.nowMs() - usedAtMs >= idleMs)
        this.#leases.delete(id);
    return this.#leases.size < before;
  }

  expire(): boolean {
    return this.end(undefined, keptMs);
  }
}
