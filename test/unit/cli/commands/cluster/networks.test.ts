import { expect, test } from 'vitest';

import { sharedAddresses } from '../../../../../cli/commands/cluster/addresses.ts';
import {
  apiClosingCommands,
  openingCommands,
  readFirewall,
} from '../../../../../cli/commands/cluster/firewall.ts';
import { formatIpv4, parseCidr, parseIpv4 } from '../../../../../common/pure/net/ipv4.ts';

test.each([
  [
    'a private subnet before public addresses',
    ['eth0=203.0.113.1/24 eth1=10.0.0.1/24', 'eth0=203.0.113.2/24 eth1=10.0.0.2/24'],
    '10.0.0.1 10.0.0.2',
  ],
  [
    "a private device before the provider's alias on the public one",
    [
      'eth0=203.0.113.1/24 eth0=10.10.0.5/16 eth1=10.116.0.1/20',
      'eth0=203.0.113.2/24 eth0=10.10.0.6/16 eth1=10.116.0.2/20',
    ],
    '10.116.0.1 10.116.0.2',
  ],
  [
    'no address that each machine has behind its own NAT',
    ['eth0=10.0.2.15/24 eth1=192.168.56.1/24', 'eth0=10.0.2.15/24 eth1=192.168.56.2/24'],
    '192.168.56.1 192.168.56.2',
  ],
  [
    'routed private addresses',
    ['eth0=203.0.113.1/32 eth1=10.0.0.1/32', 'eth0=10.0.1.2/32'],
    '10.0.0.1 10.0.1.2',
  ],
  [
    'public addresses if the private ones are unrelated',
    ['eth1=192.168.0.1/24 eth0=203.0.113.1/24', 'eth1=10.0.0.2/24 eth0=198.51.100.2/24'],
    '203.0.113.1 198.51.100.2',
  ],
  ['no mix of public and private', ['eth0=10.0.0.1/24', 'eth0=203.0.113.2/24'], undefined],
])('nodes use %s', (_, hosts, expected) => {
  const addresses = hosts.map((host) =>
    host.split(' ').map((entry) => {
      const [device, cidr] = entry.split('=');
      return { device, ...parseCidr(cidr) };
    }),
  );
  const chosen = sharedAddresses(addresses)?.map(({ address }) => formatIpv4(address));
  expect(chosen?.join(' ')).toBe(expected);
});

function commands(facts: Record<string, string>, peers: string[], device = 'eth0') {
  const firewall = readFirewall((name) => facts[name] ?? '');
  const ports = [{ protocol: 'tcp', first: 2377 }] as const;
  return openingCommands(firewall, { device, ports, peers: peers.map(parseIpv4) });
}

test('ufw gets the rules that it lacks', () => {
  const ufw = "ufw allow from 10.0.0.12 to any port 2377:2378 proto tcp comment 'Shoal'";
  expect(commands({ ufw }, ['10.0.0.1', '10.0.0.12'])).toEqual([
    'ufw allow from 10.0.0.1 to any port 2377:2378 proto tcp comment Shoal',
  ]);
});

const rule = (peer: string): string =>
  `rule family="ipv4" source address="${peer}" port port="2377-2378" protocol="tcp" accept`;
const zone = (title: string, interfaces: string, sources: string, rules = ''): string =>
  `${title}\n  interfaces: ${interfaces}\n  sources: ${sources}\n  rich rules: \n${rules}\n`;
const zones = (rules?: string): string =>
  zone('internal (active)', 'eth1 eth2', '') +
  zone('public (default, active)', '', '', rules) +
  zone('work (active)', '', 'ipset:office 10.0.7.0/24');

test.each([
  ['10.0.0.2', 'eth0', 'public'],
  ['10.0.0.2', 'eth2', 'internal'],
  ['10.0.7.2', 'eth2', 'work'],
])('firewalld admits %s on %s in the zone %s, now and permanently', (peer, device, name) => {
  const option = `--zone='${name}' --add-rich-rule='${rule(peer)}'`;
  expect(
    commands({ zone: 'public', runtime: zones(), permanent: zones() }, [peer], device),
  ).toEqual([`firewall-cmd --permanent ${option}`, `firewall-cmd ${option}`]);
});

test('a rule that firewalld has only until its next reload becomes permanent', () => {
  const facts = { zone: 'public', runtime: zones(`\t${rule('10.0.0.2')}\n`), permanent: zones() };
  expect(commands(facts, ['10.0.0.2'])).toEqual([expect.stringContaining('--permanent')]);
});

test("firewalld closes the remote API's port where it is open", () => {
  const [runtime, permanent] = ['80/tcp 2376/tcp', '12376/tcp 2000-2376/tcp'].map((ports) =>
    zones(`  ports: ${ports}`),
  );
  const firewall = readFirewall((name) => ({ zone: 'public', runtime, permanent })[name] ?? '');
  expect(apiClosingCommands(firewall, 'eth0')).toEqual([
    "firewall-cmd --zone='public' --remove-port=2376/tcp",
  ]);
  expect(apiClosingCommands(firewall, 'eth1')).toEqual([]);
});
