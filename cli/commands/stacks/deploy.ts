import type { DeployRequest, Stack, StackPlan } from '../../../proto/http/stacks.ts';
import { withDependencies } from '../../../proto/http/stop-start.ts';
import type { ComposeOptions } from '../../compose/load/discover.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
import type { ProjectDisk } from '../../compose/paths/disk.ts';
import { renderPlan } from './render/stacks.ts';
import { printable } from '../../render/text.ts';
import type { ArchiveHost } from '../volumes/archives/port.ts';
import type { DockerHost } from '../images/build/host.ts';
import { getStack } from '../compose/find-stack.ts';
import { loadProject } from '../compose/project.ts';
import { type CommandContext, isRefusal, printDetail } from '../context.ts';
import { liveLines } from '../live-lines.ts';
import type { ProjectPath } from '../../compose/paths/project-paths.ts';
import { callRoute } from '../shoal-api.ts';
import { printUrls, warnOfMissingCertificates } from './sites.ts';
import { adviseOnLostStart, followRelease } from './follow.ts';
import type { ProjectImages } from './images.ts';
import { withLabelLines } from './label-errors.ts';
import { importLargeData, planLargeData } from './large-data.ts';
import { dependenciesOf, namedIn } from '../compose/selection.ts';
import { onlyServices } from './partial.ts';
import { checkMeantAsStack } from './service-hint.ts';
import { acceptPlan, printPlan, timeoutSeconds } from './plan.ts';
import { pathQuestions, prepareProject, type PreparedProject } from './project.ts';
import { withStackName } from './stack-name.ts';
import { getStackPaths } from './stack-paths.ts';
import { uploadTrees, withLostData } from './upload-trees.ts';
import { SnapshotOffer, withoutFilled, type OfferFlags } from './snapshot-offer.ts';
import { buildAndPlan } from './build-and-plan.ts';
import { withLogins } from './registry-auth.ts';
import { preferredNodes } from './preferred-nodes.ts';
import { checkNotExpired, expiresSeconds, withOwnVolumes } from './previews.ts';
import { nameWaitingVariables, withGenerateHint, withStoredVariables } from '../env/stored.ts';
import { withProxyNote } from './proxies.ts';
import { projectNotes, staleCheckoutNotes } from './notes.ts';
import { type TimedContext, TimedImages, withTimer } from './timed-deploy.ts';
import { type CopyFlags, dataFromOf, withoutPorts } from './copy-flags.ts';

/** One scheduled update can outdate two plans: when it starts, and when it writes its first service. */
const attemptsMax = 3;

export interface DeployFlags extends ComposeOptions, OfferFlags, CopyFlags {
  readonly checkpoint?: boolean;
  readonly prune?: boolean;
  readonly expires?: string;
  readonly pull?: boolean;
  readonly recreate?: boolean;
  /** True builds every image, and false none. */
  readonly build?: boolean | undefined;
  readonly withRegistryAuth?: boolean | undefined;
}

export interface DeployArgs {
  readonly stack: string | undefined;
  readonly flags: DeployFlags;
  readonly host: ComposeHost;
  readonly disk: ProjectDisk;
  readonly archives: ArchiveHost;
  readonly docker: DockerHost;
  /** False to release `flags.services` without their dependencies. */
  readonly withDependencies?: boolean;
}

/** `shoal deploy`, of all services or of `flags.services`. Nothing changes in the cluster until the whole plan is accepted. */
export async function runDeploy(
  plain: CommandContext,
  args: DeployArgs,
  signal: AbortSignal,
): Promise<StackPlan> {
  const context = withTimer({ ...plain, isBrief: args.flags.verbose !== true });
  try {
    return await loadAndDeploy(context, args, signal);
  } finally {
    // The phase `other` follows the verdict. Without a verdict, the deploy was refused or may continue in the cluster.
    if (context.timer.phase === 'other') printDetail(context, context.timer.line());
  }
}

async function loadAndDeploy(
  context: TimedContext,
  args: DeployArgs,
  signal: AbortSignal,
): Promise<StackPlan> {
  const times = {
    TimeoutSeconds: timeoutSeconds(args.flags),
    ExpiresSeconds: expiresSeconds(args.flags.expires),
    DataFrom: dataFromOf(args.flags, context.clock.wallMs()),
  };
  const loaded = { ...args, ...(await load(context, args, signal)), times };
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await deployProject(context, loaded, signal);
    } catch (error) {
      if (!isRefusal(error, 'conflict') || attempt === attemptsMax) throw error;
      if (!(await getStack(context, loaded.project.model.name, signal))?.Release?.Scheduled)
        throw error;
      context.err('a scheduled update has changed the stack: planning again\n');
    }
  }
}

