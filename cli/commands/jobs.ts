/** The verbs of `shoal job`. */
import { readJob, renderJobHistory, renderJobList } from '../render/jobs.ts';
import { listAt, numberAt, textAt } from '../render/json-fields.ts';
import { printable } from '../render/text.ts';
import type { CommandContext } from './context.ts';
import { getJob } from './follow-job.ts';
import { apiPath, listTasks, printJson } from './resources.ts';
import { type WaitFlags, waitForService } from './wait.ts';

export interface JobListFlags {
  readonly json?: boolean;
  readonly format?: string;
}

export interface JobRunFlags extends WaitFlags {
  readonly replace?: boolean;
}

/** `job ls`: prints a table or the API's JSON. */
export async function runJobLs(
  context: CommandContext,
  { json, format }: JobListFlags,
  signal: AbortSignal,
): Promise<void> {
  const jobs = await context.api.call({ method: 'GET', path: '/shoal/jobs' }, signal);
  const options = { nowMs: context.clock.wallMs(), format };
  if (json === true) printJson(context, jobs);
  else context.out(renderJobList(listAt(jobs).map(readJob), options));
}

/** `job history`: prints the runs that are kept, as a table or as the API's JSON. */
export async function runJobHistory(
  context: CommandContext,
  { ref, flags }: { readonly ref: string; readonly flags: JobListFlags },
  signal: AbortSignal,
): Promise<void> {
  const answer = await getJob(context, ref, signal);
  if (flags.json === true) {
    printJson(context, answer);
    return;
  }
  const job = readJob(answer);
  const tasks = await listTasks(context, { service: [job.id] }, signal);
  const options = { nowMs: context.clock.wallMs(), format: flags.format };
  context.out(renderJobHistory(job, tasks, options));
}

/** `job run`: starts a run and, unless detached, waits for its end. */
export async function runJobRun(
  context: CommandContext,
  { ref, flags }: { readonly ref: string; readonly flags: JobRunFlags },
  signal: AbortSignal,
): Promise<void> {
  const path = `${apiPath('shoal', 'jobs', ref)}/run`;
  const query = flags.replace === true ? { replace: 'true' } : {};
  const started = await context.api.call({ method: 'POST', path, query }, signal);
  const iteration = numberAt(started, 'Iteration') ?? 0;
  if (flags.json !== true) context.out(`${printable(ref)}: run ${String(iteration)} started\n`);
  await waitForService(context, textAt(started, 'ID'), { flags, iteration }, signal);
}
