// Generated from proto/routes.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  decodeNodeRouteReport,
  decodeReportRouteRequest,
  encodeNodeRouteReport,
  encodeReportRouteRequest,
  type NodeRouteReport,
  type ReportRouteRequest,
} from '../gen/routes.ts';

/** The methods of RouteReports: names, roles and codecs. */
export const routeReportsMethods: {
  readonly reportRoute: RpcMethod<ReportRouteRequest, NodeRouteReport>;
} = {
  reportRoute: {
    name: 'RouteReports/reportRoute',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeReportRouteRequest,
    decodeRequest: decodeReportRouteRequest,
    encodeResponse: encodeNodeRouteReport,
    decodeResponse: decodeNodeRouteReport,
  },
};

/** Served by every node, through `NodeCalls`. */
export interface RouteReportsServer {
  /** What the node's proxy has counted for one service's route. Fails with `unavailable` when no proxy runs. */
  reportRoute(request: ReportRouteRequest, call: ServerCall): Promise<NodeRouteReport>;
}

/** Served by every node, through `NodeCalls`. */
export interface RouteReportsClient {
  /** What the node's proxy has counted for one service's route. Fails with `unavailable` when no proxy runs. */
  reportRoute(
    request: ReportRouteRequest,
    options: CallOptions,
  ): Promise<NodeRouteReport>;
}

/** Calls RouteReports over `channel`. */
export function routeReportsClient(channel: RpcChannel): RouteReportsClient {
  return {
    reportRoute: (request, options) =>
      channel.unary(routeReportsMethods.reportRoute, request, options),
  };
}

/** Returns the RPC handlers that serve RouteReports with `server`. */
export function routeReportsHandlers(
  server: RouteReportsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: routeReportsMethods.reportRoute,
      handle: (request, call) =>
        server.reportRoute(request as ReportRouteRequest, call),
    },
  ];
}
