import {
  type Ending,
  isUpdating,
  type Progress,
  type ProgressStep,
  startProgress,
  stepProgress,
} from './render/progress.ts';
import { progressScreen } from './render/progress-screen.ts';
import { printable, printableLines } from '../../render/text.ts';
import { isJob, readService, readTask, type TaskView } from '../../render/views.ts';
import {
  CliError,
  type CommandContext,
  DaemonError,
  exitCodes,
  type ProgressScreen,
} from '../context.ts';
import { jobObserver } from '../job/follow-job.ts';
import { getService, isNotFound, listTasks, getObject, unlessNotFound } from '../resources.ts';
import type { ServiceCondition } from '../../../proto/http/conditions.ts';
import { callRoute } from '../shoal-api.ts';
import { isOutage } from '../outage.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';
import { deadlines } from '../../deadlines.ts';

/** The flags that control how a command waits for a service to converge. */
export interface WaitFlags {
  /** Exit as soon as the daemon has accepted the change. */
  readonly detach?: boolean;
  /** Print no progress. */
  readonly quiet?: boolean;
  /** Print the outcome as one line of JSON. */
  readonly json?: boolean;
}

export interface WaitOptions {
  readonly flags: WaitFlags;
  /** Whether the user requested the rollback, so that it does not count as a failure. */
  readonly isRollbackWanted?: boolean;
  /** The run of a job to wait for. By default the one that the deploy started. */
  readonly iteration?: number;
}

const endingCodes = {
  converged: exitCodes.ok,
  failed: exitCodes.failed,
  rolledBack: exitCodes.rolledBack,
  stoppedHalfway: exitCodes.stoppedHalfway,
} as const;

/**
 * Unless detached, waits until a service has converged and shows its progress. With `--json` it
 * prints the outcome to standard output.
 *
 * @throws CliError if the service did not converge to the requested spec; the exit code gives the
 *   reason. If `signal` aborts, the exit code is 130 and the change continues in the background.
 */
export async function waitForService(
  context: CommandContext,
  serviceId: string,
  { flags, isRollbackWanted = false, iteration }: WaitOptions,
  signal: AbortSignal,
): Promise<void> {
  if (flags.detach === true) {
    if (flags.json === true) printVerdict(context, serviceId, { outcome: 'started', message: '' });
    return;
  }
  const followed = { serviceId, isRollbackWanted, iteration, isQuiet: flags.quiet === true };
  const ending = await followService(context, followed, signal);
  const message = ending.kind === 'converged' ? '' : ending.message;
  if (flags.json === true) printVerdict(context, serviceId, { outcome: ending.kind, message });
  if (ending.kind === 'converged') return;
  throw new CliError(printable(ending.message), endingCodes[ending.kind]);
}

function printVerdict(
  context: CommandContext,
  serviceId: string,
  { outcome, message }: { readonly outcome: string; readonly message: string },
): void {
  context.out(`${JSON.stringify({ ID: serviceId, Outcome: outcome, Message: message })}\n`);
}

interface Followed {
  readonly serviceId: string;
  readonly isRollbackWanted: boolean;
  readonly iteration: number | undefined;
  readonly isQuiet: boolean;
}

