import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { PlanQuestion } from '../../../proto/http/stacks.ts';
import { printable } from '../../render/text.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext } from '../context.ts';
import { commandWith } from '../repeat-command.ts';

export interface ConsentFlags {
  readonly yes?: boolean;
  /** The ids of the questions to which the answer is yes. */
  readonly accept?: readonly string[] | undefined;
}

export function questionLine({ ID, Text }: PlanQuestion): string {
  return `${Text} [--accept ${shellQuote(ID)}]`;
}

/**
 * Prints the questions, and asks on a terminal unless the flags answer all of them.
 * @throws CliError if the user declines, or a needed answer is missing and there is no terminal
 */
export async function askQuestions(
  context: CommandContext,
  questions: readonly PlanQuestion[],
  flags: ConsentFlags,
  signal: AbortSignal,
): Promise<void> {
  context.err(questions.map((one) => `${printable(questionLine(one))}\n`).join(''));
  const open = openQuestions(questions, flags);
  const { accept = [] } = flags;
  if (open.length === 0) return;
  for (const id of accept.filter((one) => !questions.some(({ ID }) => ID === one)))
    context.err(`--accept ${printable(shellQuote(id))} matches no question of this plan\n`);
  if (!context.terminal.isInteractive())
    throw new CliError(
      `nothing was changed. If you are sure, run: ${commandWith(context, answeringFlags(open))}`,
    );
  await confirm(context, { consequences: [], question: 'Continue?', yes: false }, signal);
}

/** The questions that the flags do not answer. */
export function openQuestions(
  questions: readonly PlanQuestion[],
  { yes, accept = [] }: ConsentFlags,
): readonly PlanQuestion[] {
  return questions.filter(
    ({ ID, Consent }) => !accept.includes(ID) && (yes !== true || Consent !== undefined),
  );
}

/** The flags with which a script answers the questions. */
export function answeringFlags(questions: readonly PlanQuestion[]): readonly string[] {
  const ids = new Set(questions.filter(({ Consent }) => Consent).map(({ ID }) => ID));
  const yes = questions.some(({ Consent }) => !Consent) ? ['--yes'] : [];
  return [...yes, ...[...ids].flatMap((id) => ['--accept', id])];
}
