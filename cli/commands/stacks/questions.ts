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

/** Puts a colon before an id's absolute path, as `compose cp` does: `mount/db//data` is shown as `mount/db:/data`. */
function shownId(id: string): string {
  return id.replace(/^([a-z-]+(?:\/[\w.-]+)?)\/(?=\/)/, '$1:');
}

/** The ids of `--accept` as the API has them. The flag takes both forms. */
export function acceptedIds({ accept = [] }: ConsentFlags): readonly string[] {
  return accept.map((id) => id.replace(/^([a-z-]+(?:\/[\w.-]+)?):(?=\/)/, '$1/'));
}

export function questionLine({ ID, Text }: PlanQuestion): string {
  return `${Text} [--accept ${shellQuote(shownId(ID))}]`;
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
  if (open.length === 0) return;
  const stray = acceptedIds(flags).filter((one) => !questions.some(({ ID }) => ID === one));
  for (const id of stray)
    context.err(
      `--accept ${printable(shellQuote(shownId(id)))} matches no question of this plan\n`,
    );
  if (!context.terminal.isInteractive()) {
    const words = withoutAccepts(context.words, stray);
    const command = commandWith({ ...context, words }, answeringFlags(open));
    throw new CliError(`nothing was changed. If you are sure, run: ${command}`);
  }
  await confirm(context, { consequences: [], question: 'Continue?', yes: false }, signal);
}

/** Removes `--accept ID` and `--accept=ID` for these ids from a command line. */
function withoutAccepts(words: readonly string[], ids: readonly string[]): readonly string[] {
  const isListed = (id = ''): boolean =>
    acceptedIds({ accept: [id] }).some((one) => ids.includes(one));
  return words.filter((word, index) => {
    if (word === '--accept') return !isListed(words[index + 1]);
    if (words[index - 1] === '--accept') return !isListed(word);
    return !(word.startsWith('--accept=') && isListed(word.slice('--accept='.length)));
  });
}

/** The questions that the flags do not answer. */
export function openQuestions(
  questions: readonly PlanQuestion[],
  flags: ConsentFlags,
): readonly PlanQuestion[] {
  const accept = acceptedIds(flags);
  return questions.filter(
    ({ ID, Consent }) => !accept.includes(ID) && (flags.yes !== true || Consent !== undefined),
  );
}

/** The flags with which a script answers the questions. */
export function answeringFlags(questions: readonly PlanQuestion[]): readonly string[] {
  const ids = new Set(questions.filter(({ Consent }) => Consent).map(({ ID }) => ID));
  const yes = questions.some(({ Consent }) => !Consent) ? ['--yes'] : [];
  return [...yes, ...[...ids].flatMap((id) => ['--accept', shownId(id)])];
}
