// A pruned service keeps its hosts while its successor starts and is probed. They pass with the verdict, so a failed release has nothing to give back.
import { newServiceEndpoint, PartAction, type Release } from '../../../proto/gen/objects.ts';
import { endpointDraft } from '../../allocator/drafts.ts';
import { newLogins } from '../../specs/routes/forward-auth.ts';
import type { PartRow } from '../../store/tables/stacks.ts';
import { commonHosts, routeClaims } from '../../specs/routes/routes.ts';
import type { Draft } from '../../store/decider.ts';
import type { StoreView } from '../../store/view.ts';
import { isMember, partsOf, serviceOfPart, servicesOfStack } from '../rules/stack.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';

/** The ids of the pruned services that run until the release has succeeded. */
export function outgoingIds(view: StoreView, release: Release): ReadonlySet<string> {
  return new Set(
    partsOf(view, release)
      .filter(({ spec }) => spec.action === PartAction.partRemove && spec.dependsOn.length === 0)
      .map(({ spec }) => spec.serviceId),
  );
}

/** The pruned login services whose routes a successor needs that the rollback has kept. */
export function replacedLogins(
  view: StoreView,
  stack: string,
  release: Release,
): readonly PartRow[] {
  const parts = partsOf(view, release);
  const present = servicesOfStack(view, stack).map(({ current }) => current.spec);
  const isAsked = (name: string | undefined): boolean =>
    present.some((spec) => newLogins(spec).some(({ login }) => login.service === name));
  const needed = parts.flatMap(({ spec }) =>
    release.keptImages.has(spec.name) && isAsked(spec.service?.name) ? routesOf(spec.service) : [],
  );
  return parts.filter((part) => {
    const spec = serviceOfPart(view, part)?.current.spec;
    return (
      !isMember(part) && !isAsked(spec?.name) && commonHosts(needed, routesOf(spec)).length > 0
    );
  });
}

/** Claims the hosts of the `outgoing` services for their successors. The drafts must follow the removals in one change set. */
export function routeHandovers(
  view: StoreView,
  release: Release,
  outgoing: ReadonlySet<string>,
): readonly Draft[] {
  const taken = new Set<string>();
  return partsOf(view, release).flatMap((part) => {
    const service = isMember(part) ? serviceOfPart(view, part) : undefined;
    if (service === undefined) return [];
    const claims = routeClaims(view, service.id, routesOf(service.current.spec), outgoing).filter(
      ({ key, giveBack }) => !giveBack && !taken.has(key),
    );
    for (const { key } of claims) taken.add(key);
    // A claim causes no store event, so the endpoint is written again.
    const endpoint = newServiceEndpoint({ ...service.endpoint });
    return claims.length === 0 ? [] : endpointDraft(service, { endpoint, claims, isChanged: true });
  });
}
