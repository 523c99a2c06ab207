import type { DrainedTask } from '../../proto/http/moves.ts';
import { textAt } from '../render/json-fields.ts';
import { drainProgress, renderDrainPlan } from '../render/moves.ts';
import { printable } from '../render/text.ts';
import { CliError, type CommandContext } from './context.ts';
import { follow, type Observation } from './follow.ts';
import { changeNode } from './node-update.ts';
import { apiPath, getNode } from './resources.ts';

/** States in which a replacement is still on its way. */
const startingStates = new Set('new pending assigned accepted preparing ready starting'.split(' '));
/**
 * How long a replacement may report an error before it counts as stuck. The scheduler may still
 * find a node once the old task has released its resources.
 */
const stuckMs = 2000;

/**
 * `node drain`: sets the node's availability to `drain`. With `--wait` it returns once the node's
 * tasks have stopped and their replacements run.
 *
 * @throws CliError if a replacement cannot run, or the node is made available again meanwhile
 */
export async function runNodeDrain(
  context: CommandContext,
  { node, flags }: { readonly node: string; readonly flags: { readonly wait?: boolean } },
  signal: AbortSignal,
): Promise<void> {
  const id = textAt(await getNode(context, node, signal), 'ID');
  const drain = flags.wait === true ? await Drain.before(context, id, signal) : undefined;
  await changeNode(context, { node: id, edit: () => ({ Availability: 'drain' }) }, signal);
  if (drain === undefined) {
    context.out(`${node}\n`);
    return;
  }
  context.err(renderDrainPlan(node, drain.tasks));
  const stuck = await follow(context, () => drain.observe(signal), signal);
  if (stuck.length === 0) context.out(`${node} is drained\n`);
  else {
    const lines = [`${node} is drained, but not every replacement runs:`, ...stuck];
    throw new CliError(lines.map(printable).join('\n'));
  }
}

/** Follows the tasks that a node has when its drain begins. */
class Drain {
  readonly #context: CommandContext;
  readonly #nodeId: string;
  readonly #tasks = new Map<string, DrainedTask>();
  #stuckSinceMs: number | undefined;

  private constructor(context: CommandContext, nodeId: string) {
    this.#context = context;
    this.#nodeId = nodeId;
  }

  static async before(context: CommandContext, id: string, signal: AbortSignal): Promise<Drain> {
    const drain = new Drain(context, id);
    await drain.#read(signal);
    return drain;
  }

  get tasks(): readonly DrainedTask[] {
    return [...this.#tasks.values()];
  }

  /** The result describes the tasks whose replacement does not run. */
  async observe(signal: AbortSignal): Promise<Observation<readonly string[]>> {
    const node = await getNode(this.#context, this.#nodeId, signal);
    if (textAt(node, 'Spec', 'Availability') !== 'drain')
      throw new CliError("the drain was cancelled: the node's availability was changed");
    await this.#read(signal);
    const { tasks } = this;
    const begun = tasks.filter((task) => task.State !== 'active' || task.Replacement !== undefined);
    const stuck = tasks.filter(isStuck);
    const nowMs = this.#context.clock.nowMs();
    const isQuiet = tasks.every((task) => !isThere(task) && (isStuck(task) || !isStarting(task)));
    this.#stuckSinceMs = isQuiet ? (this.#stuckSinceMs ?? nowMs) : undefined;
    const waitedMs = nowMs - (this.#stuckSinceMs ?? nowMs);
    const isOver = isQuiet && (stuck.length === 0 || waitedMs >= stuckMs);
    return {
      lines: new Map(begun.map((task) => [task.ID, drainProgress(task)])),
      result: isOver ? stuck.map(drainProgress) : undefined,
    };
  }

  async #read(signal: AbortSignal): Promise<void> {
    const path = `/shoal${apiPath('nodes', this.#nodeId)}/drain`;
    const answer = await this.#context.api.call({ method: 'GET', path }, signal);
    const tasks = new Map((answer as readonly DrainedTask[]).map((task) => [task.ID, task]));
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
