// Generated from proto/streams.proto by `npm run generate`: change that, not this.
import { type Draft, noBytes, Reader, Writer } from './wire.ts';

/** The node that opened a stream. */
export interface StreamCaller {
  readonly nodeId: string;
  readonly isManager: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StreamCaller of `fields`, with defaults for the rest. */
export function newStreamCaller(fields: Partial<StreamCaller> = {}): StreamCaller {
  const value: StreamCaller = {
    nodeId: fields.nodeId ?? '',
    isManager: fields.isManager ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStreamCaller(value: StreamCaller): Uint8Array {
  const writer = new Writer();
  writeStreamCaller(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStreamCaller(bytes: Uint8Array): StreamCaller {
  return readStreamCaller(new Reader(bytes, 'StreamCaller'));
}

export function writeStreamCaller(writer: Writer, value: StreamCaller): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.isManager) writer.bool(16, value.isManager);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const streamCallerFields: readonly number[] = [1, 2];

export function readStreamCaller(reader: Reader): StreamCaller {
  const value: Draft<StreamCaller> = {
    nodeId: '',
    isManager: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 16:
        value.isManager = reader.bool('isManager');
        break;
      default:
        unknown = reader.skip(tag, streamCallerFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ConnectStreamRequest {
  readonly streamId: string;
  readonly handler: string;
  readonly request: Uint8Array;
  readonly caller: StreamCaller | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ConnectStreamRequest of `fields`, with defaults for the rest. */
export function newConnectStreamRequest(fields: Partial<ConnectStreamRequest> = {}): ConnectStreamRequest {
  const value: ConnectStreamRequest = {
    streamId: fields.streamId ?? '',
    handler: fields.handler ?? '',
    request: fields.request ?? noBytes,
    caller: fields.caller,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeConnectStreamRequest(value: ConnectStreamRequest): Uint8Array {
  const writer = new Writer();
  writeConnectStreamRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeConnectStreamRequest(bytes: Uint8Array): ConnectStreamRequest {
  return readConnectStreamRequest(new Reader(bytes, 'ConnectStreamRequest'));
}

export function writeConnectStreamRequest(writer: Writer, value: ConnectStreamRequest): void {
  if (value.streamId !== '') writer.string(10, value.streamId);
  if (value.handler !== '') writer.string(18, value.handler);
  if (value.request.length > 0) writer.bytes(26, value.request);
  if (value.caller !== undefined) {
    const mark = writer.begin(34);
    writeStreamCaller(writer, value.caller);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const connectStreamRequestFields: readonly number[] = [1, 2, 3, 4];

export function readConnectStreamRequest(reader: Reader): ConnectStreamRequest {
  const value: Draft<ConnectStreamRequest> = {
    streamId: '',
    handler: '',
    request: noBytes,
    caller: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.streamId = reader.string('streamId');
        break;
      case 18:
        value.handler = reader.string('handler');
        break;
      case 26:
        value.request = reader.bytes('request');
        break;
      case 34: {
        const outerEnd = reader.enter('caller');
        value.caller = readStreamCaller(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, connectStreamRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ConnectStreamResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ConnectStreamResponse of `fields`, with defaults for the rest. */
export function newConnectStreamResponse(fields: Partial<ConnectStreamResponse> = {}): ConnectStreamResponse {
  const value: ConnectStreamResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeConnectStreamResponse(value: ConnectStreamResponse): Uint8Array {
  const writer = new Writer();
  writeConnectStreamResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeConnectStreamResponse(bytes: Uint8Array): ConnectStreamResponse {
  return readConnectStreamResponse(new Reader(bytes, 'ConnectStreamResponse'));
}

export function writeConnectStreamResponse(writer: Writer, value: ConnectStreamResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const connectStreamResponseFields: readonly number[] = [];

export function readConnectStreamResponse(reader: Reader): ConnectStreamResponse {
  const value: Draft<ConnectStreamResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, connectStreamResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The first frame on a connection to a manager. */
export interface StreamHello {
  /** Set by a node that responds to `ConnectStream`. Otherwise the other fields ask for a new stream. */
  readonly streamId: string;
  /** Empty for a handler of the manager itself. */
  readonly nodeId: string;
  readonly handler: string;
  readonly request: Uint8Array;
  /** Set by a manager that forwards the request to the manager with the node's session. One hop. */
  readonly caller: StreamCaller | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StreamHello of `fields`, with defaults for the rest. */
export function newStreamHello(fields: Partial<StreamHello> = {}): StreamHello {
  const value: StreamHello = {
    streamId: fields.streamId ?? '',
    nodeId: fields.nodeId ?? '',
    handler: fields.handler ?? '',
    request: fields.request ?? noBytes,
    caller: fields.caller,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStreamHello(value: StreamHello): Uint8Array {
  const writer = new Writer();
  writeStreamHello(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStreamHello(bytes: Uint8Array): StreamHello {
  return readStreamHello(new Reader(bytes, 'StreamHello'));
}

export function writeStreamHello(writer: Writer, value: StreamHello): void {
  if (value.streamId !== '') writer.string(10, value.streamId);
  if (value.nodeId !== '') writer.string(18, value.nodeId);
  if (value.handler !== '') writer.string(26, value.handler);
  if (value.request.length > 0) writer.bytes(34, value.request);
  if (value.caller !== undefined) {
    const mark = writer.begin(42);
    writeStreamCaller(writer, value.caller);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const streamHelloFields: readonly number[] = [1, 2, 3, 4, 5];

export function readStreamHello(reader: Reader): StreamHello {
  const value: Draft<StreamHello> = {
    streamId: '',
    nodeId: '',
    handler: '',
    request: noBytes,
    caller: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.streamId = reader.string('streamId');
        break;
      case 18:
        value.nodeId = reader.string('nodeId');
        break;
      case 26:
        value.handler = reader.string('handler');
        break;
      case 34:
        value.request = reader.bytes('request');
        break;
      case 42: {
        const outerEnd = reader.enter('caller');
        value.caller = readStreamCaller(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, streamHelloFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The last frame of a stream. */
export interface StreamClose {
  /** The code of a `ShoalError`; empty if the stream ended normally. */
  readonly errorCode: string;
  readonly errorMessage: string;
  /** The node's session has ended, so the same request may succeed in its next one. */
  readonly isCutOff: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StreamClose of `fields`, with defaults for the rest. */
export function newStreamClose(fields: Partial<StreamClose> = {}): StreamClose {
  const value: StreamClose = {
    errorCode: fields.errorCode ?? '',
    errorMessage: fields.errorMessage ?? '',
    isCutOff: fields.isCutOff ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStreamClose(value: StreamClose): Uint8Array {
  const writer = new Writer();
  writeStreamClose(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStreamClose(bytes: Uint8Array): StreamClose {
  return readStreamClose(new Reader(bytes, 'StreamClose'));
}

export function writeStreamClose(writer: Writer, value: StreamClose): void {
  if (value.errorCode !== '') writer.string(10, value.errorCode);
  if (value.errorMessage !== '') writer.string(18, value.errorMessage);
  if (value.isCutOff) writer.bool(24, value.isCutOff);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const streamCloseFields: readonly number[] = [1, 2, 3];

export function readStreamClose(reader: Reader): StreamClose {
  const value: Draft<StreamClose> = {
    errorCode: '',
    errorMessage: '',
    isCutOff: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.errorCode = reader.string('errorCode');
        break;
      case 18:
        value.errorMessage = reader.string('errorMessage');
        break;
      case 24:
        value.isCutOff = reader.bool('isCutOff');
        break;
      default:
        unknown = reader.skip(tag, streamCloseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
