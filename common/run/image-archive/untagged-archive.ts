import { isShoalError } from '../../pure/errors.ts';
import { decodeUtf8, encodeUtf8 } from '../../pure/utf8.ts';
import { JsonFields } from '../../../proto/http/json-fields.ts';
import { parseUntrustedJson } from '../../../proto/http/json.ts';
import { blockBytes, damaged, padded, tarFile, tarHeader } from './tar.ts';
import type { TarEntry, TarReader } from './tar.ts';

/** Size of the manifest or the index in an image archive. */
const maxImageManifestBytes = 1_048_576;

const contentFile =
  /^(?:[0-9a-f]{64}(?:\.json|\/VERSION|\/json|\/layer\.tar)|blobs\/sha256\/[0-9a-f]{64}|oci-layout)$/;
const directory = /^(?:[0-9a-f]{64}|blobs|blobs\/sha256)\/?$/;
const layerFile = /^[0-9a-f]{64}\/layer\.tar$/;
/** The files in which an archive can name tags. */
const listings: ReadonlySet<string> = new Set(['manifest.json', 'index.json', 'repositories']);

/**
 * Rewrites an archive of `docker save` so that it holds one image and no tags: an engine that loads an archive moves every tag in it.
 *
 * Only known entries pass, under new headers, so the engine cannot read the archive differently from this code. The manifest comes last, so
 * an archive that breaks off loads nothing.
 *
 * @param omitted the entries to leave out
 * @throws ShoalError `corrupt`
 */
export async function* untaggedArchive(
  reader: TarReader,
  omitted: ReadonlySet<string> = new Set(),
): AsyncGenerator<Uint8Array> {
  const texts = new Map<string, string>();
  for (let entry = await nextEntry(reader); entry; entry = await nextEntry(reader)) {
    if (entry.type === '0' && listings.has(entry.name))
      texts.set(entry.name, await readText(reader, entry));
    else if (omitted.has(entry.name)) await reader.skip(padded(entry.size));
    else if (isContent(entry)) {
      yield tarHeader(entry);
      yield* reader.chunks(padded(entry.size));
    } else throw damaged(`has the unexpected entry ${JSON.stringify(entry.name)}`);
  }
  const index = texts.get('index.json');
  if (index !== undefined) {
    const image = onlyImage(`{"index":${index}}`, (root) =>
      root.child('index')?.children('manifests'),
    );
    const [mediaType, digest] = [image.text('mediaType'), image.text('digest')];
    const manifests = [{ mediaType, digest, size: image.count('size') }];
    yield jsonFile('index.json', { schemaVersion: 2, manifests });
  }
  const image = manifestImage(texts.get('manifest.json'));
  yield jsonFile('manifest.json', [
    { Config: image.text('Config'), Layers: image.texts('Layers') },
  ]);
  yield new Uint8Array(2 * blockBytes);
}

/** The entries that only the lowest `count` layers need. */
export async function lowerLayerFiles(reader: TarReader, count: number): Promise<Set<string>> {
  const links = new Map<string, string>();
  let manifest: string | undefined;
  for (let entry = await nextEntry(reader); entry; entry = await nextEntry(reader)) {
    if (entry.type === '2') links.set(entry.name, entry.link.replace('../', ''));
    if (entry.name === 'manifest.json') manifest = await readText(reader, entry);
    else await reader.skip(padded(entry.size));
  }
  const layers = manifestImage(manifest).texts('Layers');
  const needed = new Set(layers.slice(count).flatMap((name) => [name, links.get(name)]));
  return new Set(layers.filter((name) => !needed.has(name)));
}

function manifestImage(manifest = '[]'): JsonFields {
  return onlyImage(`{"images":${manifest}}`, (root) => root.children('images'));
}

/** Of a PAX header only the size counts, which a layer of 8 GiB or more needs. */
async function nextEntry(reader: TarReader): Promise<TarEntry | undefined> {
  const first = await reader.header();
  if (first?.type !== 'x') return first;
  const size = /^\d+ size=(\d{1,15})$/m.exec(await readText(reader, first))?.[1];
  const entry = await reader.header();
  return entry === undefined || size === undefined ? entry : { ...entry, size: Number(size) };
}

function isContent({ name, type, size, link }: TarEntry): boolean {
  if (type === '0') return contentFile.test(name) && link === '';
  if (size !== 0) return false;
  if (type === '5') return directory.test(name) && link === '';
  // An image that has the same layer twice links to the first.
  return (
    type === '2' && layerFile.test(name) && link.startsWith('../') && layerFile.test(link.slice(3))
  );
}

async function readText(reader: TarReader, { size }: TarEntry): Promise<string> {
  if (size > maxImageManifestBytes) throw damaged('has a manifest that is too large');
  return decodeUtf8((await reader.whole(padded(size))).subarray(0, size));
}

function onlyImage(
  json: string,
  imagesOf: (root: JsonFields) => readonly JsonFields[] | undefined,
): JsonFields {
  try {
    const [image, ...others] = imagesOf(new JsonFields(parseUntrustedJson(json))) ?? [];
    if (image !== undefined && others.length === 0) return image;
  } catch (error) {
    if (!isShoalError(error)) throw error;
  }
  throw damaged('does not list exactly one image');
}

function jsonFile(name: string, value: object): Uint8Array {
  return tarFile(name, encodeUtf8(JSON.stringify(value)));
}
