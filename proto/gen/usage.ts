// Generated from proto/usage.proto by `npm run generate`: change that, not this.
import { type Draft, noItems, Reader, Writer } from './wire.ts';

export interface ReportUsageRequest {
  /** Measures only these services; all if empty. An older node measures all. */
  readonly serviceIds: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportUsageRequest of `fields`, with defaults for the rest. */
export function newReportUsageRequest(fields: Partial<ReportUsageRequest> = {}): ReportUsageRequest {
  const value: ReportUsageRequest = {
    serviceIds: fields.serviceIds ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportUsageRequest(value: ReportUsageRequest): Uint8Array {
  const writer = new Writer();
  writeReportUsageRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportUsageRequest(bytes: Uint8Array): ReportUsageRequest {
  return readReportUsageRequest(new Reader(bytes, 'ReportUsageRequest'));
}

export function writeReportUsageRequest(writer: Writer, value: ReportUsageRequest): void {
  for (const item of value.serviceIds) writer.string(762, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportUsageRequestFields: readonly number[] = [95];

export function readReportUsageRequest(reader: Reader): ReportUsageRequest {
  const value: Draft<ReportUsageRequest> = {
    serviceIds: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 762:
        value.serviceIds = reader.added('serviceIds', value.serviceIds, reader.string('serviceIds'));
        break;
      default:
        unknown = reader.skip(tag, reportUsageRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NodeUsageReport {
  readonly services: readonly ServiceUsageReport[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeUsageReport of `fields`, with defaults for the rest. */
export function newNodeUsageReport(fields: Partial<NodeUsageReport> = {}): NodeUsageReport {
  const value: NodeUsageReport = {
    services: fields.services ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeUsageReport(value: NodeUsageReport): Uint8Array {
  const writer = new Writer();
  writeNodeUsageReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeUsageReport(bytes: Uint8Array): NodeUsageReport {
  return readNodeUsageReport(new Reader(bytes, 'NodeUsageReport'));
}

export function writeNodeUsageReport(writer: Writer, value: NodeUsageReport): void {
  for (const item of value.services) {
    const mark = writer.begin(10);
    writeServiceUsageReport(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeUsageReportFields: readonly number[] = [1];

export function readNodeUsageReport(reader: Reader): NodeUsageReport {
  const value: Draft<NodeUsageReport> = {
    services: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('services');
        value.services = reader.added('services', value.services, readServiceUsageReport(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, nodeUsageReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The sum over one service's containers on one node. */
export interface ServiceUsageReport {
  readonly serviceId: string;
  readonly tasks: number;
  /** Those of `tasks` that the figures below leave out. */
  readonly unmeasured: number;
  /** 100 is one busy core. */
  readonly cpuPercent: number;
  /** Without the inactive file cache. */
  readonly memoryBytes: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServiceUsageReport of `fields`, with defaults for the rest. */
export function newServiceUsageReport(fields: Partial<ServiceUsageReport> = {}): ServiceUsageReport {
  const value: ServiceUsageReport = {
    serviceId: fields.serviceId ?? '',
    tasks: fields.tasks ?? 0,
    unmeasured: fields.unmeasured ?? 0,
    cpuPercent: fields.cpuPercent ?? 0,
    memoryBytes: fields.memoryBytes ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServiceUsageReport(value: ServiceUsageReport): Uint8Array {
  const writer = new Writer();
  writeServiceUsageReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServiceUsageReport(bytes: Uint8Array): ServiceUsageReport {
  return readServiceUsageReport(new Reader(bytes, 'ServiceUsageReport'));
}

export function writeServiceUsageReport(writer: Writer, value: ServiceUsageReport): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.tasks !== 0) writer.uint32(16, value.tasks, 'ServiceUsageReport.tasks');
  if (value.unmeasured !== 0) writer.uint32(24, value.unmeasured, 'ServiceUsageReport.unmeasured');
  if (!Object.is(value.cpuPercent, 0)) writer.double(33, value.cpuPercent);
  if (value.memoryBytes !== 0) writer.uint64(40, value.memoryBytes, 'ServiceUsageReport.memoryBytes');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceUsageReportFields: readonly number[] = [1, 2, 3, 4, 5];

export function readServiceUsageReport(reader: Reader): ServiceUsageReport {
  const value: Draft<ServiceUsageReport> = {
    serviceId: '',
    tasks: 0,
    unmeasured: 0,
    cpuPercent: 0,
    memoryBytes: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      case 16:
        value.tasks = reader.uint32('tasks');
        break;
      case 24:
        value.unmeasured = reader.uint32('unmeasured');
        break;
      case 33:
        value.cpuPercent = reader.double('cpuPercent');
        break;
      case 40:
        value.memoryBytes = reader.uint64('memoryBytes');
        break;
      default:
        unknown = reader.skip(tag, serviceUsageReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
