// The `--env-file` of the commands that store credentials. No error quotes a line, which may hold a secret.
import { readDotenv } from '../compose/load/dotenv.ts';
import { Problems } from '../compose/load/tree.ts';
import { type CommandContext, usageError } from './context.ts';
import { readText } from './read-text.ts';

const bytesMax = 1_048_576;

interface CredentialsFile {
  /** `-` is standard input. */
  readonly path: string;
  /** What errors call the file. */
  readonly name: string;
  /** The command tries the credentials before it stores them, so a doubtful file causes only a warning. */
  readonly isTested: boolean;
}

/** Reads the format of Compose's `.env`, without expanding variables. A bare name takes its value from the command's environment. */
export async function readCredentials(
  context: CommandContext,
  { path, name, isTested }: CredentialsFile,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const text = await readText(context, { path, name, bytesMax }, signal);
  const values = new Map<string, string>();
  const problems = new Problems();
  const unset: string[] = [];
  const outer = (key: string): string | undefined => {
    const value = context.variable(key);
    if (value === undefined) unset.push(key);
    return value;
  };
  readDotenv({ file: name, text, isLiteral: true }, values, { outer, problems });
  const [problem] = problems.errors;
  if (problem !== undefined) throw usageError(`${name}, line ${problem.line}: ${problem.message}`);
  const doubt = (message: string): void => {
    if (!isTested) throw usageError(message);
    context.err(`WARNING: ${message}\n`);
  };
  if (values.size === 0 && path !== '/dev/null') doubt(`${name} has no line NAME=VALUE`);
  if (unset.length > 0)
    throw usageError(
      `${name} has a name without a value that is not set in this shell: write NAME=VALUE`,
    );
  if (values.values().some((value) => /^[‘“„]/.test(value)))
    throw usageError(`${name} has a value in typographic quotes: use straight ones`);
  // A shell, Compose and `docker run` each read such a value differently.
  const dollar = text.split('\n').findIndex((line) => {
    const key = /^\s*(?:export\s+)?([\w.-]+)\s*[=:](?!\s*')/.exec(line)?.[1];
    return values.get(key ?? '')?.includes('$');
  });
  if (dollar >= 0)
    doubt(
      `${name}, line ${dollar + 1}: variables are not expanded, so put a value with a $ in single quotes`,
    );
  return values;
}
