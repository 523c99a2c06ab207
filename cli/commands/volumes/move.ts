import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { VolumeMove, VolumeMoveRequest } from '../../../proto/http/volume-moves.ts';
import type { ClusterVolume } from '../../../proto/http/volumes.ts';
import { printable } from '../../render/text.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext, exitCodes } from '../context.ts';
import { followVolumeOperation } from './follow-volume.ts';
import { callRoute } from '../shoal-api.ts';

export interface VolumeMoveFlags {
  readonly overwrite?: boolean;
  readonly detach?: boolean;
  readonly cancel?: boolean;
  readonly yes?: boolean;
}

interface VolumeMoveArguments {
  readonly name: string;
  readonly node: string | undefined;
  readonly flags: VolumeMoveFlags;
}

/** `volume move` */
export async function runVolumeMove(
  context: CommandContext,
  { name, node, flags }: VolumeMoveArguments,
  signal: AbortSignal,
): Promise<void> {
  const post = (body: VolumeMoveRequest): Promise<VolumeMove> =>
    callRoute(context, 'POST /shoal/volumes/move', { body }, signal);
  const say = (line: string): void => {
    context.out(`${printable(line)}\n`);
  };
  if ((node === undefined) !== (flags.cancel === true))
    throw new CliError('give either the destination node or --cancel', exitCodes.usage);
  if (node === undefined) {
    const { Volumes, From } = await post({ Name: name, Cancel: true });
    return say(`Cancelled the move of ${Volumes.join(', ')}. The home is still ${From}.`);
  }
  const request = { Name: name, Node: node, Overwrite: flags.overwrite === true };
  if (request.Overwrite)
    await confirmOverwrite(context, await post({ ...request, DryRun: true }), flags, signal);
  const { OperationID: operationId, Volumes, From, To } = await post(request);
  const why = Volumes.length > 1 ? ' Services use them together, so they move together.' : '';
  say(`Moving ${Volumes.join(', ')} from ${From} to ${To}.${why}`);
  if (flags.detach === true) return;
  const volume = await followVolumeOperation(context, { name, operationId }, signal);
  say(`Moved ${Volumes.join(', ')} to ${To}.${stopText(volume)}`);
  if (volume.Copies.some(({ Node, Kept }) => Node === From && Kept === undefined))
    say(`The old data stays on ${From} until "shoal volume prune".`);
}

async function confirmOverwrite(
  context: CommandContext,
  { Replaces, From, To }: VolumeMove,
  { yes }: VolumeMoveFlags,
  signal: AbortSignal,
): Promise<void> {
  if (Replaces.length === 0) return;
  const consequences = Replaces.map(
    (name) =>
      `The content of volume ${name} on ${To} will be lost: the copy on ${From} replaces it.`,
  );
  await confirm(context, { consequences, question: 'Overwrite?', yes }, signal);
}

function stopText({ Services, Operation }: ClusterVolume): string {
  const stoppedMs = parseRfc3339(Operation?.StoppedAt ?? '');
  const endedMs = parseRfc3339(Operation?.EndedAt ?? '');
  if (Services.length === 0 || stoppedMs === undefined || endedMs === undefined) return '';
  const [subject, verb] = Services.length === 1 ? ['Service', 'was'] : ['Services', 'were'];
  const seconds = ((endedMs - stoppedMs) / 1000).toFixed(1);
  return ` ${subject} ${Services.join(', ')} ${verb} stopped for ${seconds} s and can start there now.`;
}
