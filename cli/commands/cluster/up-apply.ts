/** The third phase of `cluster up`: carries out the plan. A later run finds out from the hosts what is left to do. */
import { rotateLogsLabel, apiLabel } from '../../../common/pure/labels/labels.ts';
import { defaultListenAddress, defaultApiPort } from '../../../common/pure/net/node-address.ts';
import { printable } from '../../render/text.ts';
import type { InfoView } from '../../render/views.ts';
import { CliError, type CommandContext, DaemonError } from '../context.ts';
import { lastLine } from '../ssh-port.ts';
import { waitUntil } from '../waiter.ts';
import { apiListeners, ownProcess } from './firewall.ts';
import { installShoal, installTools, logPath, InstallError } from './install.ts';
import { type Member, readCluster, type RunningCluster } from './membership.ts';
import { askInfo, orFailure } from './node-hosts.ts';
import type { ClusterPorts } from './ports.ts';
import { grantScript, isGrantable } from './socket-access.ts';
import { onEach, type Survey, type Outcomes } from './survey.ts';
import { isClusterEncrypted, missingTunnel } from './up-encryption.ts';
import { isWireGuard, toolList } from './tools.ts';
import type { ContextPlan, HostPlan, Plan } from './up-plan.ts';
import { deadlines } from '../../deadlines.ts';
import { logEnd } from './host-log.ts';
import { reasonOf } from '../outage.ts';
import { getDocker } from '../resources.ts';

const joinHint =
  "If the nodes cannot reach each other at the addresses in the plan, check their firewall rules and your provider's firewall, or choose others with --advertise-addr.";

const hostWait = { timeoutMs: deadlines.hostStallMs, isStallLimit: true, expectsRestart: true };

/** Succeeds if the daemon listens on the remote API's port, or has an address of its own for it. */
const servesApiScript = `grep -q '^ *SHOAL_API_ADDR=.' /etc/default/shoal ||
${apiListeners} | grep -q ${ownProcess}`;

interface Decisions {
  readonly survey: Survey;
  readonly plan: Plan;
  readonly saved: ContextPlan;
  /** True for a new cluster, whose join tokens are rotated once its hosts have joined. */
  readonly isNew?: boolean;
}

export class ClusterBuilder {
  readonly #context: CommandContext;
  readonly #ports: ClusterPorts;
  readonly #signal: AbortSignal;

  constructor(context: CommandContext, ports: ClusterPorts, signal: AbortSignal) {
    this.#context = context;
    this.#ports = ports;
    this.#signal = signal;
  }

  /** Installs, opens the firewalls and starts the daemons, on all hosts in parallel. */
  async prepare(hosts: readonly HostPlan[]): Promise<void> {
    // A package that cannot be built must not leave some hosts changed.
    for (const { host } of hosts.filter(({ installs }) => installs))
      await this.#ports.packages.read(host.architecture);
    await this.#onAll(hosts, (plan) => this.#prepareHost(plan));
  }

  /** Makes the first host the manager of a new cluster. */
  async create(hosts: readonly HostPlan[], name: string): Promise<RunningCluster> {
    const { results, failures } = await this.#step(hosts.slice(0, 1), async (first) => {
      const api = this.#ports.ssh.api(first.destination);
      const body = {
        ...addressesOf(first),
        ClusterName: name,
        Encrypt: first.isEncrypted,
        Spec: { Labels: { [rotateLogsLabel]: 'all' } },
      };
      await api.call({ method: 'POST', path: '/swarm/init', body }, this.#signal);
      this.#report(first, 'started the cluster');
      return await readCluster(api, this.#signal);
    });
    return results[0] ?? stop(failures);
  }

