import { runProgress } from './render/job-progress.ts';
import type { Ending } from '../service/render/progress.ts';
import { printable } from '../../render/text.ts';
import type { ServiceView } from '../../render/views.ts';
import type { CommandContext } from '../context.ts';
import { listTasks } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import type { Observation } from '../waiter.ts';

export interface FollowedJob {
  readonly service: ServiceView;
  /** The run to wait for. By default the one that the deploy started; deploying a cron job starts none. */
  readonly iteration: number | undefined;
}

/** Returns the poll of a job's run, which prints each new line of its progress. */
export function jobObserver(
  context: CommandContext,
  { service, iteration: wanted }: FollowedJob,
  signal: AbortSignal,
): () => Promise<Observation<Ending>> {
  let iteration = wanted;
  const printed = new Set<string>();
  return async () => {
    const job = await callRoute(context, 'GET /shoal/jobs/:id', { id: service.id }, signal);
    if (iteration === undefined && job.Cron !== undefined) return { result: { kind: 'converged' } };
    iteration ??= job.Runs.at(-1)?.Iteration ?? 0;
    const tasks = await listTasks(context, { service: [service.id] }, signal);
    const { lines, verdict } = runProgress({ job, iteration, tasks, total: service.replicas });
    for (const line of lines) {
      if (!printed.has(line)) context.err(`${printable(line)}\n`);
      printed.add(line);
    }
    return { result: verdict.kind === 'waiting' ? undefined : verdict };
  };
}
