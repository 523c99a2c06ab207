import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import type { BackupStatus } from '../../../proto/http/volume-backups.ts';
import { renderBackupCheck } from './render/backup-checks.ts';
import { printable } from '../../render/text.ts';
import { renderRanges, renderSnapshots, shortSnapshot } from './render/volume-backups.ts';
import { catchUpState } from './cluster-backup.ts';
import { CliError, type CommandContext, type OutputFlags } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute, routeRequest } from '../shoal-api.ts';
import { getVolume } from '../volumes/volumes.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';
import { renderList } from '../../render/format.ts';
import type { ExportQuery } from '../../../proto/http/volume-archives.ts';
import { withBytes } from '../../../common/pure/text/progress-text.ts';
import { printEveryMs } from '../live-lines.ts';
import { checkedAt } from './kept-id.ts';
import { copyName, isCopyName, volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';

interface SnapshotRef {
  readonly name: string;
  readonly snapshot: string | undefined;
}

export interface BackupFlags {
  readonly detach?: boolean;
  readonly cancel?: boolean;
  readonly node?: string;
}

/** `volume backup` */
export async function runVolumeBackup(
  context: CommandContext,
  { name: volume, flags }: { readonly name: string; readonly flags: BackupFlags },
  signal: AbortSignal,
): Promise<void> {
  const name = flags.node === undefined ? volume : copyName(volume, flags.node);
  const query = { name };
  if (flags.cancel === true) {
    await callRoute(context, 'POST /shoal/volumes/backup/cancel', { query }, signal);
    return context.out(`${printable(`Cancelled the backup of ${name}.`)}\n`);
  }
  const {
    Requested,
    Requests,
    With = [],
  } = await callRoute(context, 'POST /shoal/volumes/backup', { query }, signal);
  if (With.length > 0)
    context.err(`${printable(`The backup also takes ${With.join(', ')}, at the same moment`)}.\n`);
  if (flags.detach === true) return;
  const failures = [];
  for (const request of Object.entries(Requests ?? { [name]: Requested }))
    failures.push(...(await followBackup(context, request, signal)));
  if (failures.length > 0) throw new CliError(failures.join('\n'));
}

/** Waits for a requested backup, and prints its result. Returns its failure, if any. */
async function followBackup(
  context: CommandContext,
  [name, Requested]: readonly [string, number],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const query = { name };
  let askedMs = context.clock.nowMs();
  let work = 'backing up';
  const observe = async (): Promise<Observation<BackupStatus>> => {
    const status = await callRoute(context, 'GET /shoal/volumes/backup', { query }, signal);
    if (status.Served < Requested && context.clock.nowMs() - askedMs >= printEveryMs(context))
      [work, askedMs] = [(await activityOf(context, name, signal)) ?? work, context.clock.nowMs()];
    const lines = new Map([[name, printable(`${name}: ${work}`)]]);
    return { lines, result: status.Served >= Requested ? status : undefined };
  };
  const {
    Failed,
    Last,
    StateBehind,
    NotPruned,
    Unsaved,
    Unread,
    ExtraDump,
    Verification,
    Error: error,
  } = await waitFor(
    context,
    { observe, advice: () => checkWith(`volume inspect ${volumeOfCopy(name)}`) },
    signal,
  );
  if (Failed || Last === undefined) return [printable(`the backup of ${name} failed: ${error}`)];
  if (error !== '') context.err(`WARNING: ${printable(error)}\n`);
  else if (NotPruned !== undefined)
    context.err(`NOTE: old snapshots and unused data were not removed: ${printable(NotPruned)}\n`);
  const stored = `Stored snapshot ${shortSnapshot(Last.Snapshot)} of ${name}`;
  context.out(`${printable(stored)} (${humanBytes(Last.Size)}).\n`);
  if (ExtraDump === true)
    context.out('It holds the files. A second snapshot holds the output of the backup command.\n');
  const held = Last.Pause?.Method === 'standby' ? 'Writes were held' : 'The containers were paused';
  if (Last.Pause !== undefined) context.out(`${held} for ${printable(Last.Pause.Text)}.\n`);
  if (Last.StopReason !== undefined)
    context.out(`The tasks were stopped and started again: ${printable(Last.StopReason)}.\n`);
  if (Last.Size === 0)
    context.err(
      `WARNING: the snapshot holds no data: check that the service has saved its data to ${printable(name)}, and back up again\n`,
    );
  if (Unsaved !== undefined) context.err(`WARNING: ${printable(Unsaved)}\n`);
  context.err(renderBackupCheck({ Verification, Unread }, name));
  if (StateBehind === true) await catchUpState(context, signal);
  return [];
}

async function activityOf(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (isCopyName(name)) return undefined;
  const { Copies, Operation } = await getVolume(context, { name, measure: false }, signal);
  if (Operation?.Awaits) return `waiting for ${Operation.Awaits}`;
  const work = Copies.find(({ Activity }) => Activity)?.Activity;
  return work && withBytes(work.Text, work.Waiting ? 0 : work.DoneBytes, work.TotalBytes);
}

/** `volume snapshots` */
export async function runVolumeSnapshots(
  context: CommandContext,
  { name, flags }: { readonly name: string; readonly flags: OutputFlags },
  signal: AbortSignal,
): Promise<void> {
  const query = { name };
  const snapshots = await callRoute(context, 'GET /shoal/volumes/snapshots', { query }, signal);
  if (flags.json === true) return printJson(context, snapshots);
  context.out(renderSnapshots(snapshots, context.clock.wallMs(), flags.format));
  if (flags.format !== undefined || !snapshots.some(({ Base }) => Base)) return;
  const ranges = await callRoute(context, 'GET /shoal/volumes/log', { query }, signal);
  context.err(renderRanges(ranges, context.clock.wallMs()));
}

/** `volume files` */
export async function runVolumeFiles(
  context: CommandContext,
  {
    json,
    format,
    at,
    ...given
  }: OutputFlags & Pick<ExportQuery, 'name' | 'snapshot' | 'path'> & { readonly at?: string },
  signal: AbortSignal,
): Promise<void> {
  const query = { ...given, snapshot: checkedAt(at) ?? given.snapshot };
  const files = await callRoute(context, 'POST /shoal/volumes/files', { query }, signal);
  if (json === true) return printJson(context, files);
  const rows = files.map(({ Type, Size, Modified, Path }) => [
    Type,
    Type === 'file' ? humanBytes(Size) : '-',
    Modified.replace(/\.\d+/, ''),
    Path,
  ]);
  context.out(renderList(['Type', 'Size', 'Modified', 'Path'], rows, format));
}

/** `volume dump` */
export async function runVolumeDump(
  context: CommandContext,
  { name, snapshot = '' }: SnapshotRef,
  signal: AbortSignal,
): Promise<void> {
  if (context.sinks.out.isTerminal)
    throw new CliError('a snapshot is not written to a terminal: redirect the output');
  const request = routeRequest('POST /shoal/volumes/dump', { query: { name, snapshot } });
  for await (const bytes of await context.api.stream(request, signal))
    await context.sinks.out.write(bytes);
}
