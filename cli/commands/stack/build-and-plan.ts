import type { DeployRequest, StackPlan } from '../../../proto/http/stacks.ts';
import { CliError, type CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { awaitSchedule } from './follow.ts';
import { withImageHints } from './image-hints.ts';
import type { ProjectImages } from './images.ts';
import { checkSharingSupport } from './older-sharing.ts';
import { checkPreviewSupport } from './previews.ts';
import type { PreparedProject } from './project.ts';
import { checkLoginSupport } from './registry-auth.ts';
import { checkStandbySupport } from './older-standbys.ts';

interface Planning {
  readonly name: string;
  readonly body: DeployRequest;
  readonly prepared: Pick<PreparedProject, 'recipes' | 'paths'>;
  readonly images: ProjectImages;
  readonly isPlanOnly: boolean;
}

/** Builds the images that are due, and returns the plan. Nothing is built for a project that the caller's token may not deploy. */
export async function buildAndPlan(
  context: CommandContext,
  { name, body, prepared, images, isPlanOnly }: Planning,
  signal: AbortSignal,
): Promise<StackPlan> {
  const PendingTrees = prepared.paths.flatMap(({ tree }) => tree?.hash ?? []);
  const ask = async (): Promise<StackPlan> => {
    const input = { name, body: images.withPending({ ...body, PendingTrees, KnowsConsent: true }) };
    const plan = await callRoute(context, 'POST /shoal/stacks/:name/plan', input, signal);
    if (!isPlanOnly && (await awaitSchedule(context, plan, signal))) return await ask();
    const hasSchedule =
      Object.keys(body.Updates?.Schedules ?? {}).length > 0 && !body.OneOff && !body.ForOneOff;
    if (hasSchedule && !plan.Schedules && !plan.Denied)
      throw new CliError('x-shoal.updates needs Shoal 0.6.0 or later on every manager');
    checkSharingSupport(body, plan);
    checkStandbySupport(body, plan);
    checkPreviewSupport(body, plan);
    checkLoginSupport(body, plan);
    const isAnswered = plan.Checkpoint ?? plan.Copy ?? plan.Denied;
    if (body.Checkpoint === 'required' && !body.OneOff && !isAnswered)
      throw new CliError('checkpoints need a newer version of Shoal on every manager');
    return await withImageHints(images, { plan, body }, signal);
  };
  await images.decide(prepared.recipes, signal, !isPlanOnly);
  if (isPlanOnly || (await images.mayBuildInVain(signal))) {
    const plan = await ask();
    if (isPlanOnly || plan.Denied === true) return plan;
  }
  await images.build(signal);
  return await ask();
}