async function deployProject(
  context: TimedContext,
  args: DeployArgs & { readonly project: ComposeProject; readonly times: Partial<DeployRequest> },
  signal: AbortSignal,
): Promise<StackPlan> {
  const { flags, disk, archives, docker, host, times } = args;
  const { name } = args.project.model;
  const known = await remembered(context, name, signal);
  const project = withOwnVolumes(withoutPorts(args.project, flags), known, flags);
  const cluster = await getStackPaths(context, project, signal);
  const classes = { ...(await sourceClasses(context, flags, signal)), ...known.PathClasses };
  const whole = prepareProject(
    { ...project, skipsBuilds: flags.build === false },
    disk,
    classes,
    cluster,
  );
  const chosen = chosenPart(project, args, whole);
  const prepared = withProxyNote(chosen, project.model, docker);
  const part = { name, part: prepared, whole: (): PreparedProject => whole, stack: known };
  const { request, paths } = prepared;
  const isQuiet = context.isBrief && flags.plan !== true;
  const { lines, digests } = projectNotes(prepared, disk, isQuiet ? known.NoteDigests : []);
  const body: DeployRequest = {
    ...request,
    Services: await servicesOf(args, prepared, signal),
    Prune: flags.prune,
    ...(flags.checkpoint !== undefined && { Checkpoint: flags.checkpoint ? 'required' : 'off' }),
    ...times,
    Allow: flags.allow,
    Origin: disk.origin(project.directory),
    NoteDigests: digests,
    NamedByFolder: project.isNamedByFolder,
    PathClasses: prepared.classes,
    PathStates: prepared.states,
    PreferredNodes:
      chosen === whole || flags.dataFrom ? undefined : await preferredNodes(context, part, signal),
  };
  const locate = (service: string): string => `${project.locate(['services', service])}: services.`;
  const mode = modeOf(flags);
  await using images = new TimedImages({ context, docker, disk, locate, stack: name, mode });
  const planning = { name, project, body, prepared, images, isPlanOnly: flags.plan === true };
  const plan = withoutLeftOut(await buildAndPlan(context, planning, signal), project);
  const offer = new SnapshotOffer(context, { plan, paths, flags, known: known.Volumes });
  const lacks = (commit: string): boolean => disk.lacksCommit(project.directory, commit);
  const stale = plan.Unchanged ? [] : staleCheckoutNotes(known, body.Origin, lacks);
  const shown = shownPlan(plan, {
    ...prepared,
    lines,
    more: [...(await offer.find(signal)), ...stale],
  });
  await printPlan(context, { ...shown, flags }, signal);
  const consent = await acceptAndUpload(
    context,
    { plan: withLabelLines(plan, project), paths, flags, locate, archives, disk, images, offer },
    signal,
  );
  if (consent === undefined) return plan;
  if (known.Preview) await checkNotExpired(context, name, signal);
  const started = await callRoute(
    context,
    'POST /shoal/stacks/:name/releases',
    { name, body: { ...body, ...consent, Basis: plan.Basis } },
    signal,
  ).catch(adviseOnLostStart(name, signal));
  await followToEnd(context, { started, flags, host, offer }, signal);
  return plan;
}

interface Started extends Pick<DeployArgs, 'flags' | 'host'> {
  readonly started: { readonly Plan: StackPlan; readonly Release?: number | undefined };
  readonly offer: SnapshotOffer;
}

/** Waits for the verdict, and prints what follows a success. */
async function followToEnd(
  context: CommandContext,
  { started: { Plan: plan, Release: number }, flags, host, offer }: Started,
  signal: AbortSignal,
): Promise<void> {
  await followRelease(context, { plan, number }, flags, signal).catch(
    nameWaitingVariables(context, host, signal),
  );
  if (context.sinks.out.isTerminal && flags.json !== true && flags.detach !== true)
    await printUrls(context, plan, signal);
  await offer.afterRelease(signal);
  if (flags.detach !== true) await warnOfMissingCertificates(context, plan, signal);
}

async function load(
  context: CommandContext,
  args: DeployArgs,
  signal: AbortSignal,
): Promise<{ readonly project: ComposeProject; readonly host: ComposeHost }> {
  const { stack, flags } = args;
  const options = withStackName(flags, stack);
  const lookup = { options, host: args.host, preview: flags.expires !== undefined };
  const host = await withStoredVariables(context, lookup, signal);
  let project: ComposeProject;
  try {
    project = loadProject(context, options, host, { hasPlan: true });
  } catch (error) {
    throw await withGenerateHint(context, { options, host }, error, signal);
  }
  if (stack !== undefined && project.names.has(stack))
    await checkMeantAsStack(context, { stack, flags, host }, signal);
  return { project, host };
}

function modeOf({ build }: DeployFlags): 'changed' | 'all' | 'none' {
  if (build === undefined) return 'changed';
  return build ? 'all' : 'none';
}

