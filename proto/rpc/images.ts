// Generated from proto/images.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  decodeDescribeImageRequest,
  decodeDescribeImageResponse,
  decodeDropImageRequest,
  decodeDropImageResponse,
  decodeFetchImageRequest,
  decodeFetchImageResponse,
  decodeFetchProgress,
  decodeFindImageRequest,
  decodeFindImageResponse,
  decodeFindTagRequest,
  decodeFindTagResponse,
  decodeImageBuild,
  decodeImageInventory,
  decodeImageList,
  decodeImageOrigin,
  decodeImageToArchive,
  decodeKeepImagesRequest,
  decodeKeepImagesResponse,
  decodeListImagesRequest,
  decodePrepareFilesRequest,
  decodeReadOriginRequest,
  decodeRegistryImage,
  decodeReportImageRequest,
  decodeReportImageResponse,
  decodeSparePull,
  type DescribeImageRequest,
  type DescribeImageResponse,
  type DropImageRequest,
  type DropImageResponse,
  encodeDescribeImageRequest,
  encodeDescribeImageResponse,
  encodeDropImageRequest,
  encodeDropImageResponse,
  encodeFetchImageRequest,
  encodeFetchImageResponse,
  encodeFetchProgress,
  encodeFindImageRequest,
  encodeFindImageResponse,
  encodeFindTagRequest,
  encodeFindTagResponse,
  encodeImageBuild,
  encodeImageInventory,
  encodeImageList,
  encodeImageOrigin,
  encodeImageToArchive,
  encodeKeepImagesRequest,
  encodeKeepImagesResponse,
  encodeListImagesRequest,
  encodePrepareFilesRequest,
  encodeReadOriginRequest,
  encodeRegistryImage,
  encodeReportImageRequest,
  encodeReportImageResponse,
  encodeSparePull,
  type FetchImageRequest,
  type FetchImageResponse,
  type FetchProgress,
  type FindImageRequest,
  type FindImageResponse,
  type FindTagRequest,
  type FindTagResponse,
  type ImageBuild,
  type ImageInventory,
  type ImageList,
  type ImageOrigin,
  type ImageToArchive,
  type KeepImagesRequest,
  type KeepImagesResponse,
  type ListImagesRequest,
  type PrepareFilesRequest,
  type ReadOriginRequest,
  type RegistryImage,
  type ReportImageRequest,
  type ReportImageResponse,
  type SparePull,
} from '../gen/images.ts';
import {
  decodeNewerTags,
  encodeNewerTags,
  type NewerTags,
} from '../gen/objects.ts';

/** The methods of ImageDirectory: names, roles and codecs. */
export const imageDirectoryMethods: {
  readonly selectUnused: RpcMethod<ImageList, ImageList>;
  readonly findImage: RpcMethod<FindImageRequest, FindImageResponse>;
  readonly reportImage: RpcMethod<ReportImageRequest, ReportImageResponse>;
  readonly findTag: RpcMethod<FindTagRequest, FindTagResponse>;
} = {
  selectUnused: {
    name: 'ImageDirectory/selectUnused',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeImageList,
    decodeRequest: decodeImageList,
    encodeResponse: encodeImageList,
    decodeResponse: decodeImageList,
  },
  findImage: {
    name: 'ImageDirectory/findImage',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeFindImageRequest,
    decodeRequest: decodeFindImageRequest,
    encodeResponse: encodeFindImageResponse,
    decodeResponse: decodeFindImageResponse,
  },
  reportImage: {
    name: 'ImageDirectory/reportImage',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeReportImageRequest,
    decodeRequest: decodeReportImageRequest,
    encodeResponse: encodeReportImageResponse,
    decodeResponse: decodeReportImageResponse,
  },
  findTag: {
    name: 'ImageDirectory/findTag',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeFindTagRequest,
    decodeRequest: decodeFindTagRequest,
    encodeResponse: encodeFindTagResponse,
    decodeResponse: decodeFindTagResponse,
  },
};

/** Served by every manager. */
export interface ImageDirectoryServer {
  /** Returns those of the images that no service runs or can roll back to. */
  selectUnused(request: ImageList, call: ServerCall): Promise<ImageList>;
  /** The nodes that hold an image. Fails with `notFound` if it is not a pushed image. */
  findImage(request: FindImageRequest, call: ServerCall): Promise<FindImageResponse>;
  /** Records that the calling node has a copy of an image, or has lost it. */
  reportImage(request: ReportImageRequest, call: ServerCall): Promise<ReportImageResponse>;
  /** Looks for a node whose engine has a tag that the caller could not pull. */
  findTag(request: FindTagRequest, call: ServerCall): Promise<FindTagResponse>;
}

