import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, usageError } from '../context.ts';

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
  for (const path of paths) files.push(parseEnvFile(path, await readBytes(context, path, signal)));
  for (const warning of files.flatMap((file) => file.warnings)) {
    context.err(`WARNING: ${warning}\n`);
  }
  return files.flatMap((file) => file.words);
}

async function readBytes(
  context: CommandContext,
  path: string,
  signal: AbortSignal,
): Promise<Uint8Array> {
  try {
    return await context.readFile(path, maxClientEnvFileBytes, signal);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw usageError(`cannot read --env-file ${printable(path)}: ${error.message}`);
  }
}

/**
 * Parses Docker's env file format: one variable per line, `#` starts a comment line, and a value is everything after the
 * first `=`, quotes and spaces included. The file is UTF-8, or UTF-16 with a byte order mark.
 * @throws CliError naming the file and the line. It never quotes the line, because env files hold passwords.
 */
export function parseEnvFile(path: string, bytes: Uint8Array): EnvFile {
  const words: string[] = [];
  const warnings: string[] = [];
  for (const [index, raw] of decodeLines(bytes).entries()) {
    const place = `--env-file ${printable(path)}, line ${String(index + 1)}`;
    // `trimStart` also removes byte order marks, including those of concatenated files.
    const line = raw?.trimStart();
    if (line === undefined || line.includes('\0')) {
      throw usageError(`${place}: the text is not UTF-8; save the file as UTF-8`);
    }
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

/** Splits at LF, CRLF and CR. A line that is not valid in the file's encoding is `undefined`. */
export function decodeLines(bytes: Uint8Array): readonly (string | undefined)[] {
  const encoding = encodingOf(bytes);
  const isValid = isValidIn(encoding, bytes);
  const lines = new TextDecoder(encoding).decode(bytes).split(/\r*\n|\r/);
  return lines.map((line) => (isValid || !line.includes('\uFFFD') ? line : undefined));
}

function encodingOf(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be';
  return 'utf-8';
}

function isValidIn(encoding: string, bytes: Uint8Array): boolean {
  try {
    new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}
