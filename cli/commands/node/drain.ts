import { keepVolumesLabel } from '../../../common/pure/labels/labels.ts';
import type { NodeSpec } from '../../../proto/http/docker-objects.ts';
import { type DrainedTask, drainOutage } from '../../../proto/http/moves.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import {
  drainedVolumeLine,
  drainProgress,
  renderDrainedVolumes,
  renderDrainPlan,
} from './render/moves.ts';
import { printable } from '../../render/text.ts';
import { whyAddressWaits } from '../address/moving.ts';
import { CliError, type CommandContext } from '../context.ts';
import { DrainVolumes } from './drain-volumes.ts';
import { changeNode } from './update.ts';
import { getNode } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { checkWith, type Observation, waitFor, waitUntil } from '../waiter.ts';
import { untilInSync } from './standbys.ts';
import { deadlines } from '../../deadlines.ts';

/** States in which a replacement is still on its way. */
const startingStates = new Set('new pending assigned accepted preparing ready starting'.split(' '));

interface DrainFlags {
  readonly wait?: boolean;
  readonly keepVolumes?: boolean;
}

/**
 * `node drain`: sets the node's availability to `drain`, and names its volumes. With `--wait` it
 * returns once the volumes have moved and their standbys are in sync, the node's tasks have stopped and their replacements run.
 *
 * @throws CliError if a volume cannot move, a replacement cannot run, or the node is made available again meanwhile
 */
export async function runNodeDrain(
  context: CommandContext,
  { node, flags }: { readonly node: string; readonly flags: DrainFlags },
  signal: AbortSignal,
): Promise<void> {
  const nodeId = (await getNode(context, node, signal))?.ID ?? '';
  const keep = flags.keepVolumes === true;
  const volumes = await DrainVolumes.before(context, { nodeId, keep }, signal);
  const drain = await Drain.before(context, { nodeId, volumes }, signal);
  await changeNode(context, { node: nodeId, edit: (spec) => drainedSpec(spec, keep) }, signal);
  if (flags.wait === true) context.err(renderDrainPlan(node, drain.tasks));
  const outage = drainOutage(node, drain.tasks);
  if (outage !== undefined) context.err(`${printable(outage)}\n`);
  context.err(renderDrainedVolumes(node, volumes.volumes));
  for (const task of drain.tasks.filter(({ Stays }) => Stays))
    context.err(`${printable(drainProgress(task))}\n`);
  if (flags.wait !== true) {
    if (!keep && volumes.volumes.length > 0)
      context.err(
        `Keep the node on until "shoal node drain --wait ${printable(node)}" has ended.\n`,
      );
    context.out(`${node}\n`);
    return;
  }
  const stuck = await waitFor(
    context,
    {
      observe: (isResumed) => drain.observe(isResumed, signal),
      advice: () => checkWith(`node ps ${node}`),
    },
    signal,
  );
  const whyNot = (): Promise<string | undefined> => whyAddressWaits(context, nodeId, signal);
  await waitUntil(
    context,
    { whyNot, timeoutMs: deadlines.addressMoveMs, prefix: `${printable(node)} is drained, but ` },
    signal,
  );
  const wait = { names: volumes.movedPairs, timeoutMs: deadlines.standbySyncStallMs };
  await untilInSync(context, wait, signal);
  const { failures } = volumes;
  if (stuck.length === 0 && failures.length === 0) context.out(`${node} is drained\n`);
  else {
    const flaw =
      failures.length === 0 ? 'not every replacement runs' : 'not every volume has moved';
    const lines = [`${node} is drained, but ${flaw}:`, ...failures, ...stuck];
    throw new CliError(lines.map(printable).join('\n'));
  }
}

/** The label of an earlier `--keep-volumes` must not outlive a drain without the flag. */
export function drainedSpec(spec: Sparse<NodeSpec>, keep: boolean): object {
  const { [keepVolumesLabel]: before, ...labels } = spec?.Labels ?? {};
  if (!keep && before === undefined) return { Availability: 'drain' };
  return {
    Availability: 'drain',
    Labels: keep ? { ...labels, [keepVolumesLabel]: 'true' } : labels,
  };
}

interface DrainParts {
  readonly nodeId: string;
  readonly volumes: DrainVolumes;
}

