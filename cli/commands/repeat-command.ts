// The user's own command line with further flags, which a refusal prints as the way to go on.
import { shellQuote } from '../../common/pure/text/shell-quote.ts';
import { printable } from '../render/text.ts';
import type { CommandContext } from './context.ts';

const variableFlag = /^(?:-e|--env|--env-add)$/;
const assignment = /^(-e|--env=|--env-add=)?([A-Za-z_]\w*)=/;

export function commandWith({ words }: CommandContext, flags: readonly string[]): string {
  const quoted = words.map((word, index) => quotedWord(word, words[index - 1] ?? ''));
  const line = quoted.toSpliced(placeForFlags(words), 0, ...flags.map(shellQuote));
  return printable(['shoal', ...line].join(' '));
}

/** The words after `--`, and after the service of `compose run`, are not Shoal's. */
function placeForFlags(words: readonly string[]): number {
  const place = words.findIndex((word, index) => word === '--' || words[index - 1] === 'run');
  return place === -1 ? words.length : place;
}

/** The value of a variable stays out of logs. The shell takes it from the environment, or fails. */
function quotedWord(word: string, previous: string): string {
  const [, flag = '', name] = assignment.exec(word) ?? [];
  const isVariable = name !== undefined && (flag !== '' || variableFlag.test(previous));
  return isVariable ? `${flag}${name}="\${${name}:?}"` : shellQuote(word);
}
