// Generated from proto/volumes.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  type CheckpointIds,
  type ChecksumCopyRequest,
  type ChecksumCopyResponse,
  decodeCheckpointIds,
  decodeChecksumCopyRequest,
  decodeChecksumCopyResponse,
  decodeInspectVolumesRequest,
  decodeInspectVolumesResponse,
  decodeLeavePairRequest,
  decodeLeavePairResponse,
  decodeMarkVolumeRequest,
  decodeMarkVolumeResponse,
  decodePullImageRequest,
  decodePullImageResponse,
  decodeRemoveKeptRequest,
  decodeRemoveKeptResponse,
  decodeRemoveReplacedRequest,
  decodeRemoveReplacedResponse,
  decodeRemoveVolumeRequest,
  decodeRemoveVolumeResponse,
  decodeReportRemovalRequest,
  decodeReportRemovalResponse,
  decodeSpareCheckpointsRequest,
  decodeVolumeNames,
  encodeCheckpointIds,
  encodeChecksumCopyRequest,
  encodeChecksumCopyResponse,
  encodeInspectVolumesRequest,
  encodeInspectVolumesResponse,
  encodeLeavePairRequest,
  encodeLeavePairResponse,
  encodeMarkVolumeRequest,
  encodeMarkVolumeResponse,
  encodePullImageRequest,
  encodePullImageResponse,
  encodeRemoveKeptRequest,
  encodeRemoveKeptResponse,
  encodeRemoveReplacedRequest,
  encodeRemoveReplacedResponse,
  encodeRemoveVolumeRequest,
  encodeRemoveVolumeResponse,
  encodeReportRemovalRequest,
  encodeReportRemovalResponse,
  encodeSpareCheckpointsRequest,
  encodeVolumeNames,
  type InspectVolumesRequest,
  type InspectVolumesResponse,
  type LeavePairRequest,
  type LeavePairResponse,
  type MarkVolumeRequest,
  type MarkVolumeResponse,
  type PullImageRequest,
  type PullImageResponse,
  type RemoveKeptRequest,
  type RemoveKeptResponse,
  type RemoveReplacedRequest,
  type RemoveReplacedResponse,
  type RemoveVolumeRequest,
  type RemoveVolumeResponse,
  type ReportRemovalRequest,
  type ReportRemovalResponse,
  type SpareCheckpointsRequest,
  type VolumeNames,
} from '../gen/volumes.ts';

