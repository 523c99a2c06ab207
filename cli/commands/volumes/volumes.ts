import type { ClusterVolume } from '../../../proto/http/volumes.ts';
import { formatObjects } from '../../render/format.ts';
import { printable } from '../../render/text.ts';
import { renderVolume, renderVolumes } from './render/volumes.ts';
import type { CommandContext, OutputFlags } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

/** Without `measure` the response comes sooner, and has no sizes. */
export function getVolume(
  context: CommandContext,
  { name, measure: size }: { readonly name: string; readonly measure: boolean },
  signal: AbortSignal,
): Promise<ClusterVolume> {
  return callRoute(context, 'GET /shoal/volumes/inspect', { query: { name, size } }, signal);
}

/** `volume ls` */
export async function runVolumeLs(
  context: CommandContext,
  flags: OutputFlags & { readonly quiet?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const query = { size: flags.quiet !== true };
  const volumes = await callRoute(context, 'GET /shoal/volumes', { query }, signal);
  if (flags.json === true) printJson(context, volumes);
  else if (flags.quiet === true)
    context.out(volumes.map(({ Name }) => `${printable(Name)}\n`).join(''));
  else context.out(renderVolumes(volumes, context.clock.wallMs(), flags.format));
}

/** `volume inspect` */
export async function runVolumeInspect(
  context: CommandContext,
  { name, flags }: { readonly name: string; readonly flags: OutputFlags },
  signal: AbortSignal,
): Promise<void> {
  const volume = await getVolume(context, { name, measure: true }, signal);
  if (flags.json === true) printJson(context, volume);
  else if (flags.format) context.out(formatObjects([volume], flags.format));
  else context.out(renderVolume(volume, context.clock.wallMs()));
}
