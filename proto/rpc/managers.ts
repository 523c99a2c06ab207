// Generated from proto/managers.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  decodeStateCheck,
  encodeStateCheck,
  type StateCheck,
} from '../gen/changeset.ts';
import {
  type CompareRequest,
  decodeCompareRequest,
  decodeJoinRequest,
  decodeJoinResponse,
  decodeLogBatch,
  decodeMoveRequest,
  decodeMoveResponse,
  decodeObservation,
  decodeObserveRequest,
  decodeOrderLogsRequest,
  decodeOrderLogsResponse,
  decodeReadLogsRequest,
  decodeReissueRequest,
  decodeRenewRequest,
  decodeRootRequest,
  decodeRootResponse,
  decodeSubmitRequest,
  decodeSubmitResponse,
  encodeCompareRequest,
  encodeJoinRequest,
  encodeJoinResponse,
  encodeLogBatch,
  encodeMoveRequest,
  encodeMoveResponse,
  encodeObservation,
  encodeObserveRequest,
  encodeOrderLogsRequest,
  encodeOrderLogsResponse,
  encodeReadLogsRequest,
  encodeReissueRequest,
  encodeRenewRequest,
  encodeRootRequest,
  encodeRootResponse,
  encodeSubmitRequest,
  encodeSubmitResponse,
  type JoinRequest,
  type JoinResponse,
  type LogBatch,
  type MoveRequest,
  type MoveResponse,
  type Observation,
  type ObserveRequest,
  type OrderLogsRequest,
  type OrderLogsResponse,
  type ReadLogsRequest,
  type ReissueRequest,
  type RenewRequest,
  type RootRequest,
  type RootResponse,
  type SubmitRequest,
  type SubmitResponse,
} from '../gen/managers.ts';

/** The methods of Joining: names, roles and codecs. */
export const joiningMethods: {
  readonly root: RpcMethod<RootRequest, RootResponse>;
  readonly join: RpcMethod<JoinRequest, JoinResponse>;
  readonly reissue: RpcMethod<ReissueRequest, JoinResponse>;
} = {
  root: {
    name: 'Joining/root',
    kind: 'unary',
    roles: ['anyone'],
    encodeRequest: encodeRootRequest,
    decodeRequest: decodeRootRequest,
    encodeResponse: encodeRootResponse,
    decodeResponse: decodeRootResponse,
  },
  join: {
    name: 'Joining/join',
    kind: 'unary',
    roles: ['anyone'],
    encodeRequest: encodeJoinRequest,
    decodeRequest: decodeJoinRequest,
    encodeResponse: encodeJoinResponse,
    decodeResponse: decodeJoinResponse,
  },
  reissue: {
    name: 'Joining/reissue',
    kind: 'unary',
    roles: ['anyone'],
    encodeRequest: encodeReissueRequest,
    decodeRequest: decodeReissueRequest,
    encodeResponse: encodeJoinResponse,
    decodeResponse: decodeJoinResponse,
  },
};

/** Served without a client certificate: the only entry point for a node that has none yet. */
export interface JoiningServer {
  /**
   * Returns the cluster's root CA. The caller must verify it against the digest in its join token
   * before any other call.
   */
  root(request: RootRequest, call: ServerCall): Promise<RootResponse>;
  /**
   * Admits a node and signs its key. Idempotent: the same key yields the same node. Fails with
   * `unauthenticated` for a wrong token, `invalidArgument {field}` for a bad key or address, or
   * with the errors of any cluster write.
   */
  join(request: JoinRequest, call: ServerCall): Promise<JoinResponse>;
  /**
   * Issues a new certificate to a node whose certificate has expired or is from an earlier root.
   * Fails with `unauthenticated` for a bad proof, `notFound` when the node was removed,
   * `failedPrecondition` when the cluster forbids it, and `lostQuorum`.
   */
  reissue(request: ReissueRequest, call: ServerCall): Promise<JoinResponse>;
}

/** Served without a client certificate: the only entry point for a node that has none yet. */
export interface JoiningClient {
  /**
   * Returns the cluster's root CA. The caller must verify it against the digest in its join token
   * before any other call.
   */
  root(
    request: RootRequest,
    options: CallOptions,
  ): Promise<RootResponse>;
  /**
   * Admits a node and signs its key. Idempotent: the same key yields the same node. Fails with
   * `unauthenticated` for a wrong token, `invalidArgument {field}` for a bad key or address, or
   * with the errors of any cluster write.
   */
  join(
    request: JoinRequest,
    options: CallOptions,
  ): Promise<JoinResponse>;
  /**
   * Issues a new certificate to a node whose certificate has expired or is from an earlier root.
   * Fails with `unauthenticated` for a bad proof, `notFound` when the node was removed,
   * `failedPrecondition` when the cluster forbids it, and `lostQuorum`.
   */
  reissue(
    request: ReissueRequest,
    options: CallOptions,
  ): Promise<JoinResponse>;
}

