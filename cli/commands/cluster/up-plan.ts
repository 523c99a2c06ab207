/** The second phase of `cluster up`: decides what to do on each host. */
import { defaultDataPathPort } from '../../../common/pure/data-plane.ts';
import { formatIpv4, type Ipv4Cidr, subnetContains } from '../../../common/pure/ipv4.ts';
import { defaultManagerPort } from '../../../common/pure/node-address.ts';
import { counted } from '../node/render/moves.ts';
import { renderTable } from '../../render/table.ts';
import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';
import { addressList, isPrivate, sharedAddresses } from './addresses.ts';
import { openingCommands, type PortPair } from './firewall.ts';
import { hostProblems, isMember, needsInstallation } from './host-checks.ts';
import type { HostAddress } from './host-facts.ts';
import type { Member } from './membership.ts';
import type { ShoalPackages } from './ports.ts';
import type { Host, Survey } from './survey.ts';

/** From this many nodes on, a cluster gets five managers. */
const largeClusterNodes = 20;

export interface Wishes {
  readonly managers: number | undefined;
  readonly subnets: readonly Ipv4Cidr[];
}

export interface HostPlan {
  readonly destination: string;
  readonly host: Host;
  readonly address: string;
  readonly role: 'manager' | 'worker';
  readonly isNew: boolean;
  readonly installs: boolean;
  /** The installation must include restic, which the package only recommends. */
  readonly installsRestic?: boolean;
  readonly firewallCommands: readonly string[];
}

/** The cluster's context. `host` is the address to save, if there is no such context yet. */
export interface ContextPlan {
  readonly name: string;
  readonly host: string | undefined;
  /** `host` may replace the address of an existing context. */
  readonly replaces?: boolean;
}

export const contextName: RegExp = /^[a-z0-9][\w.-]{0,63}$/i;

export interface Plan {
  /** The named hosts in their order, then the other nodes that need a change. */
  readonly hosts: readonly HostPlan[];
  readonly warnings: readonly string[];
}

/** @throws CliError that names every cause for which a host cannot be used */
export function planCluster(survey: Survey, packages: ShoalPackages, wishes: Wishes): Plan {
  refuseAny(hostProblems(survey, packages));
  const members = survey.cluster?.members ?? [];
  const fresh = survey.hosts.filter((host) => !isMember(host, survey));
  const reached = [...survey.hosts, ...survey.others.filter((host) => isMember(host, survey))];
  const addresses = chooseAddresses(fresh, { members, reached }, wishes.subnets);
  const newManagers = fresh.slice(0, countNewManagers(members, fresh.length, wishes.managers));
  const everyAddress = [...members.map(({ address }) => address), ...addresses.values()];
  const peers = [...new Set(everyAddress)].filter((address) => address !== undefined);
  const ports = clusterPorts(survey);
  const hosts = reached.map((host): HostPlan => {
    const member = members.find(({ id }) => id === host.info?.nodeId);
    const address = member?.address ?? addresses.get(host);
    const device = host.addresses.find((each) => each.address === address)?.device ?? '';
    const opening = { device, ports, peers: peers.filter((peer) => peer !== address) };
    return {
      destination: host.destination,
      host,
      address: address === undefined ? '' : formatIpv4(address),
      role: member?.manager !== undefined || newManagers.includes(host) ? 'manager' : 'worker',
      isNew: member === undefined,
      installs: member === undefined && needsInstallation(host, packages),
      firewallCommands: host.firewall === undefined ? [] : openingCommands(host.firewall, opening),
    };
  });
  const portList = ports.map(({ first, protocol }) => `${first}-${first + 1}/${protocol}`);
  const warnings = members
    .filter(({ id }) => !reached.some(({ info }) => info?.nodeId === id))
    .map(
      ({ hostname }) =>
        `node ${hostname} was not reached over ssh. If it has a firewall, name it in another run, or admit the new nodes to ${portList.join(' and ')}`,
    );
  if (peers.length > 1 && [...addresses.values()].some((address) => !isPrivate(address)))
    warnings.push('the nodes use public addresses, and only encrypted networks hide their traffic');
  if (wishes.managers === undefined) warnings.push(...promotionAdvice(members, fresh, newManagers));
  return {
    hosts: hosts.filter((each) => survey.hosts.includes(each.host) || stepsOf(each).length > 0),
    warnings: fresh.length === 0 ? [] : warnings,
  };
}

export function refuseAny(problems: readonly string[]): void {
  if (problems.length > 0) throw new CliError([...problems, 'nothing was changed'].join('\n'));
}

/** What will be done on a host. Empty if nothing. */
export function stepsOf(plan: HostPlan): readonly string[] {
  const { host, isNew, installs, installsRestic, firewallCommands } = plan;
  const shoal = host.version === '' || host.isHalfInstalled ? '' : ` over ${host.version}`;
  return [
    installs &&
      `install ${host.hasEngine ? '' : 'docker.io and '}Shoal${shoal}${installsRestic ? ' with restic' : ''}`,
    firewallCommands.length > 0 && `admit the other nodes in ${host.firewall?.kind ?? ''}`,
    isNew && 'join',
  ].filter((step) => step !== false);
}

