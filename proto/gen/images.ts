// Generated from proto/images.proto by `npm run generate`: change that, not this.
import {
  type Platform,
  readPlatform,
  readTreeMount,
  type TreeMount,
  writePlatform,
  writeTreeMount,
} from './specs.ts';
import { type Draft, noItems, Reader, Writer } from './wire.ts';

export interface SparePull {
  /** The node has asked the registry. */
  readonly hasBegun: boolean;
  /** The pull has given way to that of a task or a deploy. */
  readonly hasYielded: boolean;
  /** If not 0, the pull did not fit on a disk that may be this full. */
  readonly diskPercentMax: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SparePull of `fields`, with defaults for the rest. */
export function newSparePull(fields: Partial<SparePull> = {}): SparePull {
  const value: SparePull = {
    hasBegun: fields.hasBegun ?? false,
    hasYielded: fields.hasYielded ?? false,
    diskPercentMax: fields.diskPercentMax ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSparePull(value: SparePull): Uint8Array {
  const writer = new Writer();
  writeSparePull(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSparePull(bytes: Uint8Array): SparePull {
  return readSparePull(new Reader(bytes, 'SparePull'));
}

export function writeSparePull(writer: Writer, value: SparePull): void {
  if (value.hasBegun) writer.bool(8, value.hasBegun);
  if (value.hasYielded) writer.bool(16, value.hasYielded);
  if (value.diskPercentMax !== 0) writer.uint32(24, value.diskPercentMax, 'SparePull.diskPercentMax');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const sparePullFields: readonly number[] = [1, 2, 3];

export function readSparePull(reader: Reader): SparePull {
  const value: Draft<SparePull> = {
    hasBegun: false,
    hasYielded: false,
    diskPercentMax: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.hasBegun = reader.bool('hasBegun');
        break;
      case 16:
        value.hasYielded = reader.bool('hasYielded');
        break;
      case 24:
        value.diskPercentMax = reader.uint32('diskPercentMax');
        break;
      default:
        unknown = reader.skip(tag, sparePullFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReadOriginRequest {
  readonly image: string;
  /** If set, the copy is the one that this container runs, wherever the tag points now. */
  readonly containerId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReadOriginRequest of `fields`, with defaults for the rest. */
export function newReadOriginRequest(fields: Partial<ReadOriginRequest> = {}): ReadOriginRequest {
  const value: ReadOriginRequest = {
    image: fields.image ?? '',
    containerId: fields.containerId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReadOriginRequest(value: ReadOriginRequest): Uint8Array {
  const writer = new Writer();
  writeReadOriginRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReadOriginRequest(bytes: Uint8Array): ReadOriginRequest {
  return readReadOriginRequest(new Reader(bytes, 'ReadOriginRequest'));
}

export function writeReadOriginRequest(writer: Writer, value: ReadOriginRequest): void {
  if (value.image !== '') writer.string(10, value.image);
  if (value.containerId !== '') writer.string(18, value.containerId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const readOriginRequestFields: readonly number[] = [1, 2];

export function readReadOriginRequest(reader: Reader): ReadOriginRequest {
  const value: Draft<ReadOriginRequest> = {
    image: '',
    containerId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.image = reader.string('image');
        break;
      case 18:
        value.containerId = reader.string('containerId');
        break;
      default:
        unknown = reader.skip(tag, readOriginRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ImageOrigin {
  /** Empty for an image that was built or loaded. */
  readonly digests: readonly string[];
  /** The engine also gives a digest to an image that no registry has. */
  readonly mayBeLocal: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImageOrigin of `fields`, with defaults for the rest. */
export function newImageOrigin(fields: Partial<ImageOrigin> = {}): ImageOrigin {
  const value: ImageOrigin = {
    digests: fields.digests ?? noItems,
    mayBeLocal: fields.mayBeLocal ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImageOrigin(value: ImageOrigin): Uint8Array {
  const writer = new Writer();
  writeImageOrigin(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImageOrigin(bytes: Uint8Array): ImageOrigin {
  return readImageOrigin(new Reader(bytes, 'ImageOrigin'));
}

export function writeImageOrigin(writer: Writer, value: ImageOrigin): void {
  for (const item of value.digests) writer.string(10, item);
  if (value.mayBeLocal) writer.bool(16, value.mayBeLocal);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imageOriginFields: readonly number[] = [1, 2];

export function readImageOrigin(reader: Reader): ImageOrigin {
  const value: Draft<ImageOrigin> = {
    digests: noItems,
    mayBeLocal: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.digests = reader.added('digests', value.digests, reader.string('digests'));
        break;
      case 16:
        value.mayBeLocal = reader.bool('mayBeLocal');
        break;
      default:
        unknown = reader.skip(tag, imageOriginFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RegistryImage {
  /** Empty if the registry lacks or denies the image. */
  readonly digest: string;
  readonly architectures: readonly string[];
  /** The registry's words, if there is no digest. */
  readonly refusal: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RegistryImage of `fields`, with defaults for the rest. */
export function newRegistryImage(fields: Partial<RegistryImage> = {}): RegistryImage {
  const value: RegistryImage = {
    digest: fields.digest ?? '',
    architectures: fields.architectures ?? noItems,
    refusal: fields.refusal ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRegistryImage(value: RegistryImage): Uint8Array {
  const writer = new Writer();
  writeRegistryImage(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRegistryImage(bytes: Uint8Array): RegistryImage {
  return readRegistryImage(new Reader(bytes, 'RegistryImage'));
}

export function writeRegistryImage(writer: Writer, value: RegistryImage): void {
  if (value.digest !== '') writer.string(10, value.digest);
  for (const item of value.architectures) writer.string(18, item);
  if (value.refusal !== '') writer.string(26, value.refusal);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const registryImageFields: readonly number[] = [1, 2, 3];

export function readRegistryImage(reader: Reader): RegistryImage {
  const value: Draft<RegistryImage> = {
    digest: '',
    architectures: noItems,
    refusal: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.digest = reader.string('digest');
        break;
      case 18:
        value.architectures = reader.added('architectures', value.architectures, reader.string('architectures'));
        break;
      case 26:
        value.refusal = reader.string('refusal');
        break;
      default:
        unknown = reader.skip(tag, registryImageFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ImageBuild {
  /** RFC 3339, or empty. */
  readonly created: string;
  /** The version of the database in the image, as far as a change is one-way, such as `Redis 8.6`. Empty if its variables name none. */
  readonly database: string;
  /** A hash of the layers and the configuration. */
  readonly fingerprint: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImageBuild of `fields`, with defaults for the rest. */
export function newImageBuild(fields: Partial<ImageBuild> = {}): ImageBuild {
  const value: ImageBuild = {
    created: fields.created ?? '',
    database: fields.database ?? '',
    fingerprint: fields.fingerprint ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImageBuild(value: ImageBuild): Uint8Array {
  const writer = new Writer();
  writeImageBuild(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImageBuild(bytes: Uint8Array): ImageBuild {
  return readImageBuild(new Reader(bytes, 'ImageBuild'));
}

export function writeImageBuild(writer: Writer, value: ImageBuild): void {
  if (value.created !== '') writer.string(10, value.created);
  if (value.database !== '') writer.string(18, value.database);
  if (value.fingerprint !== '') writer.string(26, value.fingerprint);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imageBuildFields: readonly number[] = [1, 2, 3];

export function readImageBuild(reader: Reader): ImageBuild {
  const value: Draft<ImageBuild> = {
    created: '',
    database: '',
    fingerprint: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.created = reader.string('created');
        break;
      case 18:
        value.database = reader.string('database');
        break;
      case 26:
        value.fingerprint = reader.string('fingerprint');
        break;
      default:
        unknown = reader.skip(tag, imageBuildFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The fields are those of `ContainerSpec`. */
export interface FetchImageRequest {
  readonly image: string;
  readonly registryAuth: string;
  readonly pushedImage: boolean;
  /** Use the copy that the node has, without looking its tag up again. */
  readonly keepsCopy: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FetchImageRequest of `fields`, with defaults for the rest. */
export function newFetchImageRequest(fields: Partial<FetchImageRequest> = {}): FetchImageRequest {
  const value: FetchImageRequest = {
    image: fields.image ?? '',
    registryAuth: fields.registryAuth ?? '',
    pushedImage: fields.pushedImage ?? false,
    keepsCopy: fields.keepsCopy ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFetchImageRequest(value: FetchImageRequest): Uint8Array {
  const writer = new Writer();
  writeFetchImageRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFetchImageRequest(bytes: Uint8Array): FetchImageRequest {
  return readFetchImageRequest(new Reader(bytes, 'FetchImageRequest'));
}

export function writeFetchImageRequest(writer: Writer, value: FetchImageRequest): void {
  if (value.image !== '') writer.string(10, value.image);
  if (value.registryAuth !== '') writer.string(18, value.registryAuth);
  if (value.pushedImage) writer.bool(24, value.pushedImage);
  if (value.keepsCopy) writer.bool(5920, value.keepsCopy);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const fetchImageRequestFields: readonly number[] = [1, 2, 3, 740];

export function readFetchImageRequest(reader: Reader): FetchImageRequest {
  const value: Draft<FetchImageRequest> = {
    image: '',
    registryAuth: '',
    pushedImage: false,
    keepsCopy: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.image = reader.string('image');
        break;
      case 18:
        value.registryAuth = reader.string('registryAuth');
        break;
      case 24:
        value.pushedImage = reader.bool('pushedImage');
        break;
      case 5920:
        value.keepsCopy = reader.bool('keepsCopy');
        break;
      default:
        unknown = reader.skip(tag, fetchImageRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FetchImageResponse {
  /** The paths that the image declares as a `VOLUME`. */
  readonly volumePaths: readonly string[];
  readonly isInspected: boolean;
  /** The `PGDATA` that the image sets, if any. */
  readonly pgdata: string;
  /** See `ImageBuild`. */
  readonly database: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FetchImageResponse of `fields`, with defaults for the rest. */
export function newFetchImageResponse(fields: Partial<FetchImageResponse> = {}): FetchImageResponse {
  const value: FetchImageResponse = {
    volumePaths: fields.volumePaths ?? noItems,
    isInspected: fields.isInspected ?? false,
    pgdata: fields.pgdata ?? '',
    database: fields.database ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFetchImageResponse(value: FetchImageResponse): Uint8Array {
  const writer = new Writer();
  writeFetchImageResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFetchImageResponse(bytes: Uint8Array): FetchImageResponse {
  return readFetchImageResponse(new Reader(bytes, 'FetchImageResponse'));
}

export function writeFetchImageResponse(writer: Writer, value: FetchImageResponse): void {
  for (const item of value.volumePaths) writer.string(5922, item);
  if (value.isInspected) writer.bool(5928, value.isInspected);
  if (value.pgdata !== '') writer.string(5938, value.pgdata);
  if (value.database !== '') writer.string(5946, value.database);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const fetchImageResponseFields: readonly number[] = [740, 741, 742, 743];

export function readFetchImageResponse(reader: Reader): FetchImageResponse {
  const value: Draft<FetchImageResponse> = {
    volumePaths: noItems,
    isInspected: false,
    pgdata: '',
    database: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 5922:
        value.volumePaths = reader.added('volumePaths', value.volumePaths, reader.string('volumePaths'));
        break;
      case 5928:
        value.isInspected = reader.bool('isInspected');
        break;
      case 5938:
        value.pgdata = reader.string('pgdata');
        break;
      case 5946:
        value.database = reader.string('database');
        break;
      default:
        unknown = reader.skip(tag, fetchImageResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PrepareFilesRequest {
  readonly serviceId: string;
  readonly trees: readonly TreeMount[];
  /** See `Assignment`. With `deploy_id`, the call fails with `failedPrecondition` if a copy needs the user's consent. */
  readonly deployId: string;
  readonly acceptedCopies: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PrepareFilesRequest of `fields`, with defaults for the rest. */
export function newPrepareFilesRequest(fields: Partial<PrepareFilesRequest> = {}): PrepareFilesRequest {
  const value: PrepareFilesRequest = {
    serviceId: fields.serviceId ?? '',
    trees: fields.trees ?? noItems,
    deployId: fields.deployId ?? '',
    acceptedCopies: fields.acceptedCopies ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePrepareFilesRequest(value: PrepareFilesRequest): Uint8Array {
  const writer = new Writer();
  writePrepareFilesRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePrepareFilesRequest(bytes: Uint8Array): PrepareFilesRequest {
  return readPrepareFilesRequest(new Reader(bytes, 'PrepareFilesRequest'));
}

export function writePrepareFilesRequest(writer: Writer, value: PrepareFilesRequest): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  for (const item of value.trees) {
    const mark = writer.begin(18);
    writeTreeMount(writer, item);
    writer.finish(mark);
  }
  if (value.deployId !== '') writer.string(26, value.deployId);
  for (const item of value.acceptedCopies) writer.string(34, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const prepareFilesRequestFields: readonly number[] = [1, 2, 3, 4];

export function readPrepareFilesRequest(reader: Reader): PrepareFilesRequest {
  const value: Draft<PrepareFilesRequest> = {
    serviceId: '',
    trees: noItems,
    deployId: '',
    acceptedCopies: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      case 18: {
        const outerEnd = reader.enter('trees');
        value.trees = reader.added('trees', value.trees, readTreeMount(reader));
        reader.leave(outerEnd);
        break;
      }
      case 26:
        value.deployId = reader.string('deployId');
        break;
      case 34:
        value.acceptedCopies = reader.added('acceptedCopies', value.acceptedCopies, reader.string('acceptedCopies'));
        break;
      default:
        unknown = reader.skip(tag, prepareFilesRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FetchProgress {
  /** Changes while the fetch advances. */
  readonly text: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FetchProgress of `fields`, with defaults for the rest. */
export function newFetchProgress(fields: Partial<FetchProgress> = {}): FetchProgress {
  const value: FetchProgress = {
    text: fields.text ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFetchProgress(value: FetchProgress): Uint8Array {
  const writer = new Writer();
  writeFetchProgress(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFetchProgress(bytes: Uint8Array): FetchProgress {
  return readFetchProgress(new Reader(bytes, 'FetchProgress'));
}

export function writeFetchProgress(writer: Writer, value: FetchProgress): void {
  if (value.text !== '') writer.string(10, value.text);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const fetchProgressFields: readonly number[] = [1];

export function readFetchProgress(reader: Reader): FetchProgress {
  const value: Draft<FetchProgress> = {
    text: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.text = reader.string('text');
        break;
      default:
        unknown = reader.skip(tag, fetchProgressFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Also the content of a node's file `worker/pulled-images`. */
export interface ImageList {
  readonly images: readonly NamedImage[];
  /** Pushed images, under the cluster's ids. `SelectUnused` returns the outdated builds. */
  readonly pushed: readonly NamedImage[];
  /** Images of both kinds. `SelectUnused` returns those that another node keeps. */
  readonly spares: readonly NamedImage[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImageList of `fields`, with defaults for the rest. */
export function newImageList(fields: Partial<ImageList> = {}): ImageList {
  const value: ImageList = {
    images: fields.images ?? noItems,
    pushed: fields.pushed ?? noItems,
    spares: fields.spares ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImageList(value: ImageList): Uint8Array {
  const writer = new Writer();
  writeImageList(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImageList(bytes: Uint8Array): ImageList {
  return readImageList(new Reader(bytes, 'ImageList'));
}

export function writeImageList(writer: Writer, value: ImageList): void {
  for (const item of value.images) {
    const mark = writer.begin(10);
    writeNamedImage(writer, item);
    writer.finish(mark);
  }
  for (const item of value.pushed) {
    const mark = writer.begin(7682);
    writeNamedImage(writer, item);
    writer.finish(mark);
  }
  for (const item of value.spares) {
    const mark = writer.begin(7690);
    writeNamedImage(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imageListFields: readonly number[] = [1, 960, 961];

export function readImageList(reader: Reader): ImageList {
  const value: Draft<ImageList> = {
    images: noItems,
    pushed: noItems,
    spares: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('images');
        value.images = reader.added('images', value.images, readNamedImage(reader));
        reader.leave(outerEnd);
        break;
      }
      case 7682: {
        const outerEnd = reader.enter('pushed');
        value.pushed = reader.added('pushed', value.pushed, readNamedImage(reader));
        reader.leave(outerEnd);
        break;
      }
      case 7690: {
        const outerEnd = reader.enter('spares');
        value.spares = reader.added('spares', value.spares, readNamedImage(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, imageListFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NamedImage {
  /** The engine's id. */
  readonly id: string;
  /** Tags and `name@digest` references. */
  readonly names: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NamedImage of `fields`, with defaults for the rest. */
export function newNamedImage(fields: Partial<NamedImage> = {}): NamedImage {
  const value: NamedImage = {
    id: fields.id ?? '',
    names: fields.names ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNamedImage(value: NamedImage): Uint8Array {
  const writer = new Writer();
  writeNamedImage(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNamedImage(bytes: Uint8Array): NamedImage {
  return readNamedImage(new Reader(bytes, 'NamedImage'));
}

export function writeNamedImage(writer: Writer, value: NamedImage): void {
  if (value.id !== '') writer.string(10, value.id);
  for (const item of value.names) writer.string(18, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const namedImageFields: readonly number[] = [1, 2];

export function readNamedImage(reader: Reader): NamedImage {
  const value: Draft<NamedImage> = {
    id: '',
    names: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.names = reader.added('names', value.names, reader.string('names'));
        break;
      default:
        unknown = reader.skip(tag, namedImageFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FindImageRequest {
  readonly imageId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FindImageRequest of `fields`, with defaults for the rest. */
export function newFindImageRequest(fields: Partial<FindImageRequest> = {}): FindImageRequest {
  const value: FindImageRequest = {
    imageId: fields.imageId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFindImageRequest(value: FindImageRequest): Uint8Array {
  const writer = new Writer();
  writeFindImageRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFindImageRequest(bytes: Uint8Array): FindImageRequest {
  return readFindImageRequest(new Reader(bytes, 'FindImageRequest'));
}

export function writeFindImageRequest(writer: Writer, value: FindImageRequest): void {
  if (value.imageId !== '') writer.string(10, value.imageId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const findImageRequestFields: readonly number[] = [1];

export function readFindImageRequest(reader: Reader): FindImageRequest {
  const value: Draft<FindImageRequest> = {
    imageId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.imageId = reader.string('imageId');
        break;
      default:
        unknown = reader.skip(tag, findImageRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FindImageResponse {
  readonly sizeBytes: number;
  /** Without the calling node. */
  readonly holders: readonly ImageHolder[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FindImageResponse of `fields`, with defaults for the rest. */
export function newFindImageResponse(fields: Partial<FindImageResponse> = {}): FindImageResponse {
  const value: FindImageResponse = {
    sizeBytes: fields.sizeBytes ?? 0,
    holders: fields.holders ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFindImageResponse(value: FindImageResponse): Uint8Array {
  const writer = new Writer();
  writeFindImageResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFindImageResponse(bytes: Uint8Array): FindImageResponse {
  return readFindImageResponse(new Reader(bytes, 'FindImageResponse'));
}

export function writeFindImageResponse(writer: Writer, value: FindImageResponse): void {
  if (value.sizeBytes !== 0) writer.uint64(8, value.sizeBytes, 'FindImageResponse.sizeBytes');
  for (const item of value.holders) {
    const mark = writer.begin(18);
    writeImageHolder(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const findImageResponseFields: readonly number[] = [1, 2];

export function readFindImageResponse(reader: Reader): FindImageResponse {
  const value: Draft<FindImageResponse> = {
    sizeBytes: 0,
    holders: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 18: {
        const outerEnd = reader.enter('holders');
        value.holders = reader.added('holders', value.holders, readImageHolder(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, findImageResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ImageHolder {
  readonly nodeId: string;
  readonly hostname: string;
  readonly down: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImageHolder of `fields`, with defaults for the rest. */
export function newImageHolder(fields: Partial<ImageHolder> = {}): ImageHolder {
  const value: ImageHolder = {
    nodeId: fields.nodeId ?? '',
    hostname: fields.hostname ?? '',
    down: fields.down ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImageHolder(value: ImageHolder): Uint8Array {
  const writer = new Writer();
  writeImageHolder(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImageHolder(bytes: Uint8Array): ImageHolder {
  return readImageHolder(new Reader(bytes, 'ImageHolder'));
}

export function writeImageHolder(writer: Writer, value: ImageHolder): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.hostname !== '') writer.string(18, value.hostname);
  if (value.down) writer.bool(24, value.down);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imageHolderFields: readonly number[] = [1, 2, 3];

export function readImageHolder(reader: Reader): ImageHolder {
  const value: Draft<ImageHolder> = {
    nodeId: '',
    hostname: '',
    down: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 18:
        value.hostname = reader.string('hostname');
        break;
      case 24:
        value.down = reader.bool('down');
        break;
      default:
        unknown = reader.skip(tag, imageHolderFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportImageRequest {
  readonly imageId: string;
  readonly held: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportImageRequest of `fields`, with defaults for the rest. */
export function newReportImageRequest(fields: Partial<ReportImageRequest> = {}): ReportImageRequest {
  const value: ReportImageRequest = {
    imageId: fields.imageId ?? '',
    held: fields.held ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportImageRequest(value: ReportImageRequest): Uint8Array {
  const writer = new Writer();
  writeReportImageRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportImageRequest(bytes: Uint8Array): ReportImageRequest {
  return readReportImageRequest(new Reader(bytes, 'ReportImageRequest'));
}

export function writeReportImageRequest(writer: Writer, value: ReportImageRequest): void {
  if (value.imageId !== '') writer.string(10, value.imageId);
  if (value.held) writer.bool(16, value.held);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportImageRequestFields: readonly number[] = [1, 2];

export function readReportImageRequest(reader: Reader): ReportImageRequest {
  const value: Draft<ReportImageRequest> = {
    imageId: '',
    held: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.imageId = reader.string('imageId');
        break;
      case 16:
        value.held = reader.bool('held');
        break;
      default:
        unknown = reader.skip(tag, reportImageRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportImageResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportImageResponse of `fields`, with defaults for the rest. */
export function newReportImageResponse(fields: Partial<ReportImageResponse> = {}): ReportImageResponse {
  const value: ReportImageResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportImageResponse(value: ReportImageResponse): Uint8Array {
  const writer = new Writer();
  writeReportImageResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportImageResponse(bytes: Uint8Array): ReportImageResponse {
  return readReportImageResponse(new Reader(bytes, 'ReportImageResponse'));
}

export function writeReportImageResponse(writer: Writer, value: ReportImageResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportImageResponseFields: readonly number[] = [];

export function readReportImageResponse(reader: Reader): ReportImageResponse {
  const value: Draft<ReportImageResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, reportImageResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FindTagRequest {
  readonly tag: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FindTagRequest of `fields`, with defaults for the rest. */
export function newFindTagRequest(fields: Partial<FindTagRequest> = {}): FindTagRequest {
  const value: FindTagRequest = {
    tag: fields.tag ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFindTagRequest(value: FindTagRequest): Uint8Array {
  const writer = new Writer();
  writeFindTagRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFindTagRequest(bytes: Uint8Array): FindTagRequest {
  return readFindTagRequest(new Reader(bytes, 'FindTagRequest'));
}

export function writeFindTagRequest(writer: Writer, value: FindTagRequest): void {
  if (value.tag !== '') writer.string(10, value.tag);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const findTagRequestFields: readonly number[] = [1];

export function readFindTagRequest(reader: Reader): FindTagRequest {
  const value: Draft<FindTagRequest> = {
    tag: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.tag = reader.string('tag');
        break;
      default:
        unknown = reader.skip(tag, findTagRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FindTagResponse {
  /** Empty if no node was found. */
  readonly hostname: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FindTagResponse of `fields`, with defaults for the rest. */
export function newFindTagResponse(fields: Partial<FindTagResponse> = {}): FindTagResponse {
  const value: FindTagResponse = {
    hostname: fields.hostname ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFindTagResponse(value: FindTagResponse): Uint8Array {
  const writer = new Writer();
  writeFindTagResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFindTagResponse(bytes: Uint8Array): FindTagResponse {
  return readFindTagResponse(new Reader(bytes, 'FindTagResponse'));
}

export function writeFindTagResponse(writer: Writer, value: FindTagResponse): void {
  if (value.hostname !== '') writer.string(10, value.hostname);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const findTagResponseFields: readonly number[] = [1];

export function readFindTagResponse(reader: Reader): FindTagResponse {
  const value: Draft<FindTagResponse> = {
    hostname: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.hostname = reader.string('hostname');
        break;
      default:
        unknown = reader.skip(tag, findTagResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DescribeImageRequest {
  readonly reference: string;
  /** Asks for `portable_id`, for which the node may have to read the whole image. */
  readonly forPush: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DescribeImageRequest of `fields`, with defaults for the rest. */
export function newDescribeImageRequest(fields: Partial<DescribeImageRequest> = {}): DescribeImageRequest {
  const value: DescribeImageRequest = {
    reference: fields.reference ?? '',
    forPush: fields.forPush ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDescribeImageRequest(value: DescribeImageRequest): Uint8Array {
  const writer = new Writer();
  writeDescribeImageRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDescribeImageRequest(bytes: Uint8Array): DescribeImageRequest {
  return readDescribeImageRequest(new Reader(bytes, 'DescribeImageRequest'));
}

export function writeDescribeImageRequest(writer: Writer, value: DescribeImageRequest): void {
  if (value.reference !== '') writer.string(10, value.reference);
  if (value.forPush) writer.bool(368, value.forPush);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const describeImageRequestFields: readonly number[] = [1, 46];

export function readDescribeImageRequest(reader: Reader): DescribeImageRequest {
  const value: Draft<DescribeImageRequest> = {
    reference: '',
    forPush: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.reference = reader.string('reference');
        break;
      case 368:
        value.forPush = reader.bool('forPush');
        break;
      default:
        unknown = reader.skip(tag, describeImageRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DescribeImageResponse {
  readonly imageId: string;
  readonly platform: Platform | undefined;
  readonly sizeBytes: number;
  /** The id to push the image under, which is not the engine's with the containerd image store. */
  readonly portableId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DescribeImageResponse of `fields`, with defaults for the rest. */
export function newDescribeImageResponse(fields: Partial<DescribeImageResponse> = {}): DescribeImageResponse {
  const value: DescribeImageResponse = {
    imageId: fields.imageId ?? '',
    platform: fields.platform,
    sizeBytes: fields.sizeBytes ?? 0,
    portableId: fields.portableId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDescribeImageResponse(value: DescribeImageResponse): Uint8Array {
  const writer = new Writer();
  writeDescribeImageResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDescribeImageResponse(bytes: Uint8Array): DescribeImageResponse {
  return readDescribeImageResponse(new Reader(bytes, 'DescribeImageResponse'));
}

export function writeDescribeImageResponse(writer: Writer, value: DescribeImageResponse): void {
  if (value.imageId !== '') writer.string(10, value.imageId);
  if (value.platform !== undefined) {
    const mark = writer.begin(18);
    writePlatform(writer, value.platform);
    writer.finish(mark);
  }
  if (value.sizeBytes !== 0) writer.uint64(24, value.sizeBytes, 'DescribeImageResponse.sizeBytes');
  if (value.portableId !== '') writer.string(370, value.portableId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const describeImageResponseFields: readonly number[] = [1, 2, 3, 46];

export function readDescribeImageResponse(reader: Reader): DescribeImageResponse {
  const value: Draft<DescribeImageResponse> = {
    imageId: '',
    platform: undefined,
    sizeBytes: 0,
    portableId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.imageId = reader.string('imageId');
        break;
      case 18: {
        const outerEnd = reader.enter('platform');
        value.platform = readPlatform(reader);
        reader.leave(outerEnd);
        break;
      }
      case 24:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 370:
        value.portableId = reader.string('portableId');
        break;
      default:
        unknown = reader.skip(tag, describeImageResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DropImageRequest {
  readonly imageId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DropImageRequest of `fields`, with defaults for the rest. */
export function newDropImageRequest(fields: Partial<DropImageRequest> = {}): DropImageRequest {
  const value: DropImageRequest = {
    imageId: fields.imageId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDropImageRequest(value: DropImageRequest): Uint8Array {
  const writer = new Writer();
  writeDropImageRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDropImageRequest(bytes: Uint8Array): DropImageRequest {
  return readDropImageRequest(new Reader(bytes, 'DropImageRequest'));
}

export function writeDropImageRequest(writer: Writer, value: DropImageRequest): void {
  if (value.imageId !== '') writer.string(10, value.imageId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dropImageRequestFields: readonly number[] = [1];

export function readDropImageRequest(reader: Reader): DropImageRequest {
  const value: Draft<DropImageRequest> = {
    imageId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.imageId = reader.string('imageId');
        break;
      default:
        unknown = reader.skip(tag, dropImageRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DropImageResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DropImageResponse of `fields`, with defaults for the rest. */
export function newDropImageResponse(fields: Partial<DropImageResponse> = {}): DropImageResponse {
  const value: DropImageResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDropImageResponse(value: DropImageResponse): Uint8Array {
  const writer = new Writer();
  writeDropImageResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDropImageResponse(bytes: Uint8Array): DropImageResponse {
  return readDropImageResponse(new Reader(bytes, 'DropImageResponse'));
}

export function writeDropImageResponse(writer: Writer, value: DropImageResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dropImageResponseFields: readonly number[] = [];

export function readDropImageResponse(reader: Reader): DropImageResponse {
  const value: Draft<DropImageResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, dropImageResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ListImagesRequest {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ListImagesRequest of `fields`, with defaults for the rest. */
export function newListImagesRequest(fields: Partial<ListImagesRequest> = {}): ListImagesRequest {
  const value: ListImagesRequest = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeListImagesRequest(value: ListImagesRequest): Uint8Array {
  const writer = new Writer();
  writeListImagesRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeListImagesRequest(bytes: Uint8Array): ListImagesRequest {
  return readListImagesRequest(new Reader(bytes, 'ListImagesRequest'));
}

export function writeListImagesRequest(writer: Writer, value: ListImagesRequest): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const listImagesRequestFields: readonly number[] = [];

export function readListImagesRequest(reader: Reader): ListImagesRequest {
  const value: Draft<ListImagesRequest> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, listImagesRequestFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Ids of pushed images. */
export interface ImageInventory {
  /** Those that the node can send, from its engine or from an archive. */
  readonly held: readonly string[];
  readonly archived: readonly string[];
  /** Those that the node has recently failed to archive. */
  readonly failed: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImageInventory of `fields`, with defaults for the rest. */
export function newImageInventory(fields: Partial<ImageInventory> = {}): ImageInventory {
  const value: ImageInventory = {
    held: fields.held ?? noItems,
    archived: fields.archived ?? noItems,
    failed: fields.failed ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImageInventory(value: ImageInventory): Uint8Array {
  const writer = new Writer();
  writeImageInventory(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImageInventory(bytes: Uint8Array): ImageInventory {
  return readImageInventory(new Reader(bytes, 'ImageInventory'));
}

export function writeImageInventory(writer: Writer, value: ImageInventory): void {
  for (const item of value.held) writer.string(10, item);
  for (const item of value.archived) writer.string(18, item);
  for (const item of value.failed) writer.string(26, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imageInventoryFields: readonly number[] = [1, 2, 3];

export function readImageInventory(reader: Reader): ImageInventory {
  const value: Draft<ImageInventory> = {
    held: noItems,
    archived: noItems,
    failed: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.held = reader.added('held', value.held, reader.string('held'));
        break;
      case 18:
        value.archived = reader.added('archived', value.archived, reader.string('archived'));
        break;
      case 26:
        value.failed = reader.added('failed', value.failed, reader.string('failed'));
        break;
      default:
        unknown = reader.skip(tag, imageInventoryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface KeepImagesRequest {
  readonly archives: readonly ImageToArchive[];
  /** The ids of the node's images that a service or a kept release needs. */
  readonly needed: readonly string[];
  /** The ids for which the stored holders disagree with the inventory. The node checks and reports them. */
  readonly misrecorded: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A KeepImagesRequest of `fields`, with defaults for the rest. */
export function newKeepImagesRequest(fields: Partial<KeepImagesRequest> = {}): KeepImagesRequest {
  const value: KeepImagesRequest = {
    archives: fields.archives ?? noItems,
    needed: fields.needed ?? noItems,
    misrecorded: fields.misrecorded ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeKeepImagesRequest(value: KeepImagesRequest): Uint8Array {
  const writer = new Writer();
  writeKeepImagesRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeKeepImagesRequest(bytes: Uint8Array): KeepImagesRequest {
  return readKeepImagesRequest(new Reader(bytes, 'KeepImagesRequest'));
}

export function writeKeepImagesRequest(writer: Writer, value: KeepImagesRequest): void {
  for (const item of value.archives) {
    const mark = writer.begin(10);
    writeImageToArchive(writer, item);
    writer.finish(mark);
  }
  for (const item of value.needed) writer.string(18, item);
  for (const item of value.misrecorded) writer.string(26, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const keepImagesRequestFields: readonly number[] = [1, 2, 3];

export function readKeepImagesRequest(reader: Reader): KeepImagesRequest {
  const value: Draft<KeepImagesRequest> = {
    archives: noItems,
    needed: noItems,
    misrecorded: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('archives');
        value.archives = reader.added('archives', value.archives, readImageToArchive(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.needed = reader.added('needed', value.needed, reader.string('needed'));
        break;
      case 26:
        value.misrecorded = reader.added('misrecorded', value.misrecorded, reader.string('misrecorded'));
        break;
      default:
        unknown = reader.skip(tag, keepImagesRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ImageToArchive {
  /** `name:tag@id` */
  readonly image: string;
  readonly sizeBytes: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImageToArchive of `fields`, with defaults for the rest. */
export function newImageToArchive(fields: Partial<ImageToArchive> = {}): ImageToArchive {
  const value: ImageToArchive = {
    image: fields.image ?? '',
    sizeBytes: fields.sizeBytes ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImageToArchive(value: ImageToArchive): Uint8Array {
  const writer = new Writer();
  writeImageToArchive(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImageToArchive(bytes: Uint8Array): ImageToArchive {
  return readImageToArchive(new Reader(bytes, 'ImageToArchive'));
}

export function writeImageToArchive(writer: Writer, value: ImageToArchive): void {
  if (value.image !== '') writer.string(10, value.image);
  if (value.sizeBytes !== 0) writer.uint64(16, value.sizeBytes, 'ImageToArchive.sizeBytes');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imageToArchiveFields: readonly number[] = [1, 2];

export function readImageToArchive(reader: Reader): ImageToArchive {
  const value: Draft<ImageToArchive> = {
    image: '',
    sizeBytes: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.image = reader.string('image');
        break;
      case 16:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      default:
        unknown = reader.skip(tag, imageToArchiveFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface KeepImagesResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A KeepImagesResponse of `fields`, with defaults for the rest. */
export function newKeepImagesResponse(fields: Partial<KeepImagesResponse> = {}): KeepImagesResponse {
  const value: KeepImagesResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeKeepImagesResponse(value: KeepImagesResponse): Uint8Array {
  const writer = new Writer();
  writeKeepImagesResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeKeepImagesResponse(bytes: Uint8Array): KeepImagesResponse {
  return readKeepImagesResponse(new Reader(bytes, 'KeepImagesResponse'));
}

export function writeKeepImagesResponse(writer: Writer, value: KeepImagesResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const keepImagesResponseFields: readonly number[] = [];

export function readKeepImagesResponse(reader: Reader): KeepImagesResponse {
  const value: Draft<KeepImagesResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, keepImagesResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
