// Parses the labels of forward auth, and finds the login service that they name.
import { labelError, labelValueError, LoginLabel } from '../../../common/pure/labels/labels.ts';
import { parseLoginAddress } from '../../../common/pure/routes/login-address.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { Table } from '../../../proto/gen/objects.ts';
import {
  newForwardAuth,
  newRouteRules,
  type ForwardAuth,
  type HttpRoute,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { isAsleep, isStopped, replicasOf } from '../../store/replicas.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { parseIdentityHeaders } from './header-labels.ts';

/** @throws ShoalError `invalidSpec {field}` */
export function parseForwardAuth(labels: ReadonlyMap<string, string>): ForwardAuth | undefined {
  const value = labels.get(LoginLabel.forwardAuth);
  const names = labels.get(LoginLabel.headers);
  if (value === undefined && names === undefined) return undefined;
  if (value === undefined)
    throw labelError(`label ${LoginLabel.headers} needs the label ${LoginLabel.forwardAuth}`);
  const address = parseLoginAddress(value);
  if (address === undefined) throw labelValueError(LoginLabel.forwardAuth, value.slice(0, 100));
  const headers = names === undefined ? [] : parseIdentityHeaders(LoginLabel.headers, names);
  return newForwardAuth({ ...address, headers });
}

/** An application believes its identity headers on every route, so each route removes those of all. */
export function withIdentityHeaders(routes: readonly HttpRoute[]): readonly HttpRoute[] {
  const names = new Set(routes.flatMap(({ guards }) => guards?.forwardAuth?.headers ?? []));
  if (names.size === 0) return routes;
  return routes.map((route) => ({
    ...route,
    rules: { ...(route.rules ?? newRouteRules()), identityHeaders: [...names] },
  }));
}

export function loginService(view: StoreView, { service }: ForwardAuth): ServiceRow | undefined {
  return view.named(Table.services, service).find(({ current }) => current.spec.name === service);
}

export function isSameLogin(one: ForwardAuth | undefined, other: ForwardAuth): boolean {
  return one?.service === other.service && one.port === other.port && one.path === other.path;
}

export function asksLogin(spec: ServiceSpec | undefined, login: ForwardAuth): boolean {
  return routesOf(spec).some(({ guards }) => isSameLogin(guards?.forwardAuth, login));
}

/** The logins of a spec's routes, with the routes' names, that the spec `before` does not ask. */
export function newLogins(
  spec: ServiceSpec,
  before?: ServiceSpec,
): { readonly name: string; readonly login: ForwardAuth }[] {
  return routesOf(spec).flatMap(({ name, guards }) => {
    const login = guards?.forwardAuth;
    return login && !asksLogin(before, login) ? { name, login } : [];
  });
}

/** Says why no proxy can ask a login service, whatever its tasks do. @param spec that service's spec, if it exists */
export function loginFault({ service, port }: ForwardAuth, spec?: ServiceSpec): string | undefined {
  if (spec === undefined) return `the login service ${service} does not exist`;
  if (routesOf(spec).some((route) => route.port === port)) return undefined;
  return `the login service ${service} has no route to port ${port}; give it one, or one with auth_only (the label ${LoginLabel.authOnly}=true)`;
}

export function turnedOffText({ service }: ForwardAuth): string {
  return `the login service ${service} is stopped or scaled to 0`;
}

/** True if a service is meant to have no task, and no request starts one. */
export function isTurnedOff(service: ServiceRow): boolean {
  return isStopped(service.current.spec) || (replicasOf(service) === 0 && !isAsleep(service));
}
