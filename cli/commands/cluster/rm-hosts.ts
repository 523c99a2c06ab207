/** What `cluster rm` finds out over ssh: how to reach the machine, and which firewall rules concern it. */
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { CliError } from '../context.ts';
import { reasonOf } from '../outage.ts';
import { isPrivate } from './addresses.ts';
import { apiClosingCommands, closingCommands } from './firewall.ts';
import { deviceOf, type HostFacts, inspectHost } from './host-facts.ts';
import { readCluster } from './membership.ts';
import { askInfo, orFailure } from './node-hosts.ts';
import { recordedDestination } from './rm-target.ts';
import type { RollNode } from './roll-nodes.ts';
import type { Roll } from './roll.ts';
import { clusterPorts } from './up-plan.ts';

export interface FirewallChange {
  readonly node: RollNode;
  readonly destination: string;
  readonly commands: readonly string[];
}

export interface RemovalHosts {
  /** The node's machine, or why ssh does not reach it. */
  readonly own: HostFacts | CliError;
  readonly firewalls: readonly FirewallChange[];
  readonly warnings: readonly string[];
}

interface Subject {
  readonly node: RollNode;
  readonly others: readonly RollNode[];
  /** The command's argument. */
  readonly ref: string;
}

export async function surveyRemoval(roll: Roll, subject: Subject): Promise<RemovalHosts> {
  const { node, others } = subject;
  const { ports, hosts, signal } = roll;
  const inspect = async (other: RollNode): Promise<HostFacts> => {
    if (other.state === 'down') throw new CliError('it is down');
    return await inspectHost(ports.ssh, await hosts.locate(other, signal), signal);
  };
  const [own, ...rest] = await Promise.all([
    orFailure(inspectOwn(roll, subject)),
    ...others.map((other) => orFailure(inspect(other))),
  ]);
  const cluster = await readCluster(roll.context.api, signal);
  const pairs = clusterPorts(cluster);
  const taken = new Set([
    ...others.map(({ address }) => parseIpv4(address)),
    ...rest.flatMap(addressesOf),
  ]);
  const isShared = mayBeSharedRouter(subject, own);
  const peers = new Set(
    [...(isShared ? [] : [parseIpv4(node.address)]), ...addressesOf(own)].filter(
      (one) => !taken.has(one),
    ),
  );
  const changeOn = (where: RollNode, host: HostFacts | CliError | undefined): FirewallChange[] => {
    if (host instanceof CliError || host?.firewall === undefined) return [];
    const closesApi = where === node && cluster.hadApi && !host.needsApiPort;
    const device = deviceOf(host, parseIpv4(where.address));
    const commands = [
      ...closingCommands(host.firewall, pairs, (peer) => where === node || peers.has(peer)),
      ...(closesApi ? apiClosingCommands(host.firewall, device) : []),
    ];
    return commands.length === 0 ? [] : [{ node: where, destination: host.destination, commands }];
  };
  const unreached = others.flatMap(({ name }, index) => {
    const host = rest[index];
    if (!(host instanceof CliError) || peers.size === 0) return [];
    return `if ${name} has a firewall, it keeps admitting ${node.address}: ${reasonOf(host).replaceAll(/\n\s*/g, '; ')}`;
  });
  const shared = `the firewalls keep admitting ${node.address}, which may be the NAT router of another node too`;
  return {
    own,
    firewalls: [
      ...changeOn(node, own),
      ...others.flatMap((other, index) => changeOn(other, rest[index])),
    ],
    warnings: [...unreached, ...(isShared ? [shared] : [])],
  };
}

function addressesOf(host: HostFacts | CliError): readonly number[] {
  return host instanceof CliError ? [] : host.addresses.map(({ address }) => address);
}

/** Of two workers behind one router, the first advertises the router's address, and the second a private one. */
function mayBeSharedRouter({ node, others }: Subject, own: HostFacts | CliError): boolean {
  const address = parseIpv4(node.address);
  if (address === undefined || node.manager !== undefined) return false;
  if (isPrivate(address) || addressesOf(own).includes(address)) return false;
  return others.some((one) => one.manager === undefined && isPrivate(parseIpv4(one.address) ?? 0));
}

/** A machine counts if its daemon has the node's id; or, after an interrupted run, if it has the node's name and is in no cluster. */
async function inspectOwn(roll: Roll, { node, ref }: Subject): Promise<HostFacts> {
  const { ports, hosts, signal } = roll;
  const recorded = recordedDestination(roll, node.id);
  const isName = [node.name, node.address].includes(ref) || node.id.startsWith(ref);
  const given = isName ? recorded : ref;
  if (given !== undefined) {
    const info = await orFailure(askInfo(ports.ssh.api(given), signal));
    if (info instanceof CliError) {
      if (node.state === 'down') throw info;
    } else if (
      info.nodeId === node.id ||
      (info.swarmState === 'inactive' && info.hostname === node.name)
    )
      return await inspectHost(ports.ssh, given, signal);
  }
  return await inspectHost(ports.ssh, await hosts.locate(node, signal), signal);
}
