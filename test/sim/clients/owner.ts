import { asId } from '../../../common/pure/ids.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { Random } from '../../../common/pure/random.ts';
import type { Daemon } from '../machines/daemon.ts';
import { joinTokens } from '../machines/bootstrap.ts';
import { oneOf } from '../runner/options.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';

/**
 * The pause before the machine's owner retries a failed join, leave or recovery, in virtual
 * milliseconds.
 */
const retryMs = 500;

/**
 * A simulated machine owner who makes nodes leave, recover and join again, and retries until each
 * step succeeds.
 */
export class Owner {
  readonly #world: World;
  readonly #random: Random;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.fork('owner');
  }

  /** Simulates `docker swarm leave --force`. */
  async leave(node: SimNode): Promise<void> {
    // Clear the node id first, so that the node may stop its containers without breaking an
    // invariant.
    node.nodeId = asId('');
    await this.#insist(node, (daemon) => daemon.leave());
    this.#world.trace.add(node.name, 'has left');
    node.isManager = false;
    node.isLeftBehind = false;
  }

  /** Simulates `docker swarm init --force-new-cluster`. */
  async recover(node: SimNode): Promise<void> {
    const before = node.daemon?.identity?.incarnation;
    let asked: Daemon | undefined;
    await this.#insist(node, async (daemon) => {
      const { identity } = daemon;
      const hasBegun = identity?.recoversAs !== undefined || identity?.incarnation !== before;
      // If the daemon died during the last recovery attempt, the restarted daemon completes the
      // recovery by itself. It has an identity once it has read its disk.
      if (identity !== undefined && hasBegun && daemon !== asked) return;
      // Remember which daemon was asked. If the same one is asked again, its earlier recovery
      // failed, however far it got.
      if (identity !== undefined) asked = daemon;
      await daemon.recover();
    });
    this.#world.trace.add(node.name, 'goes on alone');
  }

  /** Runs `docker swarm join` with a new node identity. */
  async join(node: SimNode, role: 'manager' | 'worker'): Promise<void> {
    const world = this.#world;
    const keyNumber = world.newKey();
    await this.#insist(node, async (daemon) => {
      // The node may already have joined, if the daemon died just after the last attempt succeeded.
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

  /**
   * Runs `job` on a daemon. Returns false if the job failed or the daemon's process ended first.
   */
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
