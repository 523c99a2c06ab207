import { newBalancing, type Balancing, type EndpointSet } from '../../proto/gen/dispatcher.ts';
import { newPortFailure, type PortFailure } from '../../proto/gen/node.ts';
import {
  type PortConfig,
  PortProtocol,
  portProtocolName,
  PublishMode,
} from '../../proto/gen/specs.ts';
import { compareText } from '../../common/pure/text/text.ts';

/** A backend (task address and port) that the proxy can forward a connection to. */
export interface Target {
  readonly taskId: string;
  readonly nodeId: string;
  /** An IP address without prefix length. */
  readonly address: string;
  readonly port: number;
}

/** One port of this node and where its traffic goes. It stays bound without targets: the proxy then resets connections and drops datagrams. */
export interface PublishedPort {
  readonly port: number;
  readonly protocol: 'tcp' | 'udp';
  /** The host addresses on which the port is open; empty for all. */
  readonly addresses: readonly string[];
  readonly serviceId: string;
  readonly serviceName: string;
  readonly options: Balancing;
  /** The port's backends, one for each task, sorted by task id. */
  readonly targets: readonly Target[];
}

/** The ports that the proxy should listen on, and those that it cannot serve. */
export interface ProxyPortPlan {
  /** The ports to listen on, sorted by port and protocol, without duplicates. */
  readonly ports: readonly PublishedPort[];
  /** Ports that are asked for and cannot be served, sorted by port and protocol. */
  readonly failures: readonly PortFailure[];
}

type NamedPort = Pick<PortFailure, 'port' | 'protocol'>;

const highestPort = 65_535;

/**
 * Decides which ports the proxy listens on, from the endpoint sets of all services.
 *
 * It skips host-mode ports and ports that are not allocated yet. If two services publish the same
 * port (the allocator prevents this, but a stale journal might not), the lower service id wins and
 * the other is reported as a failure.
 */
export function planProxyPorts(sets: readonly EndpointSet[]): ProxyPortPlan {
  const ports = new Map<string, PublishedPort>();
  const failures: PortFailure[] = [];
  for (const set of sets.toSorted((left, right) => compareText(left.serviceId, right.serviceId))) {
    for (const config of [...set.ports, ...set.addressedPorts]) {
      if (config.publishMode !== PublishMode.ingress || config.publishedPort === 0) continue;
      const published = publish(set, config);
      const problem = problemOf(config) ?? conflictOf(ports.get(proxyPortKey(published)));
      if (problem === undefined) ports.set(proxyPortKey(published), published);
      else failures.push(newFailure(config, problem));
    }
  }
  return {
    ports: [...ports.values()].toSorted(comparePorts),
    failures: failures.toSorted(comparePorts),
  };
}

/** Names a port, as in `53/udp`. */
export function proxyPortKey({ port, protocol }: NamedPort): string {
  return `${String(port)}/${protocol}`;
}

/** Orders by port, then by protocol. */
export function comparePorts(left: NamedPort, right: NamedPort): number {
  return left.port - right.port || compareText(left.protocol, right.protocol);
}

/** True when a set asks for any port that the proxy would have to serve. */
export function publishesPorts(sets: readonly EndpointSet[]): boolean {
  const plan = planProxyPorts(sets);
  return plan.ports.length > 0;
}

function problemOf(config: PortConfig): string | undefined {
  if (config.protocol !== PortProtocol.tcp && config.protocol !== PortProtocol.udp) {
    return `${portProtocolName(config.protocol)} is not supported in ingress mode: publish the port with mode=host`;
  }
  if (config.publishedPort > highestPort) return 'published port is out of range';
  if (config.targetPort < 1 || config.targetPort > highestPort)
    return 'target port is out of range';
  return undefined;
}

function conflictOf(holder: PublishedPort | undefined): string | undefined {
  return holder === undefined ? undefined : 'port is published by another service';
}

function publish(set: EndpointSet, config: PortConfig): PublishedPort {
  const targets = new Map<string, Target>();
  for (const { taskId, nodeId, address } of set.endpoints) {
    if (address === '' || targets.has(taskId)) continue;
    targets.set(taskId, { taskId, nodeId, address, port: config.targetPort });
  }
  return {
    port: config.publishedPort,
    protocol: config.protocol === PortProtocol.udp ? 'udp' : 'tcp',
    addresses: config.addresses,
    serviceId: set.serviceId,
    serviceName: set.serviceName,
    options: set.balancing ?? newBalancing(),
    targets: [...targets.values()].toSorted((left, right) =>
      compareText(left.taskId, right.taskId),
    ),
  };
}

function newFailure(config: PortConfig, error: string): PortFailure {
  return newPortFailure({
    port: config.publishedPort,
    protocol: portProtocolName(config.protocol),
    error,
  });
}
