// What a plan says about the hosts that services share, or pass to each other.
import { shortList } from '../../../common/pure/text/phrases.ts';
import { isKeptRoute } from '../../specs/routes/kept-guards.ts';
import { probeOf } from '../../specs/routes/route-probe.ts';
import { commonHosts, servedRoutes } from '../../specs/routes/routes.ts';
import { hasHealthCheck } from '../../specs/tasks/serving.ts';
import type { StoreView } from '../../store/view.ts';
import { newPasswordFault } from '../../controlapi/services/route.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';

/** The other members that name a host which `holder` serves now. */
export function heirsOf(
  stored: StoreView,
  holder: ServicePlan,
  members: readonly ServicePlan[],
): readonly ServicePlan[] {
  const all = holder.before ? servedRoutes(stored, holder.before) : [];
  const served = holder.action === 'remove' ? all : all.filter((route) => !isKeptRoute(route));
  return members.filter(
    ({ id, spec }) => id !== holder.id && commonHosts(served, routesOf(spec)).length > 0,
  );
}

/** A service that stays gives up a host with its update, before the next one can claim it. */
export function withMovedRoutes(
  stored: StoreView,
  members: readonly ServicePlan[],
): readonly ServicePlan[] {
  return members.map((one) => {
    const names = heirsOf(stored, one, members)
      .filter(({ spec }) => commonHosts(routesOf(one.spec), routesOf(spec)).length === 0)
      .map(({ name }) => name);
    const changes = [...one.changes, `its route passes to ${shortList(names)}`];
    return names.length === 0 ? one : { ...one, changes, downtime: 'brief', requestsWait: false };
  });
}

/** Notes a successor that nothing judges, and one that would never get its route. A failed release that stays in place leaves the latter. */
export function checkHeirs(
  draft: PlanDraft,
  stored: StoreView,
  members: readonly ServicePlan[],
  others: readonly ServicePlan[],
): void {
  for (const other of others)
    for (const { name: Service, spec } of heirsOf(stored, other, members)) {
      if (other.action === 'orphan') {
        const Message = `${other.name} is not in the project and still has its route: pass --prune`;
        draft.errors.push({ Service, Message });
      } else if (!routesOf(spec).every((route) => probeOf(route, spec)) && !hasHealthCheck(spec)) {
        const Message = `without a health check or a probe, it gets the route of ${other.name} even if it answers with errors`;
        draft.warnings.push({ Service, Message });
      }
    }
}

/** A password may rely on the certificate of a service that is planned after its own. */
export function checkPasswords(
  draft: PlanDraft,
  stored: StoreView,
  members: readonly ServicePlan[],
): void {
  for (const { name: Service, spec, before } of members) {
    const Message = newPasswordFault(draft.view, spec, before?.current.spec, stored);
    if (Message) draft.errors.push({ Service, Message });
  }
}
