import { usesOfSpec } from '../rules/mounts.ts';
import { describeVolume } from '../rules/policy.ts';
import { membersOf, type DataFinding, type ServiceChange, type Transition } from './transition.ts';

/** Finds a volume that two services share under Compose, and of which one uses a separate copy on each node. Asks before that one begins to write. */
export function* unsharedVolumes(transition: Transition): Iterable<DataFinding> {
  const uses = membersOf(transition).flatMap((change) => {
    const { id, name: service, spec, volumeFacts } = change;
    return usesOfSpec({ serviceId: id, spec, slot: 1 }, spec).map((use) => ({
      ...use,
      service,
      isIntended: volumeFacts?.isDeclared !== false,
      isNew: !formerUses(change).some(({ name, bond }) => name === use.name && bond === use.bond),
    }));
  });
  for (const [volume, all] of Map.groupBy(uses, ({ name }) => name)) {
    const unintended = all.filter(({ bond, isIntended }) => bond === 'per-node' && !isIntended);
    const apart = unintended.find(({ isReadOnly }) => !isReadOnly) ?? unintended[0];
    if (apart === undefined || all.length < 2 || all.every(({ isReadOnly }) => isReadOnly))
      continue;
    const { service } = apart;
    const others = all.filter((use) => use !== apart).map((use) => use.service);
    const text = `each node has its own copy of ${describeVolume(volume)}, so a task shares it with ${others.join(', ')} only on the same node; set x-shoal.volumes to per-node if that is intended`;
    if (apart.isReadOnly || !all.some(({ isNew }) => isNew))
      yield { effect: 'warn', service, text };
    else
      yield {
        effect: 'ask',
        id: `fork/${service}/${volume}`,
        service,
        text: `${service}: ${text}.`,
      };
  }
}

function formerUses({ id, before }: ServiceChange): ReturnType<typeof usesOfSpec> {
  const spec = before?.current.spec;
  return spec ? usesOfSpec({ serviceId: id, spec, slot: 1 }, spec) : [];
}
