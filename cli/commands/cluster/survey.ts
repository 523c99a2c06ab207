/** The first phase of `cluster up`: inspects the hosts and finds their cluster. It changes nothing. */
import { printable } from '../../render/text.ts';
import type { InfoView } from '../../render/views.ts';
import { CliError, DaemonError } from '../context.ts';
import { reasonOf } from '../outage.ts';
import { SshError } from '../ssh-port.ts';
import { type HostFacts, inspectHost } from './host-facts.ts';
import { readCluster, type RunningCluster } from './membership.ts';
import { askInfo, orFailure } from './node-hosts.ts';
import type { ClusterPorts, ClusterRecord } from './ports.ts';

export interface Host extends HostFacts {
  /** What the daemon of a node says of itself. Undefined on a host that is in no cluster, or whose daemon is stopped. */
  readonly info: InfoView | undefined;
}

export interface Survey {
  /** The named hosts that could be inspected. */
  readonly hosts: readonly Host[];
  /** Why the others could not, one line each. */
  readonly failures: readonly string[];
  /** Undefined if the hosts are to form a new cluster. */
  readonly cluster: RunningCluster | undefined;
  readonly record: ClusterRecord | undefined;
  /** The recorded nodes that were not named and could be inspected. */
  readonly others: readonly Host[];
}

/** The results of work on several hosts, and a line for each host on which it failed. */
export interface Outcomes<Result> {
  readonly results: readonly Result[];
  readonly failures: readonly string[];
}

/** Works on all hosts in parallel, and waits for all even if one fails. */
export async function onEach<Item extends { readonly destination: string }, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Outcomes<Result>> {
  const results: Result[] = [];
  const failures: string[] = [];
  for (const [index, outcome] of (await Promise.allSettled(items.map(work))).entries()) {
    if (outcome.status === 'fulfilled') results.push(outcome.value);
    else if (!(outcome.reason instanceof CliError)) throw outcome.reason;
    else {
      const prefix = `${printable(items[index]?.destination ?? '')}: `;
      const cause = reasonOf(outcome.reason);
      failures.push(cause.startsWith(prefix) ? cause : prefix + cause);
    }
  }
  return { results, failures };
}

/** @param contextName the value of `--context` */
export async function surveyHosts(
  ports: ClusterPorts,
  destinations: readonly string[],
  contextName: string | undefined,
  signal: AbortSignal,
): Promise<Survey> {
  const { results: hosts, failures } = await inspectHosts(ports, destinations, signal);
  const cluster = await findCluster(ports, { hosts, destinations, contextName }, signal);
  const record = cluster && ports.settings.records().get(cluster.id);
  const unnamed = (cluster?.members ?? [])
    .filter(({ id }) => !hosts.some(({ info }) => info?.nodeId === id))
    .flatMap(({ id }) => record?.destinations.get(id) ?? [])
    .filter((destination) => !destinations.includes(destination));
  // A dead node and its replacement may have one destination.
  const others = await inspectHosts(ports, [...new Set(unnamed)], signal);
  return { hosts, failures, cluster, record, others: others.results };
}

export function inspectHosts(
  ports: ClusterPorts,
  destinations: readonly string[],
  signal: AbortSignal,
): Promise<Outcomes<Host>> {
  return onEach(
    destinations.map((destination) => ({ destination })),
    ({ destination }) => inspect(ports, destination, signal),
  );
}

async function inspect(
  { ssh }: ClusterPorts,
  destination: string,
  signal: AbortSignal,
): Promise<Host> {
  const facts = await inspectHost(ssh, destination, signal);
  const bare = { ...facts, info: undefined };
  if (facts.version === '') return bare;
  // The daemon is asked even without an identity file, because it may have another data root.
  const info = await orFailure(askInfo(ssh.api(destination), signal));
  if (!(info instanceof CliError))
    return facts.hasIdentity || info.nodeId !== '' ? { ...facts, hasIdentity: true, info } : bare;
  if (!facts.hasIdentity || (info instanceof SshError && info.failure === 'noDaemon')) return bare;
  throw info;
}

interface Clues {
  readonly hosts: readonly Host[];
  readonly destinations: readonly string[];
  readonly contextName: string | undefined;
}

/**
 * Finds the cluster that gets the hosts: that of `--context`, of the first host, or one that the user has set up before.
 * Any other cluster is a stranger, which must not receive hosts by accident.
 */
async function findCluster(
  { ssh, settings }: ClusterPorts,
  { hosts, destinations, contextName }: Clues,
  signal: AbortSignal,
): Promise<RunningCluster | undefined> {
  const saved = contextName === undefined ? undefined : settings.context(contextName);
  const savedAt = destinations.find((destination) => saved?.host === `ssh://${destination}`);
  if (saved !== undefined && savedAt === undefined) {
    return await readCluster(saved.api, signal).catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      throw new CliError(
        `cannot read the cluster of context "${contextName ?? ''}": ${reasonOf(error)}\nFor a new cluster, choose another name with --context`,
      );
    });
  }
  const first = hosts.find(({ destination }) => destination === (savedAt ?? destinations[0]));
  // The context's own host may have been reinstalled, while other managers still serve the context.
  if (saved !== undefined) {
    const cluster = await orFailure(readCluster(saved.api, signal));
    if (!(cluster instanceof CliError)) return cluster;
  }
  const records = settings.records();
  const managers = hosts.filter(({ info }) => info?.isManager === true);
  for (const { destination } of new Set([
    ...managers.filter((each) => each === first),
    ...managers,
  ])) {
    const cluster = await readCluster(ssh.api(destination), signal).catch((error: unknown) => {
      throw error instanceof DaemonError ? new CliError(`${destination}: ${error.detail}`) : error;
    });
    const isFirsts = cluster.members.some(({ id }) => id === first?.info?.nodeId);
    if (isFirsts || (first?.hasIdentity !== true && records.has(cluster.id))) return cluster;
  }
  // Of a recorded cluster, only workers were named.
  for (const [id, { context, destinations: known }] of records) {
    if (!hosts.some(({ info }) => known.has(info?.nodeId ?? ''))) continue;
    const api = settings.context(context)?.api;
    const cluster = api && (await readCluster(api, signal));
    if (cluster?.id === id) return cluster;
  }
  return undefined;
}
