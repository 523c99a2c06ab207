import type { StackPaths } from '../../../proto/http/stack-paths.ts';
import { projectUses, type ProjectSource } from '../../compose/paths/uses.ts';
import { Place } from '../../compose/translate/findings.ts';
import type { CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';

/** Undefined if the project mounts none of its paths. */
export async function getStackPaths(
  context: CommandContext,
  project: ProjectSource,
  signal: AbortSignal,
): Promise<StackPaths | undefined> {
  if (projectUses(project, new Place([])).length === 0) return undefined;
  return await callRoute(
    context,
    'GET /shoal/stacks/:name/paths',
    { name: project.model.name },
    signal,
  );
}
