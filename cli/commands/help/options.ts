import type { Command } from 'commander';

import { printable } from '../../render/text.ts';

const examples = `
Examples:
  shoal help stack rollback     a command
  shoal help quorum             a word of Shoal's output; "concepts" has them all
  shoal help service-down       a problem that "shoal status" shows
  shoal help volume-no-backup   a risk that "shoal risk ls" shows
  shoal help older-data         a question that a deploy or a rollback asks
  shoal help route.rate_limit   a key of x-shoal, which you can also name by its label
  shoal help keys               a list; the others are problems, risks and questions
`;

/** Adds `help`, in place of Commander's. It needs the whole command tree, and no daemon. */
export function addHelpVerb(program: Command, out: (text: string) => void): void {
  const help: Command = program
    .helpCommand(false)
    .command('help')
    .description('explain a command, a concept, a problem, a risk, a question or a key of x-shoal')
    .argument(
      '[word...]',
      'a command or a name; problems, risks, questions and keys list the names',
    )
    .addHelpText('after', examples)
    .showHelpAfterError(false)
    // As with Commander's own command, `shoal help deploy --detach` ignores the option.
    .passThroughOptions()
    .allowUnknownOption()
    .action(async (given: string[]) => {
      const words = withoutDecoration(given);
      const [word] = words;
      if (word === undefined) return program.outputHelp();
      const { explainConcept, explainWord, namesakesOf, unknownWord } =
        await import('./render/look-up.ts');
      const { command, unread } = descend(program, words);
      const name = words.join('-');
      // `help service down` means the problem, `help route tls` the key, and `help deploy shop` the command.
      const concept = explainConcept(name);
      const texts = [
        concept,
        commandsWith(program, name),
        explainWord(name) ?? explainWord(words.join('.')),
      ].filter((text) => text !== undefined);
      if (unread > 0 && texts.length > 0) return out(texts.join('\n'));
      if (command !== program) {
        if (concept !== undefined) out(`${concept}\n`);
        command.outputHelp();
        if (command.parent === program) out(namesakesOf(word));
        return;
      }
      const names = program.commands.map((one) => one.name());
      help.error(`error: ${unknownWord(printable(name), names)}`);
    });
}

/** Drops what people paste along with a name, as in `[--accept unset/NAME]` or `shoal stack rollback --data`. */
function withoutDecoration(given: readonly string[]): readonly string[] {
  const text = given.join(' ').replaceAll(/["[\]]/g, '');
  const words = text.replace(/^(?:shoal|--accept) /, '').split(' ');
  return words.filter((word, index) => word !== '' && (index === 0 || !word.startsWith('-')));
}

/** Follows the words as far as they name commands, and counts the words that are left. */
function descend(parent: Command, words: readonly string[]): { command: Command; unread: number } {
  const child = words.length > 0 ? subcommand(parent, words[0] ?? '') : undefined;
  return child ? descend(child, words.slice(1)) : { command: parent, unread: words.length };
}

function subcommand(parent: Command, name: string): Command | undefined {
  return parent.commands.find((one) => one.name() === name || one.aliases().includes(name));
}

/** Lists the commands that end with a verb such as `rollback`, or that have an option such as `--data-from`. */
function commandsWith(program: Command, word: string): string | undefined {
  const linesOf = (parent: Command, path: string): string[] =>
    parent.commands.flatMap((one) => {
      const line = `${path} ${one.name()}`;
      const isVerb = parent !== program && one === subcommand(parent, word);
      const hasOption = one.options.some(({ long }) => long === word);
      return [...(isVerb || hasOption ? [`${line}\n`] : []), ...linesOf(one, line)];
    });
  const lines = linesOf(program, '  shoal help');
  return lines.length > 0
    ? `${word} is part of a command. Run one of:\n${lines.join('')}`
    : undefined;
}
