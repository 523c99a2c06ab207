/** Shows what a node reports of its host's networks, from the kernel's route table, the interfaces and resolv.conf. */
import { expect, test } from 'vitest';

import { hostNetworksOf } from '../../../../node/daemon/host-networks.ts';

const routes = [
  'Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT',
  'eth0\t00000000\t0100000A\t0003\t0\t0\t0\t00000000\t0\t0\t0',
  'eth0\t0000000A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0',
  'tun0\t0000A8C0\t00000000\t0001\t0\t0\t0\t00F0FFFF\t0\t0\t0',
  'eth0\t0200000A\t00000000\t0005\t0\t0\t0\tFFFFFFFF\t0\t0\t0',
  'shb-abc\t00FEFF0A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0',
  'shvx\t05FEFF0A\t00000000\t0005\t0\t0\t0\tFFFFFFFF\t0\t0\t0',
  '',
].join('\n');

const interfaces = {
  lo: [{ address: '127.0.0.1' }],
  eth0: [{ address: '10.0.0.11' }, { address: 'fe80::1' }],
  shoal0123456789: [{ address: '10.0.1.1' }],
};

test("lists routes, addresses and resolvers once each, without the default route, loopback and Shoal's devices", () => {
  const resolvers =
    '\uFEFFnameserver 10.9.0.2\r\n# nameserver 10.8.0.2\r\n  nameserver 10.0.0.2\r\nnameserver 127.0.0.53\r\nnameserver 2001:db8::1\r\n';
  const found = hostNetworksOf({ interfaces, routes, resolvers });
  expect(found.map(({ subnet, description }) => [subnet, description])).toEqual([
    ['10.0.0.0/24', 'route 10.0.0.0/24 dev eth0'],
    ['192.168.0.0/20', 'route 192.168.0.0/20 dev tun0'],
    ['10.0.0.2/32', 'route 10.0.0.2/32 dev eth0'],
    ['10.0.0.11/32', 'address 10.0.0.11 of eth0'],
    ['10.9.0.2/32', 'resolver 10.9.0.2'],
  ]);
});
