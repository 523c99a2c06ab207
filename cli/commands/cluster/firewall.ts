/** The rules that admit the other nodes to the cluster's ports in an active ufw or firewalld. */
import { formatIpv4, parseCidr, parseIpv4, subnetContains } from '../../../common/pure/net/ipv4.ts';
import { shellWord } from '../ssh-port.ts';
import { defaultApiPort } from '../../../common/pure/net/node-address.ts';

interface Zone {
  readonly name: string;
  readonly text: string;
}

export type HostFirewall =
  | { readonly kind: 'ufw'; readonly rules: string }
  | {
      readonly kind: 'firewalld';
      readonly defaultZone: string;
      readonly runtime: readonly Zone[];
      readonly permanent: readonly Zone[];
    };

/** Two neighbouring ports, starting at `first`. */
export interface PortPair {
  readonly protocol: 'tcp' | 'udp';
  readonly first: number;
}

export interface Opening {
  /** The device that has the node's address. */
  readonly device: string;
  readonly peers: readonly number[];
  readonly ports: readonly PortPair[];
}

export const apiListeners: string = `ss -Hltnp 'sport = :${defaultApiPort}'`;
export const ownProcess = '"pid=$(systemctl show -p MainPID --value shoal),"';

/** A part of the script of `inspectHost`. */
export const firewallFactsScript: string = `
fact apiusers; ${apiListeners} | grep -v ${ownProcess}
grep '^ *SHOAL_API_ADDR=.' /etc/default/shoal
systemctl show -p ExecStart -p Environment shoal | grep -io 'api.addr'
if systemctl -q is-active firewalld; then
  fact zone; firewall-cmd --get-default-zone
  fact runtime; firewall-cmd --list-all-zones
  fact permanent; firewall-cmd --permanent --list-all-zones
elif ufw status | grep -q '^Status: active'; then
  fact ufw; ufw show added
fi`;

export function readFirewall(fact: (name: string) => string): HostFirewall | undefined {
  if (fact('ufw') !== '') return { kind: 'ufw', rules: fact('ufw') };
  if (fact('zone') === '') return undefined;
  const zones = (name: string): readonly Zone[] =>
    fact(name)
      .split(/\n(?=\S)/)
      .map((text) => ({ name: text.split(/\s/, 1).join(), text }));
  const runtime = zones('runtime');
  const permanent = zones('permanent');
  return { kind: 'firewalld', defaultZone: fact('zone'), runtime, permanent };
}

/** The commands that add the missing rules. None if the firewall has them all. */
export function openingCommands(firewall: HostFirewall, opening: Opening): readonly string[] {
  const wanted = opening.peers.flatMap((peer) => opening.ports.map((pair) => ({ peer, ...pair })));
  if (firewall.kind === 'ufw') {
    return wanted
      .map(
        ({ peer, first, protocol }) =>
          `ufw allow from ${formatIpv4(peer)} to any port ${first}:${first + 1} proto ${protocol}`,
      )
      .filter((rule) => !firewall.rules.includes(rule))
      .map((rule) => `${rule} comment Shoal`);
  }
  const byZone = Map.groupBy(wanted, ({ peer }) => zoneOf(firewall, peer, opening.device));
  // A reload would drop the runtime rules of other programs, so each rule is added to both configurations.
  return [...byZone].flatMap(([zone, entries]) =>
    (['permanent', 'runtime'] as const).flatMap((scope) => {
      const present = firewall[scope].find(({ name }) => name === zone)?.text ?? '';
      const options = entries
        .map(
          ({ peer, first, protocol }) =>
            `rule family="ipv4" source address="${formatIpv4(peer)}" port port="${first}-${first + 1}" protocol="${protocol}" accept`,
        )
        .filter((rule) => !present.includes(rule))
        .map((rule) => `--add-rich-rule=${shellWord(rule)}`);
      return firewallCmd(scope, zone, options);
    }),
  );
}

