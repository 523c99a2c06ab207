import type { ComposeOptions } from '../../compose/load/discover.ts';
import { usageError } from '../context.ts';

/** Returns the flags with a command's `[stack]` argument as the project's name. */
export function withStackName<Flags extends ComposeOptions>(
  flags: Flags,
  stack: string | undefined,
): Flags {
  const { projectName = stack } = flags;
  if (stack !== undefined && stack !== projectName)
    throw usageError('the stack and --project-name differ: give only one');
  return { ...flags, projectName };
}