export function renderPlan({ hosts, warnings }: Plan): string {
  const rows = hosts.map((each) => [
    each.destination,
    each.host.hostname,
    each.address,
    each.role,
    stepsOf(each).join(', ') || 'none',
  ]);
  const table = renderTable(['HOST', 'NAME', 'ADDRESS', 'ROLE', 'CHANGES'], rows);
  return table + warnings.map((warning) => `WARNING: ${printable(warning)}\n`).join('');
}

/** Workers get the managers' ports too, so that they can be promoted. Raft and WireGuard each use the following port. */
function clusterPorts({ cluster }: Survey): readonly PortPair[] {
  const used = (cluster?.members ?? []).flatMap(({ manager }) =>
    manager === undefined ? [] : Number(manager.address.split(':').at(-1)) || [],
  );
  return [
    ...[...new Set([defaultManagerPort, ...used])].map((first): PortPair => ({
      protocol: 'tcp',
      first,
    })),
    { protocol: 'udp', first: cluster?.dataPathPort ?? defaultDataPathPort },
  ];
}

function chooseAddresses(
  fresh: readonly Host[],
  { members, reached }: { readonly members: readonly Member[]; readonly reached: readonly Host[] },
  subnets: readonly Ipv4Cidr[],
): ReadonlyMap<Host, number> {
  const isWanted = ({ address }: HostAddress): boolean =>
    subnets.length === 0 || subnets.some((subnet) => subnetContains(subnet, address));
  const own = fresh.map((host) => host.addresses.filter(isWanted));
  const having = (host: Host): string =>
    `${host.destination}: its IPv4 addresses are ${addressList(host.addresses)}`;
  const outside = fresh.filter((_, index) => own[index]?.length === 0);
  refuseAny(
    outside.map((host) => having(host) + (subnets.length > 0 ? ', outside --node-subnet' : '')),
  );
  // Members keep their addresses. One that is down may be a named host before it was reinstalled.
  const fixed = members.flatMap(({ id, address, state }) => {
    const host = reached.find(({ info }) => info?.nodeId === id);
    const known = host?.addresses.find((each) => each.address === address);
    if (address === undefined || state === 'down') return [];
    return [[known ?? { address, prefix: 32, device: '' }]];
  });
  const chosen =
    subnets.length > 0 || fresh.length === 0
      ? own.flatMap((addresses) => addresses.slice(0, 1))
      : sharedAddresses([...own, ...fixed]);
  if (chosen === undefined) {
    const advice =
      'the nodes have no network in common. Name the subnets in which they reach each other with --node-subnet';
    refuseAny([...fresh.map(having), advice]);
  }
  return new Map(fresh.map((host, index) => [host, chosen?.[index]?.address ?? 0]));
}

/** Members keep their roles. By default, new hosts become managers only if that leaves an odd number. */
function countNewManagers(
  members: readonly Member[],
  freshCount: number,
  wanted: number | undefined,
): number {
  const present = members.filter(({ manager }) => manager !== undefined).length;
  const nodes = members.length + freshCount;
  if (wanted === undefined) {
    const possible = Math.min(usualManagers(nodes), present + freshCount);
    return Math.max(0, possible - (1 - (possible % 2)) - present);
  }
  if (wanted > nodes)
    refuseAny([`--managers ${wanted} is more than the number of nodes, ${nodes}`]);
  if (wanted < present || wanted > present + freshCount) {
    const verb = wanted < present ? 'demote' : 'promote';
    refuseAny([
      `--managers ${wanted} needs a node to change its role. Do that with "shoal node ${verb}"`,
    ]);
  }
  return wanted - present;
}

function usualManagers(nodes: number): number {
  return nodes >= largeClusterNodes ? 5 : nodes >= 3 ? 3 : 1;
}

/** Says how a cluster that has grown gets as many managers as a new one of its size. */
function promotionAdvice(
  members: readonly Member[],
  fresh: readonly Host[],
  newManagers: readonly Host[],
): readonly string[] {
  const count = members.filter(({ manager }) => manager !== undefined).length + newManagers.length;
  const usual = usualManagers(members.length + fresh.length);
  const workers = [
    ...members.filter(({ manager, state }) => manager === undefined && state === 'ready'),
    ...fresh.filter((host) => !newManagers.includes(host)),
  ];
  if (count >= usual || count + workers.length < usual) return [];
  const names = workers.slice(0, usual - count).map(({ hostname }) => hostname);
  return [
    `the cluster will have ${counted(count, 'manager')}. To get ${usual}, which tolerate more failures, run "shoal node promote ${names.join(' ')}" afterwards`,
  ];
}
