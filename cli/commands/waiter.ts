// The CLI's polling loop. A poll is repeated after an outage, so it may send only reads and idempotent requests.
import { printable } from '../render/text.ts';
import { CliError, type CommandContext, DaemonError, exitCodes, isRefusal } from './context.ts';
import { isHostOutage, isOutage, reasonOf } from './outage.ts';
import { SshError } from './ssh-port.ts';
import { deadlines } from '../deadlines.ts';

/** The same as in the Docker CLI. */
const defaultPollMs = 200;
const outagePollMs = 500;
/** The pause after a failed login. `ufw limit` blocks a client that connects six times in 30 s. */
const loginPollMs = 6500;
/** How long a wait for a restart stays silent. */
const quietMs = 10_000;

type WaitContext = Pick<CommandContext, 'clock' | 'err'>;

/** The result of one poll. */
export interface Observation<Result> {
  /** A line for each item, by the item's id. A line is printed whenever it changes. */
  readonly lines?: ReadonlyMap<string, string>;
  /** Undefined until the operation has ended. */
  readonly result: Result | undefined;
}

interface Polling<Result> {
  /** @param isResumed true after an outage, when a period that must be watched without a gap starts again */
  readonly observe: (isResumed: boolean) => Promise<Observation<Result>>;
  readonly pollMs?: number;
}

interface Change<Result> extends Polling<Result> {
  /** Says what becomes of the change without this command, and how to check it. */
  readonly advice: () => string;
}

interface Condition {
  /** Returns what is missing, or undefined once the condition holds. */
  readonly whyNot: (isResumed: boolean) => Promise<string | undefined>;
  readonly timeoutMs: number;
  /** Counts `timeoutMs` from the last reason that was new, because that is progress. */
  readonly isStallLimit?: boolean;
  /** Precedes the last reason in the error of a timeout. */
  readonly prefix?: string;
  readonly pollMs?: number;
  /** The command itself starts or restarts a host, so an outage is a reason like any other. A long wait prints its reasons. */
  readonly expectsRestart?: boolean;
}

/** The command has stopped waiting for a change whose outcome is unknown. */
export class AbandonedWait extends CliError {}

/** The advice for a change that `shoal COMMAND` shows. */
export function checkWith(command: string): string {
  return `Operation continuing in background.\nUse \`shoal ${printable(command)}\` to check progress.`;
}

/**
 * Follows a change that the cluster has accepted until it has a result, and prints its progress to standard error.
 * @throws AbandonedWait if the daemon stays unavailable or refuses the poll; with exit code 130 if `signal` aborts
 */
export async function waitFor<Result>(
  context: WaitContext,
  change: Change<Result>,
  signal: AbortSignal,
): Promise<Result> {
  let sinceMs: number | undefined;
  const checkLimit = (outage: CliError | undefined): void => {
    const nowMs = context.clock.nowMs();
    sinceMs = outage && (sinceMs ?? nowMs);
    if (outage !== undefined && nowMs - (sinceMs ?? nowMs) >= deadlines.outageMs) throw outage;
  };
  try {
    return await poll(context, { ...change, checkLimit }, signal);
  } catch (error) {
    if (signal.aborted) throw new AbandonedWait(change.advice(), exitCodes.interrupted);
    if (!(error instanceof CliError) || !hidesOutcome(error)) throw error;
    throw new AbandonedWait(`${error.message}\n${change.advice()}`, exitCodes.failed, error);
  }
}

/** Waits for a condition between two steps of the command's own work. @throws CliError with the last reason, after the timeout */
export async function waitUntil(
  context: WaitContext,
  condition: Condition,
  signal: AbortSignal,
): Promise<void> {
  const { whyNot, timeoutMs, prefix = '', expectsRestart = false } = condition;
  const startMs = context.clock.nowMs();
  let missing: string | undefined;
  let shown = '';
  let advancedAtMs = startMs;
  const reasons = new Set<string | undefined>();
  const observe = async (isResumed: boolean): Promise<Observation<true>> => {
    missing = await whyNot(isResumed);
    if (condition.isStallLimit === true && !reasons.has(missing)) {
      reasons.add(missing);
      advancedAtMs = context.clock.nowMs();
    }
    return { result: missing === undefined ? true : undefined };
  };
  const checkLimit = (outage: CliError | undefined): void => {
    const reason = outage === undefined ? printable(missing ?? '') : reasonOf(outage);
    const waitedMs = context.clock.nowMs() - startMs;
    if (context.clock.nowMs() - advancedAtMs >= timeoutMs) throw new CliError(prefix + reason);
    if (expectsRestart && waitedMs >= quietMs && reason !== shown)
      context.err(`  waiting: ${(shown = reason)}\n`);
  };
  await poll(context, { ...condition, observe, checkLimit }, signal);
}

interface Loop<Result> extends Polling<Result>, Pick<Condition, 'expectsRestart'> {
  /** Called after each poll without a result. It throws to end the wait. */
  readonly checkLimit: (outage: CliError | undefined) => void;
}

async function poll<Result>(
  { clock, err }: WaitContext,
  { observe, checkLimit, pollMs = defaultPollMs, expectsRestart = false }: Loop<Result>,
  signal: AbortSignal,
): Promise<Result> {
  const tolerates = expectsRestart ? isHostOutage : isOutage;
  const shown = new Map<string, string>();
  const show = (id: string, line: string): void => {
    if (shown.get(id) !== line) err(`${printable(line)}\n`);
    shown.set(id, line);
  };
  for (let outage: CliError | undefined; ;) {
    try {
      const { lines = [], result } = await observe(outage !== undefined);
      for (const [id, line] of lines) show(id, line);
      if (result !== undefined) return result;
      outage = undefined;
    } catch (error) {
      if (signal.aborted || !(error instanceof CliError) || !tolerates(error)) throw error;
      outage = error;
      const notice = noticeOf(error);
      if (!expectsRestart) show(notice, notice);
    }
    checkLimit(outage);
    await clock.sleep(outage === undefined ? pollMs : pauseAfter(outage), signal);
  }
}

function noticeOf(outage: CliError): string {
  return isRefusal(outage, 'locked')
    ? 'waiting for the daemon to be unlocked: run "shoal unlock"'
    : 'waiting for the daemon to answer again';
}

function pauseAfter(outage: CliError): number {
  return outage instanceof SshError && outage.failure !== 'noDaemon' ? loginPollMs : outagePollMs;
}

/** True for a failed request, as opposed to a verdict on the change or the removal of its object. */
function hidesOutcome(error: CliError): boolean {
  if (error instanceof DaemonError) return error.status !== 404;
  return isOutage(error) || error instanceof SshError || error.cause !== undefined;
}
