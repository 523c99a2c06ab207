import { runProgress } from '../render/job-progress.ts';
import type { Ending } from '../render/progress.ts';
import { printable } from '../render/text.ts';
import type { ServiceView } from '../render/views.ts';
import type { CommandContext } from './context.ts';
import { listTasks } from './resources.ts';
import { callRoute } from './shoal-api.ts';

export interface FollowedJob {
  readonly service: ServiceView;
  /** The run to wait for. By default the one that the deploy started; deploying a cron job starts none. */
  readonly iteration: number | undefined;
  readonly pollMs: number;
}

/** Polls a run of a job until it has ended, and prints each new line of its progress. */
export async function followJob(
  context: CommandContext,
  { service, iteration: wanted, pollMs }: FollowedJob,
  signal: AbortSignal,
): Promise<Ending> {
  let iteration = wanted;
  const printed = new Set<string>();
  for (;;) {
    const job = await callRoute(context, 'GET /shoal/jobs/:id', { id: service.id }, signal);
    if (iteration === undefined && job.Cron !== undefined) return { kind: 'converged' };
    iteration ??= job.Runs.at(-1)?.Iteration ?? 0;
    const tasks = await listTasks(context, { service: [service.id] }, signal);
    const { lines, verdict } = runProgress({ job, iteration, tasks, total: service.replicas });
    for (const line of lines) {
      if (!printed.has(line)) context.err(`${printable(line)}\n`);
      printed.add(line);
    }
    if (verdict.kind !== 'waiting') return verdict;
    await context.clock.sleep(pollMs, signal);
  }
}
