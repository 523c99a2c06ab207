/** Port of the DNS server on a node's tunnel address, UDP and TCP. Port 53 of every gateway is translated to it. No service may publish it. */
export const dnsPort = 4753;

/** UDP port of VXLAN, unless the cluster was created with `--data-path-port`. */
export const defaultDataPathPort = 4789;
