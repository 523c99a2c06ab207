import { expect, test } from 'vitest';
import { readLinks } from '../../../../../worker/dataplane/kernel/ip-listing.ts';
import { overlayMtu } from '../../../../../worker/dataplane/kernel/node-plan.ts';
import { topologyOf } from '../../../../lib/worker/network-fixture.ts';

const link = (ifname, mtu, kind, more = {}) => ({
  ifname,
  mtu,
  flags: ['UP'],
  addr_info: [{ family: 'inet', local: '192.168.1.2' }],
  linkinfo: { info_kind: kind },
  ...more,
});
const port = (name, kind, master) => link(name, 1500, kind, { master, addr_info: [] });
const vpn = link('tailscale0', 1280, 'tun');

test.each([
  ['a small MTU', [link('eth0', 1450)], 1400],
  ['jumbo frames', [link('eth0', 9001)], 1450],
  ['a VPN', [link('eth0', 1460), vpn], 1410],
  ['a bridged card', [link('br0', 1500, 'bridge'), port('eth0', undefined, 'br0'), vpn], 1450],
  ['no card', [], 1450],
])('the overlay of a host behind NAT with %s fits its wire', (_, own, mtuBytes) => {
  const others = [
    link('lo', 65_536),
    link('docker0', 1500, 'bridge'),
    port('veth1', 'veth', 'docker0'),
  ];
  const links = readLinks(JSON.stringify([...others, ...own]));
  expect(overlayMtu('node1', topologyOf([], 2), links)).toBe(mtuBytes);
});
