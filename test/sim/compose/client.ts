import type { StoreEvent } from '../../../manager/store/events.ts';
import { endWalk } from '../../walk/ending.ts';
import { describeStep, type Walk } from '../../walk/plan.ts';
import { User } from '../../walk/user.ts';
import type { Nemesis } from '../faults/nemesis.ts';
import type { World } from '../world.ts';
import { SimWalkCluster } from './cluster.ts';
import { Downtime } from './downtime.ts';
import { JobCuts } from './job-cuts.ts';
import { Overlaps } from './overlaps.ts';
import { Replicas } from './replicas.ts';
import { StopRules } from './stop-rules.ts';
import { UpdateRules } from './update-rules.ts';
import { Updates } from './updates.ts';
import { Waits } from './waits.ts';

/** Takes the Compose user's walk through a simulated cluster. It ends with the faults healed and the stacks removed. */
export class ComposeClient {
  readonly #stops: StopRules;
  readonly #cuts: JobCuts;
  readonly #overlaps: Overlaps;
  readonly #world: World;
  readonly #cluster: SimWalkCluster;
  readonly #user: User;
  readonly #walk: Walk;
  readonly #updates: Updates;
  readonly #updateRules: UpdateRules;

  constructor(world: World, walk: Walk, nemesis: Nemesis) {
    this.#world = world;
    this.#walk = walk;
    this.#cluster = new SimWalkCluster(world, nemesis);
    this.#user = new User(this.#cluster, walk);
    const replicas = new Replicas(world);
    this.#stops = new StopRules(world, this.#cluster, this.#user, replicas);
    this.#cuts = new JobCuts(world, this.#cluster, this.#user, replicas);
    this.#cluster.hasFaultCutJob = (stack, sinceMs) => this.#cuts.hasFaultCut(stack, sinceMs);
    this.#overlaps = new Overlaps(world, this.#user);
    const downtime = new Downtime(world, this.#cluster, this.#user, replicas);
    this.#cluster.visited = (visit) => world.spawn('downtime', () => downtime.note(visit));
    this.#updates = new Updates(world, this.#cluster, this.#user);
    this.#updateRules = new UpdateRules(world, this.#user);
    this.#user.actOnImages = (action, manner) => this.#updates.act(action, manner);
    this.#user.commandEnded = (command) => this.#updateRules.checkCommand(command);
  }

  note(event: StoreEvent): void {
    this.#updates.note(event);
    this.#updateRules.note(event);
    this.#cuts.note(event);
    this.#stops.note(event);
  }

  /** Called before a daemon asks its engine to stop, kill or remove a container. */
  stopAsked(container: string): void {
    this.#cuts.asked(container);
    this.#stops.asked(container);
  }

  /** @param inspect runs once the faults are healed and the stack serves */
  async run(inspect: () => Promise<unknown>): Promise<void> {
    const world = this.#world;
    while (!world.nodes.every(({ daemon }) => daemon?.agent?.hasSession)) await world.sleep(500);
    await world.sleep(3000);
    world.spawn('waits', () => new Waits(world, this.#cluster).run());
    const steps = [...this.#walk.steps];
    while (steps.length > 0) {
      const step = steps.shift();
      world.trace.add('user', describeStep(step));
      await (steps[0]?.joins ? this.#overlaps.take(step, steps.shift()) : this.#user.take(step));
    }
    await endWalk(this.#cluster, this.#user, inspect);
  }
}
