// Generated from proto/logs.proto by `npm run generate`: change that, not this.
import { type Draft, noBytes, noItems, Reader, Writer } from './wire.ts';

export const LogSource = {
  stdout: 0,
  stderr: 1,
} as const;
export type LogSource = (typeof LogSource)[keyof typeof LogSource];

/** Key of `logSource` in `LogSource`; the number itself when this version does not know it. */
export function logSourceName(logSource: number): string {
  switch (logSource) {
    case 0:
      return 'stdout';
    case 1:
      return 'stderr';
    default:
      return String(logSource);
  }
}

export const LogVerdict = {
  /** The batch was accepted; send the next one. */
  accepted: 0,
  /**
   * Backpressure: the batch was not accepted. Send an empty request to wait for space, then resend
   * it.
   */
  later: 1,
  /** The subscription was cancelled; stop sending. */
  cancelled: 2,
} as const;
export type LogVerdict = (typeof LogVerdict)[keyof typeof LogVerdict];

/** Key of `logVerdict` in `LogVerdict`; the number itself when this version does not know it. */
export function logVerdictName(logVerdict: number): string {
  switch (logVerdict) {
    case 0:
      return 'accepted';
    case 1:
      return 'later';
    case 2:
      return 'cancelled';
    default:
      return String(logVerdict);
  }
}

