import { printable } from '../../render/text.ts';
import { type InfoView, readInfo } from '../../render/views.ts';
import { CliError, type DaemonApi } from '../context.ts';
import { reasonOf } from '../outage.ts';
import { getDocker } from '../resources.ts';
import { parseDestination, SshError } from '../ssh-port.ts';
import { ManagerLink } from './manager-link.ts';
import type { ClusterPorts } from './ports.ts';
import type { RollNode } from './roll-nodes.ts';

export interface HostHints {
  /** The destinations on the command line. */
  readonly hosts: readonly string[];
  /** The destination of the daemon's address, if that starts with `ssh://`. */
  readonly entry: string | undefined;
  readonly sshUser: string | undefined;
  /** The context's addresses of each manager, by node id. */
  readonly learnt?: ReadonlyMap<string, readonly string[]> | undefined;
}

type Ports = Pick<ClusterPorts, 'ssh' | 'settings'>;
/** What a host's daemon says of itself, or why it says nothing. */
type Identity = InfoView | CliError;

export function askInfo(api: DaemonApi, signal: AbortSignal): Promise<InfoView> {
  return getDocker(api, '/info', signal).then(readInfo);
}

/** Returns an expected failure as a value. */
export function orFailure<Result>(result: Promise<Result>): Promise<Result | CliError> {
  return result.catch((error: unknown) => {
    if (error instanceof CliError) return error;
    throw error;
  });
}

/** Finds the ssh destination of each node. A destination counts only if its daemon has the node's id. */
export class NodeHosts {
  readonly link: ManagerLink;
  readonly #ports: Ports;
  readonly #hints: HostHints;
  readonly #named: ReadonlyMap<string, Identity>;
  readonly #found = new Map<string, string>();

  private constructor(
    ports: Ports,
    hints: HostHints,
    { link, named }: { readonly link: ManagerLink; readonly named: ReadonlyMap<string, Identity> },
  ) {
    this.#ports = ports;
    this.#hints = hints;
    this.#named = named;
    this.link = link;
  }

  /** The cluster is that of `api`. If that is no working manager, a named host or a recorded node of its cluster takes its place. */
  static async open(
    api: DaemonApi,
    ports: Ports,
    hints: HostHints,
    signal: AbortSignal,
  ): Promise<NodeHosts> {
    const { ssh, settings } = ports;
    const { hosts, entry } = hints;
    const identify = async (host: string): Promise<readonly [string, Identity]> => [
      host,
      await orFailure(askInfo(ssh.api(host), signal)),
    ];
    const own = await orFailure(askInfo(api, signal));
    const named = new Map(await Promise.all(hosts.map(identify)));
    if (isManager(own)) {
      const link = new ManagerLink({ ...own, api });
      return new NodeHosts(ports, { ...hints, learnt: api.managerAddresses?.() }, { link, named });
    }
    const recorded = [...settings.records().values()]
      .map(({ destinations }) => destinations)
      .find((all) => entry !== undefined && [...all.values()].includes(entry));
    for (const host of [
      ...hosts,
      ...[...(recorded?.values() ?? [])].filter((one) => one !== entry),
    ]) {
      const info = named.get(host) ?? (await identify(host))[1];
      // A recorded address may have gone to a node of another cluster.
      if (!isManager(info) || !(named.has(host) || recorded?.has(info.nodeId))) continue;
      const link = new ManagerLink({ ...info, api: ssh.api(host) });
      return new NodeHosts(ports, hints, { link, named });
    }
    const causes = (hosts.length === 0 ? [['the daemon', own] as const] : [...named]).map(
      ([host, info]) => (info instanceof CliError ? reasonOf(info) : describe(host, info)),
    );
    throw new CliError(
      [...causes, 'No manager responds. Name one, or wait until it is back'].join('\n'),
    );
  }

  /** Describes the named hosts that are not nodes of the cluster. @param isOneAway true to excuse those that do not respond */
  strangers(nodes: readonly RollNode[], isOneAway: boolean): readonly string[] {
    return [...this.#named].flatMap(([host, info]) => {
      if (info instanceof CliError) return isOneAway ? [] : [reasonOf(info)];
      if (nodes.some(({ id }) => id === info.nodeId)) return [];
      return [
        `${describe(host, info)}, and not a node of the cluster that --host or the context names`,
      ];
    });
  }

  /** The node's destination, if `locate` has found it. */
  known({ id }: RollNode): string | undefined {
    return this.#found.get(id);
  }

  /** Tries the named hosts, the record of `cluster up`, and the node's own address. @throws CliError */
  async locate(node: RollNode, signal: AbortSignal): Promise<string> {
    const known = this.known(node);
    if (known !== undefined) return known;
    const causes: string[] = [];
    for (const host of this.#candidates(node)) {
      const api = this.#ports.ssh.api(host);
      const info = await orFailure(askInfo(api, signal));
      if (info instanceof CliError) causes.push(reasonOf(info));
      else if (info.nodeId !== node.id) causes.push(describe(host, info));
      else {
        this.#found.set(node.id, host);
        if (node.manager !== undefined) this.link.add({ nodeId: node.id, api });
        return host;
      }
    }
    const reason = `cannot reach the node over ssh. Name its [USER@]HOST, or give --ssh-user${causes.map((cause) => `\n  ${cause}`).join('')}`;
    throw new SshError(node.name, 'unreachable', reason);
  }

  #candidates({ id, address }: RollNode): readonly string[] {
    const { hosts, entry, sshUser } = this.#hints;
    const named = [...this.#named];
    const own = named.find(([, info]) => !(info instanceof CliError) && info.nodeId === id);
    if (own !== undefined) return [own[0]];
    const silent = named.filter(([, info]) => info instanceof CliError).map(([host]) => host);
    const records = [...this.#ports.settings.records().values()];
    const recorded = records.flatMap(({ destinations }) => destinations.get(id) ?? []);
    const learnt = /^ssh:\/\/([^/]+)/.exec(this.#hints.learnt?.get(id)?.[0] ?? '')?.[1];
    const known = learnt ?? (id === this.link.firstId ? entry : undefined);
    const entered =
      known !== undefined && (known === entry || sshUser === undefined) ? [known] : [];
    const model = hosts[0] ?? entry;
    const user = sshUser ?? (model === undefined ? undefined : parseDestination(model).user);
    // An unspecified or loopback address would lead to this machine.
    const isUsable = !/^(?:$|0\.0\.0\.0$|127\.|\[::1?\])/.test(address);
    const derived = isUsable ? [user === undefined ? address : `${user}@${address}`] : [];
    return [...new Set([...recorded, ...entered, ...silent, ...derived])];
  }
}

function isManager(info: Identity): info is InfoView {
  return !(info instanceof CliError) && info.isManager;
}

function describe(host: string, info: InfoView): string {
  const { swarmState, hostname, nodeId } = info;
  const node = `the ${info.isManager ? 'manager' : 'worker'} ${hostname} (${nodeId})`;
  const state = swarmState === 'locked' ? 'locked: run "shoal unlock" there' : 'in no cluster';
  return printable(`${host} is ${nodeId === '' ? state : node}`);
}
