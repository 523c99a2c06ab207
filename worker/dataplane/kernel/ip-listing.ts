import { entry, type Entry } from './entries.ts';
import { at, listAt, parseOutput, textAt } from './json-output.ts';
import { isReplyTable } from './reply-path.ts';

/** The settings of a VXLAN device. `local` is empty when it is not bound to an address. */
export interface Vxlan {
  readonly vni: number;
  readonly port: number;
  readonly local: string;
}

/** A network device. */
export interface Link {
  readonly name: string;
  /** The type of a virtual device, such as `bridge`. Empty for a network card and the loopback. */
  readonly kind: string;
  /** Without the settings that `vxlanAlias` appends. */
  readonly alias: string;
  readonly mac: string;
  readonly mtuBytes: number;
  readonly isUp: boolean;
  /** The device's IPv4 addresses, without prefix length. */
  readonly addresses: readonly string[];
  /** The same addresses with their prefix length. */
  readonly subnets: readonly string[];
  readonly vxlan: Vxlan | undefined;
  /** True for a bridge that passes its IPv4 packets through the `ip` tables. */
  readonly callsNetfilter: boolean;
  /** The bridge that this device is a port of, or empty. */
  readonly master: string;
  readonly hasHairpin: boolean;
}

/** Reads the output of `ip -j -d address show`. */
export function readLinks(output: string): Link[] {
  return listAt(parseOutput(output)).map(linkOf);
}

/** The alias of a VXLAN device repeats its settings, for hosts whose `ip` cannot show them. */
export function vxlanAlias(owner: string, { vni, port, local }: Vxlan): string {
  return [owner, vni, port, local].join();
}

/** Reads the output of `ip -j link show type vxlan`, which has no details. */
export function readVxlanLinks(output: string): Link[] {
  return listAt(parseOutput(output)).map((link) => {
    const [, vni, port, local] = textAt(link, 'ifalias').split(',');
    const vxlan = local === undefined ? undefined : { vni: Number(vni), port: Number(port), local };
    return { ...linkOf(link), kind: 'vxlan', vxlan };
  });
}

function linkOf(link: unknown): Link {
  const data = at(link, 'linkinfo', 'info_data');
  const vxlan = {
    vni: Number(textAt(data, 'id')),
    port: Number(textAt(data, 'port')),
    local: textAt(data, 'local'),
  };
  const ipv4 = listAt(link, 'addr_info').filter((address) => textAt(address, 'family') === 'inet');
  return {
    name: textAt(link, 'ifname'),
    kind: textAt(link, 'linkinfo', 'info_kind'),
    alias: textAt(link, 'ifalias').split(',', 1).join(),
    mac: textAt(link, 'address'),
    mtuBytes: Number(textAt(link, 'mtu')),
    isUp: listAt(link, 'flags').includes('UP'),
    addresses: ipv4.map((address) => textAt(address, 'local')),
    subnets: ipv4.map((address) => `${textAt(address, 'local')}/${textAt(address, 'prefixlen')}`),
    vxlan: textAt(link, 'linkinfo', 'info_kind') === 'vxlan' ? vxlan : undefined,
    callsNetfilter: Number(at(data, 'nf_call_iptables')) === 1,
    master: textAt(link, 'master'),
    hasHairpin: at(link, 'linkinfo', 'info_slave_data', 'hairpin') === true,
  };
}

/** Reads the JSON output of `ip route show table all` for one device. */
export function readRoutes(output: string): Entry[] {
  return listAt(parseOutput(output)).flatMap((route) => {
    const table = textAt(route, 'table');
    const gateway = textAt(route, 'gateway');
    if (table === '') return [entry('route', textAt(route, 'dst'), gateway)];
    return isReplyTable(table) ? [entry('reply_route', table, gateway)] : [];
  });
}

/** Reads the node's own rules from the JSON output of `ip -d rule show`. */
export function readReplyRules(output: string): Entry[] {
  return listAt(parseOutput(output))
    .filter((rule) => isReplyTable(textAt(rule, 'table')))
    .map((rule) =>
      entry(
        'reply_rule',
        textAt(rule, 'table'),
        `${textAt(rule, 'fwmark')}/${textAt(rule, 'fwmask')} protocol ${textAt(rule, 'protocol')}`,
      ),
    );
}

const fields = {
  encrypted_route: ['dst', 'gateway'],
  neighbour: ['dst', 'lladdr'],
  fdb: ['mac', 'dst'],
} as const;

/** Reads the JSON output of `bridge fdb show`, with the device through which each entry sends. */
export function readForwarding(output: string): Entry[] {
  return listAt(parseOutput(output)).map((item) => {
    const address = textAt(item, 'dst');
    const device = textAt(item, 'viaIf');
    return entry('fdb', textAt(item, 'mac'), device === '' ? address : `${address} via ${device}`);
  });
}

/** Reads the JSON output of `ip neigh show` or `bridge fdb show`. */
export function readDeviceEntries(collection: keyof typeof fields, output: string): Entry[] {
  const [key, value] = fields[collection];
  return listAt(parseOutput(output)).map((item) => ({
    collection,
    key: textAt(item, key),
    value: textAt(item, value),
  }));
}
