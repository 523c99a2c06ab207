// A pruned service keeps its hosts while its successor starts and is probed. They pass with the verdict, so a failed release has nothing to give back.
import { newServiceEndpoint, PartAction, type Release } from '../../../proto/gen/objects.ts';
import { endpointDraft } from '../../allocator/drafts.ts';
import { routeClaims } from '../../specs/routes.ts';
import type { Draft } from '../../store/decider.ts';
import type { StoreView } from '../../store/view.ts';
import { isMember, partsOf, serviceOfPart } from '../../specs/stack.ts';
import { routesOf } from '../../../common/pure/service-routes.ts';

/** The ids of the pruned services that run until the release has succeeded. */
export function outgoingIds(view: StoreView, release: Release): ReadonlySet<string> {
  return new Set(
    partsOf(view, release)
      .filter(({ spec }) => spec.action === PartAction.partRemove && spec.dependsOn.length === 0)
      .map(({ spec }) => spec.serviceId),
  );
}

/** Claims the hosts of the pruned services for their successors. The drafts must follow the removals in one change set. */
export function routeHandovers(view: StoreView, release: Release): readonly Draft[] {
  const outgoing = outgoingIds(view, release);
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
