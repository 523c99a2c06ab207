import { loginRegistryOf } from '../../../common/pure/images/registry-auth.ts';
import type { ReleaseRequest } from '../../../proto/http/release-request.ts';
import type { DeployRequest, StackPlan, PlanNote } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import type { CommandContext } from '../context.ts';
import { findOwnImage } from '../images/build/engine.ts';
import { callRoute } from '../shoal-api.ts';
import { awaitSchedule } from './follow.ts';
import type { ProjectImages } from './images.ts';
import type { PreparedProject } from './project.ts';
import { checkClusterLevel } from './too-old.ts';

/** Engines pass a registry's refusal on only as text, some with status 500. */
const refusal = /denied|unauthorized|authentication required|no basic auth credentials|forbidden/i;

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
  const pulls = body.Services.some(({ Pull }) => Pull);
  const early = isPlanOnly ? undefined : request;
  const unbuilt = await images.decide(prepared.recipes, signal, early, pulls);
  if (unbuilt) return await ask(unbuilt);
  if (isPlanOnly || (await images.mayBuildInVain(signal))) {
    const plan = await ask();
    if (isPlanOnly || plan.Denied === true) return plan;
  }
  await images.build(signal);
  return await ask();
}

/** Adds the remedy to the plan's notes about images that a registry refuses, or that only the client's engine has. */
async function withImageHints(
  images: Pick<ProjectImages, 'engine'>,
  { plan, body }: { readonly plan: StackPlan; readonly body: ReleaseRequest },
  signal: AbortSignal,
): Promise<StackPlan> {
  const hinted = async (note: PlanNote): Promise<PlanNote> => {
    const image = note.MissingImage;
    if (!image) return note;
    const local = await images.engine(signal);
    const isOwn = local && (await findOwnImage(local, image, signal));
    const push = isOwn ? `, but this machine's engine has it: run "shoal push ${image}"` : '';
    const registry = loginRegistryOf(image);
    const login = body.Services.some(
      ({ Name, RegistryAuth }) => Name === note.Service && RegistryAuth,
    )
      ? `. This machine's login was used: check the image's name, or run "docker login ${registry}" again`
      : `. If it is private, run "docker login ${registry}" and pass --with-registry-auth, or have an admin run "shoal registry login ${registry}"`;
    return { ...note, Message: note.Message + push + (refusal.test(note.Message) ? login : '') };
  };
  const Errors = await Promise.all(plan.Errors.map(hinted));
  return { ...plan, Errors, Warnings: await Promise.all(plan.Warnings.map(hinted)) };
}