async function followService(
  context: CommandContext,
  { serviceId, isRollbackWanted, iteration, isQuiet }: Followed,
  signal: AbortSignal,
): Promise<Ending> {
  let progress = startProgress;
  let name = serviceId;
  let unrefusedAtMs = context.clock.nowMs();
  let observeJob: (() => Promise<Observation<Ending>>) | undefined;
  const screen = isQuiet ? undefined : context.openScreen();
  const shown = isQuiet ? { ...context, err: (): void => undefined } : context;
  const observe = async (isResumed: boolean): Promise<Observation<Ending>> => {
    if (observeJob !== undefined) return await observeJob();
    const service = readService(await getService(context, serviceId, signal));
    name = service.name;
    if (isJob(service)) {
      observeJob = jobObserver(shown, { service, iteration }, signal);
      return await observeJob();
    }
    const query = { service: serviceId };
    const conditions = callRoute(context, 'GET /shoal/conditions', { query }, signal);
    // The next poll reports a service that has just been removed.
    const [condition] = (await unlessNotFound(conditions)) ?? [];
    const filters = { service: [serviceId], '_up-to-date': ['true'] };
    const tasks = withObstacles(await listTasks(context, filters, signal), condition);
    const nowMs = context.clock.nowMs();
    if (isResumed) {
      progress = { ...progress, runningSinceMs: undefined, givenUpSinceMs: undefined };
      unrefusedAtMs = nowMs;
      // The next drawing starts below the waiter's notice.
      screen?.done();
    }
    const step = stepProgress(progress, { service, condition, tasks, nowMs, isRollbackWanted });
    progress = step.progress;
    show(shown, screen, step);
    if (step.verdict.kind !== 'waiting') {
      if (condition?.Warning) context.err(`Warning: ${printable(condition.Warning)}\n`);
      return { result: await withCause(context, step.verdict, progress, signal) };
    }
    if (condition?.State === 'failed' && isUnready(condition) && !isUpdating(service))
      return {
        result: {
          kind: 'failed',
          message: `service ${name} cannot converge: ${progress.taskError}`,
        },
      };
    const refused = tasks.find(({ id, error }) => id === condition?.RefusedTaskID && error !== '');
    if (refused === undefined) unrefusedAtMs = nowMs;
    else if (nowMs - unrefusedAtMs >= deadlines.refusedReplicaMs)
      return { result: { kind: 'failed', message: `${name}: ${refused.error}` } };
    return { result: undefined };
  };
  try {
    return await waitFor(
      context,
      { observe, advice: () => checkWith(`service ps ${name}`) },
      signal,
    );
  } catch (error) {
    throw isNotFound(error)
      ? new CliError(`service ${name} was removed before it converged`)
      : error;
  } finally {
    screen?.done();
  }
}

/**
 * Appends the error of the task that stopped an update to the final message, unless the message
 * already contains it.
 */
async function withCause(
  context: CommandContext,
  ending: Ending,
  { taskError: seenError, failedTaskId: taskId }: Progress,
  signal: AbortSignal,
): Promise<Ending> {
  if (ending.kind !== 'rolledBack' && ending.kind !== 'stoppedHalfway') return ending;
  if (taskId === undefined || (seenError !== '' && ending.message.includes(seenError)))
    return ending;
  const error = (await findTaskError(context, taskId, signal)) || seenError;
  return error === '' ? ending : { ...ending, message: `${ending.message} (${error})` };
}

async function findTaskError(
  context: CommandContext,
  taskId: string,
  signal: AbortSignal,
): Promise<string> {
  try {
    const task = readTask(await getObject(context.api, '/tasks', taskId, signal));
    return task.error === '' ? '' : `${task.state}: ${task.error}`;
  } catch (error) {
    // The task may already have been deleted; report the outcome without its error.
    if (error instanceof DaemonError || isOutage(error)) return '';
    throw error;
  }
}

function show(
  context: CommandContext,
  screen: ProgressScreen | undefined,
  step: ProgressStep,
): void {
  if (screen === undefined) {
    context.err(printableLines(step.lines));
  } else {
    screen.draw(progressScreen(step, screen.columns()));
  }
}

function isUnready({ Cause }: ServiceCondition): boolean {
  return Cause === 'not-listening' || Cause === 'no-check-program';
}

/** A task that is not ready has no error. Its message says why, and is shown like one. */
function withObstacles(
  tasks: readonly TaskView[],
  condition: ServiceCondition | undefined,
): readonly TaskView[] {
  if (condition === undefined || !isUnready(condition)) return tasks;
  return tasks.map((task) =>
    task.state === 'starting' && task.error === '' && condition.TaskIDs.includes(task.id)
      ? { ...task, error: task.message }
      : task,
  );
}
