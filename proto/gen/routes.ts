// Generated from proto/routes.proto by `npm run generate`: change that, not this.
import { type Draft, noItems, Reader, Writer } from './wire.ts';

export interface ReportRouteRequest {
  readonly serviceId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportRouteRequest of `fields`, with defaults for the rest. */
export function newReportRouteRequest(fields: Partial<ReportRouteRequest> = {}): ReportRouteRequest {
  const value: ReportRouteRequest = {
    serviceId: fields.serviceId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportRouteRequest(value: ReportRouteRequest): Uint8Array {
  const writer = new Writer();
  writeReportRouteRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportRouteRequest(bytes: Uint8Array): ReportRouteRequest {
  return readReportRouteRequest(new Reader(bytes, 'ReportRouteRequest'));
}

export function writeReportRouteRequest(writer: Writer, value: ReportRouteRequest): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportRouteRequestFields: readonly number[] = [1];

export function readReportRouteRequest(reader: Reader): ReportRouteRequest {
  const value: Draft<ReportRouteRequest> = {
    serviceId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      default:
        unknown = reader.skip(tag, reportRouteRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The counts start at zero when the proxy process starts or the service gets a route. */
export interface NodeRouteReport {
  readonly requests: number;
  /** Responses with a 4xx status. */
  readonly clientErrors: number;
  /** Responses with a 5xx status. */
  readonly serverErrors: number;
  readonly retries: number;
  readonly latencySumMs: number;
  /** In ascending order. The requests that no bucket counts were slower than the last bound. */
  readonly latencyBuckets: readonly RouteLatencyBucket[];
  /** Why the node does not listen on a port of the routes. */
  readonly problems: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeRouteReport of `fields`, with defaults for the rest. */
export function newNodeRouteReport(fields: Partial<NodeRouteReport> = {}): NodeRouteReport {
  const value: NodeRouteReport = {
    requests: fields.requests ?? 0,
    clientErrors: fields.clientErrors ?? 0,
    serverErrors: fields.serverErrors ?? 0,
    retries: fields.retries ?? 0,
    latencySumMs: fields.latencySumMs ?? 0,
    latencyBuckets: fields.latencyBuckets ?? noItems,
    problems: fields.problems ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeRouteReport(value: NodeRouteReport): Uint8Array {
  const writer = new Writer();
  writeNodeRouteReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeRouteReport(bytes: Uint8Array): NodeRouteReport {
  return readNodeRouteReport(new Reader(bytes, 'NodeRouteReport'));
}

export function writeNodeRouteReport(writer: Writer, value: NodeRouteReport): void {
  if (value.requests !== 0) writer.uint64(8, value.requests, 'NodeRouteReport.requests');
  if (value.clientErrors !== 0) writer.uint64(16, value.clientErrors, 'NodeRouteReport.clientErrors');
  if (value.serverErrors !== 0) writer.uint64(24, value.serverErrors, 'NodeRouteReport.serverErrors');
  if (value.retries !== 0) writer.uint64(32, value.retries, 'NodeRouteReport.retries');
  if (!Object.is(value.latencySumMs, 0)) writer.double(41, value.latencySumMs);
  for (const item of value.latencyBuckets) {
    const mark = writer.begin(50);
    writeRouteLatencyBucket(writer, item);
    writer.finish(mark);
  }
  for (const item of value.problems) writer.string(58, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeRouteReportFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readNodeRouteReport(reader: Reader): NodeRouteReport {
  const value: Draft<NodeRouteReport> = {
    requests: 0,
    clientErrors: 0,
    serverErrors: 0,
    retries: 0,
    latencySumMs: 0,
    latencyBuckets: noItems,
    problems: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.requests = reader.uint64('requests');
        break;
      case 16:
        value.clientErrors = reader.uint64('clientErrors');
        break;
      case 24:
        value.serverErrors = reader.uint64('serverErrors');
        break;
      case 32:
        value.retries = reader.uint64('retries');
        break;
      case 41:
        value.latencySumMs = reader.double('latencySumMs');
        break;
      case 50: {
        const outerEnd = reader.enter('latencyBuckets');
        value.latencyBuckets = reader.added('latencyBuckets', value.latencyBuckets, readRouteLatencyBucket(reader));
        reader.leave(outerEnd);
        break;
      }
      case 58:
        value.problems = reader.added('problems', value.problems, reader.string('problems'));
        break;
      default:
        unknown = reader.skip(tag, nodeRouteReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RouteLatencyBucket {
  readonly upperMs: number;
  /** The requests that got their response headers within `upper_ms`, including those of the earlier buckets. */
  readonly count: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RouteLatencyBucket of `fields`, with defaults for the rest. */
export function newRouteLatencyBucket(fields: Partial<RouteLatencyBucket> = {}): RouteLatencyBucket {
  const value: RouteLatencyBucket = {
    upperMs: fields.upperMs ?? 0,
    count: fields.count ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRouteLatencyBucket(value: RouteLatencyBucket): Uint8Array {
  const writer = new Writer();
  writeRouteLatencyBucket(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRouteLatencyBucket(bytes: Uint8Array): RouteLatencyBucket {
  return readRouteLatencyBucket(new Reader(bytes, 'RouteLatencyBucket'));
}

export function writeRouteLatencyBucket(writer: Writer, value: RouteLatencyBucket): void {
  if (!Object.is(value.upperMs, 0)) writer.double(9, value.upperMs);
  if (value.count !== 0) writer.uint64(16, value.count, 'RouteLatencyBucket.count');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const routeLatencyBucketFields: readonly number[] = [1, 2];

export function readRouteLatencyBucket(reader: Reader): RouteLatencyBucket {
  const value: Draft<RouteLatencyBucket> = {
    upperMs: 0,
    count: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 9:
        value.upperMs = reader.double('upperMs');
        break;
      case 16:
        value.count = reader.uint64('count');
        break;
      default:
        unknown = reader.skip(tag, routeLatencyBucketFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A GET request with which a release tries a route. */
export interface RouteProbe {
  readonly host: string;
  readonly path: string;
  readonly port: number;
  readonly h2c: boolean;
  /** The route's visitors use HTTPS. */
  readonly isSecure: boolean;
  readonly timeoutMs: number;
  /** `HttpRoute.name`. */
  readonly route: string;
  /** For a login service: the path of the visitor's request that it is asked about. */
  readonly forwardedUri: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RouteProbe of `fields`, with defaults for the rest. */
export function newRouteProbe(fields: Partial<RouteProbe> = {}): RouteProbe {
  const value: RouteProbe = {
    host: fields.host ?? '',
    path: fields.path ?? '',
    port: fields.port ?? 0,
    h2c: fields.h2c ?? false,
    isSecure: fields.isSecure ?? false,
    timeoutMs: fields.timeoutMs ?? 0,
    route: fields.route ?? '',
    forwardedUri: fields.forwardedUri ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRouteProbe(value: RouteProbe): Uint8Array {
  const writer = new Writer();
  writeRouteProbe(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRouteProbe(bytes: Uint8Array): RouteProbe {
  return readRouteProbe(new Reader(bytes, 'RouteProbe'));
}

export function writeRouteProbe(writer: Writer, value: RouteProbe): void {
  if (value.host !== '') writer.string(10, value.host);
  if (value.path !== '') writer.string(18, value.path);
  if (value.port !== 0) writer.uint32(24, value.port, 'RouteProbe.port');
  if (value.h2c) writer.bool(32, value.h2c);
  if (value.isSecure) writer.bool(40, value.isSecure);
  if (value.timeoutMs !== 0) writer.uint32(48, value.timeoutMs, 'RouteProbe.timeoutMs');
  if (value.route !== '') writer.string(58, value.route);
  if (value.forwardedUri !== '') writer.string(66, value.forwardedUri);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const routeProbeFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];

export function readRouteProbe(reader: Reader): RouteProbe {
  const value: Draft<RouteProbe> = {
    host: '',
    path: '',
    port: 0,
    h2c: false,
    isSecure: false,
    timeoutMs: 0,
    route: '',
    forwardedUri: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.host = reader.string('host');
        break;
      case 18:
        value.path = reader.string('path');
        break;
      case 24:
        value.port = reader.uint32('port');
        break;
      case 32:
        value.h2c = reader.bool('h2c');
        break;
      case 40:
        value.isSecure = reader.bool('isSecure');
        break;
      case 48:
        value.timeoutMs = reader.uint32('timeoutMs');
        break;
      case 58:
        value.route = reader.string('route');
        break;
      case 66:
        value.forwardedUri = reader.string('forwardedUri');
        break;
      default:
        unknown = reader.skip(tag, routeProbeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ProbeRouteRequest {
  readonly taskId: string;
  /** Without it, the call only shows that the node answers. */
  readonly probe: RouteProbe | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProbeRouteRequest of `fields`, with defaults for the rest. */
export function newProbeRouteRequest(fields: Partial<ProbeRouteRequest> = {}): ProbeRouteRequest {
  const value: ProbeRouteRequest = {
    taskId: fields.taskId ?? '',
    probe: fields.probe,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProbeRouteRequest(value: ProbeRouteRequest): Uint8Array {
  const writer = new Writer();
  writeProbeRouteRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProbeRouteRequest(bytes: Uint8Array): ProbeRouteRequest {
  return readProbeRouteRequest(new Reader(bytes, 'ProbeRouteRequest'));
}

export function writeProbeRouteRequest(writer: Writer, value: ProbeRouteRequest): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.probe !== undefined) {
    const mark = writer.begin(18);
    writeRouteProbe(writer, value.probe);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const probeRouteRequestFields: readonly number[] = [1, 2];

export function readProbeRouteRequest(reader: Reader): ProbeRouteRequest {
  const value: Draft<ProbeRouteRequest> = {
    taskId: '',
    probe: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 18: {
        const outerEnd = reader.enter('probe');
        value.probe = readRouteProbe(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, probeRouteRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ProbeRouteResponse {
  /** 0 without a response. */
  readonly status: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProbeRouteResponse of `fields`, with defaults for the rest. */
export function newProbeRouteResponse(fields: Partial<ProbeRouteResponse> = {}): ProbeRouteResponse {
  const value: ProbeRouteResponse = {
    status: fields.status ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProbeRouteResponse(value: ProbeRouteResponse): Uint8Array {
  const writer = new Writer();
  writeProbeRouteResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProbeRouteResponse(bytes: Uint8Array): ProbeRouteResponse {
  return readProbeRouteResponse(new Reader(bytes, 'ProbeRouteResponse'));
}

export function writeProbeRouteResponse(writer: Writer, value: ProbeRouteResponse): void {
  if (value.status !== 0) writer.uint32(8, value.status, 'ProbeRouteResponse.status');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const probeRouteResponseFields: readonly number[] = [1];

export function readProbeRouteResponse(reader: Reader): ProbeRouteResponse {
  const value: Draft<ProbeRouteResponse> = {
    status: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.status = reader.uint32('status');
        break;
      default:
        unknown = reader.skip(tag, probeRouteResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
