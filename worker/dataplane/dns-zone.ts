import { parseCidr, parseIpv4, subnetContains, type Ipv4Cidr } from '../../common/pure/net/ipv4.ts';
import { isEncrypted } from '../../common/pure/net/network-kinds.ts';
import { isInScope, type StackScope } from '../../common/pure/access/stack-scope.ts';
import type {
  EndpointSet,
  NetworkMember,
  NetworkUpdate,
  Topology,
} from '../../proto/gen/dispatcher.ts';
import { OwnNames, type NameCaller } from './own-names.ts';
import { RecordIndex } from './record-index.ts';

/** A container of this node that may send queries. */
export interface DnsClient extends NameCaller {
  /**
   * The networks whose names the container can resolve, in search order: encrypted ones first.
   * Never the ingress network.
   */
  readonly networks: readonly ZoneNetwork[];
  /**
   * Whether the container's queries may be forwarded upstream. False when all its networks are
   * internal, or its task is isolated.
   */
  readonly mayForward: boolean;
  /**
   * The upstream servers for the container's other queries. When empty, the host's resolvers are
   * used.
   */
  readonly nameservers: readonly string[];
  /** The id of the container's task, while its service's names lead to itself. */
  readonly selfId?: string;
  /** That also holds for an alias that other services have too. */
  readonly isStarting?: boolean;
  /** See `NetworkMember.links`. */
  readonly links?: ReadonlyMap<string, string>;
}

interface ZoneNetwork {
  readonly id: string;
  /** A dot and the network's name, in lower case. */
  readonly suffix: string;
  readonly subnet: Ipv4Cidr | undefined;
  readonly isIngress: boolean;
  readonly isInternal: boolean;
  readonly isEncrypted: boolean;
}

/** The result of a DNS lookup. `addresses` is empty for a known name without a serving task. */
export type DnsAnswer =
  | { readonly kind: 'addresses'; readonly addresses: readonly string[]; readonly areVips: boolean }
  | { readonly kind: 'pointer'; readonly name: string }
  /** The name does not exist, and no upstream server may be asked. */
  | { readonly kind: 'missing' }
  | { readonly kind: 'forward' };

/** What one endpoint set contributes to one name. */
interface NameRecord {
  readonly stack: string;
  readonly addresses: readonly string[];
  readonly isVip: boolean;
  readonly isServing: boolean;
  /** The name leads to starting tasks, because its service has no healthy one. */
  readonly isStarting?: boolean;
  readonly isHostName?: boolean;
  /** The addresses of this node's tasks that get themselves as the answer, by task id. */
  readonly selves?: ReadonlyMap<string, string>;
}

interface LocalMember extends NetworkMember {
  readonly stack: string;
  /** The member is a task whose service has been removed, or an attached container. */
  readonly hasNoService: boolean;
}

const reversePattern = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\.in-addr\.arpa$/;
const noAddress: DnsAnswer = { kind: 'addresses', addresses: [], areVips: false };

/**
 * The cluster's DNS records as seen by the containers of one node. The cost of an update depends
 * only on the endpoint sets that it contains.
 */
export class DnsZone {
  readonly #nodeId: string;
  /** Name records, by `recordKey` of network and lower-case name. */
  readonly #names = new RecordIndex<NameRecord>();
  /** Names by `recordKey` of network and address. */
  readonly #pointers = new RecordIndex<string>();
  /** The members on this node, by each of their addresses. */
  readonly #locals = new RecordIndex<LocalMember>();
  /**
   * The members on this node, by container name. A container that was attached to several networks
   * is one member on each.
   */
  readonly #localsByName = new RecordIndex<NetworkMember>();
  readonly #ownNames = new OwnNames();
  /** Has a record for each `recordKey` of a stack and a name that its project declares. */
  readonly #declared = new RecordIndex<true>();
  #networks = new Map<string, ZoneNetwork>();
  #tunnelAddress: string | undefined;
  #tokenStacks: StackScope = { stacks: [], grants: [] };

  constructor(nodeId: string) {
    this.#nodeId = nodeId;
  }

  /** Where the DNS server listens. Undefined while the topology does not list this node. */
  get tunnelAddress(): string | undefined {
    return this.#tunnelAddress;
  }

  /** True when this node has a member on a network other than ingress. */
  get hasClients(): boolean {
    return this.#localNetworks().some(({ isIngress }) => !isIngress);
  }

  /** Applies an incremental update. Apply a complete update to a new zone instead. */
  apply({ topology, put, remove }: NetworkUpdate): void {
    if (topology !== undefined) this.#setTopology(topology);
    for (const id of remove) {
      this.#ownNames.replace(id, undefined, this.#locals.values());
      this.#remove(id);
    }
    for (const set of put) {
      this.#ownNames.replace(set.serviceId, set, this.#locals.values());
      this.#remove(set.serviceId);
      this.#addMembers(set);
      this.#addServiceNames(set);
      for (const name of set.declaredNames)
        this.#declared.add(set.serviceId, recordKey(set.stack, name), true);
    }
    this.#ownNames.keepOnly(this.#locals.values());
  }