/** Calls Joining over `channel`. */
export function joiningClient(channel: RpcChannel): JoiningClient {
  return {
    root: (request, options) =>
      channel.unary(joiningMethods.root, request, options),
    join: (request, options) =>
      channel.unary(joiningMethods.join, request, options),
    reissue: (request, options) =>
      channel.unary(joiningMethods.reissue, request, options),
  };
}

/** Returns the RPC handlers that serve Joining with `server`. */
export function joiningHandlers(
  server: JoiningServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: joiningMethods.root,
      handle: (request, call) =>
        server.root(request as RootRequest, call),
    },
    {
      kind: 'unary',
      method: joiningMethods.join,
      handle: (request, call) =>
        server.join(request as JoinRequest, call),
    },
    {
      kind: 'unary',
      method: joiningMethods.reissue,
      handle: (request, call) =>
        server.reissue(request as ReissueRequest, call),
    },
  ];
}

/** The methods of Managers: names, roles and codecs. */
export const managersMethods: {
  readonly submit: RpcMethod<SubmitRequest, SubmitResponse>;
  readonly observe: RpcMethod<ObserveRequest, Observation>;
  readonly compare: RpcMethod<CompareRequest, StateCheck>;
  readonly readLogs: RpcMethod<ReadLogsRequest, LogBatch>;
  readonly orderLogs: RpcMethod<OrderLogsRequest, OrderLogsResponse>;
} = {
  submit: {
    name: 'Managers/submit',
    kind: 'unary',
    roles: ['manager'],
    sharesStream: true,
    encodeRequest: encodeSubmitRequest,
    decodeRequest: decodeSubmitRequest,
    encodeResponse: encodeSubmitResponse,
    decodeResponse: decodeSubmitResponse,
  },
  observe: {
    name: 'Managers/observe',
    kind: 'serverStream',
    roles: ['manager'],
    encodeRequest: encodeObserveRequest,
    decodeRequest: decodeObserveRequest,
    encodeResponse: encodeObservation,
    decodeResponse: decodeObservation,
  },
  compare: {
    name: 'Managers/compare',
    kind: 'serverStream',
    roles: ['manager'],
    encodeRequest: encodeCompareRequest,
    decodeRequest: decodeCompareRequest,
    encodeResponse: encodeStateCheck,
    decodeResponse: decodeStateCheck,
  },
  readLogs: {
    name: 'Managers/readLogs',
    kind: 'serverStream',
    roles: ['manager'],
    encodeRequest: encodeReadLogsRequest,
    decodeRequest: decodeReadLogsRequest,
    encodeResponse: encodeLogBatch,
    decodeResponse: decodeLogBatch,
  },
  orderLogs: {
    name: 'Managers/orderLogs',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeOrderLogsRequest,
    decodeRequest: decodeOrderLogsRequest,
    encodeResponse: encodeOrderLogsResponse,
    decodeResponse: decodeOrderLogsResponse,
  },
};

/** RPCs that only managers may call on each other. */
export interface ManagersServer {
  /**
   * Proposes change sets on behalf of a follower. They are not forwarded again: a manager that is
   * not the leader drops them. Each request gets one response, in order.
   */
  submit(request: SubmitRequest, call: ServerCall): Promise<SubmitResponse>;
  /**
   * Streams the liveness of the nodes that have a session with this manager: all of them first,
   * then changes.
   */
  observe(request: ObserveRequest, call: ServerCall): AsyncIterable<Observation>;
  /**
   * Streams this manager's state checksums for each consistency check in the log, starting with the
   * most recent few.
   */
  compare(request: CompareRequest, call: ServerCall): AsyncIterable<StateCheck>;
  /**
   * Streams logs from this manager's nodes to a reader on the calling manager. The first message
   * names the reader, for use in `OrderLogs`. Closing the stream cancels all its subscriptions.
   * Fails with `tooBusy`.
   */
  readLogs(request: ReadLogsRequest, call: ServerCall): AsyncIterable<LogBatch>;
  /**
   * Starts and stops log subscriptions of a `ReadLogs` reader. They reach only nodes connected to
   * this manager. Fails with `notFound` when the reader's stream has ended.
   */
  orderLogs(request: OrderLogsRequest, call: ServerCall): Promise<OrderLogsResponse>;
}

/** RPCs that only managers may call on each other. */
export interface ManagersClient {
  /**
   * Proposes change sets on behalf of a follower. They are not forwarded again: a manager that is
   * not the leader drops them. Each request gets one response, in order.
   */
  submit(
    request: SubmitRequest,
    options: CallOptions,
  ): Promise<SubmitResponse>;
  /**
   * Streams the liveness of the nodes that have a session with this manager: all of them first,
   * then changes.
   */
  observe(
    request: ObserveRequest,
    options: CallOptions,
  ): AsyncIterable<Observation>;
  /**
   * Streams this manager's state checksums for each consistency check in the log, starting with the
   * most recent few.
   */
  compare(
    request: CompareRequest,
    options: CallOptions,
  ): AsyncIterable<StateCheck>;
  /**
   * Streams logs from this manager's nodes to a reader on the calling manager. The first message
   * names the reader, for use in `OrderLogs`. Closing the stream cancels all its subscriptions.
   * Fails with `tooBusy`.
   */
  readLogs(
    request: ReadLogsRequest,
    options: CallOptions,
  ): AsyncIterable<LogBatch>;
  /**
   * Starts and stops log subscriptions of a `ReadLogs` reader. They reach only nodes connected to
   * this manager. Fails with `notFound` when the reader's stream has ended.
   */
  orderLogs(
    request: OrderLogsRequest,
    options: CallOptions,
  ): Promise<OrderLogsResponse>;
}

