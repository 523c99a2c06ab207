/** `compose up`. */
import { loadCompose } from '../../compose/load/load.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, exitCodes, usageError } from '../context.ts';
import { runStackLogs } from '../logs/logs.ts';
import { type DeployArgs, runDeploy } from '../stacks/deploy.ts';
import type { ChangeArgs } from './deployed.ts';
import { getStack, type ProjectArgs } from './find-stack.ts';
import { listTasks } from '../resources.ts';
import { endedStates } from '../../render/views.ts';
import type { ShipFlags } from './run-ship.ts';

const activePollMs = 1000;

export interface UpFlags extends ShipFlags {
  readonly detach?: boolean;
  readonly wait?: boolean;
  readonly waitTimeout?: string;
  readonly deps: boolean;
  readonly pull?: 'always' | 'missing' | 'policy';
  readonly removeOrphans?: boolean;
  readonly forceRecreate?: boolean;
  readonly dryRun?: boolean;
  readonly verbose?: boolean;
  readonly timestamps?: boolean;
}

type UpArgs = ChangeArgs & Pick<DeployArgs, 'archives' | 'docker'> & { readonly flags: UpFlags };

/** Releases the project, or some of its services. It waits for the verdict also with `--detach`. */
export async function runComposeUp(
  context: CommandContext,
  { options, services, flags, ...ports }: UpArgs,
  signal: AbortSignal,
): Promise<void> {
  if (flags.removeOrphans === true && services.length > 0)
    throw usageError('--remove-orphans needs the whole project: name no service');
  if (!/^\d+$/.test(flags.waitTimeout ?? '0')) throw usageError('--wait-timeout takes seconds');
  if (flags.removeOrphans === true) await checkOrphans(context, { options, ...ports }, signal);
  const deploy = {
    ...options,
    services,
    plan: flags.dryRun === true,
    prune: flags.removeOrphans === true,
    pull: flags.pull === 'always',
    build: flags.build,
    recreate: flags.forceRecreate === true,
    withRegistryAuth: flags.withRegistryAuth,
    yes: flags.yes === true,
    accept: flags.accept,
    verbose: flags.verbose === true,
    restore: flags.restore,
    ...(Number(flags.waitTimeout) > 0 && { timeout: `${flags.waitTimeout}s` }),
  };
  const startMs = context.clock.nowMs();
  const args = { ...ports, stack: undefined, flags: deploy, withDependencies: flags.deps };
  const plan = await runDeploy(context, args, signal);
  if (flags.dryRun === true) return;
  const name = plan.Stack;
  if (flags.detach === true || flags.wait === true) return;
  const follow = await isAnyActive(context, name, services, signal);
  if (follow) context.err('following the logs; Ctrl-C leaves the services running\n');
  const since = `${Math.ceil((context.clock.nowMs() - startMs) / 1000)}s`;
  const logs = { follow, since, taskIds: false, timestamps: flags.timestamps === true };
  const over = new AbortController();
  const both = AbortSignal.any([signal, over.signal]);
  const printed = runStackLogs(context, { name, services, flags: { ...logs, gaps: false } }, both);
  if (!follow) return await printed;
  const ended = async (): Promise<void> => {
    // The logs end by themselves if the manager is lost. The last pause lets their last lines arrive.
    for (let isActive = true; isActive; await context.clock.sleep(activePollMs, both))
      isActive = await isAnyActive(context, name, services, both).catch(() => true);
  };
  await Promise.race([printed, ended()]).finally(() => over.abort());
}

/** False once the services, or all of the stack, have exited for good or are stopped. */
async function isAnyActive(
  context: CommandContext,
  name: string,
  services: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const deployed = (await getStack(context, name, signal))?.Services ?? [];
  const service = deployed
    .filter(({ Name }) => services.length === 0 || services.includes(Name))
    .map(({ ID }) => ID);
  const tasks = service.length === 0 ? [] : await listTasks(context, { service }, signal);
  return tasks.some(({ state, desiredState }) =>
    desiredState === 'running' ? state !== 'shutdown' : !endedStates.has(state),
  );
}

/** Compose keeps a service whose profile is off, but a release would prune it. */
async function checkOrphans(
  context: CommandContext,
  { options, host }: ProjectArgs,
  signal: AbortSignal,
): Promise<void> {
  if (options.file?.includes('-') === true) return;
  const enabled = loadCompose(options, host).project?.model;
  const all = loadCompose({ ...options, profile: ['*'] }, host).project?.model;
  if (enabled === undefined || all === undefined) return;
  const deployed = (await getStack(context, all.name, signal))?.Services ?? [];
  const off = deployed.find(({ Name }) => Name in all.services && !(Name in enabled.services));
  if (off === undefined) return;
  throw new CliError(
    printable(
      `--remove-orphans would remove ${off.Name}: to keep it, enable its profile with --profile`,
    ),
  );
}

/** Compose knows only the exit code 1 for a failure. */
export function asComposeFailure(error: unknown): never {
  const codes: readonly number[] = [exitCodes.rolledBack, exitCodes.stoppedHalfway];
  throw error instanceof CliError && codes.includes(error.exitCode)
    ? new CliError(error.message)
    : error;
}
