// The host names and DNS names by which a stack token's service could get the traffic of others. A stack keeps those that it has.
import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { GuardLabel, RouteLabel } from '../../../common/pure/labels/labels.ts';
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import { isGranted, isInScope } from '../../../common/pure/access/stack-scope.ts';
import type { ServiceSpec, HttpRoute } from '../../../proto/gen/specs.ts';
import { servicesOfStack, stackOf } from '../../stacks/rules/stack.ts';
import { parseRoutes } from '../../specs/routes/route-labels.ts';
import { namesOn, networksOf } from '../../specs/services/host-sharing.ts';
import { networkOf, networkRefusals } from './references.ts';
import { foreignSpecs, unlessGranted, type Limit, type Refusal } from '../scope/refusal.ts';
import { routesOf, hostsOf } from '../../../common/pure/routes/service-routes.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';
import { commonHosts } from '../../specs/routes/routes.ts';
import { loginsIn } from '../../../common/pure/routes/login-address.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import { isNameOfStack } from '../scope/stack-names.ts';

export function trafficRefusals(limit: Limit, spec: ServiceSpec): Refusal[] {
  const own = servicesOfStack(limit.view, limit.stack).map(({ current }) => current.spec);
  const running = { ...limit, own, foreign: foreignSpecs(limit) };
  return [routeRefusals, loginRefusals, aliasRefusals].flatMap((check) => check(running, spec));
}

type Running = Limit & Readonly<Record<'own' | 'foreign', readonly ServiceSpec[]>>;

function routeRefusals(running: Running, spec: ServiceSpec): Refusal[] {
  const routes = attempt(() => parseRoutes(spec.labels));
  return isShoalError(routes) ? [] : routes.flatMap((route) => hostRefusals(running, route));
}

/** A route that asks a login service can send it any request, and read the answers. A foreign service and a missing one get the same refusal. */
function loginRefusals(running: Running, { labels }: ServiceSpec): Refusal[] {
  return loginsIn(labels).flatMap(({ label: key, service }) => {
    const spec = serviceNamed(running.view, service)?.current.spec;
    if (spec ? isInScope(running.scope, stackOf(spec)) : isNameOfStack(running, service)) return [];
    const text = `the service ${service} is not this stack's`;
    return unlessGranted(running, 'service', service, { key, text });
  });
}

function hostRefusals(running: Running, route: HttpRoute): Refusal[] {
  const served = commonHosts([route], running.own.flatMap(routesOf));
  const taken = running.foreign.flatMap(hostsOf);
  return route.hosts.flatMap((host) => {
    const covers = (other: string): boolean =>
      other === host ||
      (other === '*' && !isBelowGrant(running, host)) ||
      (other.startsWith('*.') &&
        host.endsWith(other.slice(1)) &&
        !isGranted(running.scope, 'host', other));
    const isWide = host.startsWith('*');
    if (served.includes(host) || !(isWide || taken.some(covers))) return [];
    const key = route.guards?.redirectFrom.includes(host)
      ? GuardLabel.redirectFrom
      : RouteLabel.host;
    const text = isWide
      ? `${host} can match the host names of other stacks`
      : `the host name ${host} is not this stack's (choose another, unless it is to share that site's visitors)`;
    return unlessGranted(running, 'host', host, { key: routeLabel(key, route.name), text });
  });
}

function isBelowGrant({ scope }: Limit, host: string): boolean {
  const parents = [...host.matchAll(/\./g)].map(({ index }) => `*${host.slice(index)}`);
  return ['*', ...parents].some((wildcard) => isGranted(scope, 'host', wildcard));
}

/** A neighbour looks a name up on all its networks and then on the internet, so a name on a shared network can hide either. */
function aliasRefusals(running: Running, spec: ServiceSpec): Refusal[] {
  const { view, scope, own, foreign } = running;
  return networksOf(spec).flatMap((target) => {
    const row = networkOf(view, target);
    if (row === undefined || !isOverlay(row.spec) || networkRefusals(running, target).length > 0)
      return [];
    const neighbours = foreign.filter((one) => networksOf(one).includes(row.id));
    if (neighbours.length === 0 && isInScope(scope, stackOf(row.spec))) return [];
    const searched = [...new Set(neighbours.flatMap(networksOf))];
    const taken = new Set(foreign.flatMap((one) => searched.flatMap((id) => namesOn(one, id))));
    const held = new Set(own.flatMap((one) => namesOn(one, row.id)));
    return namesOn(spec, target).flatMap((name) => {
      const text = `the name ${name} could hide another host on the shared network ${row.spec.name}`;
      if (name.includes('{{')) return [{ key: 'hostname', text: `${text}: use no template` }];
      const mayHide = taken.has(name) || name.includes('.') || mayBeFullName(running, spec, name);
      if (held.has(name) || !mayHide) return [];
      return unlessGranted(running, 'host', name, { key: 'networks', text });
    });
  });
}

/** True if a later service of another stack could be called `name`, as `STACK_SERVICE`. */
function mayBeFullName({ stack }: Limit, spec: ServiceSpec, name: string): boolean {
  if (!name.includes('_') || name === spec.name.toLowerCase()) return false;
  // The stack's own forms are `shop_db`, and Compose's `shop-my_db-1` and `shop_db_1`.
  const ownRest = /^[_-](?:[^_]*|.*[_-]\d+)$/;
  return !(name.startsWith(stack.toLowerCase()) && ownRest.test(name.slice(stack.length)));
}
