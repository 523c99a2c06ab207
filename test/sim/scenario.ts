import type { ServiceRow, TaskRow } from '../../manager/store/rows.ts';
import { stateHash } from '../../manager/store/snapshot.ts';
import { Admin } from './clients/admin.ts';
import { findOldUnlockKeys } from './checks/final-unlock-keys.ts';
import { findUnsettled, hasBadTask } from './checks/final.ts';
import { findLeftovers } from './checks/leftovers.ts';
import { CliClient } from './clients/cli-client.ts';
import { stopSecondsMax } from '../walk/plan.ts';
import { ComposeClient } from './compose/client.ts';
import { loseMajority } from './faults/disaster.ts';
import { JobClient } from './clients/job-client.ts';
import { Nemesis } from './faults/nemesis.ts';
import { oneOf } from './runner/options.ts';
import type { Plan } from './clients/plan.ts';
import { SharedClients } from './clients/shared-clients.ts';
import type { SimNode } from './machines/sim-node.ts';
import { StackClient } from './clients/stack-client.ts';
import { Visitor } from './clients/visitor.ts';
import { VolumeClient } from './volumes/client.ts';
import type { World } from './world.ts';
import { servesTraffic } from '../../manager/specs/tasks/serving.ts';

/**
 * How long the cluster may take to converge after the faults are healed, in virtual milliseconds.
 */
export const convergenceMsDefault = 600_000;
/** How long the cluster must stay converged before the final checks, in virtual milliseconds. */
const stableMs = 5000;
/**
 * How long a removed endpoint may still get connections while there are no faults, in virtual
 * milliseconds.
 */
const staleMs = 15_000;
/** The number of connections that the final check makes to each published port on each node. */
const finalVisits = 3;

/** One simulation run: traffic and faults, then healing and the final checks. */
export class Scenario {
  readonly nemesis: Nemesis;
  readonly compose: ComposeClient | undefined;
  isOver = false;
  readonly #world: World;
  readonly #clients: readonly CliClient[];
  readonly #shared: SharedClients;
  readonly #stacks: readonly StackClient[];
  readonly #volumes: readonly VolumeClient[];
  readonly #visitor: Visitor;
  readonly #convergenceMs: number;
  /**
   * The virtual time at which each task first answered a connection although it was no longer a
   * service endpoint.
   */
  readonly #stale = new Map<string, number>();

