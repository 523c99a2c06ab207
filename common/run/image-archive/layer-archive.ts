import type { HeldLayer } from '../../ports/engine-images.ts';
import type { LayerBlob, LayerFiles } from '../../ports/layer-files.ts';
import { blockBytes, jsonFile, streamedFile, tarFile } from './tar.ts';

const types = 'application/vnd.docker';

/** An image whose lowest layers are those that the engine has `held`. */
export interface LayeredImage {
  readonly config: LayerBlob;
  readonly held: readonly HeldLayer[];
  readonly blobs: readonly LayerBlob[];
}

/** The layers as the manifest lists them. An engine finds out itself how a blob is compressed. */
export function listedLayers({ held, blobs }: LayeredImage): readonly HeldLayer[] {
  const listed = blobs.map(({ layer, digest, size }) => {
    const mediaType = `${types}.image.rootfs.diff.tar${layer === digest ? '' : '.gzip'}`;
    return { mediaType, digest, size };
  });
  return [...held, ...listed];
}

/** An untagged archive for `docker load`. The containerd image store needs the index, and the classic one `manifest.json`. */
export async function* layerArchive(
  files: Pick<LayerFiles, 'digest' | 'read'>,
  image: LayeredImage,
): AsyncGenerator<Uint8Array> {
  const { config, blobs } = image;
  const layers = listedLayers(image);
  for (const [path, blob] of new Map([config, ...blobs].map((one) => [pathOf(one), one])))
    yield* streamedFile(path, blob.size, files.read(blob));
  const mediaType = `${types}.distribution.manifest.v2+json`;
  const { digest, size } = config;
  const listed = { mediaType: `${types}.container.image.v1+json`, digest, size };
  const manifest = new TextEncoder().encode(
    JSON.stringify({ schemaVersion: 2, mediaType, config: listed, layers }),
  );
  const root = { mediaType, digest: files.digest(manifest), size: manifest.length };
  yield tarFile(pathOf(root), manifest);
  yield jsonFile('oci-layout', { imageLayoutVersion: '1.0.0' });
  yield jsonFile('index.json', { schemaVersion: 2, manifests: [root] });
  yield jsonFile('manifest.json', [{ Config: pathOf(config), Layers: layers.map(pathOf) }]);
  yield new Uint8Array(2 * blockBytes);
}

function pathOf({ digest }: { readonly digest: string }): string {
  return `blobs/${digest.replace(':', '/')}`;
}
