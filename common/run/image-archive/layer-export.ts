// Gets single layers out of an engine. An engine says only at the end which blob is which layer, so a second pass may follow.
import type { ExportedImage, HeldLayer, LayerSink } from '../../ports/engine-images.ts';
import { maxDocumentBytes } from './image-identity.ts';
import { fieldsOf } from './layer-transfer.ts';
import { damaged, inBlocks, readerOf } from './tar.ts';
import { survey } from './untagged-archive.ts';

type Chunks = AsyncIterable<Uint8Array>;

export interface BlobVisitor {
  /** `name` has the form of a digest, and is one unless an old engine saves. */
  wants(name: string, mayBeConfig: boolean): boolean;
  /** An engine may also send a blob without asking. */
  take(content: Chunks): Promise<void>;
}

/** Has the engine offer each blob of an image. Returns the manifests, which list blobs by their names. */
export type ExportPass = (
  visitor: BlobVisitor,
) => Promise<readonly { readonly config: string; readonly layers: readonly HeldLayer[] }[]>;

/** Works with any engine, but reads the whole image. It knows neither types nor sizes. */
export function savePass(save: () => Promise<Chunks>): ExportPass {
  const nameOf = (path: string): string => `sha256:${/[0-9a-f]{64}/.exec(path)?.[0] ?? ''}`;
  return async (visitor) => {
    await using source = readerOf(await save());
    const { Config, Layers, links } = await survey(source.reader, async ({ name, size }) => {
      const isBlob = size > 0 && /[0-9a-f]{64}(?:\.json|\/layer\.tar)?$/.test(name);
      if (!isBlob || !visitor.wants(nameOf(name), size <= maxDocumentBytes)) return false;
      await visitor.take(source.reader.chunks(size));
      return true;
    });
    const names = Layers.map((path) => nameOf(links.get(path) ?? path));
    const layers = names.map((digest) => ({ mediaType: '', digest, size: 0 }));
    return [{ config: nameOf(Config), layers }];
  };
}

/** Stores the wanted layers, and returns the image's config and manifest. @throws ShoalError `corrupt` if the engine lacks a part */
export async function exportLayers(
  { pass, digest }: { readonly pass: ExportPass; readonly digest: (bytes: Uint8Array) => string },
  image: ExportedImage,
  sink?: LayerSink,
): Promise<{ readonly config: Uint8Array; readonly layers: readonly HeldLayer[] }> {
  const documents = new Map<string, Uint8Array>();
  const lacking = async (): Promise<readonly string[]> => {
    const stored = await sink?.files.list();
    return sink?.wanted.filter((layer) => !stored?.has(layer)) ?? [];
  };
  let wanted = await lacking();
  const take = async (content: Chunks): Promise<void> => {
    const blocks = inBlocks(content, 1, maxDocumentBytes);
    const first = await blocks.next();
    if (first.done === true) return;
    async function* whole(): Chunks {
      yield first.value;
      yield* blocks;
    }
    // A config starts with a brace.
    const name = first.value[0] === 123 ? digest(first.value) : undefined;
    if (name !== undefined && !wanted.includes(name)) documents.set(name, first.value);
    else if (sink && wanted.length > 0) await sink.files.add(sink.meter(whole()), wanted);
    for await (const _ of blocks);
  };
  const manifests = await pass({
    wants: (name, mayBeConfig) =>
      wanted.includes(name) || (mayBeConfig && !image.layers.includes(name)),
    take,
  });
  const own = manifests.find(({ config }) => describes(documents.get(config), image));
  const config = own && documents.get(own.config);
  if (own === undefined || config === undefined) throw damaged('holds another image');
  wanted = await lacking();
  if (wanted.length > 0) {
    const skipped = new Set(manifests.flatMap(({ layers }) => layers.map((one) => one.digest)));
    for (const layer of wanted)
      skipped.delete(own.layers[image.layers.indexOf(layer)]?.digest ?? '');
    await pass({ wants: (name) => name !== own.config && !skipped.has(name), take });
    if ((await lacking()).length > 0) throw damaged('lacks a layer that its config names');
  }
  return { config, layers: own.layers };
}

function describes(config: Uint8Array | undefined, image: ExportedImage): boolean {
  const fields = config && fieldsOf(config);
  return (
    fields?.text('architecture') === image.architecture &&
    fields.child('rootfs')?.texts('diff_ids').join() === image.layers.join()
  );
}
