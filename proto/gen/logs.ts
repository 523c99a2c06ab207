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
   * (RFC 3339); empty = all. Older nodes ignore both fields, so the manager filters again.
   */
  readonly text: string;
  readonly until: string;
  /**
   * Return only the log's first line, and only if it is after `since` and the log has filled its
   * files. `tail` is 0, so older nodes return nothing.
   */
  readonly findsRotation: boolean;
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
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logReadFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 130, 131, 870];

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
