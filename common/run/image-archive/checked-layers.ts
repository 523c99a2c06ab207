// An engine does not read a layer whose digest it knows, so an archive could name the layers of another image without having them.
import type { EngineImages } from '../../ports/engine-images.ts';
import { JsonFields } from '../../pure/json-fields.ts';
import { parseUntrustedJson } from '../../pure/json.ts';
import { decodeUtf8 } from '../../pure/utf8.ts';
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
  const digests = new Set<string>();
  let named: readonly string[] = [];
  for (let entry = await reader.header(); entry; entry = await reader.header()) {
    const { name, size } = entry;
    const head = await reader.whole(size > maxDocumentBytes ? blockBytes : size);
    if (name === 'manifest.json') {
      checkLayers(head, named, digests);
      yield tarFile(name, head);
      break;
    }
    if (engine.digest(head) === imageId) named = layersOf(head);
    yield tarHeader(entry);
    digests.add(yield* engine.digestLayer(head, reader.chunks(size - head.length)));
    yield* reader.chunks(padded(size) - size);
  }
  yield new Uint8Array(2 * blockBytes);
}

function checkLayers(
  manifest: Uint8Array,
  named: readonly string[],
  digests: ReadonlySet<string>,
): void {
  const listing = new JsonFields({ images: parseUntrustedJson(decodeUtf8(manifest)) });
  const count = listing.children('images')[0]?.texts('Layers').length;
  if (count !== named.length || !named.every((digest) => digests.has(digest)))
    throw damaged('lacks a layer that its config names, or compresses it in an unknown way');
}

function layersOf(content: Uint8Array): readonly string[] {
  const config = new JsonFields(parseUntrustedJson(decodeUtf8(content)));
  const rootfs = config.child('rootfs');
  // An engine ignores the case of keys, so it could read another list.
  const keys = [config, rootfs].flatMap((one) => Object.keys(one?.object ?? {}));
  if (keys.some((key) => /^(?:rootfs|diff_ids)$/iu.test(key) && /[^a-z_]/.test(key)))
    throw damaged('has an ambiguous config');
  return rootfs?.texts('diff_ids') ?? [];
}
