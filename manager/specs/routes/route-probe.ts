// The request with which a release tries a route.
import { defaultHost } from '../../../common/pure/routes/default-host.ts';
import { labelValueError, ProbeLabel } from '../../../common/pure/labels/labels.ts';
import { newRouteProbe, type RouteProbe } from '../../../proto/gen/routes.ts';
import {
  RouteTls,
  type ForwardAuth,
  type ServiceSpec,
  type HttpRoute,
} from '../../../proto/gen/specs.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';

const probePath = /^\/[!"$-~]{0,255}$/;
/** A slower route is not judged by probes. */
const timeoutMs = 5000;

/** @throws ShoalError `invalidSpec {field}` */
export function checkProbeLabel(value: string): void {
  if (!isOff(value) && !probePath.test(value.trim()))
    throw labelValueError(ProbeLabel.path, value.slice(0, 100));
}

/** Undefined for a route whose probes are turned off. */
export function probeOf(route: HttpRoute, { labels }: ServiceSpec): RouteProbe | undefined {
  const value = labels.get(routeLabel(ProbeLabel.path, route.name))?.trim() ?? '';
  if (isOff(value)) return undefined;
  // An older release has stored the label unchecked.
  const own = route.stripPath ? '/' : route.path;
  const path = probePath.test(value) ? value : own;
  const { port, h2c, tls } = route;
  const host = hostOf(route);
  const isSecure = tls !== RouteTls.off;
  return newRouteProbe({ route: route.name, host, path, port, h2c, isSecure, timeoutMs });
}

/** The request with which a release tries the login service of `route`. @param spec that service's spec */
export function loginProbe(
  route: HttpRoute,
  { port, path }: ForwardAuth,
  spec: ServiceSpec,
): RouteProbe {
  const h2c = routesOf(spec).find((one) => one.port === port)?.h2c ?? false;
  const isSecure = route.tls !== RouteTls.off;
  const forwardedUri = route.path;
  return newRouteProbe({ host: hostOf(route), path, port, h2c, isSecure, timeoutMs, forwardedUri });
}

function hostOf({ hosts }: HttpRoute): string {
  const name = hosts.find((one) => !one.startsWith('*')) ?? hosts[0] ?? defaultHost;
  return name === defaultHost ? 'localhost' : name.replace('*', 'www');
}

/** True for the status of a probe that got a response, and no server error. */
export function isGoodStatus(status = 0): boolean {
  return status > 0 && status < 500;
}

function isOff(value: string): boolean {
  return value.trim().toLowerCase() === 'off';
}
