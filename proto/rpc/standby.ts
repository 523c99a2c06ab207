// Generated from proto/standby.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  type ChangePairsRequest,
  type ChangePairsResponse,
  decodeChangePairsRequest,
  decodeChangePairsResponse,
  decodePairList,
  decodeWatchPairsRequest,
  encodeChangePairsRequest,
  encodeChangePairsResponse,
  encodePairList,
  encodeWatchPairsRequest,
  type PairList,
  type WatchPairsRequest,
} from '../gen/standby.ts';

/** The methods of Standbys: names, roles and codecs. */
export const standbysMethods: {
  readonly watchPairs: RpcMethod<WatchPairsRequest, PairList>;
  readonly changePairs: RpcMethod<ChangePairsRequest, ChangePairsResponse>;
} = {
  watchPairs: {
    name: 'Standbys/watchPairs',
    kind: 'serverStream',
    roles: ['worker', 'manager'],
    encodeRequest: encodeWatchPairsRequest,
    decodeRequest: decodeWatchPairsRequest,
    encodeResponse: encodePairList,
    decodeResponse: decodePairList,
  },
  changePairs: {
    name: 'Standbys/changePairs',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeChangePairsRequest,
    decodeRequest: decodeChangePairsRequest,
    encodeResponse: encodeChangePairsResponse,
    decodeResponse: decodeChangePairsResponse,
  },
};

/** Served by every manager, for the calling node. */
export interface StandbysServer {
  /** The node's pairs: first after a read barrier, then whenever they change. */
  watchPairs(request: WatchPairsRequest, call: ServerCall): AsyncIterable<PairList>;
  /** Commits the change for all the named pairs or for none. After an error, it may still commit. */
  changePairs(request: ChangePairsRequest, call: ServerCall): Promise<ChangePairsResponse>;
}

/** Served by every manager, for the calling node. */
export interface StandbysClient {
  /** The node's pairs: first after a read barrier, then whenever they change. */
  watchPairs(
    request: WatchPairsRequest,
    options: CallOptions,
  ): AsyncIterable<PairList>;
  /** Commits the change for all the named pairs or for none. After an error, it may still commit. */
  changePairs(
    request: ChangePairsRequest,
    options: CallOptions,
  ): Promise<ChangePairsResponse>;
}

/** Calls Standbys over `channel`. */
export function standbysClient(channel: RpcChannel): StandbysClient {
  return {
    watchPairs: (request, options) =>
      channel.serverStream(standbysMethods.watchPairs, request, options),
    changePairs: (request, options) =>
      channel.unary(standbysMethods.changePairs, request, options),
  };
}

/** Returns the RPC handlers that serve Standbys with `server`. */
export function standbysHandlers(
  server: StandbysServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'serverStream',
      method: standbysMethods.watchPairs,
      handle: (request, call) =>
        server.watchPairs(request as WatchPairsRequest, call),
    },
    {
      kind: 'unary',
      method: standbysMethods.changePairs,
      handle: (request, call) =>
        server.changePairs(request as ChangePairsRequest, call),
    },
  ];
}