export interface ListenLogsRequest {
  readonly sessionId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ListenLogsRequest of `fields`, with defaults for the rest. */
export function newListenLogsRequest(fields: Partial<ListenLogsRequest> = {}): ListenLogsRequest {
  const value: ListenLogsRequest = {
    sessionId: fields.sessionId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeListenLogsRequest(value: ListenLogsRequest): Uint8Array {
  const writer = new Writer();
  writeListenLogsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeListenLogsRequest(bytes: Uint8Array): ListenLogsRequest {
  return readListenLogsRequest(new Reader(bytes, 'ListenLogsRequest'));
}

export function writeListenLogsRequest(writer: Writer, value: ListenLogsRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const listenLogsRequestFields: readonly number[] = [1];

export function readListenLogsRequest(reader: Reader): ListenLogsRequest {
  const value: Draft<ListenLogsRequest> = {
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
        unknown = reader.skip(tag, listenLogsRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export type LogOrderOrder =
  | { readonly kind: 'start'; readonly value: LogRead }
  | { readonly kind: 'stop'; readonly value: LogStop };

export interface LogOrder {
  readonly readId: string;
  readonly order: LogOrderOrder | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogOrder of `fields`, with defaults for the rest. */
export function newLogOrder(fields: Partial<LogOrder> = {}): LogOrder {
  const value: LogOrder = {
    readId: fields.readId ?? '',
    order: fields.order,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogOrder(value: LogOrder): Uint8Array {
  const writer = new Writer();
  writeLogOrder(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogOrder(bytes: Uint8Array): LogOrder {
  return readLogOrder(new Reader(bytes, 'LogOrder'));
}

export function writeLogOrder(writer: Writer, value: LogOrder): void {
  if (value.readId !== '') writer.string(10, value.readId);
  switch (value.order?.kind) {
    case 'start': {
      const mark = writer.begin(18);
      writeLogRead(writer, value.order.value);
      writer.finish(mark);
      break;
    }
    case 'stop': {
      const mark = writer.begin(26);
      writeLogStop(writer, value.order.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logOrderFields: readonly number[] = [1, 2, 3];

export function readLogOrder(reader: Reader): LogOrder {
  const value: Draft<LogOrder> = {
    readId: '',
    order: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.readId = reader.string('readId');
        break;
      case 18: {
        const outerEnd = reader.enter('start');
        value.order = { kind: 'start', value: readLogRead(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('stop');
        value.order = { kind: 'stop', value: readLogStop(reader) };
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, logOrderFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A subscription to one task's log. */
export interface LogRead {
  readonly taskId: string;
  /** The container has a TTY, so the engine returns its output as a single stream. */
  readonly tty: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  /** Keep streaming until the container exits. */
  readonly follow: boolean;
  /** Return only lines since this Unix time, given as `seconds.nanoseconds`; empty = all. */
  readonly since: string;
  /** Number of lines to return from the end of the log; -1 = all. */
  readonly tail: number;
  /** Resume point (RFC 3339): lines up to this time were already delivered. Empty = none were. */
  readonly after: string;
  /** Sequence number of the next batch. */
  readonly sequence: number;
  /**
   * Return only lines that contain this text, in any case, and that are not later than `until`
   * (RFC 3339); empty = all.
   */
  readonly text: string;
  readonly until: string;
  /**
   * Return only the log's first line, and only if it is after `since` and the log has filled its
   * files. `tail` is 0.
   */
  readonly findsRotation: boolean;
  /** Leave out what the node keeps of the task's removed containers. */
  readonly skipsKept: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogRead of `fields`, with defaults for the rest. */
export function newLogRead(fields: Partial<LogRead> = {}): LogRead {
  const value: LogRead = {
    taskId: fields.taskId ?? '',
    tty: fields.tty ?? false,
    stdout: fields.stdout ?? false,
    stderr: fields.stderr ?? false,
    follow: fields.follow ?? false,
    since: fields.since ?? '',
    tail: fields.tail ?? 0,
    after: fields.after ?? '',
    sequence: fields.sequence ?? 0,
    text: fields.text ?? '',
    until: fields.until ?? '',
    findsRotation: fields.findsRotation ?? false,
    skipsKept: fields.skipsKept ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogRead(value: LogRead): Uint8Array {
  const writer = new Writer();
  writeLogRead(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogRead(bytes: Uint8Array): LogRead {
  return readLogRead(new Reader(bytes, 'LogRead'));
}

export function writeLogRead(writer: Writer, value: LogRead): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.tty) writer.bool(16, value.tty);
  if (value.stdout) writer.bool(24, value.stdout);
  if (value.stderr) writer.bool(32, value.stderr);
  if (value.follow) writer.bool(40, value.follow);
  if (value.since !== '') writer.string(50, value.since);
  if (value.tail !== 0) writer.int64(56, value.tail, 'LogRead.tail');
  if (value.after !== '') writer.string(66, value.after);
  if (value.sequence !== 0) writer.uint64(72, value.sequence, 'LogRead.sequence');
  if (value.text !== '') writer.string(1042, value.text);
  if (value.until !== '') writer.string(1050, value.until);
  if (value.findsRotation) writer.bool(6960, value.findsRotation);
  if (value.skipsKept) writer.bool(9040, value.skipsKept);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logReadFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 130, 131, 870, 1130];

export function readLogRead(reader: Reader): LogRead {
  const value: Draft<LogRead> = {
    taskId: '',
    tty: false,
    stdout: false,
    stderr: false,
    follow: false,
    since: '',
    tail: 0,
    after: '',
    sequence: 0,
    text: '',
    until: '',
    findsRotation: false,
    skipsKept: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 16:
        value.tty = reader.bool('tty');
        break;
      case 24:
        value.stdout = reader.bool('stdout');
        break;
      case 32:
        value.stderr = reader.bool('stderr');
        break;
      case 40:
        value.follow = reader.bool('follow');
        break;
      case 50:
        value.since = reader.string('since');
        break;
      case 56:
        value.tail = reader.int64('tail');
        break;
      case 66:
        value.after = reader.string('after');
        break;
      case 72:
        value.sequence = reader.uint64('sequence');
        break;
      case 1042:
        value.text = reader.string('text');
        break;
      case 1050:
        value.until = reader.string('until');
        break;
      case 6960:
        value.findsRotation = reader.bool('findsRotation');
        break;
      case 9040:
        value.skipsKept = reader.bool('skipsKept');
        break;
      default:
        unknown = reader.skip(tag, logReadFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface LogStop {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogStop of `fields`, with defaults for the rest. */
export function newLogStop(fields: Partial<LogStop> = {}): LogStop {
  const value: LogStop = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogStop(value: LogStop): Uint8Array {
  const writer = new Writer();
  writeLogStop(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogStop(bytes: Uint8Array): LogStop {
  return readLogStop(new Reader(bytes, 'LogStop'));
}

export function writeLogStop(writer: Writer, value: LogStop): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logStopFields: readonly number[] = [];

export function readLogStop(reader: Reader): LogStop {
  const value: Draft<LogStop> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, logStopFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PublishLogsRequest {
  readonly sessionId: string;
  readonly readId: string;
  /** Batch sequence number, starting at 1. Duplicates are ignored. */
  readonly sequence: number;
  /**
   * The batch's log lines. A request without lines and without `end` waits until the reader has
   * buffer space, and uses no sequence number.
   */
  readonly lines: readonly LogLine[];
  /** True for the last batch. `error` then says why the log is incomplete, or is empty. */
  readonly end: boolean;
  readonly error: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PublishLogsRequest of `fields`, with defaults for the rest. */
export function newPublishLogsRequest(fields: Partial<PublishLogsRequest> = {}): PublishLogsRequest {
  const value: PublishLogsRequest = {
    sessionId: fields.sessionId ?? '',
    readId: fields.readId ?? '',
    sequence: fields.sequence ?? 0,
    lines: fields.lines ?? noItems,
    end: fields.end ?? false,
    error: fields.error ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePublishLogsRequest(value: PublishLogsRequest): Uint8Array {
  const writer = new Writer();
  writePublishLogsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePublishLogsRequest(bytes: Uint8Array): PublishLogsRequest {
  return readPublishLogsRequest(new Reader(bytes, 'PublishLogsRequest'));
}

export function writePublishLogsRequest(writer: Writer, value: PublishLogsRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.readId !== '') writer.string(18, value.readId);
  if (value.sequence !== 0) writer.uint64(24, value.sequence, 'PublishLogsRequest.sequence');
  for (const item of value.lines) {
    const mark = writer.begin(34);
    writeLogLine(writer, item);
    writer.finish(mark);
  }
  if (value.end) writer.bool(40, value.end);
  if (value.error !== '') writer.string(50, value.error);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const publishLogsRequestFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readPublishLogsRequest(reader: Reader): PublishLogsRequest {
  const value: Draft<PublishLogsRequest> = {
    sessionId: '',
    readId: '',
    sequence: 0,
    lines: noItems,
    end: false,
    error: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sessionId = reader.string('sessionId');
        break;
      case 18:
        value.readId = reader.string('readId');
        break;
      case 24:
        value.sequence = reader.uint64('sequence');
        break;
      case 34: {
        const outerEnd = reader.enter('lines');
        value.lines = reader.added('lines', value.lines, readLogLine(reader));
        reader.leave(outerEnd);
        break;
      }
      case 40:
        value.end = reader.bool('end');
        break;
      case 50:
        value.error = reader.string('error');
        break;
      default:
        unknown = reader.skip(tag, publishLogsRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface LogLine {
  readonly source: LogSource;
  /** The line's time in RFC 3339 with nine decimals, as the engine wrote it. */
  readonly timestamp: string;
  /** The line's attributes as `name=value,name=value`, URL-escaped, as the engine wrote them. */
  readonly details: string;
  /** The line, including its line ending. A very long line is split into several. */
  readonly text: Uint8Array;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogLine of `fields`, with defaults for the rest. */
export function newLogLine(fields: Partial<LogLine> = {}): LogLine {
  const value: LogLine = {
    source: fields.source ?? LogSource.stdout,
    timestamp: fields.timestamp ?? '',
    details: fields.details ?? '',
    text: fields.text ?? noBytes,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogLine(value: LogLine): Uint8Array {
  const writer = new Writer();
  writeLogLine(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogLine(bytes: Uint8Array): LogLine {
  return readLogLine(new Reader(bytes, 'LogLine'));
}

export function writeLogLine(writer: Writer, value: LogLine): void {
  if (value.source !== LogSource.stdout) writer.int32(8, value.source, 'LogLine.source');
  if (value.timestamp !== '') writer.string(18, value.timestamp);
  if (value.details !== '') writer.string(26, value.details);
  if (value.text.length > 0) writer.bytes(34, value.text);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logLineFields: readonly number[] = [1, 2, 3, 4];

export function readLogLine(reader: Reader): LogLine {
  const value: Draft<LogLine> = {
    source: LogSource.stdout,
    timestamp: '',
    details: '',
    text: noBytes,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.source = reader.int32('source') as LogSource;
        break;
      case 18:
        value.timestamp = reader.string('timestamp');
        break;
      case 26:
        value.details = reader.string('details');
        break;
      case 34:
        value.text = reader.bytes('text');
        break;
      default:
        unknown = reader.skip(tag, logLineFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PublishLogsResponse {
  readonly verdict: LogVerdict;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PublishLogsResponse of `fields`, with defaults for the rest. */
export function newPublishLogsResponse(fields: Partial<PublishLogsResponse> = {}): PublishLogsResponse {
  const value: PublishLogsResponse = {
    verdict: fields.verdict ?? LogVerdict.accepted,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePublishLogsResponse(value: PublishLogsResponse): Uint8Array {
  const writer = new Writer();
  writePublishLogsResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePublishLogsResponse(bytes: Uint8Array): PublishLogsResponse {
  return readPublishLogsResponse(new Reader(bytes, 'PublishLogsResponse'));
}

export function writePublishLogsResponse(writer: Writer, value: PublishLogsResponse): void {
  if (value.verdict !== LogVerdict.accepted) writer.int32(8, value.verdict, 'PublishLogsResponse.verdict');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const publishLogsResponseFields: readonly number[] = [1];

export function readPublishLogsResponse(reader: Reader): PublishLogsResponse {
  const value: Draft<PublishLogsResponse> = {
    verdict: LogVerdict.accepted,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.verdict = reader.int32('verdict') as LogVerdict;
        break;
      default:
        unknown = reader.skip(tag, publishLogsResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Selects the logs of this stack, if it is not empty, and those of these services. */
export interface ListKeptLogsRequest {
  readonly stack: string;
  readonly serviceIds: readonly string[];
  /** The `last` of the previous page. */
  readonly after: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ListKeptLogsRequest of `fields`, with defaults for the rest. */
export function newListKeptLogsRequest(fields: Partial<ListKeptLogsRequest> = {}): ListKeptLogsRequest {
  const value: ListKeptLogsRequest = {
    stack: fields.stack ?? '',
    serviceIds: fields.serviceIds ?? noItems,
    after: fields.after ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeListKeptLogsRequest(value: ListKeptLogsRequest): Uint8Array {
  const writer = new Writer();
  writeListKeptLogsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeListKeptLogsRequest(bytes: Uint8Array): ListKeptLogsRequest {
  return readListKeptLogsRequest(new Reader(bytes, 'ListKeptLogsRequest'));
}

export function writeListKeptLogsRequest(writer: Writer, value: ListKeptLogsRequest): void {
  if (value.stack !== '') writer.string(10, value.stack);
  for (const item of value.serviceIds) writer.string(18, item);
  if (value.after !== '') writer.string(26, value.after);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const listKeptLogsRequestFields: readonly number[] = [1, 2, 3];

export function readListKeptLogsRequest(reader: Reader): ListKeptLogsRequest {
  const value: Draft<ListKeptLogsRequest> = {
    stack: '',
    serviceIds: noItems,
    after: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.stack = reader.string('stack');
        break;
      case 18:
        value.serviceIds = reader.added('serviceIds', value.serviceIds, reader.string('serviceIds'));
        break;
      case 26:
        value.after = reader.string('after');
        break;
      default:
        unknown = reader.skip(tag, listKeptLogsRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface KeptLogList {
  readonly logs: readonly KeptLog[];
  /** Empty on the last page. */
  readonly last: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A KeptLogList of `fields`, with defaults for the rest. */
export function newKeptLogList(fields: Partial<KeptLogList> = {}): KeptLogList {
  const value: KeptLogList = {
    logs: fields.logs ?? noItems,
    last: fields.last ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeKeptLogList(value: KeptLogList): Uint8Array {
  const writer = new Writer();
  writeKeptLogList(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeKeptLogList(bytes: Uint8Array): KeptLogList {
  return readKeptLogList(new Reader(bytes, 'KeptLogList'));
}

export function writeKeptLogList(writer: Writer, value: KeptLogList): void {
  for (const item of value.logs) {
    const mark = writer.begin(10);
    writeKeptLog(writer, item);
    writer.finish(mark);
  }
  if (value.last !== '') writer.string(18, value.last);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const keptLogListFields: readonly number[] = [1, 2];

export function readKeptLogList(reader: Reader): KeptLogList {
  const value: Draft<KeptLogList> = {
    logs: noItems,
    last: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('logs');
        value.logs = reader.added('logs', value.logs, readKeptLog(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.last = reader.string('last');
        break;
      default:
        unknown = reader.skip(tag, keptLogListFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A time of a task's log. Nodes store it. */
export interface KeptLog {
  /** Empty for a loss that spans the tasks of a service. */
  readonly taskId: string;
  readonly serviceId: string;
  readonly serviceName: string;
  readonly stack: string;
  readonly slot: number;
  readonly specVersion: number;
  readonly tty: boolean;
  /** Cluster times at which the task was created, and at which the spec that it began with was written. */
  readonly createdAtMs: number;
  readonly releasedAtMs: number;
  /** The times of the first and the last line. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** If not empty, lines of that time are gone, and this says why. */
  readonly loss: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A KeptLog of `fields`, with defaults for the rest. */
export function newKeptLog(fields: Partial<KeptLog> = {}): KeptLog {
  const value: KeptLog = {
    taskId: fields.taskId ?? '',
    serviceId: fields.serviceId ?? '',
    serviceName: fields.serviceName ?? '',
    stack: fields.stack ?? '',
    slot: fields.slot ?? 0,
    specVersion: fields.specVersion ?? 0,
    tty: fields.tty ?? false,
    createdAtMs: fields.createdAtMs ?? 0,
    releasedAtMs: fields.releasedAtMs ?? 0,
    firstMs: fields.firstMs ?? 0,
    lastMs: fields.lastMs ?? 0,
    loss: fields.loss ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeKeptLog(value: KeptLog): Uint8Array {
  const writer = new Writer();
  writeKeptLog(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeKeptLog(bytes: Uint8Array): KeptLog {
  return readKeptLog(new Reader(bytes, 'KeptLog'));
}

export function writeKeptLog(writer: Writer, value: KeptLog): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.serviceId !== '') writer.string(18, value.serviceId);
  if (value.serviceName !== '') writer.string(26, value.serviceName);
  if (value.stack !== '') writer.string(34, value.stack);
  if (value.slot !== 0) writer.uint64(40, value.slot, 'KeptLog.slot');
  if (value.specVersion !== 0) writer.uint64(48, value.specVersion, 'KeptLog.specVersion');
  if (value.tty) writer.bool(56, value.tty);
  if (value.createdAtMs !== 0) writer.uint64(64, value.createdAtMs, 'KeptLog.createdAtMs');
  if (value.releasedAtMs !== 0) writer.uint64(72, value.releasedAtMs, 'KeptLog.releasedAtMs');
  if (value.firstMs !== 0) writer.uint64(80, value.firstMs, 'KeptLog.firstMs');
  if (value.lastMs !== 0) writer.uint64(88, value.lastMs, 'KeptLog.lastMs');
  if (value.loss !== '') writer.string(98, value.loss);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const keptLogFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];

export function readKeptLog(reader: Reader): KeptLog {
  const value: Draft<KeptLog> = {
    taskId: '',
    serviceId: '',
    serviceName: '',
    stack: '',
    slot: 0,
    specVersion: 0,
    tty: false,
    createdAtMs: 0,
    releasedAtMs: 0,
    firstMs: 0,
    lastMs: 0,
    loss: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 18:
        value.serviceId = reader.string('serviceId');
        break;
      case 26:
        value.serviceName = reader.string('serviceName');
        break;
      case 34:
        value.stack = reader.string('stack');
        break;
      case 40:
        value.slot = reader.uint64('slot');
        break;
      case 48:
        value.specVersion = reader.uint64('specVersion');
        break;
      case 56:
        value.tty = reader.bool('tty');
        break;
      case 64:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 72:
        value.releasedAtMs = reader.uint64('releasedAtMs');
        break;
      case 80:
        value.firstMs = reader.uint64('firstMs');
        break;
      case 88:
        value.lastMs = reader.uint64('lastMs');
        break;
      case 98:
        value.loss = reader.string('loss');
        break;
      default:
        unknown = reader.skip(tag, keptLogFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The header of one file of a kept log. */
export interface LogSegment {
  readonly log: KeptLog | undefined;
  readonly rows: number;
  /** Before compression. */
  readonly textBytes: number;
  /** By the node's clock. */
  readonly keptAtMs: number;
  readonly expiresAtMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogSegment of `fields`, with defaults for the rest. */
export function newLogSegment(fields: Partial<LogSegment> = {}): LogSegment {
  const value: LogSegment = {
    log: fields.log,
    rows: fields.rows ?? 0,
    textBytes: fields.textBytes ?? 0,
    keptAtMs: fields.keptAtMs ?? 0,
    expiresAtMs: fields.expiresAtMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogSegment(value: LogSegment): Uint8Array {
  const writer = new Writer();
  writeLogSegment(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogSegment(bytes: Uint8Array): LogSegment {
  return readLogSegment(new Reader(bytes, 'LogSegment'));
}

export function writeLogSegment(writer: Writer, value: LogSegment): void {
  if (value.log !== undefined) {
    const mark = writer.begin(10);
    writeKeptLog(writer, value.log);
    writer.finish(mark);
  }
  if (value.rows !== 0) writer.uint32(16, value.rows, 'LogSegment.rows');
  if (value.textBytes !== 0) writer.uint32(24, value.textBytes, 'LogSegment.textBytes');
  if (value.keptAtMs !== 0) writer.uint64(32, value.keptAtMs, 'LogSegment.keptAtMs');
  if (value.expiresAtMs !== 0) writer.uint64(40, value.expiresAtMs, 'LogSegment.expiresAtMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logSegmentFields: readonly number[] = [1, 2, 3, 4, 5];

export function readLogSegment(reader: Reader): LogSegment {
  const value: Draft<LogSegment> = {
    log: undefined,
    rows: 0,
    textBytes: 0,
    keptAtMs: 0,
    expiresAtMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('log');
        value.log = readKeptLog(reader);
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.rows = reader.uint32('rows');
        break;
      case 24:
        value.textBytes = reader.uint32('textBytes');
        break;
      case 32:
        value.keptAtMs = reader.uint64('keptAtMs');
        break;
      case 40:
        value.expiresAtMs = reader.uint64('expiresAtMs');
        break;
      default:
        unknown = reader.skip(tag, logSegmentFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
