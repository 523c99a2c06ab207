import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { RestoreResponse } from '../../../proto/http/volume-backups.ts';
import type { UndoResponse } from '../../../proto/http/volume-restores.ts';
import type { ClusterVolume, ReplacedContentInfo } from '../../../proto/http/volumes.ts';
import { printable } from '../../render/text.ts';
import { replayedText, shortSnapshot, timeWithAge } from './render/volume-backups.ts';
import { agoText, replacedSize, undoHint } from '../volumes/render/volumes.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext, exitCodes, usageError } from '../context.ts';
import { followVolumeOperation } from '../volumes/follow-volume.ts';
import { callRoute, routeRequest } from '../shoal-api.ts';

export interface RestoreFlags {
  /** The node that replaces a lost home. */
  readonly to?: string;
  readonly yes?: boolean;
  readonly detach?: boolean;
  /** A time, `latest` or a snapshot's id. */
  readonly at?: string;
  readonly alone?: boolean;
  readonly undo?: boolean;
  readonly cancel?: boolean;
}

interface RestoreArguments {
  readonly name: string;
  /** With `undo`, the id of a replaced content. */
  readonly snapshot: string | undefined;
  readonly flags: RestoreFlags;
}

/** `volume restore`, and with `to`, `volume recover --from backup` */
export async function runVolumeRestore(
  context: CommandContext,
  args: RestoreArguments,
  signal: AbortSignal,
): Promise<void> {
  const { at, undo: undoes, cancel: cancels } = args.flags;
  if (at?.trim() === '') throw usageError('--at is empty: give a time or a snapshot');
  if (at !== undefined && (undoes || cancels))
    throw usageError('--at goes with neither --undo nor --cancel');
  if (args.flags.cancel === true) await cancel(context, args, signal);
  else if (args.flags.undo === true) await undo(context, args, signal);
  else await restore(context, args, signal);
}

