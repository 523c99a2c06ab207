// Asks before a release lets more visitors in, and warns when it removes another protection.
import { routesOf } from '../../../common/pure/service-routes.ts';
import type { HttpRoute, ServiceSpec } from '../../../proto/gen/specs.ts';
import {
  accessGuards,
  addressText,
  guardOf,
  isOpenOnPurpose,
  pageHosts,
  routeLookup,
} from '../../specs/access-guards.ts';
import {
  continuedRoutes,
  lostGuardsText,
  opens,
  successionsByAddress,
} from '../../specs/lost-guards.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './plan-service.ts';

export function checkGuards(
  draft: PlanDraft,
  services: readonly ServicePlan[],
  kind: 'deploy' | 'rollback',
): void {
  const staying = services.filter(({ action }) => action !== 'remove');
  const old = ({ before }: ServicePlan): readonly HttpRoute[] => routesOf(before?.current.spec);
  const [before, after] = [services.flatMap(old), staying.flatMap(({ spec }) => routesOf(spec))];
  const pairs = [
    ...staying.flatMap((one) => continuedRoutes(old(one), routesOf(one.spec))),
    ...successionsByAddress(before, after),
  ];
  for (const { name: Service, spec, before: row } of staying) {
    const own = pairs.filter(([, is]) => routesOf(spec).includes(is));
    const textsOf = (some: typeof own): string[] => [
      ...new Set(some.flatMap(([was, is]) => lostGuardsText(was, is) ?? [])),
    ];
    const known = row ? bypasses(row.current.spec, before) : [];
    const all = bypasses(spec, after);
    const added = kind === 'deploy' ? all.filter((text) => !known.includes(text)) : [];
    const opened = [...textsOf(own.filter(opens)).map((text) => `This release ${text}`), ...added];
    if (opened.length > 0) draft.ask(`open/${Service}`, `${opened.join('. ')}.`);
    const notes = [
      ...textsOf(own.filter((pair) => !opens(pair))).map((text) => `this ${text}`),
      ...all.filter((text) => !added.includes(text)),
    ];
    draft.warnings.push(...notes.map((Message) => ({ Service, Message })));
  }
}

/** Names each address at which a route without guards leads to the pages that another route of the service guards. */
function bypasses(spec: ServiceSpec, all: readonly HttpRoute[]): readonly string[] {
  const isGuarded = (route: HttpRoute): boolean => accessGuards.some((one) => guardOf(route, one));
  const routes = routesOf(spec).filter(({ stripPath }) => !stripPath);
  const open = routes.filter((route) => !isGuarded(route) && !isOpenOnPurpose(spec, route));
  const routeAt = routeLookup(all);
  return routes.filter(isGuarded).flatMap(({ hosts, port, path }) => {
    const host = open
      .filter((route) => route.port === port)
      .flatMap((route) => pageHosts(route).filter((one) => routeAt(one, path) === route))[0];
    return host === undefined
      ? []
      : `${addressText(host, path)} leads to the pages of ${addressText(hosts[0], path)} without their guard: guard it too, or set "open: true" in its route`;
  });
}