/** Served by every manager. */
export interface ImageDirectoryClient {
  /** Returns those of the images that no service runs or can roll back to. */
  selectUnused(
    request: ImageList,
    options: CallOptions,
  ): Promise<ImageList>;
  /** The nodes that hold an image. Fails with `notFound` if it is not a pushed image. */
  findImage(
    request: FindImageRequest,
    options: CallOptions,
  ): Promise<FindImageResponse>;
  /** Records that the calling node has a copy of an image, or has lost it. */
  reportImage(
    request: ReportImageRequest,
    options: CallOptions,
  ): Promise<ReportImageResponse>;
  /** Looks for a node whose engine has a tag that the caller could not pull. */
  findTag(
    request: FindTagRequest,
    options: CallOptions,
  ): Promise<FindTagResponse>;
}

/** Calls ImageDirectory over `channel`. */
export function imageDirectoryClient(channel: RpcChannel): ImageDirectoryClient {
  return {
    selectUnused: (request, options) =>
      channel.unary(imageDirectoryMethods.selectUnused, request, options),
    findImage: (request, options) =>
      channel.unary(imageDirectoryMethods.findImage, request, options),
    reportImage: (request, options) =>
      channel.unary(imageDirectoryMethods.reportImage, request, options),
    findTag: (request, options) =>
      channel.unary(imageDirectoryMethods.findTag, request, options),
  };
}

/** Returns the RPC handlers that serve ImageDirectory with `server`. */
export function imageDirectoryHandlers(
  server: ImageDirectoryServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: imageDirectoryMethods.selectUnused,
      handle: (request, call) =>
        server.selectUnused(request as ImageList, call),
    },
    {
      kind: 'unary',
      method: imageDirectoryMethods.findImage,
      handle: (request, call) =>
        server.findImage(request as FindImageRequest, call),
    },
    {
      kind: 'unary',
      method: imageDirectoryMethods.reportImage,
      handle: (request, call) =>
        server.reportImage(request as ReportImageRequest, call),
    },
    {
      kind: 'unary',
      method: imageDirectoryMethods.findTag,
      handle: (request, call) =>
        server.findTag(request as FindTagRequest, call),
    },
  ];
}

/** The methods of NodeImages: names, roles and codecs. */
export const nodeImagesMethods: {
  readonly describeImage: RpcMethod<DescribeImageRequest, DescribeImageResponse>;
  readonly dropImage: RpcMethod<DropImageRequest, DropImageResponse>;
  readonly listImages: RpcMethod<ListImagesRequest, ImageInventory>;
  readonly keepImages: RpcMethod<KeepImagesRequest, KeepImagesResponse>;
  readonly archiveImage: RpcMethod<ImageToArchive, KeepImagesResponse>;
} = {
  describeImage: {
    name: 'NodeImages/describeImage',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeDescribeImageRequest,
    decodeRequest: decodeDescribeImageRequest,
    encodeResponse: encodeDescribeImageResponse,
    decodeResponse: decodeDescribeImageResponse,
  },
  dropImage: {
    name: 'NodeImages/dropImage',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeDropImageRequest,
    decodeRequest: decodeDropImageRequest,
    encodeResponse: encodeDropImageResponse,
    decodeResponse: decodeDropImageResponse,
  },
  listImages: {
    name: 'NodeImages/listImages',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeListImagesRequest,
    decodeRequest: decodeListImagesRequest,
    encodeResponse: encodeImageInventory,
    decodeResponse: decodeImageInventory,
  },
  keepImages: {
    name: 'NodeImages/keepImages',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeKeepImagesRequest,
    decodeRequest: decodeKeepImagesRequest,
    encodeResponse: encodeKeepImagesResponse,
    decodeResponse: decodeKeepImagesResponse,
  },
  archiveImage: {
    name: 'NodeImages/archiveImage',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeImageToArchive,
    decodeRequest: decodeImageToArchive,
    encodeResponse: encodeKeepImagesResponse,
    decodeResponse: decodeKeepImagesResponse,
  },
};