/** The methods of NodeVolumes: names, roles and codecs. */
export const nodeVolumesMethods: {
  readonly inspectVolumes: RpcMethod<InspectVolumesRequest, InspectVolumesResponse>;
  readonly markVolume: RpcMethod<MarkVolumeRequest, MarkVolumeResponse>;
  readonly removeVolume: RpcMethod<RemoveVolumeRequest, RemoveVolumeResponse>;
  readonly removeReplaced: RpcMethod<RemoveReplacedRequest, RemoveReplacedResponse>;
  readonly removeKept: RpcMethod<RemoveKeptRequest, RemoveKeptResponse>;
  readonly leavePair: RpcMethod<LeavePairRequest, LeavePairResponse>;
  readonly checksumCopy: RpcMethod<ChecksumCopyRequest, ChecksumCopyResponse>;
  readonly pullImage: RpcMethod<PullImageRequest, PullImageResponse>;
} = {
  inspectVolumes: {
    name: 'NodeVolumes/inspectVolumes',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeInspectVolumesRequest,
    decodeRequest: decodeInspectVolumesRequest,
    encodeResponse: encodeInspectVolumesResponse,
    decodeResponse: decodeInspectVolumesResponse,
  },
  markVolume: {
    name: 'NodeVolumes/markVolume',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeMarkVolumeRequest,
    decodeRequest: decodeMarkVolumeRequest,
    encodeResponse: encodeMarkVolumeResponse,
    decodeResponse: decodeMarkVolumeResponse,
  },
  removeVolume: {
    name: 'NodeVolumes/removeVolume',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeRemoveVolumeRequest,
    decodeRequest: decodeRemoveVolumeRequest,
    encodeResponse: encodeRemoveVolumeResponse,
    decodeResponse: decodeRemoveVolumeResponse,
  },
  removeReplaced: {
    name: 'NodeVolumes/removeReplaced',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeRemoveReplacedRequest,
    decodeRequest: decodeRemoveReplacedRequest,
    encodeResponse: encodeRemoveReplacedResponse,
    decodeResponse: decodeRemoveReplacedResponse,
  },
  removeKept: {
    name: 'NodeVolumes/removeKept',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeRemoveKeptRequest,
    decodeRequest: decodeRemoveKeptRequest,
    encodeResponse: encodeRemoveKeptResponse,
    decodeResponse: decodeRemoveKeptResponse,
  },
  leavePair: {
    name: 'NodeVolumes/leavePair',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeLeavePairRequest,
    decodeRequest: decodeLeavePairRequest,
    encodeResponse: encodeLeavePairResponse,
    decodeResponse: decodeLeavePairResponse,
  },
  checksumCopy: {
    name: 'NodeVolumes/checksumCopy',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeChecksumCopyRequest,
    decodeRequest: decodeChecksumCopyRequest,
    encodeResponse: encodeChecksumCopyResponse,
    decodeResponse: decodeChecksumCopyResponse,
  },
  pullImage: {
    name: 'NodeVolumes/pullImage',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodePullImageRequest,
    decodeRequest: decodePullImageRequest,
    encodeResponse: encodePullImageResponse,
    decodeResponse: decodePullImageResponse,
  },
};

/** Served through `NodeCalls` by every node. */
export interface NodeVolumesServer {
  inspectVolumes(request: InspectVolumesRequest, call: ServerCall): Promise<InspectVolumesResponse>;
  /** Records that the node's copy is the home. Fails with `failedPrecondition` if the copy has a newer generation or was sealed at this one. */
  markVolume(request: MarkVolumeRequest, call: ServerCall): Promise<MarkVolumeResponse>;
  /** Removes the node's copy. Of a host path it removes only the record. Fails with `failedPrecondition` while a container or a job uses it. */
  removeVolume(request: RemoveVolumeRequest, call: ServerCall): Promise<RemoveVolumeResponse>;
  /** Deletes content that a restore has replaced. Content that is already gone is no error. */
  removeReplaced(request: RemoveReplacedRequest, call: ServerCall): Promise<RemoveReplacedResponse>;
  /** Deletes a `KeptCopy`. It waits for an image to be taken down. */
  removeKept(request: RemoveKeptRequest, call: ServerCall): Promise<RemoveKeptResponse>;
  /** Puts the plain copy that a conversion has filled in the pair's place. Idempotent. Fails with `corrupt` if that copy is gone. */
  leavePair(request: LeavePairRequest, call: ServerCall): Promise<LeavePairResponse>;
  /** Reads a range of a pair's copy from the disk. */
  checksumCopy(request: ChecksumCopyRequest, call: ServerCall): Promise<ChecksumCopyResponse>;
  /** Pulls the image of a task that a move is about to bring to the node. Only a leader of 0.7.0 calls it. */
  pullImage(request: PullImageRequest, call: ServerCall): Promise<PullImageResponse>;
}

