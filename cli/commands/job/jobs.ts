/** The verbs of `shoal job`. */
import { renderJobHistory, renderJobList } from './render/jobs.ts';
import { printable } from '../../render/text.ts';
import type { CommandContext, OutputFlags } from '../context.ts';
import { listTasks, printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { type WaitFlags, waitForService } from '../service/wait.ts';

export interface JobRunFlags extends WaitFlags {
  readonly replace?: boolean;
}

/** `job ls`: prints a table or the API's JSON. */
export async function runJobLs(
  context: CommandContext,
  { json, format }: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const jobs = await callRoute(context, 'GET /shoal/jobs', {}, signal);
  const options = { nowMs: context.clock.wallMs(), format };
  if (json === true) printJson(context, jobs);
  else context.out(renderJobList(jobs, options));
}

/** `job history`: prints the runs that are kept, as a table or as the API's JSON. */
export async function runJobHistory(
  context: CommandContext,
  { ref, flags }: { readonly ref: string; readonly flags: OutputFlags },
  signal: AbortSignal,
): Promise<void> {
  const job = await callRoute(context, 'GET /shoal/jobs/:id', { id: ref }, signal);
  if (flags.json === true) {
    printJson(context, job);
    return;
  }
  const tasks = await listTasks(context, { service: [job.ID] }, signal);
  const options = { nowMs: context.clock.wallMs(), format: flags.format };
  context.out(renderJobHistory(job, tasks, options));
}

/** `job run`: starts a run and, unless detached, waits for its end. */
export async function runJobRun(
  context: CommandContext,
  { ref, flags }: { readonly ref: string; readonly flags: JobRunFlags },
  signal: AbortSignal,
): Promise<void> {
  const input = { id: ref, query: { replace: flags.replace } };
  const started = await callRoute(context, 'POST /shoal/jobs/:id/run', input, signal);
  const iteration = started.Iteration;
  if (flags.json !== true) context.out(`${printable(ref)}: a run has started\n`);
  await waitForService(context, started.ID, { flags, iteration }, signal);
}

/** `job stop`: tells the tasks of the active runs to stop. */
export async function runJobStop(
  context: CommandContext,
  ref: string,
  signal: AbortSignal,
): Promise<void> {
  const { Stopped } = await callRoute(context, 'POST /shoal/jobs/:id/stop', { id: ref }, signal);
  context.out(`${printable(ref)}: ${Stopped === 0 ? 'no run is active' : 'stopping'}\n`);
}
