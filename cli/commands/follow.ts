import { printable } from '../render/text.ts';
import { CliError, type CommandContext, DaemonError, exitCodes } from './context.ts';

const pollMs = 200;
/** How long the daemon may answer with server errors, as it does during a leader election. */
const outageMs = 60_000;

/** One look at an operation that the cluster carries out in the background. */
export interface Observation<Result> {
  /** A line for each item, by the item's id. A line is printed whenever it changes. */
  readonly lines: ReadonlyMap<string, string>;
  /** Undefined until the operation has ended. */
  readonly result: Result | undefined;
}

/**
 * Polls `observe` until it has a result, and prints the progress to standard error.
 *
 * @throws CliError with exit code 130 if `signal` aborts; the operation continues.
 */
export async function follow<Result>(
  context: CommandContext,
  observe: () => Promise<Observation<Result>>,
  signal: AbortSignal,
): Promise<Result> {
  const shown = new Map<string, string>();
  let answeredAtMs = context.clock.nowMs();
  const tolerate = (error: unknown): undefined => {
    const isOutage = error instanceof DaemonError && error.status >= 500;
    if (!isOutage || context.clock.nowMs() - answeredAtMs > outageMs) throw error;
    return undefined;
  };
  try {
    for (;;) {
      const seen = await observe().catch(tolerate);
      if (seen !== undefined) answeredAtMs = context.clock.nowMs();
      for (const [id, line] of seen?.lines ?? []) {
        if (shown.get(id) !== line) context.err(`${printable(line)}\n`);
        shown.set(id, line);
      }
      if (seen?.result !== undefined) return seen.result;
      await context.clock.sleep(pollMs, signal);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
    throw new CliError('Operation continuing in background.', exitCodes.interrupted);
  }
}
