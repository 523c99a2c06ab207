// Generated from proto/calls.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  type AnswerCallRequest,
  type AnswerCallResponse,
  type CallResult,
  decodeAnswerCallRequest,
  decodeAnswerCallResponse,
  decodeCallResult,
  decodeForwardCallRequest,
  decodeListenCallsRequest,
  decodeNodeCall,
  encodeAnswerCallRequest,
  encodeAnswerCallResponse,
  encodeCallResult,
  encodeForwardCallRequest,
  encodeListenCallsRequest,
  encodeNodeCall,
  type ForwardCallRequest,
  type ListenCallsRequest,
  type NodeCall,
} from '../gen/calls.ts';

/** The methods of NodeCalls: names, roles and codecs. */
export const nodeCallsMethods: {
  readonly listenCalls: RpcMethod<ListenCallsRequest, NodeCall>;
  readonly answerCall: RpcMethod<AnswerCallRequest, AnswerCallResponse>;
  readonly forwardCall: RpcMethod<ForwardCallRequest, CallResult>;
} = {
  listenCalls: {
    name: 'NodeCalls/listenCalls',
    kind: 'serverStream',
    roles: ['worker', 'manager'],
    encodeRequest: encodeListenCallsRequest,
    decodeRequest: decodeListenCallsRequest,
    encodeResponse: encodeNodeCall,
    decodeResponse: decodeNodeCall,
  },
  answerCall: {
    name: 'NodeCalls/answerCall',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeAnswerCallRequest,
    decodeRequest: decodeAnswerCallRequest,
    encodeResponse: encodeAnswerCallResponse,
    decodeResponse: decodeAnswerCallResponse,
  },
  forwardCall: {
    name: 'NodeCalls/forwardCall',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeForwardCallRequest,
    decodeRequest: decodeForwardCallRequest,
    encodeResponse: encodeCallResult,
    decodeResponse: decodeCallResult,
  },
};

export interface NodeCallsServer {
  /** The calls that the node is to serve, for as long as its session lives. Fails with `notFound` when the session is not known. */
  listenCalls(request: ListenCallsRequest, call: ServerCall): AsyncIterable<NodeCall>;
  /** The result of one call. A result that comes too late is dropped. */
  answerCall(request: AnswerCallRequest, call: ServerCall): Promise<AnswerCallResponse>;
  /** Calls a node whose session is with this manager, on behalf of another manager. One hop. */
  forwardCall(request: ForwardCallRequest, call: ServerCall): Promise<CallResult>;
}

export interface NodeCallsClient {
  /** The calls that the node is to serve, for as long as its session lives. Fails with `notFound` when the session is not known. */
  listenCalls(
    request: ListenCallsRequest,
    options: CallOptions,
  ): AsyncIterable<NodeCall>;
  /** The result of one call. A result that comes too late is dropped. */
  answerCall(
    request: AnswerCallRequest,
    options: CallOptions,
  ): Promise<AnswerCallResponse>;
  /** Calls a node whose session is with this manager, on behalf of another manager. One hop. */
  forwardCall(
    request: ForwardCallRequest,
    options: CallOptions,
  ): Promise<CallResult>;
}

/** Calls NodeCalls over `channel`. */
export function nodeCallsClient(channel: RpcChannel): NodeCallsClient {
  return {
    listenCalls: (request, options) =>
      channel.serverStream(nodeCallsMethods.listenCalls, request, options),
    answerCall: (request, options) =>
      channel.unary(nodeCallsMethods.answerCall, request, options),
    forwardCall: (request, options) =>
      channel.unary(nodeCallsMethods.forwardCall, request, options),
  };
}

/** Returns the RPC handlers that serve NodeCalls with `server`. */
export function nodeCallsHandlers(
  server: NodeCallsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'serverStream',
      method: nodeCallsMethods.listenCalls,
      handle: (request, call) =>
        server.listenCalls(request as ListenCallsRequest, call),
    },
    {
      kind: 'unary',
      method: nodeCallsMethods.answerCall,
      handle: (request, call) =>
        server.answerCall(request as AnswerCallRequest, call),
    },
    {
      kind: 'unary',
      method: nodeCallsMethods.forwardCall,
      handle: (request, call) =>
        server.forwardCall(request as ForwardCallRequest, call),
    },
  ];
}
