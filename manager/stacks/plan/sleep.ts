import { allowsCopies, commonMounts } from '../../volumes/rules/databases/writers.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';

const otherCopyWarning =
  'its volumes are per-node, so it wakes with an empty or old copy whenever its last node cannot take it, even during a reboot. If it needs the data, remove per-node';

/** Warns of each service that scales to zero and may wake without its data, or that others of the stack may call by its name. A service does not call one that depends on it. */
export function warnOfSleepers(draft: PlanDraft, services: readonly ServicePlan[]): void {
  for (const sleeper of services.filter(({ spec }) => spec.scaling?.min === 0)) {
    if (allowsCopies(sleeper.spec) && commonMounts(sleeper.spec).length > 0)
      draft.warnings.push({ Service: sleeper.name, Message: otherCopyWarning });
    const networks = networksOf(sleeper);
    const callers = services.filter(
      (other) =>
        other !== sleeper &&
        !sleeper.dependsOn.some(({ Service }) => Service === other.name) &&
        !networksOf(other).isDisjointFrom(networks),
    );
    if (callers.length === 0) continue;
    const names = callers.map(({ name }) => name).join(', ');
    const Message = `only its route wakes it: while it sleeps, connections to its name from ${names} fail. If they need it, set x-shoal.scale.min to 1`;
    draft.warnings.push({ Service: sleeper.name, Message });
  }
}

function networksOf({ spec }: ServicePlan): ReadonlySet<string> {
  return new Set(spec.task?.networks.map(({ target }) => target));
}
