// Gets single layers out of an engine. An engine says only at the end which blob is which layer, so a second pass may follow.
import type { ExportedImage, HeldLayer, LayerSink } from '../../ports/engine-images.ts';
import type { Chunks } from '../../ports/layer-files.ts';
import { maxDocumentBytes } from './image-identity.ts';
import { fieldsOf } from './layer-transfer.ts';
import { damaged, inBlocks, readerOf } from './tar.ts';
import { survey } from './untagged-archive.ts';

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
    const { images, links } = await survey(source.reader, async ({ name, size }) => {
      const isBlob = size > 0 && /[0-9a-f]{64}(?:\.json|\/layer\.tar)?$/.test(name);
      if (!isBlob || !visitor.wants(nameOf(name), size <= maxDocumentBytes)) return false;
      await visitor.take(source.reader.chunks(size));
      return true;
    });
    return images.map(({ Config, Layers }) => ({
      config: nameOf(Config),
      layers: Layers.map((path) => ({
        mediaType: '',
        digest: nameOf(links.get(path) ?? path),
        size: 0,
      })),
    }));
  };
}

/** An image's config, and its layers as its manifest lists them. */
export interface Exported {
  readonly config: Uint8Array;
  readonly layers: readonly HeldLayer[];
}

interface Exporter {
  readonly pass: ExportPass;
  readonly digest: (bytes: Uint8Array) => string;
  /** Blobs that are probably not wanted. With this set, the first pass reads all others, which mostly spares the second. */
  readonly known?: ReadonlySet<string>;
}

/** Stores the wanted layers of some images. The result describes each of them. @throws ShoalError `corrupt` if the engine lacks a part */
export async function exportLayers(
  { pass, digest, known }: Exporter,
  images: readonly ExportedImage[],
  sink?: LayerSink,
): Promise<(image: ExportedImage) => Exported> {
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
  const named = new Set(images.flatMap(({ layers }) => layers));
  const mayBeWanted = (name: string): boolean => wanted.length > 0 && known?.has(name) === false;
  const manifests = await pass({
    wants: (name, mayBeConfig) =>
      wanted.includes(name) || (!named.has(name) && (mayBeConfig || mayBeWanted(name))),
    take,
  });
  const exportOf = (image: ExportedImage): Exported => {
    const own = manifests.find(
      ({ config }) =>
        describes(documents.get(config), image) &&
        (images.length === 1 || leadsTo(documents, image.id, config)),
    );
    const config = own && documents.get(own.config);
    if (own === undefined || config === undefined) throw damaged('holds another image');
    return { config, layers: own.layers };
  };
  const own = images.map((image) => ({ image, listed: exportOf(image).layers }));
  wanted = await lacking();
  if (wanted.length > 0) {
    const skipped = new Set(
      manifests.flatMap(({ config, layers }) => [config, ...layers.map((one) => one.digest)]),
    );
    for (const { image, listed } of own)
      for (const layer of wanted) skipped.delete(listed[image.layers.indexOf(layer)]?.digest ?? '');
    await pass({ wants: (name) => !skipped.has(name), take });
    if ((await lacking()).length > 0) throw damaged('lacks a layer that its config names');
  }
  return exportOf;
}

/** Images with equal layers differ only in their ids. The containerd store's id is that of an index or a manifest, which names the next document. */
function leadsTo(documents: ReadonlyMap<string, Uint8Array>, id: string, config: string): boolean {
  const fields =
    id === config || !documents.has(id)
      ? undefined
      : fieldsOf(documents.get(id) ?? new Uint8Array(0));
  const next = [fields?.child('config'), ...(fields?.children('manifests') ?? [])];
  return id === config || next.some((one) => one && leadsTo(documents, one.text('digest'), config));
}

function describes(config: Uint8Array | undefined, image: ExportedImage): boolean {
  const fields = config && fieldsOf(config);
  return (
    fields?.text('architecture') === image.architecture &&
    fields.child('rootfs')?.texts('diff_ids').join() === image.layers.join()
  );
}
