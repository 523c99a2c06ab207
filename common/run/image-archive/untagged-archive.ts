import { isShoalError, ShoalError } from '../../pure/errors.ts';
import { decodeUtf8 } from '../../pure/text/utf8.ts';
import { JsonFields } from '../../pure/text/json-fields.ts';
import { parseUntrustedJson } from '../../pure/text/json.ts';
import { type ImageIdentity, maxDocumentBytes } from './image-identity.ts';
import { blockBytes, damaged, jsonFile, padded, tarHeader } from './tar.ts';
import type { TarEntry, TarReader } from './tar.ts';

/** Size of the manifest or the index in an image archive. */
const maxImageManifestBytes = 1_048_576;
/** Entries of an image archive. */
const maxEntries = 4096;

const contentFile =
  /^(?:[0-9a-f]{64}(?:\.json|\/VERSION|\/json|\/layer\.tar)|blobs\/sha256\/[0-9a-f]{64})$/;
const directory = /^(?:[0-9a-f]{64}|blobs|blobs\/sha256)\/?$/;
const layerFile = /^[0-9a-f]{64}\/layer\.tar$/;
/** The files that tell an engine what to load, and under which tags. */
const listings: ReadonlySet<string> = new Set([
  'manifest.json',
  'index.json',
  'repositories',
  'oci-layout',
]);

interface Rewrite {
  /** The entries to leave out. */
  readonly omitted?: ReadonlySet<string>;
  /** The image that the archive must hold. */
  readonly identity?: ImageIdentity;
  /** The id must be that of the config, because an index can name blobs that only the engine has. */
  readonly refusesIndex?: boolean;
}

/**
 * Rewrites an archive of `docker save` so that it holds one image and no tags: an engine that loads an archive moves every tag in it.
 *
 * Only known entries pass, under new headers, so the engine cannot read the archive differently from this code. The manifest comes last, so
 * an archive that breaks off, lacks a layer or holds another image loads nothing.
 *
 * @throws ShoalError `corrupt`
 */
export async function* untaggedArchive(
  reader: TarReader,
  { omitted, identity, refusesIndex = false }: Rewrite = {},
): AsyncGenerator<Uint8Array> {
  const texts = new Map<string, string>();
  const names = new Set<string>();
  for (let entry = await nextEntry(reader); entry; entry = await nextEntry(reader)) {
    if (names.has(entry.name)) throw damaged(`repeats the entry ${JSON.stringify(entry.name)}`);
    if (names.add(entry.name).size > maxEntries) throw damaged('has too many entries');
    if (entry.type === '0' && listings.has(entry.name))
      texts.set(entry.name, await readText(reader, entry));
    else if (omitted?.has(entry.name) === true) await reader.skip(padded(entry.size));
    else yield* contentOf(reader, entry, identity);
  }
  const { Config, Layers } = onlyOne(imagesIn(texts.get('manifest.json'), names));
  checkWhole({ Config, Layers }, names);
  // With an index, the containerd image store ignores the manifest, whose config was checked.
  if (identity?.isConfig(Config) !== true) {
    const root = refusesIndex ? undefined : indexRoot(texts.get('index.json'));
    if (identity && !(root?.digest === identity.imageId && identity.leadsTo(Config)))
      throw damaged('holds another image');
    if (root !== undefined) {
      yield jsonFile('oci-layout', { imageLayoutVersion: '1.0.0' });
      yield jsonFile('index.json', { schemaVersion: 2, manifests: [root] });
    }
  }
  yield jsonFile('manifest.json', [{ Config, Layers }]);
  yield new Uint8Array(2 * blockBytes);
}

async function* contentOf(
  reader: TarReader,
  entry: TarEntry,
  identity: ImageIdentity | undefined,
): AsyncGenerator<Uint8Array> {
  if (!isContent(entry)) throw damaged(`has the unexpected entry ${JSON.stringify(entry.name)}`);
  yield tarHeader(entry);
  if (identity === undefined || entry.size === 0 || entry.size > maxDocumentBytes) {
    yield* reader.chunks(padded(entry.size));
    return;
  }
  const bytes = await reader.whole(padded(entry.size));
  identity.add(entry.name, bytes.subarray(0, entry.size));
  yield bytes;
}

/** The entries that only the lowest `count` layers need. */
export async function lowerLayerFiles(reader: TarReader, count: number): Promise<Set<string>> {
  const { images, links } = await survey(reader);
  const { Layers: layers } = onlyOne(images);
  const needed = new Set(layers.slice(count).flatMap((name) => [name, links.get(name)]));
  return new Set(layers.filter((name) => !needed.has(name)));
}

/** The entries of an image's config and layers. */
interface ListedFiles {
  readonly Config: string;
  readonly Layers: readonly string[];
}

/** Reads an archive's listing. `take` returns true if it has read an entry's content. */
export async function survey(
  reader: TarReader,
  take?: (entry: TarEntry) => Promise<boolean>,
): Promise<{
  readonly images: readonly ListedFiles[];
  readonly links: ReadonlyMap<string, string>;
}> {
  const links = new Map<string, string>();
  const names = new Set<string>();
  let manifest: string | undefined;
  for (let entry = await nextEntry(reader); entry; entry = await nextEntry(reader)) {
    names.add(entry.name);
    if (entry.type === '2') links.set(entry.name, entry.link.replace('../', ''));
    if (entry.name === 'manifest.json') manifest = await readText(reader, entry);
    else await reader.skip(padded(entry.size) - ((await take?.(entry)) ? entry.size : 0));
  }
  const images = imagesIn(manifest, names);
  for (const image of images) checkWhole(image, names);
  return { images, links };
}

function imagesIn(
  manifest: string | undefined,
  names: ReadonlySet<string>,
): readonly ListedFiles[] {
  if (manifest === undefined && names.has('index.json')) throw lacksParts();
  return listedIn(`{"images":${manifest ?? '[]'}}`, (root) => root.children('images')).map(
    (image) => ({ Config: image.text('Config'), Layers: image.texts('Layers') }),
  );
}

function checkWhole({ Config, Layers }: ListedFiles, names: ReadonlySet<string>): void {
  if (![Config, ...Layers].every((name) => names.has(name))) throw lacksParts();
}

/** The containerd image store does not download a layer that it has unpacked for another image, and then saves the image without it. */
function lacksParts(): ShoalError {
  return new ShoalError(
    'corrupt',
    '"docker save" leaves out parts of the image, because its engine lacks their files: remove it there with the images that share its layers, and pull or build it again',
  );
}

function indexRoot(
  index: string | undefined,
): { readonly mediaType: string; readonly digest: string; readonly size: number } | undefined {
  if (index === undefined) return undefined;
  const image = onlyOne(
    listedIn(`{"index":${index}}`, (root) => root.child('index')?.children('manifests')),
  );
  return {
    mediaType: image.text('mediaType'),
    digest: image.text('digest'),
    size: image.count('size'),
  };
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

function listedIn(
  json: string,
  imagesOf: (root: JsonFields) => readonly JsonFields[] | undefined,
): readonly JsonFields[] {
  try {
    return imagesOf(new JsonFields(parseUntrustedJson(json))) ?? [];
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return [];
  }
}

function onlyOne<Image>([image, ...others]: readonly Image[]): Image {
  if (image !== undefined && others.length === 0) return image;
  throw damaged('does not list exactly one image');
}
