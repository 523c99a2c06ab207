import type { DrainedTask } from '../../../proto/http/moves.ts';
import { drainProgress, moveProgress } from '../node/render/moves.ts';
import { isJob } from '../../render/views.ts';
import { CliError } from '../context.ts';
import { getNode, listServices, listTasks } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { lastLine, shellWord, SshError } from '../ssh-port.ts';
import { orFailure } from './node-hosts.ts';
import {
  isDrainedForReboot,
  isUnderWay,
  type RebootState,
  stateOf,
  writeState,
} from './reboot-state.ts';
import { readRollNode, type RollNode } from './roll-nodes.ts';
import type { Baseline, Roll } from './roll.ts';

export const bootIdPath = '/proc/sys/kernel/random/boot_id';
/** The most services that one rebalance names, because the names are part of the URL. */
const rebalancedMax = 50;

/** Reads the id of a host's current boot. @throws CliError also if the host has no systemd */
export async function bootIdAt({ ports, signal }: Roll, destination: string): Promise<string> {
  const script = `test -d /run/systemd/system && cat ${bootIdPath}`;
  const { code, stdout } = await ports.ssh.run(destination, { script }, signal);
  if (code !== 0) throw new CliError(`${destination}: it does not run systemd`);
  return stdout.trim();
}

/** One node's turn: drain, reboot, wait, reactivate, rebalance. Each step can be repeated after an interruption. */
export class NodeReboot {
  readonly #roll: Roll;
  readonly #node: RollNode;
  readonly #drainDelayMs: number;
  #state: RebootState | undefined;
  #phase: 'untouched' | 'draining' | 'away' | 'back';

  constructor(roll: Roll, node: RollNode, drainDelayMs: number) {
    this.#drainDelayMs = drainDelayMs;
    this.#roll = roll;
    this.#node = node;
    this.#phase = isDrainedForReboot(node) ? 'away' : 'untouched';
  }

