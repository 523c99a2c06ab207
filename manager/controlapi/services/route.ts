import { defaultHost } from '../../../common/pure/routes/default-host.ts';
import { asId } from '../../../common/pure/ids.ts';
import {
  LoginLabel,
  GuardLabel,
  labelError,
  ProbeLabel,
  RouteLabel,
} from '../../../common/pure/labels/labels.ts';
import { UnnamedTls, type HttpRoute, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { checkWildcards } from '../../https/dns-zones.ts';
import { isJobSpec } from '../../store/job.ts';
import { parseRoutes, routeLabelsOf } from '../../specs/routes/route-labels.ts';
import {
  servedRoutes,
  routeSettingsOf,
  commonHosts,
  routeClaims,
  routeOwner,
} from '../../specs/routes/routes.ts';
import { hasFeature } from '../../store/levels.ts';
import type { StoreView } from '../../store/view.ts';
import { guardPublishedPorts, guardRoutePorts, type Guard } from '../routes/route-ports.ts';
import { withSecretId } from '../routes/route-secret.ts';
import { keepsLabels } from '../validate/dormant-labels.ts';
import type { SpecChange } from './ports.ts';
import { checkProbeLabel } from '../../specs/routes/route-probe.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { routeLabel, labelsByRoute, inRoute } from '../../../common/pure/routes/route-names.ts';
import { checkRedirectLoops } from '../../specs/routes/redirect-loops.ts';
import { isKeptRoute } from '../../specs/routes/kept-guards.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { clearPasswordFault, withUnnamedTls } from '../../specs/routes/unnamed-tls.ts';
import { newLogins, loginService, loginFault } from '../../specs/routes/forward-auth.ts';

/**
 * Sets a spec's routes from its `shoal.http.*` labels.
 *
 * Labels that an older release stored are not checked and stay without effect until one of them changes, so such a service can be updated.
 *
 * @param current the spec that this one replaces, if any
 * @throws ShoalError `invalidSpec {field}`
 */
export function withRoute(view: StoreView, spec: ServiceSpec, current?: ServiceSpec): ServiceSpec {
  for (const [name, labels] of labelsByRoute(spec.labels)) {
    const probe = labels.get(ProbeLabel.path);
    if (probe === undefined || keepsLabels([routeLabel(ProbeLabel.path, name)], spec, current))
      continue;
    inRoute(name, () => checkProbeLabel(probe));
  }
  const isKept = current !== undefined && keepsLabels(routeLabelsOf(spec, current), spec, current);
  const routes = isKept ? routesOf(current) : parseRoutes(spec.labels);
  const [route, ...moreRoutes] = routes.map((one) =>
    inRoute(one.name, () => {
      if (!isKept) checkRoute(view, one, spec, routesOf(current));
      // A rollback brings its routes along, and a password that 0.7.0 stored stays as it was.
      const stored = routesOf(spec).find(({ name }) => name === one.name)?.guards;
      const isOld = Boolean(stored?.authSecret) && stored?.unnamedTls === UnnamedTls.tlsNamed;
      const needsTls =
        !isKept && !isOld && one.guards?.authSecret && hasFeature(view, 'passwordTls');
      return withSecretId(view, needsTls ? withUnnamedTls(one, spec, UnnamedTls.tlsRequired) : one);
    }),
  );
  if (!isKept && routes.some(({ rules }) => rules?.redirects.length))
    checkRedirectLoops(routes, otherRoutes(view, spec), routeSettingsOf(view));
  return { ...spec, route, moreRoutes };
}

function otherRoutes(view: StoreView, { name }: ServiceSpec): readonly HttpRoute[] {
  return view
    .servicesWithRoutes()
    .flatMap((row) => (row.current.spec.name === name ? [] : servedRoutes(view, row)));
}

function checkRoute(
  view: StoreView,
  route: HttpRoute,
  spec: ServiceSpec,
  before: readonly HttpRoute[],
): void {
  if (isJobSpec(spec)) throw labelError(`label ${RouteLabel.host} cannot be used with a job`);
  checkWildcards(view, route, before);
}

/**
 * Checks the login services that a spec newly names, and that its passwords have TLS. A release checks its services together instead.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function checkLogins(view: StoreView, spec: ServiceSpec, before?: ServiceSpec): void {
  for (const { name, login } of newLogins(spec, before)) {
    const target = login.service === spec.name ? spec : loginService(view, login)?.current.spec;
    const fault = loginFault(login, target);
    if (fault) throw labelError(`label ${routeLabel(LoginLabel.forwardAuth, name)}: ${fault}`);
  }
  const fault = newPasswordFault(view, spec, before);
  if (fault) throw labelError(fault);
}

/** Says why a password would travel in clear after a change from the view `stored`. A service that keeps its routes and had that fault passes. */
export function newPasswordFault(
  view: StoreView,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
  stored: StoreView = view,
): string | undefined {
  const isKept = before && keepsLabels(routeLabelsOf(spec, before), spec, before);
  return isKept && clearPasswordFault(stored, before) ? undefined : clearPasswordFault(view, spec);
}

/**
 * Claims the hosts of a service's routes, and keeps routes and published ports apart.
 *
 * @throws ShoalError `invalidSpec {field}` if a host or a port is taken
 */
export function guardRoute(
  view: StoreView,
  change: SpecChange,
  outgoingIds?: ReadonlySet<string>,
): Guard {
  const routes = routesOf(change.after);
  for (const route of routes) checkHostsFree(view, change, route, outgoingIds);
  const published = guardPublishedPorts(view, change);
  const { reads, claims, ops } = guardRoutePorts(view, change);
  return {
    reads: [...published, ...reads],
    claims: [...claims, ...routeClaims(view, change.id, routes)],
    ops,
  };
}

/** A host that the spec already names passes, so that a service which lost it in a rollback can still be updated. */
function checkHostsFree(
  view: StoreView,
  { id, before, after }: SpecChange,
  route: HttpRoute,
  outgoingIds?: ReadonlySet<string>,
): void {
  const known = commonHosts([route], routesOf(before));
  for (const host of route.hosts) {
    const owner = routeOwner(view, host, route.path);
    if (owner === undefined || owner === id || known.includes(host) || outgoingIds?.has(owner))
      continue;
    const holder = view.service(asId<'service'>(owner))?.current.spec;
    // A release takes over the route with which a rollback has kept a guard.
    const isKept = commonHosts([route], routesOf(holder).filter(isKeptRoute)).includes(host);
    if (outgoingIds && isKept && holder && stackOf(holder) === stackOf(after)) continue;
    const name = holder?.name ?? owner;
    const label = route.guards?.redirectFrom.includes(host)
      ? GuardLabel.redirectFrom
      : RouteLabel.host;
    const taken =
      host === defaultHost
        ? `the default route, and a cluster has only one: remove ${defaultHost} from one of the two`
        : `the route ${host}${route.path}: choose another host, or another ${routeLabel(RouteLabel.path, route.name)}`;
    const message = `label ${routeLabel(label, route.name)}: service ${name} already has ${taken}`;
    throw labelError(message, { holder: name });
  }
}
