// The chains that keep encrypted networks inside WireGuard. They run before and after all NAT, so they see the addresses that are on the wire.
import {
  encryptedTunnelDevice,
  routedBridgePrefix,
  wireGuardPrefix,
} from '../../../common/pure/net/data-plane.ts';
import { standbyInputRules } from './standby-path.ts';

/** The VXLAN network identifier of the traffic inside WireGuard. */
export const encryptedVni = 4243;

const innerVxlan = `udp dport @vxlan_port @th,96,24 ${encryptedVni}`;
const wireGuard = `"${wireGuardPrefix}*"`;
const safeDevices = [`${routedBridgePrefix}*`, encryptedTunnelDevice, 'lo'];

/** The rules that drop a packet of an encrypted network on any other device. */
function confine(device: 'iifname' | 'oifname'): string[] {
  const elsewhere = safeDevices.map((name) => `${device} != "${name}"`).join(' ');
  return ['saddr', 'daddr'].map((field) => `ip ${field} @encrypted ${elsewhere} drop`);
}

/** @param vni that of the other networks, which WireGuard carries in an encrypted cluster */
export function encryptionChains(vni: number): { name: string; hook: string; rules: string[] }[] {
  return [
    {
      name: 'encrypted_prerouting',
      hook: 'type filter hook prerouting priority -300;',
      rules: confine('iifname'),
    },
    {
      name: 'encrypted_input',
      hook: 'type filter hook input priority -10;',
      rules: [
        `${innerVxlan} iifname != ${wireGuard} drop`,
        // firewalld trusts the WireGuard device, which must carry nothing else to the host.
        `${innerVxlan} accept`,
        `udp dport @vxlan_port @th,96,24 ${vni} accept`,
        ...standbyInputRules,
        `iifname ${wireGuard} meta l4proto != icmp ct state new drop`,
      ],
    },
    {
      name: 'encrypted_postrouting',
      hook: 'type filter hook postrouting priority 110;',
      rules: [
        ...confine('oifname'),
        `${innerVxlan} oifname != ${wireGuard} drop`,
        // An ICMP error about a decrypted VXLAN packet, as from a firewall that rejects it, quotes its payload.
        `icmp type { 3, 11, 12 } @th,136,8 17 @th,320,24 ${encryptedVni} oifname != "lo" drop`,
      ],
    },
  ];
}
