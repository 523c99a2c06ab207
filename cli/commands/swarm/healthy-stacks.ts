import type { Service } from '../../../proto/http/docker-objects.ts';
import type { Problem } from '../../../proto/http/problems.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { readService } from '../../render/views.ts';
import type { CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { plainLabel } from '../../../common/pure/routes/route-names.ts';
import { RouteLabel } from '../../../common/pure/labels/labels.ts';

/** The service ids of each stack whose services all work, whose last changes have succeeded, and that no problem names. */
export async function askHealthyStacks(
  context: CommandContext,
  services: readonly Sparse<Service>[],
  problems: readonly Problem[],
  signal: AbortSignal,
): Promise<readonly (readonly string[])[]> {
  const [conditions, stacks] = await Promise.all([
    callRoute(context, 'GET /shoal/conditions', { query: {} }, signal),
    callRoute(context, 'GET /shoal/stacks', {}, signal),
  ]);
  const states = new Map(conditions.map(({ ID, State }) => [ID, State]));
  const releases = new Map(stacks.map((one) => [one.Name, one.Offline ?? one.Release?.State]));
  const subjects = new Set(problems.flatMap(({ Subject }) => [Subject.ID, Subject.Name]));
  const words = new Set(problems.flatMap(({ Cause }) => Cause.split(/[^\w-]+/)));
  const isHealthy = (service: Sparse<Service>): boolean => {
    const { id, name, status, updateState } = readService(service);
    if (words.has(name) || namesOf(service).some((one) => one && subjects.has(one))) return false;
    if (updateState !== '' && updateState !== 'completed') return false;
    const state = states.get(id);
    return state === 'done' || (state === 'ready' && status?.running === status?.desired);
  };
  return [...Map.groupBy(services, (service) => service?.Spec?.Labels?.[stackNamespaceLabel])]
    .filter(([name]) => name && (releases.get(name) ?? 'succeeded') === 'succeeded')
    .filter(([, own]) => own.every(isHealthy))
    .map(([, own]) => own.map((service) => service?.ID ?? ''));
}

/** The subjects of problems that concern a service: itself, its stack, domains, volumes and networks. */
function namesOf(service: Sparse<Service>): readonly Sparse<string>[] {
  const { Labels, TaskTemplate } = service?.Spec ?? {};
  return [
    service?.ID,
    Labels?.[stackNamespaceLabel],
    ...Object.entries(Labels ?? {})
      .filter(([label]) => plainLabel(label) === RouteLabel.host)
      .flatMap(([, hosts]) => hosts?.toLowerCase().split(/[\s,]+/)),
    ...Array.from(TaskTemplate?.ContainerSpec?.Mounts ?? [], (mount) => mount?.Source),
    ...Array.from(TaskTemplate?.Networks ?? [], (network) => network?.Target),
  ];
}
