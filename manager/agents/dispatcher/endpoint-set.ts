import { newEndpoint, newEndpointSet } from '../../../proto/gen/dispatcher.ts';
import type { Endpoint, EndpointSet } from '../../../proto/gen/dispatcher.ts';
import {
  UnnamedTls,
  type PortConfig,
  type HttpRoute,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import type { NetworkId, ServiceId } from '../../../common/pure/ids.ts';
import { isIngress } from '../../allocator/ports.ts';
import { balancingOf } from '../../specs/ports/balancing-labels.ts';
import { canaryShareOf, openCanary, trialVersion } from '../../specs/services/open-canary.ts';
import { closureOf, dependsOnRules, servedRoutes, commonHosts } from '../../specs/routes/routes.ts';
import { isSameVersion } from '../../specs/tasks/same-container.ts';
import { isStopped } from '../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { isRestartPlanned, isStoppedToRestart } from './planned-restart.ts';
import { backendsAmong } from './presence.ts';
import { newTcpPort } from '../../../proto/gen/objects.ts';
import { listedPorts, routesOf } from '../../../common/pure/routes/service-routes.ts';
import { withUnnamedTls } from '../../specs/routes/unnamed-tls.ts';

/** Endpoints of one service that are sent to a node. */
const maxEndpointSetTasks = 8192;

/**
 * Returns the endpoints behind a service's published ports and HTTP route; undefined if it has no
 * route and publishes no port in ingress mode.
 *
 * An endpoint is a task that is running (and hence healthy), is desired to run, and has an address
 * on the ingress network. Only the first `maxEndpointSetTasks` are included.
 */
export function endpointSetOf(
  view: StoreView,
  serviceId: ServiceId,
  version: number,
): EndpointSet | undefined {
  const service = view.service(serviceId);
  const ports = service === undefined ? [] : ingressPorts(service);
  const [route, ...moreRoutes] = service ? proxiedRoutes(view, service) : [];
  if (service === undefined || (ports.length === 0 && route === undefined)) return undefined;
  const ingress = ingressId(view);
  const isClosed = ingress === undefined || isStoppedToRestart(view, service);
  const endpoints = isClosed ? [] : endpointsOf(view, service, ingress);
  const maySleep = service.current.spec.scaling?.min === 0 && !isStopped(service.current.spec);
  const isRouteEmpty = route !== undefined && endpoints.length === 0;
  const set = newEndpointSet({
    serviceId,
    serviceName: service.current.spec.name,
    version,
    ports: ports.filter(({ addresses }) => addresses.length === 0),
    addressedPorts: ports.filter(({ addresses }) => addresses.length > 0),
    route,
    moreRoutes,
    maintenance: route && closureOf(view, service.current.spec),
    endpoints,
    holdsRequests: maySleep || (isRouteEmpty && isRestartPlanned(view, service)),
    trialVersion: route === undefined ? 0 : trialVersion(service.lifecycle),
    balancing: balancingOf(service.current.spec.labels),
  });
  return withCanary(set, service);
}

function proxiedRoutes(view: StoreView, service: ServiceRow): readonly HttpRoute[] {
  const { spec } = service.current;
  return servedRoutes(view, service).map((one) =>
    withUnnamedTls(one, spec, UnnamedTls.tlsPreferred),
  );
}

/** Marks the new tasks of an update that waits for its canary, unless no old task is left to take the other requests. */
function withCanary(set: EndpointSet, { lifecycle }: ServiceRow): EndpointSet {
  const canary = openCanary(lifecycle);
  const isOld = ({ specVersion }: Endpoint): boolean => specVersion < (lifecycle?.specVersion ?? 0);
  if (canary === undefined || !set.endpoints.some(isOld)) return set;
  const endpoints = set.endpoints.map((one) =>
    isOld(one)
      ? one
      : {
          ...one,
          routePort: 0,
          guardedRoutePort: 0,
          canaryPort: one.routePort || one.guardedRoutePort,
          isCanary: listedPorts(one).length > 0,
        },
  );
  const old = set.endpoints.filter(isOld).length;
  return {
    ...set,
    endpoints,
    canaryShare: canaryShareOf(canary, { old, fresh: endpoints.length - old }),
  };
}

/** True if the service publishes a port in ingress mode, that is, on every node. */
export function hasPublishedEndpoint({ endpoint }: ServiceRow): boolean {
  return endpoint?.ports.some(isIngress) === true;
}

function ingressPorts({ endpoint }: ServiceRow): readonly PortConfig[] {
  return endpoint?.ports.filter(isIngress) ?? [];
}

function endpointsOf(view: StoreView, service: ServiceRow, ingress: NetworkId): Endpoint[] {
  const endpoints: Endpoint[] = [];
  const { spec } = service.current;
  const { route } = spec;
  const served = servedRoutes(view, service);
  const isRuled = dependsOnRules(routesOf(spec)) || closureOf(view, spec) !== undefined;
  const outdated = new Map<number, boolean>();
  for (const task of backendsAmong(view, view.tasksOfService(service.id))) {
    const address = addressOn(task, ingress);
    if (endpoints.length === maxEndpointSetTasks) break;
    if (address === undefined) continue;
    const specVersion = route === undefined ? 0 : task.revision.version;
    const { id: taskId, nodeId } = task;
    const portOf = (one: HttpRoute): number => taskPort(one, task.revision.spec, spec);
    const ports =
      isRuled || spec.moreRoutes.length > 0
        ? {
            [isRuled ? 'ruledPorts' : 'routePorts']: served.map((one) =>
              newTcpPort({ port: portOf(one) }),
            ),
          }
        : route &&
          (route.guards ? { guardedRoutePort: portOf(route) } : { routePort: portOf(route) });
    const isOutdated =
      outdated.get(specVersion) ??
      (route !== undefined && !isSameVersion(task.revision.spec, service.current.spec));
    outdated.set(specVersion, isOutdated);
    endpoints.push(newEndpoint({ taskId, nodeId, address, specVersion, isOutdated, ...ports }));
  }
  return endpoints;
}

/**
 * The port on which a task that was created with the spec `old` serves a route of `spec`, or 0. While an update changes the port, an old
 * task keeps its own, but never one that another route guards or has guarded.
 */
function taskPort(route: HttpRoute, old: ServiceSpec, spec: ServiceSpec): number {
  const own = routesOf(old);
  const isSameSite = (one: HttpRoute): boolean => commonHosts([one], [route]).length > 0;
  const isUsable = (one: HttpRoute): boolean =>
    one.port === route.port && (!one.guards || isSameSite(one) || isSameVersion(old, spec));
  if (own.length === 0 || own.some(isUsable)) return route.port;
  const others = routesOf(spec).filter(({ name }) => name !== route.name);
  const isOnly = own.length === 1 && others.length === 0;
  const port = own.find((one) => isOnly || isSameSite(one))?.port ?? 0;
  return others.some((one) => one.port === port && one.guards) ? 0 : port;
}

export function addressOn(task: TaskRow, network: NetworkId): string | undefined {
  const found = task.addresses.find((address) => address.networkId === network);
  return found?.address.split('/')[0];
}

/** Returns the id of the cluster's ingress network, if it has one. */
export function ingressId(view: StoreView): NetworkId | undefined {
  return view.networks().find((network) => network.spec.ingress)?.id;
}
