import { isShoalError } from '../../../common/pure/errors.ts';
import { archiveAbove, countHeldLayers } from '../../../common/run/image-archive/layers.ts';
import { at, textAt } from '../../render/json-fields.ts';
import { printable } from '../../render/text.ts';
import { CliError, type DaemonApi, DaemonError } from '../context.ts';
import { isNotFound } from '../resources.ts';

export interface EngineImage {
  readonly id: string;
  readonly layers: readonly string[];
  /** Equal for the same image in both kinds of image store, which compute different ids. */
  readonly content: string;
}

/** Reads a path of the Engine API. Undefined for status 404. */
export async function getJson(api: DaemonApi, path: string, signal: AbortSignal): Promise<unknown> {
  try {
    return await api.call({ method: 'GET', path }, signal);
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

function imagePath(reference: string): string {
  return `/images/${reference.split('/').map(encodeURIComponent).join('/')}`;
}

export async function findImage(
  api: DaemonApi,
  reference: string,
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  const image = await getJson(api, `${imagePath(reference)}/json`, signal);
  if (image === undefined) return undefined;
  const layers = (at(image, 'RootFS', 'Layers') ?? []) as readonly string[];
  // Engines differ in the empty settings that they list, and in the classic builder's records.
  const settings = Object.entries(at(image, 'Config') ?? {})
    .filter(([key]) => key !== 'Image' && key !== 'Hostname')
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .filter((setting) => !/^\w+=(?:null|false|""|\[\]|\{\})$/.test(setting));
  const content = JSON.stringify([textAt(image, 'Architecture'), layers, settings.toSorted()]);
  return { id: textAt(image, 'Id'), layers, content };
}

/** Like `findImage`, but an engine that refuses the request has no such image. */
export async function findOwnImage(
  api: DaemonApi,
  reference: string,
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  try {
    return await findImage(api, reference, signal);
  } catch (error) {
    if (error instanceof DaemonError) return undefined;
    throw error;
  }
}

/** The engine's platform, such as `linux/amd64`. */
export async function platformOf(api: DaemonApi, signal: AbortSignal): Promise<string> {
  const version = await getJson(api, '/version', signal);
  return `${textAt(version, 'Os')}/${textAt(version, 'Arch')}`;
}

export async function* jsonLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) if (line.startsWith('{')) yield JSON.parse(line);
  }
}

/** Copies an image without its tags, and without the layers that `to` has. Returns its id there, and the bytes sent. */
export async function copyImage(
  { from, to }: { readonly from: DaemonApi; readonly to: DaemonApi },
  image: EngineImage,
  signal: AbortSignal,
): Promise<{ readonly id: string; readonly bytes: number }> {
  let bytes = 0;
  if (await findImage(to, image.id, signal)) return { id: image.id, bytes };
  async function* save(): AsyncGenerator<Uint8Array> {
    const path = `${imagePath(image.id)}/get`;
    yield* await from.stream({ method: 'GET', path, isSlow: true }, signal);
  }
  async function* archive(held: number): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of archiveAbove(save, held)) {
        bytes += chunk.length;
        yield chunk;
      }
    } catch (error) {
      throw isShoalError(error) ? new CliError(printable(error.message)) : error;
    }
  }
  const held = await countHeldLayers((path) => getJson(to, path, signal), image.layers);
  try {
    const id = await load(to, archive(held), signal);
    return { id, bytes };
  } catch (error) {
    if (held === 0 || !(error instanceof DaemonError)) throw error;
    const id = await load(to, archive(0), signal);
    return { id, bytes };
  }
}

async function load(
  api: DaemonApi,
  upload: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<string> {
  const request = { path: '/images/load', query: { quiet: '1' }, upload, isSlow: true };
  let id: string | undefined;
  for await (const line of jsonLines(await api.stream({ method: 'POST', ...request }, signal))) {
    if (textAt(line, 'error') !== '') throw new DaemonError(500, printable(textAt(line, 'error')));
    id ??= /sha256:[0-9a-f]{64}/.exec(textAt(line, 'stream'))?.[0];
  }
  if (id === undefined) throw new CliError("the manager's engine did not load the image");
  return id;
}
