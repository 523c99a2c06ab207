import { canonicalTag, digestOf } from '../../../common/pure/images/image-reference.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { ListedImage } from '../../../proto/http/images.ts';
import { planQuestion } from '../../../proto/http/plan-questions.ts';
import type { DeployRequest, Stack } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import { textAt } from '../../render/json-fields.ts';
import { printable } from '../../render/text.ts';
import type { CommandContext } from '../context.ts';
import { listServices } from '../resources.ts';
import { buildAndPlan } from '../stacks/build-and-plan.ts';
import { acceptAndUpload, type DeployArgs } from '../stacks/deploy.ts';
import { ProjectImages } from '../stacks/images.ts';
import type { PreparedProject } from '../stacks/project.ts';
import { SnapshotOffer } from '../stacks/snapshot-offer.ts';
import { preferredNodes } from '../stacks/preferred-nodes.ts';
import { withLogins } from '../stacks/registry-auth.ts';
import { noteText } from '../stacks/render/stacks.ts';

/** The flags of a verb that may build and release services. */
export interface ShipFlags {
  readonly yes?: boolean;
  readonly accept?: readonly string[];
  readonly restore?: boolean;
  readonly build?: boolean;
  readonly withRegistryAuth?: boolean;
}

export interface Shipment extends Pick<DeployArgs, 'disk' | 'archives' | 'docker'> {
  readonly project: ComposeProject;
  readonly prepared: PreparedProject;
  /** Prepares the project as `up` would. */
  readonly whole: () => PreparedProject;
  readonly stack: Stack | undefined;
  readonly flags: ShipFlags;
}

/**
 * Plans the prepared services, gives the cluster their images and files, and returns the body that starts them. Of the plan it prints only the warnings.
 * @throws CliError if the plan has errors, or the user declines
 */
export async function shipServices(
  context: CommandContext,
  shipment: Shipment,
  more: Partial<Pick<DeployRequest, 'Services' | 'OneOff' | 'ForOneOff' | 'Checkpoint'>>,
  signal: AbortSignal,
): Promise<DeployRequest> {
  const { project, disk, archives, docker } = shipment;
  const { request, paths, classes, recipes: built } = shipment.prepared;
  const part = { ...shipment, name: project.model.name, part: shipment.prepared };
  const { yes = false, accept, restore } = shipment.flags;
  const flags = { yes, accept, restore };
  const { Services = request.Services } = more;
  const body: DeployRequest = {
    ...request,
    ...more,
    Services:
      shipment.flags.withRegistryAuth === true
        ? await withLogins(docker, { Services, built }, signal)
        : Services,
    Origin: disk.origin(project.directory),
    NamedByFolder: project.isNamedByFolder,
    PathClasses: classes,
    PathStates: shipment.prepared.states,
    PreferredNodes: await preferredNodes(context, part, signal),
  };
  const locate = (service: string): string => `${project.locate(['services', service])}: services.`;
  // As under Compose, an image is built only if it is missing, with `--build`, or with `pull_policy: build`.
  const mode = shipment.flags.build === true ? 'all' : 'missing';
  const isWithdrawn = await withdrawnImages(context, shipment.stack, signal);
  await using images = new ProjectImages({
    context,
    docker,
    disk,
    locate,
    stack: part.name,
    mode,
    isWithdrawn,
  });
  const plan = await buildAndPlan(
    context,
    { ...part, project, body, images, isPlanOnly: false },
    signal,
  );
  const offer = new SnapshotOffer(context, { plan, paths, flags });
  // A migration often has no `build`, and names the image that another service builds.
  const repeats = Services.filter(({ Spec }) =>
    images.withdrawn.has(canonicalTag(textAt(Spec, 'TaskTemplate', 'ContainerSpec', 'Image'))),
  ).map(({ Name }) =>
    planQuestion(
      `rerun/${Name}`,
      `Your files give ${Name} the image that a rollback has replaced, and this runs it again.`,
    ),
  );
  // A dependency may be the migration for which the stack was rolled back.
  const Questions = [...plan.Questions, ...(more.ForOneOff ? repeats : [])];
  const warnings = [
    ...plan.Warnings.map(noteText),
    ...(more.ForOneOff ? [] : repeats.map(({ Text }) => Text)),
  ];
  for (const note of [...warnings, ...(await offer.find(signal))])
    context.err(`! ${printable(note)}\n`);
  const parts = {
    plan: { ...plan, Questions },
    paths,
    flags,
    locate,
    archives,
    disk,
    images,
    offer,
  };
  return { ...body, ...(await acceptAndUpload(context, parts, signal)) };
}

/**
 * A rollback does not move a pushed tag back, so the tag may still mean the bad image, with its migrations.
 * @returns a test for the images that were pushed before the stack's last rollback, and in whose place its services run another version
 */
async function withdrawnImages(
  context: CommandContext,
  stack: Stack | undefined,
  signal: AbortSignal,
): Promise<(image: ListedImage) => boolean> {
  const rollback = stack?.Releases.find(
    ({ State, RollbackTo, DataBefore }) =>
      ['rolling-back', 'rolled-back', 'rollback-failed'].includes(State) ||
      (RollbackTo ?? DataBefore) !== undefined,
  );
  if (stack === undefined || rollback === undefined) return () => false;
  const endedMs = parseRfc3339(rollback.EndedAt ?? '') ?? Infinity;
  const label = [`com.docker.stack.namespace=${stack.Name}`];
  const services = await listServices(context, { label }, signal);
  return ({ Tag, ID, PushedAt }) => {
    const running = services.filter(({ image }) => canonicalTag(image) === canonicalTag(Tag));
    const isReplaced = running.length > 0 && running.every(({ image }) => digestOf(image) !== ID);
    return isReplaced && (parseRfc3339(PushedAt) ?? 0) <= endedMs;
  };
}
