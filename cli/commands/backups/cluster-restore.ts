// `restore --from`, in steps that `cluster up --restore` shares.
import type {
  ClusterRestorePlan,
  ClusterRestoreProgress,
  ClusterRestoreRequest,
} from '../../../proto/http/cluster-restore.ts';
import type { ResponseOf } from '../../../proto/http/shoal-routes.ts';
import { renderRestorePlan } from './render/cluster-restore.ts';
import { printable } from '../../render/text.ts';
import { timeWithAge } from './render/volume-backups.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext, DaemonError, usageError } from '../context.ts';
import { getInfo } from '../resources.ts';
import { callRoute, routeRequest } from '../shoal-api.ts';
import { runUnlockKey } from '../swarm/unlock.ts';
import { readEnvironment, readPassword } from './repository.ts';
import { type Observation, waitFor } from '../waiter.ts';

const resumeAdvice = 'Run the same command again to continue the restore.';

export interface LocationFlags {
  readonly passwordFile?: string;
  readonly env?: readonly string[];
  readonly envFile?: readonly string[];
  readonly snapshot?: string;
  readonly nodes?: number;
  readonly rehearse?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

export interface NodeFlags {
  readonly advertiseAddr?: string;
  readonly listenAddr: string;
  readonly dataPathAddr?: string;
  readonly availability: string;
}

/** `restore --from`. On a node that the same command has restored, it continues that restore. */
export async function runClusterRestore(
  context: CommandContext,
  { location, flags }: { readonly location: string; readonly flags: LocationFlags & NodeFlags },
  signal: AbortSignal,
): Promise<void> {
  const { swarmState, isManager } = await getInfo(context, signal);
  if (swarmState === 'active' && !isManager)
    throw new CliError(
      'this node is already part of a swarm, as a worker: restore on a blank machine, or continue a restore on a manager',
    );
  if (swarmState === 'inactive' || flags.dryRun === true) {
    const request = {
      ...(await readRestoreRequest(context, { location, flags }, signal)),
      ListenAddr: flags.listenAddr,
      AdvertiseAddr: flags.advertiseAddr,
      DataPathAddr: flags.dataPathAddr,
      Availability: flags.availability,
    };
    const confirmed = await confirmRestore(context, { request, flags }, signal);
    if (confirmed === undefined) return;
    await startRestore(context, confirmed, signal);
  } else await resumeRestore(context, { location, flags }, signal);
  await watchRestore(context, signal);
}

/** Reads the password and the storage's credentials. It calls no daemon. */
export async function readRestoreRequest(
  context: CommandContext,
  { location, flags }: { readonly location: string; readonly flags: LocationFlags },
  signal: AbortSignal,
): Promise<ClusterRestoreRequest> {
  if (flags.passwordFile === undefined)
    throw usageError('give the master password of the backups with --password-file');
  return {
    Location: location,
    Password: await readPassword(context, flags.passwordFile, signal),
    Environment: await readEnvironment(context, flags, signal),
    Snapshot: flags.snapshot,
    Nodes: flags.nodes,
    Rehearse: flags.rehearse,
  };
}

/** Prints the plan and asks. Returns the request for `startRestore`, or undefined after a dry run. */
export async function confirmRestore(
  context: CommandContext,
  { request, flags }: { readonly request: ClusterRestoreRequest; readonly flags: LocationFlags },
  signal: AbortSignal,
): Promise<ClusterRestoreRequest | undefined> {
  const call = { ...routeRequest('POST /shoal/restore/plan', { body: request }), isSlow: true };
  const plan = (await context.api.call(call, signal)) as ClusterRestorePlan;
  context.out(renderRestorePlan(plan, context.clock.wallMs()));
  if (plan.Refusals.length > 0)
    throw new CliError(printable(`nothing was changed: ${plan.Refusals.join('; ')}`));
  if (flags.dryRun === true) return undefined;
  const question = request.Rehearse === true ? 'Rehearse the restore?' : 'Restore the cluster?';
  await confirm(context, { consequences: [], question, yes: flags.yes, isElsewhere: true }, signal);
  return { ...request, Snapshot: plan.Snapshot };
}

/** Makes the node the only manager of the restored state. Other nodes can join once it resolves. */
export async function startRestore(
  context: CommandContext,
  body: ClusterRestoreRequest,
  signal: AbortSignal,
): Promise<void> {
  const call = { ...routeRequest('POST /shoal/restore/start', { body }), isSlow: true };
  const started = (await context.api.call(call, signal).catch((error: unknown) => {
    throw error instanceof CliError && !(error instanceof DaemonError) ? lostDaemon(error) : error;
  })) as ResponseOf<'POST /shoal/restore/start'>;
  context.err('state: restored\n');
  if (!started.AutoLock) return;
  context.out('Autolock is on. ');
  await runUnlockKey(context, {}, signal);
}

/** Continues the restore that the node's cluster came from. @throws DaemonError for any other cluster */
export async function resumeRestore(
  context: CommandContext,
  { location, flags }: { readonly location: string; readonly flags: LocationFlags },
  signal: AbortSignal,
): Promise<void> {
  const { snapshot: Snapshot, nodes: Nodes, rehearse: Rehearse } = flags;
  const body = { Location: location, Snapshot, Nodes, Rehearse };
  const { StartedAt } = await callRoute(context, 'POST /shoal/restore/resume', { body }, signal);
  const began = timeWithAge(StartedAt, context.clock.wallMs());
  context.err(`Continuing the restore that began at ${began}. Nothing is restored twice.\n`);
  if ((flags.env ?? flags.envFile) !== undefined)
    context.err(
      'WARNING: a continued restore uses the stored credentials, and ignores --env and --env-file. If they have changed, run "shoal volume repository set --env-file FILE" on a manager, then this command again.\n',
    );
}

/** Prints the progress until the services run. @throws CliError with what is left to do */
export async function watchRestore(context: CommandContext, signal: AbortSignal): Promise<void> {
  const { clock } = context;
  const observe = async (): Promise<Observation<ClusterRestoreProgress>> => {
    const progress = await callRoute(context, 'GET /shoal/restore', {}, signal);
    const shown = progress.Steps.filter(({ State }) => !progress.Ended || State === 'done');
    const lines = new Map(shown.map(({ Name, Detail }) => [Name, `${Name}: ${Detail}`]));
    return { lines, result: progress.Ended ? progress : undefined };
  };
  const { Steps, TakenAt } = await waitFor(
    context,
    { observe, advice: () => `Operation continuing in background.\n${resumeAdvice}` },
    signal,
  );
  const open = Steps.filter(({ State }) => State !== 'done');
  if (open.length > 0) {
    const lines = open.map(({ Name, Detail }) => printable(`  ${Name}: ${Detail}`));
    throw new CliError(['the restore is incomplete:', ...lines].join('\n'));
  }
  const taken = timeWithAge(TakenAt, clock.wallMs());
  context.out(`Restored the cluster from the backup of ${taken}. All services run.\n`);
}

function lostDaemon({ message }: CliError): CliError {
  return new CliError(`${message}\n${resumeAdvice}`);
}
