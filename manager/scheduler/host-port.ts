import { PublishMode, type PortConfig, type ServiceSpec } from '../../proto/gen/specs.ts';

/** Returns the spec's host-mode ports that have a fixed published port. */
export function hostPortsOf(spec: ServiceSpec): readonly PortConfig[] {
  const ports = spec.endpoint?.ports;
  if (ports === undefined || ports.length === 0) return noPorts;
  return ports.filter((port) => port.publishMode === PublishMode.host && port.publishedPort !== 0);
}

const noPorts: readonly PortConfig[] = [];

/** Returns the key (protocol and number) that identifies a host port on a node. */
export function hostPortKey(port: PortConfig): string {
  return `${port.protocol}/${port.publishedPort}`;
}
