// A host that a release takes from one service stays reserved until the next one has it: it keeps its certificate, and requests get 503.
import { Table } from '../../proto/gen/objects.ts';
import type { HttpRoute } from '../../proto/gen/specs.ts';
import { commonHosts, routeOwner } from '../specs/routes.ts';
import type { StoreEvent } from '../store/events.ts';
import type { StoreView } from '../store/view.ts';
import { activeRelease, partsOf } from '../specs/stack.ts';
import { routesOf } from '../../common/pure/service-routes.ts';

/** The reserved hosts with their former route, by the names of its service and of itself. */
export function reservedRoutes(view: StoreView): ReadonlyMap<string, HttpRoute> {
  const reserved = new Map<string, HttpRoute>();
  for (const release of view.rows(Table.stacks).flatMap((stack) => activeRelease(stack) ?? [])) {
    const parts = partsOf(view, release);
    const wanted = parts.flatMap(({ spec }) => routesOf(spec.service));
    for (const spec of parts.flatMap(({ before }) => before ?? []))
      for (const route of routesOf(spec)) {
        const hosts = commonHosts([route], wanted).filter(
          (host) => routeOwner(view, host, route.path) === undefined,
        );
        const key = spec.name + (route.name && `/${route.name}`);
        if (hosts.length > 0) reserved.set(key, { ...route, hosts, guards: undefined });
      }
  }
  return reserved;
}

/** True if an event can change which routes are served or reserved. A service's claims change with its spec or its endpoint. */
export function affectsRoutes({ table, before, after }: StoreEvent): boolean {
  if (table === Table.stacks) return activeRelease(before)?.id !== activeRelease(after)?.id;
  if (table !== Table.services) return false;
  const hasRoute = (before?.current.spec.route ?? after?.current.spec.route) !== undefined;
  return hasRoute && (before?.current !== after?.current || before?.endpoint !== after?.endpoint);
}
