// Generated from proto/usage.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  decodeHostListeners,
  encodeHostListeners,
  type HostListeners,
} from '../gen/objects.ts';
import {
  type CallersReport,
  decodeCallersReport,
  decodeDisksReport,
  decodeHistoryReport,
  decodeHostUseReport,
  decodeNodeUsageReport,
  decodeReportCallersRequest,
  decodeReportDisksRequest,
  decodeReportHistoryRequest,
  decodeReportHostUseRequest,
  decodeReportListenersRequest,
  decodeReportUsageRequest,
  type DisksReport,
  encodeCallersReport,
  encodeDisksReport,
  encodeHistoryReport,
  encodeHostUseReport,
  encodeNodeUsageReport,
  encodeReportCallersRequest,
  encodeReportDisksRequest,
  encodeReportHistoryRequest,
  encodeReportHostUseRequest,
  encodeReportListenersRequest,
  encodeReportUsageRequest,
  type HistoryReport,
  type HostUseReport,
  type NodeUsageReport,
  type ReportCallersRequest,
  type ReportDisksRequest,
  type ReportHistoryRequest,
  type ReportHostUseRequest,
  type ReportListenersRequest,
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

/** Served through `NodeCalls` by every node. */
export interface UsageReportsServer {
  /** Measures the running containers of the node's tasks. Fails if the engine does not list them. */
  reportUsage(request: ReportUsageRequest, call: ServerCall): Promise<NodeUsageReport>;
}

/** Served through `NodeCalls` by every node. */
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

/** The methods of CallerReports: names, roles and codecs. */
export const callerReportsMethods: {
  readonly reportCallers: RpcMethod<ReportCallersRequest, CallersReport>;
} = {
  reportCallers: {
    name: 'CallerReports/reportCallers',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeReportCallersRequest,
    decodeRequest: decodeReportCallersRequest,
    encodeResponse: encodeCallersReport,
    decodeResponse: decodeCallersReport,
  },
};

/** Served through `NodeCalls`. */
export interface CallerReportsServer {
  /** Looks for connections from other containers to the node's tasks. Fails if the kernel does not list them. */
  reportCallers(request: ReportCallersRequest, call: ServerCall): Promise<CallersReport>;
}

/** Served through `NodeCalls`. */
export interface CallerReportsClient {
  /** Looks for connections from other containers to the node's tasks. Fails if the kernel does not list them. */
  reportCallers(
    request: ReportCallersRequest,
    options: CallOptions,
  ): Promise<CallersReport>;
}

/** Calls CallerReports over `channel`. */
export function callerReportsClient(channel: RpcChannel): CallerReportsClient {
  return {
    reportCallers: (request, options) =>
      channel.unary(callerReportsMethods.reportCallers, request, options),
  };
}

/** Returns the RPC handlers that serve CallerReports with `server`. */
export function callerReportsHandlers(
  server: CallerReportsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: callerReportsMethods.reportCallers,
      handle: (request, call) =>
        server.reportCallers(request as ReportCallersRequest, call),
    },
  ];
}

/** The methods of ListenerReports: names, roles and codecs. */
export const listenerReportsMethods: {
  readonly reportListeners: RpcMethod<ReportListenersRequest, HostListeners>;
} = {
  reportListeners: {
    name: 'ListenerReports/reportListeners',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeReportListenersRequest,
    decodeRequest: decodeReportListenersRequest,
    encodeResponse: encodeHostListeners,
    decodeResponse: decodeHostListeners,
  },
};

/** Served through `NodeCalls` by every node. */
export interface ListenerReportsServer {
  /** Reads the host's sockets now. The node's description can be a minute older. */
  reportListeners(request: ReportListenersRequest, call: ServerCall): Promise<HostListeners>;
}

/** Served through `NodeCalls` by every node. */
export interface ListenerReportsClient {
  /** Reads the host's sockets now. The node's description can be a minute older. */
  reportListeners(
    request: ReportListenersRequest,
    options: CallOptions,
  ): Promise<HostListeners>;
}

/** Calls ListenerReports over `channel`. */
export function listenerReportsClient(channel: RpcChannel): ListenerReportsClient {
  return {
    reportListeners: (request, options) =>
      channel.unary(listenerReportsMethods.reportListeners, request, options),
  };
}

