import type { ComposeOptions } from '../../compose/load/discover.ts';
import { loadName } from '../../compose/load/load.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
import { printable } from '../../render/text.ts';
import { getStack } from '../compose/find-stack.ts';
import { confirm } from '../confirm.ts';
import type { CommandContext } from '../context.ts';
import type { ReleaseFlags } from './plan.ts';

interface NewStack {
  readonly stack: string;
  readonly flags: ComposeOptions & ReleaseFlags;
  readonly host: ComposeHost;
}

/** Catches `shoal deploy db` that was meant for one service. Without a terminal it only warns, so scripts keep working. */
export async function checkMeantAsStack(
  context: CommandContext,
  { stack, flags, host }: NewStack,
  signal: AbortSignal,
): Promise<void> {
  const own = loadName({ ...flags, projectName: undefined }, host).found?.name;
  if (own === undefined || own === stack) return;
  const hasServices = async (name: string): Promise<readonly string[]> =>
    (await getStack(context, name, signal))?.Services.map(({ Name }) => Name) ?? [];
  if (!(await hasServices(own)).includes(stack) || (await hasServices(stack)).length > 0) return;
  const text = `This creates a second stack named ${stack}, with all services of the project. To deploy the service ${stack} of the stack ${own}, run "shoal compose up -d ${stack}".`;
  if (flags.plan === true || !context.terminal.isInteractive()) {
    context.err(`WARNING: ${printable(text)}\n`);
    return;
  }
  const question = `Create the stack ${stack}?`;
  await confirm(context, { consequences: [text], question, yes: flags.yes }, signal);
}
