// Generated from proto/dispatcher.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  type AcknowledgeEndpointsRequest,
  type AcknowledgeEndpointsResponse,
  type AssignmentsMessage,
  type AssignmentsRequest,
  decodeAcknowledgeEndpointsRequest,
  decodeAcknowledgeEndpointsResponse,
  decodeAssignmentsMessage,
  decodeAssignmentsRequest,
  decodeDescribeRequest,
  decodeDescribeResponse,
  decodeEndpointsMessage,
  decodeEndpointsRequest,
  decodeHeartbeatRequest,
  decodeHeartbeatResponse,
  decodeReadyRequest,
  decodeReadyResponse,
  decodeReportStatusRequest,
  decodeReportStatusResponse,
  decodeSessionMessage,
  decodeSessionRequest,
  type DescribeRequest,
  type DescribeResponse,
  encodeAcknowledgeEndpointsRequest,
  encodeAcknowledgeEndpointsResponse,
  encodeAssignmentsMessage,
  encodeAssignmentsRequest,
  encodeDescribeRequest,
  encodeDescribeResponse,
  encodeEndpointsMessage,
  encodeEndpointsRequest,
  encodeHeartbeatRequest,
  encodeHeartbeatResponse,
  encodeReadyRequest,
  encodeReadyResponse,
  encodeReportStatusRequest,
  encodeReportStatusResponse,
  encodeSessionMessage,
  encodeSessionRequest,
  type EndpointsMessage,
  type EndpointsRequest,
  type HeartbeatRequest,
  type HeartbeatResponse,
  type ReadyRequest,
  type ReadyResponse,
  type ReportStatusRequest,
  type ReportStatusResponse,
  type SessionMessage,
  type SessionRequest,
} from '../gen/dispatcher.ts';

/** The methods of Dispatcher: names, roles and codecs. */
export const dispatcherMethods: {
  readonly ready: RpcMethod<ReadyRequest, ReadyResponse>;
  readonly session: RpcMethod<SessionRequest, SessionMessage>;
  readonly heartbeat: RpcMethod<HeartbeatRequest, HeartbeatResponse>;
  readonly pulse: RpcMethod<HeartbeatRequest, HeartbeatResponse>;
  readonly assignments: RpcMethod<AssignmentsRequest, AssignmentsMessage>;
  readonly endpoints: RpcMethod<EndpointsRequest, EndpointsMessage>;
  readonly reportStatus: RpcMethod<ReportStatusRequest, ReportStatusResponse>;
  readonly acknowledgeEndpoints: RpcMethod<AcknowledgeEndpointsRequest, AcknowledgeEndpointsResponse>;
  readonly describe: RpcMethod<DescribeRequest, DescribeResponse>;
} = {
  ready: {
    name: 'Dispatcher/ready',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeReadyRequest,
    decodeRequest: decodeReadyRequest,
    encodeResponse: encodeReadyResponse,
    decodeResponse: decodeReadyResponse,
  },
  session: {
    name: 'Dispatcher/session',
    kind: 'serverStream',
    roles: ['worker', 'manager'],
    encodeRequest: encodeSessionRequest,
    decodeRequest: decodeSessionRequest,
    encodeResponse: encodeSessionMessage,
    decodeResponse: decodeSessionMessage,
  },
  heartbeat: {
    name: 'Dispatcher/heartbeat',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeHeartbeatRequest,
    decodeRequest: decodeHeartbeatRequest,
    encodeResponse: encodeHeartbeatResponse,
    decodeResponse: decodeHeartbeatResponse,
  },
  pulse: {
    name: 'Dispatcher/pulse',
    kind: 'unary',
    roles: ['worker', 'manager'],
    sharesStream: true,
    encodeRequest: encodeHeartbeatRequest,
    decodeRequest: decodeHeartbeatRequest,
    encodeResponse: encodeHeartbeatResponse,
    decodeResponse: decodeHeartbeatResponse,
  },
  assignments: {
    name: 'Dispatcher/assignments',
    kind: 'serverStream',
    roles: ['worker', 'manager'],
    encodeRequest: encodeAssignmentsRequest,
    decodeRequest: decodeAssignmentsRequest,
    encodeResponse: encodeAssignmentsMessage,
    decodeResponse: decodeAssignmentsMessage,
  },
  endpoints: {
    name: 'Dispatcher/endpoints',
    kind: 'serverStream',
    roles: ['worker', 'manager'],
    encodeRequest: encodeEndpointsRequest,
    decodeRequest: decodeEndpointsRequest,
    encodeResponse: encodeEndpointsMessage,
    decodeResponse: decodeEndpointsMessage,
  },
  reportStatus: {
    name: 'Dispatcher/reportStatus',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeReportStatusRequest,
    decodeRequest: decodeReportStatusRequest,
    encodeResponse: encodeReportStatusResponse,
    decodeResponse: decodeReportStatusResponse,
  },
  acknowledgeEndpoints: {
    name: 'Dispatcher/acknowledgeEndpoints',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeAcknowledgeEndpointsRequest,
    decodeRequest: decodeAcknowledgeEndpointsRequest,
    encodeResponse: encodeAcknowledgeEndpointsResponse,
    decodeResponse: decodeAcknowledgeEndpointsResponse,
  },
  describe: {
    name: 'Dispatcher/describe',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeDescribeRequest,
    decodeRequest: decodeDescribeRequest,
    encodeResponse: encodeDescribeResponse,
    decodeResponse: decodeDescribeResponse,
  },
};

