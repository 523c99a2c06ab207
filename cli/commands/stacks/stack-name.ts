import type { ComposeOptions } from '../../compose/load/discover.ts';
import { loadName } from '../../compose/load/load.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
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

/** The stack of the working directory's project, for a verb that has no `-f` or `-p`. */
export function folderStack(host: ComposeHost): string {
  const name = host.variable('COMPOSE_PROJECT_NAME') || loadName({}, host).found?.name;
  if (name === undefined) throw usageError('name a stack, or run this in the folder of a project');
  return name;
}