  async run(): Promise<void> {
    const roll = this.#roll;
    const node = this.#node;
    const destination = await roll.persist(() => roll.hosts.locate(node, roll.signal));
    const bootId = await roll.persist(() => bootIdAt(roll, destination));
    const services = await roll.persist(() => this.#services());
    // The counts from before an interrupted drain are unknown, so its services must become complete.
    const owed = isUnderWay(node) ? [...services].map((id) => [id, Infinity] as const) : [];
    const baseline = new Map([...(await roll.baseline()), ...owed]);
    const state = { bootId: stateOf(node)?.bootId ?? bootId, availability: this.#availability() };
    this.#state = state;
    if (state.bootId === bootId) {
      await this.#drain(state);
      await this.#reboot(destination, bootId);
    } else roll.say(node, 'has rebooted already');
    await roll.untilHealthy(node);
    await this.#restore(baseline);
    if (state.availability === 'active') await this.#rebalance(services);
    await this.#finish();
    await roll.untilInSync(await roll.pairsOn(node));
    roll.say(node, 'healthy');
  }

  /** Ends a drain that no reboot has followed, and says what is left to do. */
  async giveUp(): Promise<string> {
    const { name } = this.#node;
    if (this.#phase === 'draining' && this.#state?.availability === 'active') {
      const change = { state: { bootId: this.#state.bootId }, to: 'active' };
      // The command's own signal may have aborted. A second Ctrl-C ends the process.
      const { signal } = new AbortController();
      const failure = await orFailure(writeState(this.#roll.context, this.#node, change, signal));
      if (failure === undefined) return `${name} was not rebooted, and is active again. ${again}`;
    }
    if (this.#phase !== 'draining' && this.#phase !== 'away') return again;
    return `${name} is still drained, and its tasks with local data wait for it. Once it is up, run the command again to continue, or end the drain with: shoal node update --availability active ${name}`;
  }

  /** The availability to end with. A drain that a person has begun since the interruption stays. */
  #availability(): string {
    const node = this.#node;
    const stored = stateOf(node)?.availability;
    if (isDrainedForReboot(node)) return stored === 'pause' ? stored : 'active';
    return node.availability === 'active' && stored === 'pause' ? stored : node.availability;
  }

  /** The ids of the services that the node runs, or has run if it is drained already. */
  async #services(): Promise<ReadonlySet<string>> {
    const { context, signal } = this.#roll;
    const live = isUnderWay(this.#node) ? {} : { 'desired-state': ['running'] };
    const tasks = await listTasks(context, { node: [this.#node.id], ...live }, signal);
    return new Set(tasks.map(({ serviceId }) => serviceId));
  }

  async #write(state: RebootState | undefined, to?: string): Promise<void> {
    const roll = this.#roll;
    await roll.checkLock();
    await roll.persist(() => writeState(roll.context, this.#node, { state, to }, roll.signal));
  }

  /** The tasks that wait for the node stop last, so that they are down for little more than the reboot. */
  async #drain(state: RebootState): Promise<void> {
    const roll = this.#roll;
    const node = this.#node;
    let tasks: readonly DrainedTask[] = [];
    await roll.until(async () => {
      tasks = await callRoute(roll.context, 'GET /shoal/nodes/:id/drain', node, roll.signal);
      return tasks.flatMap(({ Awaits }) => (Awaits ? `${Awaits} has not ended` : []))[0];
    });
    await this.#untilIdle();
    const wasDrained = state.availability === 'drain';
    if (this.#phase === 'untouched' && !wasDrained) this.#phase = 'draining';
    roll.say(node, 'draining');
    for (const task of tasks.filter(({ Stays }) => Stays)) roll.say(node, drainProgress(task));
    const stage = isDrainedForReboot(node) ? stateOf(node)?.stage : 'preparing';
    await this.#write({ ...state, stage }, wasDrained ? undefined : 'drain');
    await this.#untilDrained(wasDrained ? 0 : this.#drainDelayMs);
    await this.#untilIdle();
    await this.#write(state);
    await this.#untilDrained();
    await this.#untilIdle();
  }

  /** @param delayMs is given in the first stage, which also waits for load balancers and for replacements that start */
  async #untilDrained(delayMs?: number): Promise<void> {
    const roll = this.#roll;
    const node = this.#node;
    const { context, signal } = roll;
    const startMs = context.clock.nowMs();
    let isCancelled = false as boolean;
    await roll.until(async () => {
      const tasks = await callRoute(context, 'GET /shoal/nodes/:id/drain', node, signal);
      const now = readRollNode(await getNode(context, node.id, signal));
      isCancelled = now.availability !== 'drain';
      if (isCancelled) return undefined;
      const waitedMs = context.clock.nowMs() - startMs;
      // A replacement that never gets healthy must not prevent the reboot.
      const isPatient = delayMs !== undefined && waitedMs < roll.timeoutMs / 2;
      const left = tasks.find((one) =>
        one.StopsLast ? one.Awaits : one.State !== 'stopped' || (isPatient && isBeingReplaced(one)),
      );
      if (left !== undefined) return drainProgress(left);
      return waitedMs < (delayMs ?? 0)
        ? 'load balancers may not have noticed the drain yet (--drain-delay)'
        : undefined;
    }, delayMs);
    if (!isCancelled) return;
    this.#phase = 'untouched';
    await this.#write(this.#state && { bootId: this.#state.bootId });
    throw new CliError("the drain was cancelled: the node's availability was changed");
  }

  /** Waits until a reboot would interrupt no work, and the managers and the volumes with a standby can spare the node. */
  async #untilIdle(): Promise<void> {
    const roll = this.#roll;
    await roll.until(async () => (await this.#volumeWork()) ?? (await this.#runningJob()));
    await roll.untilInSync(await roll.pairsOn(this.#node));
    await roll.untilSpare(this.#node);
  }

  /** An operation on any volume counts, because it involves two nodes and the leader. */
  async #volumeWork(): Promise<string | undefined> {
    const { context, signal } = this.#roll;
    const volumes = await callRoute(
      context,
      'GET /shoal/volumes',
      { query: { size: false } },
      signal,
    );
    for (const { Name, Operation, Copies } of volumes) {
      if (Operation !== undefined && Operation.EndedAt === undefined && !Operation.Awaits)
        return `a ${Operation.Kind} of volume ${Name} has not ended`;
      const { Node, Activity } = Copies.find(({ NodeID }) => NodeID === this.#node.id) ?? {};
      if (Activity !== undefined) return `volume ${Name} on ${Node}: ${Activity.Text}`;
    }
    return undefined;
  }

  async #runningJob(): Promise<string | undefined> {
    const { context, signal } = this.#roll;
    const tasks = await listTasks(context, { node: [this.#node.id] }, signal);
    const started = tasks.filter(({ state }) => ['starting', 'running'].includes(state));
    const job = (await listServices(context, {}, signal))
      .filter(isJob)
      .find(({ id }) => started.some(({ serviceId }) => serviceId === id));
    return job && `job ${job.name} has not ended`;
  }

  async #reboot(destination: string, bootId: string): Promise<void> {
    const roll = this.#roll;
    const phase = this.#phase;
    const { ssh } = roll.ports;
    await roll.checkLock();
    roll.signal.throwIfAborted();
    roll.say(this.#node, 'rebooting');
    const script = `[ "$(cat ${bootIdPath})" = ${shellWord(bootId)} ] || exit 0
[ "$(systemctl is-system-running)" = stopping ] || systemctl reboot`;
    if (phase === 'draining') this.#phase = 'away';
    const result = await orFailure(ssh.run(destination, { script }, roll.signal));
    // The shutdown may end the session before the command returns.
    const isLost = result instanceof SshError && result.failure === 'lost';
    if (result instanceof CliError ? !isLost : result.code !== 0 && result.stderr !== '') {
      this.#phase = phase;
      throw result instanceof CliError
        ? result
        : new CliError(`systemctl reboot failed: ${lastLine(result.stderr)}`);
    }
    ssh.disconnect(destination);
    await roll.until(async () =>
      (await bootIdAt(roll, destination)) === bootId ? 'it has not shut down' : undefined,
    );
  }

  /** A paused node takes no tasks, so it too is active until its own have returned. */
  async #restore(baseline: Baseline): Promise<void> {
    const roll = this.#roll;
    const now = await roll.persist(() => getNode(roll.context, this.#node.id, roll.signal));
    if (isDrainedForReboot(readRollNode(now))) await this.#write(this.#state, 'active');
    this.#phase = 'back';
    const failure = await orFailure(roll.untilServices(baseline));
    if (failure === undefined) return;
    // The node's turn is over: a service that stays broken must not block every later run.
    await this.#finish();
    throw failure;
  }

  #finish(): Promise<void> {
    return this.#write(undefined, this.#state?.availability === 'pause' ? 'pause' : undefined);
  }

  /** Brings replicas back, so that they do not gather on the nodes that reboot last. */
  async #rebalance(ids: ReadonlySet<string>): Promise<void> {
    const roll = this.#roll;
    const { context, signal } = roll;
    const names = (await roll.persist(() => listServices(context, {}, signal)))
      .filter(({ id, mode, replicas = 0 }) => ids.has(id) && mode === 'replicated' && replicas > 1)
      .map(({ name }) => name);
    for (let start = 0; start < names.length; start += rebalancedMax) {
      const part = names.slice(start, start + rebalancedMax);
      const query = { services: part.join(',') };
      const plan = await roll.persist(() =>
        callRoute(context, 'POST /shoal/rebalance', { query }, signal),
      );
      if (plan.Moves.length > 0) roll.say(this.#node, 'rebalancing');
      await roll.until(async () => {
        const moves = await callRoute(context, 'GET /shoal/rebalance', {}, signal);
        const open = moves.find(
          ({ Service, State }) => part.includes(Service) && ['waiting', 'started'].includes(State),
        );
        return open && moveProgress(open);
      });
    }
  }
}

function isBeingReplaced({ Replacement: next }: DrainedTask): boolean {
  return next?.Error === '' && !['running', 'complete', 'shutdown'].includes(next.State);
}

const again = 'No further node was rebooted. Run the command again to continue.';
