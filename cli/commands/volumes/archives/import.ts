import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import type { ImportQuery, VolumeImport } from '../../../../proto/http/volume-archives.ts';
import { printable } from '../../../render/text.ts';
import { undoHint } from '../render/volumes.ts';
import { type CommandContext, usageError } from '../../context.ts';
import { followVolumeOperation } from '../follow-volume.ts';
import { adviseOnOutage } from '../../outage.ts';
import { routeRequest } from '../../shoal-api.ts';
import type { ArchiveHost, ArchiveSource } from './port.ts';
import { TransferProgress } from './progress.ts';

export interface ArchiveArgs {
  readonly name: string;
  readonly path: string;
  readonly flags: Partial<
    Record<'node' | 'at' | 'snapshot' | 'path', string> & Record<'overwrite' | 'live', boolean>
  >;
  readonly host: ArchiveHost;
}

/** `volume import` */
export async function runVolumeImport(
  context: CommandContext,
  { name, path, flags: { node, overwrite }, host }: ArchiveArgs,
  signal: AbortSignal,
): Promise<void> {
  if (path === '-' && context.terminal.isInteractive())
    throw usageError('an archive is not read from a terminal: redirect the input');
  const query = { name, node, overwrite };
  const checked = await checkImport(context, query, signal);
  const source = await host.open(path, [], signal);
  context.out(await importVolume(context, { query, checked, source }, signal));
}

/** Asks where an import would go. @throws CliError if it would be refused */
export function checkImport(
  context: CommandContext,
  query: ImportQuery,
  signal: AbortSignal,
): Promise<VolumeImport> {
  return send(context, { ...query, dryRun: true }, undefined, signal);
}

export interface CheckedImport {
  readonly query: ImportQuery;
  readonly checked: VolumeImport;
  readonly source: ArchiveSource;
}

/** Uploads the source, waits until its files are the volume's, and returns a line that says so. */
export async function importVolume(
  context: CommandContext,
  { query, checked, source }: CheckedImport,
  signal: AbortSignal,
): Promise<string> {
  const { name } = query;
  using progress = new TransferProgress(context);
  // Its end stops the source when the daemon has refused the rest.
  await using reading = new TaskGroup(signal);
  const label = `${name}: uploading to ${checked.Node}`;
  const upload = progress.count(label, source.size, source.read(reading.signal));
  const facts = { defaultNode: checked.NodeID, size: source.size, source: source.fingerprint };
  const { Node, OperationID, Warnings } = await send(
    context,
    { ...query, ...facts },
    upload,
    signal,
  ).catch(
    adviseOnOutage(
      printable(
        `The upload was interrupted. Unless "shoal volume inspect ${shellQuote(name)}" shows the import, run the command again.`,
      ),
    ),
  );
  const { Copies } = await followVolumeOperation(
    context,
    { name, operationId: OperationID },
    signal,
  );
  if (query.overwrite === true) context.err(undoHint(name, Copies));
  for (const warning of Warnings) context.err(`WARNING: ${printable(warning)}\n`);
  return `${printable(`Imported ${humanBytes(progress.bytes)} into volume ${name} on ${Node}`)}.\n`;
}

async function send(
  { api }: CommandContext,
  query: ImportQuery,
  upload: AsyncIterable<Uint8Array> | undefined,
  signal: AbortSignal,
): Promise<VolumeImport> {
  const request = routeRequest('POST /shoal/volumes/import', { query, body: new Uint8Array() });
  const streamed = { ...request, body: undefined, upload, isSlow: upload !== undefined };
  return (await api.call(streamed, signal)) as VolumeImport;
}
