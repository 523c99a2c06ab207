// The nftables table in a container's network namespace that sends its queries for 127.0.0.11 past
// the engine's resolver. It rewrites headers, because NAT alone would need `route_localnet` and
// thereby open the container's loopback ports to its neighbours.

const table = 'ip shoal_dns';
const engineResolver = '127.0.0.11';
const loopback = '127.0.0.1';
const dns = 'meta l4proto { tcp, udp } th dport 53';
/** Tells a redirected flow from one that the container addressed to the gateway itself. */
const redirected = '0x1000';
const notRedirected = '0xffffefff';

/** A container's address on an overlay network, and that network's gateway. Both must be validated. */
export interface Redirect {
  readonly address: string;
  readonly gateway: string;
}

/** The `nft` script that replaces the table in one transaction, or removes it. */
export function redirectScript(redirect: Redirect | undefined): string {
  const removal = `table ${table}\ndelete table ${table}\n`;
  if (redirect === undefined) return removal;
  const { address, gateway } = redirect;
  return `${removal}table ${table} {
  chain queries {
    type route hook output priority -300;
    ip saddr ${loopback} ip daddr ${engineResolver} ${dns} ip saddr set ${address} ip daddr set ${gateway} meta mark set meta mark | ${redirected}
  }
  chain flows {
    type filter hook output priority -199;
    ip daddr ${gateway} ${dns} ct mark set meta mark & ${redirected} meta mark set meta mark & ${notRedirected}
  }
  chain responses {
    type filter hook input priority 200;
    ip saddr ${gateway} ct direction reply meta l4proto { tcp, udp } th sport 53 ct mark & ${redirected} != 0 ip saddr set ${engineResolver} ip daddr set ${loopback}
  }
}
`;
}

/**
 * The `ip` and `nft` scripts for a container with remapped users, in whose namespace recent kernels rewrite no headers.
 * The route gives the queries a source outside loopback, so this NAT needs no `route_localnet`. It ends with the address.
 * The route may outlast the table: the engine's resolver answers that source too.
 */
export function natScripts({ address, gateway }: Redirect): Record<'ip' | 'nft', string> {
  return {
    ip: `route replace local ${engineResolver} dev lo src ${address} table main\n`,
    nft: `${redirectScript(undefined)}table ${table} {
  chain queries {
    type nat hook output priority -105;
    ip saddr ${address} ip daddr ${engineResolver} ${dns} dnat to ${gateway}
  }
}
`,
  };
}
