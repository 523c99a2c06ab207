import type { Host } from '../../integration/testbed/host.ts';

/** iptables creates a built-in table with its first rule, and keeps it after the last. Other programs share it, so Shoal does not delete it. */
const emptyRawTable =
  /^table ip raw \{\n(?:\s+chain \w+ \{\s+type filter hook \w+ priority raw; policy accept;\s+\}\n)*\}\n/m;

/** The host's devices, addresses, routes, policy rules, permanent neighbours, firewall rules and listening sockets, without counters. */
export async function kernelState(host: Host): Promise<string> {
  const script = `
    ip -4 -brief address; ip -brief link | cut -d' ' -f1
    ip -4 route show table all; ip -4 rule; ip -4 neigh show nud permanent
    nft --stateless list ruleset
    ss -Hltun | awk '{ print $1, $5 }' | sort`;
  return (await host.engine.exec('sh', ['-ec', script])).stdout.replace(emptyRawTable, '');
}
