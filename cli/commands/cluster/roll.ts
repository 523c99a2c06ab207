import { withDeadline } from '../../../common/run/deadline.ts';
import { printable } from '../../render/text.ts';
import { whyAddressWaits } from '../address/moving.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext, exitCodes, usageError } from '../context.ts';
import { askList, filterQuery, getNode, getDocker } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { parseDurationNanoseconds } from '../service/spec/quantities.ts';
import { parseDestination } from '../ssh-port.ts';
import { ClusterLock } from './lock.ts';
import { askInfo, NodeHosts, orFailure } from './node-hosts.ts';
import type { ClusterPorts } from './ports.ts';
import { readRollNode, type RollNode, whyNeeded, whyUnhealthy } from './roll-nodes.ts';
import type { ServiceCondition } from '../../../proto/http/conditions.ts';
import { reasonOf } from '../outage.ts';
import { waitUntil } from '../waiter.ts';
import { hasCopyOn, listPairs, untilInSync } from '../node/standbys.ts';
import { logEnd } from './host-log.ts';
import { askName, planHeadline } from '../cluster-name.ts';

export interface RollFlags {
  readonly node?: readonly string[];
  readonly skip?: readonly string[];
  readonly sshUser?: string;
  readonly timeout: string;
  /** Only `cluster reboot` has it. */
  readonly drainDelay?: string;
  /** Only `cluster rm` has it. */
  readonly abandonData?: boolean;
  readonly plan?: boolean;
  readonly yes?: boolean;
}

export interface RollRequest {
  readonly hosts: readonly string[];
  /** The destination of the daemon's address, if that starts with `ssh://`. */
  readonly entry: string | undefined;
  readonly flags: RollFlags;
}

/** The number of running tasks that each service must have again, by service id. */
export type Baseline = ReadonlyMap<string, number>;

const pollMs = 500;
/** Time for the controllers to act on a node's return, before the counts of tasks are read. */
const settleMs = 2000;
const cleanUpMs = 10_000;

interface RollParts {
  readonly context: CommandContext;
  readonly ports: ClusterPorts;
  readonly hosts: NodeHosts;
  readonly flags: RollFlags;
  readonly timeoutMs: number;
  readonly lock: ClusterLock;
}

/** The steps that `cluster upgrade`, `reboot` and `rm` share, which take one node at a time out of service. */
export class Roll {
  /** Its `api` survives the restart of a manager. */
  readonly context: CommandContext;
  readonly ports: ClusterPorts;
  readonly hosts: NodeHosts;
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
  readonly #flags: RollFlags;
  readonly #lock: ClusterLock;
  #unlockKey = '';

  private constructor({ context, ports, hosts, flags, timeoutMs, lock }: RollParts) {
    this.context = { ...context, api: hosts.link };
    this.ports = ports;
    this.hosts = hosts;
    this.signal = lock.signal;
    this.#lock = lock;
    this.#flags = flags;
    this.timeoutMs = timeoutMs;
  }

  /** Runs `work` under the cluster's lock, unless only the plan is asked for. */
  static async run(
    context: CommandContext,
    ports: ClusterPorts,
    request: RollRequest & { readonly verb: string; readonly signal: AbortSignal },
    work: (roll: Roll) => Promise<void>,
  ): Promise<void> {
    const { hosts: named, entry, flags, verb, signal } = request;
    const { sshUser } = flags;
    for (const host of named) parseDestination(host);
    if (sshUser !== undefined && !/^\w[\w.@-]*$/.test(sshUser))
      throw usageError(`--ssh-user "${printable(sshUser)}" is not a user name`);
    const timeoutMs = parseDurationNanoseconds('--timeout', flags.timeout) / 1e6;
    if (timeoutMs < 1000) throw usageError('--timeout must be at least 1s');
    const hints = { hosts: named, entry, sshUser };
    const hosts = await NodeHosts.open(context.api, ports, hints, signal);
    await using lock = new ClusterLock({ ...context, api: hosts.link }, ports.ownRun, signal);
    if (flags.plan !== true) await lock.acquire(verb);
    await work(new Roll({ context, ports, hosts, flags, timeoutMs, lock })).catch(
      (error: unknown) => {
        throw lock.loss ?? error;
      },
    );
  }