/** Returns the RPC handlers that serve ListenerReports with `server`. */
export function listenerReportsHandlers(
  server: ListenerReportsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: listenerReportsMethods.reportListeners,
      handle: (request, call) =>
        server.reportListeners(request as ReportListenersRequest, call),
    },
  ];
}

/** The methods of HistoryReports: names, roles and codecs. */
export const historyReportsMethods: {
  readonly reportHistory: RpcMethod<ReportHistoryRequest, HistoryReport>;
  readonly reportHostUse: RpcMethod<ReportHostUseRequest, HostUseReport>;
} = {
  reportHistory: {
    name: 'HistoryReports/reportHistory',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeReportHistoryRequest,
    decodeRequest: decodeReportHistoryRequest,
    encodeResponse: encodeHistoryReport,
    decodeResponse: decodeHistoryReport,
  },
  reportHostUse: {
    name: 'HistoryReports/reportHostUse',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeReportHostUseRequest,
    decodeRequest: decodeReportHostUseRequest,
    encodeResponse: encodeHostUseReport,
    decodeResponse: decodeHostUseReport,
  },
};

/** Served through `NodeCalls` by every node. Neither call measures a container. */
export interface HistoryReportsServer {
  reportHistory(request: ReportHistoryRequest, call: ServerCall): Promise<HistoryReport>;
  reportHostUse(request: ReportHostUseRequest, call: ServerCall): Promise<HostUseReport>;
}

/** Served through `NodeCalls` by every node. Neither call measures a container. */
export interface HistoryReportsClient {
  reportHistory(
    request: ReportHistoryRequest,
    options: CallOptions,
  ): Promise<HistoryReport>;
  reportHostUse(
    request: ReportHostUseRequest,
    options: CallOptions,
  ): Promise<HostUseReport>;
}

/** Calls HistoryReports over `channel`. */
export function historyReportsClient(channel: RpcChannel): HistoryReportsClient {
  return {
    reportHistory: (request, options) =>
      channel.unary(historyReportsMethods.reportHistory, request, options),
    reportHostUse: (request, options) =>
      channel.unary(historyReportsMethods.reportHostUse, request, options),
  };
}

/** Returns the RPC handlers that serve HistoryReports with `server`. */
export function historyReportsHandlers(
  server: HistoryReportsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: historyReportsMethods.reportHistory,
      handle: (request, call) =>
        server.reportHistory(request as ReportHistoryRequest, call),
    },
    {
      kind: 'unary',
      method: historyReportsMethods.reportHostUse,
      handle: (request, call) =>
        server.reportHostUse(request as ReportHostUseRequest, call),
    },
  ];
}

/** The methods of DiskReports: names, roles and codecs. */
export const diskReportsMethods: {
  readonly reportDisks: RpcMethod<ReportDisksRequest, DisksReport>;
} = {
  reportDisks: {
    name: 'DiskReports/reportDisks',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeReportDisksRequest,
    decodeRequest: decodeReportDisksRequest,
    encodeResponse: encodeDisksReport,
    decodeResponse: decodeDisksReport,
  },
};

/** Served through `NodeCalls`. */
export interface DiskReportsServer {
  /** Starts a measurement unless one is recent enough, and waits only briefly for it. */
  reportDisks(request: ReportDisksRequest, call: ServerCall): Promise<DisksReport>;
}

/** Served through `NodeCalls`. */
export interface DiskReportsClient {
  /** Starts a measurement unless one is recent enough, and waits only briefly for it. */
  reportDisks(
    request: ReportDisksRequest,
    options: CallOptions,
  ): Promise<DisksReport>;
}

/** Calls DiskReports over `channel`. */
export function diskReportsClient(channel: RpcChannel): DiskReportsClient {
  return {
    reportDisks: (request, options) =>
      channel.unary(diskReportsMethods.reportDisks, request, options),
  };
}

/** Returns the RPC handlers that serve DiskReports with `server`. */
export function diskReportsHandlers(
  server: DiskReportsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: diskReportsMethods.reportDisks,
      handle: (request, call) =>
        server.reportDisks(request as ReportDisksRequest, call),
    },
  ];
}
