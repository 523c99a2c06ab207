// Generated from proto/usage.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  decodeNodeUsageReport,
  decodeReportUsageRequest,
  encodeNodeUsageReport,
  encodeReportUsageRequest,
  type NodeUsageReport,
  type ReportUsageRequest,
} from '../gen/usage.ts';

/** The methods of UsageReports: names, roles and codecs. */
export const usageReportsMethods: {
  readonly reportUsage: RpcMethod<ReportUsageRequest, NodeUsageReport>;
} = {
  reportUsage: {
    name: 'UsageReports/reportUsage',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeReportUsageRequest,
    decodeRequest: decodeReportUsageRequest,
    encodeResponse: encodeNodeUsageReport,
    decodeResponse: decodeNodeUsageReport,
  },
};

/** Served through `NodeCalls` by every node that has the capability `usage`. */
export interface UsageReportsServer {
  /** Measures the running containers of the node's tasks. Fails if the engine does not list them. */
  reportUsage(request: ReportUsageRequest, call: ServerCall): Promise<NodeUsageReport>;
}

/** Served through `NodeCalls` by every node that has the capability `usage`. */
export interface UsageReportsClient {
  /** Measures the running containers of the node's tasks. Fails if the engine does not list them. */
  reportUsage(
    request: ReportUsageRequest,
    options: CallOptions,
  ): Promise<NodeUsageReport>;
}

/** Calls UsageReports over `channel`. */
export function usageReportsClient(channel: RpcChannel): UsageReportsClient {
  return {
    reportUsage: (request, options) =>
      channel.unary(usageReportsMethods.reportUsage, request, options),
  };
}

/** Returns the RPC handlers that serve UsageReports with `server`. */
export function usageReportsHandlers(
  server: UsageReportsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: usageReportsMethods.reportUsage,
      handle: (request, call) =>
        server.reportUsage(request as ReportUsageRequest, call),
    },
  ];
}
