import { ShoalError } from '../../../common/pure/errors.ts';

/** An exit code, or how else the command has failed. It is never free text, because `withoutOutput` finds the output by these words. */
type CommandOutcome = number | 'did not read the whole dump' | 'ended early' | 'reported';

/** The error of a user's command in a task. Its output ends the message. */
export function commandError(
  kind: 'backup' | 'load',
  outcome: CommandOutcome,
  output: string,
): ShoalError {
  const what = typeof outcome === 'number' ? `exited with code ${outcome}` : outcome;
  return new ShoalError(
    'failedPrecondition',
    `the ${kind} command ${what}${output && `: ${output}`}`,
  );
}

/** Reads the verdict of the script around a load command. The container's shell may have printed more. */
export function loadOutcome(verdict: string): CommandOutcome {
  const code = /^exited with code (\d{1,3})\b/.exec(verdict)?.[1];
  if (code !== undefined) return Number(code);
  return verdict.startsWith('did not') ? 'did not read the whole dump' : 'ended early';
}
