import { usesOfSpec } from '../rules/mounts.ts';
import { describeVolume } from '../rules/policy.ts';
import { membersOf, type Finding, type Transition } from './transition.ts';

/** Warns of a volume that two services share under Compose, and of which one uses a separate copy on each node. */
export function* unsharedVolumes(transition: Transition): Iterable<Finding> {
  const uses = membersOf(transition).flatMap(({ id, name: service, spec, volumeFacts }) =>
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
    yield {
      effect: 'warn',
      service: apart.service,
      text: `each node has its own copy of ${describeVolume(volume)}, so a task shares it with ${others.join(', ')} only on the same node; set x-shoal.volumes to per-node if that is intended`,
    };
  }
}
