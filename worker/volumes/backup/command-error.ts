import { ShoalError } from '../../../common/pure/errors.ts';

/**
 * The error of a user's command in a task. Its output ends the message, where `withoutOutput` finds it by the first word of `outcome`:
 * `exited`, `ended`, `did not` or `reported`.
 */
export function commandError(kind: 'backup' | 'load', outcome: string, output: string): ShoalError {
  return new ShoalError(
    'failedPrecondition',
    `the ${kind} command ${outcome}${output && `: ${output}`}`,
  );
}
