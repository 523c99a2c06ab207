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
  decodeProbeRouteRequest,
  decodeProbeRouteResponse,
  decodeReportRouteRequest,
  encodeNodeRouteReport,
  encodeProbeRouteRequest,
  encodeProbeRouteResponse,
  encodeReportRouteRequest,
  type NodeRouteReport,
  type ProbeRouteRequest,
  type ProbeRouteResponse,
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

/** The methods of RouteProbes: names, roles and codecs. */
export const routeProbesMethods: {
  readonly probeRoute: RpcMethod<ProbeRouteRequest, ProbeRouteResponse>;
} = {
  probeRoute: {
    name: 'RouteProbes/probeRoute',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeProbeRouteRequest,
    decodeRequest: decodeProbeRouteRequest,
    encodeResponse: encodeProbeRouteResponse,
    decodeResponse: decodeProbeRouteResponse,
  },
};

/** Served by every node, through `NodeCalls`. */
export interface RouteProbesServer {
  /** Sends a request to one of the node's tasks. It does not pass the proxy, so no figure counts it. */
  probeRoute(request: ProbeRouteRequest, call: ServerCall): Promise<ProbeRouteResponse>;
}

/** Served by every node, through `NodeCalls`. */
export interface RouteProbesClient {
  /** Sends a request to one of the node's tasks. It does not pass the proxy, so no figure counts it. */
  probeRoute(
    request: ProbeRouteRequest,
    options: CallOptions,
  ): Promise<ProbeRouteResponse>;
}

/** Calls RouteProbes over `channel`. */
export function routeProbesClient(channel: RpcChannel): RouteProbesClient {
  return {
    probeRoute: (request, options) =>
      channel.unary(routeProbesMethods.probeRoute, request, options),
  };
}

/** Returns the RPC handlers that serve RouteProbes with `server`. */
export function routeProbesHandlers(
  server: RouteProbesServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: routeProbesMethods.probeRoute,
      handle: (request, call) =>
        server.probeRoute(request as ProbeRouteRequest, call),
    },
  ];
}
