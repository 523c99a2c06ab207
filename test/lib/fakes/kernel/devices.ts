// A model of a host's network devices, and of the routes, neighbours and forwarding entries of the VXLAN device.
import { parseCidr } from '../../../../common/pure/net/ipv4.ts';
import type { FakeNetwork } from '../engine/networks.ts';
import { Refusal } from './nftables.ts';

export interface FakeLink {
  readonly name: string;
  readonly addresses: string[];
  vxlan?: { readonly id: number; readonly port: number; readonly local?: string };
  readonly master?: string;
  readonly sysctls: Map<string, string>;
  mac: string;
  mtu: number;
  alias: string;
  isUp: boolean;
  callsNetfilter: boolean;
  hasHairpin: boolean;
  /** The route to a bridge's subnet. */
  subnetRoute?: string;
  /** True for a device of the engine that something else has deleted. */
  isDeleted?: boolean;
}

export function newLink(name: string, given: Partial<FakeLink> = {}): FakeLink {
  const flags = { isUp: true, callsNetfilter: false, hasHairpin: false };
  return {
    name,
    addresses: [],
    sysctls: new Map(),
    mac: '',
    mtu: 1500,
    alias: '',
    ...flags,
    ...given,
  };
}

type Tables = Readonly<
  Record<'routes' | 'replyRoutes' | 'neighbours' | 'fdb', Map<string, string>>
>;

export class FakeDevices {
  /** The routes, neighbours and forwarding entries of the VXLAN device that runs over WireGuard. */
  readonly encrypted: Tables = {
    routes: new Map(),
    replyRoutes: new Map(),
    neighbours: new Map(),
    fdb: new Map(),
  };
  hasWireGuardModule = false;
  /**
   * The network devices that the Docker Engine did not create, such as `lo` and the VXLAN device,
   * by name.
   */
  readonly own: Map<string, FakeLink> = new Map([['lo', newLink('lo', { mtu: 65_536 })]]);
  /**
   * The VXLAN device's routes: the gateway for each destination, or an empty string for a direct
   * route.
   */
  readonly routes: Map<string, string> = new Map();
  /** The gateway of the default route, by routing table. */
  readonly replyRoutes: Map<string, string> = new Map();
  /**
   * The policy routing rules of each routing table, oldest first, as `MARK/MASK PROTOCOL`. The rules
   * outlive the VXLAN device.
   */
  readonly rules: Map<string, string[]> = new Map();
  readonly neighbours: Map<string, string> = new Map();
  readonly fdb: Map<string, string> = new Map();
  readonly #networks: () => readonly FakeNetwork[];
  /** The devices of the engine's networks and endpoints. They lose their settings when the engine creates them again. */
  readonly #ofEngine = new WeakMap<object, FakeLink>();

  constructor(networks: () => readonly FakeNetwork[]) {
    this.#networks = networks;
  }

