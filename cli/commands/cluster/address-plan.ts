/** Chooses the address of each new host from the results of the address test, or says which paths are missing. */
import { defaultDataPathPort } from '../../../common/pure/net/data-plane.ts';
import { formatIpv4 } from '../../../common/pure/net/ipv4.ts';
import { defaultManagerPort } from '../../../common/pure/net/node-address.ts';
import type { AddressTest } from './address-test.ts';
import { addressList, isPrivate, sharedAddresses } from './addresses.ts';
import { isMember, memberOf } from './host-checks.ts';
import type { HostAddress } from './host-facts.ts';
import type { Host, Survey } from './survey.ts';
import type { Wishes } from './wishes.ts';

const pathAdvice =
  "Open these ports in your provider's firewall, or give a new host's address with --advertise-addr HOST=ADDRESS. --no-address-test skips this test";
const tunnelAdvice =
  "A new cluster encrypts its traffic with WireGuard, which needs that port. Open it in your provider's firewall, or give --no-encrypt";

export interface AddressInput {
  readonly survey: Survey;
  readonly wishes: Wishes;
  readonly test: AddressTest;
  /** The hosts that are or become managers. */
  readonly managers: readonly Host[];
  /** Undefined if a backup decides. */
  readonly isEncrypted: boolean | undefined;
}

