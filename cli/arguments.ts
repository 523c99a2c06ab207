import type { Command } from 'commander';

import { decodeValue } from '../common/pure/text/text.ts';

/**
 * Decodes the command line for `program` with `decodeValue`. The command of a container stays as it
 * was typed, because a carriage return may be meant there, as for `tr -d`.
 * @throws ShoalError `invalidArgument` for an argument that is not UTF-8
 */
export function decodeArguments(
  program: Command,
  argv: readonly string[],
  warn: (text: string) => void,
): readonly string[] {
  const decoded = argv.map((word, index) => decodeValue(`argument ${index + 1}`, word));
  program.hook('preAction', (_, command) => {
    const hasCommand = command.registeredArguments.at(-1)?.name() === 'command';
    const words = hasCommand ? (command.processedArgs.at(-1) as string[]) : [];
    const start = argv.length - words.length;
    words.splice(0, words.length, ...argv.slice(start));
    for (const [index, word] of argv.entries()) {
      if (!word.endsWith('\r')) continue;
      const effect = index < start ? 'is ignored' : 'the container gets';
      warn(`WARNING: argument ${index + 1} ends in a carriage return (CRLF), which ${effect}\n`);
    }
  });
  return decoded;
}
