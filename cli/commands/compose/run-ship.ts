import type { DeployRequest } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import { printable } from '../../render/text.ts';
import type { CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { acceptAndUpload, type DeployArgs } from '../stack/deploy.ts';
import { ProjectImages } from '../stack/images.ts';
import type { PreparedProject } from '../stack/project.ts';
import { SnapshotOffer } from '../stack/snapshot-offer.ts';

interface Shipment extends Pick<DeployArgs, 'disk' | 'archives' | 'docker'> {
  readonly project: ComposeProject;
  readonly prepared: PreparedProject;
  readonly flags: { readonly yes?: boolean };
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
  const { request, paths, recipes, classes } = shipment.prepared;
  const flags = { yes: shipment.flags.yes === true };
  const body: DeployRequest = {
    ...request,
    ...more,
    Origin: disk.origin(project.directory),
    NamedByFolder: project.isNamedByFolder,
    PathClasses: classes,
  };
  const locate = (service: string): string => `${project.locate(['services', service])}: services.`;
  using images = new ProjectImages({ context, docker, disk, locate });
  const pending = {
    PendingImages: await images.build(recipes, signal),
    PendingTrees: paths.flatMap(({ tree }) => tree?.hash ?? []),
  };
  const input = { name: project.model.name, body: { ...body, ...pending } };
  const planned = await callRoute(context, 'POST /shoal/stacks/:name/plan', input, signal);
  const plan = await images.withHints(planned, signal);
  const offer = new SnapshotOffer(context, { plan, paths, flags });
  const warnings = plan.Warnings.map(({ Message }) => Message);
  for (const note of [...warnings, ...(await offer.find(signal))])
    context.err(`! ${printable(note)}\n`);
  const parts = { plan, paths, flags, locate, archives, images, offer };
  return { ...body, ...(await acceptAndUpload(context, parts, signal)) };
}