  /**
   * Runs an idempotent action at the end, also after an interruption, unless the lock is another run's. It outlasts an outage of `outageMs`.
   * @returns its failure
   */
  async cleanUp(
    action: (signal: AbortSignal) => Promise<undefined>,
    outageMs: number,
  ): Promise<CliError | undefined> {
    if (this.#flags.plan === true) return undefined;
    const { context } = this;
    const error = (): Error => new CliError('the cluster does not respond');
    const { signal: never } = new AbortController();
    const limit = { clock: context.clock, durationMs: outageMs + cleanUpMs, error, signal: never };
    const failure = await orFailure(
      withDeadline(limit, async (signal) => {
        const whyNot = (): Promise<undefined> =>
          this.#lock.renew(signal).then(() => action(signal));
        await waitUntil(context, { whyNot, timeoutMs: outageMs, expectsRestart: true }, signal);
        return undefined;
      }),
    );
    return this.#lock.loss === undefined ? failure : undefined;
  }

  /** @throws CliError if this run no longer has the lock, for example after the laptop has slept */
  checkLock(): Promise<void> {
    return this.persist(() => this.#lock.renew());
  }

  async nodes(): Promise<readonly RollNode[]> {
    return (await askList(this.context, '/nodes', {}, this.signal)).map(readRollNode);
  }

  /** Applies `--node` and `--skip`. @param isOwed true for a node that only `--skip` leaves out */
  async select(
    nodes: readonly RollNode[],
    isOwed: (node: RollNode) => boolean = () => false,
  ): Promise<readonly RollNode[]> {
    const idsOf = (refs: readonly string[] = []): Promise<string[]> =>
      Promise.all(
        refs.map(async (ref) => (await getNode(this.context, ref, this.signal))?.ID ?? ''),
      );
    const only = await idsOf(this.#flags.node);
    const skipped = await idsOf(this.#flags.skip);
    return nodes.filter(
      (node) =>
        !skipped.includes(node.id) && (only.length === 0 || only.includes(node.id) || isOwed(node)),
    );
  }

  /**
   * Checks that each node is healthy and can be reached over ssh, and runs `inspect` on it.
   * @throws CliError with a line for each node that fails, and for each of `causes`
   */
  async survey<Facts>(
    nodes: readonly RollNode[],
    causes: readonly string[],
    inspect: (node: RollNode, destination: string) => Promise<Facts>,
  ): Promise<ReadonlyMap<string, Facts>> {
    const facts = new Map<string, Facts>();
    const check = async (node: RollNode): Promise<void> => {
      const why = whyUnhealthy(node);
      if (why !== undefined)
        throw new CliError(
          printable(`${why}. Bring it back, or leave it out with --skip ${node.name}`),
        );
      facts.set(node.id, await inspect(node, await this.hosts.locate(node, this.signal)));
    };
    const outcomes = await Promise.all(nodes.map((node) => orFailure(check(node))));
    refuse([...causes, ...outcomes.flatMap((one) => (one ? [reasonOf(one)] : []))]);
    return facts;
  }

  /** Prints the plan with its warnings, and asks. @returns false if only the plan was asked for */
  async approve(
    plan: string,
    { all, todo }: { readonly all: readonly RollNode[]; readonly todo: readonly RollNode[] },
  ): Promise<boolean> {
    const { context, signal } = this;
    const managers = all.filter(({ manager }) => manager !== undefined).length;
    const hasManager = todo.some(({ manager }) => manager !== undefined);
    const pause = `with ${managers === 1 ? 'one manager' : 'two managers'}, the cluster accepts no changes and replaces no task while a manager restarts`;
    const degraded = (await this.#services())
      .filter((service) => service.Working < service.Wanted)
      .map((one) => `service ${one.Name} runs ${one.Working} of ${one.Wanted} tasks`);
    context.out(planHeadline(context, 'the nodes', await askName(context, signal)) + plan);
    for (const warning of [...(hasManager && managers <= 2 ? [pause] : []), ...degraded])
      context.err(`Warning: ${printable(warning)}\n`);
    if (this.#flags.plan === true) return false;
    await confirm(
      context,
      { consequences: [], question: 'Continue?', yes: this.#flags.yes },
      signal,
    );
    await this.checkLock();
    const swarm = await getDocker(context.api, '/swarm', signal);
    if (hasManager && swarm?.Spec?.EncryptionConfig?.AutoLockManagers === true) {
      const answer = await getDocker(context.api, '/swarm/unlockkey', signal);
      this.#unlockKey = answer?.UnlockKey ?? '';
    }
    return true;
  }

  /**
   * Runs the work on one node. A failure or an interruption ends the command.
   * @param advice says in which state that leaves the node, and what to do
   */
  async step(
    node: RollNode,
    work: () => Promise<void>,
    advice: () => Promise<string>,
  ): Promise<void> {
    this.hosts.link.avoidedId = node.id;
    this.#lock.turn.nodeId = node.id;
    try {
      await work();
    } catch (error) {
      // The advice may change the node, which now belongs to another run.
      if (this.#lock.loss !== undefined) throw error;
      const { aborted } = this.signal;
      const cause = aborted ? 'interrupted' : error instanceof CliError && reasonOf(error);
      if (cause === false) throw error;
      const log = await logEnd(this.ports.ssh, this.hosts.known(node), error, this.signal);
      const text = `Stopped at ${printable(node.name)}: ${cause}${log}\n${printable(await advice())}`;
      throw new CliError(text, aborted ? exitCodes.interrupted : exitCodes.failed, error);
    }
  }

  say({ name }: RollNode, text: string): void {
    this.context.err(`${printable(`${name}: ${text}`)}\n`);
  }

  /** Polls until `whyNot` returns undefined. An outage counts as a reason. @throws CliError with the last reason, after `--timeout` plus `extraMs` */
  until(whyNot: () => Promise<string | undefined>, extraMs = 0): Promise<void> {
    const limit = {
      timeoutMs: this.timeoutMs + extraMs,
      prefix: `after ${this.#flags.timeout}, `,
    };
    this.#lock.turn.dueAtMs = this.context.clock.nowMs() + limit.timeoutMs;
    return waitUntil(this.context, { whyNot, ...limit, pollMs, expectsRestart: true }, this.signal);
  }

  /** Repeats an idempotent action during an outage. */
  async persist<Result>(action: () => Promise<Result>): Promise<Result> {
    const last: { result?: Result } = {};
    await this.until(async () => {
      last.result = await action();
      return undefined;
    });
    return last.result as Result;
  }

  /** Waits until the managers keep their quorum without the node, and no floating address is moving. */
  untilSpare(node: RollNode): Promise<void> {
    return this.until(
      async () =>
        whyNeeded(await this.nodes(), node) ??
        (await whyAddressWaits(this.context, node.id, this.signal)),
    );
  }

  /** Waits until the node's daemon and the cluster both call it healthy. It unlocks a manager. */
  untilHealthy(node: RollNode): Promise<void> {
    return this.until(async () => {
      const { context, signal } = this;
      const api = this.ports.ssh.api(await this.hosts.locate(node, signal));
      const { swarmState, error, nodeId } = await askInfo(api, signal);
      if (swarmState === 'locked' && this.#unlockKey !== '') {
        const body = { UnlockKey: this.#unlockKey };
        await api.call({ method: 'POST', path: '/swarm/unlock', body }, signal);
      }
      if (swarmState !== 'active' || error !== '' || nodeId !== node.id)
        return `its swarm state is ${swarmState}${error === '' ? '' : `: ${error}`}`;
      // A manager answers a read only once it has caught up with the leader.
      if (node.manager !== undefined) await getNode({ ...context, api }, node.id, signal);
      const seen = readRollNode(await getNode(context, node.id, signal));
      return whyUnhealthy(seen) ?? (await this.#whyUnconnected(node));
    });
  }

  /** The names of the volumes with a standby that have a copy on the node. */
  async pairsOn({ id }: RollNode, states?: readonly string[]): Promise<readonly string[]> {
    const pairs = await this.persist(() => listPairs(this.context, this.signal));
    return pairs
      .filter((one) => hasCopyOn(one, id) && states?.includes(one.Standby?.State ?? '') !== false)
      .map(({ Name }) => Name);
  }

  /** Waits for the standbys of these volumes, except those on the node `leftId`. */
  untilInSync(names: readonly string[], leftId?: string): Promise<void> {
    return untilInSync(this.context, { names, leftId, timeoutMs: this.timeoutMs }, this.signal);
  }

  async baseline(): Promise<Baseline> {
    const services = await this.persist(() => this.#services());
    return new Map(services.map((service) => [service.ID, service.Working]));
  }

  /** Waits until each service has run as many tasks as in the baseline, or as it should. */
  async untilServices(baseline: Baseline): Promise<void> {
    await this.context.clock.sleep(settleMs, this.signal);
    let open = baseline;
    await this.until(async () => {
      const lacking = (await this.#services()).filter(
        (one) => one.Working < Math.min(open.get(one.ID) ?? 0, one.Wanted),
      );
      open = new Map(lacking.map(({ ID }) => [ID, baseline.get(ID) ?? 0]));
      const [first] = lacking;
      return (
        first &&
        `service ${first.Name} runs ${first.Working} of ${first.Wanted} tasks; see "shoal explain ${first.Name}"`
      );
    });
  }

  /** The version of the daemon that runs at a destination. */
  async versionAt(destination: string): Promise<string> {
    const answer = await getDocker(this.ports.ssh.api(destination), '/version', this.signal);
    const shoal = (answer?.Components ?? []).find((one) => one?.Name === 'Shoal');
    return shoal?.Version ?? '';
  }

  #services(): Promise<readonly ServiceCondition[]> {
    return callRoute(this.context, 'GET /shoal/conditions', { query: {} }, this.signal);
  }

  /** A node stays `ready` for some seconds without a session, so this asks the managers to call it. */
  async #whyUnconnected({ id, name }: RollNode): Promise<string | undefined> {
    const query = filterQuery({ node: [id] });
    const { Missing } = await callRoute(this.context, 'GET /shoal/usage', { query }, this.signal);
    return Missing[0] && `the managers cannot call ${name}: ${Missing[0].Reason}`;
  }
}

/** @throws CliError if there is a cause */
export function refuse(causes: readonly string[]): void {
  if (causes.length > 0) throw new CliError([...causes, 'Nothing was changed.'].join('\n'));
}

/** Says for which of `todo` the cluster has no manager to spare. */
export function quorumCauses(
  all: readonly RollNode[],
  todo: readonly RollNode[],
): readonly string[] {
  return todo
    .flatMap((node) => whyNeeded(all, node) ?? [])
    .slice(0, 1)
    .map(printable);
}
