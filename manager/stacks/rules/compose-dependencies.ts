// Reads a service's `depends_on`, which only the releases of its stack record.
import {
  type PartDependency,
  ReleaseState,
  Table,
  type Release,
} from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { deployedStack } from './deployed.ts';
import { dependenciesOf, type Dependency } from '../../store/dependency-label.ts';
import { isJobSpec } from '../../store/job.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { isMember, partsOf } from './stack.ts';

/** A dependency with its spec. Its release may not have created the service yet. */
type Edge = readonly [Dependency, ServiceSpec | undefined, PartDependency?];

/** The services that `spec` needs while it runs, by `depends_on` or by label. A job stands for its own dependencies. */
export function runtimeDependencies(
  view: StoreView,
  spec: ServiceSpec,
  stack: StackRow | undefined = deployedStack(view, spec),
): readonly Dependency[] {
  const all: Dependency[] = [];
  const clients = new Map([[spec.name, spec]]);
  for (const client of clients.values()) {
    const labelled = dependenciesOf(client).map((one): Edge => [
      one,
      view.named(Table.services, one.name)[0]?.current.spec,
    ]);
    for (const [one, other] of [...labelled, ...recordedDependencies(view, client.name, stack)]) {
      if (other !== undefined && isJobSpec(other)) clients.set(other.name, other);
      else all.push(one);
    }
  }
  return all;
}

/** The releases that may have shaped the stack's services, newest first. */
export function appliedReleases(stack: StackRow | undefined): readonly Release[] {
  const { history = [] } = stack?.releases ?? {};
  return history
    .filter((one) => one.state !== ReleaseState.releaseRolledBack && !one.isRemoved)
    .toReversed();
}

/** A release of some services omits their dependencies on the others, so the newest release that has both services decides. */
export function recordedDependencies(
  view: StoreView,
  name: string,
  stack: StackRow | undefined,
): Edge[] {
  const found: Edge[] = [];
  const decided = new Set<string>();
  for (const release of appliedReleases(stack)) {
    const parts = partsOf(view, release).filter(isMember);
    const own = parts.find(({ spec }) => spec.service?.name === name);
    if (own === undefined) continue;
    for (const { spec } of parts) {
      const on = own.spec.dependsOn.find((one) => one.name === spec.name);
      if (on !== undefined && spec.service !== undefined && !decided.has(spec.name))
        found.push([
          { name: spec.service.name, condition: on.condition as Dependency['condition'] },
          spec.service,
          on,
        ]);
      decided.add(spec.name);
    }
  }
  return found;
}
