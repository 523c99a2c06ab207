// Generated from proto/traffic.proto by `npm run generate`: change that, not this.
import { type Draft, noItems, Reader, Writer } from './wire.ts';

/** What one node's proxy has counted since its previous report. */
export interface TrafficReport {
  /** The report does not continue an earlier one. It has no counts, only what is open now. */
  readonly first: boolean;
  /** Another report follows within `limits.trafficReportMs`. Otherwise the next one comes as soon as anything changes. */
  readonly more: boolean;
  /** A version that is not listed has had no requests and has nothing open. */
  readonly versions: readonly VersionTraffic[];
  readonly refusals: readonly LimitRefusal[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TrafficReport of `fields`, with defaults for the rest. */
export function newTrafficReport(fields: Partial<TrafficReport> = {}): TrafficReport {
  const value: TrafficReport = {
    first: fields.first ?? false,
    more: fields.more ?? false,
    versions: fields.versions ?? noItems,
    refusals: fields.refusals ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTrafficReport(value: TrafficReport): Uint8Array {
  const writer = new Writer();
  writeTrafficReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTrafficReport(bytes: Uint8Array): TrafficReport {
  return readTrafficReport(new Reader(bytes, 'TrafficReport'));
}

export function writeTrafficReport(writer: Writer, value: TrafficReport): void {
  if (value.first) writer.bool(8, value.first);
  if (value.more) writer.bool(16, value.more);
  for (const item of value.versions) {
    const mark = writer.begin(26);
    writeVersionTraffic(writer, item);
    writer.finish(mark);
  }
  for (const item of value.refusals) {
    const mark = writer.begin(162);
    writeLimitRefusal(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const trafficReportFields: readonly number[] = [1, 2, 3, 20];

export function readTrafficReport(reader: Reader): TrafficReport {
  const value: Draft<TrafficReport> = {
    first: false,
    more: false,
    versions: noItems,
    refusals: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.first = reader.bool('first');
        break;
      case 16:
        value.more = reader.bool('more');
        break;
      case 26: {
        const outerEnd = reader.enter('versions');
        value.versions = reader.added('versions', value.versions, readVersionTraffic(reader));
        reader.leave(outerEnd);
        break;
      }
      case 162: {
        const outerEnd = reader.enter('refusals');
        value.refusals = reader.added('refusals', value.refusals, readLimitRefusal(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, trafficReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Says that a limit of the proxy has refused a connection or a request. */
export interface LimitRefusal {
  /** One of `proxyLimits`. */
  readonly limit: string;
  /** Set for a limit of a route. */
  readonly serviceId: string;
  /** The address of the latest client that was refused, if it is known. */
  readonly client: string;
  /** `HttpRoute.name`. */
  readonly route: string;
  /** With the limit `timeout`, its value. */
  readonly timeoutMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LimitRefusal of `fields`, with defaults for the rest. */
export function newLimitRefusal(fields: Partial<LimitRefusal> = {}): LimitRefusal {
  const value: LimitRefusal = {
    limit: fields.limit ?? '',
    serviceId: fields.serviceId ?? '',
    client: fields.client ?? '',
    route: fields.route ?? '',
    timeoutMs: fields.timeoutMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLimitRefusal(value: LimitRefusal): Uint8Array {
  const writer = new Writer();
  writeLimitRefusal(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLimitRefusal(bytes: Uint8Array): LimitRefusal {
  return readLimitRefusal(new Reader(bytes, 'LimitRefusal'));
}

export function writeLimitRefusal(writer: Writer, value: LimitRefusal): void {
  if (value.limit !== '') writer.string(10, value.limit);
  if (value.serviceId !== '') writer.string(18, value.serviceId);
  if (value.client !== '') writer.string(26, value.client);
  if (value.route !== '') writer.string(34, value.route);
  if (value.timeoutMs !== 0) writer.uint32(40, value.timeoutMs, 'LimitRefusal.timeoutMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const limitRefusalFields: readonly number[] = [1, 2, 3, 4, 5];

export function readLimitRefusal(reader: Reader): LimitRefusal {
  const value: Draft<LimitRefusal> = {
    limit: '',
    serviceId: '',
    client: '',
    route: '',
    timeoutMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.limit = reader.string('limit');
        break;
      case 18:
        value.serviceId = reader.string('serviceId');
        break;
      case 26:
        value.client = reader.string('client');
        break;
      case 34:
        value.route = reader.string('route');
        break;
      case 40:
        value.timeoutMs = reader.uint32('timeoutMs');
        break;
      default:
        unknown = reader.skip(tag, limitRefusalFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The traffic of the tasks of one spec version of a service. */
export interface VersionTraffic {
  readonly serviceId: string;
  /** 0 for requests that no task was available for. */
  readonly specVersion: number;
  /** Requests that got their response headers, or whose client left before. */
  readonly requests: number;
  /** Requests whose client got a 5xx status, from the task or the proxy, a response that the task broke off, or a `grpc-status` that blames the server. */
  readonly errors: number;
  /** Failed connections and attempts after which the proxy tried another task. */
  readonly retried: number;
  /** The time until the response headers, summed over `requests`. */
  readonly latencySumMs: number;
  /** The number of requests in flight, integrated over time. */
  readonly busyMs: number;
  /** Requests in flight now, without WebSockets. */
  readonly inFlight: number;
  /** Open WebSockets and other upgraded connections. */
  readonly webSockets: number;
  /** The `requests` whose client left before the response headers. */
  readonly abandoned: number;
  /** The `requests` whose client got a 4xx status. */
  readonly clientErrors: number;
  /** The requests `in_flight` that a task has had for 5 s without sending response headers. */
  readonly hanging: number;
  /** Requests that an update's new tasks answered with a 4xx status, although the old tasks served their path. Outside an update, those for a front page that is lost. */
  readonly newlyRefused: number;
  /** Requests that hung or were abandoned on an update's new tasks, although they did not on the old tasks. */
  readonly newlyStalled: number;
  /** `HttpRoute.name`. */
  readonly route: string;
  /** The longest time for which a request was held, until a task took it, it failed, or its client left. */
  readonly longestWaitMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VersionTraffic of `fields`, with defaults for the rest. */
export function newVersionTraffic(fields: Partial<VersionTraffic> = {}): VersionTraffic {
  const value: VersionTraffic = {
    serviceId: fields.serviceId ?? '',
    specVersion: fields.specVersion ?? 0,
    requests: fields.requests ?? 0,
    errors: fields.errors ?? 0,
    retried: fields.retried ?? 0,
    latencySumMs: fields.latencySumMs ?? 0,
    busyMs: fields.busyMs ?? 0,
    inFlight: fields.inFlight ?? 0,
    webSockets: fields.webSockets ?? 0,
    abandoned: fields.abandoned ?? 0,
    clientErrors: fields.clientErrors ?? 0,
    hanging: fields.hanging ?? 0,
    newlyRefused: fields.newlyRefused ?? 0,
    newlyStalled: fields.newlyStalled ?? 0,
    route: fields.route ?? '',
    longestWaitMs: fields.longestWaitMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVersionTraffic(value: VersionTraffic): Uint8Array {
  const writer = new Writer();
  writeVersionTraffic(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVersionTraffic(bytes: Uint8Array): VersionTraffic {
  return readVersionTraffic(new Reader(bytes, 'VersionTraffic'));
}

export function writeVersionTraffic(writer: Writer, value: VersionTraffic): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.specVersion !== 0) writer.uint64(16, value.specVersion, 'VersionTraffic.specVersion');
  if (value.requests !== 0) writer.uint64(24, value.requests, 'VersionTraffic.requests');
  if (value.errors !== 0) writer.uint64(32, value.errors, 'VersionTraffic.errors');
  if (value.retried !== 0) writer.uint64(40, value.retried, 'VersionTraffic.retried');
  if (!Object.is(value.latencySumMs, 0)) writer.double(49, value.latencySumMs);
  if (!Object.is(value.busyMs, 0)) writer.double(57, value.busyMs);
  if (value.inFlight !== 0) writer.uint32(64, value.inFlight, 'VersionTraffic.inFlight');
  if (value.webSockets !== 0) writer.uint32(72, value.webSockets, 'VersionTraffic.webSockets');
  if (value.abandoned !== 0) writer.uint64(80, value.abandoned, 'VersionTraffic.abandoned');
  if (value.clientErrors !== 0) writer.uint64(88, value.clientErrors, 'VersionTraffic.clientErrors');
  if (value.hanging !== 0) writer.uint32(96, value.hanging, 'VersionTraffic.hanging');
  if (value.newlyRefused !== 0) writer.uint64(104, value.newlyRefused, 'VersionTraffic.newlyRefused');
  if (value.newlyStalled !== 0) writer.uint64(112, value.newlyStalled, 'VersionTraffic.newlyStalled');
  if (value.route !== '') writer.string(122, value.route);
  if (!Object.is(value.longestWaitMs, 0)) writer.double(601, value.longestWaitMs);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const versionTrafficFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 75];

export function readVersionTraffic(reader: Reader): VersionTraffic {
  const value: Draft<VersionTraffic> = {
    serviceId: '',
    specVersion: 0,
    requests: 0,
    errors: 0,
    retried: 0,
    latencySumMs: 0,
    busyMs: 0,
    inFlight: 0,
    webSockets: 0,
    abandoned: 0,
    clientErrors: 0,
    hanging: 0,
    newlyRefused: 0,
    newlyStalled: 0,
    route: '',
    longestWaitMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      case 16:
        value.specVersion = reader.uint64('specVersion');
        break;
      case 24:
        value.requests = reader.uint64('requests');
        break;
      case 32:
        value.errors = reader.uint64('errors');
        break;
      case 40:
        value.retried = reader.uint64('retried');
        break;
      case 49:
        value.latencySumMs = reader.double('latencySumMs');
        break;
      case 57:
        value.busyMs = reader.double('busyMs');
        break;
      case 64:
        value.inFlight = reader.uint32('inFlight');
        break;
      case 72:
        value.webSockets = reader.uint32('webSockets');
        break;
      case 80:
        value.abandoned = reader.uint64('abandoned');
        break;
      case 88:
        value.clientErrors = reader.uint64('clientErrors');
        break;
      case 96:
        value.hanging = reader.uint32('hanging');
        break;
      case 104:
        value.newlyRefused = reader.uint64('newlyRefused');
        break;
      case 112:
        value.newlyStalled = reader.uint64('newlyStalled');
        break;
      case 122:
        value.route = reader.string('route');
        break;
      case 601:
        value.longestWaitMs = reader.double('longestWaitMs');
        break;
      default:
        unknown = reader.skip(tag, versionTrafficFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportTrafficRequest {
  readonly sessionId: string;
  readonly report: TrafficReport | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportTrafficRequest of `fields`, with defaults for the rest. */
export function newReportTrafficRequest(fields: Partial<ReportTrafficRequest> = {}): ReportTrafficRequest {
  const value: ReportTrafficRequest = {
    sessionId: fields.sessionId ?? '',
    report: fields.report,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportTrafficRequest(value: ReportTrafficRequest): Uint8Array {
  const writer = new Writer();
  writeReportTrafficRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportTrafficRequest(bytes: Uint8Array): ReportTrafficRequest {
  return readReportTrafficRequest(new Reader(bytes, 'ReportTrafficRequest'));
}

export function writeReportTrafficRequest(writer: Writer, value: ReportTrafficRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.report !== undefined) {
    const mark = writer.begin(18);
    writeTrafficReport(writer, value.report);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportTrafficRequestFields: readonly number[] = [1, 2];

export function readReportTrafficRequest(reader: Reader): ReportTrafficRequest {
  const value: Draft<ReportTrafficRequest> = {
    sessionId: '',
    report: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sessionId = reader.string('sessionId');
        break;
      case 18: {
        const outerEnd = reader.enter('report');
        value.report = readTrafficReport(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, reportTrafficRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportTrafficResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportTrafficResponse of `fields`, with defaults for the rest. */
export function newReportTrafficResponse(fields: Partial<ReportTrafficResponse> = {}): ReportTrafficResponse {
  const value: ReportTrafficResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportTrafficResponse(value: ReportTrafficResponse): Uint8Array {
  const writer = new Writer();
  writeReportTrafficResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportTrafficResponse(bytes: Uint8Array): ReportTrafficResponse {
  return readReportTrafficResponse(new Reader(bytes, 'ReportTrafficResponse'));
}

export function writeReportTrafficResponse(writer: Writer, value: ReportTrafficResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportTrafficResponseFields: readonly number[] = [];

export function readReportTrafficResponse(reader: Reader): ReportTrafficResponse {
  const value: Draft<ReportTrafficResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, reportTrafficResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface WatchTrafficRequest {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A WatchTrafficRequest of `fields`, with defaults for the rest. */
export function newWatchTrafficRequest(fields: Partial<WatchTrafficRequest> = {}): WatchTrafficRequest {
  const value: WatchTrafficRequest = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeWatchTrafficRequest(value: WatchTrafficRequest): Uint8Array {
  const writer = new Writer();
  writeWatchTrafficRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeWatchTrafficRequest(bytes: Uint8Array): WatchTrafficRequest {
  return readWatchTrafficRequest(new Reader(bytes, 'WatchTrafficRequest'));
}

export function writeWatchTrafficRequest(writer: Writer, value: WatchTrafficRequest): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const watchTrafficRequestFields: readonly number[] = [];

export function readWatchTrafficRequest(reader: Reader): WatchTrafficRequest {
  const value: Draft<WatchTrafficRequest> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, watchTrafficRequestFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TrafficBatch {
  readonly nodes: readonly NodeTraffic[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TrafficBatch of `fields`, with defaults for the rest. */
export function newTrafficBatch(fields: Partial<TrafficBatch> = {}): TrafficBatch {
  const value: TrafficBatch = {
    nodes: fields.nodes ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTrafficBatch(value: TrafficBatch): Uint8Array {
  const writer = new Writer();
  writeTrafficBatch(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTrafficBatch(bytes: Uint8Array): TrafficBatch {
  return readTrafficBatch(new Reader(bytes, 'TrafficBatch'));
}

export function writeTrafficBatch(writer: Writer, value: TrafficBatch): void {
  for (const item of value.nodes) {
    const mark = writer.begin(10);
    writeNodeTraffic(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const trafficBatchFields: readonly number[] = [1];

export function readTrafficBatch(reader: Reader): TrafficBatch {
  const value: Draft<TrafficBatch> = {
    nodes: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('nodes');
        value.nodes = reader.added('nodes', value.nodes, readNodeTraffic(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, trafficBatchFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NodeTraffic {
  readonly nodeId: string;
  /** Absent when the node's session has ended. */
  readonly report: TrafficReport | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeTraffic of `fields`, with defaults for the rest. */
export function newNodeTraffic(fields: Partial<NodeTraffic> = {}): NodeTraffic {
  const value: NodeTraffic = {
    nodeId: fields.nodeId ?? '',
    report: fields.report,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeTraffic(value: NodeTraffic): Uint8Array {
  const writer = new Writer();
  writeNodeTraffic(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeTraffic(bytes: Uint8Array): NodeTraffic {
  return readNodeTraffic(new Reader(bytes, 'NodeTraffic'));
}

export function writeNodeTraffic(writer: Writer, value: NodeTraffic): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.report !== undefined) {
    const mark = writer.begin(18);
    writeTrafficReport(writer, value.report);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeTrafficFields: readonly number[] = [1, 2];

export function readNodeTraffic(reader: Reader): NodeTraffic {
  const value: Draft<NodeTraffic> = {
    nodeId: '',
    report: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 18: {
        const outerEnd = reader.enter('report');
        value.report = readTrafficReport(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, nodeTrafficFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
