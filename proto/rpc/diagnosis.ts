// Generated from proto/diagnosis.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  type CollectProbesResponse,
  type CollectTrafficResponse,
  decodeCollectProbesResponse,
  decodeCollectTrafficResponse,
  decodeHostFacts,
  decodeInspectRequest,
  decodeProbeRun,
  decodeRecordProbesResponse,
  decodeSendProbesRequest,
  decodeSendProbesResponse,
  decodeSendTrafficResponse,
  decodeTraceTrafficRequest,
  decodeTraceTrafficResponse,
  encodeCollectProbesResponse,
  encodeCollectTrafficResponse,
  encodeHostFacts,
  encodeInspectRequest,
  encodeProbeRun,
  encodeRecordProbesResponse,
  encodeSendProbesRequest,
  encodeSendProbesResponse,
  encodeSendTrafficResponse,
  encodeTraceTrafficRequest,
  encodeTraceTrafficResponse,
  type HostFacts,
  type InspectRequest,
  type ProbeRun,
  type RecordProbesResponse,
  type SendProbesRequest,
  type SendProbesResponse,
  type SendTrafficResponse,
  type TraceTrafficRequest,
  type TraceTrafficResponse,
} from '../gen/diagnosis.ts';

/** The methods of Diagnosis: names, roles and codecs. */
export const diagnosisMethods: {
  readonly inspect: RpcMethod<InspectRequest, HostFacts>;
  readonly recordProbes: RpcMethod<ProbeRun, RecordProbesResponse>;
  readonly sendProbes: RpcMethod<SendProbesRequest, SendProbesResponse>;
  readonly collectProbes: RpcMethod<ProbeRun, CollectProbesResponse>;
  readonly traceTraffic: RpcMethod<TraceTrafficRequest, TraceTrafficResponse>;
  readonly sendTraffic: RpcMethod<ProbeRun, SendTrafficResponse>;
  readonly collectTraffic: RpcMethod<ProbeRun, CollectTrafficResponse>;
} = {
  inspect: {
    name: 'Diagnosis/inspect',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeInspectRequest,
    decodeRequest: decodeInspectRequest,
    encodeResponse: encodeHostFacts,
    decodeResponse: decodeHostFacts,
  },
  recordProbes: {
    name: 'Diagnosis/recordProbes',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeProbeRun,
    decodeRequest: decodeProbeRun,
    encodeResponse: encodeRecordProbesResponse,
    decodeResponse: decodeRecordProbesResponse,
  },
  sendProbes: {
    name: 'Diagnosis/sendProbes',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeSendProbesRequest,
    decodeRequest: decodeSendProbesRequest,
    encodeResponse: encodeSendProbesResponse,
    decodeResponse: decodeSendProbesResponse,
  },
  collectProbes: {
    name: 'Diagnosis/collectProbes',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeProbeRun,
    decodeRequest: decodeProbeRun,
    encodeResponse: encodeCollectProbesResponse,
    decodeResponse: decodeCollectProbesResponse,
  },
  traceTraffic: {
    name: 'Diagnosis/traceTraffic',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeTraceTrafficRequest,
    decodeRequest: decodeTraceTrafficRequest,
    encodeResponse: encodeTraceTrafficResponse,
    decodeResponse: decodeTraceTrafficResponse,
  },
  sendTraffic: {
    name: 'Diagnosis/sendTraffic',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeProbeRun,
    decodeRequest: decodeProbeRun,
    encodeResponse: encodeSendTrafficResponse,
    decodeResponse: decodeSendTrafficResponse,
  },
  collectTraffic: {
    name: 'Diagnosis/collectTraffic',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeProbeRun,
    decodeRequest: decodeProbeRun,
    encodeResponse: encodeCollectTrafficResponse,
    decodeResponse: decodeCollectTrafficResponse,
  },
};

