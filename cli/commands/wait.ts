import { type Ending, type ProgressStep, startProgress, stepProgress } from '../render/progress.ts';
import { progressScreen } from '../render/progress-screen.ts';
import { printable } from '../render/text.ts';
import { isJob, readService, readTask } from '../render/views.ts';
import {
  CliError,
  type CommandContext,
  DaemonError,
  exitCodes,
  type ProgressScreen,
} from './context.ts';
import { followJob } from './follow-job.ts';
import { getService, isNotFound, listTasks, getObject } from './resources.ts';
import { blamedTaskIn, unplacedCode } from '../../common/pure/older-texts.ts';
import { askConditions } from './conditions.ts';

/** Polling interval while waiting for a service, in milliseconds; the same as in the Docker CLI. */
const pollMs = 200;
/** How long a replica must be refused before the wait fails. The reason may stem from the previous spec. */
const refusedMs = 3000;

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
  const shown =
    flags.quiet === true
      ? { ...context, err: (): void => undefined, openScreen: (): undefined => undefined }
      : context;
  const ending = await followService(shown, { serviceId, isRollbackWanted, iteration }, signal);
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
}

async function followService(
  context: CommandContext,
  { serviceId, isRollbackWanted, iteration }: Followed,
  signal: AbortSignal,
): Promise<Ending> {
  let progress = startProgress;
  let name = serviceId;
  let unrefusedAtMs = context.clock.nowMs();
  const screen = context.openScreen();
  try {
    for (;;) {
      const service = readService(await getService(context, serviceId, signal));
      name = service.name;
      if (isJob(service)) return await followJob(context, { service, iteration, pollMs }, signal);
      const [condition] = (await askConditions(context, { service: serviceId }, signal)) ?? [];
      const filters = { service: [serviceId], '_up-to-date': ['true'] };
      const tasks = await listTasks(context, filters, signal);
      const nowMs = context.clock.nowMs();
      const step = stepProgress(progress, { service, condition, tasks, nowMs, isRollbackWanted });
      progress = step.progress;
      show(context, screen, step);
      if (step.verdict.kind !== 'waiting') {
        return await withCause(context, step.verdict, progress.taskError, signal);
      }
      const refused = tasks.find(
        ({ error, desiredState }) =>
          desiredState === 'running' && unplacedCode(error) === 'extra-replica',
      );
      if (refused === undefined) unrefusedAtMs = nowMs;
      else if (nowMs - unrefusedAtMs >= refusedMs)
        return { kind: 'failed', message: `${name}: ${refused.error}` };
      await context.clock.sleep(pollMs, signal);
    }
  } catch (error) {
    throw explainEnd(error, name, signal);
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
  seenError: string,
  signal: AbortSignal,
): Promise<Ending> {
  if (ending.kind !== 'rolledBack' && ending.kind !== 'stoppedHalfway') return ending;
  const taskId = blamedTaskIn(ending.message);
  if (taskId === undefined || (seenError !== '' && ending.message.includes(seenError)))
    return ending;
  const error = await findTaskError(context, taskId, signal);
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
    if (error instanceof DaemonError) return '';
    throw error;
  }
}

function show(
  context: CommandContext,
  screen: ProgressScreen | undefined,
  step: ProgressStep,
): void {
  if (screen === undefined) {
    context.err(step.lines.map((line) => `${printable(line)}\n`).join(''));
  } else {
    screen.draw(progressScreen(step, screen.columns()));
  }
}

function explainEnd(error: unknown, name: string, signal: AbortSignal): unknown {
  if (signal.aborted) {
    return new CliError(
      `Operation continuing in background.\nUse \`shoal service ps ${name}\` to check progress.`,
      exitCodes.interrupted,
    );
  }
  if (isNotFound(error)) return new CliError(`service ${name} was removed before it converged`);
  return error;
}
