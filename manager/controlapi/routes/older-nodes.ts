// The nodes whose release cannot serve a route as its labels ask.
import { Capability } from '../../../common/pure/capabilities.ts';
import { defaultHost } from '../../../common/pure/default-host.ts';
import type { HttpRoute, ServiceSpec } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeName } from '../../volumes/rules/copies.ts';
import { labelError, timeoutLabel, RouteLabel } from '../../../common/pure/labels.ts';
import { shortList } from '../../../proto/http/doctor-report.ts';
import { routesOf, hostsOf } from '../../../common/pure/service-routes.ts';
import { dependsOnRules } from '../../specs/routes.ts';
import { ShoalError } from '../../../common/pure/errors.ts';

export function nodesWithout(view: StoreView, capability: Capability): string[] {
  return view
    .nodes()
    .filter(({ status }) => status.description?.capabilities.includes(capability) === false)
    .map(nodeName);
}

export function olderNodeWarnings(view: StoreView, spec: ServiceSpec): string[] {
  const warn = (applies: boolean, capability: Capability, text: string): string[] =>
    (applies ? nodesWithout(view, capability) : []).map(
      (name) => `node ${name} ${text}: upgrade Shoal there`,
    );
  const { defaultRoute, namedRoutes, routeRules } = Capability;
  const hasRules = routesOf(spec).some(({ rules }) => rules !== undefined);
  const withoutRules = dependsOnRules(routesOf(spec)) ? 'answers 503' : 'ignores them';
  const isDefault = hostsOf(spec).includes(defaultHost);
  return [
    ...warn(isDefault, defaultRoute, 'cannot serve the default route and answers 404'),
    ...warn(spec.moreRoutes.length > 0, namedRoutes, 'cannot serve a service with several routes'),
    ...warn(Boolean(spec.route?.timeoutMs), namedRoutes, `ignores ${timeoutLabel}`),
    ...warn(hasRules, routeRules, `does not know all keys of the route and ${withoutRules}`),
  ];
}

/** Names the upgraded nodes that still run the proxy of an older release, which the rules of a route replace. */
export function proxyRestartWarnings(view: StoreView, spec: ServiceSpec): string[] {
  if (!routesOf(spec).some(({ rules, guards }) => rules ?? guards?.forwardAuth)) return [];
  const older = nodesWithout(view, Capability.routeRules);
  const nodes = nodesWithout(view, Capability.proxyRules).filter((name) => !older.includes(name));
  if (nodes.length === 0) return [];
  return [
    `this restarts the proxy that an older release has started on ${shortList(nodes)}, which interrupts all routes there for up to a second`,
  ];
}

/** Refuses a name or a timeout that a node cannot serve. What the service has already passes, so that it can still be updated. */
export function checkNodesServe(
  view: StoreView,
  route: HttpRoute,
  before: readonly HttpRoute[],
): void {
  const old = before.find(({ name }) => name === route.name);
  const isAdded = route.name !== '' && (!old || before.length === 1);
  const nodes = nodesWithout(view, Capability.namedRoutes);
  if (nodes.length === 0 || !(isAdded || (route.timeoutMs > 0 && !old?.timeoutMs))) return;
  throw labelError(
    `label ${isAdded ? RouteLabel.host : timeoutLabel} needs a newer version of Shoal on every node: upgrade or remove ${shortList(nodes)}`,
  );
}

/** @throws ShoalError `failedPrecondition` while a node lacks the capability `route-rules` */
export function checkNodesHaveRules(view: StoreView, subject: string): void {
  const nodes = nodesWithout(view, Capability.routeRules);
  if (nodes.length === 0) return;
  throw new ShoalError(
    'failedPrecondition',
    `${subject} needs a newer version of Shoal on every node: upgrade or remove ${shortList(nodes)}`,
  );
}
