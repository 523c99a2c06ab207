// Generated from proto/streams.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  type ConnectStreamRequest,
  type ConnectStreamResponse,
  decodeConnectStreamRequest,
  decodeConnectStreamResponse,
  encodeConnectStreamRequest,
  encodeConnectStreamResponse,
} from '../gen/streams.ts';

/** The methods of NodeStreams: names, roles and codecs. */
export const nodeStreamsMethods: {
  readonly connectStream: RpcMethod<ConnectStreamRequest, ConnectStreamResponse>;
} = {
  connectStream: {
    name: 'NodeStreams/connectStream',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeConnectStreamRequest,
    decodeRequest: decodeConnectStreamRequest,
    encodeResponse: encodeConnectStreamResponse,
    decodeResponse: decodeConnectStreamResponse,
  },
};

/** Served by every node, through `NodeCalls`. */
export interface NodeStreamsServer {
  /** The node opens a connection to its session's manager, and serves the stream on it. */
  connectStream(request: ConnectStreamRequest, call: ServerCall): Promise<ConnectStreamResponse>;
}

/** Served by every node, through `NodeCalls`. */
export interface NodeStreamsClient {
  /** The node opens a connection to its session's manager, and serves the stream on it. */
  connectStream(
    request: ConnectStreamRequest,
    options: CallOptions,
  ): Promise<ConnectStreamResponse>;
}

/** Calls NodeStreams over `channel`. */
export function nodeStreamsClient(channel: RpcChannel): NodeStreamsClient {
  return {
    connectStream: (request, options) =>
      channel.unary(nodeStreamsMethods.connectStream, request, options),
  };
}

/** Returns the RPC handlers that serve NodeStreams with `server`. */
export function nodeStreamsHandlers(
  server: NodeStreamsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: nodeStreamsMethods.connectStream,
      handle: (request, call) =>
        server.connectStream(request as ConnectStreamRequest, call),
    },
  ];
}
