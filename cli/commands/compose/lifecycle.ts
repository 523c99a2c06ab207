/** `compose stop`, `start` and `restart`. */
import { CronLabel, VerbLabel } from '../../../common/pure/labels.ts';
import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { loadCompose } from '../../compose/load/load.ts';
import { printable } from '../../render/text.ts';
import { hasStopMark, readService, type TaskView } from '../../render/views.ts';
import { CliError, type CommandContext } from '../context.ts';
import { getService, listTasks } from '../resources.ts';
import { waitForService } from '../service/wait.ts';
import { awaitStop } from './await-stop.ts';
import {
  type ChangeArgs,
  editService,
  findOwnStack,
  requireCurrentManager,
  withMark,
} from './deployed.ts';
import { type FoundStack, serviceOf, type StackService } from './find-stack.ts';
import {
  type Dependencies,
  dependenciesOf,
  inWaves,
  withDependencies,
  withRestarted,
} from './selection.ts';

const newContainers =
  'new containers, without the files that the old ones had outside their volumes';
const liveStates: ReadonlySet<string> = new Set(['preparing', 'ready', 'starting', 'running']);

/** Stops each service before its dependencies, and waits until its containers have ended. */
export async function runComposeStop(
  context: CommandContext,
  args: ChangeArgs,
  signal: AbortSignal,
): Promise<void> {
  const found = await findOwnStack(context, args, signal);
  requireCurrentManager(found, 'stop');
  const services = await chosen(context, { found, args, verb: 'stop' }, signal);
  const stop = (spec: Sparse<ServiceSpec>): object | undefined =>
    hasStopMark(spec) ? undefined : withMark(spec, VerbLabel.stopped, true);
  for (const wave of inWaves(knownDependencies(args), services).toReversed()) {
    for (const { ID } of wave) await editService(context, ID, stop, signal);
    await awaitStop(context, () => liveTasks(context, wave, signal), signal);
    report(context, wave, 'stopped');
  }
  if (services.length > 0) context.err(`a start creates ${newContainers}\n`);
}

/** Starts the stopped services with their dependencies. */
export async function runComposeStart(
  context: CommandContext,
  args: ChangeArgs,
  signal: AbortSignal,
): Promise<void> {
  const found = await findOwnStack(context, args, signal);
  if ((found.stack?.Services.length ?? 0) === 0)
    throw new CliError(
      `the stack ${found.name} has no services; "shoal compose up -d" creates them`,
    );
  const dependencies = knownDependencies(args);
  const names = withDependencies(dependencies, args.services);
  const services = await chosen(context, { found, args, names, verb: 'start' }, signal);
  const edit = (spec: Sparse<ServiceSpec>): object | undefined =>
    hasStopMark(spec) ? withMark(spec, VerbLabel.stopped, false) : undefined;
  await bringUp(context, inWaves(dependencies, services), { edit, outcome: 'started' }, signal);
}

/** Replaces the tasks, and starts the services that are stopped. */
export async function runComposeRestart(
  context: CommandContext,
  args: ChangeArgs & { readonly hasDependents: boolean },
  signal: AbortSignal,
): Promise<void> {
  const found = await findOwnStack(context, args, signal);
  const dependencies = knownDependencies(args);
  const names = withRestarted(args.hasDependents ? dependencies : new Map(), args.services);
  const services = await chosen(context, { found, args, names, verb: 'restart' }, signal);
  if (services.length > 0) context.err(`a restart creates ${newContainers}\n`);
  await recreate(context, inWaves(dependencies, services), signal);
}

export async function recreate(
  context: CommandContext,
  waves: readonly (readonly StackService[])[],
  signal: AbortSignal,
): Promise<void> {
  const edit = (spec: Sparse<ServiceSpec>): object => ({
    ...withMark(spec, VerbLabel.stopped, false),
    TaskTemplate: {
      ...spec?.TaskTemplate,
      ForceUpdate: Number(spec?.TaskTemplate?.ForceUpdate ?? 0) + 1,
    },
  });
  await bringUp(context, waves, { edit, outcome: 'restarted' }, signal);
}

/** Like Compose, these verbs also work if the project's files are missing or do not load. */
export function knownDependencies({ options, host, services }: ChangeArgs): Dependencies {
  const hasOtherFiles = options.projectName !== undefined && options.file === undefined;
  const project = hasOtherFiles ? undefined : loadCompose({ ...options, services }, host).project;
  return dependenciesOf(project?.model);
}

interface Choice {
  readonly found: FoundStack;
  readonly args: ChangeArgs;
  /** The named services, and those that they bring along. */
  readonly names?: ReadonlySet<string>;
  readonly verb: 'stop' | 'start' | 'restart';
}

/** Leaves out the jobs, because a new spec would run them. */
async function chosen(
  context: CommandContext,
  { found, args, names = new Set(args.services), verb }: Choice,
  signal: AbortSignal,
): Promise<readonly StackService[]> {
  for (const name of args.services) serviceOf(found, name);
  const services: StackService[] = [];
  for (const service of found.stack?.Services ?? []) {
    if (names.size > 0 && !names.has(service.Name)) continue;
    const current = await getService(context, service.ID, signal);
    if (!readService(current).mode.endsWith('job')) {
      services.push(service);
      continue;
    }
    const command = `shoal ${verb === 'stop' ? 'service rm' : 'job run'} ${service.ServiceName}`;
    const text = printable(
      `${service.Name} is a job, which "compose ${verb}" leaves alone: use "${command}"`,
    );
    if (args.services.includes(service.Name)) throw new CliError(text);
    if (verb !== 'stop') continue;
    const tasks = await listTasks(context, { service: [service.ID] }, signal);
    if (
      current?.Spec?.Labels?.[CronLabel.schedule] ||
      tasks.some(({ state }) => liveStates.has(state))
    )
      context.err(`WARNING: ${text}\n`);
  }
  return services;
}

async function bringUp(
  context: CommandContext,
  waves: readonly (readonly StackService[])[],
  { edit, outcome }: { readonly edit: Parameters<typeof editService>[2]; readonly outcome: string },
  signal: AbortSignal,
): Promise<void> {
  for (const wave of waves) {
    for (const { ID } of wave) await editService(context, ID, edit, signal);
    for (const { ID } of wave)
      await waitForService(context, ID, { flags: { quiet: true } }, signal);
    report(context, wave, outcome);
  }
}

async function liveTasks(
  context: CommandContext,
  services: readonly StackService[],
  signal: AbortSignal,
): Promise<readonly TaskView[]> {
  const tasks = await listTasks(context, { service: services.map(({ ID }) => ID) }, signal);
  return tasks.filter(({ state }) => liveStates.has(state));
}

function report(context: CommandContext, services: readonly StackService[], outcome: string): void {
  context.err(services.map(({ Name }) => `${printable(Name)}: ${outcome}\n`).join(''));
}
