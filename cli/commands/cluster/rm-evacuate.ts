import type { LeavingVolume, NodeRemoval } from '../../../proto/http/node-removal.ts';
import { printable } from '../../render/text.ts';
import { whyAddressWaits } from '../address/moving.ts';
import { CliError, DaemonError } from '../context.ts';
import { DrainVolumes } from '../node/drain-volumes.ts';
import { drainedSpec } from '../node/drain.ts';
import { drainProgress } from '../node/render/moves.ts';
import { changeNode } from '../node/update.ts';
import { isOutage } from '../outage.ts';
import { getNode, listServices } from '../resources.ts';
import { callRoute, routeRequest } from '../shoal-api.ts';
import { getVolume } from '../volumes/volumes.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';
import { blockedLine, blockedVolumes, type RemovalPlan } from './rm-plan.ts';
import type { RollNode } from './roll-nodes.ts';
import type { Baseline, Roll } from './roll.ts';
import { deadlines } from '../../deadlines.ts';

export async function askLosses({ context, signal }: Roll, { id }: RollNode): Promise<NodeRemoval> {
  return await callRoute(context, 'GET /shoal/nodes/:id/removal', { id }, signal);
}

/** Takes the tasks and the data off a node that is to be removed. Each step can be repeated. */
export class Evacuation {
  readonly #roll: Roll;
  readonly #plan: RemovalPlan;
  /** The volumes whose move this run has requested. */
  readonly #requested = new Set<string>();
  #givesUpImages = false;

  constructor(roll: Roll, plan: RemovalPlan) {
    this.#roll = roll;
    this.#plan = plan;
  }

  async run(): Promise<void> {
    const roll = this.#roll;
    const { node } = this.#plan;
    const { context, signal } = roll;
    const baseline = await this.#baseline();
    const pairs = await roll.pairsOn(node);
    await this.#copyFiles();
    await roll.checkLock();
    roll.say(node, 'draining');
    const volumes = await roll.persist(() =>
      DrainVolumes.before(context, { nodeId: node.id, keep: false }, signal),
    );
    await roll.persist(() =>
      changeNode(context, { node: node.id, edit: (spec) => drainedSpec(spec, false) }, signal),
    );
    await this.#moveVolumes(volumes);
    await roll.until(async () => {
      const tasks = await callRoute(context, 'GET /shoal/nodes/:id/drain', node, signal);
      const left = tasks.find(({ State }) => State !== 'stopped');
      return left ? drainProgress(left) : await whyAddressWaits(context, node.id, signal);
    });
    await roll.untilServices(baseline);
    await roll.untilInSync(pairs, node.id);
    await this.#copyFiles();
  }

