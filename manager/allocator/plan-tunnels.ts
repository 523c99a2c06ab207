import {
  firstAddress,
  formatCidr,
  formatIpv4,
  lastAddress,
  parseCidr,
  subnetSize,
  type Ipv4Cidr,
} from '../../common/pure/net/ipv4.ts';
import { limits } from '../../common/pure/limits.ts';
import {
  defaultPool,
  firstFreeSubnet,
  isDefaultPool,
  type AddressSpan,
} from '../../common/pure/net/subnet-search.ts';
import type { Read } from '../../proto/gen/changeset.ts';
import { Facet, newNodeTunnel, Table } from '../../proto/gen/objects.ts';
import { networksBucket, nodesBucket } from '../store/buckets.ts';
import { noDecision, type Decision } from '../store/decider.ts';
import { putOp, readBucket, readOf, take, type FacetKey } from '../store/ops.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { hostRanges, tunnelPool, usedSubnets } from './obstacles.ts';
import { addressPools } from './plan-subnet.ts';
import { subnetSpace, tunnelSpace } from './spaces.ts';

/** Prefix length of the tunnel address pool: enough for 4,094 nodes. */
const poolPrefix = 20;
const poolSize = subnetSize({ address: 0, prefix: poolPrefix });
/**
 * The tunnel pool is taken from a user-defined address pool only if that pool is a /16 or larger.
 */
const sharedPoolPrefixMax = 16;
/**
 * Fallback ranges for the tunnel pool, in order: from 10.218.0.0 up, all of 10.0.0.0/8, then the
 * benchmark range 198.18.0.0/15.
 */
const fallbackSpans: readonly AddressSpan[] = [
  { first: defaultPool.address + 218 * 2 ** 16, last: lastAddress(defaultPool) },
  { first: defaultPool.address, last: lastAddress(defaultPool) },
  { first: 0xc6_12_00_00, last: 0xc6_13_ff_ff },
];

/** Gives a tunnel address to each node that has none, in order of id. The first decision also chooses the cluster's pool. */
export function planTunnels(view: StoreView): Decision {
  const waiting = view.nodes().filter(({ tunnel }) => tunnel === undefined);
  const clusterId = view.clusterId();
  if (waiting.length === 0 || clusterId === undefined) return noDecision;
  const pool = tunnelPool(view) ?? choosePool(view);
  if (pool === undefined) return noDecision;
  const free = freeAddresses(view, pool);
  const grants = waiting.slice(0, limits.deciderChunkOps).flatMap((node) => {
    const address = free.next().value;
    return address === undefined ? [] : { node, address };
  });
  if (grants.length === 0) return noDecision;
  const draft = {
    reason: 'tunnel addresses allocated',
    reads: [
      readBucket(networksBucket, view.bucketVersion(networksBucket)),
      ...grants.map(({ node }) => readOf(tunnelFacet(node), node.networkVersion)),
    ],
    claims: [
      // Claim the pool in every change set, because an earlier set that claimed it may still be in
      // flight and fail.
      take(subnetSpace, formatCidr(pool), clusterId),
      ...grants.map(({ node, address }) => take(tunnelSpace, formatIpv4(address), node.id)),
    ],
    ops: grants.map(({ node, address }) =>
      putOp(tunnelFacet(node), {
        kind: 'nodeTunnel',
        value: newNodeTunnel({ address: formatCidr({ address, prefix: pool.prefix }) }),
      }),
    ),
  };
  return { ...noDecision, sets: [draft], more: grants.length < waiting.length };
}

/**
 * Preconditions that fail if the tunnel pool is chosen concurrently. They read the first node's
 * tunnel address, which is written together with the pool.
 */
export function tunnelPoolReads(view: StoreView): readonly Read[] {
  const [first] = view.nodes();
  if (first === undefined || tunnelPool(view) !== undefined) return [];
  return [
    readBucket(nodesBucket, view.bucketVersion(nodesBucket)),
    readOf(tunnelFacet(first), first.networkVersion),
  ];
}

function tunnelFacet({ id }: NodeRow): FacetKey {
  return { table: Table.nodes, key: id, facet: Facet.network };
}

/**
 * Chooses the subnet for tunnel addresses: the end of a large user-defined pool, or else a range
 * outside those pools. Returns undefined until a node has reported its host networks.
 */
function choosePool(view: StoreView): Ipv4Cidr | undefined {
  if (view.nodes().every(({ status }) => status.description === undefined)) return undefined;
  const obstacles = [...usedSubnets(view).map(({ subnet }) => subnet), ...hostRanges(view)];
  const given = addressPools(view).filter((pool) => !isDefaultPool(pool));
  const large = given.filter(({ prefix }) => prefix <= sharedPoolPrefixMax);
  const spans = [
    ...large.map((pool) => ({ first: lastAddress(pool) + 1 - poolSize, last: lastAddress(pool) })),
    ...large.map((pool) => ({ first: firstAddress(pool), last: lastAddress(pool) })),
  ];
  return (
    firstFreeSubnet(spans, poolPrefix, obstacles) ??
    firstFreeSubnet(fallbackSpans, poolPrefix, [...obstacles, ...given])
  );
}

/**
 * Yields free tunnel addresses. It starts after the highest one in use and wraps around, so the
 * addresses of removed nodes are reused last.
 */
function* freeAddresses(view: StoreView, pool: Ipv4Cidr): Generator<number, undefined> {
  const base = firstAddress(pool);
  const count = subnetSize(pool) - 2;
  const held = view.nodes().flatMap(({ tunnel }) => parseCidr(tunnel?.address ?? '') ?? []);
  const highest = Math.max(0, ...held.map(({ address }) => address - base));
  for (let step = 0; step < count; step += 1) {
    const address = base + 1 + ((highest + step) % count);
    if (view.claimOwner(tunnelSpace, formatIpv4(address)) === undefined) yield address;
  }
  return undefined;
}
