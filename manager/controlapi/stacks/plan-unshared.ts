import { usesOfSpec } from '../../volumes/rules/mounts.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './plan-service.ts';

/** Warns of a volume that two services share under Compose, and of which one uses a separate copy on each node. */
export function warnOfUnshared(draft: PlanDraft, services: readonly ServicePlan[]): void {
  const uses = services
    .filter(({ action }) => action !== 'remove' && action !== 'orphan')
    .flatMap(({ id, name: service, spec, volumeFacts }) =>
      usesOfSpec({ serviceId: id, spec, slot: 1 }, spec).map((use) => ({
        ...use,
        service,
        isIntended: volumeFacts?.isDeclared !== false,
      })),
    );
  for (const [volume, all] of Map.groupBy(uses, ({ name }) => name)) {
    const apart = all.find(({ bond, isIntended }) => bond === 'per-node' && !isIntended);
    if (apart === undefined || all.length < 2 || all.every(({ isReadOnly }) => isReadOnly))
      continue;
    const others = all.filter((use) => use !== apart).map(({ service }) => service);
    draft.warnings.push({
      Service: apart.service,
      Message: `each node has its own copy of ${describeVolume(volume)}, so a task shares it with ${others.join(', ')} only on the same node; set x-shoal.volumes to per-node if that is intended`,
    });
  }
}
