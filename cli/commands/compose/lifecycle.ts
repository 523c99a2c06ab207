/** `compose stop`, `start` and `restart`. */
import { filesLabel, CronLabel } from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { inWaves, startSeconds, withDependencies } from '../../../proto/http/stop-start.ts';
import { loadCompose } from '../../compose/load/load.ts';
import { printable } from '../../render/text.ts';
import { readService } from '../../render/views.ts';
import { CliError, type CommandContext } from '../context.ts';
import { getService, listTasks } from '../resources.ts';
import { type ChangeArgs, findOwnStack } from './deployed.ts';
import { deployedOf, type FoundStack, serviceOf, type StackService } from './find-stack.ts';
import { type Dependencies, dependenciesOf, withRestarted } from './selection.ts';
import { awaitServices } from './await-start.ts';
import { beginCommand, type Command } from './command.ts';
import { afterSidecars, listSidecars } from './sidecars.ts';

export interface StopFlags {
  /** Seconds, in place of the services' grace periods. */
  readonly timeout?: number;
}

const liveStates: ReadonlySet<string> = new Set(['preparing', 'ready', 'starting', 'running']);

/** Stops each service before its dependencies, and waits until its containers have ended. */
export async function runComposeStop(
  context: CommandContext,
  args: ChangeArgs & { readonly flags: StopFlags },
  signal: AbortSignal,
): Promise<void> {
  const found = await findOwnStack(context, args, signal);
  const services = await chosen(context, { found, args, verb: 'stop' }, signal);
  const waves = inWaves(knownDependencies(args), services).toReversed();
  const finish = await beginCommand(
    context,
    { found, verb: 'stop', waves, flags: args.flags },
    signal,
  );
  for (const wave of waves) {
    await finish(wave);
    report(context, wave, 'stopped');
  }
}

/** Starts the services that are stopped or have exited, with their dependencies. */
export async function runComposeStart(
  context: CommandContext,
  args: ChangeArgs & { readonly flags: { readonly waitTimeout?: number } },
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
  await bringUp(
    context,
    { found, verb: 'start', services, dependencies, flags: args.flags },
    signal,
  );
  report(context, services, 'started');
}

/** Stops and starts the services, each after its dependencies. */
export async function runComposeRestart(
  context: CommandContext,
  args: ChangeArgs & { readonly flags: StopFlags & { readonly deps: boolean } },
  signal: AbortSignal,
): Promise<void> {
  const found = await findOwnStack(context, args, signal);
  const dependencies = knownDependencies(args);
  const names = withRestarted(args.flags.deps ? dependencies : new Map(), args.services);
  const services = await chosen(context, { found, args, names, verb: 'restart' }, signal);
  await bringUp(
    context,
    { found, verb: 'restart', services, dependencies, flags: args.flags },
    signal,
  );
  report(context, services, 'restarted');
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
  if (verb === 'stop') deployedOf(found, args);
  else for (const name of args.services) serviceOf(found, name);
  const services: StackService[] = [];
  for (const service of found.stack?.Services ?? []) {
    if (names.size > 0 && !names.has(service.Name)) continue;
    const current = await getService(context, service.ID, signal);
    if (!readService(current).mode.endsWith('job')) {
      services.push(service);
      if (verb !== 'stop' && hasProjectFiles(current?.Spec))
        context.err(
          `Note: ${printable(service.Name)} keeps the project's files as they were deployed; "shoal compose up -d" applies local edits of configuration\n`,
        );
      continue;
    }
    const isCron = Boolean(current?.Spec?.Labels?.[CronLabel.schedule]);
    const advice =
      verb === 'stop'
        ? `${isCron ? 'its schedule stays, and ' : ''}"shoal job stop ${service.ServiceName}" stops an active run`
        : `use "shoal job run ${service.ServiceName}"`;
    const text = printable(
      `${service.Name} is a job, which "compose ${verb}" leaves alone: ${advice}`,
    );
    if (args.services.includes(service.Name)) throw new CliError(text);
    if (verb !== 'stop') continue;
    const tasks = await listTasks(context, { service: [service.ID] }, signal);
    if (isCron || tasks.some(({ state }) => liveStates.has(state)))
      context.err(`WARNING: ${text}\n`);
  }
  return services;
}

function hasProjectFiles(spec: Sparse<ServiceSpec>): boolean {
  const { Labels, Configs, Secrets } = spec?.TaskTemplate?.ContainerSpec ?? {};
  return Boolean(
    spec?.Labels?.[filesLabel] || Labels?.[filesLabel] || Configs?.length || Secrets?.length,
  );
}

interface BringUp extends Omit<Command, 'waves'> {
  readonly services: readonly StackService[];
  readonly dependencies: Dependencies;
}

async function bringUp(
  context: CommandContext,
  { services: all, dependencies, ...command }: BringUp,
  signal: AbortSignal,
): Promise<void> {
  const { found, flags } = command;
  const sidecars = await listSidecars(context, found, signal);
  const waves = inWaves(afterSidecars(dependencies, sidecars), all);
  const stopped = sidecars.filter(
    (one) => one.isStopped && !all.some(({ Name }) => Name === one.name),
  );
  const finish = await beginCommand(context, { ...command, waves }, signal);
  let untilMs = context.clock.nowMs() + 1000 * (flags.waitTimeout || startSeconds);
  for (const services of waves) {
    const stopMs = context.clock.nowMs();
    await finish(services);
    untilMs += context.clock.nowMs() - stopMs;
    await awaitServices(context, { services, goal: 'up', untilMs, stopped }, signal);
  }
  await awaitServices(context, { services: waves.flat(), goal: 'ready', untilMs, stopped }, signal);
}

function report(context: CommandContext, services: readonly StackService[], outcome: string): void {
  context.err(services.map(({ Name }) => `${printable(Name)}: ${outcome}\n`).join(''));
}