/** Waits for a restore. After Ctrl-C, it says how to cancel it. */
export async function followRestore(
  context: CommandContext,
  { name, operationId }: { readonly name: string; readonly operationId: string },
  signal: AbortSignal,
): Promise<ClusterVolume> {
  try {
    return await followVolumeOperation(context, { name, operationId }, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
    const text = `The restore of ${name} continues in the background. To stop it, run "shoal volume restore ${shellQuote(name)} --cancel".`;
    throw new CliError(printable(text), exitCodes.interrupted);
  }
}

async function restore(
  context: CommandContext,
  { name, snapshot = '', flags }: RestoreArguments,
  signal: AbortSignal,
): Promise<void> {
  const { at = '' } = flags;
  if (at !== '' && snapshot !== '') throw usageError('give either a snapshot or --at');
  const isId = /^[\da-f]{6,64}$/i.test(at);
  const call = async (
    Snapshot: string,
    At: string | undefined,
    DryRun: boolean,
  ): Promise<RestoreResponse> => {
    const body = { Name: name, To: flags.to ?? '', Snapshot, At, Alone: flags.alone, DryRun };
    // The response for a node's copy comes only when its restore has ended.
    const request = { ...routeRequest('POST /shoal/volumes/restore', { body }), isSlow: true };
    return (await context.api.call(request, signal)) as RestoreResponse;
  };
  const planned = await (isId ? call(at, undefined, true) : call(snapshot, flags.at, true));
  const { Snapshot, Replay, With = [], Consequences, Node } = planned;
  if (!isId && !['', 'latest'].includes(at) && Replay === undefined)
    throw new CliError('--at needs a newer Shoal on the managers: run "shoal cluster upgrade"');
  const id = shortSnapshot(Snapshot.ID);
  const consequences = [
    ...dataLines(planned, context.clock.wallMs()),
    ...togetherLine(With.filter((one) => one.Snapshot !== Snapshot.ID).map(({ Name }) => Name)),
    ...Consequences,
  ];
  const question = `${flags.to === undefined ? 'Restore' : 'Recover'} volume ${name} on ${Node}?`;
  await confirm(context, { consequences, question, yes: flags.yes }, signal);
  const { OperationID: operationId, KeepsReplaced } = await call(Snapshot.ID, Replay?.At, false);
  if (flags.detach === true) return;
  const volume = operationId && (await followRestore(context, { name, operationId }, signal));
  const replayed =
    volume && volume.Operation?.ID === operationId ? volume.Operation.Replay : undefined;
  const source = `snapshot ${id}${replayedText(replayed ?? Replay)}`;
  context.out(`${printable(`Restored volume ${name} on ${Node} from ${source}`)}.\n`);
  for (const { Name, Snapshot: from } of With)
    context.out(
      `${printable(`Restored volume ${Name} on ${Node} from snapshot ${shortSnapshot(from)}`)}.\n`,
    );
  if (volume === '') return;
  nameServices(context, volume);
  if (KeepsReplaced === true) context.err(undoHint(name, volume.Copies));
}

async function undo(
  context: CommandContext,
  { name, snapshot = '', flags }: RestoreArguments,
  signal: AbortSignal,
): Promise<void> {
  const call = (ID: string, DryRun: boolean): Promise<UndoResponse> =>
    callRoute(
      context,
      'POST /shoal/volumes/restore/undo',
      { body: { Name: name, ID, Alone: flags.alone, DryRun } },
      signal,
    );
  const describe = (one: ReplacedContentInfo): string =>
    `${one.ID} (${replacedSize([one])}, replaced ${agoText(one.Time, context.clock.wallMs()) ?? ''})`;
  const { Content, Others, With = [], Consequences, Node } = await call(snapshot, true);
  const consequences = [
    `The data will be the replaced content ${describe(Content)}.`,
    ...togetherLine(With),
    ...Consequences,
    ...(Others.length === 0
      ? []
      : [`"shoal volume restore ${shellQuote(name)} --undo ID" chooses another:`]),
    ...Others.map((one) => `  ${describe(one)}`),
  ];
  const question = `Undo the restore of volume ${name} on ${Node}?`;
  await confirm(context, { consequences, question, yes: flags.yes }, signal);
  const { OperationID: operationId } = await call(Content.ID, false);
  if (flags.detach === true) return;
  const volume = await followRestore(context, { name, operationId }, signal);
  for (const one of [name, ...With])
    context.out(`${printable(`Volume ${one} on ${Node} has the content ${Content.ID} again`)}.\n`);
  nameServices(context, volume);
}

function dataLines({ Snapshot, Replay }: RestoreResponse, nowMs: number): readonly string[] {
  const snapshot = `snapshot ${shortSnapshot(Snapshot.ID)}, from ${timeWithAge(Snapshot.Time, nowMs)}`;
  if (Replay === undefined) {
    const hint = 'To go on from there through its log, add --at with a time or "latest".';
    return [`The data will be that of ${snapshot}.`, ...(Snapshot.Base ? [hint] : [])];
  }
  return [
    `The database will be as it was at ${timeWithAge(Replay.Until ?? '', nowMs)}.`,
    Replay.LastCommit === undefined
      ? `It had no commit between that moment and ${snapshot}.`
      : `The last commit that it keeps is that of ${Replay.LastCommit}.`,
  ];
}

function togetherLine(names: readonly string[]): readonly string[] {
  if (names.length === 0) return [];
  return [`The data of ${names.join(', ')} goes back to the same moment, unless you add --alone.`];
}

function nameServices(context: CommandContext, { Services }: ClusterVolume): void {
  if (Services.length === 0) return;
  const names = printable(Services.join(' '));
  context.err(`Its services may still be starting: see "shoal service ps ${names}".\n`);
}

async function cancel(
  context: CommandContext,
  { name, snapshot, flags }: RestoreArguments,
  signal: AbortSignal,
): Promise<void> {
  if (snapshot !== undefined || flags.undo === true)
    throw usageError('--cancel takes neither a snapshot nor --undo');
  const query = { name };
  const { HasHome } = await callRoute(
    context,
    'POST /shoal/volumes/restore/cancel',
    { query },
    signal,
  );
  const state = HasHome
    ? 'The volume is as it was.'
    : `The volume has no data, and its services wait for "shoal volume recover ${shellQuote(name)} --to NODE" with --from backup or --from empty.`;
  context.out(`${printable(`Cancelled the restore of ${name}. ${state}`)}\n`);
}