async function servicesOf(
  { flags, docker }: DeployArgs,
  { request, recipes }: PreparedProject,
  signal: AbortSignal,
): Promise<DeployRequest['Services']> {
  const named = flags.services ?? [];
  const Services = request.Services.map((one) => ({
    ...one,
    ...(flags.pull === true && { Pull: true }),
    ...(flags.recreate === true &&
      (named.length === 0 || named.includes(one.Name)) && { Recreate: true }),
  }));
  if (flags.withRegistryAuth !== true) return Services;
  return await withLogins(
    docker,
    { Services, built: flags.build === false ? [] : recipes },
    signal,
  );
}

function chosenPart(
  project: ComposeProject,
  { flags, withDependencies: hasDependencies = true }: DeployArgs,
  whole: PreparedProject,
): PreparedProject {
  const services = flags.service ?? flags.services ?? [];
  const named = namedIn(project.model, services);
  if (services.length === 0) return whole;
  const dependencies = dependenciesOf(hasDependencies ? project.model : undefined);
  return onlyServices(whole, withDependencies(dependencies, named));
}

/** The manager takes the services that a partial release leaves out for orphans. */
function withoutLeftOut(plan: StackPlan, { model }: ComposeProject): StackPlan {
  const Services = plan.Services.filter(
    ({ Name, Action }) => Action !== 'orphan' || !(Name in model.services),
  );
  return { ...plan, Services };
}

interface PlannedDeploy
  extends Pick<DeployArgs, 'flags' | 'archives' | 'disk'>, Pick<PreparedProject, 'paths'> {
  readonly plan: StackPlan;
  readonly locate: (service: string) => string;
  readonly images: ProjectImages;
  readonly offer: SnapshotOffer;
}

/** Asks the plan's questions, and puts the data, images and files in place. Returns undefined with `--plan`. */
export async function acceptAndUpload(
  context: CommandContext,
  { plan, paths: all, flags, locate, archives, disk, images, offer }: PlannedDeploy,
  signal: AbortSignal,
): Promise<Pick<DeployRequest, 'Answers' | 'HostPaths' | 'Lookups' | 'BuiltImages'> | undefined> {
  const restored = await offer.choose(signal);
  const { Questions, paths } = withoutFilled({ plan, paths: all }, restored);
  const more = [...paths.flatMap(pathQuestions), ...offer.dumpQuestions()];
  const imports = await planLargeData(context, { plan, paths, archives }, signal);
  const answers = await acceptPlan(
    context,
    { plan: { ...plan, Questions }, flags, locate, more },
    signal,
  );
  if (answers === undefined) return undefined;
  // The cluster keeps an unused tree only for a while, so the slow transfers go first.
  {
    using _ = context.timer?.during('upload');
    await offer.restore(signal);
    await importLargeData(context, imports, signal);
  }
  await images.push(signal);
  {
    using shown = new DisposableStack();
    let line = '';
    const announce = ({ path }: ProjectPath): void => {
      context.timer?.enter('upload');
      if (context.isBrief && line === '') shown.use(liveLines(context, () => [line]));
      line = `uploading ${printable(path)}`;
      printDetail(context, line);
    };
    await uploadTrees(context, { stack: plan.Stack, paths, disk }, announce, signal);
  }
  context.timer?.enter('plan');
  // A restore has given its host path a home.
  const HostPaths = plan.HostPaths?.filter(({ Path }) => !restored.has(Path));
  return { Answers: answers, HostPaths, Lookups: plan.Lookups, BuiltImages: images.pushed() };
}

async function remembered(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<Partial<Stack> & Pick<Stack, 'PathClasses' | 'Volumes' | 'Services'>> {
  const stack = await getStack(context, name, signal);
  if (stack === undefined) return { PathClasses: {}, Volumes: [], Services: [] };
  const PathClasses = await withLostData(context, name, stack.PathClasses, signal);
  return { ...stack, PathClasses };
}

/** The paths that are data in the source are data in its copy. A stack token may not read them. */
async function sourceClasses(
  context: CommandContext,
  { dataFrom }: DeployFlags,
  signal: AbortSignal,
): Promise<Stack['PathClasses'] | undefined> {
  if (dataFrom === undefined) return undefined;
  const source = await getStack(context, dataFrom, signal).catch((error: unknown) => {
    if (!isRefusal(error, 'permissionDenied')) throw error;
  });
  return source?.PathClasses;
}

function shownPlan(
  plan: StackPlan,
  { paths, notes, lines, more }: PreparedProject & Record<'lines' | 'more', readonly string[]>,
): { readonly json: StackPlan; readonly text: string } {
  const Paths = paths.map(({ path, pathClass, volume }) => ({
    Path: path,
    Class: pathClass === 'config' ? 'config' : 'data',
    Volume: volume,
  }));
  const json = { ...plan, Lookups: undefined, Paths, Notes: [...notes, ...more] };
  const all = [...lines, ...more.map((note) => `! ${note}`)];
  return { json, text: renderPlan(plan) + all.map((line) => `${line}\n`).join('') };
}
