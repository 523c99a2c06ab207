// `shoal compose run`: starts the missing dependencies, and creates the one-off.
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { disposableLabel } from '../../../common/pure/labels/labels.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { OneOffCreated } from '../../../proto/http/one-offs.ts';
import { withDependencies } from '../../../proto/http/stop-start.ts';
import type { ComposeService } from '../../compose/model.ts';
import { printable } from '../../render/text.ts';
import { type CommandContext, usageError } from '../context.ts';
import { adviseOnOutage } from '../outage.ts';
import { parseEnv, splitWords } from '../service/spec/shell-words.ts';
import { callRoute } from '../shoal-api.ts';
import type { DeployArgs } from '../stacks/deploy.ts';
import { adviseOnLostStart, followRelease } from '../stacks/follow.ts';
import { onlyServices } from '../stacks/partial.ts';
import { prepareProject, type PreparedProject } from '../stacks/project.ts';
import { withOwnVolumes } from '../stacks/previews.ts';
import { getStackPaths } from '../stacks/stack-paths.ts';
import { withLostData } from '../stacks/upload-trees.ts';
import { getStack, type ProjectArgs } from './find-stack.ts';
import { loadProject } from './project.ts';
import { attachOneOff, awaitStart, holdOneOff } from './run-attach.ts';
import { checkpointFirst } from './run-checkpoint.ts';
import { type ShipFlags, type Shipment, shipServices } from './run-ship.ts';
import { namedIn, dependenciesOf } from './selection.ts';
import { asComposeFailure } from './up.ts';
import { checkMounts, withMount } from './run-mounts.ts';
import { withStoredVariables } from '../env/stored.ts';

export interface RunFlags extends ShipFlags {
  readonly rm?: boolean;
  readonly detach?: boolean;
  readonly name?: string;
  readonly tty?: boolean;
  readonly 'interactive=false'?: boolean;
  readonly entrypoint?: string;
  readonly env?: readonly string[];
  readonly label?: readonly string[];
  readonly user?: string;
  readonly workdir?: string;
  readonly capAdd?: readonly string[];
  readonly capDrop?: readonly string[];
  readonly volume?: readonly string[];
  readonly checkpoint?: boolean;
  readonly deps: boolean;
  readonly pull?: string;
  readonly quietPull?: boolean;
}

interface RunArgs extends ProjectArgs, Pick<DeployArgs, 'disk' | 'archives' | 'docker'> {
  readonly service: string;
  readonly command: readonly string[];
  readonly flags: RunFlags;
}

/** A project in which the one-off stands in for its service. */
type Loaded = RunArgs & Shipment;

/** @throws CliError with the command's exit code, unless that is 0 */
export async function runOneOff(
  context: CommandContext,
  args: RunArgs,
  signal: AbortSignal,
): Promise<void> {
  const { flags } = args;
  const streams = streamsOf(context, flags);
  const { created, loaded } = await createOneOff(context, args, streams, signal);
  context.err(fetchHint(loaded));
  const oneOff = { ...created, ...streams, isQuiet: flags.quietPull === true };
  await (flags.detach === true ? awaitStart : attachOneOff)(context, oneOff, signal);
}

/** Calls `work` with a container that has the service's mounts, and that never starts. */
export async function withIdleOneOff(
  context: CommandContext,
  args: Omit<RunArgs, 'command' | 'flags'>,
  work: (container: string) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const streams = { tty: false, hasInput: false };
  const idle = { ...args, command: ['true'], flags: { rm: true, deps: false } };
  const { created } = await createOneOff(context, idle, streams, signal);
  await holdOneOff(context, { ...created, ...streams, isQuiet: false }, work, signal);
}

async function createOneOff(
  context: CommandContext,
  args: RunArgs,
  { tty, hasInput }: ReturnType<typeof streamsOf>,
  signal: AbortSignal,
): Promise<{ readonly created: OneOffCreated; readonly loaded: Loaded }> {
  const { service, flags } = args;
  const host = await withStoredVariables(context, args, signal);
  const given = loadProject(context, { ...args.options, services: [service] }, host);
  namedIn(given.model, [service]);
  const { directory } = args.host;
  const mounted = (flags.volume ?? []).reduce(
    (one, text) => withMount(one, { service, text, directory }),
    given,
  );
  const { name, services } = mounted.model;
  const own = services[service] ?? {};
  const changed = { ...withFlags(context, own, args), tty, stdin_open: hasInput };
  const model = { ...mounted.model, services: { ...services, [service]: changed } };
  const project = { ...mounted, model, declaredServices: given.model.services };
  // Standard output belongs to the command.
  const quiet = { ...context, out: context.err };
  const read = async (): Promise<Loaded> => {
    const stack = await getStack(context, name, signal);
    const classes = await withLostData(context, name, stack?.PathClasses ?? {}, signal);
    const known = await getStackPaths(context, project, signal);
    const whole = (): PreparedProject =>
      prepareProject(withOwnVolumes(given, stack), args.disk, classes, known);
    return {
      ...args,
      project,
      stack,
      whole,
      prepared: prepareProject(withOwnVolumes(project, stack), args.disk, classes, known),
    };
  };
  let loaded = await read();
  // The release changes what the stack remembers about its paths.
  if (flags.deps && (await startDependencies(quiet, loaded, signal))) loaded = await read();
  const prepared = partOfOneOff(context, loaded);
  for (const note of prepared.pathNotes(service)) context.err(`! ${note}\n`);
  const Services = prepared.request.Services.map((one) =>
    flags.pull === 'always' ? { ...one, Pull: true } : one,
  );
  const OneOff = { Name: flags.name, Detach: flags.detach, Remove: flags.rm };
  const body = await shipServices(quiet, { ...loaded, prepared }, { Services, OneOff }, signal);
  if (flags.checkpoint === true) await checkpointFirst(quiet, { name, body }, signal);
  const created = await callRoute(
    context,
    'POST /shoal/stacks/:name/one-offs',
    { name, body },
    signal,
  ).catch(adviseOnOutage('The one-off may have been created: see "shoal job ls".'));
  return { created, loaded };
}

