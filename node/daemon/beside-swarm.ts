// Keeps a cluster off the ports and subnets of a Docker swarm that runs on the same engine.
import type { Clock } from '../../common/ports/clock.ts';
import type { EngineApi, EngineSwarm } from '../../common/ports/engine-api.ts';
import { defaultDataPathPort, wireGuardPort } from '../../common/pure/net/data-plane.ts';
import { refused } from '../../common/pure/errors.ts';
import {
  formatCidr,
  parseCidr,
  subnetsOverlap,
  type Ipv4Cidr,
} from '../../common/pure/net/ipv4.ts';
import { defaultManagerPort } from '../../common/pure/net/node-address.ts';
import {
  defaultPool,
  firstFreeSubnet,
  isDefaultPool,
  spansOf,
} from '../../common/pure/net/subnet-search.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { hostPortText, type HostPort } from './addresses.ts';

/** A node can be initialized while its engine does not answer. */
const engineMs = 3000;
/** The distance of the suggested ports from the swarm's. */
const portOffset = 100;
const poolPrefix = 16;

export interface Wanted {
  readonly listen: HostPort;
  /** What a new cluster would use. Undefined for a node that joins. */
  readonly cluster?: { readonly dataPathPort: number; readonly addressPools: readonly string[] };
}

/** @throws ShoalError `failedPrecondition` with the flags that avoid the swarm */
export async function checkBesideSwarm(
  { engine, clock }: { readonly engine: EngineApi; readonly clock: Clock },
  wanted: Wanted,
  signal: AbortSignal,
): Promise<void> {
  const asked = withStallLimit({ clock, durationMs: engineMs, signal }, async (timed) => {
    const { Swarm } = await engine.info(timed);
    if (Swarm === undefined) return [];
    const networks = await engine.listNetworks({}, timed);
    const subnets = networks
      .filter(({ Scope }) => Scope === 'swarm')
      .flatMap(({ IPAM }) => IPAM.Config.map(({ Subnet }) => Subnet));
    return flagsBeside(Swarm, subnets, wanted);
  });
  const flags = (await orUndefined(asked, signal)) ?? [];
  if (flags.length === 0) return;
  throw refused(
    `this machine's engine is part of a Docker swarm; to run beside it, add: ${flags.join(' ')}`,
  );
}

/** The flags that `init` or `join` needs in addition. Only a swarm's managers listen on its port. */
export function flagsBeside(
  swarm: EngineSwarm,
  subnets: readonly string[],
  { listen, cluster }: Wanted,
): readonly string[] {
  const flags: string[] = [];
  const managerPort = swarm.ManagerPort || defaultManagerPort;
  if (swarm.ControlAvailable && [listen.port, listen.port + 1].includes(managerPort))
    flags.push(`--listen-addr ${hostPortText({ ...listen, port: managerPort + portOffset })}`);
  if (cluster === undefined) return flags;
  const dataPort = swarm.DataPathPort || defaultDataPathPort;
  if ([cluster.dataPathPort, wireGuardPort(cluster.dataPathPort)].includes(dataPort))
    flags.push(`--data-path-port ${dataPort + portOffset}`);
  const parsed = (texts: readonly string[]): Ipv4Cidr[] =>
    texts.flatMap((text) => parseCidr(text) ?? []);
  // The two orchestrators begin at distant places of the default pool.
  const taken = parsed([...subnets, ...swarm.DefaultAddrPool]).filter((one) => !isDefaultPool(one));
  const spans = spansOf([defaultPool]);
  const used = parsed(cluster.addressPools).flatMap((pool) =>
    isDefaultPool(pool) ? (firstFreeSubnet(spans, poolPrefix, []) ?? []) : pool,
  );
  const free = firstFreeSubnet(spans, poolPrefix, taken);
  if (free !== undefined && used.some((pool) => taken.some((one) => subnetsOverlap(pool, one))))
    flags.push(`--default-addr-pool ${formatCidr(free)}`);
  return flags;
}