/** Served by every node, through `NodeCalls`. */
export interface NodeImagesServer {
  /** Describes an image of the node's engine. Fails with `notFound`. */
  describeImage(request: DescribeImageRequest, call: ServerCall): Promise<DescribeImageResponse>;
  /** Removes the node's copy of an image that is no longer pushed, unless another tag names it. */
  dropImage(request: DropImageRequest, call: ServerCall): Promise<DropImageResponse>;
  listImages(request: ListImagesRequest, call: ServerCall): Promise<ImageInventory>;
  /** Replaces the node's assignment of archives. The node writes them in the background. */
  keepImages(request: KeepImagesRequest, call: ServerCall): Promise<KeepImagesResponse>;
  /** Returns once the node has archived the image, or has failed to. */
  archiveImage(request: ImageToArchive, call: ServerCall): Promise<KeepImagesResponse>;
}

/** Served by every node, through `NodeCalls`. */
export interface NodeImagesClient {
  /** Describes an image of the node's engine. Fails with `notFound`. */
  describeImage(
    request: DescribeImageRequest,
    options: CallOptions,
  ): Promise<DescribeImageResponse>;
  /** Removes the node's copy of an image that is no longer pushed, unless another tag names it. */
  dropImage(
    request: DropImageRequest,
    options: CallOptions,
  ): Promise<DropImageResponse>;
  listImages(
    request: ListImagesRequest,
    options: CallOptions,
  ): Promise<ImageInventory>;
  /** Replaces the node's assignment of archives. The node writes them in the background. */
  keepImages(
    request: KeepImagesRequest,
    options: CallOptions,
  ): Promise<KeepImagesResponse>;
  /** Returns once the node has archived the image, or has failed to. */
  archiveImage(
    request: ImageToArchive,
    options: CallOptions,
  ): Promise<KeepImagesResponse>;
}

/** Calls NodeImages over `channel`. */
export function nodeImagesClient(channel: RpcChannel): NodeImagesClient {
  return {
    describeImage: (request, options) =>
      channel.unary(nodeImagesMethods.describeImage, request, options),
    dropImage: (request, options) =>
      channel.unary(nodeImagesMethods.dropImage, request, options),
    listImages: (request, options) =>
      channel.unary(nodeImagesMethods.listImages, request, options),
    keepImages: (request, options) =>
      channel.unary(nodeImagesMethods.keepImages, request, options),
    archiveImage: (request, options) =>
      channel.unary(nodeImagesMethods.archiveImage, request, options),
  };
}

/** Returns the RPC handlers that serve NodeImages with `server`. */
export function nodeImagesHandlers(
  server: NodeImagesServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: nodeImagesMethods.describeImage,
      handle: (request, call) =>
        server.describeImage(request as DescribeImageRequest, call),
    },
    {
      kind: 'unary',
      method: nodeImagesMethods.dropImage,
      handle: (request, call) =>
        server.dropImage(request as DropImageRequest, call),
    },
    {
      kind: 'unary',
      method: nodeImagesMethods.listImages,
      handle: (request, call) =>
        server.listImages(request as ListImagesRequest, call),
    },
    {
      kind: 'unary',
      method: nodeImagesMethods.keepImages,
      handle: (request, call) =>
        server.keepImages(request as KeepImagesRequest, call),
    },
    {
      kind: 'unary',
      method: nodeImagesMethods.archiveImage,
      handle: (request, call) =>
        server.archiveImage(request as ImageToArchive, call),
    },
  ];
}

/** The methods of ImageFetches: names, roles and codecs. */
export const imageFetchesMethods: {
  readonly fetchImage: RpcMethod<FetchImageRequest, FetchImageResponse>;
  readonly readProgress: RpcMethod<FetchImageRequest, FetchProgress>;
  readonly prepareFiles: RpcMethod<PrepareFilesRequest, FetchProgress>;
} = {
  fetchImage: {
    name: 'ImageFetches/fetchImage',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeFetchImageRequest,
    decodeRequest: decodeFetchImageRequest,
    encodeResponse: encodeFetchImageResponse,
    decodeResponse: decodeFetchImageResponse,
  },
  readProgress: {
    name: 'ImageFetches/readProgress',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeFetchImageRequest,
    decodeRequest: decodeFetchImageRequest,
    encodeResponse: encodeFetchProgress,
    decodeResponse: decodeFetchProgress,
  },
  prepareFiles: {
    name: 'ImageFetches/prepareFiles',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodePrepareFilesRequest,
    decodeRequest: decodePrepareFilesRequest,
    encodeResponse: encodeFetchProgress,
    decodeResponse: decodeFetchProgress,
  },
};