  /** Saves the context and the record, joins the hosts that are not members yet, and waits for their tunnels. */
  async complete(cluster: RunningCluster, decisions: Decisions): Promise<void> {
    const { survey, plan, saved } = decisions;
    const fresh = plan.hosts.filter(({ isNew }) => isNew);
    if (saved.host !== undefined) {
      const isCurrent = await this.#ports.settings.addContext(
        saved.name,
        saved.host,
        saved.replaces,
      );
      const use = isCurrent
        ? 'it is now the current one'
        : `choose it with "shoal context use ${saved.name}"`;
      this.#context.err(`Saved the context "${saved.name}"; ${use}.\n`);
    }
    const destinations = new Map(survey.record?.destinations);
    const record = async (isUnfinished = decisions.isNew): Promise<void> => {
      const { results } = await onEach(plan.hosts, async (host) => {
        const { nodeId } = host.host.info ?? (await this.#info(host));
        return [nodeId, host.destination] as const;
      });
      for (const [id, destination] of results) if (id !== '') destinations.set(id, destination);
      await this.#ports.settings.saveRecord(cluster.id, {
        context: saved.name,
        destinations,
        isUnfinished,
      });
    };
    // The first record lets a run after an interruption recognise the cluster.
    await record();
    // An earlier run has left these joins going on.
    const pending = plan.hosts.filter(
      ({ isNew, host }) => !isNew && host.info?.swarmState === 'pending',
    );
    try {
      await this.#join(
        cluster,
        survey.cluster === undefined ? fresh.slice(1) : [...pending, ...fresh],
      );
    } finally {
      if (fresh.length > 0 && !this.#signal.aborted) await record();
    }
    if (decisions.isNew) {
      await this.#updateSwarm(
        cluster,
        {},
        { rotateWorkerToken: 'true', rotateManagerToken: 'true' },
      );
      await record(false);
    }
    await this.#switchApi(cluster, plan);
    if (!(plan.isEncrypted ?? (await isClusterEncrypted(cluster.api, this.#signal)))) return;
    const planned = new Map(
      [...destinations].filter(([, one]) => plan.hosts.some((host) => host.destination === one)),
    );
    const whyNot = (): Promise<string | undefined> =>
      missingTunnel(this.#ports.ssh, cluster.api, planned, this.#signal);
    await waitUntil(this.#context, { ...hostWait, whyNot, pollMs: 1000 }, this.#signal);
  }

  async openFirewalls(hosts: readonly HostPlan[]): Promise<void> {
    await this.#onAll(hosts, (plan) => this.#openFirewall(plan));
  }

  /** Joins the managers one at a time, then the workers in parallel. The token travels in the API request, on ssh's standard input. */
  async #join(cluster: RunningCluster, hosts: readonly HostPlan[]): Promise<void> {
    const RemoteAddrs = cluster.members.flatMap(({ manager }) =>
      manager?.reachability === 'reachable' ? manager.address : [],
    );
    // The hosts share each poll, because sshd limits the sessions of a connection.
    let poll: Promise<RunningCluster> | undefined;
    const read = (): Promise<RunningCluster> =>
      (poll ??= readCluster(cluster.api, this.#signal).finally(() => (poll = undefined)));
    const joinHost = async (plan: HostPlan): Promise<void> => {
      const body = { ...addressesOf(plan), RemoteAddrs, JoinToken: cluster.tokens[plan.role] };
      const request = { method: 'POST', path: '/swarm/join', body } as const;
      const api = this.#ports.ssh.api(plan.destination);
      if (plan.isNew) await api.call(request, this.#signal).catch(unlessJoinGoesOn);
      let nodeId = '';
      await this.#until(plan, async () => {
        nodeId ||= (await this.#info(plan)).nodeId;
        const member = (await read()).members.find(({ id }) => id === nodeId);
        const lack = lackOf(member, plan);
        return lack && `it has joined, but ${lack}; see "shoal status" there`;
      });
      this.#report(plan, `joined as a ${plan.role}`);
    };
    const managers = hosts.filter(({ role }) => role === 'manager').map((plan) => [plan]);
    const failures: string[] = [];
    for (const batch of [...managers, hosts.filter(({ role }) => role === 'worker')])
      failures.push(...(await this.#step(batch, joinHost)).failures);
    if (failures.length > 0) stop([...failures, joinHint]);
  }

  async #updateSwarm(
    { api }: RunningCluster,
    labels: Readonly<Record<string, string>>,
    rotations: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const { Spec, Version } = (await getDocker(api, '/swarm', this.#signal)) ?? {};
    const body = { ...Spec, Labels: { ...Spec?.Labels, ...labels } };
    const query = { ...rotations, version: String(Version?.Index) };
    await api.call({ method: 'POST', path: '/swarm/update', query, body }, this.#signal);
  }

  /** Sets the cluster's label, which every manager follows without a restart. */
  async #switchApi(cluster: RunningCluster, plan: Plan): Promise<void> {
    const { hasApi } = cluster;
    if (plan.api === !hasApi)
      await this.#updateSwarm(cluster, { [apiLabel]: plan.api ? 'on' : 'off' });
    // The request above may have used that port.
    await this.#onAll(plan.hosts, async (host) => {
      for (const line of host.apiClosingCommands)
        await this.#run(host, `cannot close port ${defaultApiPort}`, line);
    });
    const managers = plan.hosts.filter(({ role }) => role === 'manager' && (plan.api ?? hasApi));
    const why = `it does not serve the remote API, which needs port ${defaultApiPort}`;
    await this.#onAll(managers, (host) =>
      this.#until(host, async () => {
        const check = { script: servesApiScript };
        const { code } = await this.#ports.ssh.run(host.destination, check, this.#signal);
        return code === 0 ? undefined : why;
      }),
    );
  }

  /** Like `onEach`, and adds the end of the host's log to a failure. */
  #step<Result>(
    hosts: readonly HostPlan[],
    work: (plan: HostPlan) => Promise<Result>,
  ): Promise<Outcomes<Result>> {
    return onEach(hosts, async (plan) => {
      const result = await orFailure(work(plan));
      if (!(result instanceof CliError)) return result;
      const log = await logEnd(this.#ports.ssh, plan.destination, result, this.#signal);
      throw new CliError(reasonOf(result) + log);
    });
  }

  async #onAll(hosts: readonly HostPlan[], work: (plan: HostPlan) => Promise<void>): Promise<void> {
    const { failures } = await this.#step(hosts, work);
    if (failures.length > 0) stop(failures);
  }

  #info({ destination }: HostPlan): Promise<InfoView> {
    return askInfo(this.#ports.ssh.api(destination), this.#signal);
  }

  async #prepareHost(plan: HostPlan): Promise<void> {
    const { destination, host, installsRestic: withRestic = false } = plan;
    if (plan.installs) {
      const { architecture, hasEngine } = host;
      this.#report(plan, 'installing');
      const installation = { destination, architecture, withEngine: !hasEngine, withRestic };
      await installShoal(this.#ports, installation, this.#signal);
      this.#report(plan, `installed Shoal ${this.#ports.packages.version}`);
    }
    if (plan.tools.length > 0) await this.#installTools(plan);
    await this.#openFirewall(plan);
    // The engine's own API has the same port, and may rely on the firewall.
    const taken = `opening port ${defaultApiPort} would expose another program`;
    if (plan.apiCommands.length > 0)
      await this.#run(plan, taken, `! ${apiListeners} | grep -v ${ownProcess} >&2`);
    for (const line of plan.apiCommands) await this.#run(plan, 'cannot open the firewall', line);
    await this.#grantSocket(plan);
    if (!plan.isNew) return;
    // The unit also starts the engine.
    await this.#run(plan, 'cannot start Shoal', 'systemctl -q enable --now shoal');
    await this.#until(plan, async () =>
      (await this.#info(plan)).engineVersion === ''
        ? 'its Docker Engine does not respond; see "systemctl status docker" there'
        : undefined,
    );
  }

  async #grantSocket(plan: HostPlan): Promise<void> {
    const { grant } = plan.host;
    if (!isGrantable(grant)) return;
    const what = printable(`${grant.user} to the group ${grant.group}`);
    await this.#run(plan, `cannot add ${what}`, grantScript(grant));
    // Only a new login has the group.
    this.#ports.ssh.disconnect(plan.destination);
    this.#report(plan, `added ${what}`);
  }

  async #installTools(plan: HostPlan): Promise<void> {
    const lacking = await installTools(this.#ports.ssh, plan.destination, plan.tools, this.#signal);
    const installed = plan.tools.filter((name) => !lacking.includes(name));
    if (installed.length > 0) this.#report(plan, `installed ${installed.join(', ')}`);
    if (lacking.length === 0) return;
    const failure = `cannot install ${toolList(lacking)}; see ${logPath} there`;
    if (plan.isEncrypted && lacking.some(isWireGuard))
      throw new InstallError(
        `${failure}. A new cluster does without WireGuard if you give --no-encrypt`,
      );
    this.#report(plan, `WARNING: ${failure}`);
  }

  async #openFirewall(plan: HostPlan): Promise<void> {
    const { host, firewallCommands } = plan;
    if (firewallCommands.length > 0) {
      await this.#run(plan, 'cannot open the firewall', firewallCommands.join(' &&\n'));
      this.#report(plan, `admitted the other nodes in ${host.firewall?.kind ?? ''}`);
    }
  }

  async #run({ destination }: HostPlan, failure: string, script: string): Promise<void> {
    const { code, stderr } = await this.#ports.ssh.run(destination, { script }, this.#signal);
    if (code !== 0) throw new CliError(`${failure}: ${lastLine(stderr)}`);
  }

  #until(plan: HostPlan, whyNot: () => Promise<string | undefined>): Promise<void> {
    const context = {
      ...this.#context,
      err: (text: string): void => this.#report(plan, text.trim()),
    };
    return waitUntil(context, { ...hostWait, whyNot }, this.#signal);
  }

  #report({ destination }: HostPlan, text: string): void {
    this.#context.err(`${printable(destination)}: ${text}\n`);
  }
}

export function addressesOf({ address }: HostPlan): Readonly<Record<string, string>> {
  return { ListenAddr: defaultListenAddress, AdvertiseAddr: address };
}

/** Says what a node that has joined still lacks. */
function lackOf(member: Member | undefined, { role }: HostPlan): string | undefined {
  if (member === undefined || member.hostname === '') return 'has not connected';
  if (member.state !== 'ready') return 'is not ready';
  const isDone = role === 'worker' || member.manager?.reachability === 'reachable';
  return isDone ? undefined : 'its manager cannot be reached';
}

/** Rethrows an error of a join, unless the node has been admitted and is still starting. */
function unlessJoinGoesOn(error: unknown): void {
  if (!(error instanceof DaemonError && error.code === 'timeout' && error.status === 503))
    throw error;
}

function stop(failures: readonly string[]): never {
  throw new CliError(
    [...failures, 'Remove the cause and run the command again to continue.'].join('\n'),
  );
}
