import { counted } from '../../../common/pure/text/phrases.ts';
import type { RebalanceReport } from '../../../proto/http/moves.ts';
import { moveProgress, renderPlan } from './render/moves.ts';
import { CliError, type CommandContext, usageError } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';

export interface RebalanceFlags {
  readonly dryRun?: boolean;
  readonly detach?: boolean;
  readonly json?: boolean;
}

/** `rebalance`: prints the plan and waits for its moves. @throws CliError if a move was not made */
export async function runRebalance(
  context: CommandContext,
  { services, flags }: { readonly services: readonly string[]; readonly flags: RebalanceFlags },
  signal: AbortSignal,
): Promise<void> {
  if (services.includes('')) throw usageError('a service name must not be empty');
  const query = services.length === 0 ? {} : { services: services.join(',') };
  const route = flags.dryRun === true ? 'GET /shoal/rebalance/plan' : 'POST /shoal/rebalance';
  const plan = await callRoute(context, route, { query }, signal);
  if (flags.json === true) printJson(context, plan);
  else context.out(renderPlan(plan));
  if (flags.dryRun === true || flags.detach === true || plan.Moves.length === 0) return;
  const done = await waitFor(
    context,
    { observe: () => observe(context, plan, signal), advice: () => checkWith('ps') },
    signal,
  );
  const summary = `${done} of ${counted(plan.Moves.length, 'task')} moved`;
  if (done < plan.Moves.length) throw new CliError(summary);
  if (flags.json !== true) context.out(`${summary}\n`);
}

/** The result is the number of moves that succeeded. The moves of a removed service are not listed. */
async function observe(
  context: CommandContext,
  plan: RebalanceReport,
  signal: AbortSignal,
): Promise<Observation<number>> {
  const all = await callRoute(context, 'GET /shoal/rebalance', {}, signal);
  const planned = new Set(plan.Moves.map(({ TaskID }) => TaskID));
  const moves = all.filter(({ TaskID }) => planned.has(TaskID));
  const begun = moves.filter(({ State }) => State !== 'waiting');
  const isOver = moves.every(({ State }) => State !== 'waiting' && State !== 'started');
  return {
    lines: new Map(begun.map((move) => [move.TaskID, moveProgress(move)])),
    result: isOver ? moves.filter(({ State }) => State === 'done').length : undefined,
  };
}
