import type { EndpointSet } from '../../../proto/gen/dispatcher.ts';
import {
  newProxyBackend,
  newProxyHttp,
  newProxyRoute,
  type ProxyHttp,
  type ProxyRoute,
} from '../../../proto/gen/node.ts';
import { RouteTls, type RouteSettings } from '../../../proto/gen/specs.ts';

/** Builds the proxy's route table from the endpoint sets. Returns undefined if no service has a route. */
export function proxyRoutes(
  sets: readonly EndpointSet[],
  settings: RouteSettings | undefined,
): ProxyHttp | undefined {
  const routes = sets.flatMap((set) => routeOf(set) ?? []);
  if (routes.length === 0 || settings === undefined) return undefined;
  const { httpPort, httpsPort, trustedProxies, accessLog } = settings;
  const { proxyProtocolFrom, clientConnections } = settings;
  return newProxyHttp({
    routes,
    httpPort,
    httpsPort,
    trustedProxies,
    accessLog,
    proxyProtocolFrom,
    clientConnections,
  });
}

function routeOf({
  serviceId,
  serviceName,
  route,
  endpoints,
  canaryShare,
  trialVersion,
  holdsRequests,
}: EndpointSet): ProxyRoute | undefined {
  if (route === undefined) return undefined;
  const { hosts, path, stripPath, h2c, sticky, guards } = route;
  return newProxyRoute({
    serviceId,
    serviceName,
    hosts,
    pathPrefix: path,
    stripPath,
    h2c,
    sticky,
    canaryShare,
    trialVersion,
    guards,
    holdsRequests,
    tls: route.tls !== RouteTls.off,
    backends: endpoints.map(
      ({ taskId, address, routePort, guardedRoutePort, canaryPort, specVersion, isOutdated }) =>
        newProxyBackend({
          taskId,
          address,
          port: guards === undefined ? routePort : guardedRoutePort,
          canaryPort,
          specVersion,
          isOutdated,
        }),
    ),
  });
}
