// Generated from proto/containers.proto by `npm run generate`: change that, not this.
import { type Draft, noBytes, noEntries, Reader, Writer } from './wire.ts';

export interface ContainerRequest {
  /** A key of `containerOperations`. The node builds the engine's path itself. */
  readonly operation: string;
  readonly taskId: string;
  /** The id of the container, or of the exec for the operations on an exec. */
  readonly id: string;
  /** The client's API version, such as `1.41`; empty if it gave none. */
  readonly apiVersion: string;
  readonly query: string;
  readonly contentType: string;
  /** The body of an exec's start. There the stream carries the process's input instead. */
  readonly startOptions: Uint8Array;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ContainerRequest of `fields`, with defaults for the rest. */
export function newContainerRequest(fields: Partial<ContainerRequest> = {}): ContainerRequest {
  const value: ContainerRequest = {
    operation: fields.operation ?? '',
    taskId: fields.taskId ?? '',
    id: fields.id ?? '',
    apiVersion: fields.apiVersion ?? '',
    query: fields.query ?? '',
    contentType: fields.contentType ?? '',
    startOptions: fields.startOptions ?? noBytes,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeContainerRequest(value: ContainerRequest): Uint8Array {
  const writer = new Writer();
  writeContainerRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeContainerRequest(bytes: Uint8Array): ContainerRequest {
  return readContainerRequest(new Reader(bytes, 'ContainerRequest'));
}

export function writeContainerRequest(writer: Writer, value: ContainerRequest): void {
  if (value.operation !== '') writer.string(10, value.operation);
  if (value.taskId !== '') writer.string(18, value.taskId);
  if (value.id !== '') writer.string(26, value.id);
  if (value.apiVersion !== '') writer.string(34, value.apiVersion);
  if (value.query !== '') writer.string(42, value.query);
  if (value.contentType !== '') writer.string(50, value.contentType);
  if (value.startOptions.length > 0) writer.bytes(58, value.startOptions);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const containerRequestFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readContainerRequest(reader: Reader): ContainerRequest {
  const value: Draft<ContainerRequest> = {
    operation: '',
    taskId: '',
    id: '',
    apiVersion: '',
    query: '',
    contentType: '',
    startOptions: noBytes,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.operation = reader.string('operation');
        break;
      case 18:
        value.taskId = reader.string('taskId');
        break;
      case 26:
        value.id = reader.string('id');
        break;
      case 34:
        value.apiVersion = reader.string('apiVersion');
        break;
      case 42:
        value.query = reader.string('query');
        break;
      case 50:
        value.contentType = reader.string('contentType');
        break;
      case 58:
        value.startOptions = reader.bytes('startOptions');
        break;
      default:
        unknown = reader.skip(tag, containerRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ContainerResponse {
  /** After 101 the stream carries the raw input and output of an exec. */
  readonly status: number;
  readonly headers: ReadonlyMap<string, string>;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ContainerResponse of `fields`, with defaults for the rest. */
export function newContainerResponse(fields: Partial<ContainerResponse> = {}): ContainerResponse {
  const value: ContainerResponse = {
    status: fields.status ?? 0,
    headers: fields.headers ?? noEntries,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeContainerResponse(value: ContainerResponse): Uint8Array {
  const writer = new Writer();
  writeContainerResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeContainerResponse(bytes: Uint8Array): ContainerResponse {
  return readContainerResponse(new Reader(bytes, 'ContainerResponse'));
}

export function writeContainerResponse(writer: Writer, value: ContainerResponse): void {
  if (value.status !== 0) writer.uint32(8, value.status, 'ContainerResponse.status');
  writer.stringMap(18, value.headers);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const containerResponseFields: readonly number[] = [1, 2];

export function readContainerResponse(reader: Reader): ContainerResponse {
  const value: Draft<ContainerResponse> = {
    status: 0,
    headers: noEntries,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.status = reader.uint32('status');
        break;
      case 18:
        value.headers = reader.stringEntry('headers', value.headers);
        break;
      default:
        unknown = reader.skip(tag, containerResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * The request of the stream handler `task-port`, which connects to a TCP port of a task's container. The node finds the address itself.
 * It writes one byte once it is connected, and the stream then carries the connection.
 */
export interface PortRequest {
  readonly taskId: string;
  readonly containerId: string;
  readonly port: number;
  /** The node only checks that something listens, writes the byte and ends the stream. */
  readonly isCheck: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PortRequest of `fields`, with defaults for the rest. */
export function newPortRequest(fields: Partial<PortRequest> = {}): PortRequest {
  const value: PortRequest = {
    taskId: fields.taskId ?? '',
    containerId: fields.containerId ?? '',
    port: fields.port ?? 0,
    isCheck: fields.isCheck ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePortRequest(value: PortRequest): Uint8Array {
  const writer = new Writer();
  writePortRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePortRequest(bytes: Uint8Array): PortRequest {
  return readPortRequest(new Reader(bytes, 'PortRequest'));
}

export function writePortRequest(writer: Writer, value: PortRequest): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.containerId !== '') writer.string(18, value.containerId);
  if (value.port !== 0) writer.uint32(24, value.port, 'PortRequest.port');
  if (value.isCheck) writer.bool(32, value.isCheck);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const portRequestFields: readonly number[] = [1, 2, 3, 4];

export function readPortRequest(reader: Reader): PortRequest {
  const value: Draft<PortRequest> = {
    taskId: '',
    containerId: '',
    port: 0,
    isCheck: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 18:
        value.containerId = reader.string('containerId');
        break;
      case 24:
        value.port = reader.uint32('port');
        break;
      case 32:
        value.isCheck = reader.bool('isCheck');
        break;
      default:
        unknown = reader.skip(tag, portRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