/** Served through `NodeCalls` by every node. */
export interface NodeVolumesClient {
  inspectVolumes(
    request: InspectVolumesRequest,
    options: CallOptions,
  ): Promise<InspectVolumesResponse>;
  /** Records that the node's copy is the home. Fails with `failedPrecondition` if the copy has a newer generation or was sealed at this one. */
  markVolume(
    request: MarkVolumeRequest,
    options: CallOptions,
  ): Promise<MarkVolumeResponse>;
  /** Removes the node's copy. Of a host path it removes only the record. Fails with `failedPrecondition` while a container or a job uses it. */
  removeVolume(
    request: RemoveVolumeRequest,
    options: CallOptions,
  ): Promise<RemoveVolumeResponse>;
  /** Deletes content that a restore has replaced. Content that is already gone is no error. */
  removeReplaced(
    request: RemoveReplacedRequest,
    options: CallOptions,
  ): Promise<RemoveReplacedResponse>;
  /** Deletes a `KeptCopy`. It waits for an image to be taken down. */
  removeKept(
    request: RemoveKeptRequest,
    options: CallOptions,
  ): Promise<RemoveKeptResponse>;
  /** Puts the plain copy that a conversion has filled in the pair's place. Idempotent. Fails with `corrupt` if that copy is gone. */
  leavePair(
    request: LeavePairRequest,
    options: CallOptions,
  ): Promise<LeavePairResponse>;
  /** Reads a range of a pair's copy from the disk. */
  checksumCopy(
    request: ChecksumCopyRequest,
    options: CallOptions,
  ): Promise<ChecksumCopyResponse>;
  /** Pulls the image of a task that a move is about to bring to the node. Only a leader of 0.7.0 calls it. */
  pullImage(
    request: PullImageRequest,
    options: CallOptions,
  ): Promise<PullImageResponse>;
}

/** Calls NodeVolumes over `channel`. */
export function nodeVolumesClient(channel: RpcChannel): NodeVolumesClient {
  return {
    inspectVolumes: (request, options) =>
      channel.unary(nodeVolumesMethods.inspectVolumes, request, options),
    markVolume: (request, options) =>
      channel.unary(nodeVolumesMethods.markVolume, request, options),
    removeVolume: (request, options) =>
      channel.unary(nodeVolumesMethods.removeVolume, request, options),
    removeReplaced: (request, options) =>
      channel.unary(nodeVolumesMethods.removeReplaced, request, options),
    removeKept: (request, options) =>
      channel.unary(nodeVolumesMethods.removeKept, request, options),
    leavePair: (request, options) =>
      channel.unary(nodeVolumesMethods.leavePair, request, options),
    checksumCopy: (request, options) =>
      channel.unary(nodeVolumesMethods.checksumCopy, request, options),
    pullImage: (request, options) =>
      channel.unary(nodeVolumesMethods.pullImage, request, options),
  };
}

/** Returns the RPC handlers that serve NodeVolumes with `server`. */
export function nodeVolumesHandlers(
  server: NodeVolumesServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: nodeVolumesMethods.inspectVolumes,
      handle: (request, call) =>
        server.inspectVolumes(request as InspectVolumesRequest, call),
    },
    {
      kind: 'unary',
      method: nodeVolumesMethods.markVolume,
      handle: (request, call) =>
        server.markVolume(request as MarkVolumeRequest, call),
    },
    {
      kind: 'unary',
      method: nodeVolumesMethods.removeVolume,
      handle: (request, call) =>
        server.removeVolume(request as RemoveVolumeRequest, call),
    },
    {
      kind: 'unary',
      method: nodeVolumesMethods.removeReplaced,
      handle: (request, call) =>
        server.removeReplaced(request as RemoveReplacedRequest, call),
    },
    {
      kind: 'unary',
      method: nodeVolumesMethods.removeKept,
      handle: (request, call) =>
        server.removeKept(request as RemoveKeptRequest, call),
    },
    {
      kind: 'unary',
      method: nodeVolumesMethods.leavePair,
      handle: (request, call) =>
        server.leavePair(request as LeavePairRequest, call),
    },
    {
      kind: 'unary',
      method: nodeVolumesMethods.checksumCopy,
      handle: (request, call) =>
        server.checksumCopy(request as ChecksumCopyRequest, call),
    },
    {
      kind: 'unary',
      method: nodeVolumesMethods.pullImage,
      handle: (request, call) =>
        server.pullImage(request as PullImageRequest, call),
    },
  ];
}