  all(): FakeLink[] {
    const ofEngine = this.#networks().flatMap((network) => {
      const master = network.options['com.docker.network.bridge.name'];
      if (master === undefined) return [];
      const ports = [...network.endpoints.values()].map((endpoint) =>
        this.#linkOf(endpoint, `veth${endpoint.address}`, { master }),
      );
      const given = { addresses: [network.gateway], subnetRoute: network.subnet };
      return [this.#linkOf(network, master, given), ...ports];
    });
    return [...this.own.values(), ...ofEngine.filter(({ isDeleted }) => !isDeleted)];
  }

  find(name: string): FakeLink {
    const link = this.all().find((one) => one.name === name);
    if (link === undefined) throw new Refusal(`Cannot find device "${name}"`);
    return link;
  }

  tablesOf({ name }: FakeLink): Tables {
    return name === 'shvxe' ? this.encrypted : this;
  }

  /** Lists the fake network devices in the format of `ip -j -d address show`. */
  list(master: string | undefined): string {
    if (master !== undefined) this.find(master);
    const links = this.all().filter((link) => master === undefined || link.master === master);
    return JSON.stringify(links.map(jsonOf));
  }

  /** Lists the bridges' routes in the format of /proc/net/route. */
  routeTable(): string {
    const hex = (value: number): string =>
      Buffer.from(Uint32Array.of(value).buffer).toString('hex').toUpperCase();
    const rows = this.all().flatMap(({ name, subnetRoute = '' }) => {
      const cidr = parseCidr(subnetRoute);
      if (cidr === undefined) return [];
      return [name, hex(cidr.address), 0, 1, 0, 0, 0, hex(-1 << (32 - cidr.prefix))].join('\t');
    });
    return ['Iface', ...rows].join('\n');
  }

  /** Runs one line of `ip -batch` or `bridge -batch` input against the fake devices. */
  run(line: string): void {
    if (line === 'route flush cache') return;
    const words = line.split(' ');
    const [object, verb, key = ''] = words;
    const after = (word: string): string | undefined =>
      words.includes(word) ? words[words.indexOf(word) + 1] : undefined;
    if (object === 'link' && verb === 'add') return this.#add(key, after);
    if (object === 'rule')
      return this.#changeRule(
        after('table') ?? '',
        after('fwmark') ?? after('dport'),
        after('protocol'),
      );
    const link = this.find(after('dev') ?? '');
    if (object === 'link' && verb === 'del') return this.#delete(link);
    if (object === 'link' && verb === 'set') return set(link, words, after);
    if (object === 'route' && verb === 'append') return void (link.subnetRoute = key);
    if (object === 'address') return void link.addresses.push(key.replace('/32', ''));
    const { routes, replyRoutes, neighbours, fdb } = this.tablesOf(link);
    const route = words.includes('table') ? replyRoutes : routes;
    const row = after('table') ?? key;
    const tables = { route, neigh: neighbours, fdb };
    const table = Object.entries(tables).find(([name]) => name === object)?.[1];
    if (table === undefined) throw new Error(`the model of ip does not know: ${line}`);
    if (object === 'route' && !link.isUp) throw new Refusal('Device for nexthop is not up');
    if (object === 'fdb' && words.includes('via')) this.find(after('via') ?? '');
    if (verb === 'replace')
      table.set(row, line.split(' dst ')[1] ?? after('via') ?? after('lladdr') ?? '');
    else if (!table.delete(row)) throw new Refusal('No such process');
  }

  #changeRule(table: string, mark: string | undefined, protocol = 'unspec'): void {
    const before = this.rules.get(table) ?? [];
    if (mark === undefined && before.length === 0) throw new Refusal('No such file or directory');
    if (before.includes(`${mark} ${protocol}`)) throw new Refusal('File exists');
    const after = mark === undefined ? before.slice(1) : [...before, `${mark} ${protocol}`];
    if (after.length === 0) this.rules.delete(table);
    else this.rules.set(table, after);
  }

  #add(name: string, after: (word: string) => string | undefined): void {
    if (Number(after('mtu')) < 68) throw new Refusal('Error: MTU must be between 68 and 65535.');
    if (this.own.has(name)) throw new Refusal('File exists');
    if (after('type') === 'wireguard') {
      if (!this.hasWireGuardModule) throw new Refusal('Error: Unknown device type.');
      return void this.own.set(name, newLink(name, { isUp: false }));
    }
    const local = after('local');
    const vxlan = {
      id: Number(after('id')),
      port: Number(after('dstport')),
      ...(local === undefined ? {} : { local }),
    };
    this.own.set(name, newLink(name, { vxlan, mac: after('address') ?? '', isUp: false }));
  }

  #delete(link: FakeLink): void {
    this.own.delete(link.name);
    if (link.name.startsWith('shwg-')) {
      // A forwarding entry keeps the index of the deleted device.
      for (const [mac, target] of this.fdb) this.fdb.set(mac, target.replace(link.name, 'if9'));
      const upper = link.isUp ? this.own.get('shvxe') : undefined;
      return upper && this.#delete(upper);
    }
    const { routes, replyRoutes, neighbours, fdb } = this.tablesOf(link);
    for (const table of [routes, replyRoutes, neighbours, fdb]) table.clear();
  }

  #linkOf(owner: object, name: string, given: Partial<FakeLink>): FakeLink {
    const link = this.#ofEngine.get(owner) ?? newLink(name, given);
    this.#ofEngine.set(owner, link);
    return link;
  }
}

function set(
  link: FakeLink,
  words: readonly string[],
  after: (word: string) => string | undefined,
): void {
  link.mtu = Number(after('mtu') ?? link.mtu);
  const local = after('local')?.replace(/^0\.0\.0\.0$/, '');
  if (link.vxlan !== undefined && local !== undefined) link.vxlan = { ...link.vxlan, local };
  link.alias = after('alias') ?? link.alias;
  link.isUp ||= words.includes('up');
  link.callsNetfilter ||= after('nf_call_iptables') === '1';
  link.hasHairpin ||= after('hairpin') === 'on';
}

function jsonOf(link: FakeLink): object {
  return {
    ifname: link.name,
    ifalias: link.alias,
    address: link.mac,
    mtu: link.mtu,
    flags: link.isUp ? ['UP'] : [],
    master: link.master,
    addr_info: link.addresses.map((local) => ({ family: 'inet', local })),
    linkinfo: {
      info_kind: link.vxlan === undefined ? undefined : 'vxlan',
      info_data: link.vxlan ?? { nf_call_iptables: link.callsNetfilter ? 1 : 0 },
      info_slave_data: { hairpin: link.hasHairpin },
    },
  };
}
