import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { isShoalError } from '../../../../common/pure/errors.ts';
import { tarRecordBytes } from '../../../../common/pure/volumes/tar-options.ts';
import { decodeUtf8 } from '../../../../common/pure/text/utf8.ts';
import { piecesOf } from '../../../../proto/streams/join.ts';
import { MoveChannel } from '../../../../proto/streams/move-channel.ts';
import type { ExportNote } from '../../../../proto/http/volume-archives.ts';
import { printable } from '../../../render/text.ts';
import { type ByteSink, CliError, type CommandContext, usageError } from '../../context.ts';
import { adviseOnOutage } from '../../outage.ts';
import { routeRequest } from '../../shoal-api.ts';
import type { ArchiveArgs } from './import.ts';
import { TransferProgress } from './progress.ts';
import { shortSnapshot } from '../../backups/render/volume-backups.ts';
import { unsavedAdvice } from '../../../../common/pure/volumes/data-advice.ts';
import { checkedAt } from '../../backups/kept-id.ts';

/** `volume export` */
export async function runVolumeExport(
  context: CommandContext,
  args: ArchiveArgs,
  signal: AbortSignal,
): Promise<void> {
  const { name, path, flags, host } = args;
  if (path === '-' && context.sinks.out.isTerminal)
    throw usageError('an archive is not written to a terminal: redirect the output');
  using progress = new TransferProgress(context);
  const archive = download(context, args, progress, signal);
  if (path === '-') return await writeWhole(archive, context.sinks.out);
  for (const warning of await host.save({ path, overwrite: flags.overwrite === true }, archive))
    context.err(`WARNING: ${warning}\n`);
  // The size of an archive says little about one small file.
  const what = flags.path ?? humanBytes(progress.bytes);
  context.out(`${printable(`Exported ${what} of volume ${name} to ${path}`)}.\n`);
}

/** Yields the archive, and throws at its end unless the node says that it counts. */
async function* download(
  context: CommandContext,
  { name, flags: { node, live, at, snapshot, path } }: ArchiveArgs,
  progress: TransferProgress,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const query = { name, node, snapshot: checkedAt(at) ?? snapshot, path, pause: live !== true };
  const request = routeRequest('POST /shoal/volumes/export', { query });
  const response = await context.api
    .stream({ ...request, isSlow: true }, signal)
    .catch(adviseOnOutage('Nothing was exported: run the command again.'));
  const frames = response[Symbol.asyncIterator]();
  const read = async (): Promise<Uint8Array | undefined> =>
    (await frames.next()).value as Uint8Array | undefined;
  const channel = new MoveChannel({ read, write: () => Promise.resolve() });
  const note = async (): Promise<ExportNote> =>
    JSON.parse(decodeUtf8(await channel.nextMessage())) as ExportNote;
  let verdict: ExportNote;
  try {
    const { Size = 0, Snapshot, Unsaved } = await note();
    if (Unsaved) context.err(`WARNING: ${printable(unsavedAdvice(name, Unsaved))}\n`);
    if (Snapshot !== undefined) context.err(`Reading snapshot ${shortSnapshot(Snapshot)}.\n`);
    yield* progress.count(`${name}: downloading`, Size, piecesOf(channel.beginPass()));
    verdict = await note();
  } catch (error) {
    if (!isShoalError(error) && !(error instanceof CliError)) throw error;
    verdict = {
      Error:
        'the connection to its node was lost, or a move or restore took the volume over. The export is incomplete: run the command again',
    };
  } finally {
    await frames.return?.();
  }
  if (verdict.Error !== undefined)
    throw new CliError(printable(`the export of ${name} failed: ${verdict.Error}`));
  if (verdict.PausedMs) context.err(`The containers were paused for ${verdict.PausedMs} ms.\n`);
  if (verdict.Changed === false) return;
  const why = verdict.NoCopy ? ` (${printable(verdict.NoCopy)})` : '';
  const changed = `volume ${printable(name)} was written to during the export, so the copy is not consistent${why}`;
  if (live !== true)
    throw new CliError(
      `${changed}: scale its services to 0 first, or accept such a copy with --live`,
    );
  context.err(`WARNING: ${changed}\n`);
}

/** Holds the archive's end back until it counts. A broken one ends in text instead, because tar accepts a cut between entries. */
async function writeWhole(archive: AsyncIterable<Uint8Array>, sink: ByteSink): Promise<void> {
  const held: Uint8Array[] = [];
  let heldBytes = 0;
  try {
    for await (const chunk of archive) {
      held.push(chunk);
      heldBytes += chunk.length;
      for (
        let [first] = held;
        first && heldBytes - first.length >= 2 * tarRecordBytes;
        [first] = held
      ) {
        held.shift();
        heldBytes -= first.length;
        await sink.write(first);
      }
    }
  } catch (error) {
    if (heldBytes > 0)
      await sink.write(new TextEncoder().encode('This export is incomplete.\n'.repeat(1000)));
    throw error;
  }
  for (const chunk of held) await sink.write(chunk);
}
