/** Port of the DNS server on a node's tunnel address, UDP and TCP. Port 53 of every gateway is translated to it. No service may publish it. */
export const dnsPort = 4753;

/** UDP port of VXLAN, unless the cluster was created with `--data-path-port`. */
export const defaultDataPathPort = 4789;

/** The node's VXLAN device. */
export const tunnelDevice = 'shvx';

/** Prefix of the bridges that carry routed traffic. */
export const routedBridgePrefix = 'shb-';

/** Prefix of an ingress bridge that only its own node reaches. */
export const localBridgePrefix = 'shoal';

/** True for the name of a network device that Shoal creates. */
export function isShoalDevice(name: string): boolean {
  return [tunnelDevice, routedBridgePrefix, localBridgePrefix].some((prefix) =>
    name.startsWith(prefix),
  );
}
