// The services of a stack that run in the network of another.
import { ShareLabel } from '../../../common/pure/labels/labels.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { hasStopMark, withDependencies } from '../../../proto/http/stop-start.ts';
import type { CommandContext } from '../context.ts';
import { askList } from '../resources.ts';
import type { FoundStack } from './find-stack.ts';

/** A service and its target, by their names in the Compose file. */
export interface Sidecar {
  readonly name: string;
  readonly target: string;
  readonly isStopped: boolean;
}

export async function listSidecars(
  context: CommandContext,
  { name: stackName, stack }: FoundStack,
  signal: AbortSignal,
): Promise<readonly Sidecar[]> {
  const label = [`${stackNamespaceLabel}=${stackName}`, ShareLabel.network];
  return (await askList(context, '/services', { label }, signal)).flatMap((service) => {
    const [type, fullName] = service?.Spec?.Labels?.[ShareLabel.network]?.split(':') ?? [];
    const name = stack?.Services.find(({ ID }) => ID === service?.ID)?.Name;
    const target = stack?.Services.find(({ ServiceName }) => ServiceName === fullName)?.Name;
    return type === 'service' && name && target
      ? { name, target, isStopped: hasStopMark(service?.Spec) }
      : [];
  });
}

/** Makes a target's other dependents depend on its sidecars, which may open its port, unless that forms a cycle. */
export function afterSidecars(
  dependencies: ReadonlyMap<string, object>,
  sidecars: readonly Sidecar[],
): ReadonlyMap<string, object> {
  const all = new Map(dependencies);
  for (const { name, target } of sidecars)
    for (const [other, on] of all) {
      const isSibling = sidecars.some((one) => one.name === other && one.target === target);
      if (Object.hasOwn(on, target) && !isSibling && !withDependencies(all, [name]).has(other))
        all.set(other, { ...on, [name]: {} });
    }
  return all;
}
