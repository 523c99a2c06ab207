import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { limits } from '../../../common/pure/limits.ts';
import { printable } from '../../render/text.ts';
import { decryptBackup, newEncrypter } from './age.ts';
import { runClusterRestore, type LocationFlags, type NodeFlags } from './cluster-restore.ts';
import { runClusterBackup } from './cluster-backup.ts';
import { CliError, type CommandContext, usageError } from '../context.ts';
import { getInfo, listNodes } from '../resources.ts';
import { callRoute, routeRequest } from '../shoal-api.ts';
import { runUnlockKey } from '../swarm/unlock.ts';

export interface BackupFlags {
  readonly now?: boolean;
  readonly recipient?: readonly string[];
}

export interface RestoreFlags extends LocationFlags, NodeFlags {
  readonly from?: string;
  readonly identity?: readonly string[];
}

/** The flags that the restore of a file would ignore. */
const locationOnly = [
  'passwordFile',
  'env',
  'envFile',
  'snapshot',
  'nodes',
  'rehearse',
  'dryRun',
] as const;

/** The largest backup file, allowing for the age header and its 16 bytes of overhead per 64 KiB. */
const fileBytesMax = limits.backupBytes + limits.backupBytes / 1024;

/** `backup`: gets the cluster's state from a manager, encrypts it in memory, and writes it to `file`, or to standard output for `-`. */
export async function runBackup(
  context: CommandContext,
  { file, flags }: { readonly file: string | undefined; readonly flags: BackupFlags },
  signal: AbortSignal,
): Promise<void> {
  if (flags.now === true) {
    if (file === undefined && flags.recipient === undefined)
      return await runClusterBackup(context, signal);
    throw usageError(
      '--now backs up to the backup repository, and takes neither a file nor --recipient',
    );
  }
  if (file === undefined)
    throw usageError('give a file, or --now to back up to the backup repository');
  const encrypter = await newEncrypter(context, flags.recipient ?? []);
  if (file === '-' && context.sinks.out.isTerminal)
    throw usageError('a backup is not written to a terminal: give a file, or redirect the output');
  const chunks: Uint8Array[] = [];
  const response = await context.api.stream(routeRequest('POST /shoal/backup', {}), signal);
  for await (const chunk of response) chunks.push(chunk);
  const encrypted = await encrypter.encrypt(concatBytes(chunks));
  signal.throwIfAborted();
  if (file === '-') return await context.sinks.out.write(encrypted);
  await withPath(`cannot write ${printable(file)}`, context.writePrivateFile(file, encrypted));
  context.out(`Backup written to ${printable(file)} (${encrypted.length} bytes).\n`);
}

/** `restore` */
export async function runRestore(
  context: CommandContext,
  { file, flags }: { readonly file: string | undefined; readonly flags: RestoreFlags },
  signal: AbortSignal,
): Promise<void> {
  if (flags.from !== undefined && file === undefined)
    return await runClusterRestore(context, { location: flags.from, flags }, signal);
  if (flags.from !== undefined || file === undefined)
    throw usageError('give either --from LOCATION, or a file that "shoal backup" wrote');
  const ignored = locationOnly.find((name) => flags[name] !== undefined);
  if (ignored !== undefined)
    throw usageError(`--${ignored.replace(/[A-Z]/, '-$&').toLowerCase()} needs --from LOCATION`);
  await restoreFile(context, { file, flags }, signal);
}

/** Decrypts `file` and makes this node the only manager of the cluster in it. */
async function restoreFile(
  context: CommandContext,
  { file, flags }: { readonly file: string; readonly flags: RestoreFlags },
  signal: AbortSignal,
): Promise<void> {
  const reading = context.readFile(file, fileBytesMax, signal);
  const encrypted = await withPath(`cannot read ${printable(file)}`, reading);
  const keys = { file: encrypted, identityFiles: flags.identity ?? [] };
  const body = await decryptBackup(context, keys, signal);
  const query = {
    listenAddr: flags.listenAddr,
    advertiseAddr: flags.advertiseAddr ?? '',
    dataPathAddr: flags.dataPathAddr ?? '',
    availability: flags.availability,
  };
  const restored = await callRoute(context, 'POST /shoal/restore', { query, body }, signal);
  context.out(
    `Swarm restored from the backup of ${restored.TakenAt}: current node (${restored.NodeID}) is now its only manager.\n`,
  );
  await adviseOnWorkers(context, signal);
  if (!restored.AutoLock) return;
  context.out('\nAutolock is on. ');
  await runUnlockKey(context, {}, signal);
}

async function adviseOnWorkers(context: CommandContext, signal: AbortSignal): Promise<void> {
  const nodes = await listNodes(context, signal);
  const awaited = nodes.filter(({ state }) => state === 'disconnected');
  if (awaited.length === 0) return;
  const { remoteManagers } = await getInfo(context, signal);
  const names = awaited.map(({ hostname, id }) => printable(hostname || id)).join(', ');
  context.out(
    `\nThese workers have ${limits.restoreGraceMs / 60_000} minutes to connect before their tasks move: ${names}\nIf the manager's address has changed, restart their daemons with --managers ${remoteManagers.join(',')}\n`,
  );
}

/** Prefixes the reason for a failed file operation. */
async function withPath<Result>(prefix: string, operation: Promise<Result>): Promise<Result> {
  try {
    return await operation;
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw new CliError(`${prefix}: ${error.message}`, undefined, error);
  }
}
