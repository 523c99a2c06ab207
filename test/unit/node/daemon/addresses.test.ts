// Shows which addresses a node advertises and binds, and which subnets the cluster's networks may have on a machine.
import type { NetworkInterfaceInfo } from 'node:os';
import { expect, test } from 'vitest';

import {
  bindAddress,
  chooseAdvertiseAddress,
  chooseIngressSubnet,
  interfaceWithin,
  withDefaultAdvertise,
  type Interfaces,
} from '../../../../node/daemon/addresses.ts';
import { maxAddressPools } from '../../../../node/daemon/addresses.ts';

function at(address: string, prefix: number): readonly NetworkInterfaceInfo[] {
  return [
    {
      address,
      netmask: '',
      ...(address.includes(':') ? { family: 'IPv6', scopeid: 0 } : { family: 'IPv4' }),
      mac: '02:00:00:00:00:01',
      internal: false,
      cidr: `${address}/${String(prefix)}`,
    },
  ];
}

const interfaces: Interfaces = {
  eth0: at('10.0.0.7', 16),
  shoal0123456789: at('10.1.0.1', 24),
};

test.each([
  ['', 24, '10.0.0.0/8', '10.219.0.0/19'],
  ['', 24, '10.219.0.0/16', '10.220.0.0/19'],
  // The low end of a pool stays free for explicit subnets such as 10.0.1.0/24.
  ['', 24, '10.128.0.0/9', '10.64.0.0/19'],
  ['10.0.0.0/12', 24, '10.12.0.0/16', '10.13.0.0/19'],
  ['10.0.0.0/16', 26, '', '10.0.192.0/19'],
  // The subnet takes a quarter of a small pool, and is never smaller than the pool's other subnets.
  ['10.0.0.0/20', 24, '', '10.0.12.0/22'],
  ['10.0.0.0/22', 24, '', '10.0.0.0/24'],
  ['10.0.0.0/24', 24, '', '10.0.0.0/24'],
  ['10.0.0.0/24 10.1.0.0/17', 24, '', '10.1.96.0/19'],
  ['10.0.0.0/12', 16, '10.0.0.0/24', '10.1.0.0/16'],
  ['10.0.0.0/17', 24, '10.0.0.0/18 10.0.64.0/24 10.0.96.0/24', '10.0.112.0/20'],
])(
  'ingress in pools %j of /%d subnets, on a host with %j, is %s',
  (pools, size, routes, subnet) => {
    const words = (text: string): string[] => text.split(' ').filter(Boolean);
    const hostNetworks = words(routes).map((route) => ({ subnet: route }));
    expect(chooseIngressSubnet(words(pools), size, hostNetworks)).toBe(subnet);
  },
);

test('a swarm begins with pools only, and not with any number of them', () => {
  const choose = (pools: readonly string[]): string => chooseIngressSubnet(pools, 24, []);
  expect(() => choose(['10.0.0.0/8', 'x'])).toThrow('invalid CIDR format');
  const many = Array.from({ length: maxAddressPools + 1 }, () => '10.0.0.0/8');
  expect(() => choose(many)).toThrow('more than 256 default address pools');
  expect(choose(many.slice(1))).toBe('10.219.0.0/19');
});

test('a subnet that another machine is on is known there by its interface, but for the bridge of the swarm itself', () => {
  expect(interfaceWithin('10.0.3.0/24', interfaces)).toBe('eth0');
  expect(interfaceWithin('10.1.0.0/24', interfaces)).toBeUndefined();
  expect(interfaceWithin('10.2.0.0/24', interfaces)).toBeUndefined();
});

const anywhere = { host: '0.0.0.0', port: 2377 };
const ipv6Only = { eth0: [...at('fe80::1', 64), ...at('fd00::1', 64)] };
const withVpn = { eth0: [...at('fd00::1', 64), ...at('10.0.0.7', 16)], wg0: at('10.8.0.1', 24) };

test.each([
  ['', ipv6Only, 'fd00::1', 2377],
  ['eth0:2400', ipv6Only, 'fd00::1', 2400],
  ['eth0', withVpn, '10.0.0.7', 2377],
  ['fd00::1', withVpn, 'fd00::1', 2377],
  ['[fd00::1]:2400', withVpn, 'fd00::1', 2400],
  ['::ffff:10.0.0.7', withVpn, '10.0.0.7', 2377],
])('--advertise-addr %j is read (%#)', (text, host, address, port) => {
  expect(chooseAdvertiseAddress(text, anywhere, host)).toEqual({ host: address, port });
});

test.each(['::', '0::0', 'ff02::1', 'fe80::1%eth0', '224.0.0.1', 'constructor'])(
  '--advertise-addr %s is refused: no other node could use it',
  (text) => {
    expect(() => chooseAdvertiseAddress(text, anywhere, withVpn)).toThrow('must be a non-zero IP');
  },
);

test.each([
  ['0.0.0.0:2400', '[fd00::1]:2377', '::'],
  ['0.0.0.0:2400', '10.0.0.7:2377', '0.0.0.0'],
  ['10.0.0.7:2400', '[fd00::1]:2377', '10.0.0.7'],
])('a manager that listens on %s and advertises %s binds %s', (listen, advertise, host) => {
  const place = { listenAddress: listen, advertiseAddress: advertise };
  expect(bindAddress(place)).toEqual({ host, port: 2400 });
});

test('a host with a VPN needs an address, from the request or else from the default', () => {
  const choose = (advertiseAddress: string, fallback: string): string => {
    const request = withDefaultAdvertise({ advertiseAddress }, fallback, withVpn);
    return chooseAdvertiseAddress(request.advertiseAddress, anywhere, withVpn).host;
  };
  expect(() => choose('', '')).toThrow(/multiple addresses .* --default-advertise-addr$/);
  expect(choose('', 'wg0')).toBe('10.8.0.1');
  expect(choose('', '10.0.0.7')).toBe('10.0.0.7');
  expect(choose('eth0', 'gone0')).toBe('10.0.0.7');
  expect(() => choose('', 'gone0')).toThrow('--default-advertise-addr gone0, but that interface');
});
