import type { ClusterVolume } from '../../proto/http/volumes.ts';
import { formatObjects } from '../render/format.ts';
import { printable } from '../render/text.ts';
import { renderVolume, renderVolumes } from '../render/volumes.ts';
import type { CommandContext, OutputFlags } from './context.ts';
import { printJson } from './resources.ts';

export const volumesPath = '/shoal/volumes';

/** Without `measure` the response comes sooner, and has no sizes. */
async function listVolumes(
  context: CommandContext,
  { measure }: { readonly measure: boolean },
  signal: AbortSignal,
): Promise<readonly ClusterVolume[]> {
  const request = { method: 'GET', path: volumesPath, query: { size: String(measure) } } as const;
  return (await context.api.call(request, signal)) as readonly ClusterVolume[];
}

/** Like `listVolumes`, for one volume. */
export async function getVolume(
  context: CommandContext,
  { name, measure }: { readonly name: string; readonly measure: boolean },
  signal: AbortSignal,
): Promise<ClusterVolume> {
  const query = { name, size: String(measure) };
  const request = { method: 'GET', path: `${volumesPath}/inspect`, query } as const;
  return (await context.api.call(request, signal)) as ClusterVolume;
}

/** Sends `POST /shoal/volumes/VERB`. */
export async function postVolumes<Result>(
  context: CommandContext,
  { verb, body }: { readonly verb: string; readonly body: object },
  signal: AbortSignal,
): Promise<Result> {
  const request = { method: 'POST', path: `${volumesPath}/${verb}`, body } as const;
  return (await context.api.call(request, signal)) as Result;
}

/** `volume ls` */
export async function runVolumeLs(
  context: CommandContext,
  flags: OutputFlags & { readonly quiet?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const volumes = await listVolumes(context, { measure: flags.quiet !== true }, signal);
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
