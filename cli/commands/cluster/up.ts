import { printable } from '../../render/text.ts';
import type { LocationFlags } from '../backups/cluster-restore.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext, decoded, exitCodes, usageError } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { renderDoctor } from '../swarm/render/doctor.ts';
import { parseDestination } from '../ssh-port.ts';
import { readCluster, type RunningCluster } from './membership.ts';
import { orFailure } from './node-hosts.ts';
import type { ClusterPorts } from './ports.ts';
import { type Survey, surveyHosts } from './survey.ts';
import { ClusterBuilder } from './up-apply.ts';
import { meansCurrentCluster } from './up-current.ts';
import {
  type ContextPlan,
  type Plan,
  needsConsent,
  planCluster,
  refuseAny,
  renderPlan,
  stepsOf,
  withoutOptionalTools,
} from './up-plan.ts';
import { restoreOnHosts } from './up-restore.ts';
import { parseWishes, type Wishes, type WishFlags } from './wishes.ts';
import { isFailedJoin } from './host-checks.ts';
import { checkClusterName, isClusterName } from '../../../common/pure/cluster/cluster-name.ts';
import { askIdentity } from '../cluster-name.ts';

export interface UpFlags extends Omit<LocationFlags, 'nodes' | 'advertiseAddr'>, WishFlags {
  readonly name?: string | undefined;
  readonly context?: string | undefined;
  /** The context that other commands would use. */
  readonly currentContext?: string | undefined;
  readonly plan?: boolean;
}

