// Generated from proto/traffic.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  decodeReportTrafficRequest,
  decodeReportTrafficResponse,
  decodeTrafficBatch,
  decodeWatchTrafficRequest,
  encodeReportTrafficRequest,
  encodeReportTrafficResponse,
  encodeTrafficBatch,
  encodeWatchTrafficRequest,
  type ReportTrafficRequest,
  type ReportTrafficResponse,
  type TrafficBatch,
  type WatchTrafficRequest,
} from '../gen/traffic.ts';

/** The methods of Traffic: names, roles and codecs. */
export const trafficMethods: {
  readonly reportTraffic: RpcMethod<ReportTrafficRequest, ReportTrafficResponse>;
  readonly watchTraffic: RpcMethod<WatchTrafficRequest, TrafficBatch>;
} = {
  reportTraffic: {
    name: 'Traffic/reportTraffic',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeReportTrafficRequest,
    decodeRequest: decodeReportTrafficRequest,
    encodeResponse: encodeReportTrafficResponse,
    decodeResponse: decodeReportTrafficResponse,
  },
  watchTraffic: {
    name: 'Traffic/watchTraffic',
    kind: 'serverStream',
    roles: ['manager'],
    encodeRequest: encodeWatchTrafficRequest,
    decodeRequest: decodeWatchTrafficRequest,
    encodeResponse: encodeTrafficBatch,
    decodeResponse: decodeTrafficBatch,
  },
};

export interface TrafficServer {
  /** Fails with `notFound` for an unknown session, and with `tooBusy` when the node reports too often. */
  reportTraffic(request: ReportTrafficRequest, call: ServerCall): Promise<ReportTrafficResponse>;
  /** Streams the reports of the nodes that have a session with this manager, starting with a `first` report of each. */
  watchTraffic(request: WatchTrafficRequest, call: ServerCall): AsyncIterable<TrafficBatch>;
}

export interface TrafficClient {
  /** Fails with `notFound` for an unknown session, and with `tooBusy` when the node reports too often. */
  reportTraffic(
    request: ReportTrafficRequest,
    options: CallOptions,
  ): Promise<ReportTrafficResponse>;
  /** Streams the reports of the nodes that have a session with this manager, starting with a `first` report of each. */
  watchTraffic(
    request: WatchTrafficRequest,
    options: CallOptions,
  ): AsyncIterable<TrafficBatch>;
}

/** Calls Traffic over `channel`. */
export function trafficClient(channel: RpcChannel): TrafficClient {
  return {
    reportTraffic: (request, options) =>
      channel.unary(trafficMethods.reportTraffic, request, options),
    watchTraffic: (request, options) =>
      channel.serverStream(trafficMethods.watchTraffic, request, options),
  };
}

/** Returns the RPC handlers that serve Traffic with `server`. */
export function trafficHandlers(
  server: TrafficServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: trafficMethods.reportTraffic,
      handle: (request, call) =>
        server.reportTraffic(request as ReportTrafficRequest, call),
    },
    {
      kind: 'serverStream',
      method: trafficMethods.watchTraffic,
      handle: (request, call) =>
        server.watchTraffic(request as WatchTrafficRequest, call),
    },
  ];
}
