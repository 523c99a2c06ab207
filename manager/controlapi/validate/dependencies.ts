import { dependsOnLabel, labelError } from '../../../common/pure/labels/labels.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { dependenciesOf, parseDependencies } from '../../store/dependency-label.ts';
import type { StoreView } from '../../store/view.ts';
import { keepsLabels } from './dormant-labels.ts';

/**
 * Validates `shoal.depends-on`. An unchanged label passes, so that a service can still be updated
 * if an older release stored a bad one. A dependency need not exist yet.
 *
 * @param current the spec that this one replaces, if any
 * @throws ShoalError `invalidSpec {field}` for bad syntax or a cycle
 */
export function checkDependencies(view: StoreView, spec: ServiceSpec, current?: ServiceSpec): void {
  if (keepsLabels([dependsOnLabel], spec, current)) return;
  const parsed = parseDependencies(spec);
  if (typeof parsed === 'string') throw labelError(parsed);
  const cycle = findCycle(view, spec);
  if (cycle !== undefined) throw labelError(`label ${dependsOnLabel} forms a cycle: ${cycle}`);
}

/** True when the spec has dependencies. The search for a cycle then needs an up-to-date view. */
export function hasDependencies(spec: ServiceSpec): boolean {
  return dependenciesOf(spec).length > 0;
}

/** Returns the shortest path of dependencies that leads back to `spec`, as `a -> b -> a`. */
function findCycle(view: StoreView, spec: ServiceSpec): string | undefined {
  const seen = new Set<string>();
  const queue = [{ from: spec, path: spec.name }];
  for (const { from, path } of queue) {
    for (const { name } of dependenciesOf(from)) {
      if (name.toLowerCase() === spec.name.toLowerCase()) return `${path} -> ${name}`;
      const [service] = view.named(Table.services, name);
      if (service === undefined || seen.has(service.id)) continue;
      seen.add(service.id);
      queue.push({ from: service.current.spec, path: `${path} -> ${name}` });
    }
  }
  return undefined;
}