/** The stack must not remember a class for a path that only `--volume` mounts. */
function partOfOneOff(
  context: CommandContext,
  { prepared, service, flags, whole }: Loaded,
): PreparedProject {
  const part = onlyServices(prepared, new Set([service]));
  if (flags.volume === undefined) return part;
  const usual = whole();
  checkMounts(context, part, onlyServices(usual, new Set([service])));
  const { classes: declared, states = {} } = usual;
  const classes = Object.entries(part.classes).filter(([path, one]) => declared[path] === one);
  const kept = Object.entries(states).filter(([path]) => part.states?.[path] !== undefined);
  return { ...part, classes: Object.fromEntries(classes), states: Object.fromEntries(kept) };
}

function streamsOf(
  { terminal, sinks }: CommandContext,
  flags: RunFlags,
): Readonly<Record<'tty' | 'hasInput', boolean>> {
  const hasInput = flags['interactive=false'] !== true;
  if (flags.detach === true)
    return { tty: flags.tty === true, hasInput: hasInput && flags.tty === true };
  if (flags.tty === true && hasInput && !terminal.isInteractive())
    throw usageError('standard input is not a terminal; leave out --tty');
  return { tty: flags.tty ?? (terminal.isInteractive() && sinks.out.isTerminal), hasInput };
}

function withFlags(
  context: CommandContext,
  service: ComposeService,
  { command, flags }: RunArgs,
): ComposeService {
  const pairs = (entries: readonly string[]): Record<string, string> =>
    Object.fromEntries(
      entries.map((entry) => entry.split(/=(.*)/s)).map(([key = '', value = '']) => [key, value]),
    );
  const { entrypoint, capAdd = [], capDrop = [] } = flags;
  // As under Compose, it gets anonymous volumes of its own.
  const anonymous = (service.volumes ?? [])
    .filter(({ type, source }) => type === 'volume' && !source)
    .map(({ target }) => containerPathOf(target));
  const disposable = anonymous.length === 0 ? {} : { [disposableLabel]: anonymous.join(',') };
  // A proxy that reads the labels of containers must not send it requests.
  const labels = Object.entries(service.labels ?? {}).filter(([key]) => key.startsWith('shoal.'));
  return {
    ...service,
    ...(entrypoint === undefined ? {} : { entrypoint: splitWords('--entrypoint', entrypoint) }),
    ...(entrypoint === undefined && command.length === 0 ? {} : { command }),
    ...(flags.user === undefined ? {} : { user: flags.user }),
    ...(flags.workdir === undefined ? {} : { working_dir: flags.workdir }),
    environment: { ...service.environment, ...pairs(parseEnv(flags.env ?? [], context.variable)) },
    labels: { ...Object.fromEntries(labels), ...disposable, ...pairs(flags.label ?? []) },
    cap_add: [...(service.cap_add ?? []).filter((one) => !capDrop.includes(one)), ...capAdd],
    cap_drop: [...(service.cap_drop ?? []).filter((one) => !capAdd.includes(one)), ...capDrop],
  };
}

/** Releases the dependencies that do not work yet, and leaves the others as they are. Returns false if there are none. */
async function startDependencies(
  context: CommandContext,
  loaded: Loaded,
  signal: AbortSignal,
): Promise<boolean> {
  const { service, project, stack } = loaded;
  // An optional dependency may belong to a profile that is not active.
  const others = new Set(Object.keys(project.model.services).filter((one) => one !== service));
  const needed = others.intersection(withDependencies(dependenciesOf(project.model), [service]));
  if (needed.size === 0) return false;
  const conditions = await callRoute(context, 'GET /shoal/conditions', { query: {} }, signal);
  for (const { ID, State, Cause, Working } of conditions)
    if (State === 'done' || Cause === 'monitoring' || (State === 'ready' && Working > 0))
      needed.delete(stack?.Services.find((one) => one.ID === ID)?.Name ?? '');
  if (needed.size === 0) return false;
  const { name } = project.model;
  // The flags of the one-off must not change the specs of other services.
  const prepared = onlyServices(loaded.whole(), needed);
  // A dependency may be a migration.
  const more = {
    ForOneOff: true,
    ...(loaded.flags.checkpoint === true && { Checkpoint: 'required' as const }),
    ...(loaded.flags.checkpoint === false && { Checkpoint: 'off' as const }),
  };
  const body = await shipServices(context, { ...loaded, prepared }, more, signal);
  const { Plan, Release } = await callRoute(
    context,
    'POST /shoal/stacks/:name/releases',
    { name, body },
    signal,
  ).catch(adviseOnLostStart(name, signal));
  await followRelease(context, { plan: Plan, number: Release }, {}, signal).catch(asComposeFailure);
  return true;
}

/** Under Compose, these files would appear in the project's directory. */
function fetchHint({ project, prepared, service }: Loaded): string {
  return (project.model.services[service]?.volumes ?? [])
    .filter((mount) => mount.read_only !== true && prepared.isInProject(service, mount))
    .map(({ target }) => {
      const fetch = `"shoal compose cp ${service}:${shellQuote(target)} DIRECTORY" fetches it`;
      return `${printable(`Note: what the command writes to ${target} stays in the cluster; ${fetch}`)}\n`;
    })
    .join('');
}
