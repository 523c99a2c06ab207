// Generated from proto/logs.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  decodeKeptLogList,
  decodeListenLogsRequest,
  decodeListKeptLogsRequest,
  decodeLogOrder,
  decodePublishLogsRequest,
  decodePublishLogsResponse,
  encodeKeptLogList,
  encodeListenLogsRequest,
  encodeListKeptLogsRequest,
  encodeLogOrder,
  encodePublishLogsRequest,
  encodePublishLogsResponse,
  type KeptLogList,
  type ListenLogsRequest,
  type ListKeptLogsRequest,
  type LogOrder,
  type PublishLogsRequest,
  type PublishLogsResponse,
} from '../gen/logs.ts';

/** The methods of LogBroker: names, roles and codecs. */
export const logBrokerMethods: {
  readonly listenLogs: RpcMethod<ListenLogsRequest, LogOrder>;
  readonly publishLogs: RpcMethod<PublishLogsRequest, PublishLogsResponse>;
} = {
  listenLogs: {
    name: 'LogBroker/listenLogs',
    kind: 'serverStream',
    roles: ['worker', 'manager'],
    encodeRequest: encodeListenLogsRequest,
    decodeRequest: decodeListenLogsRequest,
    encodeResponse: encodeLogOrder,
    decodeResponse: decodeLogOrder,
  },
  publishLogs: {
    name: 'LogBroker/publishLogs',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodePublishLogsRequest,
    decodeRequest: decodePublishLogsRequest,
    encodeResponse: encodePublishLogsResponse,
    decodeResponse: decodePublishLogsResponse,
  },
};

export interface LogBrokerServer {
  /**
   * Streams the node's log subscriptions for as long as the session lives: all current ones first,
   * then changes. Closing the stream cancels them all. Fails with `notFound` for an unknown
   * session.
   */
  listenLogs(request: ListenLogsRequest, call: ServerCall): AsyncIterable<LogOrder>;
  /**
   * Sends the next batch of lines of one subscription, in order. The response says whether it was
   * accepted.
   */
  publishLogs(request: PublishLogsRequest, call: ServerCall): Promise<PublishLogsResponse>;
}

export interface LogBrokerClient {
  /**
   * Streams the node's log subscriptions for as long as the session lives: all current ones first,
   * then changes. Closing the stream cancels them all. Fails with `notFound` for an unknown
   * session.
   */
  listenLogs(
    request: ListenLogsRequest,
    options: CallOptions,
  ): AsyncIterable<LogOrder>;
  /**
   * Sends the next batch of lines of one subscription, in order. The response says whether it was
   * accepted.
   */
  publishLogs(
    request: PublishLogsRequest,
    options: CallOptions,
  ): Promise<PublishLogsResponse>;
}

/** Calls LogBroker over `channel`. */
export function logBrokerClient(channel: RpcChannel): LogBrokerClient {
  return {
    listenLogs: (request, options) =>
      channel.serverStream(logBrokerMethods.listenLogs, request, options),
    publishLogs: (request, options) =>
      channel.unary(logBrokerMethods.publishLogs, request, options),
  };
}

/** Returns the RPC handlers that serve LogBroker with `server`. */
export function logBrokerHandlers(
  server: LogBrokerServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'serverStream',
      method: logBrokerMethods.listenLogs,
      handle: (request, call) =>
        server.listenLogs(request as ListenLogsRequest, call),
    },
    {
      kind: 'unary',
      method: logBrokerMethods.publishLogs,
      handle: (request, call) =>
        server.publishLogs(request as PublishLogsRequest, call),
    },
  ];
}

/** The methods of KeptLogs: names, roles and codecs. */
export const keptLogsMethods: {
  readonly listKeptLogs: RpcMethod<ListKeptLogsRequest, KeptLogList>;
} = {
  listKeptLogs: {
    name: 'KeptLogs/listKeptLogs',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeListKeptLogsRequest,
    decodeRequest: decodeListKeptLogsRequest,
    encodeResponse: encodeKeptLogList,
    decodeResponse: decodeKeptLogList,
  },
};

/** Served through `NodeCalls`. */
export interface KeptLogsServer {
  /** Lists the logs that the node keeps or is yet to keep, and those that it has lost. `LogRead` reads them like any other. */
  listKeptLogs(request: ListKeptLogsRequest, call: ServerCall): Promise<KeptLogList>;
}

/** Served through `NodeCalls`. */
export interface KeptLogsClient {
  /** Lists the logs that the node keeps or is yet to keep, and those that it has lost. `LogRead` reads them like any other. */
  listKeptLogs(
    request: ListKeptLogsRequest,
    options: CallOptions,
  ): Promise<KeptLogList>;
}

/** Calls KeptLogs over `channel`. */
export function keptLogsClient(channel: RpcChannel): KeptLogsClient {
  return {
    listKeptLogs: (request, options) =>
      channel.unary(keptLogsMethods.listKeptLogs, request, options),
  };
}

/** Returns the RPC handlers that serve KeptLogs with `server`. */
export function keptLogsHandlers(
  server: KeptLogsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: keptLogsMethods.listKeptLogs,
      handle: (request, call) =>
        server.listKeptLogs(request as ListKeptLogsRequest, call),
    },
  ];
}
