import type { Service } from '../../../proto/http/docker-objects.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { groupOf, isJob, mayRun, networkTargets } from './cluster.ts';
import { Findings } from './findings.ts';
import { planObjects, type Objects, type Scope } from './plan-objects.ts';
import { planService } from './plan-service.ts';
import { planVolumes } from './plan-volumes.ts';
import { stateLabel, type Move } from './record.ts';
import type { Survey } from './survey.ts';

export interface Plan {
  readonly move: Move;
  readonly objects: Objects;
  readonly findings: Findings;
}

/** Plans the import of stacks, and of services outside stacks, that move together. */
export function planImport(seen: Survey, names: readonly string[]): Plan {
  const findings = new Findings();
  const all = seen.swarm.services.filter((service) => names.includes(groupOf(service)));
  const services = all.filter(({ Spec }) => !isJob(Spec));
  for (const { ID, Spec } of all.filter((service) => !services.includes(service))) {
    findings.warnings.add(
      `job ${Spec.Name} is not carried over, because creating it would run it again`,
    );
    if (seen.swarm.tasks.some((task) => task.ServiceID === ID && mayRun(task)))
      findings.obstacles.add(`job ${Spec.Name} has not ended`);
  }
  const needed = new Set(services.flatMap(objectIds));
  const scope: Scope = {
    services: all,
    includes: (id, labels) => needed.has(id) || names.includes(labels?.[stackNamespaceLabel] ?? ''),
    cannot: (id, text) => void (needed.has(id) ? findings.obstacles : findings.warnings).add(text),
  };
  const objects = planObjects(seen, scope, findings);
  const volumes = planVolumes(seen, services, findings);
  const moved = services.map((service) => planService(seen, service, findings));
  return { move: { names, services: moved, volumes }, objects, findings };
}

/** Plans the copying of the networks, secrets and configs that belong to no service. */
export function planUnused(seen: Survey): Plan {
  const findings = new Findings();
  const used = new Set(seen.swarm.services.filter(({ Spec }) => !isJob(Spec)).flatMap(objectIds));
  const groups = new Set(seen.swarm.services.map(groupOf));
  const scope: Scope = {
    services: seen.swarm.services,
    includes: (id, labels) =>
      !used.has(id) && !groups.has(labels?.[stackNamespaceLabel] ?? '') && !labels?.[stateLabel],
    cannot: (_, text) => void findings.warnings.add(text),
  };
  const objects = planObjects(seen, scope, findings);
  return { move: { names: [], services: [], volumes: [] }, objects, findings };
}

function objectIds({ Spec }: Service): readonly string[] {
  const { Secrets = [], Configs = [] } = Spec.TaskTemplate.ContainerSpec ?? {};
  return [
    ...networkTargets(Spec),
    ...Secrets.map(({ SecretID }) => SecretID),
    ...Configs.map(({ ConfigID }) => ConfigID),
  ];
}