  /** @throws CliError if the node has data that the plan has not given up, or may get tasks again */
  async check(): Promise<void> {
    const roll = this.#roll;
    if (this.#plan.isAlive && !(await roll.persist(() => this.#isDrained()))) throw cancelled();
    const [left] = await roll.persist(() => this.#openVolumes());
    if (left !== undefined)
      throw new CliError(printable(`volume ${left.Name} is still on the node`));
  }

  /** The services that the plan has warned of are not awaited. */
  async #baseline(): Promise<Baseline> {
    const roll = this.#roll;
    const { losses } = this.#plan;
    const excused = new Set([
      ...losses.Stranded.map(({ Name }) => Name),
      ...blockedVolumes(losses).flatMap(({ Services }) => Services),
    ]);
    const baseline = new Map(await roll.baseline());
    for (const { id, name } of await roll.persist(() =>
      listServices(roll.context, {}, roll.signal),
    ))
      if (excused.has(name)) baseline.delete(id);
    return baseline;
  }

  /** Copies the node's lone images. The managers copy file trees by themselves. */
  async #copyFiles(): Promise<void> {
    const roll = this.#roll;
    // Only the losses that the plan has warned of are accepted.
    const lost = new Set(
      this.#plan.losses.Images.filter(({ To }) => To === '').map(({ ID }) => ID),
    );
    await roll.persist(() => this.#copyImages());
    await roll.until(async () => {
      const { Images, Trees } = await askLosses(roll, this.#plan.node);
      const image = Images.find(({ ID, To }) => To !== '' || !lost.has(ID));
      if (image !== undefined && !this.#givesUpImages)
        return `only this node has image ${image.Tag}`;
      return Trees === 0 ? undefined : 'no other manager has copied its file trees yet';
    });
  }

  async #copyImages(): Promise<void> {
    const roll = this.#roll;
    const { node, abandons } = this.#plan;
    const { Images } = await askLosses(roll, node);
    if (this.#givesUpImages || Images.every(({ To }) => To === '')) return;
    roll.say(node, 'copying images');
    try {
      await roll.context.api.call(
        { ...routeRequest('POST /shoal/nodes/:id/copy-images', node), isSlow: true },
        roll.signal,
      );
    } catch (error) {
      if (!(error instanceof DaemonError) || isOutage(error)) throw error;
      if (!abandons)
        throw new DaemonError(error.status, `${error.detail}. --abandon-data continues without it`);
      roll.say(node, `WARNING: ${error.detail}`);
      this.#givesUpImages = true;
    }
  }

  /** A move takes as long as its data needs, so `--timeout` does not apply. */
  async #moveVolumes(progress: DrainVolumes): Promise<void> {
    const { context, signal } = this.#roll;
    let unblockedAtMs = context.clock.nowMs();
    const observe = async (isResumed: boolean): Promise<Observation<true>> => {
      if (!(await this.#isDrained())) throw cancelled();
      const open = await this.#openVolumes();
      const blocked = open.filter(({ Fate }) => Fate === 'blocked');
      if (isResumed || blocked.length === 0) unblockedAtMs = context.clock.nowMs();
      if (context.clock.nowMs() - unblockedAtMs >= deadlines.blockedVolumeMs)
        throw new CliError(blocked.map(blockedLine).join('\n'));
      // Unused volumes go one at a time, so that they do not prolong the pause of a service.
      const next = open.find(({ To }) => To !== undefined);
      if (next !== undefined && !open.some(({ Fate }) => Fate === 'moves'))
        await this.#requestMove(next);
      await progress.read(signal);
      return { lines: progress.lines, result: open.length === 0 || undefined };
    };
    await waitFor(context, { observe, pollMs: 500, advice: () => checkWith('volume ls') }, signal);
  }

  async #requestMove({ Name, Fate, To = '' }: LeavingVolume): Promise<void> {
    const { context, signal } = this.#roll;
    const { node } = this.#plan;
    if (this.#requested.has(Name)) {
      const { Operation } = await getVolume(context, { name: Name, measure: false }, signal);
      throw new CliError(printable(`the move of volume ${Name} failed: ${Operation?.Error ?? ''}`));
    }
    if (Fate === 'homeless')
      await callRoute(
        context,
        'POST /shoal/volumes/adopt',
        { body: { Name, Node: node.id } },
        signal,
      );
    const move = await callRoute(
      context,
      'POST /shoal/volumes/move',
      { body: { Name, Node: To } },
      signal,
    );
    this.#requested.add(Name);
    this.#roll.say(node, `moving volume ${Name} to ${move.To}`);
  }

  async #openVolumes(): Promise<readonly LeavingVolume[]> {
    const abandoned = new Set(blockedVolumes(this.#plan.losses).map(({ Name }) => Name));
    const { Volumes } = await askLosses(this.#roll, this.#plan.node);
    return Volumes.filter(
      ({ Name, Fate }) => Fate !== 'stays' && !(Fate === 'blocked' && abandoned.has(Name)),
    );
  }

  async #isDrained(): Promise<boolean> {
    const { context, signal } = this.#roll;
    return (await getNode(context, this.#plan.node.id, signal))?.Spec?.Availability === 'drain';
  }
}

function cancelled(): CliError {
  return new CliError("the drain was cancelled: the node's availability was changed");
}
