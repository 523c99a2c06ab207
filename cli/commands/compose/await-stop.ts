import { printable } from '../../render/text.ts';
import type { TaskView } from '../../render/views.ts';
import type { CommandContext } from '../context.ts';
import { listNodes } from '../resources.ts';
import { type Observation, waitFor } from '../waiter.ts';

/** Waits until `remaining` lists no task. A node that is down cannot confirm a stop, so its tasks get a warning instead. */
export async function awaitStop(
  context: CommandContext,
  remaining: () => Promise<readonly TaskView[]>,
  signal: AbortSignal,
): Promise<void> {
  const observe = async (): Promise<Observation<readonly string[]>> => {
    const tasks = await remaining();
    if (tasks.length === 0) return { result: [] };
    const down = (await listNodes(context, signal)).filter(
      ({ id, state }) => state === 'down' && tasks.some(({ nodeId }) => nodeId === id),
    );
    const isOver = tasks.every(({ nodeId }) => down.some(({ id }) => id === nodeId));
    return { result: isOver ? down.map(({ hostname }) => hostname) : undefined };
  };
  const advice = (): string => 'The containers stop in the background.';
  for (const node of await waitFor(context, { observe, advice }, signal))
    context.err(`WARNING: ${printable(node)} is down, and stops its containers when it returns\n`);
}
