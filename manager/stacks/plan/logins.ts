// Refuses a release after which a route's login service could not be asked, or would get passwords in clear.
import { LoginLabel, RouteLabel } from '../../../common/pure/labels/labels.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { untriedRoutes } from '../release/rules/guards.ts';
import { labelledRoutes } from '../../specs/routes/kept-guards.ts';
import type { StoreView } from '../../store/view.ts';
import { RouteTls, type ForwardAuth, type ServiceSpec } from '../../../proto/gen/specs.ts';
import {
  turnedOffText,
  isTurnedOff,
  loginFault,
  loginService,
  newLogins,
} from '../../specs/routes/forward-auth.ts';
import { continuedRoutes } from '../../specs/routes/lost-guards.ts';
import { stackOf } from '../rules/stack.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';

export function checkLoginServices(draft: PlanDraft, services: readonly ServicePlan[]): void {
  const { view, stack } = draft;
  const planned = new Map(services.map((one) => [one.spec.name, one]));
  for (const site of view.servicesWithRoutes()) {
    const { spec } = site.current;
    const own = planned.get(spec.name);
    if (own?.action === 'remove') continue;
    const added = own ? newLogins(spec, own.before?.current.spec) : [];
    for (const { name, login } of newLogins(spec)) {
      const { action = 'unchanged' } = planned.get(login.service) ?? {};
      const isNew = added.some((one) => one.name === name);
      // `shoal status` reports what was broken before.
      if (!isNew && (action === 'unchanged' || action === 'orphan')) continue;
      const target = action === 'remove' ? undefined : loginService(view, login);
      const isOff = isNew && target && isTurnedOff(target) && !isTurnedOff(site);
      const fault =
        loginFault(login, target?.current.spec) ?? (isOff ? turnedOffText(login) : undefined);
      if (fault === undefined) continue;
      const text = (target ? undefined : orphanText(login, services)) ?? fault;
      const label = routeLabel(LoginLabel.forwardAuth, name);
      if (stackOf(spec) === stack)
        draft.errors.push({ Service: own?.name, Message: `label ${label}: ${text}` });
      else draft.warnings.push({ Message: `a site outside this stack will answer 503: ${fault}` });
    }
  }
}

/** A short name stands only for a service of the project. */
function orphanText(
  { service }: ForwardAuth,
  services: readonly ServicePlan[],
): string | undefined {
  const orphan = services.find(({ name, action }) => action === 'orphan' && name === service);
  return (
    orphan &&
    `the login service ${service} is no longer in the project: put it back, or name the running service in full, as ${orphan.spec.name}`
  );
}

/** A site gets its first login at the start of the release, and answers 503 until a new login service runs. */
export function withLoginWaits(members: readonly ServicePlan[]): readonly ServicePlan[] {
  const created = members.flatMap(({ action, spec }) => (action === 'create' ? spec.name : []));
  return members.map((one) => {
    const waits = continuedRoutes(routesOf(one.before?.current.spec), routesOf(one.spec)).some(
      ([was, is]) =>
        !was.guards?.forwardAuth && created.includes(is.guards?.forwardAuth?.service ?? ''),
    );
    return waits ? { ...one, downtime: 'brief', requestsWait: false } : one;
  });
}

/** A deploy must prove a login that a failed release has kept, even if no spec changes. */
export function hasTriedLogins(
  { stack }: PlanDraft,
  stored: StoreView,
  members: readonly ServicePlan[],
): boolean {
  const row = stored.row(Table.stacks, stack);
  return members.every(({ spec }) => untriedRoutes(stored, row, spec).length === 0);
}

/** Refuses a deploy that newly serves a login's pages in clear on the host of a site with TLS. */
export function checkLoginPages(
  draft: PlanDraft,
  stored: StoreView,
  members: readonly ServicePlan[],
  kind: 'deploy' | 'rollback',
): void {
  for (const { name: Service, spec, before } of members) {
    const known = before ? clearPages(stored, before.current.spec) : [];
    for (const Message of clearPages(draft.view, spec))
      (kind === 'deploy' && !known.includes(Message) ? draft.errors : draft.warnings).push({
        Service,
        Message,
      });
  }
}

function clearPages(view: StoreView, spec: ServiceSpec): readonly string[] {
  return routesOf(spec).flatMap(({ guards, hosts, tls }) => {
    const target = guards?.forwardAuth && loginService(view, guards.forwardAuth)?.current.spec;
    return (target && tls !== RouteTls.off ? labelledRoutes(target) : []).flatMap(
      ({ route, labels }) => {
        const host = route.hosts.find((one) => hosts.includes(one));
        return host && route.tls === RouteTls.off && !labels.has(RouteLabel.tls)
          ? `the route ${host}${route.path} of its login service ${target?.name} has no TLS, so passwords can travel over plain HTTP: set tls there too`
          : [];
      },
    );
  });
}
