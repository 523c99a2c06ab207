/** Port of the DNS server on a node's tunnel address, UDP and TCP. Port 53 of every gateway is translated to it. No service may publish it. */
export const dnsPort = 4753;

/**
 * The port for liveness checks between nodes, with the same number as the DNS port. The kernel
 * answers TCP probes with a reset, and the daemon receives UDP reports.
 */
export const peerPort = 4753;

/**
 * The address that the daemon binds for peer reports, because the DNS server holds the port on the
 * tunnel address. The nftables table redirects reports to it.
 */
export const peerReportAddress = '255.255.255.255';

/** UDP port on the tunnel addresses, on which nodes test their tunnels while encryption is being switched on or off. */
export const tunnelTestPort = 4754;

/** UDP port of VXLAN, unless the cluster was created with `--data-path-port`. */
export const defaultDataPathPort = 4789;

/** The node's VXLAN device. */
export const tunnelDevice = 'shvx';

/** The VXLAN device of encrypted networks. It sends only through the WireGuard device. */
export const encryptedTunnelDevice = 'shvxe';

/** Prefix of the node's WireGuard device. */
export const wireGuardPrefix = 'shwg-';

/** UDP port of WireGuard. */
export function wireGuardPort(dataPathPort: number): number {
  return dataPathPort + 1;
}

/** True for 32 bytes in canonical base64, the form in which `wg` prints keys. */
export function isWireGuardKey(text: string): boolean {
  return /^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/.test(text);
}

/** Prefix of the bridges that carry routed traffic. */
export const routedBridgePrefix = 'shb-';

/** Prefix of an ingress bridge that only its own node reaches. */
export const localBridgePrefix = 'shoal';

/** Prefixes of the bridges on which tasks run. */
export const taskBridgePrefixes: readonly string[] = [
  routedBridgePrefix,
  localBridgePrefix,
  'docker0',
];

/** True for the name of a network device that Shoal creates. */
export function isShoalDevice(name: string): boolean {
  return [tunnelDevice, wireGuardPrefix, routedBridgePrefix, localBridgePrefix].some((prefix) =>
    name.startsWith(prefix),
  );
}

/**
 * The TCP ports on which DRBD replicates between tunnel addresses, one for each volume with a standby.
 * They are privileged, so no user can take one, and no common server uses them.
 */
export const standbyPorts = { first: 256, last: 383 } as const;
