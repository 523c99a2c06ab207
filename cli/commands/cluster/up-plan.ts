/** The second phase of `cluster up`: decides what to do on each host. */
import type { Clock } from '../../../common/ports/clock.ts';
import { defaultDataPathPort } from '../../../common/pure/net/data-plane.ts';
import { formatIpv4, parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { defaultManagerPort, defaultApiPort } from '../../../common/pure/net/node-address.ts';
import { renderTable } from '../../render/table.ts';
import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';
import type { Ssh } from '../ssh-port.ts';
import { type AddressInput, type AddressPlan, planAddresses } from './address-plan.ts';
import { AddressTest } from './address-test.ts';
import { isPrivate } from './addresses.ts';
import {
  type Opening,
  openingCommands,
  type PortPair,
  apiCommands,
  apiClosingCommands,
} from './firewall.ts';
import {
  hostProblems,
  isFailedJoin,
  isMember,
  memberOf,
  needsInstallation,
} from './host-checks.ts';
import { deviceOf } from './host-facts.ts';
import { hostWarnings } from './host-warnings.ts';
import type { ClusterPorts, ShoalPackages } from './ports.ts';
import { grantWarning, isGrantable } from './socket-access.ts';
import type { Host, Survey } from './survey.ts';
import { isWireGuard, toolList } from './tools.ts';
import { encryptionLine, encryptionProblems, isClusterEncrypted } from './up-encryption.ts';
import { countNewManagers, countVacancies, promotionAdvice, removalAdvice } from './up-managers.ts';
import type { Wishes } from './wishes.ts';

/** How long the address test runs. The second round tries the addresses that the first has seen, and waits for slow hosts. */
const testRoundsSeconds = [2, 5];
/** A slow host starts to listen late, so a round grows by twice the delay of the one before, up to this limit. */
const maxExtraSeconds = 60;

export interface HostPlan {
  readonly destination: string;
  readonly host: Host;
  readonly address: string;
  readonly isBehindNat: boolean;
  readonly role: 'manager' | 'worker';
  readonly isNew: boolean;
  readonly installs: boolean;
  /** The installation must include restic, which the package only recommends. */
  readonly installsRestic?: boolean;
  /** The packages of `tools.ts` to install. */
  readonly tools: readonly string[];
  /** The cluster is known to be encrypted, so the host needs WireGuard. */
  readonly isEncrypted: boolean;
  readonly admitted: Omit<Opening, 'ports'>;
  readonly firewallCommands: readonly string[];
  /** Workers open the remote API's port too, so that they can be promoted. */
  readonly apiCommands: readonly string[];
  readonly apiClosingCommands: readonly string[];
}

/** The cluster's context. `host` is the address to save, if there is no such context yet. */
export interface ContextPlan {
  readonly name: string;
  readonly host: string | undefined;
  /** `host` may replace the address of an existing context. */
  readonly replaces?: boolean;
}

export interface Plan {
  /** The named hosts in their order, then the other nodes that need a change. */
  readonly hosts: readonly HostPlan[];
  /** Undefined if a backup decides. */
  readonly isEncrypted: boolean | undefined;
  readonly api: Wishes['api'];
  readonly warnings: readonly string[];
}

/** Tests the addresses, and changes nothing. @throws CliError that names every cause for which a host cannot be used */
export async function planCluster(
  survey: Survey,
  { ssh, packages, clock }: ClusterPorts & { readonly clock: Clock },
  wishes: Wishes,
  signal: AbortSignal,
): Promise<Plan> {
  refuseAny(hostProblems(survey, packages));
  const { cluster } = survey;
  const members = (cluster?.members ?? []).filter((one) => !isFailedJoin(one, survey.hosts));
  const fresh = survey.hosts.filter((host) => !isMember(host, survey));
  const isEncrypted =
    cluster === undefined ? wishes.encrypts : await isClusterEncrypted(cluster.api, signal);
  refuseAny(encryptionProblems(survey, wishes, isEncrypted));
  const test = new AddressTest(survey, wishes);
  const inputWith = (added: readonly Host[]): AddressInput => {
    const managers = test.hosts.filter(
      (host) => added.includes(host) || memberOf(host, survey)?.manager !== undefined,
    );
    return { survey, wishes, test, managers, isEncrypted };
  };
  const required = fresh.slice(0, countNewManagers(members, fresh.length, wishes.managers));
  const { behindNat } = await testedAddresses(ssh, clock, inputWith(required), signal);
  const reachable = fresh.filter((host) => !behindNat.includes(host));
  const replacements = reachable.slice(0, countVacancies(members, wishes.managers));
  const newManagers = [...new Set([...required, ...replacements])];
  const input = inputWith(newManagers);
  const chosen = planAddresses(input);
  refuseAny(chosen.problems);
  const promotable = members.filter(
    ({ id }) => !chosen.behindNat.some(({ info }) => info?.nodeId === id),
  );
  const warnings = [
    ...networkWarnings(input, chosen),
    ...removalAdvice(members),
    ...(wishes.managers === undefined ? promotionAdvice(promotable, reachable, newManagers) : []),
  ];
  const plans = test.hosts.map((host) => planHost(host, input, chosen, packages));
  const ports = clusterPorts(cluster);
  const ofHosts = plans.flatMap(({ host, admitted }) => hostWarnings(host, { ...admitted, ports }));
  return {
    hosts: plans.filter((each) => survey.hosts.includes(each.host) || stepsOf(each).length > 0),
    isEncrypted,
    api: wishes.api,
    warnings: [...ofHosts, ...apiWarnings(input), ...(fresh.length === 0 ? [] : warnings)],
  };
}

async function testedAddresses(
  ssh: Ssh,
  clock: Clock,
  input: AddressInput,
  signal: AbortSignal,
): Promise<AddressPlan> {
  const { survey, wishes, test } = input;
  const guess = planAddresses(input);
  if (!wishes.testsAddresses || guess.addresses.size === 0 || test.hosts.length < 2) return guess;
  let delaySeconds = 0;
  for (const least of testRoundsSeconds) {
    const seconds = least + Math.min(maxExtraSeconds, Math.floor(2 * delaySeconds));
    const startMs = clock.nowMs();
    await test.run(ssh, { ports: clusterPorts(survey.cluster), seconds }, signal);
    delaySeconds = Math.max(0, (clock.nowMs() - startMs) / 1000 - seconds);
    const { problems, addresses } = planAddresses(input);
    if (
      problems.length === 0 &&
      [...addresses].every(([host, one]) => guess.addresses.get(host) === one)
    )
      break;
  }
  return planAddresses(input);
}

function planHost(
  host: Host,
  input: AddressInput,
  chosen: AddressPlan,
  packages: ShoalPackages,
): HostPlan {
  const { survey, test, managers, isEncrypted } = input;
  const member = memberOf(host, survey);
  const isNew = member === undefined;
  const address = member?.address ?? chosen.addresses.get(host);
  const others = test.hosts.filter((other) => other !== host);
  const everyAddress = [
    ...(survey.cluster?.members ?? []).map((each) => each.address),
    ...chosen.addresses.values(),
    // The firewalls may have kept a node from reporting its new address.
    ...others.map(({ info }) => parseIpv4(info?.nodeAddress ?? '')),
    ...others.flatMap((other) => test.arrivals(other, host, address).map(({ source }) => source)),
  ];
  const peers = [...new Set(everyAddress)]
    .filter((peer) => peer !== undefined)
    .filter((peer) => peer !== address);
  const device = deviceOf(host, address);
  const admitted = { device, peers };
  // A new host's package lists may be empty. A node gets only what apt offers, so that a second run changes nothing.
  const tools = isNew ? host.lackingTools : host.offeredTools;
  const opensApi = input.wishes.api ?? (isNew && survey.cluster?.hasApi);
  const closesApi =
    input.wishes.api === false && !isNew && survey.cluster?.hadApi && !host.needsApiPort;
  return {
    destination: host.destination,
    host,
    address: address === undefined ? '' : formatIpv4(address),
    isBehindNat: chosen.behindNat.includes(host),
    role: managers.includes(host) ? 'manager' : 'worker',
    isNew,
    installs: isNew && needsInstallation(host, packages),
    tools: host.architecture !== '' && survey.hosts.includes(host) ? tools : [],
    isEncrypted: isEncrypted === true,
    admitted,
    apiCommands: opensApi && host.firewall ? apiCommands(host.firewall, device) : [],
    apiClosingCommands: closesApi && host.firewall ? apiClosingCommands(host.firewall, device) : [],
    firewallCommands: firewallCommandsOf({ host, admitted }, survey.cluster),
  };
}

export function firewallCommandsOf(
  { host, admitted }: Pick<HostPlan, 'host' | 'admitted'>,
  cluster: Survey['cluster'],
): readonly string[] {
  if (host.firewall === undefined) return [];
  return openingCommands(host.firewall, { ...admitted, ports: clusterPorts(cluster) });
}

/** A warning for each node that ssh has not reached. `byHand` says what its firewall needs. */
function unreachedWarnings({ survey, test }: AddressInput, byHand: string): string[] {
  return (survey.cluster?.members ?? [])
    .filter((one) => !isFailedJoin(one, test.hosts))
    .filter(({ id }) => !test.hosts.some(({ info }) => info?.nodeId === id))
    .map(
      ({ id, hostname }) =>
        `node ${hostname || id} was not reached over ssh. If it has a firewall, name it in another run, or ${byHand}`,
    );
}

function apiWarnings(input: AddressInput): readonly string[] {
  const { api } = input.wishes;
  if (api === undefined || (!api && !input.survey.cluster?.hadApi)) return [];
  return unreachedWarnings(input, `${api ? 'open' : 'close'} ${defaultApiPort}/tcp there`);
}

function networkWarnings(input: AddressInput, chosen: AddressPlan): readonly string[] {
  const { test, isEncrypted } = input;
  const { cluster } = input.survey;
  const portList = clusterPorts(cluster).map(
    ({ first, protocol }) => `${first}-${first + 1}/${protocol}`,
  );
  const members = (cluster?.members ?? []).filter((one) => !isFailedJoin(one, test.hosts));
  const warnings = unreachedWarnings(input, `admit the new nodes to ${portList.join(' and ')}`);
  const addresses = [...chosen.addresses.values()];
  if (isEncrypted === false && members.length + addresses.length > 1 && !addresses.every(isPrivate))
    warnings.push(
      'the nodes use public addresses, so others can read their traffic until you run "shoal encryption on"',
    );
  return [...warnings, ...chosen.warnings];
}

export function refuseAny(problems: readonly string[]): void {
  if (problems.length > 0) throw new CliError([...problems, 'nothing was changed'].join('\n'));
}

/** What will be done on a host. Empty if nothing. */
export function stepsOf(plan: HostPlan): readonly string[] {
  const { host, isNew, installs, installsRestic, tools, firewallCommands } = plan;
  const shoal = host.version === '' || host.isHalfInstalled ? '' : ` over ${host.version}`;
  return [
    installs &&
      `install ${host.hasEngine ? '' : 'docker.io and '}Shoal${shoal}${installsRestic ? ' with restic' : ''}`,
    tools.length > 0 && 'install tools',
    firewallCommands.length > 0 && `admit the other nodes in ${host.firewall?.kind ?? ''}`,
    plan.apiCommands.length > 0 && `open ${defaultApiPort}/tcp to everyone`,
    plan.apiClosingCommands.length > 0 && `close ${defaultApiPort}/tcp`,
    isGrantable(host.grant) && `add ${host.grant.user} to the group ${host.grant.group}`,
    isNew && 'join',
  ].filter((step) => step !== false);
}

/** A script may repeat `--no-api` without `--yes`, so closing the unused port asks nothing. */
export function needsConsent(plan: HostPlan): boolean {
  return stepsOf({ ...plan, apiClosingCommands: [] }).length > 0;
}

/** Turns a plan that would only install optional tools into a warning, so that it needs no confirmation. */
export function withoutOptionalTools(plan: Plan): Plan {
  const hosts = plan.hosts.map((each) => ({
    ...each,
    tools: each.isEncrypted ? each.tools.filter(isWireGuard) : [],
  }));
  if (hosts.some(needsConsent)) return plan;
  const notes = plan.hosts
    .filter(({ tools }) => tools.length > 0)
    .map(
      ({ destination, tools }) =>
        `${destination} lacks optional tools: ${toolList(tools)}. To install them, run the command with --yes`,
    );
  return { ...plan, hosts, warnings: [...plan.warnings, ...notes] };
}

export function renderPlan({ hosts, isEncrypted, api, warnings }: Plan): string {
  const rows = hosts.map((each) => [
    each.destination,
    each.host.hostname,
    each.address + (each.isBehindNat ? ' (behind NAT)' : ''),
    each.role,
    stepsOf(each).join(', ') || 'none',
  ]);
  const table = renderTable(['HOST', 'NAME', 'ADDRESS', 'ROLE', 'CHANGES'], rows);
  const tools = [...new Set(hosts.flatMap((each) => each.tools))];
  const grants = new Set(hosts.flatMap(({ host }) => (host.grant ? grantWarning(host.grant) : [])));
  const lines = [
    encryptionLine(isEncrypted),
    ...(api === undefined
      ? []
      : [`Remote API: ${api ? `on port ${defaultApiPort} of every manager` : 'off'}`]),
    ...(tools.length === 0 ? [] : [`Tools: ${tools.join(', ')}`]),
    ...[...grants, ...warnings].map((warning) => `WARNING: ${printable(warning)}`),
  ];
  return `${table}\n${lines.join('\n')}\n`;
}

/** Workers get the managers' ports too, so that they can be promoted. Raft and WireGuard each use the following port. */
export function clusterPorts(cluster: Survey['cluster']): readonly PortPair[] {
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
