import { humanBytes } from '../../common/pure/byte-size.ts';
import type {
  BackupStatus,
  RestoreRequest,
  RestoreResponse,
  VolumeSnapshot,
} from '../../proto/http/volume-backups.ts';
import { printable } from '../render/text.ts';
import { renderSnapshots, shortSnapshot, timeWithAge } from '../render/volume-backups.ts';
import { confirm } from './confirm.ts';
import { CliError, type CommandContext, type OutputFlags } from './context.ts';
import { follow, type Observation } from './follow.ts';
import { followVolumeOperation } from './follow-volume.ts';
import { printJson } from './resources.ts';
import { volumesPath } from './volumes.ts';

export interface RestoreFlags {
  /** The node that replaces a lost home. */
  readonly to?: string;
  readonly yes?: boolean;
  readonly detach?: boolean;
}

interface SnapshotRef {
  readonly name: string;
  readonly snapshot: string | undefined;
}

/** `volume backup` */
export async function runVolumeBackup(
  context: CommandContext,
  { name, flags }: { readonly name: string; readonly flags: { readonly detach?: boolean } },
  signal: AbortSignal,
): Promise<void> {
  const call = async (method: 'GET' | 'POST'): Promise<BackupStatus> => {
    const request = { method, path: `${volumesPath}/backup`, query: { name } };
    return (await context.api.call(request, signal)) as BackupStatus;
  };
  const { Requested } = await call('POST');
  if (flags.detach === true) return;
  const observe = async (): Promise<Observation<BackupStatus>> => {
    const status = await call('GET');
    const lines = new Map([[name, `${name}: backing up`]]);
    return { lines, result: status.Served >= Requested ? status : undefined };
  };
  const { Failed, Last, Error: error } = await follow(context, observe, signal);
  if (Failed || Last === undefined)
    throw new CliError(printable(`the backup of ${name} failed: ${error}`));
  if (error !== '') context.err(`WARNING: ${printable(error)}\n`);
  const stored = `Stored snapshot ${shortSnapshot(Last.Snapshot)} of ${name}`;
  context.out(`${printable(stored)} (${humanBytes(Last.Size)}).\n`);
}

/** `volume snapshots` */
export async function runVolumeSnapshots(
  context: CommandContext,
  { name, flags }: { readonly name: string; readonly flags: OutputFlags },
  signal: AbortSignal,
): Promise<void> {
  const request = { method: 'GET', path: `${volumesPath}/snapshots`, query: { name } } as const;
  const snapshots = (await context.api.call(request, signal)) as readonly VolumeSnapshot[];
  if (flags.json === true) printJson(context, snapshots);
  else context.out(renderSnapshots(snapshots, context.clock.wallMs(), flags.format));
}

/** `volume restore`, and with `to`, `volume recover --from backup` */
export async function runVolumeRestore(
  context: CommandContext,
  { name, snapshot = '', flags }: SnapshotRef & { readonly flags: RestoreFlags },
  signal: AbortSignal,
): Promise<void> {
  const call = async (Snapshot: string, DryRun: boolean): Promise<RestoreResponse> => {
    const body: RestoreRequest = { Name: name, To: flags.to ?? '', Snapshot, DryRun };
    const request = { method: 'POST', path: `${volumesPath}/restore`, body } as const;
    return (await context.api.call(request, signal)) as RestoreResponse;
  };
  const { Snapshot, Consequences, Node } = await call(snapshot, true);
  const id = shortSnapshot(Snapshot.ID);
  const consequences = [
    `The data will be that of snapshot ${id}, from ${timeWithAge(Snapshot.Time, context.clock.wallMs())}.`,
    ...Consequences,
  ];
  const question = `${flags.to === undefined ? 'Restore' : 'Recover'} volume ${name} on ${Node}?`;
  await confirm(context, { consequences, question, yes: flags.yes }, signal);
  const { OperationID: operationId } = await call(Snapshot.ID, false);
  if (flags.detach === true) return;
  await followVolumeOperation(context, { name, operationId }, signal);
  context.out(`${printable(`Restored volume ${name} on ${Node} from snapshot ${id}`)}.\n`);
}

/** `volume dump` */
export async function runVolumeDump(
  context: CommandContext,
  { name, snapshot = '' }: SnapshotRef,
  signal: AbortSignal,
): Promise<void> {
  if (context.sinks.out.isTerminal)
    throw new CliError('a snapshot is not written to a terminal: redirect the output');
  const query = { name, snapshot };
  const request = { method: 'POST', path: `${volumesPath}/dump`, query } as const;
  for await (const bytes of await context.api.stream(request, signal))
    await context.sinks.out.write(bytes);
}
