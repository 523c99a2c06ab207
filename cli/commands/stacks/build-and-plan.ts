import type { DeployRequest, StackPlan } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import type { CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { awaitSchedule } from './follow.ts';
import { withImageHints } from './image-hints.ts';
import type { ProjectImages } from './images.ts';
import type { PreparedProject } from './project.ts';
import { checkClusterLevel } from './too-old.ts';

interface Planning {
  readonly name: string;
  readonly project: ComposeProject;
  readonly body: DeployRequest;
  readonly prepared: Pick<PreparedProject, 'recipes' | 'paths'>;
  readonly images: ProjectImages;
  readonly isPlanOnly: boolean;
}

/** Builds the images that are due, and returns the plan. Nothing is built for a project that the caller's token may not deploy, or that the cluster is too old for. */
export async function buildAndPlan(
  context: CommandContext,
  { name, project, body, prepared, images, isPlanOnly }: Planning,
  signal: AbortSignal,
): Promise<StackPlan> {
  await checkClusterLevel(context, project, body, signal);
  const PendingTrees = prepared.paths.flatMap(({ tree }) => tree?.hash ?? []);
  const request = (stop: AbortSignal): Promise<StackPlan> => {
    const input = { name, body: images.withPending({ ...body, PendingTrees, KnowsConsent: true }) };
    return callRoute(context, 'POST /shoal/stacks/:name/plan', input, stop);
  };
  const ask = async (given?: StackPlan): Promise<StackPlan> => {
    const plan = given ?? (await request(signal));
    if (!isPlanOnly && (await awaitSchedule(context, plan, signal))) return await ask();
    return await withImageHints(images, { plan, body }, signal);
  };
  const unbuilt = await images.decide(prepared.recipes, signal, isPlanOnly ? undefined : request);
  if (unbuilt) return await ask(unbuilt);
  if (isPlanOnly || (await images.mayBuildInVain(signal))) {
    const plan = await ask();
    if (isPlanOnly || plan.Denied === true) return plan;
  }
  await images.build(signal);
  return await ask();
}
