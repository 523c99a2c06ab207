import { ShoalError } from '../../common/pure/errors.ts';
import { commandOpening, type CommandOutcome } from '../../common/pure/access/private-text.ts';

/** The error of a user's command in a task. Its output ends the message. The field has only its length, because fields are logged. */
export function commandError(
  kind: 'backup' | 'load',
  outcome: CommandOutcome,
  output: string,
): ShoalError {
  const message = `${commandOpening(kind, outcome)}${output && `: ${output}`}`;
  return new ShoalError('failedPrecondition', message, { fields: { outputLength: output.length } });
}

/** Reads the verdict of the script around a load command. The container's shell may have printed more. */
export function loadOutcome(verdict: string): CommandOutcome {
  const code = /^exited with code (\d{1,3})\b/.exec(verdict)?.[1];
  if (code !== undefined) return Number(code);
  return verdict.startsWith('did not') ? 'did not read the whole dump' : 'ended early';
}