  /** The local container with this address. Queries from any other source must be dropped. */
  client(source: string): DnsClient | undefined {
    const member = this.#locals.get(source).at(-1)?.value;
    if (member === undefined) return undefined;
    const networks: ZoneNetwork[] = [];
    let mayForward = false;
    const members =
      member.name === '' ? [member] : this.#localsByName.get(member.name).map(({ value }) => value);
    for (const { networkId } of members.flatMap(({ addresses }) => addresses)) {
      const network = this.#networks.get(networkId);
      if (network === undefined) continue;
      if (!network.isIngress) networks.push(network);
      mayForward ||= !network.isInternal && !member.isIsolated;
    }
    networks.sort((left, right) => Number(right.isEncrypted) - Number(left.isEncrypted));
    const self = findsItself(member)
      ? { selfId: member.id, isStarting: member.resolvesToSelf }
      : {};
    const { nameservers, stack, links } = member;
    const leavingId = member.hasNoService ? member.id : '';
    return { networks, mayForward, nameservers, stack, leavingId, links, ...self };
  }

  /** @param name in any case, without the final dot. */
  lookup(client: DnsClient, name: string): DnsAnswer {
    const lower = name.toLowerCase();
    const target = client.links?.get(lower);
    if (target !== undefined) return this.#lookupInCluster(client, target) ?? noAddress;
    const answer = this.#lookupInCluster(client, lower) ?? this.#lookupPointer(client, lower);
    return answer ?? { kind: client.mayForward ? 'forward' : 'missing' };
  }

  #lookupInCluster(client: DnsClient, name: string): DnsAnswer | undefined {
    const isOwn = ({ stack }: NameRecord): boolean => stack === client.stack;
    if (this.#ownNames.has(client, name)) return this.#lookupName(client, name, isOwn) ?? noAddress;
    const bare = name.replace(/^tasks\./, '');
    // An alias such as `s3.amazonaws.com` is a public name again while its service is absent.
    if (
      [name, bare].some((one) => this.#declared.get(recordKey(client.stack ?? '', one)).length > 0)
    )
      return this.#lookupName(client, name, isOwn) ?? (bare.includes('.') ? undefined : noAddress);
    // The name of another stack that a token deploys must not hide a later neighbour's, even while that has no task.
    const isTrusted = ({ stack }: NameRecord): boolean =>
      stack === client.stack || !isInScope(this.#tokenStacks, stack);
    return this.#lookupName(client, name, isTrusted) ?? this.#lookupName(client, name, () => true);
  }

  /** As in swarm mode, the answer comes from one network: the first on which the name leads to a serving task. */
  #lookupName(
    client: DnsClient,
    name: string,
    counts: (record: NameRecord) => boolean,
  ): DnsAnswer | undefined {
    const { networks, selfId = '' } = client;
    let early: DnsAnswer | undefined;
    let idle: DnsAnswer | undefined;
    for (const { id, suffix } of networks) {
      let found = this.#names.get(recordKey(id, name));
      if (found.length === 0 && name.endsWith(suffix)) {
        found = this.#names.get(recordKey(id, name.slice(0, -suffix.length)));
      }
      const records = found.map(({ value }) => value).filter(counts);
      if (records.length === 0) continue;
      const own = records.flatMap(({ selves }) => selves?.get(selfId) ?? []);
      if (own.length > 0 && (client.isStarting === true || isOfOneService(records)))
        return { kind: 'addresses', addresses: own, areVips: false };
      const serving = records.filter((record) => record.isServing);
      const healthy = serving.filter(({ isStarting }) => isStarting !== true);
      if (healthy.length > 0) return merge(withoutHostNamesOfVip(healthy));
      if (serving.length > 0) early ??= merge(withoutHostNamesOfVip(serving));
      idle ??= merge(records);
    }
    return early ?? idle;
  }

  #lookupPointer({ networks }: DnsClient, name: string): DnsAnswer | undefined {
    const text = reversePattern.exec(name)?.slice(1).toReversed().join('.') ?? '';
    const address = parseIpv4(text);
    if (address === undefined) return undefined;
    const network = networks.find(
      ({ subnet }) => subnet !== undefined && subnetContains(subnet, address),
    );
    if (network === undefined) return undefined;
    const owner = this.#pointers.get(recordKey(network.id, text)).at(-1)?.value;
    return owner === undefined
      ? { kind: 'missing' }
      : { kind: 'pointer', name: owner + network.suffix };
  }

  /** The network of each address of the local members. */
  #localNetworks(): IteratorObject<ZoneNetwork> {
    return this.#locals
      .values()
      .flatMap(({ addresses }) =>
        addresses.flatMap(({ networkId }) => this.#networks.get(networkId) ?? []),
      );
  }