  constructor(world: World, plan: Plan, convergenceMs: number) {
    this.#world = world;
    this.#convergenceMs = convergenceMs + (plan.walk ? 1000 * stopSecondsMax : 0);
    this.nemesis = new Nemesis(world, plan.faults);
    this.compose = plan.walk && new ComposeClient(world, plan.walk, this.nemesis);
    this.#visitor = new Visitor(world);
    this.#shared = new SharedClients(world, plan.shared);
    const { clients, stackClients, volumeClients } = world.options;
    this.#volumes = volumeClients > 0 ? [new VolumeClient(world, plan.volumes, this.nemesis)] : [];
    this.#stacks = Array.from({ length: stackClients }, (_, index) => {
      const operations = plan.stacks.filter(({ client }) => client === index);
      return new StackClient(world, index, operations);
    });
    this.#clients = Array.from({ length: clients }, (_, index) => {
      const operations = plan.operations.filter(({ client }) => client === index);
      return new CliClient(world, index, operations);
    });
  }

  async run(): Promise<void> {
    const world = this.#world;
    await world.found();
    world.seen.add(`managers at first: ${world.serving.length}`);
    if (this.compose !== undefined) return await this.#walk(this.compose);
    const startMs = world.clock.nowMs();
    const untilMs = startMs + world.options.chaosMs;
    world.spawn('nemesis', () => this.nemesis.run(startMs, untilMs));
    if (world.options.autolock > 0)
      world.spawn('unlock key', () => new Admin(world).rotateUnlockKeyUntil(untilMs));
    world.spawn('visitor', () => this.#visitAtTimes());
    const jobs = world.options.jobClients > 0 ? [new JobClient(world)] : [];
    await Promise.all(
      [...this.#clients, this.#shared, ...this.#stacks, ...this.#volumes, ...jobs].map((client) =>
        client.run(startMs, untilMs),
      ),
    );
    world.trace.add('world', 'heals');
    this.nemesis.heal();
    for (const client of jobs) await client.finish(this.#convergenceMs);
    const isWell = await this.#converge();
    const isLost = isWell && world.options.disasters > 0 && (await loseMajority(world));
    if (isWell && (!isLost || (await this.#converge()))) await this.#lastLook();
    if (world.violation === undefined) await this.#removeEverything();
    this.isOver = true;
  }

  /** The walk checks its own invariants, and removes its stacks. */
  async #walk(compose: ComposeClient): Promise<void> {
    await compose.run(() => this.#converge());
    if (await this.#converge()) {
      const [left] = findLeftovers(this.#world);
      if (left !== undefined) this.#world.fail('C9', left, 'row');
      this.#compareManagers();
    }
    this.isOver = true;
  }

  /** Initialises the cluster, runs `script` and waits for the cluster to converge. */
  async runScript(script: (world: World) => Promise<void>): Promise<void> {
    await this.#world.found();
    await script(this.#world);
    await this.#converge();
    this.isOver = true;
  }

  /**
   * Removes everything that the simulated users created, and checks that nothing of it remains
   * (invariant L6).
   */
  async #removeEverything(): Promise<void> {
    const world = this.#world;
    const [client] = this.#stacks;
    if (client === undefined) return;
    const deadlineMs = world.clock.nowMs() + this.#convergenceMs;
    let problems: readonly string[];
    do {
      await client.removeEverything();
      await world.sleep(1000);
      problems = [...findLeftovers(world), ...findUnsettled(world)];
    } while (problems.length > 0 && world.clock.nowMs() < deadlineMs);
    if (problems.length > 0) world.fail('liveness', problems.slice(0, 5).join('; '));
    else world.seen.add('everything was removed');
    for (const { name, proxy } of world.nodes)
      world.checkHidden(`the log of the proxy of ${name}`, JSON.stringify(proxy.log.lines));
  }

  async #converge(): Promise<boolean> {
    const world = this.#world;
    const deadlineMs = world.clock.nowMs() + this.#convergenceMs;
    let settledSinceMs: number | undefined;
    let told = '';
    for (;;) {
      const problems = [
        ...findUnsettled(world),
        ...findOldUnlockKeys(world),
        ...this.nemesis.unfinished,
      ];
      const text = problems.slice(0, 3).join('; ');
      if (text !== told) world.trace.add('world', text === '' ? 'is settled' : text);
      told = text;
      const nowMs = world.clock.nowMs();
      if (problems.length > 0) settledSinceMs = undefined;
      else settledSinceMs ??= nowMs;
      if (settledSinceMs !== undefined && nowMs - settledSinceMs >= stableMs) return true;
      if (nowMs > deadlineMs) {
        world.fail('liveness', problems.slice(0, 5).join('; ') || 'never at rest for long');
        return false;
      }
      await world.sleep(500);
    }
  }

  /** Final checks beyond the store: API responses, and which tasks connections reach. */
  async #lastLook(): Promise<void> {
    const world = this.#world;
    for (const client of this.#clients) {
      if (!(await client.readAll())) world.fail('L1', 'the API does not answer');
    }
    await this.#shared.judge();
    for (const service of world.manager?.view.services() ?? []) {
      for (const port of portsOf(service)) await this.#visitEverywhere(service, port);
    }
    await this.#visitFreePort();
    this.#compareManagers();
    // A node survives a bug in a handler, and only logs it.
    for (const message of ['a stream failed', 'a call from a manager failed'])
      if (world.trace.messages.has(message)) world.fail('crash', `a node logged "${message}"`);
    // A pending task may have taken capacity that a crash-looping service freed. The cluster then
    // has to converge again.
    if (findUnsettled(world).length > 0) await this.#converge();
  }

  /** Checks invariant R10: managers at the same revision have identical stores. */
  #compareManagers(): void {
    const known = new Map<number, number>();
    for (const { name, daemon } of this.#world.serving) {
      const store = daemon?.manager?.store;
      if (store === undefined) continue;
      const { index } = store.applied;
      const hash = stateHash(store);
      if ((known.get(index) ?? hash) !== hash) {
        this.#world.fail('R10', `${name} has another state at ${index} than others`);
      }
      known.set(index, hash);
    }
  }

  async #visitEverywhere(service: ServiceRow, port: number): Promise<void> {
    for (const node of this.#world.nodes) {
      for (let count = 0; count < finalVisits; count += 1)
        await this.#visitOnce(node, service, port);
    }
  }

  /**
   * Connects once to a published port and checks that a serving task answers. Crash-looping tasks
   * may come and go during the connection.
   */
  async #visitOnce(node: SimNode, service: ServiceRow, port: number): Promise<void> {
    const world = this.#world;
    const isChanging = hasBadTask(world.manager?.view, service);
    const before = this.#servingTasks(service);
    const visit = await this.#visitor.visit(node.address, port);
    const serving = [...before, ...this.#servingTasks(service)];
    if (visit.kind === 'answered') {
      if (serving.includes(visit.text)) world.seen.add('published port answered in the end');
      else world.fail('N2', `port ${port} on ${node.name} leads to task ${visit.text}`);
      return;
    }
    const able = this.#servingTasks(service, port).filter((id) => before.includes(id));
    if (able.length === 0 || isChanging) return;
    world.fail('N2', `port ${port} on ${node.name} is ${visit.kind}, with ${able.length} tasks`);
  }

  /**
   * The ids of a service's tasks that serve traffic.
   * @param port selects only tasks whose spec publishes this port. Others need not be reachable,
   *   for example before an update that adds the port reaches them.
   */
  #servingTasks(service: ServiceRow, port?: number): readonly string[] {
    const tasks = this.#world.manager?.view.tasksOfService(service.id) ?? [];
    return tasks
      .filter((task) => servesTraffic(task) && (port === undefined || publishes(task, port)))
      .map(({ id }) => id);
  }

  /** Checks that an unpublished port refuses connections. */
  async #visitFreePort(): Promise<void> {
    const world = this.#world;
    const taken = new Set(world.manager?.view.services().flatMap(portsOf) ?? []);
    for (const port of [8000, 8001, 8002, 8003, 8004, 8005]) {
      if (taken.has(port)) continue;
      for (const node of world.nodes) {
        const visit = await this.#visitor.visit(node.address, port);
        if (visit.kind !== 'refused') world.fail('N2', `${node.name} still has port ${port} open`);
      }
    }
  }

  async #visitAtTimes(): Promise<void> {
    const world = this.#world;
    const random = world.random.fork('visitor');
    while (!this.isOver) {
      await world.sleep(random.unit() * 2000);
      const node = oneOf(random, world.nodes);
      const port = 8000 + random.below(6);
      const visit = await this.#visitor.visit(node.address, port);
      if (visit.kind === 'answered') this.#judge(visit.text, port);
    }
  }

  /**
   * Checks invariant N2: connections reach only tasks that are running and desired, or were a
   * moment ago.
   */
  #judge(taskId: string, port: number): void {
    const world = this.#world;
    const view = world.manager?.view;
    if (view === undefined) return;
    world.seen.add('published port answered');
    const nowMs = world.clock.nowMs();
    const owner = view.services().find((service) => portsOf(service).includes(port));
    const task = view.tasksOfService(owner?.id ?? ('' as never)).find(({ id }) => id === taskId);
    if (task !== undefined && servesTraffic(task)) {
      this.#stale.delete(taskId);
      return;
    }
    world.seen.add('connection to a task that is no endpoint any more');
    const sinceMs = this.#stale.get(taskId) ?? nowMs;
    this.#stale.set(taskId, sinceMs);
    if (nowMs - sinceMs > staleMs && this.nemesis.calmMs > nowMs - sinceMs + staleMs) {
      const state = task === undefined ? 'gone' : `${task.reportedState}/${task.desiredState}`;
      world.fail('N2', `port ${port} leads to task ${taskId}, which is ${state}`);
    }
  }
}

function publishes({ revision }: TaskRow, port: number): boolean {
  const ports = revision.spec.endpoint?.ports ?? [];
  return ports.some(({ publishedPort }) => publishedPort === port);
}

function portsOf(service: ServiceRow): number[] {
  return (service.endpoint?.ports ?? []).map(({ publishedPort }) => publishedPort);
}
