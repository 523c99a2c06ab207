import type { EndpointSet } from '../../../proto/gen/dispatcher.ts';
import {
  newProxyBackend,
  newProxyHttp,
  newProxyRoute,
  type ProxyHttp,
  type ProxyRoute,
} from '../../../proto/gen/node.ts';
import { RouteTls, type RouteSettings, type HttpRoute } from '../../../proto/gen/specs.ts';
import {
  listedPorts,
  maintenanceOfRoute,
  routesOf,
} from '../../../common/pure/routes/service-routes.ts';

/** The error pages of all routes together. */
const maxPageChars = 4_000_000;

/** Builds the proxy's route table from the endpoint sets. Returns undefined if no service has a route. */
export function proxyRoutes(
  sets: readonly EndpointSet[],
  settings: RouteSettings | undefined,
): ProxyHttp | undefined {
  const routes = sets.flatMap((set) => routesOf(set).map((one, at) => routeOf(set, one, at)));
  if (routes.length === 0 || settings === undefined) return undefined;
  const { httpPort, httpsPort, trustedProxies, accessLog } = settings;
  const { proxyProtocolFrom, clientConnections } = settings;
  return newProxyHttp({
    routes: withinPageBudget(routes),
    httpPort,
    httpsPort,
    trustedProxies,
    accessLog,
    proxyProtocolFrom,
    clientConnections,
  });
}

/** All routes must fit one message to the proxy, so those beyond the budget get the built-in page. */
function withinPageBudget(routes: readonly ProxyRoute[]): readonly ProxyRoute[] {
  let leftChars = maxPageChars;
  return routes.map((route) => {
    const { rules } = route;
    if (!rules?.errorPage) return route;
    leftChars -= rules.errorPage.length;
    return leftChars >= 0 ? route : { ...route, rules: { ...rules, errorPage: '' } };
  });
}

function routeOf(set: EndpointSet, route: HttpRoute, index: number): ProxyRoute {
  const { serviceId, serviceName, endpoints, canaryShare, trialVersion, holdsRequests } = set;
  const { name, hosts, path, stripPath, h2c, sticky, guards, rules, timeoutMs } = route;
  return newProxyRoute({
    name,
    timeoutMs,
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
    rules,
    port: route.port,
    holdsRequests,
    maintenance: maintenanceOfRoute(set.maintenance, route),
    tls: route.tls !== RouteTls.off,
    backends: endpoints.map((endpoint) => {
      const { taskId, address, routePort, guardedRoutePort, specVersion, isOutdated } = endpoint;
      const own = listedPorts(endpoint)[index]?.port ?? (guards ? guardedRoutePort : routePort);
      const [port, canaryPort] = endpoint.isCanary ? [0, own] : [own, endpoint.canaryPort];
      return newProxyBackend({ taskId, address, port, canaryPort, specVersion, isOutdated });
    }),
  });
}