/** Served by every node, through `NodeCalls`. */
export interface ImageFetchesServer {
  /** Returns once the node's engine has the image. Fails with `notFound` and the cause. */
  fetchImage(request: FetchImageRequest, call: ServerCall): Promise<FetchImageResponse>;
  /** Says how far a running `FetchImage` of that image has come. */
  readProgress(request: FetchImageRequest, call: ServerCall): Promise<FetchProgress>;
  /** Writes the file trees of a service's next task ahead of time. `ReadProgress` takes the service's id for an image. */
  prepareFiles(request: PrepareFilesRequest, call: ServerCall): Promise<FetchProgress>;
}

/** Served by every node, through `NodeCalls`. */
export interface ImageFetchesClient {
  /** Returns once the node's engine has the image. Fails with `notFound` and the cause. */
  fetchImage(
    request: FetchImageRequest,
    options: CallOptions,
  ): Promise<FetchImageResponse>;
  /** Says how far a running `FetchImage` of that image has come. */
  readProgress(
    request: FetchImageRequest,
    options: CallOptions,
  ): Promise<FetchProgress>;
  /** Writes the file trees of a service's next task ahead of time. `ReadProgress` takes the service's id for an image. */
  prepareFiles(
    request: PrepareFilesRequest,
    options: CallOptions,
  ): Promise<FetchProgress>;
}

/** Calls ImageFetches over `channel`. */
export function imageFetchesClient(channel: RpcChannel): ImageFetchesClient {
  return {
    fetchImage: (request, options) =>
      channel.unary(imageFetchesMethods.fetchImage, request, options),
    readProgress: (request, options) =>
      channel.unary(imageFetchesMethods.readProgress, request, options),
    prepareFiles: (request, options) =>
      channel.unary(imageFetchesMethods.prepareFiles, request, options),
  };
}

/** Returns the RPC handlers that serve ImageFetches with `server`. */
export function imageFetchesHandlers(
  server: ImageFetchesServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: imageFetchesMethods.fetchImage,
      handle: (request, call) =>
        server.fetchImage(request as FetchImageRequest, call),
    },
    {
      kind: 'unary',
      method: imageFetchesMethods.readProgress,
      handle: (request, call) =>
        server.readProgress(request as FetchImageRequest, call),
    },
    {
      kind: 'unary',
      method: imageFetchesMethods.prepareFiles,
      handle: (request, call) =>
        server.prepareFiles(request as PrepareFilesRequest, call),
    },
  ];
}

/** The methods of ImageOrigins: names, roles and codecs. */
export const imageOriginsMethods: {
  readonly readOrigin: RpcMethod<ReadOriginRequest, ImageOrigin>;
  readonly readBuild: RpcMethod<ReadOriginRequest, ImageBuild>;
  readonly lookUpImage: RpcMethod<FetchImageRequest, RegistryImage>;
  readonly findNewerTags: RpcMethod<FetchImageRequest, NewerTags>;
} = {
  readOrigin: {
    name: 'ImageOrigins/readOrigin',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeReadOriginRequest,
    decodeRequest: decodeReadOriginRequest,
    encodeResponse: encodeImageOrigin,
    decodeResponse: decodeImageOrigin,
  },
  readBuild: {
    name: 'ImageOrigins/readBuild',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeReadOriginRequest,
    decodeRequest: decodeReadOriginRequest,
    encodeResponse: encodeImageBuild,
    decodeResponse: decodeImageBuild,
  },
  lookUpImage: {
    name: 'ImageOrigins/lookUpImage',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeFetchImageRequest,
    decodeRequest: decodeFetchImageRequest,
    encodeResponse: encodeRegistryImage,
    decodeResponse: decodeRegistryImage,
  },
  findNewerTags: {
    name: 'ImageOrigins/findNewerTags',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeFetchImageRequest,
    decodeRequest: decodeFetchImageRequest,
    encodeResponse: encodeNewerTags,
    decodeResponse: decodeNewerTags,
  },
};

