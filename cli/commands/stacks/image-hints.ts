import { loginRegistryOf } from '../../../common/pure/images/registry-auth.ts';
import type { ReleaseRequest } from '../../../proto/http/release-request.ts';
import type { PlanNote, StackPlan } from '../../../proto/http/stacks.ts';
import { findOwnImage } from '../images/build/engine.ts';
import type { ProjectImages } from './images.ts';

/** Engines pass a registry's refusal on only as text, some with status 500. */
const refusal = /denied|unauthorized|authentication required|no basic auth credentials|forbidden/i;

/** Adds the remedy to the plan's notes about images that a registry refuses, or that only the client's engine has. */
export async function withImageHints(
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
