import { parseCidr, parseIpv4 } from '../../common/pure/net/ipv4.ts';
import { Table } from '../../proto/gen/objects.ts';
import type { NetworkRow, ServiceRow, TaskRow } from '../store/rows.ts';
import { releaseKey } from '../store/tables/stacks.ts';
import type { StoreView } from '../store/view.ts';
import { AddressSource, bareAddress } from './address-source.ts';
import { addressSpace } from './spaces.ts';

/** An IP address allocated in one network. */
export interface NetworkAddress {
  readonly networkId: string;
  /** The address in CIDR notation. */
  readonly address: string;
}

/** The result of allocating one address in each of several networks: the addresses, or an error. */
export type AddressGrant =
  | { readonly kind: 'granted'; readonly addresses: readonly NetworkAddress[] }
  | { readonly kind: 'refused'; readonly error: string };

/**
 * Allocates addresses across networks during one decision. It creates one `AddressSource` per
 * network on demand, so no address is handed out twice.
 */
export class AddressPool {
  readonly #view: StoreView;
  readonly #lastGiven: (networkId: string) => number | undefined;
  readonly #sources = new Map<string, AddressSource>();

  constructor(view: StoreView, lastGiven: (networkId: string) => number | undefined) {
    this.#view = view;
    this.#lastGiven = lastGiven;
  }

  /**
   * Allocates one address in each network. Reuses the addresses in `held` that `owner` still
   * claims. In a full network, it takes an address that one of the `ended` tasks still claims.
   */
  grant(
    networks: readonly NetworkRow[],
    owner: string,
    held: readonly NetworkAddress[],
    ended: readonly TaskRow[] = [],
  ): AddressGrant {
    const addresses: NetworkAddress[] = [];
    for (const network of networks) {
      const source = this.#sourceOf(network);
      if (source === undefined) return { kind: 'refused', error: noSubnet(network) };
      const claimedBy = (id: string, among: readonly NetworkAddress[]): string | undefined =>
        among.find((own) => own.networkId === network.id && source.holds(own.address, id))?.address;
      const address =
        claimedBy(owner, held) ??
        source.next() ??
        ended.map((task) => claimedBy(task.id, task.addresses)).find(Boolean);
      if (address === undefined) return { kind: 'refused', error: exhausted(network) };
      addresses.push({ networkId: network.id, address });
    }
    return { kind: 'granted', addresses };
  }

  /** Like `grant`, for the VIPs of a service, some of which its spec may fix. */
  grantVips(networks: readonly NetworkRow[], { id, current, endpoint }: ServiceRow): AddressGrant {
    const addresses: NetworkAddress[] = [];
    for (const network of networks) {
      const fixed = current.spec.fixedVips.get(network.id);
      const grant =
        fixed === undefined
          ? this.grant([network], id, endpoint?.virtualIps ?? [])
          : this.#grantFixed(network, id, fixed);
      if (grant.kind === 'refused') return grant;
      addresses.push(...grant.addresses);
    }
    return { kind: 'granted', addresses };
  }

  /** The control API claims a fixed VIP with the spec, but an automatic rollback does not. */
  #grantFixed(network: NetworkRow, owner: string, fixed: string): AddressGrant {
    const source = this.#sourceOf(network);
    if (source === undefined) return { kind: 'refused', error: noSubnet(network) };
    if ((this.#view.claimOwner(addressSpace(network.id), fixed) ?? owner) !== owner)
      return {
        kind: 'refused',
        error: `the VIP ${fixed} is taken in network ${network.spec.name}`,
      };
    const address = source.give(parseIpv4(fixed) ?? 0);
    return { kind: 'granted', addresses: [{ networkId: network.id, address }] };
  }

  #sourceOf(network: NetworkRow): AddressSource | undefined {
    const known = this.#sources.get(network.id);
    if (known !== undefined) return known;
    const subnet = parseCidr(network.allocation?.subnet ?? '');
    if (subnet === undefined) return undefined;
    const source = new AddressSource(this.#view, network, subnet, this.#lastGiven(network.id));
    for (const address of promisedAddresses(this.#view, network.id)) source.give(address);
    this.#sources.set(network.id, source);
    return source;
  }
}

/** The key of an address in its claim space. */
export function addressKey(address: NetworkAddress): string {
  return bareAddress(address.address);
}

function noSubnet(network: NetworkRow): string {
  const error = network.allocation?.error ?? '';
  return error === '' ? `network ${network.spec.name} has no subnet yet` : error;
}

function exhausted(network: NetworkRow): string {
  return `no address is left in network ${network.spec.name} (${network.allocation?.subnet ?? ''})`;
}

/**
 * The fixed VIPs in a network that an active release, or its rollback, is yet to claim. A release
 * writes its services one by one, and the earlier ones must leave these addresses free.
 */
function promisedAddresses(view: StoreView, networkId: string): readonly number[] {
  return view
    .rows(Table.stacks)
    .flatMap(({ releases }) => releases.history.slice(-1))
    .filter(({ endedAtMs }) => endedAtMs === 0)
    .flatMap(({ id }) => view.rowsBy(Table.releaseParts, releaseKey(id)))
    .flatMap(({ spec, before }) => [spec.service, before])
    .flatMap((spec) => parseIpv4(spec?.fixedVips.get(networkId) ?? '') ?? []);
}
