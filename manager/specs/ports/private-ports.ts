// A private port leads to a database or around a route's guards. A deploy closes it, and no rollback reopens it.
import {
  databaseOnPort,
  serverOfImage,
  serverPorts,
} from '../../../common/pure/volumes/databases.ts';
import { clusterOnly, everyAddress } from '../../../common/pure/net/port-addresses.ts';
import { restrictsAccess, routesOf } from '../../../common/pure/routes/service-routes.ts';
import { PortProtocol, type PortConfig, type ServiceSpec } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { counterpartOf, namedAddresses, withAddresses, withBoundPorts } from './port-addresses.ts';

/** Says where a private port leads. Undefined for any other port. */
export function whyPrivate(spec: ServiceSpec, port: PortConfig): string | undefined {
  const { image = '', command = [], args = [], env = [] } = spec.task?.container ?? {};
  const words = [...command, ...args];
  const database = serverOfImage(image, words);
  if (database && serverPorts(database, [...words, ...env]).includes(port.targetPort))
    return `leads to ${database}`;
  const usual = databaseOnPort(port.targetPort);
  if (usual) return `leads to the usual port of ${usual}`;
  const isGuarded = routesOf(spec).some(
    (route) => route.port === port.targetPort && restrictsAccess(route),
  );
  return isGuarded && port.protocol === PortProtocol.tcp
    ? "goes around the route's guards"
    : undefined;
}

/** Completes the spec that a rollback restores: a private port does not reach further than it does in `current`. */
export function keepingPortsClosed(
  view: StoreView,
  target: ServiceSpec,
  current: ServiceSpec | undefined,
): ServiceSpec {
  const spec = withAddresses(view, target, (port, named) => {
    const now = counterpartOf(port, target, current);
    if (!whyPrivate(target, port) && !(current && whyPrivate(current, port))) return named;
    const kept = now ? namedAddresses(current?.labels, now) : [clusterOnly];
    return reachOf(kept) < reachOf(named) ? kept : named;
  });
  return withBoundPorts(view, spec);
}

/** Ranks a port's addresses: loopback, the cluster's containers, one network, everyone. */
function reachOf(named: readonly string[]): number {
  if (named.length === 0 || named.includes(everyAddress)) return 3;
  if (named.some((one) => one !== clusterOnly && !/^127\.|^::1$/.test(one))) return 2;
  return named.includes(clusterOnly) ? 1 : 0;
}
