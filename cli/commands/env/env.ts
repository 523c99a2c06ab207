// The verbs of `shoal env`. Only `get` and `export` print values.
import {
  checkVariableName,
  checkVariables,
  variableBytesMax,
} from '../../../common/pure/stacks/variables.ts';
import type { StackVariables, VariableChange } from '../../../proto/http/variables.ts';
import { dotenvLine } from '../../compose/load/dotenv.ts';
import { loadDotenv, loadName, localVariables } from '../../compose/load/load.ts';
import { resolvePath } from '../../compose/load/posix-path.ts';
import { renderList } from '../../render/format.ts';
import { printable } from '../../render/text.ts';
import { type ChangeArgs, findOwnStack } from '../compose/deployed.ts';
import {
  CliError,
  type CommandContext,
  decoded,
  type OutputFlags,
  usageError,
} from '../context.ts';
import { readText } from '../read-text.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

export interface EnvArgs extends Omit<ChangeArgs, 'services'> {
  readonly words: readonly string[];
  readonly flags: OutputFlags & {
    readonly all?: boolean;
    readonly length?: string;
    readonly encoding?: string;
  };
}

export async function runEnvSet(
  context: CommandContext,
  args: EnvArgs,
  signal: AbortSignal,
): Promise<void> {
  const values = new Map<string, string>();
  for (const word of args.words) {
    const [name = '', value] = word.split(/=(.*)/s);
    if (value === undefined && args.words.length > 1)
      throw usageError('write NAME=VALUE, or give a single NAME and its value on standard input');
    decoded(() => checkVariableName(name));
    values.set(name, value ?? (await readValue(context, name, signal)));
  }
  decoded(() => checkVariables(values));
  await change(context, args, { Set: Object.fromEntries(values) }, signal);
}

