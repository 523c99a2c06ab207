import type { Entry } from './entries.ts';
import { at, listAt, parseOutput, textAt } from './json-output.ts';

/** A network device. */
export interface Link {
  readonly name: string;
  readonly alias: string;
  readonly mac: string;
  readonly mtuBytes: number;
  readonly isUp: boolean;
  /** IPv4, without prefix length. */
  readonly addresses: readonly string[];
  /** Of a VXLAN device. `local` is empty when it is not bound to an address. */
  readonly vxlan:
    | { readonly vni: number; readonly port: number; readonly local: string }
    | undefined;
  /** True for a bridge that passes its IPv4 packets through the `ip` tables. */
  readonly callsNetfilter: boolean;
  /** The bridge of which it is a port, or empty. */
  readonly master: string;
  readonly hasHairpin: boolean;
}

/** Reads the output of `ip -j -d address show`. */
export function readLinks(output: string): Link[] {
  return listAt(parseOutput(output)).map((link) => {
    const data = at(link, 'linkinfo', 'info_data');
    const vxlan = {
      vni: Number(textAt(data, 'id')),
      port: Number(textAt(data, 'port')),
      local: textAt(data, 'local'),
    };
    return {
      name: textAt(link, 'ifname'),
      alias: textAt(link, 'ifalias'),
      mac: textAt(link, 'address'),
      mtuBytes: Number(textAt(link, 'mtu')),
      isUp: listAt(link, 'flags').includes('UP'),
      addresses: listAt(link, 'addr_info')
        .filter((address) => textAt(address, 'family') === 'inet')
        .map((address) => textAt(address, 'local')),
      vxlan: textAt(link, 'linkinfo', 'info_kind') === 'vxlan' ? vxlan : undefined,
      callsNetfilter: Number(at(data, 'nf_call_iptables')) === 1,
      master: textAt(link, 'master'),
      hasHairpin: at(link, 'linkinfo', 'info_slave_data', 'hairpin') === true,
    };
  });
}

const fields = {
  route: ['dst', 'gateway'],
  neighbour: ['dst', 'lladdr'],
  fdb: ['mac', 'dst'],
} as const;

/** Reads the JSON output of `ip route show`, `ip neigh show` or `bridge fdb show`. */
export function readDeviceEntries(collection: keyof typeof fields, output: string): Entry[] {
  const [key, value] = fields[collection];
  return listAt(parseOutput(output)).map((item) => ({
    collection,
    key: textAt(item, key),
    value: textAt(item, value),
  }));
}
