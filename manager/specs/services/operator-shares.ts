import { isTargetOf } from '../../../common/pure/docker/share-targets.ts';
import { privilegedSetting, shareKeys, type Privilege } from './privileged.ts';
import { parseShares } from './share-labels.ts';
import { sharesOf } from './shares.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { Surroundings } from './operator-volumes.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';

/**
 * Names a service that is privileged or outside the stack, and that shares a namespace or volumes with `spec`: in either direction,
 * and through any other. A target may change later, so the task's node checks again.
 */
export function guardedShare(
  { services, local, scope }: Surroundings,
  spec: ServiceSpec,
): Privilege | undefined {
  const own = [...sharesOf(spec), ...parseShares(spec.labels)];
  const joins = (one: ServiceSpec, other: ServiceSpec): boolean =>
    (one === spec ? own : sharesOf(one)).some((share) => isTargetOf(share, other));
  const all = services.map((one) => one.spec);
  const others = all.filter(({ name, oneOff }) => name !== spec.name && oneOff === undefined);
  const linked = new Set([spec]);
  for (const one of linked)
    for (const other of others) if (joins(one, other) || joins(other, one)) linked.add(other);
  linked.delete(spec);
  for (const other of linked) {
    const key = shareKeys[[...own, ...sharesOf(other)][0]?.kind ?? ''] ?? 'labels';
    if (!isInScope(scope, other.labels.get(stackNamespaceLabel)))
      return { key, what: 'a namespace or volumes in common with a service outside its stack' };
    // The spec of a task alone has no name, and no stack.
    if (
      spec.name !== '' &&
      other.labels.get(stackNamespaceLabel) !== spec.labels.get(stackNamespaceLabel)
    )
      return {
        key,
        what: `a namespace or volumes in common with ${other.name}, which is outside its stack,`,
      };
    if (
      privilegedSetting(other) !== undefined ||
      other.task?.networks.some(({ target }) => local.has(target))
    )
      return {
        key,
        what: `a namespace or volumes in common with the privileged service ${other.name}`,
      };
  }
  return undefined;
}
