import { shellQuote } from '../../../common/pure/shell-quote.ts';
import type { PlanQuestion } from '../../../proto/http/stacks.ts';
import { printable } from '../../render/text.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext } from '../context.ts';

export interface ConsentFlags {
  readonly yes?: boolean;
  /** The ids of the questions to which the answer is yes. */
  readonly accept?: readonly string[] | undefined;
}

export function questionLine(question: PlanQuestion): string {
  return `${question.Text} [${acceptFlag(question)}]`;
}

function acceptFlag({ ID }: PlanQuestion): string {
  return `--accept ${shellQuote(ID)}`;
}

/**
 * Prints the questions, and asks on a terminal unless the flags answer all of them.
 * @throws CliError if the user declines, or a needed answer is missing and there is no terminal
 */
export async function askQuestions(
  context: CommandContext,
  questions: readonly PlanQuestion[],
  { yes, accept = [] }: ConsentFlags,
  signal: AbortSignal,
): Promise<void> {
  if (questions.length === 0) return;
  context.err(questions.map((one) => `${printable(questionLine(one))}\n`).join(''));
  const canAsk = context.terminal.isInteractive();
  const open = questions
    .filter(({ ID, Consent }) => !accept.includes(ID) && (canAsk || Consent !== 'optional'))
    .filter(({ Consent }) => yes !== true || Consent === 'explicit');
  const unmatched = accept.filter((id) => !questions.some(({ ID }) => ID === id));
  for (const id of open.length > 0 ? unmatched : [])
    context.err(`--accept ${printable(shellQuote(id))} matches no question of this plan\n`);
  if (!canAsk && open.some(({ Consent }) => Consent === 'explicit')) {
    const flags = printable(open.map(acceptFlag).join(' '));
    const isVersion = open.every(({ ID }) => /^(?:major|version)\//.test(ID));
    const why = isVersion ? 'if you are sure,' : '--yes does not give up this data;';
    throw new CliError(`nothing was changed: ${why} confirm with ${flags}`);
  }
  await confirm(
    context,
    { consequences: [], question: 'Continue?', yes: open.length === 0 },
    signal,
  );
}
