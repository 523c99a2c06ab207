import type { DeployRequest, Stack } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import { printable } from '../../render/text.ts';
import type { CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { acceptAndUpload, type DeployArgs } from '../stack/deploy.ts';
import { ProjectImages } from '../stack/images.ts';
import type { PreparedProject } from '../stack/project.ts';
import { SnapshotOffer } from '../stack/snapshot-offer.ts';
import { checkSharingSupport } from '../stack/older-sharing.ts';
import { preferredNodes } from '../stack/preferred-nodes.ts';
import { canonicalTag } from '../../../common/pure/image-reference.ts';
import { imageOf } from '../../compose/translate/service.ts';

interface Shipment extends Pick<DeployArgs, 'disk' | 'archives' | 'docker'> {
  readonly project: ComposeProject;
  readonly prepared: PreparedProject;
  /** Prepares the project as `up` would. */
  readonly whole: () => PreparedProject;
  readonly stack: Stack | undefined;
  readonly flags: { readonly yes?: boolean; readonly build?: boolean };
}

/**
 * Plans the prepared services, gives the cluster their images and files, and returns the body that starts them. Of the plan it prints only the warnings.
 * @throws CliError if the plan has errors, or the user declines
 */
export async function shipServices(
  context: CommandContext,
  shipment: Shipment,
  more: Partial<Pick<DeployRequest, 'Services' | 'OneOff'>>,
  signal: AbortSignal,
): Promise<DeployRequest> {
  const { project, disk, archives, docker } = shipment;
  const { request, paths, classes } = shipment.prepared;
  const part = { ...shipment, name: project.model.name, part: shipment.prepared };
  const flags = { yes: shipment.flags.yes === true };
  const body: DeployRequest = {
    ...request,
    ...more,
    Origin: disk.origin(project.directory),
    NamedByFolder: project.isNamedByFolder,
    PathClasses: classes,
    PathStates: shipment.prepared.states,
    PreferredNodes: await preferredNodes(context, part, signal),
  };
  const locate = (service: string): string => `${project.locate(['services', service])}: services.`;
  using images = new ProjectImages({ context, docker, disk, locate });
  const pending = {
    PendingImages: await images.build(await dueRecipes(context, shipment, signal), signal),
    PendingTrees: paths.flatMap(({ tree }) => tree?.hash ?? []),
  };
  const input = { name: project.model.name, body: { ...body, ...pending } };
  const planned = await callRoute(context, 'POST /shoal/stacks/:name/plan', input, signal);
  checkSharingSupport(body, planned);
  const plan = await images.withHints(planned, signal);
  const offer = new SnapshotOffer(context, { plan, paths, flags });
  const warnings = plan.Warnings.map(({ Message }) => Message);
  for (const note of [...warnings, ...(await offer.find(signal))])
    context.err(`! ${printable(note)}\n`);
  const parts = { plan, paths, flags, locate, archives, images, offer };
  return { ...body, ...(await acceptAndUpload(context, parts, signal)) };
}

/** As under Compose, an image is built only if it is missing, with `--build`, or with `pull_policy: build`. */
async function dueRecipes(
  context: CommandContext,
  { project: { model }, prepared: { recipes }, flags }: Shipment,
  signal: AbortSignal,
): Promise<PreparedProject['recipes']> {
  if (flags.build === true || recipes.length === 0) return recipes;
  const pushed = await callRoute(context, 'GET /shoal/images', {}, signal);
  const usable = new Set(
    pushed
      .filter(({ Current, Nodes }) => Current && Nodes.some(({ Down }) => !Down))
      .map(({ Tag }) => Tag),
  );
  for (const [name, { image, pull_policy }] of Object.entries(model.services))
    if (pull_policy === 'build') usable.delete(canonicalTag(imageOf(model.name, name, image)));
  return recipes.filter(({ tags }) => !tags.every((tag) => usable.has(canonicalTag(tag))));
}
