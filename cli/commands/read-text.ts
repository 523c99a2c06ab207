import { isShoalError } from '../../common/pure/errors.ts';
import { decodeText } from '../../common/pure/text/text.ts';
import { CliError, type CommandContext, usageError } from './context.ts';

interface TextFile {
  /** `-` is standard input. */
  readonly path: string;
  /** What errors call the file. It omits the path where a user may have typed a secret instead. */
  readonly name: string;
  readonly bytesMax: number;
}

/** Reads a text file of the user with `decodeText`. @throws CliError with the name and the cause */
export async function readText(
  context: Pick<CommandContext, 'readFile'>,
  { path, name, bytesMax }: TextFile,
  signal: AbortSignal,
): Promise<string> {
  try {
    return decodeText(await context.readFile(path, bytesMax, signal));
  } catch (error) {
    if (!(error instanceof CliError) && !isShoalError(error, 'invalidArgument')) throw error;
    throw usageError(`cannot read ${name}: ${error.message}`);
  }
}

/** Reads the PEM file that `flag` names. The path is never printed, because it may be a pasted key. */
export async function readPem(
  context: CommandContext,
  { flag, ...file }: Omit<TextFile, 'name'> & { readonly flag: string },
  signal: AbortSignal,
): Promise<string> {
  const name = `the file of ${flag}`;
  const text = await readText(context, { ...file, name }, signal);
  if (text.trim() === '') throw usageError(`cannot read ${name}: it is empty`);
  return text;
}
