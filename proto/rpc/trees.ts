// Generated from proto/trees.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  decodeEndSeedRequest,
  decodeEndSeedResponse,
  decodeFindSeedRequest,
  decodeFindSeedResponse,
  encodeEndSeedRequest,
  encodeEndSeedResponse,
  encodeFindSeedRequest,
  encodeFindSeedResponse,
  type EndSeedRequest,
  type EndSeedResponse,
  type FindSeedRequest,
  type FindSeedResponse,
} from '../gen/trees.ts';

/** The methods of Seeds: names, roles and codecs. */
export const seedsMethods: {
  readonly findSeed: RpcMethod<FindSeedRequest, FindSeedResponse>;
  readonly endSeed: RpcMethod<EndSeedRequest, EndSeedResponse>;
} = {
  findSeed: {
    name: 'Seeds/findSeed',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeFindSeedRequest,
    decodeRequest: decodeFindSeedRequest,
    encodeResponse: encodeFindSeedResponse,
    decodeResponse: decodeFindSeedResponse,
  },
  endSeed: {
    name: 'Seeds/endSeed',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeEndSeedRequest,
    decodeRequest: decodeEndSeedRequest,
    encodeResponse: encodeEndSeedResponse,
    decodeResponse: decodeEndSeedResponse,
  },
};

/** Served by every manager, to a node with a task that mounts the volume. */
export interface SeedsServer {
  findSeed(request: FindSeedRequest, call: ServerCall): Promise<FindSeedResponse>;
  /** Records that the volume has data, so that it never gets the seed again. */
  endSeed(request: EndSeedRequest, call: ServerCall): Promise<EndSeedResponse>;
}

/** Served by every manager, to a node with a task that mounts the volume. */
export interface SeedsClient {
  findSeed(
    request: FindSeedRequest,
    options: CallOptions,
  ): Promise<FindSeedResponse>;
  /** Records that the volume has data, so that it never gets the seed again. */
  endSeed(
    request: EndSeedRequest,
    options: CallOptions,
  ): Promise<EndSeedResponse>;
}

/** Calls Seeds over `channel`. */
export function seedsClient(channel: RpcChannel): SeedsClient {
  return {
    findSeed: (request, options) =>
      channel.unary(seedsMethods.findSeed, request, options),
    endSeed: (request, options) =>
      channel.unary(seedsMethods.endSeed, request, options),
  };
}

/** Returns the RPC handlers that serve Seeds with `server`. */
export function seedsHandlers(
  server: SeedsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: seedsMethods.findSeed,
      handle: (request, call) =>
        server.findSeed(request as FindSeedRequest, call),
    },
    {
      kind: 'unary',
      method: seedsMethods.endSeed,
      handle: (request, call) =>
        server.endSeed(request as EndSeedRequest, call),
    },
  ];
}
