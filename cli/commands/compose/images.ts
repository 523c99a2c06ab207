/** `compose build` and `pull`. */
import { VerbLabel } from '../../../common/pure/labels/labels.ts';
import { withDependencies } from '../../../proto/http/stop-start.ts';
import { readRecipes, withBases } from '../../compose/build/recipes.ts';
import { printable } from '../../render/text.ts';
import { readService } from '../../render/views.ts';
import { CliError, type CommandContext } from '../context.ts';
import type { DockerHost } from '../images/build/host.ts';
import { getService } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { ProjectImages } from '../stacks/images.ts';
import { onlyServices } from '../stacks/partial.ts';
import { prepareProject } from '../stacks/project.ts';
import { getStackPaths } from '../stacks/stack-paths.ts';
import { noteText } from '../stacks/render/stacks.ts';
import { imageOf } from '../../compose/translate/service.ts';
import { type ChangeArgs, editService, findOwnStack } from './deployed.ts';
import type { StackService } from './find-stack.ts';
import { loadProject } from './project.ts';
import { dependenciesOf, namedIn } from './selection.ts';

export interface BuildFlags {
  readonly cache: boolean;
  readonly pull?: boolean;
  readonly withDependencies?: boolean;
  readonly quiet?: boolean;
}

/** Builds the images and pushes them to the nodes, where `run` finds them. Services keep theirs until the next `up`. */
export async function runComposeBuild(
  given: CommandContext,
  {
    options,
    host,
    disk,
    docker,
    services,
    flags,
  }: ChangeArgs & { readonly docker: DockerHost; readonly flags: BuildFlags },
  signal: AbortSignal,
): Promise<void> {
  const project = loadProject(given, { ...options, services }, host);
  const context = flags.quiet === true ? silenced(given) : given;
  const { model } = project;
  const named = namedIn(model, services);
  const names =
    flags.withDependencies === true
      ? withDependencies(dependenciesOf(model), named)
      : new Set(named);
  const builds = Object.entries(model.services).flatMap(([service, { build, image, platform }]) =>
    build
      ? {
          service,
          tag: imageOf(model.name, service, image),
          platform,
          build: flags.pull === true ? { ...build, pull: true } : build,
        }
      : [],
  );
  const { recipes: all, findings } = readRecipes(project, builds, disk);
  const recipes = withBases(
    all.filter(({ users }) => users.some(({ Name }) => names.has(Name))),
    all,
  );
  const used = new Set(recipes.flatMap(({ users }) => users.map(({ Name }) => Name)));
  const refused = findings.filter(
    ({ kind, path }) => kind === 'refused' && used.has(String(path[1])),
  );
  if (refused.length > 0)
    throw new CliError(
      refused
        .map(({ path, message }) => printable(`${project.locate(path)}: ${message}`))
        .join('\n'),
    );
  if (recipes.length === 0) context.err('no service to build\n');
  const locate = (service: string): string => `${project.locate(['services', service])}: services.`;
  const parts = { context, docker, disk, locate, stack: model.name, forceFlag: '--no-cache' };
  await using images = new ProjectImages({
    ...parts,
    mode: flags.cache ? 'changed' : 'all',
    noCache: !flags.cache,
  });
  await images.decide(recipes, signal);
  await images.build(signal);
  await images.push(signal);
}

export interface PullFlags {
  readonly includeDeps?: boolean;
  readonly ignorePullFailures?: boolean;
  readonly quiet?: boolean;
}

/** Checks that the registries have the tags, and marks the services so that the next release looks them up again. */
export async function runComposePull(
  context: CommandContext,
  args: ChangeArgs & { readonly flags: PullFlags },
  signal: AbortSignal,
): Promise<void> {
  const { options, host, disk, services, flags } = args;
  const project = loadProject(context, { ...options, services }, host);
  const { model } = project;
  const named = namedIn(model, services);
  const found = await findOwnStack(context, args, signal);
  const wanted =
    flags.includeDeps === true ? [...withDependencies(dependenciesOf(model), named)] : named;
  const names = new Set(wanted.filter((name) => model.services[name]?.build === undefined));
  if (names.size === 0) return;
  const { request, paths } = onlyServices(
    prepareProject(
      project,
      disk,
      found.stack?.PathClasses ?? {},
      await getStackPaths(context, project, signal),
    ),
    names,
  );
  const body = {
    ...request,
    Services: request.Services.map((one) => ({ ...one, Pull: true })),
    PendingTrees: paths.flatMap(({ tree }) => tree?.hash ?? []),
  };
  const plan = await callRoute(
    context,
    'POST /shoal/stacks/:name/plan',
    { name: found.name, body },
    signal,
  );
  const failures = plan.Errors.filter(({ MissingImage }) => MissingImage !== undefined);
  for (const { Service = '' } of failures) names.delete(Service);
  const deployed = (found.stack?.Services ?? []).filter(({ Name }) => names.has(Name));
  const jobs = await markAllButJobs(context, deployed, signal);
  const imageIn = ({ Name }: StackService): string | undefined => model.services[Name]?.image;
  const marked = new Set(deployed.filter((one) => !jobs.includes(one)).map(imageIn));
  for (const { Name } of jobs.filter((job) => !marked.has(imageIn(job)))) {
    names.delete(Name);
    context.err(
      printable(
        `WARNING: the job ${Name} keeps its image until "shoal compose up -d --pull always ${Name}"`,
      ) + '\n',
    );
  }
  if (flags.quiet !== true)
    context.err(
      [...names]
        .map((name) => `${printable(name)}: the next "up" pulls its newest image\n`)
        .join(''),
    );
  if (failures.length === 0) return;
  const text = failures.map((note) => printable(noteText(note))).join('\n');
  if (flags.ignorePullFailures !== true) throw new CliError(text);
  context.err(`${text}\n`);
}

/** Returns the jobs. A new spec would run them. */
async function markAllButJobs(
  context: CommandContext,
  services: readonly StackService[],
  signal: AbortSignal,
): Promise<readonly StackService[]> {
  const jobs: StackService[] = [];
  for (const service of services) {
    if (readService(await getService(context, service.ID, signal)).mode.endsWith('job'))
      jobs.push(service);
    else
      await editService(
        context,
        service.ID,
        (spec) => ({ ...spec, Labels: { ...spec?.Labels, [VerbLabel.pull]: 'true' } }),
        signal,
      );
  }
  return jobs;
}

function silenced(context: CommandContext): CommandContext {
  return { ...context, err: () => {}, openScreen: () => undefined };
}
