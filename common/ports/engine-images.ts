import type { LayerFiles, Meter } from './layer-files.ts';

/** An image of the local engine. */
export interface LocalImage {
  readonly id: string;
  readonly os: string;
  readonly architecture: string;
  readonly sizeBytes: number;
  readonly tags: readonly string[];
  /** The digests of its uncompressed layers, lowest first. */
  readonly layers: readonly string[];
  /** True in the containerd store from Engine 28, which spares the slow `usesContainerdStore`. */
  readonly hasManifest?: boolean;
}

export interface ExportedImage extends Pick<LocalImage, 'id' | 'architecture' | 'layers'> {
  readonly isTagged: boolean;
}

/** A layer as a manifest lists it. */
export interface HeldLayer {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

/** What an image's id stands for. An engine tells the manifest and the config only in an export. */
export interface ImageContent extends Pick<LocalImage, 'layers'> {
  readonly listed?: readonly HeldLayer[];
  /** The digest of the config. */
  readonly portableId?: string;
}

/** Where an export stores the layers that are wanted and not there. */
export interface LayerSink {
  readonly files: LayerFiles;
  readonly wanted: readonly string[];
  readonly meter: Meter;
}

/** The engine calls that move images between nodes. They fail as those of `EngineApi` do. */
export interface EngineImages {
  /** Undefined if the engine has no such image. */
  find(reference: string, signal: AbortSignal): Promise<LocalImage | undefined>;
  /** Asks the image's registry. If that lacks or denies the image, the result has its words. */
  lookUp(
    reference: string,
    registryAuth: string,
    signal: AbortSignal,
  ): Promise<
    | { readonly digest: string; readonly architectures: readonly string[] }
    | { readonly refusal: string }
  >;
  /** Asks the image's registry for all tags of its repository. @throws ShoalError `unavailable` unless the list is complete */
  listTags(
    reference: string,
    registryAuth: string,
    signal: AbortSignal,
  ): Promise<readonly string[]>;
  /** See the message `ImageBuild`. */
  describeBuild(
    reference: string,
    signal: AbortSignal,
  ): Promise<Readonly<Record<'created' | 'database' | 'fingerprint', string>>>;
  /** The images that have a tag in `repository`. */
  list(
    repository: string,
    signal: AbortSignal,
  ): Promise<readonly Pick<LocalImage, 'id' | 'tags'>[]>;
  /** The containerd image store names an image by the digest of its manifest or index, the classic one by that of its config. */
  usesContainerdStore(signal: AbortSignal): Promise<boolean>;
  /** The digest of a file, as `sha256:...`. */
  digest(content: Uint8Array): string;
  /** Passes on a layer, and returns the digest of its uncompressed content, or '' if it is damaged. `head` includes its first four bytes. */
  digestLayer(
    head: Uint8Array,
    rest: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array, string>;
  /** The layers, from the lowest up, that an archive for this engine may leave out. */
  heldLayers(layers: readonly string[], signal: AbortSignal): Promise<readonly HeldLayer[]>;
  /** Returns an image's config. @throws ShoalError `corrupt` if the engine lacks a wanted layer */
  export(image: LocalImage, sink: LayerSink, signal: AbortSignal): Promise<Uint8Array>;
  /** The digest of the config of an image in the containerd store. @throws ShoalError `corrupt` if the engine lacks one of its layers */
  portableId(image: LocalImage, signal: AbortSignal): Promise<string>;
  /** Streams the archive that `docker save` writes. */
  save(reference: string, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  /** Loads and unpacks an untagged archive, and returns the image's id in this engine. If `archive` throws, nothing is loaded and so does this. */
  load(
    archive: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    content?: ImageContent,
  ): Promise<string>;
  tag(imageId: string, reference: string, signal: AbortSignal): Promise<void>;
  /** Removes a tag, and the image unless another tag or a running container needs it. Succeeds if there is no such tag. */
  remove(reference: string, signal: AbortSignal): Promise<void>;
}

/** The names of the stream handlers for pushed images. */
export const imageStreams = {
  /** The request is an image id. The node sends the image's archive. */
  send: 'image-send',
  /** Like `send`, but the node lists the layers, and sends those that the receiver then asks for. */
  sendLayers: 'image-send-layers',
  /** The request is `name:tag@id`. The node gets a copy and sends lines of progress meanwhile. */
  fetch: 'image-fetch',
  /** The request is `name:tag@id`, and the id and host name of a node that has the layers. The node loads them, and removes the image at the stream's end unless a `fetch` has kept it. */
  loadEarly: 'image-load-early',
  /** The request is the digest of an image's config. The manager sends a client's archive, and the node keeps the image. */
  receive: 'image-receive',
  /** The manager sends a message. The node says what it lacks of its `Layers`, indexes the bases for the `Wanted` ones, or keeps the image `ID`, whose layers follow. It sends the image's platform once other nodes can fetch them. */
  receiveLayers: 'image-receive-layers',
} as const;
