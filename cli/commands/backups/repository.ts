import { limits } from '../../../common/pure/limits.ts';
import { s3KeysHelp } from '../../../common/pure/backups/s3-keys.ts';
import { renderDefaultSchedule } from './render/default-schedule.ts';
import { printable } from '../../render/text.ts';
import { renderRepository } from './render/volume-backups.ts';
import { CliError, type CommandContext, DaemonError, usageError } from '../context.ts';
import { isOutage } from '../outage.ts';
import { readText } from '../read-text.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { readCredentials } from '../credentials-file.ts';

export interface RepositoryFlags {
  readonly passwordFile?: string;
  readonly takeOver?: boolean;
  readonly replacePassword?: boolean;
  readonly readData?: boolean;
  readonly env?: readonly string[];
  readonly envFile?: readonly string[];
  readonly clusterSchedule?: string;
  readonly schedule?: string;
  readonly keep?: string;
}

const unseenPassword =
  'If this is the first location and "shoal volume repository show" lists it, its generated master password was never shown. Then set another location with --password-file and --replace-password.\n';

/** True unless the daemon itself has responded that it stored nothing. */
function mayBeStored(error: unknown): boolean {
  if (!(error instanceof DaemonError)) return isOutage(error);
  if (error.code !== undefined) return error.code === 'unknownOutcome';
  return isOutage(error) && error.status !== 500;
}

/** `volume repository set` */
export async function runRepositorySet(
  context: CommandContext,
  { location, flags }: { readonly location: string | undefined; readonly flags: RepositoryFlags },
  signal: AbortSignal,
): Promise<void> {
  const { passwordFile, clusterSchedule, schedule, keep } = flags;
  if (flags.replacePassword === true && passwordFile === undefined)
    throw usageError('--replace-password needs --password-file');
  if (schedule?.trim() === '' || keep?.trim() === '')
    throw usageError(
      '--schedule and --keep need a value: none ends the schedule, and all keeps every snapshot',
    );
  const body = {
    Location: location,
    Password:
      passwordFile === undefined ? undefined : await readPassword(context, passwordFile, signal),
    TakeOver: flags.takeOver,
    ReplacePassword: flags.replacePassword,
    ReadData: flags.readData,
    Environment: await readEnvironment(context, flags, signal),
    ClusterSchedule: clusterSchedule?.trim() === 'none' ? '' : clusterSchedule,
    Schedule: schedule?.trim() === 'none' ? '' : schedule,
    Keep: keep,
  };
  const response = await callRoute(
    context,
    'POST /shoal/volumes/repository',
    { body },
    signal,
  ).catch((error: unknown) => {
    const mayGenerate = location !== undefined && passwordFile === undefined;
    if (mayGenerate && (signal.aborted || mayBeStored(error))) context.err(unseenPassword);
    throw error;
  });
  const { Location, GeneratedPassword, Warnings, Default, RewindHint } = response;
  for (const warning of Warnings) context.err(`WARNING: ${printable(warning)}\n`);
  if (response.ReadOnly !== undefined) {
    context.err(`WARNING: ${printable(response.ReadOnly)}\n`);
    context.out(`The backups at ${printable(Location)} can be read and restored.\n`);
    return;
  }
  const hint = RewindHint ? `${printable(RewindHint)}\n` : '';
  const done = `Backups go to ${printable(Location)}.\n${Default ? renderDefaultSchedule(Default) : ''}${hint}`;
  if (GeneratedPassword === undefined) {
    context.out(done);
    return;
  }
  try {
    context.out(
      `${done}\nThis is the master password. It is not shown again. Keep it outside the cluster: without it, the backups are lost with the managers.\n\n    ${printable(GeneratedPassword)}\n\n`,
    );
  } catch (error) {
    context.err(
      'The generated master password was not shown. Set your own with --password-file and --replace-password.\n',
    );
    throw error;
  }
}

/** `volume repository show` */
export async function runRepositoryShow(
  context: CommandContext,
  flags: { readonly json?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const info = await callRoute(context, 'GET /shoal/volumes/repository', {}, signal);
  if (flags.json === true) printJson(context, info);
  else context.out(renderRepository(info, context.clock.wallMs()));
  if (flags.json !== true && info.Default) context.out(`\n${renderDefaultSchedule(info.Default)}`);
}

/** Reads the only line of the file, without a byte order mark or the white space around it. */
export async function readPassword(
  context: CommandContext,
  file: string,
  signal: AbortSignal,
): Promise<string> {
  // The path is not shown, because it may be the password itself.
  const source = {
    path: file,
    name: 'the --password-file',
    bytesMax: limits.backupRepositoryBytes,
  };
  const lines = (await readText(context, source, signal)).split('\n').map((line) => line.trim());
  const [password, ...others] = lines.filter((line) => line !== '');
  if (password !== undefined && others.length === 0) return password;
  throw usageError('the --password-file must hold one line of text: the master password');
}

/** Undefined if no flag gives a variable. A bare name takes its value from the environment of the command. */
export async function readEnvironment(
  context: CommandContext,
  { env, envFile }: RepositoryFlags,
  signal: AbortSignal,
): Promise<Record<string, string> | undefined> {
  if (env === undefined && envFile === undefined) return undefined;
  const values = new Map<string, string>();
  for (const path of envFile ?? []) {
    const file = { path, name: `--env-file ${printable(path)}`, isTested: true };
    const read = await readCredentials(context, file, signal).catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      throw usageError(
        `${error.message}\nThe file holds the storage's credentials: ${s3KeysHelp}.`,
      );
    });
    for (const [name, value] of read) values.set(name, value);
  }
  for (const word of env ?? []) {
    const at = word.indexOf('=');
    const value = at < 0 ? context.variable(word) : word.slice(at + 1);
    if (value === undefined)
      throw usageError('a variable has no value and is not set in this shell: write NAME=VALUE');
    values.set(at < 0 ? word : word.slice(0, at), value);
  }
  return Object.fromEntries(values);
}
