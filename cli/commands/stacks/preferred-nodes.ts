import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import type { DeployRequest, Stack } from '../../../proto/http/stacks.ts';
import type { CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import type { PreparedProject } from './project.ts';

interface Part {
  readonly name: string;
  readonly part: PreparedProject;
  readonly whole: () => PreparedProject;
  readonly stack: Pick<Stack, 'Volumes' | 'Services'> | undefined;
}

/** If a part of a project may create data, plans the whole project to learn on which nodes all its services could use that data. */
export async function preferredNodes(
  context: CommandContext,
  { name, part, whole, stack }: Part,
  signal: AbortSignal,
): Promise<DeployRequest['PreferredNodes']> {
  const known = new Set([...(stack?.Volumes ?? []), ...part.request.ExternalVolumes]);
  const hasNewData = part.request.Services.some(({ Name, Spec }) =>
    (Spec as Partial<ServiceSpec>).TaskTemplate?.ContainerSpec?.Mounts?.some(
      ({ Type, Source = '' }) =>
        Type === 'bind'
          ? stack?.Services.some((one) => one.Name === Name) !== true
          : Source !== '' && !known.has(Source),
    ),
  );
  if (!hasNewData) return undefined;
  const { request, recipes, paths, classes } = whole();
  const body = {
    ...request,
    PathClasses: classes,
    PendingImages: recipes.flatMap(({ tags }) => tags.map((Tag) => ({ Tag }))),
    PendingTrees: paths.flatMap(({ tree }) => tree?.hash ?? []),
  };
  return (await callRoute(context, 'POST /shoal/stacks/:name/plan', { name, body }, signal))
    .VolumeNodes;
}