export interface DispatcherServer {
  /**
   * Returns when this manager can accept sessions: it has a quorum and has applied all committed
   * entries.
   */
  ready(request: ReadyRequest, call: ServerCall): Promise<ReadyResponse>;
  /** Opens a session. The response streams node-wide state for as long as the session lives. */
  session(request: SessionRequest, call: ServerCall): AsyncIterable<SessionMessage>;
  /**
   * Reports that the node is alive. Fails with `notFound` for an unknown session; the node must
   * then open a new one.
   */
  heartbeat(request: HeartbeatRequest, call: ServerCall): Promise<HeartbeatResponse>;
  /** `Heartbeat` on one shared stream, which costs less. */
  pulse(request: HeartbeatRequest, call: ServerCall): Promise<HeartbeatResponse>;
  /** Streams the node's task assignments: a complete set first, then incremental changes. */
  assignments(request: AssignmentsRequest, call: ServerCall): AsyncIterable<AssignmentsMessage>;
  /** Streams the endpoint sets that the node serves: a complete set first, then incremental changes. */
  endpoints(request: EndpointsRequest, call: ServerCall): AsyncIterable<EndpointsMessage>;
  /** Reports task statuses. Returns only after they are committed. */
  reportStatus(request: ReportStatusRequest, call: ServerCall): Promise<ReportStatusResponse>;
  /** Reports that the node's whole data plane has switched to this version of the endpoint sets. */
  acknowledgeEndpoints(request: AcknowledgeEndpointsRequest, call: ServerCall): Promise<AcknowledgeEndpointsResponse>;
  /** Replaces the node's description (engine gone or back, resources, labels). */
  describe(request: DescribeRequest, call: ServerCall): Promise<DescribeResponse>;
}

