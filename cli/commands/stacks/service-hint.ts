import type { ComposeOptions } from '../../compose/load/discover.ts';
import { loadName } from '../../compose/load/load.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
import { printable } from '../../render/text.ts';
import { getStack } from '../compose/find-stack.ts';
import { CliError, type CommandContext } from '../context.ts';

interface NewStack {
  /** The command's argument, which is also the name of a service. */
  readonly stack: string;
  readonly flags: ComposeOptions;
  readonly host: ComposeHost;
}

/** Catches `shoal deploy db` that was meant for one service. @throws CliError if it would create a stack with another name than the project's own */
export async function checkMeantAsStack(
  context: CommandContext,
  { stack, flags, host }: NewStack,
  signal: AbortSignal,
): Promise<void> {
  if (loadName(flags, host).guess === stack) return;
  const known = await getStack(context, stack, signal);
  if (known !== undefined && known.Services.length > 0) return;
  const lines = [
    `${stack} is a service of this project, but "shoal deploy ${stack}" would create a stack of that name with all its services`,
    `To deploy only that service, run "shoal compose up -d ${stack}". To create the stack, run "shoal deploy -p ${stack}".`,
  ];
  throw new CliError(lines.map((line) => printable(line)).join('\n'));
}