/** The commands that admit everyone to the remote API. None if the firewall has a rule for its port, which may be narrower. */
export function apiCommands(firewall: HostFirewall, device: string): readonly string[] {
  if (new RegExp(`\\b${defaultApiPort}\\b`).test(JSON.stringify(firewall))) return [];
  if (firewall.kind === 'ufw') return [`ufw allow ${defaultApiPort}/tcp comment Shoal`];
  return (['permanent', 'runtime'] as const).flatMap((scope) =>
    firewallCmd(scope, zoneOf(firewall, 0, device), [`--add-port=${defaultApiPort}/tcp`]),
  );
}

/** The commands that remove the rule of `apiCommands`. In ufw, a rule without Shoal's comment is the user's, and stays. */
export function apiClosingCommands(firewall: HostFirewall, device: string): readonly string[] {
  const port = `${defaultApiPort}/tcp`;
  if (firewall.kind === 'ufw')
    return firewall.rules.includes(`ufw allow ${port} comment 'Shoal'`)
      ? [`ufw delete allow ${port}`]
      : [];
  const zone = zoneOf(firewall, 0, device);
  const isOpen = (one: Zone): boolean => one.name === zone && listed(one, 'ports').includes(port);
  return (['permanent', 'runtime'] as const)
    .filter((scope) => firewall[scope].some(isOpen))
    .flatMap((scope) => firewallCmd(scope, zone, [`--remove-port=${port}`]));
}

/** The commands that remove the rules of `openingCommands` for some peers. In ufw, a rule without Shoal's comment is the user's, and stays. */
export function closingCommands(
  firewall: HostFirewall,
  ports: readonly PortPair[],
  isGone: (peer: number | undefined) => boolean,
): readonly string[] {
  if (firewall.kind === 'ufw') {
    return [
      ...firewall.rules.matchAll(
        /^ufw (allow from ([\d.]+) to any port \d+:\d+ proto \w+) comment 'Shoal'$/gm,
      ),
    ]
      .filter(([, , peer = '']) => isGone(parseIpv4(peer)))
      .map(([, rule = '']) => `ufw delete ${rule}`);
  }
  const richRule =
    /rule family="ipv4" source address="([\d.]+)" port port="([\d-]+)" protocol="(\w+)" accept$/gm;
  const ranges = new Set(ports.map(({ first, protocol }) => `${first}-${first + 1}/${protocol}`));
  return (['permanent', 'runtime'] as const).flatMap((scope) =>
    firewall[scope].flatMap(({ name, text }) => {
      const options = [...text.matchAll(richRule)]
        .filter(([, peer = '', ...range]) => ranges.has(range.join('/')) && isGone(parseIpv4(peer)))
        .map(([rule]) => `--remove-rich-rule=${shellWord(rule)}`);
      return firewallCmd(scope, name, options);
    }),
  );
}

function firewallCmd(
  scope: 'permanent' | 'runtime',
  zone: string,
  options: readonly string[],
): readonly string[] {
  const command = `firewall-cmd${scope === 'permanent' ? ' --permanent' : ''} --zone=${shellWord(zone)}`;
  return options.length === 0 ? [] : [[command, ...options].join(' ')];
}

function listed({ text }: Zone, key: string): readonly string[] {
  return new RegExp(`^ +${key}: (.*)`, 'm').exec(text)?.[1]?.split(' ') ?? [];
}

/** firewalld chooses a packet's zone by its source, then by its interface. */
function zoneOf(
  { runtime, defaultZone }: HostFirewall & { readonly kind: 'firewalld' },
  peer: number,
  device: string,
): string {
  const coversPeer = (source: string): boolean => {
    const subnet = parseCidr(source) ?? parseCidr(`${source}/32`);
    return subnet !== undefined && subnetContains(subnet, peer);
  };
  const zone =
    runtime.find((each) => listed(each, 'sources').some(coversPeer)) ??
    runtime.find((each) => listed(each, 'interfaces').includes(device));
  return zone?.name ?? defaultZone;
}
