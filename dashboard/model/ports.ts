import { bracketed } from '../../common/pure/net/port-addresses.ts';
import type { ClusterSummary } from '../../proto/http/cluster-summary.ts';
import type { Port } from '../../proto/http/docker-specs.ts';

export interface Address {
  readonly text: string;
  /** Absent if a browser cannot open the address. */
  readonly url?: string | undefined;
}

const loopback = /^(?:localhost|127\.[\d.]+|\[::1\])$/;
const wildcards: ReadonlySet<string> = new Set(['0.0.0.0', '::']);

/** Where a published port listens. @param ownHost the host name by which the browser reaches the manager */
export function portAddresses(
  port: Port,
  serviceId: string,
  { Nodes, Services }: ClusterSummary,
  ownHost: string,
): readonly Address[] {
  const { PublishedPort, TargetPort, Protocol, PublishMode, Addresses = [] } = port;
  if (!PublishedPort) return [{ text: 'A port that each task chooses' }];
  let hosts = [ownHost];
  if (Addresses.length > 0 && !Addresses.some((one) => wildcards.has(one)))
    hosts = Addresses.map(bracketed);
  else if (PublishMode === 'host' && Nodes.length > 1)
    hosts = Nodes.filter(({ Tasks }) =>
      Tasks.some(([index]) => Services[index]?.ID === serviceId),
    ).map((node) => bracketed(node.Address));
  if (hosts.length === 0) return [{ text: `Port ${PublishedPort}` }];
  const scheme = TargetPort === 443 || TargetPort === 8443 ? 'https' : 'http';
  return hosts.map((host) => {
    const text = `${host}:${PublishedPort}`;
    const isReachable = !host.includes('/') && (!loopback.test(host) || loopback.test(ownHost));
    return { text, url: Protocol === 'tcp' && isReachable ? `${scheme}://${text}/` : undefined };
  });
}
