import type { ProjectService } from '../../../proto/ports/stack-api.ts';
import type { PlanNote } from '../../../proto/http/stacks.ts';

/** Sorts services so that each follows its dependencies. It notes and drops a dependency that cannot be met. */
export function inDependencyOrder<Service extends ProjectService>(
  services: readonly Service[],
  errors: PlanNote[],
): readonly Service[] {
  const byName = new Map(services.map((service) => [service.name, service]));
  const sorted = new Map<string, Service>();
  const visit = (service: Service, path: readonly string[]): void => {
    if (sorted.has(service.name)) return;
    const here = [...path, service.name];
    const dependsOn = service.dependsOn.filter(({ Service: name }) => {
      const dependency = byName.get(name);
      if (dependency === undefined) return false;
      if (!here.includes(name)) {
        visit(dependency, here);
        return true;
      }
      const cycle = [...here.slice(here.indexOf(name)), name].join(' -> ');
      errors.push({ Service: service.name, Message: `its dependencies form a cycle: ${cycle}` });
      return false;
    });
    sorted.set(service.name, { ...service, dependsOn });
  };
  for (const service of services) visit(service, []);
  return [...sorted.values()];
}