  #setTopology({ networks, peers, tokenStacks }: Topology): void {
    this.#tokenStacks = { stacks: tokenStacks, grants: [] };
    // `docker stack rm` removes a network while its tasks stop, and they may still send queries.
    const inUse = this.#localNetworks().toArray();
    this.#tunnelAddress = peers.find((peer) => peer.nodeId === this.#nodeId)?.tunnelAddress;
    this.#networks = new Map(
      networks.map(({ id, name, subnet, ingress, internal, driverOptions }) => [
        id,
        {
          id,
          suffix: `.${name.toLowerCase()}`,
          subnet: parseCidr(subnet),
          isIngress: ingress,
          isInternal: internal,
          isEncrypted: isEncrypted({ driverOptions }),
        },
      ]),
    );
    for (const network of inUse)
      if (!this.#networks.has(network.id)) this.#networks.set(network.id, network);
  }

  #remove(setId: string): void {
    this.#names.remove(setId);
    this.#declared.remove(setId);
    this.#pointers.remove(setId);
    this.#locals.remove(setId);
    this.#localsByName.remove(setId);
  }

  #addMembers({ serviceId, serviceName, members, stack }: EndpointSet): void {
    const hasNoService = serviceName === '';
    for (const member of members) {
      const { name, serving } = member;
      const isLocal = member.nodeId === this.#nodeId;
      if (isLocal) this.#localsByName.add(serviceId, name, member);
      for (const { networkId, address: cidr } of member.addresses) {
        const address = withoutPrefix(cidr);
        if (isLocal) this.#locals.add(serviceId, address, { ...member, stack, hasNoService });
        if (name === '') continue;
        this.#pointers.add(serviceId, recordKey(networkId, address), name);
        const record = {
          stack,
          addresses: serving ? [address] : [],
          isVip: false,
          isServing: serving,
          isStarting: member.resolvesToSelf,
        };
        this.#names.add(serviceId, recordKey(networkId, name.toLowerCase()), record);
        for (const hostName of serving ? member.hostNames : []) {
          const key = recordKey(networkId, hostName.toLowerCase());
          this.#names.add(serviceId, key, { ...record, isHostName: true });
        }
      }
    }
  }

  #addServiceNames({ serviceId, serviceName, networks, members, stack }: EndpointSet): void {
    const local = members.filter((one) => findsItself(one) && one.nodeId === this.#nodeId);
    const isStarting = members.some((one) => one.serving && one.resolvesToSelf);
    for (const { networkId, vip, names } of networks) {
      const addresses = servingAddresses(members, networkId);
      const tasks = { stack, addresses, isVip: false, isServing: addresses.length > 0, isStarting };
      const shared = vip === '' ? tasks : { ...tasks, addresses: [vip], isVip: true };
      const selves = new Map(
        local.flatMap((member) => addressesOn(member, networkId).map((one) => [member.id, one])),
      );
      const service = selves.size === 0 ? shared : { ...shared, selves };
      if (vip !== '') this.#pointers.add(serviceId, recordKey(networkId, vip), serviceName);
      for (const name of new Set(names.map((each) => each.toLowerCase()))) {
        this.#names.add(serviceId, recordKey(networkId, name), service);
        // An attached container has no service name, and no tasks.
        if (serviceName !== '')
          this.#names.add(serviceId, recordKey(networkId, `tasks.${name}`), tasks);
      }
    }
  }
}

function findsItself({ resolvesToSelf, ownsNames }: NetworkMember): boolean {
  return resolvesToSelf || ownsNames;
}

function isOfOneService(records: readonly NameRecord[]): boolean {
  return records.filter(({ isHostName }) => isHostName !== true).length === 1;
}

function recordKey(networkId: string, name: string): string {
  return `${networkId} ${name}`;
}

function withoutPrefix(cidr: string): string {
  return cidr.split('/', 1)[0] ?? '';
}

function servingAddresses(members: readonly NetworkMember[], networkId: string): string[] {
  return members
    .filter((member) => member.serving)
    .flatMap((member) => addressesOn(member, networkId));
}

function addressesOn({ addresses }: NetworkMember, networkId: string): string[] {
  return addresses
    .filter((each) => each.networkId === networkId)
    .map(({ address }) => withoutPrefix(address));
}

/** A service's name leads to its VIP alone, also where it is the host name of its tasks. */
function withoutHostNamesOfVip(records: readonly NameRecord[]): readonly NameRecord[] {
  if (!records.some(({ isVip }) => isVip)) return records;
  return records.filter(({ isHostName }) => isHostName !== true);
}

function merge(records: readonly NameRecord[]): DnsAnswer {
  const only = records.length === 1 ? records[0] : undefined;
  const addresses = only?.addresses ?? [...new Set(records.flatMap((record) => record.addresses))];
  return { kind: 'addresses', addresses, areVips: records.every((record) => record.isVip) };
}
