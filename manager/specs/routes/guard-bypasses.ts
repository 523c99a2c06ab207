import { restrictsAccess, routesOf } from '../../../common/pure/routes/service-routes.ts';
import type { HttpRoute, ServiceSpec } from '../../../proto/gen/specs.ts';
import { addressText, isOpenOnPurpose, pageHosts, routeLookup } from './access-guards.ts';

/** A route without guards that leads to the pages which another route of its service guards. */
interface Bypass {
  readonly route: HttpRoute;
  readonly text: string;
}

/** @param all the routes of all services, among them those of `spec` */
export function bypassesOf(
  spec: ServiceSpec | undefined,
  all: readonly HttpRoute[],
): readonly Bypass[] {
  const routes = routesOf(spec).filter(({ stripPath }) => !stripPath);
  const guarded = routes.filter(restrictsAccess);
  if (spec === undefined || guarded.length === 0) return [];
  const open = routes.filter((route) => !restrictsAccess(route) && !isOpenOnPurpose(spec, route));
  const routeAt = routeLookup(all);
  return guarded.flatMap(({ hosts, port, path }) =>
    open
      .filter((route) => route.port === port)
      .flatMap((route) =>
        pageHosts(route)
          .filter((host) => routeAt(host, path) === route)
          .map((host) => ({
            route,
            text: `${addressText(host, path)} leads to the pages of ${addressText(hosts[0], path)} without their guard`,
          })),
      ),
  );
}
