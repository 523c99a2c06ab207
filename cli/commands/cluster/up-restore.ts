/** `cluster up --restore`: the first host restores the cluster from its backup location, and the others join it. */
import { defaultDataPathPort } from '../../../common/pure/net/data-plane.ts';
import { printable } from '../../render/text.ts';
import {
  confirmRestore,
  type LocationFlags,
  readRestoreRequest,
  resumeRestore,
  startRestore,
  watchRestore,
} from '../backups/cluster-restore.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext, DaemonError } from '../context.ts';
import { runDoctor } from '../swarm/doctor.ts';
import { callRoute } from '../shoal-api.ts';
import { readCluster, type RunningCluster } from './membership.ts';
import type { ClusterPorts } from './ports.ts';
import { contextNotice, restoredContext } from './restored-context.ts';
import { inspectHosts, type Survey } from './survey.ts';
import { addressesOf, ClusterBuilder } from './up-apply.ts';
import {
  firewallCommandsOf,
  type Plan,
  planCluster,
  refuseAny,
  renderPlan,
  stepsOf,
} from './up-plan.ts';
import type { Wishes } from './wishes.ts';

interface UpRestore {
  readonly hosts: readonly string[];
  readonly location: string;
  readonly wishes: Wishes;
  readonly flags: LocationFlags & { readonly context?: string | undefined };
}

/** On hosts where the same command was interrupted, it continues. @throws CliError */
export async function restoreOnHosts(
  context: CommandContext,
  ports: ClusterPorts,
  input: UpRestore,
  signal: AbortSignal,
): Promise<void> {
  const { hosts, location, wishes, flags } = input;
  const source = { location, flags: { ...flags, nodes: hosts.length } };
  const given = await readRestoreRequest(context, source, signal);
  const survey = await surveyForRestore(context, ports, hosts, signal);
  const plan = withRestic(
    await planCluster(survey, { ...ports, clock: context.clock }, wishes, signal),
  );
  const first = plan.hosts.find(({ role }) => role === 'manager');
  if (first === undefined) throw new CliError('name a manager too');
  const wanted = { given: flags.context, isRehearsal: flags.rehearse === true, first, hosts };
  const notice = contextNotice(ports.settings, wanted);
  const kind = flags.rehearse === true ? 'rehearsal' : 'restore';
  const headline = survey.cluster
    ? `The ${kind} has begun on these hosts.`
    : `A ${kind} with Shoal ${ports.packages.version}. Once ${printable(first.destination)} is set up, it shows what the backups hold.`;
  context.out(`${headline}${notice}\n\n${renderPlan(plan)}\n`);
  const remote = { ...context, api: survey.cluster?.api ?? ports.ssh.api(first.destination) };
  const request = { ...given, ...addressesOf(first) };
  if (flags.dryRun === true) {
    if (!survey.cluster && !first.installs)
      await confirmRestore(remote, { request, flags }, signal);
    return;
  }
  if (plan.hosts.some((host) => stepsOf(host).length > 0))
    await confirm(
      context,
      { consequences: [], question: 'Continue?', yes: flags.yes, isElsewhere: true },
      signal,
    );
  // The daemon refuses another location or snapshot, so this comes before any change.
  if (survey.cluster) await resumeRestore(remote, source, signal);
  const builder = new ClusterBuilder(context, ports, signal);
  await builder.prepare(plan.hosts);
  if (!survey.cluster) {
    const confirmed = await confirmRestore(remote, { request, flags }, signal);
    if (confirmed === undefined) return;
    await startRestore(remote, confirmed, signal);
  }
  const cluster = survey.cluster ?? (await readCluster(remote.api, signal));
  if (!survey.cluster && cluster.dataPathPort !== defaultDataPathPort) {
    const withPort = { ...cluster, members: [] };
    await builder.openFirewalls(
      plan.hosts.map((host) => ({ ...host, firewallCommands: firewallCommandsOf(host, withPort) })),
    );
  }
  const saved = restoredContext(ports.settings, wanted, cluster.id);
  await builder.complete(cluster, { survey, plan, saved });
  await watchRestore(remote, signal);
  await runDoctor(remote, {}, signal);
}

/** Only the named hosts are asked, because the user's contexts and records lead to the old cluster. */
async function surveyForRestore(
  context: CommandContext,
  ports: ClusterPorts,
  destinations: readonly string[],
  signal: AbortSignal,
): Promise<Survey> {
  const { results: hosts, failures } = await inspectHosts(ports, destinations, signal);
  const manager = hosts.find(({ info }) => info?.isManager === true);
  const hasBlankHosts = hosts.some(({ hasIdentity }) => !hasIdentity);
  const found =
    manager &&
    (await restoredCluster(
      { ...context, api: ports.ssh.api(manager.destination) },
      { destination: manager.destination, hasBlankHosts },
      signal,
    ));
  // The new hosts may have the names and the addresses of the lost nodes.
  const members = (found?.members ?? []).filter(
    ({ id, state }) => state === 'ready' || hosts.some(({ info }) => info?.nodeId === id),
  );
  refuseAny(
    hosts
      .filter(({ info }) => info?.swarmState === 'active')
      .filter(({ info }) => !members.some(({ id }) => id === info?.nodeId))
      .map(
        ({ destination }) =>
          `${printable(destination)}: it is in a Shoal cluster, and a restore needs hosts that are in none. Leave it out, or run "shoal leave" there`,
      ),
  );
  return {
    hosts,
    failures,
    cluster: found && { ...found, members },
    record: undefined,
    others: [],
  };
}

/** Undefined unless the manager's cluster comes from a restore. */
async function restoredCluster(
  remote: CommandContext,
  { destination, hasBlankHosts }: { readonly destination: string; readonly hasBlankHosts: boolean },
  signal: AbortSignal,
): Promise<RunningCluster | undefined> {
  try {
    const { Ended } = await callRoute(remote, 'GET /shoal/restore', {}, signal);
    if (Ended && hasBlankHosts)
      refuseAny([
        `${printable(destination)}: the restore of its cluster has ended. To add hosts to that cluster, leave out --restore`,
      ]);
    return await readCluster(remote.api, signal);
  } catch (error) {
    if (!(error instanceof DaemonError)) throw error;
    if (error.status < 500) return undefined;
    throw new CliError(printable(`${destination}: it is in a Shoal cluster: ${error.detail}`));
  }
}

function withRestic(plan: Plan): Plan {
  const lacking = plan.hosts.filter(({ isNew, host }) => isNew && !host.hasRestic);
  refuseAny(
    lacking
      .filter(({ installs, host }) => !installs && !host.isPackaged)
      .map(
        ({ destination }) => `${printable(destination)}: a restore needs restic. Install it there`,
      ),
  );
  const hosts = plan.hosts.map((host) =>
    lacking.includes(host) ? { ...host, installs: true, installsRestic: true } : host,
  );
  return { ...plan, hosts };
}
