// An engine does not read a layer whose digest it knows, so an archive could name the layers of another image without having them.
import type { EngineImages } from '../../ports/engine-images.ts';
import { JsonFields } from '../../pure/text/json-fields.ts';
import { parseUntrustedJson } from '../../pure/text/json.ts';
import { decodeUtf8 } from '../../pure/text/utf8.ts';
import { maxDocumentBytes } from './image-identity.ts';
import { blockBytes, damaged, padded, readerOf, tarFile, tarHeader } from './tar.ts';

/**
 * Passes on the output of `untaggedArchive`, and withholds its manifest unless it has each layer that the config `imageId` names.
 * @throws ShoalError `corrupt`
 */
export async function* withCheckedLayers(
  archive: AsyncIterable<Uint8Array>,
  imageId: string,
  engine: Pick<EngineImages, 'digest' | 'digestLayer'>,
): AsyncGenerator<Uint8Array> {
  await using source = readerOf(archive);
  const { reader } = source;
  /** By the entry's name. A link has the name of its target. */
  const digests = new Map<string, string>();
  let config: Uint8Array | undefined;
  for (let entry = await reader.header(); entry; entry = await reader.header()) {
    const { name, size } = entry;
    const head = await reader.whole(size > maxDocumentBytes ? blockBytes : size);
    if (name === 'manifest.json') {
      checkLayers(head, config ? layersOf(config) : [], digests);
      yield tarFile(name, head);
      break;
    }
    if (engine.digest(head) === imageId) config = head;
    yield tarHeader(entry);
    const digest = yield* engine.digestLayer(head, reader.chunks(size - head.length));
    digests.set(name, entry.link.replace('../', '') || digest);
    yield* reader.chunks(padded(size) - size);
  }
  yield new Uint8Array(2 * blockBytes);
}

function checkLayers(
  manifest: Uint8Array,
  named: readonly string[],
  digests: ReadonlyMap<string, string>,
): void {
  const listing = new JsonFields({ images: parseUntrustedJson(decodeUtf8(manifest)) });
  const found = (listing.children('images')[0]?.texts('Layers') ?? [])
    .map((name) => digests.get(name) ?? '')
    .map((digest) => digests.get(digest) ?? digest);
  // The order counts, because other images reuse the blobs that this manifest names.
  if (found.length !== named.length || named.some((digest, at) => digest !== found[at]))
    throw damaged('lacks a layer that its config names, or compresses it in an unknown way');
}

/** @throws ShoalError `corrupt` if an engine might read other layers from the config */
export function layersOf(content: Uint8Array): readonly string[] {
  const config = new JsonFields(parseUntrustedJson(decodeUtf8(content)));
  const rootfs = config.child('rootfs');
  // An engine ignores the case of keys, so it could read another list.
  const keys = [config, rootfs].flatMap((one) => Object.keys(one?.object ?? {}));
  if (keys.some((key) => /^(?:rootfs|diff_ids)$/iu.test(key) && /[^a-z_]/.test(key)))
    throw damaged('has an ambiguous config');
  // It also merges an earlier `rootfs` into the last one.
  if (rootfs?.has('diff_ids') !== true) throw damaged('has a config without layers');
  return rootfs.texts('diff_ids');
}
