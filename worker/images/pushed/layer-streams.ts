// Both ends of `imageStreams.sendLayers`.
import type { LocalImage } from '../../../common/ports/engine-images.ts';
import type { ByteStream } from '../../../common/ports/streams.ts';
import { layersOf } from '../../../common/run/image-archive/checked-layers.ts';
import * as transfer from '../../../common/run/image-archive/layer-transfer.ts';
import { TarReader } from '../../../common/run/image-archive/tar.ts';
import { onlyWhole, type ImageLayers, type LayerJob } from './image-layers.ts';

/** Exported bytes between two messages of progress. */
const progressBytes = 2 ** 23;

/** `image` is the engine's copy, if it has one. */
export async function sendLayers(
  store: ImageLayers,
  { imageId, image }: { readonly imageId: string; readonly image: LocalImage | undefined },
  stream: ByteStream,
): Promise<void> {
  const stored = image ? undefined : await store.config(imageId);
  const layers = image?.layers ?? (stored && layersOf(stored)) ?? [];
  if (layers.length === 0) throw onlyWhole();
  using job = store.begin({ imageId, layers, work: 'scratch', signal: stream.signal });
  await stream.write(transfer.message({ Layers: layers }));
  const need = transfer.needOf(await transfer.readMessage(new TarReader(() => stream.read())));
  const wanted = need.Missing.filter((layer) => layers.includes(layer));
  let said = 0;
  let writing = Promise.resolve();
  const progress = (Exported: number): unknown => {
    if (Exported - said < progressBytes) return undefined;
    said = Exported;
    return (writing = writing.then(() => stream.write(transfer.message({ Exported }))));
  };
  const config = await store.export(job, { image, wanted, progress });
  await stream.write(transfer.message({}));
  const source = { files: store.files, config };
  for await (const chunk of transfer.writeLayers(source, { ...need, Missing: wanted }))
    await stream.write(chunk);
}

export interface LayerFetch<Result> extends Omit<LayerJob, 'layers' | symbol> {
  /** Calls `fetch` with the number of the lowest layers that it does not need, and then uses the files. */
  readonly use: (job: LayerJob, fetch: (held: number) => Promise<void>) => Promise<Result>;
  /** Without a total, the holder is still exporting. */
  readonly progress?: (bytes: number, total?: number) => void;
}

export async function fetchLayers<Result>(
  store: ImageLayers,
  stream: ByteStream,
  { use, progress, ...given }: LayerFetch<Result>,
): Promise<Result> {
  const reader = new TarReader(() => stream.read());
  const layers = transfer.digestsOf((await transfer.readMessage(reader)).texts('Layers'));
  using job = store.begin({ ...given, layers });
  return await use(job, async (held) => {
    await stream.write(transfer.message(await store.need(layers, { held })));
    for (;;) {
      const exported = (await transfer.readMessage(reader)).count('Exported');
      if (exported === 0) break;
      progress?.(exported);
    }
    const sent = await transfer.readLayers(reader, progress);
    await store.receive(job, sent);
    await store.keepConfig(job, sent.config);
  });
}
