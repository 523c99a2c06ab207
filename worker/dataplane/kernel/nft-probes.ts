// The chains that make all probes between two nodes share one conntrack entry in each direction.
//
// VXLAN derives its source port from the inner connection, so each probe would leave an entry for 30 seconds. These chains exchange that port
// with the constant start of the inner source MAC address just before connection tracking, and undo the exchange just after it. An exchange
// keeps the checksum valid under every offload, and firewalls and NAT see the original packet. `notrack` would fail a rule that accepts only NEW.
import { peerPort } from '../../../common/pure/net/data-plane.ts';

/** The first two bytes of every `tunnelMac`. Conntrack lists them as the source port 595. */
const macPrefix = ['0x02', '0x53'];

// Offsets count bits from the outer UDP header.
const outerPort = 0;
const innerMac = 176;
const isInnerTcp = '@th,224,24 0x080045 @th,312,8 6';
const innerPorts = ['@th,400,16', '@th,416,16'];

export function probeChains(vni: number): { name: string; hook: string; rules: string[] }[] {
  const vxlan = `udp dport @vxlan_port @th,96,24 ${vni}`;
  const fold = exchange(outerPort, innerMac);
  const unfold = exchange(innerMac, outerPort);
  return ['prerouting', 'output'].flatMap((hook) => [
    {
      name: `probe_fold_${hook}`,
      hook: `type filter hook ${hook} priority -201;`,
      rules: innerPorts.map((port) => `${vxlan} ${port} ${peerPort} ${isInnerTcp} ${fold}`),
    },
    {
      name: `probe_unfold_${hook}`,
      hook: `type filter hook ${hook} priority -199;`,
      rules: [`${vxlan} ${unfold}`],
    },
  ]);
}

/** Exchanges two 16-bit fields if the second holds `macPrefix`. It writes single bytes, because `nft` would adjust the checksum for a port. */
function exchange(from: number, to: number): string {
  const bytes = macPrefix.map((value, index) => ({
    value,
    source: `@th,${from + 8 * index},8`,
    target: `@th,${to + 8 * index},8`,
  }));
  return [
    ...bytes.map(({ value, target }) => `${target} ${value}`),
    ...bytes.map(({ value, source, target }) => `${target} set ${source} ${source} set ${value}`),
  ].join(' ');
}
