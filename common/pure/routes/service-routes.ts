import { limits } from '../limits.ts';

export const maxServiceRoutes = 16;

/** A service spec or an endpoint set. Without `route`, it has no routes at all. */
interface Routed<Route> {
  readonly route?: Route | undefined;
  readonly moreRoutes?: readonly Route[];
}

export function routesOf<Route>({ route, moreRoutes = [] }: Routed<Route> = {}): readonly Route[] {
  return route === undefined ? [] : [route, ...moreRoutes];
}

export function hostsOf(spec: Routed<{ readonly hosts: readonly string[] }>): readonly string[] {
  return [...new Set(routesOf(spec).flatMap(({ hosts }) => hosts))];
}

export function routeTimeoutMs({ timeoutMs }: { readonly timeoutMs: number }): number {
  return timeoutMs || limits.httpResponseMs;
}

/** Names a route in a message. */
export function routeTitle(name: string = ''): string {
  return name === '' ? 'the route' : `the route "${name}"`;
}

/** An endpoint's port for each route of its set. It is empty if the endpoint has a single port instead. */
export function listedPorts<Port>(
  endpoint: Readonly<Record<'routePorts' | 'ruledPorts', readonly Port[]>>,
): readonly Port[] {
  return endpoint.ruledPorts.length > 0 ? endpoint.ruledPorts : endpoint.routePorts;
}

interface Guarded {
  readonly guards?:
    | {
        readonly forwardAuth?: object | undefined;
        readonly authSecret: string;
        readonly allow: readonly string[];
      }
    | undefined;
}

/** The maintenance of an endpoint set, as it applies to one of its routes. A closed copy serves those that restrict access. */
export function maintenanceOfRoute<Maintenance extends { readonly isClosedCopy: boolean }>(
  maintenance: Maintenance | undefined,
  route: Guarded,
): Maintenance | undefined {
  return maintenance?.isClosedCopy && restrictsAccess(route) ? undefined : maintenance;
}

/** False for a route that admits every visitor, whatever its limits. */
export function restrictsAccess({ guards }: Guarded): boolean {
  return Boolean(
    guards && (guards.forwardAuth || guards.authSecret || limitsAddresses(guards.allow)),
  );
}

export function limitsAddresses(allow: readonly string[]): boolean {
  return allow.length > 0 && !allow.includes('0.0.0.0/0');
}
