import { runProgress } from '../render/job-progress.ts';
import { readJob } from '../render/jobs.ts';
import type { Json } from '../render/json-fields.ts';
import type { Ending } from '../render/progress.ts';
import { printable } from '../render/text.ts';
import type { ServiceView } from '../render/views.ts';
import type { CommandContext } from './context.ts';
import { apiPath, listTasks } from './resources.ts';

/** Fetches a job with its runs. */
export function getJob(context: CommandContext, ref: string, signal: AbortSignal): Promise<Json> {
  return context.api.call({ method: 'GET', path: apiPath('shoal', 'jobs', ref) }, signal);
}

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
    const job = readJob(await getJob(context, service.id, signal));
    if (iteration === undefined && job.schedule !== '') return { kind: 'converged' };
    iteration ??= job.runs.at(-1)?.iteration ?? 0;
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