/** Follows the tasks that a node has when its drain begins. */
class Drain {
  readonly #context: CommandContext;
  readonly #nodeId: string;
  readonly #volumes: DrainVolumes;
  readonly #tasks = new Map<string, DrainedTask>();
  #stuckSinceMs: number | undefined;
  #blockedSinceMs: number | undefined;

  private constructor(context: CommandContext, { nodeId, volumes }: DrainParts) {
    this.#context = context;
    this.#volumes = volumes;
    this.#nodeId = nodeId;
  }

  static async before(
    context: CommandContext,
    parts: DrainParts,
    signal: AbortSignal,
  ): Promise<Drain> {
    const drain = new Drain(context, parts);
    await drain.#read(signal);
    return drain;
  }

  get tasks(): readonly DrainedTask[] {
    return [...this.#tasks.values()];
  }

  /** The result describes the tasks whose replacement does not run. */
  async observe(isResumed: boolean, signal: AbortSignal): Promise<Observation<readonly string[]>> {
    if (isResumed) this.#stuckSinceMs = undefined;
    const node = await getNode(this.#context, this.#nodeId, signal);
    if (node?.Spec?.Availability !== 'drain')
      throw new CliError("the drain was cancelled: the node's availability was changed");
    const volumes = this.#volumes;
    await volumes.read(signal);
    await this.#read(signal);
    const { tasks } = this;
    const begun = tasks.filter(
      (task) => task.State !== 'active' || (task.Replacement ?? task.Awaits),
    );
    const stuck = tasks.filter((task) => isStuck(task) && !volumes.isHeld(task.Name));
    const nowMs = this.#context.clock.nowMs();
    this.#checkBlocked(nowMs);
    const isQuiet =
      !volumes.isMoving &&
      tasks.every((task) => !isThere(task) && (isStuck(task) || !isStarting(task)));
    this.#stuckSinceMs = isQuiet ? (this.#stuckSinceMs ?? nowMs) : undefined;
    const waitedMs = nowMs - (this.#stuckSinceMs ?? nowMs);
    const isOver =
      isQuiet &&
      (stuck.length + volumes.failures.length === 0 || waitedMs >= deadlines.stuckReplacementMs);
    return {
      lines: new Map([
        ...volumes.lines,
        ...begun.map((task) => [task.ID, drainProgress(task)] as const),
      ]),
      result: isOver ? stuck.map(drainProgress) : undefined,
    };
  }

  #checkBlocked(nowMs: number): void {
    const blocked = [
      ...this.tasks.filter((one) => one.Obstacle ?? (isThere(one) && one.Stays)).map(drainProgress),
      ...this.#volumes.volumes.filter(({ Obstacle }) => Obstacle).map(drainedVolumeLine),
    ];
    this.#blockedSinceMs = blocked.length > 0 ? (this.#blockedSinceMs ?? nowMs) : undefined;
    if (nowMs - (this.#blockedSinceMs ?? nowMs) < deadlines.blockedDrainMs) return;
    const lines = [
      'the node is not empty. Keep it on: the drain continues, and "shoal status" has the remedy',
      ...blocked,
    ];
    throw new CliError(lines.map(printable).join('\n'));
  }

  async #read(signal: AbortSignal): Promise<void> {
    const node = { id: this.#nodeId };
    const answer = await callRoute(this.#context, 'GET /shoal/nodes/:id/drain', node, signal);
    const tasks = new Map(answer.map((task) => [task.ID, task]));
    // The history limit may delete a task as soon as it has stopped.
    for (const [id, { Name, StopsFirst }] of this.#tasks) {
      if (!tasks.has(id)) this.#tasks.set(id, { ID: id, Name, StopsFirst, State: 'stopped' });
    }
    for (const [id, task] of tasks) {
      if (isThere(task) || this.#tasks.has(id)) this.#tasks.set(id, task);
    }
  }
}

function isThere({ State }: DrainedTask): boolean {
  return State === 'active' || State === 'stopping';
}

function isStarting({ Replacement }: DrainedTask): boolean {
  return Replacement !== undefined && startingStates.has(Replacement.State);
}

function isStuck({ Replacement }: DrainedTask): boolean {
  return Replacement !== undefined && Replacement.Error !== '';
}