/** `cluster up`: makes the hosts nodes of one cluster. @throws CliError, also if the doctor finds a fault */
export async function runClusterUp(
  context: CommandContext,
  ports: ClusterPorts,
  { hosts, flags }: { readonly hosts: readonly string[]; readonly flags: UpFlags },
  signal: AbortSignal,
): Promise<void> {
  for (const host of hosts) parseDestination(host);
  const { name } = flags;
  if (name !== undefined) decoded(() => checkClusterName(name));
  if (name !== undefined && flags.restore !== undefined)
    throw usageError('--name does not go with --restore, which takes the name from the backup');
  if (flags.context !== undefined && !isClusterName(flags.context))
    throw usageError('a context name has up to 64 letters, digits, "_", "." and "-"');
  const wishes = parseWishes(flags, hosts);
  const { restore: location, passwordFile, env, envFile, snapshot, rehearse } = flags;
  if (
    location === undefined &&
    (passwordFile ?? env ?? envFile ?? snapshot ?? rehearse) !== undefined
  )
    throw usageError(
      '--password-file, --env, --env-file, --snapshot and --rehearse need --restore',
    );
  const { advertiseAddr: _, ...rest } = flags;
  const input = { hosts, wishes, flags: { ...rest, dryRun: flags.plan ?? flags.dryRun ?? false } };
  try {
    if (location === undefined) await setUp(context, ports, input, signal);
    else await restoreOnHosts(context, ports, { ...input, location }, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
    throw new CliError('interrupted: run the command again to continue', exitCodes.interrupted);
  }
}

async function setUp(
  context: CommandContext,
  ports: ClusterPorts,
  input: { readonly hosts: readonly string[]; readonly wishes: Wishes; readonly flags: UpFlags },
  signal: AbortSignal,
): Promise<void> {
  const { wishes, flags } = input;
  const { survey, name } = await findHosts(context, ports, input, signal);
  const whole = await planCluster(survey, { ...ports, clock: context.clock }, wishes, signal);
  const canConfirm = flags.yes === true || context.terminal.isInteractive();
  const plan = canConfirm || flags.dryRun === true ? whole : withoutOptionalTools(whole);
  const saved = planContext(ports, survey, plan, name);
  if (survey.cluster === undefined) await checkContextFree(ports, saved.name, signal);
  const clusterName = await nameOf(context, { survey, saved, wanted: flags.name }, signal);
  const switchesApi = plan.api === !survey.cluster?.hasApi;
  const changes = switchesApi || plan.hosts.some((host) => stepsOf(host).length > 0);
  context.out(
    `${headline(ports, survey, { ...saved, clusterName }, changes)}\n\n${renderPlan(plan)}\n`,
  );
  if (flags.dryRun === true) return;
  if (switchesApi || plan.hosts.some(needsConsent))
    await confirm(
      context,
      { consequences: [], question: 'Continue?', yes: flags.yes, isElsewhere: true },
      signal,
    );
  const builder = new ClusterBuilder(context, ports, signal);
  await builder.prepare(plan.hosts);
  const cluster = survey.cluster ?? (await builder.create(plan.hosts, clusterName));
  const isNew = survey.cluster === undefined || survey.record?.isUnfinished === true;
  await builder.complete(cluster, { survey, plan, saved, isNew });
  await checkCluster(context, { cluster, plan }, signal);
}

/** The name that the cluster has, which may be empty, or that a new one gets. */
async function nameOf(
  context: CommandContext,
  {
    survey: { cluster },
    saved,
    wanted,
  }: { readonly survey: Survey; readonly saved: ContextPlan; readonly wanted: string | undefined },
  signal: AbortSignal,
): Promise<string> {
  if (cluster === undefined) return wanted ?? saved.name;
  const { Name } = await askIdentity({ ...context, api: cluster.api }, signal);
  if (wanted !== undefined && wanted !== Name)
    refuseAny([
      `the hosts or the context "${saved.name}" belong to a cluster ${Name ? `named ${printable(Name)}` : 'without a name'}. Leave out --name, or first run "shoal cluster rename ${wanted}" on that cluster`,
    ]);
  return Name;
}

/** Surveys the hosts. `name` is the context that the user has given or meant. */
async function findHosts(
  context: CommandContext,
  ports: ClusterPorts,
  { hosts, flags }: { readonly hosts: readonly string[]; readonly flags: UpFlags },
  signal: AbortSignal,
): Promise<{ readonly survey: Survey; readonly name: string | undefined }> {
  const { context: name, currentContext: current, yes = false } = flags;
  const survey = await surveyHosts(ports, hosts, name, signal);
  const isOpen = survey.cluster === undefined && name === undefined && current !== undefined;
  if (!isOpen || !(await meansCurrentCluster(context, ports, { survey, current, yes }, signal)))
    return { survey, name };
  return { survey: await surveyHosts(ports, hosts, current, signal), name: current };
}

/** Runs the doctor. A run that has added hosts does not fail because of a node that was down before, and no run because of a failed join's entry. */
async function checkCluster(
  context: CommandContext,
  { cluster, plan }: { readonly cluster: RunningCluster; readonly plan: Plan },
  signal: AbortSignal,
): Promise<void> {
  const report = await callRoute({ ...context, api: cluster.api }, 'GET /shoal/doctor', {}, signal);
  context.out(renderDoctor(report));
  if (report.Status !== 'fail') return;
  const hasAdded = plan.hosts.some(({ isNew }) => isNew);
  const dead = cluster.members.filter(
    ({ state, hostname }) => hasAdded && state === 'down' && hostname !== '',
  );
  const { members } = await readCluster(cluster.api, signal);
  const excused = [...dead, ...members.filter((one) => isFailedJoin(one, []))];
  const names = new Set(
    report.Nodes.filter(({ ID }) => excused.some(({ id }) => id === ID)).map(({ Name }) => Name),
  );
  const isExcused = report.Checks.flatMap(({ Findings }) => Findings)
    .filter(({ Status }) => Status === 'fail')
    .every(({ Nodes }) => Nodes.length > 0 && Nodes.every((name) => names.has(name)));
  if (!isExcused) throw new CliError('');
  for (const { id, hostname } of dead)
    context.out(
      `${printable(`The old node ${hostname} is still down. If it is gone for good, run: shoal cluster rm ${id}`)}\n`,
    );
}

/** A new cluster on a context's reinstalled host must not take the context from the managers that remain. */
async function checkContextFree(
  { settings }: ClusterPorts,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const api = settings.context(name)?.api;
  if (api === undefined || (await orFailure(readCluster(api, signal))) instanceof CliError) return;
  refuseAny([
    `context "${name}" has a running cluster. To add the hosts to it, give --context ${name}; for a new cluster, give another name`,
  ]);
}

function planContext(
  { settings }: ClusterPorts,
  { record }: Survey,
  { hosts }: Plan,
  given: string | undefined,
): ContextPlan {
  const manager = hosts.find(({ role }) => role === 'manager');
  const hostname = manager?.host.hostname ?? '';
  const name = given ?? record?.context ?? (isClusterName(hostname) ? hostname : 'cluster');
  const present = settings.context(name)?.host;
  const destinations = [
    ...hosts.map(({ destination }) => destination),
    ...(record?.destinations.values() ?? []),
  ];
  if (present === undefined && manager === undefined)
    refuseAny([`context "${name}" does not exist; name a manager too`]);
  // The survey has used a given context to find the cluster.
  if (
    present !== undefined &&
    given === undefined &&
    name !== record?.context &&
    !destinations.some((each) => present === `ssh://${each}`)
  )
    refuseAny([
      `context "${name}" exists, and leads to ${printable(present)}. Choose a name with --context, or run "shoal context rm ${name}"`,
    ]);
  return { name, host: present === undefined ? `ssh://${manager?.destination ?? ''}` : undefined };
}

function headline(
  { settings, packages }: ClusterPorts,
  { cluster }: Survey,
  { name, clusterName }: ContextPlan & { readonly clusterName: string },
  changes: boolean,
): string {
  if (cluster !== undefined)
    return `The cluster ${clusterName && `${printable(clusterName)} `}of context "${name}" ${changes ? 'changes as follows' : 'needs no change'}.`;
  const hint =
    settings.records().size === 0
      ? ''
      : ' To add hosts to an existing cluster, give its --context.';
  return `A new cluster of Shoal ${packages.version}, with the name ${clusterName} and the context "${name}".${hint}`;
}