/** The methods of VolumeHomes: names, roles and codecs. */
export const volumeHomesMethods: {
  readonly reportRemoval: RpcMethod<ReportRemovalRequest, ReportRemovalResponse>;
  readonly spareCheckpoints: RpcMethod<SpareCheckpointsRequest, CheckpointIds>;
  readonly declaredVolumes: RpcMethod<VolumeNames, VolumeNames>;
} = {
  reportRemoval: {
    name: 'VolumeHomes/reportRemoval',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeReportRemovalRequest,
    decodeRequest: decodeReportRemovalRequest,
    encodeResponse: encodeReportRemovalResponse,
    decodeResponse: decodeReportRemovalResponse,
  },
  spareCheckpoints: {
    name: 'VolumeHomes/spareCheckpoints',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeSpareCheckpointsRequest,
    decodeRequest: decodeSpareCheckpointsRequest,
    encodeResponse: encodeCheckpointIds,
    decodeResponse: decodeCheckpointIds,
  },
  declaredVolumes: {
    name: 'VolumeHomes/declaredVolumes',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeVolumeNames,
    decodeRequest: decodeVolumeNames,
    encodeResponse: encodeVolumeNames,
    decodeResponse: decodeVolumeNames,
  },
};

/** Served by every manager. */
export interface VolumeHomesServer {
  /** A user has removed the calling node's copy by name. If that was the home, the next task may start empty. */
  reportRemoval(request: ReportRemovalRequest, call: ServerCall): Promise<ReportRemovalResponse>;
  /** Lists the checkpoints that the calling node may delete for disk space, oldest first. */
  spareCheckpoints(request: SpareCheckpointsRequest, call: ServerCall): Promise<CheckpointIds>;
  /** Selects the calling node's volumes that a service mounts, even one without a task. Since 0.8.0. */
  declaredVolumes(request: VolumeNames, call: ServerCall): Promise<VolumeNames>;
}

/** Served by every manager. */
export interface VolumeHomesClient {
  /** A user has removed the calling node's copy by name. If that was the home, the next task may start empty. */
  reportRemoval(
    request: ReportRemovalRequest,
    options: CallOptions,
  ): Promise<ReportRemovalResponse>;
  /** Lists the checkpoints that the calling node may delete for disk space, oldest first. */
  spareCheckpoints(
    request: SpareCheckpointsRequest,
    options: CallOptions,
  ): Promise<CheckpointIds>;
  /** Selects the calling node's volumes that a service mounts, even one without a task. Since 0.8.0. */
  declaredVolumes(
    request: VolumeNames,
    options: CallOptions,
  ): Promise<VolumeNames>;
}

/** Calls VolumeHomes over `channel`. */
export function volumeHomesClient(channel: RpcChannel): VolumeHomesClient {
  return {
    reportRemoval: (request, options) =>
      channel.unary(volumeHomesMethods.reportRemoval, request, options),
    spareCheckpoints: (request, options) =>
      channel.unary(volumeHomesMethods.spareCheckpoints, request, options),
    declaredVolumes: (request, options) =>
      channel.unary(volumeHomesMethods.declaredVolumes, request, options),
  };
}

/** Returns the RPC handlers that serve VolumeHomes with `server`. */
export function volumeHomesHandlers(
  server: VolumeHomesServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: volumeHomesMethods.reportRemoval,
      handle: (request, call) =>
        server.reportRemoval(request as ReportRemovalRequest, call),
    },
    {
      kind: 'unary',
      method: volumeHomesMethods.spareCheckpoints,
      handle: (request, call) =>
        server.spareCheckpoints(request as SpareCheckpointsRequest, call),
    },
    {
      kind: 'unary',
      method: volumeHomesMethods.declaredVolumes,
      handle: (request, call) =>
        server.declaredVolumes(request as VolumeNames, call),
    },
  ];
}
