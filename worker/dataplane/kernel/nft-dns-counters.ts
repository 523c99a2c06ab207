// The chains that count the DNS packets of containers before and after the host's other firewall rules.
import { dnsPort, routedBridgePrefix } from '../../../common/pure/data-plane.ts';

const bridge = `"${routedBridgePrefix}*"`;

/** The two chains of each direction. */
export const dnsCounters = {
  queries: { before: 'dns_asked', after: 'dns_received' },
  responses: { before: 'dns_answered', after: 'dns_returned' },
} as const;

const { queries, responses } = dnsCounters;

// The doctor drops its probes at priority 10000, so they count as received.
export const dnsCounterChains: readonly { name: string; hook: string; rules: string[] }[] = [
  [
    queries.before,
    'prerouting priority -400',
    `udp dport 53 iifname ${bridge} ip daddr @nets fib daddr type local`,
  ],
  [queries.after, 'input priority 9000', `udp dport ${dnsPort} iifname ${bridge}`],
  [responses.before, 'output priority -400', `udp sport ${dnsPort} oifname ${bridge}`],
  [responses.after, 'output priority 9000', `udp sport ${dnsPort} oifname ${bridge}`],
].map(([name = '', hook = '', match = '']) => ({
  name,
  hook: `type filter hook ${hook};`,
  rules: [`${match} counter`],
}));