/** Served by every node, through `NodeCalls`. */
export interface ImageOriginsServer {
  /** Says which registry digests the node's copy of an image has. Fails with `notFound`. */
  readOrigin(request: ReadOriginRequest, call: ServerCall): Promise<ImageOrigin>;
  /** Describes the same copy for an image update. */
  readBuild(request: ReadOriginRequest, call: ServerCall): Promise<ImageBuild>;
  /** Asks the image's registry, through the node's engine. */
  lookUpImage(request: FetchImageRequest, call: ServerCall): Promise<RegistryImage>;
  /** Reads all tags of the image's repository. Fails with `unavailable` and the cause. */
  findNewerTags(request: FetchImageRequest, call: ServerCall): Promise<NewerTags>;
}

/** Served by every node, through `NodeCalls`. */
export interface ImageOriginsClient {
  /** Says which registry digests the node's copy of an image has. Fails with `notFound`. */
  readOrigin(
    request: ReadOriginRequest,
    options: CallOptions,
  ): Promise<ImageOrigin>;
  /** Describes the same copy for an image update. */
  readBuild(
    request: ReadOriginRequest,
    options: CallOptions,
  ): Promise<ImageBuild>;
  /** Asks the image's registry, through the node's engine. */
  lookUpImage(
    request: FetchImageRequest,
    options: CallOptions,
  ): Promise<RegistryImage>;
  /** Reads all tags of the image's repository. Fails with `unavailable` and the cause. */
  findNewerTags(
    request: FetchImageRequest,
    options: CallOptions,
  ): Promise<NewerTags>;
}

/** Calls ImageOrigins over `channel`. */
export function imageOriginsClient(channel: RpcChannel): ImageOriginsClient {
  return {
    readOrigin: (request, options) =>
      channel.unary(imageOriginsMethods.readOrigin, request, options),
    readBuild: (request, options) =>
      channel.unary(imageOriginsMethods.readBuild, request, options),
    lookUpImage: (request, options) =>
      channel.unary(imageOriginsMethods.lookUpImage, request, options),
    findNewerTags: (request, options) =>
      channel.unary(imageOriginsMethods.findNewerTags, request, options),
  };
}

/** Returns the RPC handlers that serve ImageOrigins with `server`. */
export function imageOriginsHandlers(
  server: ImageOriginsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: imageOriginsMethods.readOrigin,
      handle: (request, call) =>
        server.readOrigin(request as ReadOriginRequest, call),
    },
    {
      kind: 'unary',
      method: imageOriginsMethods.readBuild,
      handle: (request, call) =>
        server.readBuild(request as ReadOriginRequest, call),
    },
    {
      kind: 'unary',
      method: imageOriginsMethods.lookUpImage,
      handle: (request, call) =>
        server.lookUpImage(request as FetchImageRequest, call),
    },
    {
      kind: 'unary',
      method: imageOriginsMethods.findNewerTags,
      handle: (request, call) =>
        server.findNewerTags(request as FetchImageRequest, call),
    },
  ];
}

/** The methods of SpareImages: names, roles and codecs. */
export const spareImagesMethods: {
  readonly pullSpare: RpcMethod<FetchImageRequest, SparePull>;
} = {
  pullSpare: {
    name: 'SpareImages/pullSpare',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeFetchImageRequest,
    decodeRequest: decodeFetchImageRequest,
    encodeResponse: encodeSparePull,
    decodeResponse: decodeSparePull,
  },
};

/** Served by every node, through `NodeCalls`. */
export interface SpareImagesServer {
  /** Pulls an image that no task of the node needs yet. Fails with `notFound` and the cause. */
  pullSpare(request: FetchImageRequest, call: ServerCall): Promise<SparePull>;
}

/** Served by every node, through `NodeCalls`. */
export interface SpareImagesClient {
  /** Pulls an image that no task of the node needs yet. Fails with `notFound` and the cause. */
  pullSpare(
    request: FetchImageRequest,
    options: CallOptions,
  ): Promise<SparePull>;
}

/** Calls SpareImages over `channel`. */
export function spareImagesClient(channel: RpcChannel): SpareImagesClient {
  return {
    pullSpare: (request, options) =>
      channel.unary(spareImagesMethods.pullSpare, request, options),
  };
}

/** Returns the RPC handlers that serve SpareImages with `server`. */
export function spareImagesHandlers(
  server: SpareImagesServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: spareImagesMethods.pullSpare,
      handle: (request, call) =>
        server.pullSpare(request as FetchImageRequest, call),
    },
  ];
}
