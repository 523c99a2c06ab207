import type { ShipLogJob } from '../../../proto/gen/backups.ts';
import type { LocalCopies } from '../../volumes/local-copies.ts';
import { writesTo } from '../../volumes/users.ts';
import type { ArchiveParts, LogSource } from './archive.ts';
import { slotName, type ServerFacts } from './server.ts';
import { controlBytes, parseControl, segmentName } from './wal-pages.ts';

/**
 * Reads a server's log from its volume. Undefined unless it has shut down cleanly, because only then the log's end is known.
 * The host follows no link there, and no container may run that could make one.
 * @param last what the server has said while it ran
 */
export async function stoppedServer(
  { copies, logFiles: files, clock }: ArchiveParts & { readonly copies: Pick<LocalCopies, 'host'> },
  { name, path }: ShipLogJob,
  last: ServerFacts,
  signal: AbortSignal,
): Promise<(LogSource & { readonly facts: ServerFacts }) | undefined> {
  const nowMs = Math.floor(clock.wallMs());
  const volume = await copies.host.find(name, signal);
  const users = await copies.host.users(signal);
  if (!volume || users.some((one) => one.isRunning && writesTo(one, name))) return undefined;
  const data = `${await files.realPath(volume.directory)}${last.settings['data_directory']?.slice(path.length)}`;
  const log = `${data}/pg_wal`;
  if ((await files.realPath(log)) !== log) return undefined;
  const control = parseControl(await files.read(`${data}/global/pg_control`, 0, controlBytes));
  // Without the slot, Shoal has replaced the volume's content.
  const slot = await files.list(`${data}/pg_replslot/${slotName}`);
  if (!control?.isShutDown || slot.length === 0) return undefined;
  return {
    facts: { ...last, nowMs, systemId: control.systemId, flushed: control.checkpoint },
    read: (facts, from, to) =>
      files.read(`${log}/${segmentName(facts, from)}`, from % facts.segmentBytes, to - from),
  };
}
