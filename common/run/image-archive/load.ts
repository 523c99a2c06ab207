import { JsonFields } from '../../pure/text/json-fields.ts';
import type { JsonValue } from '../../pure/text/json.ts';
import { type EngineJson, usesContainerdStore } from './layers.ts';

/** The calls to the engine that loads an archive. */
export interface LoadingEngine {
  readonly get: EngineJson;
  /** Shoal has written the archive's manifest, so no image of a user has that id. */
  readonly isOwn?: boolean;
  /** Sends the archive, and returns the JSON lines of the response. */
  readonly load: () => Promise<readonly unknown[]>;
  readonly remove: (imageId: string) => Promise<unknown>;
  /** Makes the error for a failure that the engine reports in its output. */
  readonly failure: (message: string) => Error;
}

/**
 * Loads an untagged archive, and returns the image's id in that engine.
 *
 * The containerd image store keeps an image that it could not unpack, and says so in plain output. Such an image is removed, unless it was there before.
 */
export async function loadImage({
  get,
  load,
  remove,
  failure,
  isOwn,
}: LoadingEngine): Promise<string> {
  const before = !isOwn && (await usesContainerdStore(get)) ? await get('/images/json?all=1') : [];
  const lines = fieldsOf(await load()).children('body');
  for (const line of lines) {
    const message = line.child('errorDetail')?.text('message') || line.text('error');
    if (message !== '') throw failure(message);
  }
  const output = lines.map((line) => line.text('stream')).join('\n');
  const id = /(?<=Loaded image ID: )sha256:[0-9a-f]{64}/.exec(output)?.[0];
  if (id === undefined) throw failure('the engine did not load the image');
  const cause = /^Error unpacking image \S+ (.*)/m.exec(output)?.[1];
  if (cause === undefined) return id;
  const known = fieldsOf(before).children('body');
  const loaded = fieldsOf(await get(`/images/${id}/json`)).child('body');
  if (!known.some((image) => image.text('Id') === id) && loaded?.texts('RepoTags').length === 0) {
    // The cause matters more than a removal that fails on a full disk.
    await Promise.allSettled([remove(id)]);
  }
  throw failure(`cannot unpack the image: ${cause}`);
}

function fieldsOf(body: unknown): JsonFields {
  return new JsonFields({ body: body as JsonValue });
}
