import type { EndpointSet } from '../../proto/gen/dispatcher.ts';

/** True when every node sends traffic to the service over the ingress network: it publishes a port or has an HTTP route. */
export function usesIngress({ ports, addressedPorts, route }: EndpointSet): boolean {
  return ports.length + addressedPorts.length > 0 || route !== undefined;
}
