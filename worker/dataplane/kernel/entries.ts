/** The sets and maps of the nftables table. */
export type NftCollection =
  | 'nets'
  | 'internal'
  | 'isolated'
  | 'encrypted'
  | 'same'
  | 'nodes'
  | 'tunnels'
  | 'vxlan_port'
  | 'sealed_port'
  | 'standbys'
  | 'mss_limit'
  | 'self'
  | 'dns'
  | 'vips'
  | 'backends'
  | 'ingress'
  | 'ports'
  | 'closed_ports'
  | 'counted_ports'
  | 'container_ports'
  | 'port_backends'
  | 'peer_zones'
  | 'peer_marks'
  | 'own_tunnel'
  | 'route_hosts'
  | 'route_ports'
  | 'guarded_ports'
  | 'masqueraded';

/**
 * `route`, `neighbour` and `fdb` belong to the VXLAN device. A `picker` is a chain that chooses a backend or an MSS. `reply_rule` and `reply_route` send
 * replies back to a peer; their key is the number of that peer's routing table. An `encrypted_route` belongs to the VXLAN device inside WireGuard.
 */
export type Collection =
  | NftCollection
  | 'picker'
  | 'route'
  | 'encrypted_route'
  | 'neighbour'
  | 'fdb'
  | 'reply_rule'
  | 'reply_route';

/** One route, neighbour or element in the kernel. Key and value are validated text, as the commands take and print it. */
export interface Entry {
  readonly collection: Collection;
  readonly key: string;
  /** Empty for an element of a set, and for a route without a gateway. */
  readonly value: string;
}

export function entry(collection: Collection, key: string, value = ''): Entry {
  return { collection, key, value };
}

/** An entry that is to be added, replaced or deleted. An undefined value means that the entry is absent. */
export interface Change {
  readonly collection: Collection;
  readonly key: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

/** The changes that turn `actual` into `desired`. */
export function diffEntries(actual: Iterable<Entry>, desired: Iterable<Entry>): Change[] {
  const surplus = new Map([...actual].map((entry) => [idOf(entry), entry]));
  const changes: Change[] = [];
  for (const entry of desired) {
    const { collection, key, value } = entry;
    const before = surplus.get(idOf(entry))?.value;
    surplus.delete(idOf(entry));
    if (before !== value) changes.push({ collection, key, before, after: value });
  }
  for (const { collection, key, value } of surplus.values())
    changes.push({ collection, key, before: value, after: undefined });
  return changes;
}

/**
 * The desired kernel entries, by owner: the node or a service. An entry with several owners stays
 * until the last of them drops it.
 */
export class EntryLedger {
  readonly #byOwner = new Map<string, readonly Entry[]>();
  /**
   * The claims on each kernel entry, by entry id and then owner. The oldest claim decides the
   * value.
   */
  readonly #claims = new Map<string, Map<string, Entry>>();

  /** Replaces the entries of some owners. The cost depends on their entries alone. */
  replace(owners: ReadonlyMap<string, readonly Entry[]>): Change[] {
    const touched = new Set<string>();
    for (const [owner, entries] of owners) {
      for (const entry of [...(this.#byOwner.get(owner) ?? []), ...entries])
        touched.add(idOf(entry));
    }
    const before = this.#resolve(touched);
    for (const [owner, entries] of owners) this.#claim(owner, entries);
    return diffEntries(before, this.#resolve(touched));
  }

  value(collection: Collection, key: string): string | undefined {
    return this.#resolve([idOf({ collection, key, value: '' })])[0]?.value;
  }

  entries(): Entry[] {
    return this.#resolve(this.#claims.keys());
  }

  #claim(owner: string, entries: readonly Entry[]): void {
    for (const id of (this.#byOwner.get(owner) ?? []).map(idOf)) {
      const claims = this.#claims.get(id);
      claims?.delete(owner);
      if (claims?.size === 0) this.#claims.delete(id);
    }
    for (const entry of entries)
      this.#claims.getOrInsertComputed(idOf(entry), () => new Map()).set(owner, entry);
    if (entries.length === 0) this.#byOwner.delete(owner);
    else this.#byOwner.set(owner, entries);
  }

  #resolve(ids: Iterable<string>): Entry[] {
    return [...ids].flatMap((id) => this.#claims.get(id)?.values().next().value ?? []);
  }
}

function idOf({ collection, key }: Entry): string {
  return `${collection} ${key}`;
}