export interface AddressPlan {
  /** Of the new hosts. Complete only without `problems`. */
  readonly addresses: ReadonlyMap<Host, number>;
  /** The hosts, old or new, that reach others, but cannot be reached. */
  readonly behindNat: readonly Host[];
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

export function planAddresses(input: AddressInput): AddressPlan {
  const { survey, test } = input;
  const fresh = test.hosts.filter((host) => !isMember(host, survey));
  const behindNat = fresh.filter((host) => isBehindNat(host, input));
  const direct = fresh.filter((host) => !behindNat.includes(host));
  const chosen = chooseAmong(direct, input);
  const addresses = new Map([
    ...direct.map((host, index) => [host, chosen?.[index]?.address ?? 0] as const),
    ...behindNat.map((host) => [host, addressBehindNat(host, input)] as const),
  ]);
  const advice =
    'the nodes have no network in common. Name the subnets in which they reach each other with --node-subnet, or their addresses with --advertise-addr';
  // Each list may be a mere consequence of the one before it.
  const problems = [
    test.hosts.flatMap((host) => wishProblem(host, input) ?? []),
    behindNat.flatMap((host) => natProblem(host, input) ?? []),
    pathProblems(behindNat, input),
    chosen === undefined ? [...fresh.map(having), advice] : [],
  ].find((lines) => lines.length > 0);
  const hidden = [...test.hosts.filter((host) => isHiddenMember(host, input)), ...behindNat];
  return {
    addresses,
    behindNat: hidden,
    problems: problems ?? [],
    warnings: warningsOf(hidden, input),
  };
}

function having({ destination, addresses }: Host): string {
  return `${destination}: its IPv4 addresses are ${addressList(addresses)}`;
}

function names(hosts: readonly Host[]): string {
  return hosts.map(({ destination }) => destination).join(', ');
}

/** The hosts whose paths to `host` were tested. A member that is down does not count. */
function witnesses(host: Host, { test, survey }: AddressInput): readonly Host[] {
  const counts = (one: Host): boolean => {
    const member = memberOf(one, survey);
    return (
      test.isTested(one) &&
      (member === undefined || (member.state !== 'down' && member.address !== undefined))
    );
  };
  if (!counts(host)) return [];
  const isNew = !isMember(host, survey);
  return test.hosts.filter(
    (one) => one !== host && counts(one) && (isNew || !isMember(one, survey)),
  );
}

/** The ports that `sender` needs, and does not reach at an address of `receiver`. */
function closedPorts(
  sender: Host,
  receiver: Host,
  address: number,
  input: AddressInput,
): readonly string[] {
  const { survey, test, managers, isEncrypted } = input;
  const open = new Set(test.arrivals(sender, receiver, address).flatMap(({ ports }) => ports));
  const vxlan = survey.cluster?.dataPathPort ?? defaultDataPathPort;
  const udp = `${(isEncrypted ?? !open.has(`${vxlan}/udp`)) ? vxlan + 1 : vxlan}/udp`;
  // Without a datagram, nothing is known of TCP.
  if (open.size === 0) return [udp];
  const port =
    Number(memberOf(receiver, survey)?.manager?.address.split(':').at(-1)) || defaultManagerPort;
  const tcp = managers.includes(sender) ? [`${port}/tcp`, `${port + 1}/tcp`] : [`${port}/tcp`];
  return [...(managers.includes(receiver) ? tcp : []), udp].filter((one) => !open.has(one));
}

/** The candidates at which all witnesses reach a host. Without a witness, no guessed address counts. */
function working(host: Host, input: AddressInput): readonly HostAddress[] {
  const senders = witnesses(host, input);
  const isGiven = input.wishes.addresses.has(host.destination);
  return input.test
    .candidates(host)
    .filter(({ address, device }) =>
      senders.length === 0
        ? isGiven || device !== ''
        : senders.every((sender) => closedPorts(sender, host, address, input).length === 0),
    );
}

/** The address of the NAT router through which a host sends, unless packets to that address reach the host. */
function routerOf(host: Host, { test }: AddressInput): number | undefined {
  const foreign = test
    .sources(host)
    .filter((source) => !host.addresses.some(({ address }) => address === source));
  const isForwarded = (address: number): boolean =>
    test.hosts.some((sender) => test.arrivals(sender, host, address).length > 0);
  return foreign.some(isForwarded) ? undefined : foreign[0];
}

function isBehindNat(host: Host, input: AddressInput): boolean {
  const router = routerOf(host, input);
  // An address that the flags rule out was not tested.
  const isTried = input.test.candidates(host).some(({ address }) => address === router);
  return isTried && working(host, input).length === 0;
}

/** WireGuard learns the router's address by itself, so a host with a neighbour behind the same router advertises what that neighbour reaches. */
function addressBehindNat(host: Host, input: AddressInput): number {
  const { test } = input;
  const near = test
    .candidates(host)
    .find(({ address }) => test.hosts.some((one) => test.arrivals(one, host, address).length > 0));
  return near?.address ?? routerOf(host, input) ?? 0;
}

function chooseAmong(
  hosts: readonly Host[],
  input: AddressInput,
): readonly HostAddress[] | undefined {
  const { survey, wishes, test } = input;
  const own = hosts.map((host) => working(host, input));
  const firsts = own.flatMap((addresses) => addresses.slice(0, 1));
  if (firsts.length < hosts.length) return undefined;
  if (wishes.subnets.length > 0) return firsts;
  // Members keep their addresses. One that is down may be a named host before it was reinstalled, and one without a name its failed join.
  const fixed = (survey.cluster?.members ?? []).flatMap(({ id, address, state, hostname }) => {
    const host = test.hosts.find(({ info }) => info?.nodeId === id);
    if (address === undefined || state === 'down' || hostname === '') return [];
    return [host === undefined ? [{ address, prefix: 32, device: '' }] : test.candidates(host)];
  });
  const isSure = (host: Host): boolean =>
    witnesses(host, input).length > 0 || wishes.addresses.has(host.destination);
  return sharedAddresses([...own, ...fixed]) ?? (hosts.every(isSure) ? firsts : undefined);
}

function wishProblem(host: Host, { survey, wishes, test }: AddressInput): string | undefined {
  const member = memberOf(host, survey);
  const given = wishes.addresses.get(host.destination);
  if (member !== undefined) {
    if (given === undefined || given === member.address) return undefined;
    return `${host.destination}: it is a node with another address than --advertise-addr. To change that, set SHOAL_ADVERTISE_ADDR in /etc/default/shoal there, and restart Shoal`;
  }
  if (host.addresses.length > 0 && test.candidates(host).length > 0) return undefined;
  return having(host) + (wishes.subnets.length > 0 ? ', outside --node-subnet' : '');
}

function natProblem(host: Host, input: AddressInput): string | undefined {
  const cause = `${host.destination}: it is behind NAT: its packets come from ${formatIpv4(routerOf(host, input) ?? 0)}, and none to that address reach it`;
  const forward = "have its router or its provider's firewall pass the cluster's ports";
  if (input.managers.includes(host))
    return `${cause}. It cannot be a manager: name it after the managers, whose number --managers sets, or ${forward}`;
  if (input.isEncrypted !== false) return undefined;
  const remedy =
    input.survey.cluster === undefined
      ? 'leave out --no-encrypt'
      : 'run "shoal encryption on" first';
  return `${cause}. Such a worker needs an encrypted cluster: ${remedy}, or ${forward}`;
}

/** True for a worker of an encrypted cluster that no new host reaches, and that may open its tunnels itself. */
function isHiddenMember(host: Host, input: AddressInput): boolean {
  const { survey, managers, isEncrypted, test } = input;
  if (!isMember(host, survey) || managers.includes(host) || isEncrypted !== true) return false;
  const isOuter = test
    .candidates(host)
    .some(({ address, device }) => device === '' || isPrivate(address));
  return isOuter && witnesses(host, input).length > 0 && working(host, input).length === 0;
}

function pathProblems(behindNat: readonly Host[], input: AddressInput): readonly string[] {
  const { test, survey } = input;
  const unreached = test.hosts
    .filter((host) => !behindNat.includes(host) && !isHiddenMember(host, input))
    .filter((host) => witnesses(host, input).length > 0 && working(host, input).length === 0);
  const lines = unreached.map((host) => {
    const causes = test
      .candidates(host)
      .flatMap(({ address }) =>
        [
          ...Map.groupBy(witnesses(host, input), (sender) =>
            closedPorts(sender, host, address, input).join(' and '),
          ),
        ]
          .filter(([ports]) => ports !== '')
          .map(
            ([ports, senders]) => `at ${formatIpv4(address)} on ${ports} from ${names(senders)}`,
          ),
      );
    const hint = isMember(host, survey)
      ? '. SHOAL_ADVERTISE_ADDR in /etc/default/shoal gives that node another address'
      : '';
    return `${host.destination}: it cannot be reached ${causes.join(', nor ')}${hint}`;
  });
  if (lines.length === 0) return [];
  const worksInClear =
    survey.cluster === undefined &&
    behindNat.length === 0 &&
    unreached.every((host) => working(host, { ...input, isEncrypted: false }).length > 0);
  return [...lines, worksInClear ? tunnelAdvice : pathAdvice];
}

function warningsOf(hidden: readonly Host[], input: AddressInput): readonly string[] {
  const { test, isEncrypted } = input;
  const behindNat = hidden.filter((host) => !isMember(host, input.survey));
  const apart = behindNat.flatMap((host) => {
    const others = hidden.filter(
      (one) =>
        one !== host && test.arrivals(host, one).length + test.arrivals(one, host).length === 0,
    );
    return others.length === 0
      ? []
      : `${host.destination} has no path to ${names(others)}, also behind NAT, so their tasks may not reach each other`;
  });
  return [
    ...[...test.failures].map(
      ([{ destination }, cause]) => `the addresses of ${destination} were not tested: ${cause}`,
    ),
    ...apart,
    ...(isEncrypted === undefined ? behindNat : []).map(
      ({ destination }) =>
        `${destination} is behind NAT, and works only if the backup is of an encrypted cluster`,
    ),
  ];
}