/** Served by every node, through `NodeCalls`. */
export interface DiagnosisServer {
  /** The state of the node's host. A part that cannot be read carries its own error. */
  inspect(request: InspectRequest, call: ServerCall): Promise<HostFacts>;
  /** Starts to record the UDP probes of one run. The recording ends with `CollectProbes`, or after `doctorRecordingMs`. */
  recordProbes(request: ProbeRun, call: ServerCall): Promise<RecordProbesResponse>;
  /** Sends probes of several sizes to each target. */
  sendProbes(request: SendProbesRequest, call: ServerCall): Promise<SendProbesResponse>;
  /** Ends the recording. Fails with `notFound` when it has ended already. */
  collectProbes(request: ProbeRun, call: ServerCall): Promise<CollectProbesResponse>;
  /**
   * Sets up the trial network and starts to trace the probes that take the path of containers' packets. Both end with `CollectTraffic`, or
   * after `doctorRecordingMs`.
   */
  traceTraffic(request: TraceTrafficRequest, call: ServerCall): Promise<TraceTrafficResponse>;
  /** Sends the probes from the trial network and from the node's containers. */
  sendTraffic(request: ProbeRun, call: ServerCall): Promise<SendTrafficResponse>;
  collectTraffic(request: ProbeRun, call: ServerCall): Promise<CollectTrafficResponse>;
}

/** Served by every node, through `NodeCalls`. */
export interface DiagnosisClient {
  /** The state of the node's host. A part that cannot be read carries its own error. */
  inspect(
    request: InspectRequest,
    options: CallOptions,
  ): Promise<HostFacts>;
  /** Starts to record the UDP probes of one run. The recording ends with `CollectProbes`, or after `doctorRecordingMs`. */
  recordProbes(
    request: ProbeRun,
    options: CallOptions,
  ): Promise<RecordProbesResponse>;
  /** Sends probes of several sizes to each target. */
  sendProbes(
    request: SendProbesRequest,
    options: CallOptions,
  ): Promise<SendProbesResponse>;
  /** Ends the recording. Fails with `notFound` when it has ended already. */
  collectProbes(
    request: ProbeRun,
    options: CallOptions,
  ): Promise<CollectProbesResponse>;
  /**
   * Sets up the trial network and starts to trace the probes that take the path of containers' packets. Both end with `CollectTraffic`, or
   * after `doctorRecordingMs`.
   */
  traceTraffic(
    request: TraceTrafficRequest,
    options: CallOptions,
  ): Promise<TraceTrafficResponse>;
  /** Sends the probes from the trial network and from the node's containers. */
  sendTraffic(
    request: ProbeRun,
    options: CallOptions,
  ): Promise<SendTrafficResponse>;
  collectTraffic(
    request: ProbeRun,
    options: CallOptions,
  ): Promise<CollectTrafficResponse>;
}

/** Calls Diagnosis over `channel`. */
export function diagnosisClient(channel: RpcChannel): DiagnosisClient {
  return {
    inspect: (request, options) =>
      channel.unary(diagnosisMethods.inspect, request, options),
    recordProbes: (request, options) =>
      channel.unary(diagnosisMethods.recordProbes, request, options),
    sendProbes: (request, options) =>
      channel.unary(diagnosisMethods.sendProbes, request, options),
    collectProbes: (request, options) =>
      channel.unary(diagnosisMethods.collectProbes, request, options),
    traceTraffic: (request, options) =>
      channel.unary(diagnosisMethods.traceTraffic, request, options),
    sendTraffic: (request, options) =>
      channel.unary(diagnosisMethods.sendTraffic, request, options),
    collectTraffic: (request, options) =>
      channel.unary(diagnosisMethods.collectTraffic, request, options),
  };
}

/** Returns the RPC handlers that serve Diagnosis with `server`. */
export function diagnosisHandlers(
  server: DiagnosisServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: diagnosisMethods.inspect,
      handle: (request, call) =>
        server.inspect(request as InspectRequest, call),
    },
    {
      kind: 'unary',
      method: diagnosisMethods.recordProbes,
      handle: (request, call) =>
        server.recordProbes(request as ProbeRun, call),
    },
    {
      kind: 'unary',
      method: diagnosisMethods.sendProbes,
      handle: (request, call) =>
        server.sendProbes(request as SendProbesRequest, call),
    },
    {
      kind: 'unary',
      method: diagnosisMethods.collectProbes,
      handle: (request, call) =>
        server.collectProbes(request as ProbeRun, call),
    },
    {
      kind: 'unary',
      method: diagnosisMethods.traceTraffic,
      handle: (request, call) =>
        server.traceTraffic(request as TraceTrafficRequest, call),
    },
    {
      kind: 'unary',
      method: diagnosisMethods.sendTraffic,
      handle: (request, call) =>
        server.sendTraffic(request as ProbeRun, call),
    },
    {
      kind: 'unary',
      method: diagnosisMethods.collectTraffic,
      handle: (request, call) =>
        server.collectTraffic(request as ProbeRun, call),
    },
  ];
}
