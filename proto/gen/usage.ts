// Generated from proto/usage.proto by `npm run generate`: change that, not this.
import { type Draft, noBytes, noItems, Reader, Writer } from './wire.ts';

export interface ReportUsageRequest {
  /** Measures only these services; all if empty. */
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
  /** The parts of `cpu_percent`, if the request names services. */
  readonly taskCpu: readonly TaskCpu[];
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
    taskCpu: fields.taskCpu ?? noItems,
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
  for (const item of value.taskCpu) {
    const mark = writer.begin(50);
    writeTaskCpu(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceUsageReportFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readServiceUsageReport(reader: Reader): ServiceUsageReport {
  const value: Draft<ServiceUsageReport> = {
    serviceId: '',
    tasks: 0,
    unmeasured: 0,
    cpuPercent: 0,
    memoryBytes: 0,
    taskCpu: noItems,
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
      case 50: {
        const outerEnd = reader.enter('taskCpu');
        value.taskCpu = reader.added('taskCpu', value.taskCpu, readTaskCpu(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, serviceUsageReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TaskCpu {
  readonly taskId: string;
  readonly cpuPercent: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskCpu of `fields`, with defaults for the rest. */
export function newTaskCpu(fields: Partial<TaskCpu> = {}): TaskCpu {
  const value: TaskCpu = {
    taskId: fields.taskId ?? '',
    cpuPercent: fields.cpuPercent ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskCpu(value: TaskCpu): Uint8Array {
  const writer = new Writer();
  writeTaskCpu(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskCpu(bytes: Uint8Array): TaskCpu {
  return readTaskCpu(new Reader(bytes, 'TaskCpu'));
}

export function writeTaskCpu(writer: Writer, value: TaskCpu): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (!Object.is(value.cpuPercent, 0)) writer.double(17, value.cpuPercent);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskCpuFields: readonly number[] = [1, 2];

export function readTaskCpu(reader: Reader): TaskCpu {
  const value: Draft<TaskCpu> = {
    taskId: '',
    cpuPercent: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 17:
        value.cpuPercent = reader.double('cpuPercent');
        break;
      default:
        unknown = reader.skip(tag, taskCpuFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportCallersRequest {
  readonly serviceIds: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportCallersRequest of `fields`, with defaults for the rest. */
export function newReportCallersRequest(fields: Partial<ReportCallersRequest> = {}): ReportCallersRequest {
  const value: ReportCallersRequest = {
    serviceIds: fields.serviceIds ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportCallersRequest(value: ReportCallersRequest): Uint8Array {
  const writer = new Writer();
  writeReportCallersRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportCallersRequest(bytes: Uint8Array): ReportCallersRequest {
  return readReportCallersRequest(new Reader(bytes, 'ReportCallersRequest'));
}

export function writeReportCallersRequest(writer: Writer, value: ReportCallersRequest): void {
  for (const item of value.serviceIds) writer.string(10, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportCallersRequestFields: readonly number[] = [1];

export function readReportCallersRequest(reader: Reader): ReportCallersRequest {
  const value: Draft<ReportCallersRequest> = {
    serviceIds: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceIds = reader.added('serviceIds', value.serviceIds, reader.string('serviceIds'));
        break;
      default:
        unknown = reader.skip(tag, reportCallersRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CallersReport {
  /** The services with a connection that is open, or that began since the previous report. */
  readonly calledServiceIds: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CallersReport of `fields`, with defaults for the rest. */
export function newCallersReport(fields: Partial<CallersReport> = {}): CallersReport {
  const value: CallersReport = {
    calledServiceIds: fields.calledServiceIds ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCallersReport(value: CallersReport): Uint8Array {
  const writer = new Writer();
  writeCallersReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCallersReport(bytes: Uint8Array): CallersReport {
  return readCallersReport(new Reader(bytes, 'CallersReport'));
}

export function writeCallersReport(writer: Writer, value: CallersReport): void {
  for (const item of value.calledServiceIds) writer.string(10, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const callersReportFields: readonly number[] = [1];

export function readCallersReport(reader: Reader): CallersReport {
  const value: Draft<CallersReport> = {
    calledServiceIds: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.calledServiceIds = reader.added('calledServiceIds', value.calledServiceIds, reader.string('calledServiceIds'));
        break;
      default:
        unknown = reader.skip(tag, callersReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportListenersRequest {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportListenersRequest of `fields`, with defaults for the rest. */
export function newReportListenersRequest(fields: Partial<ReportListenersRequest> = {}): ReportListenersRequest {
  const value: ReportListenersRequest = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportListenersRequest(value: ReportListenersRequest): Uint8Array {
  const writer = new Writer();
  writeReportListenersRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportListenersRequest(bytes: Uint8Array): ReportListenersRequest {
  return readReportListenersRequest(new Reader(bytes, 'ReportListenersRequest'));
}

export function writeReportListenersRequest(writer: Writer, value: ReportListenersRequest): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportListenersRequestFields: readonly number[] = [];

export function readReportListenersRequest(reader: Reader): ReportListenersRequest {
  const value: Draft<ReportListenersRequest> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, reportListenersRequestFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportHistoryRequest {
  /** Empty for the host's figures. */
  readonly serviceId: string;
  /** A key of `historyRanges`. */
  readonly range: string;
  /** The manager's wall-clock time. The last point is the step that contains it, whatever the node's own clock says. */
  readonly nowMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportHistoryRequest of `fields`, with defaults for the rest. */
export function newReportHistoryRequest(fields: Partial<ReportHistoryRequest> = {}): ReportHistoryRequest {
  const value: ReportHistoryRequest = {
    serviceId: fields.serviceId ?? '',
    range: fields.range ?? '',
    nowMs: fields.nowMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportHistoryRequest(value: ReportHistoryRequest): Uint8Array {
  const writer = new Writer();
  writeReportHistoryRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportHistoryRequest(bytes: Uint8Array): ReportHistoryRequest {
  return readReportHistoryRequest(new Reader(bytes, 'ReportHistoryRequest'));
}

export function writeReportHistoryRequest(writer: Writer, value: ReportHistoryRequest): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.range !== '') writer.string(18, value.range);
  if (value.nowMs !== 0) writer.uint64(24, value.nowMs, 'ReportHistoryRequest.nowMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportHistoryRequestFields: readonly number[] = [1, 2, 3];

export function readReportHistoryRequest(reader: Reader): ReportHistoryRequest {
  const value: Draft<ReportHistoryRequest> = {
    serviceId: '',
    range: '',
    nowMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      case 18:
        value.range = reader.string('range');
        break;
      case 24:
        value.nowMs = reader.uint64('nowMs');
        break;
      default:
        unknown = reader.skip(tag, reportHistoryRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface HistoryReport {
  /** Every step of the range, oldest first. */
  readonly steps: readonly HistoryStep[];
  /** The node has run a task of the service within the last day. */
  readonly hadTasks: boolean;
  /** The node has served a request for the service within the last day. */
  readonly hadRequests: boolean;
  /** Why the node does not record all of the service's figures now; empty if it does. */
  readonly problem: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HistoryReport of `fields`, with defaults for the rest. */
export function newHistoryReport(fields: Partial<HistoryReport> = {}): HistoryReport {
  const value: HistoryReport = {
    steps: fields.steps ?? noItems,
    hadTasks: fields.hadTasks ?? false,
    hadRequests: fields.hadRequests ?? false,
    problem: fields.problem ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHistoryReport(value: HistoryReport): Uint8Array {
  const writer = new Writer();
  writeHistoryReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHistoryReport(bytes: Uint8Array): HistoryReport {
  return readHistoryReport(new Reader(bytes, 'HistoryReport'));
}

export function writeHistoryReport(writer: Writer, value: HistoryReport): void {
  for (const item of value.steps) {
    const mark = writer.begin(10);
    writeHistoryStep(writer, item);
    writer.finish(mark);
  }
  if (value.hadTasks) writer.bool(16, value.hadTasks);
  if (value.hadRequests) writer.bool(24, value.hadRequests);
  if (value.problem !== '') writer.string(34, value.problem);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const historyReportFields: readonly number[] = [1, 2, 3, 4];

export function readHistoryReport(reader: Reader): HistoryReport {
  const value: Draft<HistoryReport> = {
    steps: noItems,
    hadTasks: false,
    hadRequests: false,
    problem: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('steps');
        value.steps = reader.added('steps', value.steps, readHistoryStep(reader));
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.hadTasks = reader.bool('hadTasks');
        break;
      case 24:
        value.hadRequests = reader.bool('hadRequests');
        break;
      case 34:
        value.problem = reader.string('problem');
        break;
      default:
        unknown = reader.skip(tag, historyReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The means of one step. A figure that was not measured is -1. */
export interface HistoryStep {
  /** The node took a sample in this step. */
  readonly sampled: boolean;
  /** 100 is one busy core. */
  readonly cpuPercent: number;
  readonly memoryBytes: number;
  /** The next three are per second. */
  readonly requests: number;
  readonly errors: number;
  readonly latencySumMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HistoryStep of `fields`, with defaults for the rest. */
export function newHistoryStep(fields: Partial<HistoryStep> = {}): HistoryStep {
  const value: HistoryStep = {
    sampled: fields.sampled ?? false,
    cpuPercent: fields.cpuPercent ?? 0,
    memoryBytes: fields.memoryBytes ?? 0,
    requests: fields.requests ?? 0,
    errors: fields.errors ?? 0,
    latencySumMs: fields.latencySumMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHistoryStep(value: HistoryStep): Uint8Array {
  const writer = new Writer();
  writeHistoryStep(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHistoryStep(bytes: Uint8Array): HistoryStep {
  return readHistoryStep(new Reader(bytes, 'HistoryStep'));
}

export function writeHistoryStep(writer: Writer, value: HistoryStep): void {
  if (value.sampled) writer.bool(8, value.sampled);
  if (!Object.is(value.cpuPercent, 0)) writer.double(17, value.cpuPercent);
  if (!Object.is(value.memoryBytes, 0)) writer.double(25, value.memoryBytes);
  if (!Object.is(value.requests, 0)) writer.double(33, value.requests);
  if (!Object.is(value.errors, 0)) writer.double(41, value.errors);
  if (!Object.is(value.latencySumMs, 0)) writer.double(49, value.latencySumMs);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const historyStepFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readHistoryStep(reader: Reader): HistoryStep {
  const value: Draft<HistoryStep> = {
    sampled: false,
    cpuPercent: 0,
    memoryBytes: 0,
    requests: 0,
    errors: 0,
    latencySumMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.sampled = reader.bool('sampled');
        break;
      case 17:
        value.cpuPercent = reader.double('cpuPercent');
        break;
      case 25:
        value.memoryBytes = reader.double('memoryBytes');
        break;
      case 33:
        value.requests = reader.double('requests');
        break;
      case 41:
        value.errors = reader.double('errors');
        break;
      case 49:
        value.latencySumMs = reader.double('latencySumMs');
        break;
      default:
        unknown = reader.skip(tag, historyStepFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportHostUseRequest {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportHostUseRequest of `fields`, with defaults for the rest. */
export function newReportHostUseRequest(fields: Partial<ReportHostUseRequest> = {}): ReportHostUseRequest {
  const value: ReportHostUseRequest = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportHostUseRequest(value: ReportHostUseRequest): Uint8Array {
  const writer = new Writer();
  writeReportHostUseRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportHostUseRequest(bytes: Uint8Array): ReportHostUseRequest {
  return readReportHostUseRequest(new Reader(bytes, 'ReportHostUseRequest'));
}

export function writeReportHostUseRequest(writer: Writer, value: ReportHostUseRequest): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportHostUseRequestFields: readonly number[] = [];

export function readReportHostUseRequest(reader: Reader): ReportHostUseRequest {
  const value: Draft<ReportHostUseRequest> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, reportHostUseRequestFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The newest sample of the whole host. A figure that is unknown is -1. */
export interface HostUseReport {
  readonly cpuPercent: number;
  readonly memoryBytes: number;
  /** Of the file system that holds the engine's images. */
  readonly diskUsedBytes: number;
  readonly diskBytes: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HostUseReport of `fields`, with defaults for the rest. */
export function newHostUseReport(fields: Partial<HostUseReport> = {}): HostUseReport {
  const value: HostUseReport = {
    cpuPercent: fields.cpuPercent ?? 0,
    memoryBytes: fields.memoryBytes ?? 0,
    diskUsedBytes: fields.diskUsedBytes ?? 0,
    diskBytes: fields.diskBytes ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHostUseReport(value: HostUseReport): Uint8Array {
  const writer = new Writer();
  writeHostUseReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHostUseReport(bytes: Uint8Array): HostUseReport {
  return readHostUseReport(new Reader(bytes, 'HostUseReport'));
}

export function writeHostUseReport(writer: Writer, value: HostUseReport): void {
  if (!Object.is(value.cpuPercent, 0)) writer.double(9, value.cpuPercent);
  if (!Object.is(value.memoryBytes, 0)) writer.double(17, value.memoryBytes);
  if (!Object.is(value.diskUsedBytes, 0)) writer.double(25, value.diskUsedBytes);
  if (!Object.is(value.diskBytes, 0)) writer.double(33, value.diskBytes);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const hostUseReportFields: readonly number[] = [1, 2, 3, 4];

export function readHostUseReport(reader: Reader): HostUseReport {
  const value: Draft<HostUseReport> = {
    cpuPercent: 0,
    memoryBytes: 0,
    diskUsedBytes: 0,
    diskBytes: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 9:
        value.cpuPercent = reader.double('cpuPercent');
        break;
      case 17:
        value.memoryBytes = reader.double('memoryBytes');
        break;
      case 25:
        value.diskUsedBytes = reader.double('diskUsedBytes');
        break;
      case 33:
        value.diskBytes = reader.double('diskBytes');
        break;
      default:
        unknown = reader.skip(tag, hostUseReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The content of a node's history file. */
export interface SavedHistory {
  /** On the history's own time axis. */
  readonly timeMs: number;
  /** How far that axis was ahead of the wall clock. */
  readonly aheadMs: number;
  readonly series: readonly SavedSeries[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SavedHistory of `fields`, with defaults for the rest. */
export function newSavedHistory(fields: Partial<SavedHistory> = {}): SavedHistory {
  const value: SavedHistory = {
    timeMs: fields.timeMs ?? 0,
    aheadMs: fields.aheadMs ?? 0,
    series: fields.series ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSavedHistory(value: SavedHistory): Uint8Array {
  const writer = new Writer();
  writeSavedHistory(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSavedHistory(bytes: Uint8Array): SavedHistory {
  return readSavedHistory(new Reader(bytes, 'SavedHistory'));
}

export function writeSavedHistory(writer: Writer, value: SavedHistory): void {
  if (!Object.is(value.timeMs, 0)) writer.double(9, value.timeMs);
  if (!Object.is(value.aheadMs, 0)) writer.double(17, value.aheadMs);
  for (const item of value.series) {
    const mark = writer.begin(26);
    writeSavedSeries(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const savedHistoryFields: readonly number[] = [1, 2, 3];

export function readSavedHistory(reader: Reader): SavedHistory {
  const value: Draft<SavedHistory> = {
    timeMs: 0,
    aheadMs: 0,
    series: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 9:
        value.timeMs = reader.double('timeMs');
        break;
      case 17:
        value.aheadMs = reader.double('aheadMs');
        break;
      case 26: {
        const outerEnd = reader.enter('series');
        value.series = reader.added('series', value.series, readSavedSeries(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, savedHistoryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SavedSeries {
  readonly key: string;
  readonly writtenAtMs: number;
  /** 32-bit floats in the host's byte order. */
  readonly values: Uint8Array;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SavedSeries of `fields`, with defaults for the rest. */
export function newSavedSeries(fields: Partial<SavedSeries> = {}): SavedSeries {
  const value: SavedSeries = {
    key: fields.key ?? '',
    writtenAtMs: fields.writtenAtMs ?? 0,
    values: fields.values ?? noBytes,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSavedSeries(value: SavedSeries): Uint8Array {
  const writer = new Writer();
  writeSavedSeries(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSavedSeries(bytes: Uint8Array): SavedSeries {
  return readSavedSeries(new Reader(bytes, 'SavedSeries'));
}

export function writeSavedSeries(writer: Writer, value: SavedSeries): void {
  if (value.key !== '') writer.string(10, value.key);
  if (!Object.is(value.writtenAtMs, 0)) writer.double(17, value.writtenAtMs);
  if (value.values.length > 0) writer.bytes(26, value.values);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const savedSeriesFields: readonly number[] = [1, 2, 3];

export function readSavedSeries(reader: Reader): SavedSeries {
  const value: Draft<SavedSeries> = {
    key: '',
    writtenAtMs: 0,
    values: noBytes,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.key = reader.string('key');
        break;
      case 17:
        value.writtenAtMs = reader.double('writtenAtMs');
        break;
      case 26:
        value.values = reader.bytes('values');
        break;
      default:
        unknown = reader.skip(tag, savedSeriesFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportDisksRequest {
  readonly maxAgeMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportDisksRequest of `fields`, with defaults for the rest. */
export function newReportDisksRequest(fields: Partial<ReportDisksRequest> = {}): ReportDisksRequest {
  const value: ReportDisksRequest = {
    maxAgeMs: fields.maxAgeMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportDisksRequest(value: ReportDisksRequest): Uint8Array {
  const writer = new Writer();
  writeReportDisksRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportDisksRequest(bytes: Uint8Array): ReportDisksRequest {
  return readReportDisksRequest(new Reader(bytes, 'ReportDisksRequest'));
}

export function writeReportDisksRequest(writer: Writer, value: ReportDisksRequest): void {
  if (!Object.is(value.maxAgeMs, 0)) writer.double(9, value.maxAgeMs);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportDisksRequestFields: readonly number[] = [1];

export function readReportDisksRequest(reader: Reader): ReportDisksRequest {
  const value: Draft<ReportDisksRequest> = {
    maxAgeMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 9:
        value.maxAgeMs = reader.double('maxAgeMs');
        break;
      default:
        unknown = reader.skip(tag, reportDisksRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DisksReport {
  /** Empty while the node is measuring. */
  readonly disks: readonly DiskReport[];
  readonly ageMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DisksReport of `fields`, with defaults for the rest. */
export function newDisksReport(fields: Partial<DisksReport> = {}): DisksReport {
  const value: DisksReport = {
    disks: fields.disks ?? noItems,
    ageMs: fields.ageMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDisksReport(value: DisksReport): Uint8Array {
  const writer = new Writer();
  writeDisksReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDisksReport(bytes: Uint8Array): DisksReport {
  return readDisksReport(new Reader(bytes, 'DisksReport'));
}

export function writeDisksReport(writer: Writer, value: DisksReport): void {
  for (const item of value.disks) {
    const mark = writer.begin(10);
    writeDiskReport(writer, item);
    writer.finish(mark);
  }
  if (!Object.is(value.ageMs, 0)) writer.double(17, value.ageMs);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const disksReportFields: readonly number[] = [1, 2];

export function readDisksReport(reader: Reader): DisksReport {
  const value: Draft<DisksReport> = {
    disks: noItems,
    ageMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('disks');
        value.disks = reader.added('disks', value.disks, readDiskReport(reader));
        reader.leave(outerEnd);
        break;
      }
      case 17:
        value.ageMs = reader.double('ageMs');
        break;
      default:
        unknown = reader.skip(tag, disksReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** See `DiskUse` and `DiskUser` in http/disks.ts. */
export interface DiskReport {
  readonly path: string;
  readonly bytes: number;
  readonly usedBytes: number;
  readonly inodes: number;
  readonly usedInodes: number;
  readonly users: readonly DiskUserReport[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DiskReport of `fields`, with defaults for the rest. */
export function newDiskReport(fields: Partial<DiskReport> = {}): DiskReport {
  const value: DiskReport = {
    path: fields.path ?? '',
    bytes: fields.bytes ?? 0,
    usedBytes: fields.usedBytes ?? 0,
    inodes: fields.inodes ?? 0,
    usedInodes: fields.usedInodes ?? 0,
    users: fields.users ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDiskReport(value: DiskReport): Uint8Array {
  const writer = new Writer();
  writeDiskReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDiskReport(bytes: Uint8Array): DiskReport {
  return readDiskReport(new Reader(bytes, 'DiskReport'));
}

export function writeDiskReport(writer: Writer, value: DiskReport): void {
  if (value.path !== '') writer.string(10, value.path);
  if (!Object.is(value.bytes, 0)) writer.double(17, value.bytes);
  if (!Object.is(value.usedBytes, 0)) writer.double(25, value.usedBytes);
  if (!Object.is(value.inodes, 0)) writer.double(33, value.inodes);
  if (!Object.is(value.usedInodes, 0)) writer.double(41, value.usedInodes);
  for (const item of value.users) {
    const mark = writer.begin(50);
    writeDiskUserReport(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const diskReportFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readDiskReport(reader: Reader): DiskReport {
  const value: Draft<DiskReport> = {
    path: '',
    bytes: 0,
    usedBytes: 0,
    inodes: 0,
    usedInodes: 0,
    users: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.path = reader.string('path');
        break;
      case 17:
        value.bytes = reader.double('bytes');
        break;
      case 25:
        value.usedBytes = reader.double('usedBytes');
        break;
      case 33:
        value.inodes = reader.double('inodes');
        break;
      case 41:
        value.usedInodes = reader.double('usedInodes');
        break;
      case 50: {
        const outerEnd = reader.enter('users');
        value.users = reader.added('users', value.users, readDiskUserReport(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, diskReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DiskUserReport {
  readonly kind: string;
  readonly name: string;
  readonly bytes: number;
  readonly inodes: number;
  readonly freeableBytes: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DiskUserReport of `fields`, with defaults for the rest. */
export function newDiskUserReport(fields: Partial<DiskUserReport> = {}): DiskUserReport {
  const value: DiskUserReport = {
    kind: fields.kind ?? '',
    name: fields.name ?? '',
    bytes: fields.bytes ?? 0,
    inodes: fields.inodes ?? 0,
    freeableBytes: fields.freeableBytes ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDiskUserReport(value: DiskUserReport): Uint8Array {
  const writer = new Writer();
  writeDiskUserReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDiskUserReport(bytes: Uint8Array): DiskUserReport {
  return readDiskUserReport(new Reader(bytes, 'DiskUserReport'));
}

export function writeDiskUserReport(writer: Writer, value: DiskUserReport): void {
  if (value.kind !== '') writer.string(10, value.kind);
  if (value.name !== '') writer.string(18, value.name);
  if (!Object.is(value.bytes, 0)) writer.double(25, value.bytes);
  if (!Object.is(value.inodes, 0)) writer.double(33, value.inodes);
  if (!Object.is(value.freeableBytes, 0)) writer.double(41, value.freeableBytes);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const diskUserReportFields: readonly number[] = [1, 2, 3, 4, 5];

export function readDiskUserReport(reader: Reader): DiskUserReport {
  const value: Draft<DiskUserReport> = {
    kind: '',
    name: '',
    bytes: 0,
    inodes: 0,
    freeableBytes: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.kind = reader.string('kind');
        break;
      case 18:
        value.name = reader.string('name');
        break;
      case 25:
        value.bytes = reader.double('bytes');
        break;
      case 33:
        value.inodes = reader.double('inodes');
        break;
      case 41:
        value.freeableBytes = reader.double('freeableBytes');
        break;
      default:
        unknown = reader.skip(tag, diskUserReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