/** Refuses an empty input, which is what a password manager prints when it fails. */
async function readValue(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<string> {
  // UTF-16 takes twice the bytes.
  const input = { path: '-', name: 'standard input', bytesMax: 4 * variableBytesMax };
  const value = context.terminal.isInteractive()
    ? await context.readSecret(`Value of ${name}: `, signal)
    : (await readText(context, input, signal)).replace(/\n$/, '');
  if (value === '') throw usageError(`the input is empty: to store an empty value, write ${name}=`);
  return value;
}

export async function runEnvGenerate(
  context: CommandContext,
  args: EnvArgs,
  signal: AbortSignal,
): Promise<void> {
  const { words: Names, flags } = args;
  for (const name of Names) decoded(() => checkVariableName(name));
  if (!/^\d{1,9}$/.test(flags.length ?? '0')) throw usageError('--length must be a whole number');
  const number = Names.find((one) => /^\d+$/.test(one));
  if (number) throw usageError(`${number} is no name: did you mean --length ${number}?`);
  const { has, errors } = localVariables(args.options, args.host);
  if (errors.length > 0)
    throw usageError([...errors.map((line) => printable(line)), 'nothing was stored'].join('\n'));
  const taken = Names.filter(has).join(', ');
  if (taken !== '')
    throw new CliError(
      `nothing was stored: .env or the shell already sets ${taken}; store that value with "shoal env import" or "shoal env set", or remove it there if it is empty or a placeholder`,
    );
  const name = await nameOf(context, args, signal);
  const Length = flags.length === undefined ? undefined : Number(flags.length);
  const input = { name, body: { Names, Length, Encoding: flags.encoding } };
  const route = 'POST /shoal/stacks/:name/variables/generate';
  const { Changed } = await callRoute(context, route, input, signal);
  context.out(`Generated ${Changed.join(', ')} for ${name}. The next deploy applies the change.\n`);
}

export async function runEnvUnset(
  context: CommandContext,
  args: EnvArgs,
  signal: AbortSignal,
): Promise<void> {
  for (const name of args.words) decoded(() => checkVariableName(name));
  const changed = await change(context, args, { Unset: args.words }, signal);
  const unknown = args.words.filter((name) => !changed.includes(name));
  if (unknown.length > 0)
    context.err(`WARNING: not stored for this stack: ${unknown.join(', ')}\n`);
}

export async function runEnvImport(
  context: CommandContext,
  args: EnvArgs,
  signal: AbortSignal,
): Promise<void> {
  const { host, options } = args;
  const [
    file = options.envFile?.at(-1) ?? `${loadName(options, host).found?.directory ?? '.'}/.env`,
  ] = args.words;
  const projectName = await nameOf(context, args, signal);
  const target = { ...args, options: { ...options, projectName } };
  const { Values } = await read(context, target, signal);
  const { values, errors, warnings } = loadDotenv(
    file === '-' ? file : resolvePath(host.directory, file),
    host,
    new Map(Object.entries(Values)),
  );
  context.err(warnings.map((line) => `WARNING: ${printable(line)}\n`).join(''));
  if (errors.length > 0)
    throw usageError([...errors.map((line) => printable(line)), 'nothing was stored'].join('\n'));
  if (values.size === 0)
    throw usageError('the input has no line NAME=VALUE, so nothing was stored');
  decoded(() => checkVariables(values));
  const isChosen = Boolean(options.projectName ?? host.variable('COMPOSE_PROJECT_NAME'));
  if (!isChosen && (values.get('COMPOSE_PROJECT_NAME') || projectName) !== projectName)
    throw usageError(
      `the input's COMPOSE_PROJECT_NAME is not ${printable(projectName)}, so nothing was stored: choose the stack with -p`,
    );
  await change(context, target, { Set: Object.fromEntries(values) }, signal);
  if (values.has('COMPOSE_PROJECT_NAME'))
    context.err(
      'WARNING: a stored COMPOSE_PROJECT_NAME cannot choose the stack: put "name:" into the Compose file, or pass -p\n',
    );
}

export async function runEnvGet(
  context: CommandContext,
  args: EnvArgs,
  signal: AbortSignal,
): Promise<void> {
  const [name = ''] = args.words;
  decoded(() => checkVariableName(name));
  const { Values } = await read(context, args, signal);
  if (!Object.hasOwn(Values, name))
    throw new CliError(
      `${name} is not stored for this stack. "env get" shows only stored variables, which "shoal env ls" lists, and reads no value from a .env file`,
    );
  context.out(`${Values[name]}\n`);
}

export async function runEnvExport(
  context: CommandContext,
  args: EnvArgs,
  signal: AbortSignal,
): Promise<void> {
  const { Values } = await read(context, args, signal);
  if (args.flags.json === true) printJson(context, Values);
  else
    context.out(
      Object.entries(Values)
        .map(([name, value]) => dotenvLine(name, value))
        .sort()
        .join(''),
    );
}

export async function runEnvLs(
  context: CommandContext,
  args: EnvArgs,
  signal: AbortSignal,
): Promise<void> {
  const { all, json, format } = args.flags;
  const variables =
    all === true
      ? await callRoute(context, 'GET /shoal/variables', {}, signal)
      : (await read(context, args, signal)).Variables;
  const rows = variables.map(({ Name, Stack, State }) => [Name, Stack, State]);
  if (json === true) printJson(context, variables);
  else context.out(renderList(['Name', 'Stack', 'State'], rows, format));
}

async function read(
  context: CommandContext,
  args: EnvArgs,
  signal: AbortSignal,
): Promise<StackVariables> {
  const name = await nameOf(context, args, signal);
  return await callRoute(context, 'GET /shoal/stacks/:name/variables', { name }, signal);
}

async function change(
  context: CommandContext,
  args: EnvArgs,
  body: VariableChange,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const name = await nameOf(context, args, signal);
  const input = { name, body };
  const { Changed } = await callRoute(context, 'POST /shoal/stacks/:name/variables', input, signal);
  const done = `${body.Set ? 'Stored' : 'Removed'} ${Changed.join(', ')} for ${name}. The next deploy applies the change.`;
  context.out(
    `${printable(Changed.length > 0 ? done : `The variables of ${name} are unchanged.`)}\n`,
  );
  return Changed;
}

async function nameOf(
  context: CommandContext,
  args: EnvArgs,
  signal: AbortSignal,
): Promise<string> {
  // `-p "$PREVIEW"` with an unset variable must not reach production's variables.
  if (args.options.projectName === '') throw usageError('--project-name is empty');
  return args.options.projectName ?? (await findOwnStack(context, args, signal)).name;
}
