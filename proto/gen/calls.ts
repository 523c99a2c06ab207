// Generated from proto/calls.proto by `npm run generate`: change that, not this.
import { type Draft, noBytes, Reader, Writer } from './wire.ts';

export interface ListenCallsRequest {
  readonly sessionId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ListenCallsRequest of `fields`, with defaults for the rest. */
export function newListenCallsRequest(fields: Partial<ListenCallsRequest> = {}): ListenCallsRequest {
  const value: ListenCallsRequest = {
    sessionId: fields.sessionId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeListenCallsRequest(value: ListenCallsRequest): Uint8Array {
  const writer = new Writer();
  writeListenCallsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeListenCallsRequest(bytes: Uint8Array): ListenCallsRequest {
  return readListenCallsRequest(new Reader(bytes, 'ListenCallsRequest'));
}

export function writeListenCallsRequest(writer: Writer, value: ListenCallsRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const listenCallsRequestFields: readonly number[] = [1];

export function readListenCallsRequest(reader: Reader): ListenCallsRequest {
  const value: Draft<ListenCallsRequest> = {
    sessionId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sessionId = reader.string('sessionId');
        break;
      default:
        unknown = reader.skip(tag, listenCallsRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NodeCall {
  readonly callId: string;
  /** `Service/method` of a unary method. */
  readonly method: string;
  readonly request: Uint8Array;
  /** The node abandons the call this long after it has arrived. */
  readonly deadlineMs: number;
  /** The manager that made the call. */
  readonly managerId: string;
  readonly clusterId: string;
  /** The manager waits longer if the node answers with `is_working`. */
  readonly mayExtend: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeCall of `fields`, with defaults for the rest. */
export function newNodeCall(fields: Partial<NodeCall> = {}): NodeCall {
  const value: NodeCall = {
    callId: fields.callId ?? '',
    method: fields.method ?? '',
    request: fields.request ?? noBytes,
    deadlineMs: fields.deadlineMs ?? 0,
    managerId: fields.managerId ?? '',
    clusterId: fields.clusterId ?? '',
    mayExtend: fields.mayExtend ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeCall(value: NodeCall): Uint8Array {
  const writer = new Writer();
  writeNodeCall(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeCall(bytes: Uint8Array): NodeCall {
  return readNodeCall(new Reader(bytes, 'NodeCall'));
}

export function writeNodeCall(writer: Writer, value: NodeCall): void {
  if (value.callId !== '') writer.string(10, value.callId);
  if (value.method !== '') writer.string(18, value.method);
  if (value.request.length > 0) writer.bytes(26, value.request);
  if (value.deadlineMs !== 0) writer.uint32(32, value.deadlineMs, 'NodeCall.deadlineMs');
  if (value.managerId !== '') writer.string(42, value.managerId);
  if (value.clusterId !== '') writer.string(50, value.clusterId);
  if (value.mayExtend) writer.bool(56, value.mayExtend);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeCallFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readNodeCall(reader: Reader): NodeCall {
  const value: Draft<NodeCall> = {
    callId: '',
    method: '',
    request: noBytes,
    deadlineMs: 0,
    managerId: '',
    clusterId: '',
    mayExtend: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.callId = reader.string('callId');
        break;
      case 18:
        value.method = reader.string('method');
        break;
      case 26:
        value.request = reader.bytes('request');
        break;
      case 32:
        value.deadlineMs = reader.uint32('deadlineMs');
        break;
      case 42:
        value.managerId = reader.string('managerId');
        break;
      case 50:
        value.clusterId = reader.string('clusterId');
        break;
      case 56:
        value.mayExtend = reader.bool('mayExtend');
        break;
      default:
        unknown = reader.skip(tag, nodeCallFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CallResult {
  readonly response: Uint8Array;
  /** The code of a `ShoalError`; empty when the call succeeded. */
  readonly errorCode: string;
  readonly errorMessage: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CallResult of `fields`, with defaults for the rest. */
export function newCallResult(fields: Partial<CallResult> = {}): CallResult {
  const value: CallResult = {
    response: fields.response ?? noBytes,
    errorCode: fields.errorCode ?? '',
    errorMessage: fields.errorMessage ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCallResult(value: CallResult): Uint8Array {
  const writer = new Writer();
  writeCallResult(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCallResult(bytes: Uint8Array): CallResult {
  return readCallResult(new Reader(bytes, 'CallResult'));
}

export function writeCallResult(writer: Writer, value: CallResult): void {
  if (value.response.length > 0) writer.bytes(10, value.response);
  if (value.errorCode !== '') writer.string(18, value.errorCode);
  if (value.errorMessage !== '') writer.string(26, value.errorMessage);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const callResultFields: readonly number[] = [1, 2, 3];

export function readCallResult(reader: Reader): CallResult {
  const value: Draft<CallResult> = {
    response: noBytes,
    errorCode: '',
    errorMessage: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.response = reader.bytes('response');
        break;
      case 18:
        value.errorCode = reader.string('errorCode');
        break;
      case 26:
        value.errorMessage = reader.string('errorMessage');
        break;
      default:
        unknown = reader.skip(tag, callResultFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AnswerCallRequest {
  readonly sessionId: string;
  readonly callId: string;
  readonly result: CallResult | undefined;
  /** Instead of a result: the node is short of CPU and needs more time. Only for a call with `may_extend`. */
  readonly isWorking: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AnswerCallRequest of `fields`, with defaults for the rest. */
export function newAnswerCallRequest(fields: Partial<AnswerCallRequest> = {}): AnswerCallRequest {
  const value: AnswerCallRequest = {
    sessionId: fields.sessionId ?? '',
    callId: fields.callId ?? '',
    result: fields.result,
    isWorking: fields.isWorking ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAnswerCallRequest(value: AnswerCallRequest): Uint8Array {
  const writer = new Writer();
  writeAnswerCallRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAnswerCallRequest(bytes: Uint8Array): AnswerCallRequest {
  return readAnswerCallRequest(new Reader(bytes, 'AnswerCallRequest'));
}

export function writeAnswerCallRequest(writer: Writer, value: AnswerCallRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.callId !== '') writer.string(18, value.callId);
  if (value.result !== undefined) {
    const mark = writer.begin(26);
    writeCallResult(writer, value.result);
    writer.finish(mark);
  }
  if (value.isWorking) writer.bool(32, value.isWorking);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const answerCallRequestFields: readonly number[] = [1, 2, 3, 4];

export function readAnswerCallRequest(reader: Reader): AnswerCallRequest {
  const value: Draft<AnswerCallRequest> = {
    sessionId: '',
    callId: '',
    result: undefined,
    isWorking: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sessionId = reader.string('sessionId');
        break;
      case 18:
        value.callId = reader.string('callId');
        break;
      case 26: {
        const outerEnd = reader.enter('result');
        value.result = readCallResult(reader);
        reader.leave(outerEnd);
        break;
      }
      case 32:
        value.isWorking = reader.bool('isWorking');
        break;
      default:
        unknown = reader.skip(tag, answerCallRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AnswerCallResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AnswerCallResponse of `fields`, with defaults for the rest. */
export function newAnswerCallResponse(fields: Partial<AnswerCallResponse> = {}): AnswerCallResponse {
  const value: AnswerCallResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAnswerCallResponse(value: AnswerCallResponse): Uint8Array {
  const writer = new Writer();
  writeAnswerCallResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAnswerCallResponse(bytes: Uint8Array): AnswerCallResponse {
  return readAnswerCallResponse(new Reader(bytes, 'AnswerCallResponse'));
}

export function writeAnswerCallResponse(writer: Writer, value: AnswerCallResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const answerCallResponseFields: readonly number[] = [];

export function readAnswerCallResponse(reader: Reader): AnswerCallResponse {
  const value: Draft<AnswerCallResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, answerCallResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ForwardCallRequest {
  readonly nodeId: string;
  readonly call: NodeCall | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ForwardCallRequest of `fields`, with defaults for the rest. */
export function newForwardCallRequest(fields: Partial<ForwardCallRequest> = {}): ForwardCallRequest {
  const value: ForwardCallRequest = {
    nodeId: fields.nodeId ?? '',
    call: fields.call,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeForwardCallRequest(value: ForwardCallRequest): Uint8Array {
  const writer = new Writer();
  writeForwardCallRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeForwardCallRequest(bytes: Uint8Array): ForwardCallRequest {
  return readForwardCallRequest(new Reader(bytes, 'ForwardCallRequest'));
}

export function writeForwardCallRequest(writer: Writer, value: ForwardCallRequest): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.call !== undefined) {
    const mark = writer.begin(18);
    writeNodeCall(writer, value.call);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const forwardCallRequestFields: readonly number[] = [1, 2];

export function readForwardCallRequest(reader: Reader): ForwardCallRequest {
  const value: Draft<ForwardCallRequest> = {
    nodeId: '',
    call: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 18: {
        const outerEnd = reader.enter('call');
        value.call = readNodeCall(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, forwardCallRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
