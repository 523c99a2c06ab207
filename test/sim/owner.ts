import { asId } from '../../common/pure/ids.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import type { Random } from '../../common/pure/random.ts';
import type { Daemon } from './daemon.ts';
import { joinTokens } from './bootstrap.ts';
import { oneOf } from './options.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

/** Between two tries, virtual milliseconds. */
const retryMs = 500;

/** Somebody at the machines, who takes them out of the cluster and lets them join it anew; again until it is done, whatever happens meanwhile. */
export class Owner {
  readonly #world: World;
  readonly #random: Random;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.fork('owner');
  }

  /** As `docker swarm leave --force`. */
  async leave(node: SimNode): Promise<void> {
    // What it stops from now on is its own affair.
    node.nodeId = asId('');
    await this.#insist(node, (daemon) => daemon.leave());
    this.#world.trace.add(node.name, 'has left');
    node.isManager = false;
    node.isLeftBehind = false;
  }

  /** As `docker swarm init --force-new-cluster`. */
  async recover(node: SimNode): Promise<void> {
    const before = node.daemon?.identity?.incarnation;
    let asked: Daemon | undefined;
    await this.#insist(node, async (daemon) => {
      const { identity } = daemon;
      const hasBegun = identity?.recoversAs !== undefined || identity?.incarnation !== before;
      // An end within the last try: the next daemon goes on with it, and people see it serve. It says who it is once it has looked.
      if (identity !== undefined && hasBegun && daemon !== asked) return;
      // One that is asked again has failed, whatever it had begun.
      if (identity !== undefined) asked = daemon;
      await daemon.recover();
    });
    this.#world.trace.add(node.name, 'goes on alone');
  }

  /** As `docker swarm join`, as another node than it ever was. */
  async join(node: SimNode, role: 'manager' | 'worker'): Promise<void> {
    const world = this.#world;
    const keyNumber = world.newKey();
    await this.#insist(node, async (daemon) => {
      // An end within the last try may have come after it was taken in.
      if (daemon.identity !== undefined) return;
      if (world.serving.length === 0) throw new ShoalError('unavailable', 'no manager serves');
      const { nodeId, address } = oneOf(this.#random, world.serving);
      const manager = { nodeId, address: `${address}:2377` };
      await daemon.join({ manager, keyNumber, token: joinTokens[role] });
    });
    node.nodeId = node.daemon?.identity?.nodeId ?? node.nodeId;
    world.isManager(node);
    world.trace.add(node.name, `has joined as ${role} ${node.nodeId}`);
  }

  async #insist(node: SimNode, job: (daemon: Daemon) => Promise<void>): Promise<void> {
    for (;;) {
      const { daemon } = node;
      if (daemon !== undefined && (await this.#isDone(daemon, job))) return;
      await this.#world.sleep(retryMs);
    }
  }

  /** False when it failed, or the process ended before it was done. */
  async #isDone(daemon: Daemon, job: (daemon: Daemon) => Promise<void>): Promise<boolean> {
    const ended = Promise.withResolvers<boolean>();
    const forget = daemon.life.onEnd(() => {
      ended.resolve(false);
    });
    const done = job(daemon).then(
      () => true,
      (error: unknown) => {
        if (!isShoalError(error)) throw error;
        this.#world.trace.add(daemon.name, `its owner tries again: ${error.message}`);
        return false;
      },
    );
    try {
      return await Promise.race([done, ended.promise]);
    } finally {
      forget();
    }
  }
}
