// firewalld owns its nftables table, so Shoal goes through `firewall-cmd`. It uses existing zones only: a new zone or policy would need a
// reload, which discards the operator's runtime rules.
import {
  routedBridgePrefix,
  tunnelDevice,
  wireGuardPrefix,
} from '../../../common/pure/net/data-plane.ts';
import { listsPort } from '../../../common/pure/net/input-rules.ts';
import type { Openings, OpenPort } from './openings.ts';

/** Shoal's nftables table limits what these devices may reach. */
const devices = [tunnelDevice, routedBridgePrefix, wireGuardPrefix].map((prefix) => `${prefix}+`);
const deviceZone = 'trusted';

/** Marks a rich rule as Shoal's, and puts it after the zone's other rules. */
const ownRule = 'rule priority="32753" ';

const servicePorts: Readonly<Record<string, string>> = { http: '80/tcp', https: '443/tcp' };

export interface Zone {
  readonly name: string;
  /** True when the zone decides on the packets of some clients, and does not accept them all. */
  readonly filtersClients: boolean;
  readonly interfaces: readonly string[];
  /** The ports that the operator's rules name, such as `8000-8010/tcp`. */
  readonly namedPorts: readonly string[];
  readonly ownRules: readonly string[];
}

/** Reads the output of `firewall-cmd --list-all-zones`. */
export function readZones(output: string, defaultZone: string): Zone[] {
  return output
    .trim()
    .split(/\n(?=\S)/)
    .map((block) => {
      const name = /^\S*/.exec(block)?.[0] ?? '';
      const field = (key: string): string[] =>
        new RegExp(`^ +${key}:(.*)`, 'm').exec(block)?.[1]?.match(/\S+/g) ?? [];
      const rules = block.match(/(?<=^\s+)rule .*\S/gm) ?? [];
      const others = rules.filter((rule) => !rule.startsWith(ownRule)).join('\n');
      const inRules = [...others.matchAll(/ port port="(.+?)" protocol="(\w+)"/g)];
      const services = [
        ...field('services'),
        ...(others.match(/(?<= service name=")[^"]+/g) ?? []),
      ];
      const [target] = field('target');
      const interfaces = field('interfaces');
      // A zone of sources that drops or rejects is a block list.
      const hasSources = field('sources').length > 0 && target === 'default';
      return {
        name,
        filtersClients:
          target !== 'ACCEPT' && (name === defaultZone || interfaces.length > 0 || hasSources),
        interfaces,
        namedPorts: [
          ...field('ports'),
          ...inRules.map(([, port, protocol]) => `${port}/${protocol}`),
          ...services.flatMap((service) => servicePorts[service] ?? []),
        ],
        ownRules: rules.filter((rule) => rule.startsWith(ownRule)),
      };
    });
}

/**
 * The arguments of the `firewall-cmd` calls that bring `zones` to `openings`. Without `openings` they remove what Shoal has added.
 * @param running the runtime zones. Only they show the interfaces that NetworkManager binds.
 */
export function firewalldCalls(
  zones: readonly Zone[],
  running: readonly Zone[],
  openings: Openings | undefined,
): string[][] {
  const filtering = new Set(running.filter((one) => one.filtersClients).map(({ name }) => name));
  const named = zones.flatMap(({ name, namedPorts }) => (filtering.has(name) ? namedPorts : []));
  const rules = [
    ...(openings?.ports ?? []).filter((one) => !isNamed(named, one)).map(richRule),
    ...(openings?.vrrpPeers ?? []).map(vrrpRule),
  ];
  const bound = new Set(zones.flatMap(({ interfaces }) => interfaces));
  const trusted = zones.find(({ name }) => name === deviceZone)?.interfaces ?? [];
  const deviceOptions =
    openings === undefined
      ? devices.filter((one) => trusted.includes(one)).map((one) => `--remove-interface=${one}`)
      : devices.filter((one) => !bound.has(one)).map((one) => `--add-interface=${one}`);
  return [
    [`--zone=${deviceZone}`, ...deviceOptions],
    ...zones.flatMap(({ name, ownRules }) => {
      const wanted = new Set(filtering.has(name) ? rules : []);
      const actual = new Set(ownRules);
      return [
        [...actual.difference(wanted)].map((rule) => `--remove-rich-rule=${rule}`),
        [...wanted.difference(actual)].map((rule) => `--add-rich-rule=${rule}`),
      ].map((options) => [`--zone=${name}`, ...options]);
    }),
  ].filter((args) => args.length > 1);
}

function isNamed(named: readonly string[], { port, protocol }: OpenPort): boolean {
  return named.some((one) => one.endsWith(`/${protocol}`) && listsPort(one.slice(0, -4), port));
}

function vrrpRule(peer: string): string {
  return `${ownRule}family="ipv4" source address="${peer}" protocol value="112" accept`;
}

function richRule({ port, protocol, address }: OpenPort): string {
  const family = address.includes(':') ? 'ipv6' : 'ipv4';
  const destination = address === '' ? '' : `family="${family}" destination address="${address}" `;
  return `${ownRule}${destination}port port="${port}" protocol="${protocol}" accept`;
}
