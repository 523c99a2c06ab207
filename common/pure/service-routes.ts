import { limits } from './limits.ts';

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
