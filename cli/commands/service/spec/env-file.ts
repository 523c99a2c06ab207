import { printable } from '../../../render/text.ts';
import { type CommandContext, usageError } from '../../context.ts';
import { readText } from '../../read-text.ts';

/** Size of one `--env-file`. */
const maxClientEnvFileBytes = 1_048_576;

/** The content of one `--env-file`. */
export interface EnvFile {
  /** `NAME=VALUE` or a bare `NAME`, as `--env` takes them. */
  readonly words: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * Reads the files of `--env-file` in order, and prints their warnings.
 * @returns the words of all files; `undefined` if there are no files.
 */
export async function readEnvFiles(
  context: CommandContext,
  paths: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  if (paths === undefined) return undefined;
  const files: EnvFile[] = [];
  for (const path of paths) {
    const file = { path, name: `--env-file ${printable(path)}`, bytesMax: maxClientEnvFileBytes };
    files.push(parseEnvFile(path, await readText(context, file, signal)));
  }
  for (const warning of files.flatMap((file) => file.warnings)) {
    context.err(`WARNING: ${warning}\n`);
  }
  return files.flatMap((file) => file.words);
}

/**
 * Parses Docker's env file format: one variable per line, `#` starts a comment line, and a value is everything after the
 * first `=`, quotes and spaces included.
 * @throws CliError naming the file and the line. It never quotes the line, because env files hold passwords.
 */
export function parseEnvFile(path: string, text: string): EnvFile {
  const words: string[] = [];
  const warnings: string[] = [];
  for (const [index, raw] of text.split('\n').entries()) {
    const place = `--env-file ${printable(path)}, line ${String(index + 1)}`;
    const line = raw.trimStart();
    if (line === '' || line.startsWith('#')) continue;
    const word = line.includes('=') ? line : line.trimEnd();
    const problem = nameProblem(word.split('=', 1)[0] ?? '');
    if (problem !== undefined) throw usageError(`${place}: ${problem}`);
    const kept = keptSyntax(word);
    if (kept !== undefined) warnings.push(`${place}: the value includes ${kept}`);
    words.push(word);
  }
  if (words.length === 0) warnings.push(`--env-file ${printable(path)} has no variables`);
  return { words, warnings };
}

/** Names what a shell or Compose would strip from a value, but this format keeps. */
function keptSyntax(word: string): string | undefined {
  if (/^[^=]*=(["']).*\1\s*$/.test(word)) return 'its quotes';
  if (/\s#/.test(word)) return 'the "#" and the text after it';
  if (word !== word.trimEnd()) return 'the white space at the end of the line';
  return undefined;
}

function nameProblem(name: string): string | undefined {
  if (name === '') return 'there is no name before "="; write NAME=VALUE';
  if (/^export\s+\S/.test(name)) return 'remove "export"; write NAME=VALUE';
  if (/\s/.test(name)) return 'the name contains white space; write NAME=VALUE';
  return undefined;
}
