import { defaultDataPathPort, dnsPort, wireGuardPort } from '../../common/pure/net/data-plane.ts';
import type { Endpoint, EndpointSet, Topology } from '../../proto/gen/dispatcher.ts';
import { newPortFailure, type PortFailure, type ProxyHttp } from '../../proto/gen/node.ts';
import { portProtocolName, type PortConfig, type RouteSettings } from '../../proto/gen/specs.ts';
import { httpListenPorts } from './http/listen-ports.ts';
import { proxyRoutes } from './http/proxy-routes.ts';
import { publishedKey, translatedPorts } from './kernel/frontend-entries.ts';

/** A port that the node needs itself, even while nothing listens on it. */
export interface ReservedPort {
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
  readonly purpose: string;
}

/** The part of the published services that the proxy of one node gets. */
export interface ProxyShare {
  readonly sets: readonly EndpointSet[];
  readonly http: ProxyHttp | undefined;
  /** The ids of the tasks that were omitted because this node has no route to them. */
  readonly unreachable: readonly string[];
  /** The published ports that were omitted because Shoal itself uses them. */
  readonly refused: readonly PortFailure[];
}

/** @param managerPort where the node listens while it is a manager; a worker may be promoted at any time */
export function reservedPorts(
  managerPort: number | undefined,
  topology: Topology | undefined,
): ReservedPort[] {
  const control = managerPort === undefined ? [] : [managerPort, managerPort + 1];
  const dataPathPort = topology?.dataPathPort || defaultDataPathPort;
  return [
    ...control.map((port) => ({ protocol: 'tcp', port, purpose: 'cluster management' }) as const),
    { protocol: 'udp', port: dataPathPort, purpose: 'overlay traffic' },
    { protocol: 'udp', port: wireGuardPort(dataPathPort), purpose: 'encrypted overlay traffic' },
    { protocol: 'tcp', port: dnsPort, purpose: 'DNS' },
    { protocol: 'udp', port: dnsPort, purpose: 'DNS' },
  ];
}

export function proxyShare(
  all: readonly EndpointSet[],
  reserved: readonly ReservedPort[],
  isReachable: (endpoint: Endpoint) => boolean,
  routeSettings?: RouteSettings,
): ProxyShare {
  const unreachable: string[] = [];
  const refused: PortFailure[] = [];
  const isFree = ({ publishedPort, protocol }: PortConfig): boolean => {
    const own = reserved.find(
      (one) => one.port === publishedPort && one.protocol === portProtocolName(protocol),
    );
    if (own === undefined) return true;
    const error = reservedError(own);
    refused.push(newPortFailure({ port: own.port, protocol: own.protocol, error }));
    return false;
  };
  const isKept = (endpoint: Endpoint): boolean => {
    if (isReachable(endpoint)) return true;
    unreachable.push(endpoint.taskId);
    return false;
  };
  const sets = all.map((set) => {
    const ports = set.ports.filter(isFree);
    const endpoints = set.endpoints.filter(isKept);
    return { ...set, ports, addressedPorts: set.addressedPorts.filter(isFree), endpoints };
  });
  let http = proxyRoutes(sets, routeSettings);
  for (const { port, protocol } of httpListenPorts(http)) {
    const own = reserved.find((one) => one.port === port && one.protocol === 'tcp');
    if (own === undefined || http === undefined) continue;
    refused.push(newPortFailure({ port, protocol, error: reservedError(own) }));
    http = protocol === 'http' ? { ...http, httpPort: 0 } : { ...http, httpsPort: 0 };
  }
  const published = sets.filter(
    ({ ports, addressedPorts, route }) =>
      route === undefined || ports.length + addressedPorts.length > 0,
  );
  return { sets: published, http, unreachable, refused };
}

function reservedError({ purpose }: ReservedPort): string {
  return `Shoal uses this port for ${purpose}`;
}

/** The keys of the ports that a proxy holds after it has acknowledged `sets` with `failures`. */
export function boundPorts(
  sets: readonly EndpointSet[],
  failures: readonly PortFailure[],
): Set<string> {
  const failed = new Set(failures.map(({ port, protocol }) => `${port}/${protocol}`));
  const keys = sets
    .flatMap(translatedPorts)
    .filter((config) => !failed.has(`${config.publishedPort}/${portProtocolName(config.protocol)}`))
    .flatMap((config) => publishedKey(config) ?? []);
  return new Set(keys);
}
