import { printable, printableLines } from '../render/text.ts';
import { CliError, type CommandContext } from './context.ts';
import { questionPrefix } from './cluster-name.ts';

export interface Confirmation {
  /** What will be lost, one line each. */
  readonly consequences: readonly string[];
  /** Such as `Remove volume pgdata?`. */
  readonly question: string;
  /** The value of `--yes`. */
  readonly yes: boolean | undefined;
  /** Replaces `nothing was changed` for a command that has already done a part of its work. */
  readonly declined?: string;
  /** True if the question is not about the cluster of `context.api`, and so must not name it. */
  readonly isElsewhere?: boolean;
}

/**
 * Prints the consequences of a destructive command, and asks on a terminal unless `--yes` was given.
 * @throws CliError if the user declines, or there is no terminal to ask on
 */
export async function confirm(
  context: CommandContext,
  { consequences, question, yes, declined = 'nothing was changed', isElsewhere }: Confirmation,
  signal: AbortSignal,
): Promise<void> {
  context.err(printableLines(consequences));
  if (yes === true) return;
  if (!context.terminal.isInteractive())
    throw new CliError(`${declined}: without a terminal, confirm with --yes`);
  const prefix = isElsewhere === true ? '' : await questionPrefix(context, signal);
  context.err(`${prefix}${printable(question)} [y/N] `);
  if (!/^y(?:es)?$/i.test((await context.readLine(signal)).trim())) throw new CliError(declined);
}