export interface DispatcherClient {
  /**
   * Returns when this manager can accept sessions: it has a quorum and has applied all committed
   * entries.
   */
  ready(
    request: ReadyRequest,
    options: CallOptions,
  ): Promise<ReadyResponse>;
  /** Opens a session. The response streams node-wide state for as long as the session lives. */
  session(
    request: SessionRequest,
    options: CallOptions,
  ): AsyncIterable<SessionMessage>;
  /**
   * Reports that the node is alive. Fails with `notFound` for an unknown session; the node must
   * then open a new one.
   */
  heartbeat(
    request: HeartbeatRequest,
    options: CallOptions,
  ): Promise<HeartbeatResponse>;
  /** `Heartbeat` on one shared stream, which costs less. */
  pulse(
    request: HeartbeatRequest,
    options: CallOptions,
  ): Promise<HeartbeatResponse>;
  /** Streams the node's task assignments: a complete set first, then incremental changes. */
  assignments(
    request: AssignmentsRequest,
    options: CallOptions,
  ): AsyncIterable<AssignmentsMessage>;
  /** Streams the endpoint sets that the node serves: a complete set first, then incremental changes. */
  endpoints(
    request: EndpointsRequest,
    options: CallOptions,
  ): AsyncIterable<EndpointsMessage>;
  /** Reports task statuses. Returns only after they are committed. */
  reportStatus(
    request: ReportStatusRequest,
    options: CallOptions,
  ): Promise<ReportStatusResponse>;
  /** Reports that the node's whole data plane has switched to this version of the endpoint sets. */
  acknowledgeEndpoints(
    request: AcknowledgeEndpointsRequest,
    options: CallOptions,
  ): Promise<AcknowledgeEndpointsResponse>;
  /** Replaces the node's description (engine gone or back, resources, labels). */
  describe(
    request: DescribeRequest,
    options: CallOptions,
  ): Promise<DescribeResponse>;
}

/** Calls Dispatcher over `channel`. */
export function dispatcherClient(channel: RpcChannel): DispatcherClient {
  return {
    ready: (request, options) =>
      channel.unary(dispatcherMethods.ready, request, options),
    session: (request, options) =>
      channel.serverStream(dispatcherMethods.session, request, options),
    heartbeat: (request, options) =>
      channel.unary(dispatcherMethods.heartbeat, request, options),
    pulse: (request, options) =>
      channel.unary(dispatcherMethods.pulse, request, options),
    assignments: (request, options) =>
      channel.serverStream(dispatcherMethods.assignments, request, options),
    endpoints: (request, options) =>
      channel.serverStream(dispatcherMethods.endpoints, request, options),
    reportStatus: (request, options) =>
      channel.unary(dispatcherMethods.reportStatus, request, options),
    acknowledgeEndpoints: (request, options) =>
      channel.unary(dispatcherMethods.acknowledgeEndpoints, request, options),
    describe: (request, options) =>
      channel.unary(dispatcherMethods.describe, request, options),
  };
}

/** Returns the RPC handlers that serve Dispatcher with `server`. */
export function dispatcherHandlers(
  server: DispatcherServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: dispatcherMethods.ready,
      handle: (request, call) =>
        server.ready(request as ReadyRequest, call),
    },
    {
      kind: 'serverStream',
      method: dispatcherMethods.session,
      handle: (request, call) =>
        server.session(request as SessionRequest, call),
    },
    {
      kind: 'unary',
      method: dispatcherMethods.heartbeat,
      handle: (request, call) =>
        server.heartbeat(request as HeartbeatRequest, call),
    },
    {
      kind: 'unary',
      method: dispatcherMethods.pulse,
      handle: (request, call) =>
        server.pulse(request as HeartbeatRequest, call),
    },
    {
      kind: 'serverStream',
      method: dispatcherMethods.assignments,
      handle: (request, call) =>
        server.assignments(request as AssignmentsRequest, call),
    },
    {
      kind: 'serverStream',
      method: dispatcherMethods.endpoints,
      handle: (request, call) =>
        server.endpoints(request as EndpointsRequest, call),
    },
    {
      kind: 'unary',
      method: dispatcherMethods.reportStatus,
      handle: (request, call) =>
        server.reportStatus(request as ReportStatusRequest, call),
    },
    {
      kind: 'unary',
      method: dispatcherMethods.acknowledgeEndpoints,
      handle: (request, call) =>
        server.acknowledgeEndpoints(request as AcknowledgeEndpointsRequest, call),
    },
    {
      kind: 'unary',
      method: dispatcherMethods.describe,
      handle: (request, call) =>
        server.describe(request as DescribeRequest, call),
    },
  ];
}