/** Calls Managers over `channel`. */
export function managersClient(channel: RpcChannel): ManagersClient {
  return {
    submit: (request, options) =>
      channel.unary(managersMethods.submit, request, options),
    observe: (request, options) =>
      channel.serverStream(managersMethods.observe, request, options),
    compare: (request, options) =>
      channel.serverStream(managersMethods.compare, request, options),
    readLogs: (request, options) =>
      channel.serverStream(managersMethods.readLogs, request, options),
    orderLogs: (request, options) =>
      channel.unary(managersMethods.orderLogs, request, options),
  };
}

/** Returns the RPC handlers that serve Managers with `server`. */
export function managersHandlers(
  server: ManagersServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: managersMethods.submit,
      handle: (request, call) =>
        server.submit(request as SubmitRequest, call),
    },
    {
      kind: 'serverStream',
      method: managersMethods.observe,
      handle: (request, call) =>
        server.observe(request as ObserveRequest, call),
    },
    {
      kind: 'serverStream',
      method: managersMethods.compare,
      handle: (request, call) =>
        server.compare(request as CompareRequest, call),
    },
    {
      kind: 'serverStream',
      method: managersMethods.readLogs,
      handle: (request, call) =>
        server.readLogs(request as ReadLogsRequest, call),
    },
    {
      kind: 'unary',
      method: managersMethods.orderLogs,
      handle: (request, call) =>
        server.orderLogs(request as OrderLogsRequest, call),
    },
  ];
}

/** The methods of Certificates: names, roles and codecs. */
export const certificatesMethods: {
  readonly renew: RpcMethod<RenewRequest, JoinResponse>;
} = {
  renew: {
    name: 'Certificates/renew',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeRenewRequest,
    decodeRequest: decodeRenewRequest,
    encodeResponse: encodeJoinResponse,
    decodeResponse: decodeJoinResponse,
  },
};

/** Renews the certificate of a node that belongs to the cluster. */
export interface CertificatesServer {
  /** Signs the caller's key for the role that the cluster gives the caller now. Fails as `Joining.Join`. */
  renew(request: RenewRequest, call: ServerCall): Promise<JoinResponse>;
}

/** Renews the certificate of a node that belongs to the cluster. */
export interface CertificatesClient {
  /** Signs the caller's key for the role that the cluster gives the caller now. Fails as `Joining.Join`. */
  renew(
    request: RenewRequest,
    options: CallOptions,
  ): Promise<JoinResponse>;
}

/** Calls Certificates over `channel`. */
export function certificatesClient(channel: RpcChannel): CertificatesClient {
  return {
    renew: (request, options) =>
      channel.unary(certificatesMethods.renew, request, options),
  };
}

/** Returns the RPC handlers that serve Certificates with `server`. */
export function certificatesHandlers(
  server: CertificatesServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: certificatesMethods.renew,
      handle: (request, call) =>
        server.renew(request as RenewRequest, call),
    },
  ];
}

/** The methods of Nodes: names, roles and codecs. */
export const nodesMethods: {
  readonly move: RpcMethod<MoveRequest, MoveResponse>;
} = {
  move: {
    name: 'Nodes/move',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeMoveRequest,
    decodeRequest: decodeMoveRequest,
    encodeResponse: encodeMoveResponse,
    decodeResponse: decodeMoveResponse,
  },
};

/** RPCs with which a node updates its own record outside a dispatcher session. */
export interface NodesServer {
  /**
   * Reports the caller's new address and returns once it is stored. If the caller is a manager, the
   * receiver uses the address at once, even while the cluster cannot write. Fails as
   * `Joining.Join`.
   */
  move(request: MoveRequest, call: ServerCall): Promise<MoveResponse>;
}

/** RPCs with which a node updates its own record outside a dispatcher session. */
export interface NodesClient {
  /**
   * Reports the caller's new address and returns once it is stored. If the caller is a manager, the
   * receiver uses the address at once, even while the cluster cannot write. Fails as
   * `Joining.Join`.
   */
  move(
    request: MoveRequest,
    options: CallOptions,
  ): Promise<MoveResponse>;
}

/** Calls Nodes over `channel`. */
export function nodesClient(channel: RpcChannel): NodesClient {
  return {
    move: (request, options) =>
      channel.unary(nodesMethods.move, request, options),
  };
}

/** Returns the RPC handlers that serve Nodes with `server`. */
export function nodesHandlers(
  server: NodesServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: nodesMethods.move,
      handle: (request, call) =>
        server.move(request as MoveRequest, call),
    },
  ];
}
