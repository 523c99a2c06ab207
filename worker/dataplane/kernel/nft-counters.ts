// The chains that count the DNS packets and the new connections of containers before and after the host's other firewall rules.
import { dnsPort, routedBridgePrefix } from '../../../common/pure/net/data-plane.ts';

const bridge = `"${routedBridgePrefix}*"`;

/** The two chains of each kind of traffic. */
export const counters = {
  queries: { before: 'dns_asked', after: 'dns_received' },
  responses: { before: 'dns_answered', after: 'dns_returned' },
  connections: { before: 'overlay_allowed', after: 'overlay_forwarded' },
} as const;

const { queries, responses, connections } = counters;
const withinNetwork = 'ct state new ip saddr . ip daddr @same';

// The doctor drops its probes at priority 10000, so they count as received.
export const counterChains: readonly { name: string; hook: string; rules: string[] }[] = [
  [
    queries.before,
    'prerouting priority -400',
    `udp dport 53 iifname ${bridge} ip daddr @nets fib daddr type local`,
  ],
  [queries.after, 'input priority 9000', `udp dport ${dnsPort} iifname ${bridge}`],
  [responses.before, 'output priority -400', `udp sport ${dnsPort} oifname ${bridge}`],
  [responses.after, 'output priority 9000', `udp sport ${dnsPort} oifname ${bridge}`],
  // Shoal's own chain has refused what it must at priority -5.
  [connections.before, 'forward priority -4', withinNetwork],
  [connections.after, 'forward priority 9000', withinNetwork],
].map(([name = '', hook = '', match = '']) => ({
  name,
  hook: `type filter hook ${hook};`,
  rules: [`${match} counter`],
}));
