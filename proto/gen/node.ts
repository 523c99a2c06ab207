// Generated from proto/node.proto by `npm run generate`: change that, not this.
import {
  type Assignment,
  type EndpointSet,
  type ManagerAddress,
  type NetworkUpdate,
  readAssignment,
  readEndpointSet,
  readManagerAddress,
  readNetworkUpdate,
  readTaskReport,
  readTopology,
  type TaskReport,
  type Topology,
  writeAssignment,
  writeEndpointSet,
  writeManagerAddress,
  writeNetworkUpdate,
  writeTaskReport,
  writeTopology,
} from './dispatcher.ts';
import {
  type PathFault,
  readPathFault,
  writePathFault,
} from './objects.ts';
import {
  type Maintenance,
  readMaintenance,
  readRouteGuards,
  readRouteRules,
  readRouteUser,
  type RouteGuards,
  type RouteRules,
  type RouteUser,
  writeMaintenance,
  writeRouteGuards,
  writeRouteRules,
  writeRouteUser,
} from './specs.ts';
import {
  readTrafficReport,
  type TrafficReport,
  writeTrafficReport,
} from './traffic.ts';
import { type Draft, noBytes, noItems, Reader, Writer } from './wire.ts';

/** Whether clients should be sent to a node, or why not. */
export const NodeHealth = {
  serving: 0,
  drained: 1,
  starting: 2,
  cutOff: 3,
  noCertificates: 4,
  portClosed: 5,
} as const;
export type NodeHealth = (typeof NodeHealth)[keyof typeof NodeHealth];

/** Key of `nodeHealth` in `NodeHealth`; the number itself when this version does not know it. */
export function nodeHealthName(nodeHealth: number): string {
  switch (nodeHealth) {
    case 0:
      return 'serving';
    case 1:
      return 'drained';
    case 2:
      return 'starting';
    case 3:
      return 'cutOff';
    case 4:
      return 'noCertificates';
    case 5:
      return 'portClosed';
    default:
      return String(nodeHealth);
  }
}

export type JournalRecordRecord =
  | { readonly kind: 'assign'; readonly value: Assignment }
  /** Id of a task to drop from the journal. */
  | { readonly kind: 'forget'; readonly value: string }
  | { readonly kind: 'status'; readonly value: TaskReport }
  | { readonly kind: 'endpoints'; readonly value: EndpointSet }
  /** Id of a service whose endpoint set is dropped. */
  | { readonly kind: 'forgetEndpoints'; readonly value: string }
  | { readonly kind: 'mark'; readonly value: JournalMark }
  | { readonly kind: 'topology'; readonly value: Topology }
  | { readonly kind: 'peers'; readonly value: PeerMemory }
  | { readonly kind: 'location'; readonly value: ContainerLocation };

/** A record of the worker's journal: what must survive a restart of the daemon. */
export interface JournalRecord {
  readonly record: JournalRecordRecord | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A JournalRecord of `fields`, with defaults for the rest. */
export function newJournalRecord(fields: Partial<JournalRecord> = {}): JournalRecord {
  const value: JournalRecord = {
    record: fields.record,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeJournalRecord(value: JournalRecord): Uint8Array {
  const writer = new Writer();
  writeJournalRecord(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeJournalRecord(bytes: Uint8Array): JournalRecord {
  return readJournalRecord(new Reader(bytes, 'JournalRecord'));
}

export function writeJournalRecord(writer: Writer, value: JournalRecord): void {
  switch (value.record?.kind) {
    case 'assign': {
      const mark = writer.begin(10);
      writeAssignment(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'forget':
      writer.string(18, value.record.value);
      break;
    case 'status': {
      const mark = writer.begin(26);
      writeTaskReport(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'endpoints': {
      const mark = writer.begin(34);
      writeEndpointSet(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'forgetEndpoints':
      writer.string(42, value.record.value);
      break;
    case 'mark': {
      const mark = writer.begin(50);
      writeJournalMark(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'topology': {
      const mark = writer.begin(58);
      writeTopology(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'peers': {
      const mark = writer.begin(66);
      writePeerMemory(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'location': {
      const mark = writer.begin(74);
      writeContainerLocation(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const journalRecordFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9];

export function readJournalRecord(reader: Reader): JournalRecord {
  const value: Draft<JournalRecord> = {
    record: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('assign');
        value.record = { kind: 'assign', value: readAssignment(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.record = { kind: 'forget', value: reader.string('forget') };
        break;
      case 26: {
        const outerEnd = reader.enter('status');
        value.record = { kind: 'status', value: readTaskReport(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('endpoints');
        value.record = { kind: 'endpoints', value: readEndpointSet(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 42:
        value.record = { kind: 'forgetEndpoints', value: reader.string('forgetEndpoints') };
        break;
      case 50: {
        const outerEnd = reader.enter('mark');
        value.record = { kind: 'mark', value: readJournalMark(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('topology');
        value.record = { kind: 'topology', value: readTopology(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 66: {
        const outerEnd = reader.enter('peers');
        value.record = { kind: 'peers', value: readPeerMemory(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('location');
        value.record = { kind: 'location', value: readContainerLocation(reader) };
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, journalRecordFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What the node has learned about a running container, to examine it later without the engine. */
export interface ContainerLocation {
  readonly taskId: string;
  readonly containerId: string;
  /** The directory of its writable layer. */
  readonly layer: string;
  /** The pid namespace in which the daemon saw its processes. */
  readonly pidNamespace: string;
  /** The paths that its image declares as volumes. */
  readonly imageVolumes: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ContainerLocation of `fields`, with defaults for the rest. */
export function newContainerLocation(fields: Partial<ContainerLocation> = {}): ContainerLocation {
  const value: ContainerLocation = {
    taskId: fields.taskId ?? '',
    containerId: fields.containerId ?? '',
    layer: fields.layer ?? '',
    pidNamespace: fields.pidNamespace ?? '',
    imageVolumes: fields.imageVolumes ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeContainerLocation(value: ContainerLocation): Uint8Array {
  const writer = new Writer();
  writeContainerLocation(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeContainerLocation(bytes: Uint8Array): ContainerLocation {
  return readContainerLocation(new Reader(bytes, 'ContainerLocation'));
}

export function writeContainerLocation(writer: Writer, value: ContainerLocation): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.containerId !== '') writer.string(18, value.containerId);
  if (value.layer !== '') writer.string(26, value.layer);
  if (value.pidNamespace !== '') writer.string(34, value.pidNamespace);
  for (const item of value.imageVolumes) writer.string(42, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const containerLocationFields: readonly number[] = [1, 2, 3, 4, 5];

export function readContainerLocation(reader: Reader): ContainerLocation {
  const value: Draft<ContainerLocation> = {
    taskId: '',
    containerId: '',
    layer: '',
    pidNamespace: '',
    imageVolumes: noItems,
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
      case 26:
        value.layer = reader.string('layer');
        break;
      case 34:
        value.pidNamespace = reader.string('pidNamespace');
        break;
      case 42:
        value.imageVolumes = reader.added('imageVolumes', value.imageVolumes, reader.string('imageVolumes'));
        break;
      default:
        unknown = reader.skip(tag, containerLocationFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What a node has learnt from its peers. A restarted daemon needs it to keep dead backends out of the rotation. */
export interface PeerMemory {
  /** Ids of the nodes that have ever answered a probe. */
  readonly answeredNodes: readonly string[];
  readonly silentNodes: readonly string[];
  /** Tasks that have died and that the managers still list as serving. */
  readonly deadTasks: readonly string[];
  readonly paths: PathMemory | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PeerMemory of `fields`, with defaults for the rest. */
export function newPeerMemory(fields: Partial<PeerMemory> = {}): PeerMemory {
  const value: PeerMemory = {
    answeredNodes: fields.answeredNodes ?? noItems,
    silentNodes: fields.silentNodes ?? noItems,
    deadTasks: fields.deadTasks ?? noItems,
    paths: fields.paths,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePeerMemory(value: PeerMemory): Uint8Array {
  const writer = new Writer();
  writePeerMemory(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePeerMemory(bytes: Uint8Array): PeerMemory {
  return readPeerMemory(new Reader(bytes, 'PeerMemory'));
}

export function writePeerMemory(writer: Writer, value: PeerMemory): void {
  for (const item of value.answeredNodes) writer.string(10, item);
  for (const item of value.silentNodes) writer.string(18, item);
  for (const item of value.deadTasks) writer.string(26, item);
  if (value.paths !== undefined) {
    const mark = writer.begin(642);
    writePathMemory(writer, value.paths);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const peerMemoryFields: readonly number[] = [1, 2, 3, 80];

export function readPeerMemory(reader: Reader): PeerMemory {
  const value: Draft<PeerMemory> = {
    answeredNodes: noItems,
    silentNodes: noItems,
    deadTasks: noItems,
    paths: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.answeredNodes = reader.added('answeredNodes', value.answeredNodes, reader.string('answeredNodes'));
        break;
      case 18:
        value.silentNodes = reader.added('silentNodes', value.silentNodes, reader.string('silentNodes'));
        break;
      case 26:
        value.deadTasks = reader.added('deadTasks', value.deadTasks, reader.string('deadTasks'));
        break;
      case 642: {
        const outerEnd = reader.enter('paths');
        value.paths = readPathMemory(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, peerMemoryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PathMemory {
  /** Ids of the nodes to which this node may send traffic. */
  readonly provenNodes: readonly string[];
  readonly faults: readonly PathFault[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PathMemory of `fields`, with defaults for the rest. */
export function newPathMemory(fields: Partial<PathMemory> = {}): PathMemory {
  const value: PathMemory = {
    provenNodes: fields.provenNodes ?? noItems,
    faults: fields.faults ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePathMemory(value: PathMemory): Uint8Array {
  const writer = new Writer();
  writePathMemory(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePathMemory(bytes: Uint8Array): PathMemory {
  return readPathMemory(new Reader(bytes, 'PathMemory'));
}

export function writePathMemory(writer: Writer, value: PathMemory): void {
  for (const item of value.provenNodes) writer.string(10, item);
  for (const item of value.faults) {
    const mark = writer.begin(18);
    writePathFault(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pathMemoryFields: readonly number[] = [1, 2];

export function readPathMemory(reader: Reader): PathMemory {
  const value: Draft<PathMemory> = {
    provenNodes: noItems,
    faults: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.provenNodes = reader.added('provenNodes', value.provenNodes, reader.string('provenNodes'));
        break;
      case 18: {
        const outerEnd = reader.enter('faults');
        value.faults = reader.added('faults', value.faults, readPathFault(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, pathMemoryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A UDP datagram between daemons: the sender's dead containers that the managers still list as serving. It replaces the report before it. */
export interface PeerReport {
  /** Random for each start of the daemon. */
  readonly incarnation: number;
  /** Grows with each change within an incarnation. */
  readonly sequence: number;
  readonly deadTasks: readonly string[];
  readonly stoppedAttachments: readonly string[];
  /** True when the receiver should reply with its own report. */
  readonly wantsReply: boolean;
  /** Only 0.7.0 reads it: see common/pure/cluster/last-release.ts. */
  readonly sendsAlarms: boolean;
  /** An alarm: ids of nodes that have stopped or started to answer the sender. The receiver probes them at once. */
  readonly checkNodes: readonly string[];
  /** True when the receiver should probe all its peers at once. */
  readonly checkAll: boolean;
  /** A datagram with an echo has no other field, and is no report. It goes only to peers with `Peer.proves_paths`. */
  readonly echo: PathEcho | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PeerReport of `fields`, with defaults for the rest. */
export function newPeerReport(fields: Partial<PeerReport> = {}): PeerReport {
  const value: PeerReport = {
    incarnation: fields.incarnation ?? 0,
    sequence: fields.sequence ?? 0,
    deadTasks: fields.deadTasks ?? noItems,
    stoppedAttachments: fields.stoppedAttachments ?? noItems,
    wantsReply: fields.wantsReply ?? false,
    sendsAlarms: fields.sendsAlarms ?? false,
    checkNodes: fields.checkNodes ?? noItems,
    checkAll: fields.checkAll ?? false,
    echo: fields.echo,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePeerReport(value: PeerReport): Uint8Array {
  const writer = new Writer();
  writePeerReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePeerReport(bytes: Uint8Array): PeerReport {
  return readPeerReport(new Reader(bytes, 'PeerReport'));
}

export function writePeerReport(writer: Writer, value: PeerReport): void {
  if (value.incarnation !== 0) writer.uint32(8, value.incarnation, 'PeerReport.incarnation');
  if (value.sequence !== 0) writer.uint64(16, value.sequence, 'PeerReport.sequence');
  for (const item of value.deadTasks) writer.string(26, item);
  for (const item of value.stoppedAttachments) writer.string(34, item);
  if (value.wantsReply) writer.bool(40, value.wantsReply);
  if (value.sendsAlarms) writer.bool(512, value.sendsAlarms);
  for (const item of value.checkNodes) writer.string(522, item);
  if (value.checkAll) writer.bool(528, value.checkAll);
  if (value.echo !== undefined) {
    const mark = writer.begin(642);
    writePathEcho(writer, value.echo);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const peerReportFields: readonly number[] = [1, 2, 3, 4, 5, 64, 65, 66, 80];

export function readPeerReport(reader: Reader): PeerReport {
  const value: Draft<PeerReport> = {
    incarnation: 0,
    sequence: 0,
    deadTasks: noItems,
    stoppedAttachments: noItems,
    wantsReply: false,
    sendsAlarms: false,
    checkNodes: noItems,
    checkAll: false,
    echo: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.incarnation = reader.uint32('incarnation');
        break;
      case 16:
        value.sequence = reader.uint64('sequence');
        break;
      case 26:
        value.deadTasks = reader.added('deadTasks', value.deadTasks, reader.string('deadTasks'));
        break;
      case 34:
        value.stoppedAttachments = reader.added('stoppedAttachments', value.stoppedAttachments, reader.string('stoppedAttachments'));
        break;
      case 40:
        value.wantsReply = reader.bool('wantsReply');
        break;
      case 512:
        value.sendsAlarms = reader.bool('sendsAlarms');
        break;
      case 522:
        value.checkNodes = reader.added('checkNodes', value.checkNodes, reader.string('checkNodes'));
        break;
      case 528:
        value.checkAll = reader.bool('checkAll');
        break;
      case 642: {
        const outerEnd = reader.enter('echo');
        value.echo = readPathEcho(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, peerReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Tests whether a path carries packets of one size. The reply is as large as the request. */
export interface PathEcho {
  readonly isReply: boolean;
  /** The size of the IP packet; 0 for one without padding. */
  readonly packetBytes: number;
  /** The size of the largest packet that the sender's containers send. */
  readonly fullBytes: number;
  readonly padding: Uint8Array;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PathEcho of `fields`, with defaults for the rest. */
export function newPathEcho(fields: Partial<PathEcho> = {}): PathEcho {
  const value: PathEcho = {
    isReply: fields.isReply ?? false,
    packetBytes: fields.packetBytes ?? 0,
    fullBytes: fields.fullBytes ?? 0,
    padding: fields.padding ?? noBytes,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePathEcho(value: PathEcho): Uint8Array {
  const writer = new Writer();
  writePathEcho(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePathEcho(bytes: Uint8Array): PathEcho {
  return readPathEcho(new Reader(bytes, 'PathEcho'));
}

export function writePathEcho(writer: Writer, value: PathEcho): void {
  if (value.isReply) writer.bool(8, value.isReply);
  if (value.packetBytes !== 0) writer.uint32(16, value.packetBytes, 'PathEcho.packetBytes');
  if (value.fullBytes !== 0) writer.uint32(24, value.fullBytes, 'PathEcho.fullBytes');
  if (value.padding.length > 0) writer.bytes(34, value.padding);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pathEchoFields: readonly number[] = [1, 2, 3, 4];

export function readPathEcho(reader: Reader): PathEcho {
  const value: Draft<PathEcho> = {
    isReply: false,
    packetBytes: 0,
    fullBytes: 0,
    padding: noBytes,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.isReply = reader.bool('isReply');
        break;
      case 16:
        value.packetBytes = reader.uint32('packetBytes');
        break;
      case 24:
        value.fullBytes = reader.uint32('fullBytes');
        break;
      case 34:
        value.padding = reader.bytes('padding');
        break;
      default:
        unknown = reader.skip(tag, pathEchoFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A journal checkpoint: the versions up to which the preceding records are complete. */
export interface JournalMark {
  readonly clusterIncarnation: number;
  readonly assignmentsVersion: number;
  readonly endpointsVersion: number;
  readonly managers: readonly ManagerAddress[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A JournalMark of `fields`, with defaults for the rest. */
export function newJournalMark(fields: Partial<JournalMark> = {}): JournalMark {
  const value: JournalMark = {
    clusterIncarnation: fields.clusterIncarnation ?? 0,
    assignmentsVersion: fields.assignmentsVersion ?? 0,
    endpointsVersion: fields.endpointsVersion ?? 0,
    managers: fields.managers ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeJournalMark(value: JournalMark): Uint8Array {
  const writer = new Writer();
  writeJournalMark(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeJournalMark(bytes: Uint8Array): JournalMark {
  return readJournalMark(new Reader(bytes, 'JournalMark'));
}

export function writeJournalMark(writer: Writer, value: JournalMark): void {
  if (value.clusterIncarnation !== 0) writer.uint64(8, value.clusterIncarnation, 'JournalMark.clusterIncarnation');
  if (value.assignmentsVersion !== 0) writer.uint64(16, value.assignmentsVersion, 'JournalMark.assignmentsVersion');
  if (value.endpointsVersion !== 0) writer.uint64(24, value.endpointsVersion, 'JournalMark.endpointsVersion');
  for (const item of value.managers) {
    const mark = writer.begin(34);
    writeManagerAddress(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const journalMarkFields: readonly number[] = [1, 2, 3, 4];

export function readJournalMark(reader: Reader): JournalMark {
  const value: Draft<JournalMark> = {
    clusterIncarnation: 0,
    assignmentsVersion: 0,
    endpointsVersion: 0,
    managers: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.clusterIncarnation = reader.uint64('clusterIncarnation');
        break;
      case 16:
        value.assignmentsVersion = reader.uint64('assignmentsVersion');
        break;
      case 24:
        value.endpointsVersion = reader.uint64('endpointsVersion');
        break;
      case 34: {
        const outerEnd = reader.enter('managers');
        value.managers = reader.added('managers', value.managers, readManagerAddress(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, journalMarkFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export type ToProxyMessage =
  | { readonly kind: 'hello'; readonly value: ProxyHello }
  | { readonly kind: 'endpoints'; readonly value: ProxyEndpoints }
  | { readonly kind: 'stop'; readonly value: ProxyStop }
  | { readonly kind: 'stats'; readonly value: ProxyStatsRequest }
  /** Requests one `drained` frame when a task has no open connections. */
  | { readonly kind: 'drain'; readonly value: ProxyDrain }
  | { readonly kind: 'names'; readonly value: ProxyNames }
  | { readonly kind: 'certificates'; readonly value: ProxyCertificates }
  | { readonly kind: 'ping'; readonly value: ProxyPing }
  | { readonly kind: 'traffic'; readonly value: ProxyTrafficRequest };

/** Frames from the daemon to the proxy process. */
export interface ToProxy {
  readonly message: ToProxyMessage | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ToProxy of `fields`, with defaults for the rest. */
export function newToProxy(fields: Partial<ToProxy> = {}): ToProxy {
  const value: ToProxy = {
    message: fields.message,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeToProxy(value: ToProxy): Uint8Array {
  const writer = new Writer();
  writeToProxy(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeToProxy(bytes: Uint8Array): ToProxy {
  return readToProxy(new Reader(bytes, 'ToProxy'));
}

export function writeToProxy(writer: Writer, value: ToProxy): void {
  switch (value.message?.kind) {
    case 'hello': {
      const mark = writer.begin(10);
      writeProxyHello(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'endpoints': {
      const mark = writer.begin(18);
      writeProxyEndpoints(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'stop': {
      const mark = writer.begin(26);
      writeProxyStop(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'stats': {
      const mark = writer.begin(34);
      writeProxyStatsRequest(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'drain': {
      const mark = writer.begin(42);
      writeProxyDrain(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'names': {
      const mark = writer.begin(50);
      writeProxyNames(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'certificates': {
      const mark = writer.begin(58);
      writeProxyCertificates(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'ping': {
      const mark = writer.begin(66);
      writeProxyPing(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'traffic': {
      const mark = writer.begin(642);
      writeProxyTrafficRequest(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const toProxyFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 80];

export function readToProxy(reader: Reader): ToProxy {
  const value: Draft<ToProxy> = {
    message: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('hello');
        value.message = { kind: 'hello', value: readProxyHello(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('endpoints');
        value.message = { kind: 'endpoints', value: readProxyEndpoints(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('stop');
        value.message = { kind: 'stop', value: readProxyStop(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('stats');
        value.message = { kind: 'stats', value: readProxyStatsRequest(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('drain');
        value.message = { kind: 'drain', value: readProxyDrain(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('names');
        value.message = { kind: 'names', value: readProxyNames(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('certificates');
        value.message = { kind: 'certificates', value: readProxyCertificates(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 66: {
        const outerEnd = reader.enter('ping');
        value.message = { kind: 'ping', value: readProxyPing(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 642: {
        const outerEnd = reader.enter('traffic');
        value.message = { kind: 'traffic', value: readProxyTrafficRequest(reader) };
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, toProxyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export type FromProxyMessage =
  | { readonly kind: 'hello'; readonly value: ProxyHello }
  | { readonly kind: 'acknowledge'; readonly value: ProxyAcknowledge }
  | { readonly kind: 'stats'; readonly value: ProxyStats }
  | { readonly kind: 'drained'; readonly value: ProxyDrain }
  | { readonly kind: 'namesApplied'; readonly value: ProxyNamesApplied }
  | { readonly kind: 'certificatesApplied'; readonly value: ProxyCertificatesApplied }
  | { readonly kind: 'pong'; readonly value: ProxyPing }
  | { readonly kind: 'held'; readonly value: ProxyHeld }
  | { readonly kind: 'traffic'; readonly value: TrafficReport };

/** Frames from the proxy process to the daemon. */
export interface FromProxy {
  readonly message: FromProxyMessage | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FromProxy of `fields`, with defaults for the rest. */
export function newFromProxy(fields: Partial<FromProxy> = {}): FromProxy {
  const value: FromProxy = {
    message: fields.message,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFromProxy(value: FromProxy): Uint8Array {
  const writer = new Writer();
  writeFromProxy(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFromProxy(bytes: Uint8Array): FromProxy {
  return readFromProxy(new Reader(bytes, 'FromProxy'));
}

export function writeFromProxy(writer: Writer, value: FromProxy): void {
  switch (value.message?.kind) {
    case 'hello': {
      const mark = writer.begin(10);
      writeProxyHello(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'acknowledge': {
      const mark = writer.begin(18);
      writeProxyAcknowledge(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'stats': {
      const mark = writer.begin(26);
      writeProxyStats(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'drained': {
      const mark = writer.begin(34);
      writeProxyDrain(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'namesApplied': {
      const mark = writer.begin(42);
      writeProxyNamesApplied(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'certificatesApplied': {
      const mark = writer.begin(50);
      writeProxyCertificatesApplied(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'pong': {
      const mark = writer.begin(58);
      writeProxyPing(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'held': {
      const mark = writer.begin(66);
      writeProxyHeld(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case 'traffic': {
      const mark = writer.begin(642);
      writeTrafficReport(writer, value.message.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const fromProxyFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 80];

export function readFromProxy(reader: Reader): FromProxy {
  const value: Draft<FromProxy> = {
    message: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('hello');
        value.message = { kind: 'hello', value: readProxyHello(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('acknowledge');
        value.message = { kind: 'acknowledge', value: readProxyAcknowledge(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('stats');
        value.message = { kind: 'stats', value: readProxyStats(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('drained');
        value.message = { kind: 'drained', value: readProxyDrain(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('namesApplied');
        value.message = { kind: 'namesApplied', value: readProxyNamesApplied(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('certificatesApplied');
        value.message = { kind: 'certificatesApplied', value: readProxyCertificatesApplied(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('pong');
        value.message = { kind: 'pong', value: readProxyPing(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 66: {
        const outerEnd = reader.enter('held');
        value.message = { kind: 'held', value: readProxyHeld(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 642: {
        const outerEnd = reader.enter('traffic');
        value.message = { kind: 'traffic', value: readTrafficReport(reader) };
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, fromProxyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** First frame of both sides. The proxy sends its own unasked. */
export interface ProxyHello {
  readonly protocol: number;
  readonly pid: number;
  /** Version of the endpoint snapshot that the proxy serves now. */
  readonly endpointsVersion: number;
  readonly build: string;
  /** Only 0.7.0 reads these three: see common/pure/cluster/last-release.ts. */
  readonly tellsDrained: boolean;
  readonly hasNamedRoutes: boolean;
  readonly hasOwnNames: boolean;
  /** The proxy is of 0.7.0 or newer. The daemon replaces any other at once. */
  readonly hasRouteRules: boolean;
  /** The proxy removes the usual identity headers, makes guarded pages private, and reads `container_subnets` and `RouteGuards.unnamed_tls`. */
  readonly hasPrivateRoutes: boolean;
  /** The proxy's DNS server reads `declared_names` and `links`. */
  readonly hasDeclaredNames: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyHello of `fields`, with defaults for the rest. */
export function newProxyHello(fields: Partial<ProxyHello> = {}): ProxyHello {
  const value: ProxyHello = {
    protocol: fields.protocol ?? 0,
    pid: fields.pid ?? 0,
    endpointsVersion: fields.endpointsVersion ?? 0,
    build: fields.build ?? '',
    tellsDrained: fields.tellsDrained ?? false,
    hasNamedRoutes: fields.hasNamedRoutes ?? false,
    hasOwnNames: fields.hasOwnNames ?? false,
    hasRouteRules: fields.hasRouteRules ?? false,
    hasPrivateRoutes: fields.hasPrivateRoutes ?? false,
    hasDeclaredNames: fields.hasDeclaredNames ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyHello(value: ProxyHello): Uint8Array {
  const writer = new Writer();
  writeProxyHello(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyHello(bytes: Uint8Array): ProxyHello {
  return readProxyHello(new Reader(bytes, 'ProxyHello'));
}

export function writeProxyHello(writer: Writer, value: ProxyHello): void {
  if (value.protocol !== 0) writer.uint32(8, value.protocol, 'ProxyHello.protocol');
  if (value.pid !== 0) writer.uint32(16, value.pid, 'ProxyHello.pid');
  if (value.endpointsVersion !== 0) writer.uint64(24, value.endpointsVersion, 'ProxyHello.endpointsVersion');
  if (value.build !== '') writer.string(34, value.build);
  if (value.tellsDrained) writer.bool(40, value.tellsDrained);
  if (value.hasNamedRoutes) writer.bool(48, value.hasNamedRoutes);
  if (value.hasOwnNames) writer.bool(56, value.hasOwnNames);
  if (value.hasRouteRules) writer.bool(64, value.hasRouteRules);
  if (value.hasPrivateRoutes) writer.bool(72, value.hasPrivateRoutes);
  if (value.hasDeclaredNames) writer.bool(10080, value.hasDeclaredNames);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyHelloFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 1260];

export function readProxyHello(reader: Reader): ProxyHello {
  const value: Draft<ProxyHello> = {
    protocol: 0,
    pid: 0,
    endpointsVersion: 0,
    build: '',
    tellsDrained: false,
    hasNamedRoutes: false,
    hasOwnNames: false,
    hasRouteRules: false,
    hasPrivateRoutes: false,
    hasDeclaredNames: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.protocol = reader.uint32('protocol');
        break;
      case 16:
        value.pid = reader.uint32('pid');
        break;
      case 24:
        value.endpointsVersion = reader.uint64('endpointsVersion');
        break;
      case 34:
        value.build = reader.string('build');
        break;
      case 40:
        value.tellsDrained = reader.bool('tellsDrained');
        break;
      case 48:
        value.hasNamedRoutes = reader.bool('hasNamedRoutes');
        break;
      case 56:
        value.hasOwnNames = reader.bool('hasOwnNames');
        break;
      case 64:
        value.hasRouteRules = reader.bool('hasRouteRules');
        break;
      case 72:
        value.hasPrivateRoutes = reader.bool('hasPrivateRoutes');
        break;
      case 10080:
        value.hasDeclaredNames = reader.bool('hasDeclaredNames');
        break;
      default:
        unknown = reader.skip(tag, proxyHelloFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The daemon's check that the proxy still responds, and the proxy's answer. */
export interface ProxyPing {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyPing of `fields`, with defaults for the rest. */
export function newProxyPing(fields: Partial<ProxyPing> = {}): ProxyPing {
  const value: ProxyPing = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyPing(value: ProxyPing): Uint8Array {
  const writer = new Writer();
  writeProxyPing(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyPing(bytes: Uint8Array): ProxyPing {
  return readProxyPing(new Reader(bytes, 'ProxyPing'));
}

export function writeProxyPing(writer: Writer, value: ProxyPing): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyPingFields: readonly number[] = [];

export function readProxyPing(reader: Reader): ProxyPing {
  const value: Draft<ProxyPing> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, proxyPingFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * All endpoint sets that the proxy must serve. They are small enough to send whole, and are applied
 * atomically.
 */
export interface ProxyEndpoints {
  readonly version: number;
  readonly sets: readonly EndpointSet[];
  /**
   * The HTTP routes. They share `version` with the sets, so one acknowledgement confirms that neither a new connection nor a new request goes
   * to a removed task. Absent means no routes.
   */
  readonly http: ProxyHttp | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyEndpoints of `fields`, with defaults for the rest. */
export function newProxyEndpoints(fields: Partial<ProxyEndpoints> = {}): ProxyEndpoints {
  const value: ProxyEndpoints = {
    version: fields.version ?? 0,
    sets: fields.sets ?? noItems,
    http: fields.http,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyEndpoints(value: ProxyEndpoints): Uint8Array {
  const writer = new Writer();
  writeProxyEndpoints(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyEndpoints(bytes: Uint8Array): ProxyEndpoints {
  return readProxyEndpoints(new Reader(bytes, 'ProxyEndpoints'));
}

export function writeProxyEndpoints(writer: Writer, value: ProxyEndpoints): void {
  if (value.version !== 0) writer.uint64(8, value.version, 'ProxyEndpoints.version');
  for (const item of value.sets) {
    const mark = writer.begin(18);
    writeEndpointSet(writer, item);
    writer.finish(mark);
  }
  if (value.http !== undefined) {
    const mark = writer.begin(26);
    writeProxyHttp(writer, value.http);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyEndpointsFields: readonly number[] = [1, 2, 3];

export function readProxyEndpoints(reader: Reader): ProxyEndpoints {
  const value: Draft<ProxyEndpoints> = {
    version: 0,
    sets: noItems,
    http: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.version = reader.uint64('version');
        break;
      case 18: {
        const outerEnd = reader.enter('sets');
        value.sets = reader.added('sets', value.sets, readEndpointSet(reader));
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('http');
        value.http = readProxyHttp(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, proxyEndpointsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The complete HTTP route table of a node. The proxy saves it in its endpoints file, so it must hold no secret. */
export interface ProxyHttp {
  readonly routes: readonly ProxyRoute[];
  /** The port for plain HTTP. The proxy listens on it while any route exists. With 0 it does not listen. */
  readonly httpPort: number;
  /** The port for HTTPS. The proxy listens on it while a route with `tls` exists. With 0 it does not listen. */
  readonly httpsPort: number;
  /** IP addresses or CIDR ranges of the clients whose `Forwarded` and `X-Forwarded-*` headers the proxy believes. */
  readonly trustedProxies: readonly string[];
  /** When true, the proxy appends one JSON line per request to `access.log` in its directory. */
  readonly accessLog: boolean;
  /** The subnets from which containers connect. A wider range of an allow list or of `proxy_protocol_from` leaves them out. */
  readonly containerSubnets: readonly string[];
  /** As in `RouteSettings`. */
  readonly proxyProtocolFrom: readonly string[];
  readonly clientConnections: number;
  /** The daemon's verdict, which the health path keeps reporting while the daemon is down. */
  readonly health: NodeHealth;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyHttp of `fields`, with defaults for the rest. */
export function newProxyHttp(fields: Partial<ProxyHttp> = {}): ProxyHttp {
  const value: ProxyHttp = {
    routes: fields.routes ?? noItems,
    httpPort: fields.httpPort ?? 0,
    httpsPort: fields.httpsPort ?? 0,
    trustedProxies: fields.trustedProxies ?? noItems,
    accessLog: fields.accessLog ?? false,
    containerSubnets: fields.containerSubnets ?? noItems,
    proxyProtocolFrom: fields.proxyProtocolFrom ?? noItems,
    clientConnections: fields.clientConnections ?? 0,
    health: fields.health ?? NodeHealth.serving,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyHttp(value: ProxyHttp): Uint8Array {
  const writer = new Writer();
  writeProxyHttp(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyHttp(bytes: Uint8Array): ProxyHttp {
  return readProxyHttp(new Reader(bytes, 'ProxyHttp'));
}

export function writeProxyHttp(writer: Writer, value: ProxyHttp): void {
  for (const item of value.routes) {
    const mark = writer.begin(10);
    writeProxyRoute(writer, item);
    writer.finish(mark);
  }
  if (value.httpPort !== 0) writer.uint32(16, value.httpPort, 'ProxyHttp.httpPort');
  if (value.httpsPort !== 0) writer.uint32(24, value.httpsPort, 'ProxyHttp.httpsPort');
  for (const item of value.trustedProxies) writer.string(34, item);
  if (value.accessLog) writer.bool(40, value.accessLog);
  for (const item of value.containerSubnets) writer.string(50, item);
  for (const item of value.proxyProtocolFrom) writer.string(682, item);
  if (value.clientConnections !== 0) writer.uint32(688, value.clientConnections, 'ProxyHttp.clientConnections');
  if (value.health !== NodeHealth.serving) writer.int32(720, value.health, 'ProxyHttp.health');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyHttpFields: readonly number[] = [1, 2, 3, 4, 5, 6, 85, 86, 90];

export function readProxyHttp(reader: Reader): ProxyHttp {
  const value: Draft<ProxyHttp> = {
    routes: noItems,
    httpPort: 0,
    httpsPort: 0,
    trustedProxies: noItems,
    accessLog: false,
    containerSubnets: noItems,
    proxyProtocolFrom: noItems,
    clientConnections: 0,
    health: NodeHealth.serving,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('routes');
        value.routes = reader.added('routes', value.routes, readProxyRoute(reader));
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.httpPort = reader.uint32('httpPort');
        break;
      case 24:
        value.httpsPort = reader.uint32('httpsPort');
        break;
      case 34:
        value.trustedProxies = reader.added('trustedProxies', value.trustedProxies, reader.string('trustedProxies'));
        break;
      case 40:
        value.accessLog = reader.bool('accessLog');
        break;
      case 50:
        value.containerSubnets = reader.added('containerSubnets', value.containerSubnets, reader.string('containerSubnets'));
        break;
      case 682:
        value.proxyProtocolFrom = reader.added('proxyProtocolFrom', value.proxyProtocolFrom, reader.string('proxyProtocolFrom'));
        break;
      case 688:
        value.clientConnections = reader.uint32('clientConnections');
        break;
      case 720:
        value.health = reader.int32('health') as NodeHealth;
        break;
      default:
        unknown = reader.skip(tag, proxyHttpFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * Sends the requests for some hosts and a path prefix to one service. An exact host wins over a wildcard, then the longest path prefix wins.
 * If two routes claim the same host and prefix, the lower service id wins.
 */
export interface ProxyRoute {
  readonly serviceId: string;
  readonly serviceName: string;
  /** Lower-case ASCII host names without port or trailing dot. `*.example.com` matches exactly one more label, and `*` every host without a route. */
  readonly hosts: readonly string[];
  /** Matches whole path segments: `/api` matches `/api` and `/api/x`, but not `/apix`. Empty and `/` match every path. */
  readonly pathPrefix: string;
  /** When true, the task receives the path without `path_prefix`. */
  readonly stripPath: boolean;
  /** When true, the proxy speaks HTTP/2 without TLS to the tasks, as gRPC needs. Otherwise it speaks HTTP/1.1. */
  readonly h2c: boolean;
  /** When true, a cookie keeps each client on one task. */
  readonly sticky: boolean;
  /** When true, the route is served on the HTTPS port and plain HTTP gets a 308 redirect. The certificate comes from `ProxyCertificates`. */
  readonly tls: boolean;
  /** The healthy tasks that this node can reach. Without any, the proxy answers 503. */
  readonly backends: readonly ProxyBackend[];
  /** As in `HttpRoute`. */
  readonly name: string;
  readonly timeoutMs: number;
  readonly rules: RouteRules | undefined;
  readonly port: number;
  readonly maintenance: Maintenance | undefined;
  readonly guards: RouteGuards | undefined;
  /** The share of the requests for the backends with a `canary_port`, together. */
  readonly canaryShare: number;
  /** As in `EndpointSet`. */
  readonly trialVersion: number;
  /** When true, a request that no task takes waits for one instead of failing. */
  readonly holdsRequests: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyRoute of `fields`, with defaults for the rest. */
export function newProxyRoute(fields: Partial<ProxyRoute> = {}): ProxyRoute {
  const value: ProxyRoute = {
    serviceId: fields.serviceId ?? '',
    serviceName: fields.serviceName ?? '',
    hosts: fields.hosts ?? noItems,
    pathPrefix: fields.pathPrefix ?? '',
    stripPath: fields.stripPath ?? false,
    h2c: fields.h2c ?? false,
    sticky: fields.sticky ?? false,
    tls: fields.tls ?? false,
    backends: fields.backends ?? noItems,
    name: fields.name ?? '',
    timeoutMs: fields.timeoutMs ?? 0,
    rules: fields.rules,
    port: fields.port ?? 0,
    maintenance: fields.maintenance,
    guards: fields.guards,
    canaryShare: fields.canaryShare ?? 0,
    trialVersion: fields.trialVersion ?? 0,
    holdsRequests: fields.holdsRequests ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyRoute(value: ProxyRoute): Uint8Array {
  const writer = new Writer();
  writeProxyRoute(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyRoute(bytes: Uint8Array): ProxyRoute {
  return readProxyRoute(new Reader(bytes, 'ProxyRoute'));
}

export function writeProxyRoute(writer: Writer, value: ProxyRoute): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.serviceName !== '') writer.string(18, value.serviceName);
  for (const item of value.hosts) writer.string(26, item);
  if (value.pathPrefix !== '') writer.string(34, value.pathPrefix);
  if (value.stripPath) writer.bool(40, value.stripPath);
  if (value.h2c) writer.bool(48, value.h2c);
  if (value.sticky) writer.bool(56, value.sticky);
  if (value.tls) writer.bool(64, value.tls);
  for (const item of value.backends) {
    const mark = writer.begin(74);
    writeProxyBackend(writer, item);
    writer.finish(mark);
  }
  if (value.name !== '') writer.string(82, value.name);
  if (value.timeoutMs !== 0) writer.uint32(88, value.timeoutMs, 'ProxyRoute.timeoutMs');
  if (value.rules !== undefined) {
    const mark = writer.begin(98);
    writeRouteRules(writer, value.rules);
    writer.finish(mark);
  }
  if (value.port !== 0) writer.uint32(104, value.port, 'ProxyRoute.port');
  if (value.maintenance !== undefined) {
    const mark = writer.begin(114);
    writeMaintenance(writer, value.maintenance);
    writer.finish(mark);
  }
  if (value.guards !== undefined) {
    const mark = writer.begin(682);
    writeRouteGuards(writer, value.guards);
    writer.finish(mark);
  }
  if (!Object.is(value.canaryShare, 0)) writer.double(721, value.canaryShare);
  if (value.trialVersion !== 0) writer.uint64(736, value.trialVersion, 'ProxyRoute.trialVersion');
  if (value.holdsRequests) writer.bool(800, value.holdsRequests);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyRouteFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 85, 90, 92, 100];

export function readProxyRoute(reader: Reader): ProxyRoute {
  const value: Draft<ProxyRoute> = {
    serviceId: '',
    serviceName: '',
    hosts: noItems,
    pathPrefix: '',
    stripPath: false,
    h2c: false,
    sticky: false,
    tls: false,
    backends: noItems,
    name: '',
    timeoutMs: 0,
    rules: undefined,
    port: 0,
    maintenance: undefined,
    guards: undefined,
    canaryShare: 0,
    trialVersion: 0,
    holdsRequests: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      case 18:
        value.serviceName = reader.string('serviceName');
        break;
      case 26:
        value.hosts = reader.added('hosts', value.hosts, reader.string('hosts'));
        break;
      case 34:
        value.pathPrefix = reader.string('pathPrefix');
        break;
      case 40:
        value.stripPath = reader.bool('stripPath');
        break;
      case 48:
        value.h2c = reader.bool('h2c');
        break;
      case 56:
        value.sticky = reader.bool('sticky');
        break;
      case 64:
        value.tls = reader.bool('tls');
        break;
      case 74: {
        const outerEnd = reader.enter('backends');
        value.backends = reader.added('backends', value.backends, readProxyBackend(reader));
        reader.leave(outerEnd);
        break;
      }
      case 82:
        value.name = reader.string('name');
        break;
      case 88:
        value.timeoutMs = reader.uint32('timeoutMs');
        break;
      case 98: {
        const outerEnd = reader.enter('rules');
        value.rules = readRouteRules(reader);
        reader.leave(outerEnd);
        break;
      }
      case 104:
        value.port = reader.uint32('port');
        break;
      case 114: {
        const outerEnd = reader.enter('maintenance');
        value.maintenance = readMaintenance(reader);
        reader.leave(outerEnd);
        break;
      }
      case 682: {
        const outerEnd = reader.enter('guards');
        value.guards = readRouteGuards(reader);
        reader.leave(outerEnd);
        break;
      }
      case 721:
        value.canaryShare = reader.double('canaryShare');
        break;
      case 736:
        value.trialVersion = reader.uint64('trialVersion');
        break;
      case 800:
        value.holdsRequests = reader.bool('holdsRequests');
        break;
      default:
        unknown = reader.skip(tag, proxyRouteFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ProxyBackend {
  readonly taskId: string;
  /** The task's ingress address, without prefix length. */
  readonly address: string;
  readonly port: number;
  readonly specVersion: number;
  /** Takes the place of `port` for a canary. */
  readonly canaryPort: number;
  /** An update or a rollback replaces this task. */
  readonly isOutdated: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyBackend of `fields`, with defaults for the rest. */
export function newProxyBackend(fields: Partial<ProxyBackend> = {}): ProxyBackend {
  const value: ProxyBackend = {
    taskId: fields.taskId ?? '',
    address: fields.address ?? '',
    port: fields.port ?? 0,
    specVersion: fields.specVersion ?? 0,
    canaryPort: fields.canaryPort ?? 0,
    isOutdated: fields.isOutdated ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyBackend(value: ProxyBackend): Uint8Array {
  const writer = new Writer();
  writeProxyBackend(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyBackend(bytes: Uint8Array): ProxyBackend {
  return readProxyBackend(new Reader(bytes, 'ProxyBackend'));
}

export function writeProxyBackend(writer: Writer, value: ProxyBackend): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.address !== '') writer.string(18, value.address);
  if (value.port !== 0) writer.uint32(24, value.port, 'ProxyBackend.port');
  if (value.specVersion !== 0) writer.uint64(640, value.specVersion, 'ProxyBackend.specVersion');
  if (value.canaryPort !== 0) writer.uint32(720, value.canaryPort, 'ProxyBackend.canaryPort');
  if (value.isOutdated) writer.bool(728, value.isOutdated);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyBackendFields: readonly number[] = [1, 2, 3, 80, 90, 91];

export function readProxyBackend(reader: Reader): ProxyBackend {
  const value: Draft<ProxyBackend> = {
    taskId: '',
    address: '',
    port: 0,
    specVersion: 0,
    canaryPort: 0,
    isOutdated: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 18:
        value.address = reader.string('address');
        break;
      case 24:
        value.port = reader.uint32('port');
        break;
      case 640:
        value.specVersion = reader.uint64('specVersion');
        break;
      case 720:
        value.canaryPort = reader.uint32('canaryPort');
        break;
      case 728:
        value.isOutdated = reader.bool('isOutdated');
        break;
      default:
        unknown = reader.skip(tag, proxyBackendFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** All certificates and pending ACME challenges of a node. Each message replaces the previous one. The proxy keeps it in memory only. */
export interface ProxyCertificates {
  /** Set by the daemon's proxy client, which counts the messages that it sends. */
  readonly sequence: number;
  readonly certificates: readonly ProxyCertificate[];
  readonly challenges: readonly ProxyChallenge[];
  readonly userLists: readonly ProxyUserList[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyCertificates of `fields`, with defaults for the rest. */
export function newProxyCertificates(fields: Partial<ProxyCertificates> = {}): ProxyCertificates {
  const value: ProxyCertificates = {
    sequence: fields.sequence ?? 0,
    certificates: fields.certificates ?? noItems,
    challenges: fields.challenges ?? noItems,
    userLists: fields.userLists ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyCertificates(value: ProxyCertificates): Uint8Array {
  const writer = new Writer();
  writeProxyCertificates(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyCertificates(bytes: Uint8Array): ProxyCertificates {
  return readProxyCertificates(new Reader(bytes, 'ProxyCertificates'));
}

export function writeProxyCertificates(writer: Writer, value: ProxyCertificates): void {
  if (value.sequence !== 0) writer.uint64(8, value.sequence, 'ProxyCertificates.sequence');
  for (const item of value.certificates) {
    const mark = writer.begin(18);
    writeProxyCertificate(writer, item);
    writer.finish(mark);
  }
  for (const item of value.challenges) {
    const mark = writer.begin(26);
    writeProxyChallenge(writer, item);
    writer.finish(mark);
  }
  for (const item of value.userLists) {
    const mark = writer.begin(682);
    writeProxyUserList(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyCertificatesFields: readonly number[] = [1, 2, 3, 85];

export function readProxyCertificates(reader: Reader): ProxyCertificates {
  const value: Draft<ProxyCertificates> = {
    sequence: 0,
    certificates: noItems,
    challenges: noItems,
    userLists: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.sequence = reader.uint64('sequence');
        break;
      case 18: {
        const outerEnd = reader.enter('certificates');
        value.certificates = reader.added('certificates', value.certificates, readProxyCertificate(reader));
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('challenges');
        value.challenges = reader.added('challenges', value.challenges, readProxyChallenge(reader));
        reader.leave(outerEnd);
        break;
      }
      case 682: {
        const outerEnd = reader.enter('userLists');
        value.userLists = reader.added('userLists', value.userLists, readProxyUserList(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, proxyCertificatesFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The users of the routes whose `auth_secret_id` is `secret_id`. Such a route answers 503 until its list has arrived. */
export interface ProxyUserList {
  readonly secretId: string;
  readonly users: readonly RouteUser[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyUserList of `fields`, with defaults for the rest. */
export function newProxyUserList(fields: Partial<ProxyUserList> = {}): ProxyUserList {
  const value: ProxyUserList = {
    secretId: fields.secretId ?? '',
    users: fields.users ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyUserList(value: ProxyUserList): Uint8Array {
  const writer = new Writer();
  writeProxyUserList(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyUserList(bytes: Uint8Array): ProxyUserList {
  return readProxyUserList(new Reader(bytes, 'ProxyUserList'));
}

export function writeProxyUserList(writer: Writer, value: ProxyUserList): void {
  if (value.secretId !== '') writer.string(10, value.secretId);
  for (const item of value.users) {
    const mark = writer.begin(18);
    writeRouteUser(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyUserListFields: readonly number[] = [1, 2];

export function readProxyUserList(reader: Reader): ProxyUserList {
  const value: Draft<ProxyUserList> = {
    secretId: '',
    users: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.secretId = reader.string('secretId');
        break;
      case 18: {
        const outerEnd = reader.enter('users');
        value.users = reader.added('users', value.users, readRouteUser(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, proxyUserListFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface GuardRefusals {
  readonly guard: string;
  readonly count: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A GuardRefusals of `fields`, with defaults for the rest. */
export function newGuardRefusals(fields: Partial<GuardRefusals> = {}): GuardRefusals {
  const value: GuardRefusals = {
    guard: fields.guard ?? '',
    count: fields.count ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeGuardRefusals(value: GuardRefusals): Uint8Array {
  const writer = new Writer();
  writeGuardRefusals(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeGuardRefusals(bytes: Uint8Array): GuardRefusals {
  return readGuardRefusals(new Reader(bytes, 'GuardRefusals'));
}

export function writeGuardRefusals(writer: Writer, value: GuardRefusals): void {
  if (value.guard !== '') writer.string(10, value.guard);
  if (value.count !== 0) writer.uint64(16, value.count, 'GuardRefusals.count');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const guardRefusalsFields: readonly number[] = [1, 2];

export function readGuardRefusals(reader: Reader): GuardRefusals {
  const value: Draft<GuardRefusals> = {
    guard: '',
    count: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.guard = reader.string('guard');
        break;
      case 16:
        value.count = reader.uint64('count');
        break;
      default:
        unknown = reader.skip(tag, guardRefusalsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ProxyCertificate {
  /**
   * The TLS server names to answer with this certificate, written like `ProxyRoute.hosts`. An exact name wins over a wildcard, then the first
   * certificate wins. A name that has no certificate or no route with `tls` gets a self-signed one.
   */
  readonly hosts: readonly string[];
  /** The leaf certificate followed by its intermediates, in PEM. */
  readonly chainPem: string;
  /** The unencrypted private key, in PEM. */
  readonly keyPem: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyCertificate of `fields`, with defaults for the rest. */
export function newProxyCertificate(fields: Partial<ProxyCertificate> = {}): ProxyCertificate {
  const value: ProxyCertificate = {
    hosts: fields.hosts ?? noItems,
    chainPem: fields.chainPem ?? '',
    keyPem: fields.keyPem ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyCertificate(value: ProxyCertificate): Uint8Array {
  const writer = new Writer();
  writeProxyCertificate(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyCertificate(bytes: Uint8Array): ProxyCertificate {
  return readProxyCertificate(new Reader(bytes, 'ProxyCertificate'));
}

export function writeProxyCertificate(writer: Writer, value: ProxyCertificate): void {
  for (const item of value.hosts) writer.string(10, item);
  if (value.chainPem !== '') writer.string(18, value.chainPem);
  if (value.keyPem !== '') writer.string(26, value.keyPem);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyCertificateFields: readonly number[] = [1, 2, 3];

export function readProxyCertificate(reader: Reader): ProxyCertificate {
  const value: Draft<ProxyCertificate> = {
    hosts: noItems,
    chainPem: '',
    keyPem: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.hosts = reader.added('hosts', value.hosts, reader.string('hosts'));
        break;
      case 18:
        value.chainPem = reader.string('chainPem');
        break;
      case 26:
        value.keyPem = reader.string('keyPem');
        break;
      default:
        unknown = reader.skip(tag, proxyCertificateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * An ACME HTTP-01 challenge (RFC 8555, section 8.3). On both ports, the proxy answers `GET /.well-known/acme-challenge/<token>` for `host`
 * with `key_authorization`, before any routing or redirect. A request for another token is routed like any request.
 */
export interface ProxyChallenge {
  readonly host: string;
  readonly token: string;
  readonly keyAuthorization: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyChallenge of `fields`, with defaults for the rest. */
export function newProxyChallenge(fields: Partial<ProxyChallenge> = {}): ProxyChallenge {
  const value: ProxyChallenge = {
    host: fields.host ?? '',
    token: fields.token ?? '',
    keyAuthorization: fields.keyAuthorization ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyChallenge(value: ProxyChallenge): Uint8Array {
  const writer = new Writer();
  writeProxyChallenge(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyChallenge(bytes: Uint8Array): ProxyChallenge {
  return readProxyChallenge(new Reader(bytes, 'ProxyChallenge'));
}

export function writeProxyChallenge(writer: Writer, value: ProxyChallenge): void {
  if (value.host !== '') writer.string(10, value.host);
  if (value.token !== '') writer.string(18, value.token);
  if (value.keyAuthorization !== '') writer.string(26, value.keyAuthorization);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyChallengeFields: readonly number[] = [1, 2, 3];

export function readProxyChallenge(reader: Reader): ProxyChallenge {
  const value: Draft<ProxyChallenge> = {
    host: '',
    token: '',
    keyAuthorization: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.host = reader.string('host');
        break;
      case 18:
        value.token = reader.string('token');
        break;
      case 26:
        value.keyAuthorization = reader.string('keyAuthorization');
        break;
      default:
        unknown = reader.skip(tag, proxyChallengeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Confirms that new TLS handshakes and challenge requests use the `ProxyCertificates` with this sequence number. */
export interface ProxyCertificatesApplied {
  readonly sequence: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyCertificatesApplied of `fields`, with defaults for the rest. */
export function newProxyCertificatesApplied(fields: Partial<ProxyCertificatesApplied> = {}): ProxyCertificatesApplied {
  const value: ProxyCertificatesApplied = {
    sequence: fields.sequence ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyCertificatesApplied(value: ProxyCertificatesApplied): Uint8Array {
  const writer = new Writer();
  writeProxyCertificatesApplied(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyCertificatesApplied(bytes: Uint8Array): ProxyCertificatesApplied {
  return readProxyCertificatesApplied(new Reader(bytes, 'ProxyCertificatesApplied'));
}

export function writeProxyCertificatesApplied(writer: Writer, value: ProxyCertificatesApplied): void {
  if (value.sequence !== 0) writer.uint64(8, value.sequence, 'ProxyCertificatesApplied.sequence');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyCertificatesAppliedFields: readonly number[] = [1];

export function readProxyCertificatesApplied(reader: Reader): ProxyCertificatesApplied {
  const value: Draft<ProxyCertificatesApplied> = {
    sequence: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.sequence = reader.uint64('sequence');
        break;
      default:
        unknown = reader.skip(tag, proxyCertificatesAppliedFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Confirms that the proxy's listeners and load balancing use this version. */
export interface ProxyAcknowledge {
  readonly version: number;
  /**
   * Published ports that could not be bound, and why.
   * The ports of HTTP routes appear here with the protocol `http` or `https`.
   */
  readonly failures: readonly PortFailure[];
  /** The proxy has received `ProxyCertificates`, possibly from an earlier daemon. */
  readonly hasCertificates: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyAcknowledge of `fields`, with defaults for the rest. */
export function newProxyAcknowledge(fields: Partial<ProxyAcknowledge> = {}): ProxyAcknowledge {
  const value: ProxyAcknowledge = {
    version: fields.version ?? 0,
    failures: fields.failures ?? noItems,
    hasCertificates: fields.hasCertificates ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyAcknowledge(value: ProxyAcknowledge): Uint8Array {
  const writer = new Writer();
  writeProxyAcknowledge(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyAcknowledge(bytes: Uint8Array): ProxyAcknowledge {
  return readProxyAcknowledge(new Reader(bytes, 'ProxyAcknowledge'));
}

export function writeProxyAcknowledge(writer: Writer, value: ProxyAcknowledge): void {
  if (value.version !== 0) writer.uint64(8, value.version, 'ProxyAcknowledge.version');
  for (const item of value.failures) {
    const mark = writer.begin(18);
    writePortFailure(writer, item);
    writer.finish(mark);
  }
  if (value.hasCertificates) writer.bool(720, value.hasCertificates);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyAcknowledgeFields: readonly number[] = [1, 2, 90];

export function readProxyAcknowledge(reader: Reader): ProxyAcknowledge {
  const value: Draft<ProxyAcknowledge> = {
    version: 0,
    failures: noItems,
    hasCertificates: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.version = reader.uint64('version');
        break;
      case 18: {
        const outerEnd = reader.enter('failures');
        value.failures = reader.added('failures', value.failures, readPortFailure(reader));
        reader.leave(outerEnd);
        break;
      }
      case 720:
        value.hasCertificates = reader.bool('hasCertificates');
        break;
      default:
        unknown = reader.skip(tag, proxyAcknowledgeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** One part of an update of the DNS records. The proxy applies all parts at once, when the last has arrived. */
export interface ProxyNames {
  /** Counts the updates of one daemon process. */
  readonly sequence: number;
  /** The node whose containers the proxy answers. */
  readonly nodeId: string;
  /** Every part repeats `complete`; only the first has the topology. */
  readonly update: NetworkUpdate | undefined;
  readonly last: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyNames of `fields`, with defaults for the rest. */
export function newProxyNames(fields: Partial<ProxyNames> = {}): ProxyNames {
  const value: ProxyNames = {
    sequence: fields.sequence ?? 0,
    nodeId: fields.nodeId ?? '',
    update: fields.update,
    last: fields.last ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyNames(value: ProxyNames): Uint8Array {
  const writer = new Writer();
  writeProxyNames(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyNames(bytes: Uint8Array): ProxyNames {
  return readProxyNames(new Reader(bytes, 'ProxyNames'));
}

export function writeProxyNames(writer: Writer, value: ProxyNames): void {
  if (value.sequence !== 0) writer.uint64(8, value.sequence, 'ProxyNames.sequence');
  if (value.nodeId !== '') writer.string(18, value.nodeId);
  if (value.update !== undefined) {
    const mark = writer.begin(26);
    writeNetworkUpdate(writer, value.update);
    writer.finish(mark);
  }
  if (value.last) writer.bool(32, value.last);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyNamesFields: readonly number[] = [1, 2, 3, 4];

export function readProxyNames(reader: Reader): ProxyNames {
  const value: Draft<ProxyNames> = {
    sequence: 0,
    nodeId: '',
    update: undefined,
    last: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.sequence = reader.uint64('sequence');
        break;
      case 18:
        value.nodeId = reader.string('nodeId');
        break;
      case 26: {
        const outerEnd = reader.enter('update');
        value.update = readNetworkUpdate(reader);
        reader.leave(outerEnd);
        break;
      }
      case 32:
        value.last = reader.bool('last');
        break;
      default:
        unknown = reader.skip(tag, proxyNamesFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Confirms that DNS responses reflect the update with this sequence number. */
export interface ProxyNamesApplied {
  readonly sequence: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyNamesApplied of `fields`, with defaults for the rest. */
export function newProxyNamesApplied(fields: Partial<ProxyNamesApplied> = {}): ProxyNamesApplied {
  const value: ProxyNamesApplied = {
    sequence: fields.sequence ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyNamesApplied(value: ProxyNamesApplied): Uint8Array {
  const writer = new Writer();
  writeProxyNamesApplied(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyNamesApplied(bytes: Uint8Array): ProxyNamesApplied {
  return readProxyNamesApplied(new Reader(bytes, 'ProxyNamesApplied'));
}

export function writeProxyNamesApplied(writer: Writer, value: ProxyNamesApplied): void {
  if (value.sequence !== 0) writer.uint64(8, value.sequence, 'ProxyNamesApplied.sequence');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyNamesAppliedFields: readonly number[] = [1];

export function readProxyNamesApplied(reader: Reader): ProxyNamesApplied {
  const value: Draft<ProxyNamesApplied> = {
    sequence: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.sequence = reader.uint64('sequence');
        break;
      default:
        unknown = reader.skip(tag, proxyNamesAppliedFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PortFailure {
  readonly port: number;
  readonly protocol: string;
  readonly error: string;
  /** The system's code of a failed bind, such as `EADDRINUSE`. */
  readonly errno: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PortFailure of `fields`, with defaults for the rest. */
export function newPortFailure(fields: Partial<PortFailure> = {}): PortFailure {
  const value: PortFailure = {
    port: fields.port ?? 0,
    protocol: fields.protocol ?? '',
    error: fields.error ?? '',
    errno: fields.errno ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePortFailure(value: PortFailure): Uint8Array {
  const writer = new Writer();
  writePortFailure(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePortFailure(bytes: Uint8Array): PortFailure {
  return readPortFailure(new Reader(bytes, 'PortFailure'));
}

export function writePortFailure(writer: Writer, value: PortFailure): void {
  if (value.port !== 0) writer.uint32(8, value.port, 'PortFailure.port');
  if (value.protocol !== '') writer.string(18, value.protocol);
  if (value.error !== '') writer.string(26, value.error);
  if (value.errno !== '') writer.string(2242, value.errno);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const portFailureFields: readonly number[] = [1, 2, 3, 280];

export function readPortFailure(reader: Reader): PortFailure {
  const value: Draft<PortFailure> = {
    port: 0,
    protocol: '',
    error: '',
    errno: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.port = reader.uint32('port');
        break;
      case 18:
        value.protocol = reader.string('protocol');
        break;
      case 26:
        value.error = reader.string('error');
        break;
      case 2242:
        value.errno = reader.string('errno');
        break;
      default:
        unknown = reader.skip(tag, portFailureFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Asks the proxy to drain its connections and exit. */
export interface ProxyStop {
  readonly graceMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyStop of `fields`, with defaults for the rest. */
export function newProxyStop(fields: Partial<ProxyStop> = {}): ProxyStop {
  const value: ProxyStop = {
    graceMs: fields.graceMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyStop(value: ProxyStop): Uint8Array {
  const writer = new Writer();
  writeProxyStop(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyStop(bytes: Uint8Array): ProxyStop {
  return readProxyStop(new Reader(bytes, 'ProxyStop'));
}

export function writeProxyStop(writer: Writer, value: ProxyStop): void {
  if (value.graceMs !== 0) writer.uint32(8, value.graceMs, 'ProxyStop.graceMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyStopFields: readonly number[] = [1];

export function readProxyStop(reader: Reader): ProxyStop {
  const value: Draft<ProxyStop> = {
    graceMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.graceMs = reader.uint32('graceMs');
        break;
      default:
        unknown = reader.skip(tag, proxyStopFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Names a task whose connections must drain (to the proxy) or have drained (from the proxy). */
export interface ProxyDrain {
  readonly taskId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyDrain of `fields`, with defaults for the rest. */
export function newProxyDrain(fields: Partial<ProxyDrain> = {}): ProxyDrain {
  const value: ProxyDrain = {
    taskId: fields.taskId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyDrain(value: ProxyDrain): Uint8Array {
  const writer = new Writer();
  writeProxyDrain(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyDrain(bytes: Uint8Array): ProxyDrain {
  return readProxyDrain(new Reader(bytes, 'ProxyDrain'));
}

export function writeProxyDrain(writer: Writer, value: ProxyDrain): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyDrainFields: readonly number[] = [1];

export function readProxyDrain(reader: Reader): ProxyDrain {
  const value: Draft<ProxyDrain> = {
    taskId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      default:
        unknown = reader.skip(tag, proxyDrainFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Requests one `traffic` frame as soon as there is something to report. It replaces an unanswered request. */
export interface ProxyTrafficRequest {
  /** See `TrafficReport.first`. */
  readonly first: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyTrafficRequest of `fields`, with defaults for the rest. */
export function newProxyTrafficRequest(fields: Partial<ProxyTrafficRequest> = {}): ProxyTrafficRequest {
  const value: ProxyTrafficRequest = {
    first: fields.first ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyTrafficRequest(value: ProxyTrafficRequest): Uint8Array {
  const writer = new Writer();
  writeProxyTrafficRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyTrafficRequest(bytes: Uint8Array): ProxyTrafficRequest {
  return readProxyTrafficRequest(new Reader(bytes, 'ProxyTrafficRequest'));
}

export function writeProxyTrafficRequest(writer: Writer, value: ProxyTrafficRequest): void {
  if (value.first) writer.bool(8, value.first);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyTrafficRequestFields: readonly number[] = [1];

export function readProxyTrafficRequest(reader: Reader): ProxyTrafficRequest {
  const value: Draft<ProxyTrafficRequest> = {
    first: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.first = reader.bool('first');
        break;
      default:
        unknown = reader.skip(tag, proxyTrafficRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Says that a request has begun to wait for its service while the daemon was not asking for a report. */
export interface ProxyHeld {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyHeld of `fields`, with defaults for the rest. */
export function newProxyHeld(fields: Partial<ProxyHeld> = {}): ProxyHeld {
  const value: ProxyHeld = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyHeld(value: ProxyHeld): Uint8Array {
  const writer = new Writer();
  writeProxyHeld(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyHeld(bytes: Uint8Array): ProxyHeld {
  return readProxyHeld(new Reader(bytes, 'ProxyHeld'));
}

export function writeProxyHeld(writer: Writer, value: ProxyHeld): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyHeldFields: readonly number[] = [];

export function readProxyHeld(reader: Reader): ProxyHeld {
  const value: Draft<ProxyHeld> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, proxyHeldFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ProxyStatsRequest {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyStatsRequest of `fields`, with defaults for the rest. */
export function newProxyStatsRequest(fields: Partial<ProxyStatsRequest> = {}): ProxyStatsRequest {
  const value: ProxyStatsRequest = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyStatsRequest(value: ProxyStatsRequest): Uint8Array {
  const writer = new Writer();
  writeProxyStatsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyStatsRequest(bytes: Uint8Array): ProxyStatsRequest {
  return readProxyStatsRequest(new Reader(bytes, 'ProxyStatsRequest'));
}

export function writeProxyStatsRequest(writer: Writer, value: ProxyStatsRequest): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyStatsRequestFields: readonly number[] = [];

export function readProxyStatsRequest(reader: Reader): ProxyStatsRequest {
  const value: Draft<ProxyStatsRequest> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, proxyStatsRequestFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ProxyStats {
  readonly connectionsAccepted: number;
  readonly connectionsOpen: number;
  readonly connectFailures: number;
  readonly bytesUp: number;
  readonly bytesDown: number;
  readonly tasks: readonly TaskConnections[];
  readonly dns: DnsStats | undefined;
  /** One entry for each service that has a route now. Requests that matched no route are counted under an empty service id. */
  readonly http: readonly HttpStats[];
  /** The published ports that have had a connection since they were published. */
  readonly ports: readonly PortConnections[];
  /** How often each guard or limit has refused a request or closed a connection. */
  readonly refusals: readonly GuardRefusals[];
  /** The requests that wait for a task of a service that scales to zero. */
  readonly heldRequests: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyStats of `fields`, with defaults for the rest. */
export function newProxyStats(fields: Partial<ProxyStats> = {}): ProxyStats {
  const value: ProxyStats = {
    connectionsAccepted: fields.connectionsAccepted ?? 0,
    connectionsOpen: fields.connectionsOpen ?? 0,
    connectFailures: fields.connectFailures ?? 0,
    bytesUp: fields.bytesUp ?? 0,
    bytesDown: fields.bytesDown ?? 0,
    tasks: fields.tasks ?? noItems,
    dns: fields.dns,
    http: fields.http ?? noItems,
    ports: fields.ports ?? noItems,
    refusals: fields.refusals ?? noItems,
    heldRequests: fields.heldRequests ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyStats(value: ProxyStats): Uint8Array {
  const writer = new Writer();
  writeProxyStats(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyStats(bytes: Uint8Array): ProxyStats {
  return readProxyStats(new Reader(bytes, 'ProxyStats'));
}

export function writeProxyStats(writer: Writer, value: ProxyStats): void {
  if (value.connectionsAccepted !== 0) writer.uint64(8, value.connectionsAccepted, 'ProxyStats.connectionsAccepted');
  if (value.connectionsOpen !== 0) writer.uint64(16, value.connectionsOpen, 'ProxyStats.connectionsOpen');
  if (value.connectFailures !== 0) writer.uint64(24, value.connectFailures, 'ProxyStats.connectFailures');
  if (value.bytesUp !== 0) writer.uint64(32, value.bytesUp, 'ProxyStats.bytesUp');
  if (value.bytesDown !== 0) writer.uint64(40, value.bytesDown, 'ProxyStats.bytesDown');
  for (const item of value.tasks) {
    const mark = writer.begin(50);
    writeTaskConnections(writer, item);
    writer.finish(mark);
  }
  if (value.dns !== undefined) {
    const mark = writer.begin(58);
    writeDnsStats(writer, value.dns);
    writer.finish(mark);
  }
  for (const item of value.http) {
    const mark = writer.begin(66);
    writeHttpStats(writer, item);
    writer.finish(mark);
  }
  for (const item of value.ports) {
    const mark = writer.begin(74);
    writePortConnections(writer, item);
    writer.finish(mark);
  }
  for (const item of value.refusals) {
    const mark = writer.begin(682);
    writeGuardRefusals(writer, item);
    writer.finish(mark);
  }
  if (value.heldRequests !== 0) writer.uint32(800, value.heldRequests, 'ProxyStats.heldRequests');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyStatsFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 85, 100];

export function readProxyStats(reader: Reader): ProxyStats {
  const value: Draft<ProxyStats> = {
    connectionsAccepted: 0,
    connectionsOpen: 0,
    connectFailures: 0,
    bytesUp: 0,
    bytesDown: 0,
    tasks: noItems,
    dns: undefined,
    http: noItems,
    ports: noItems,
    refusals: noItems,
    heldRequests: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.connectionsAccepted = reader.uint64('connectionsAccepted');
        break;
      case 16:
        value.connectionsOpen = reader.uint64('connectionsOpen');
        break;
      case 24:
        value.connectFailures = reader.uint64('connectFailures');
        break;
      case 32:
        value.bytesUp = reader.uint64('bytesUp');
        break;
      case 40:
        value.bytesDown = reader.uint64('bytesDown');
        break;
      case 50: {
        const outerEnd = reader.enter('tasks');
        value.tasks = reader.added('tasks', value.tasks, readTaskConnections(reader));
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('dns');
        value.dns = readDnsStats(reader);
        reader.leave(outerEnd);
        break;
      }
      case 66: {
        const outerEnd = reader.enter('http');
        value.http = reader.added('http', value.http, readHttpStats(reader));
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('ports');
        value.ports = reader.added('ports', value.ports, readPortConnections(reader));
        reader.leave(outerEnd);
        break;
      }
      case 682: {
        const outerEnd = reader.enter('refusals');
        value.refusals = reader.added('refusals', value.refusals, readGuardRefusals(reader));
        reader.leave(outerEnd);
        break;
      }
      case 800:
        value.heldRequests = reader.uint32('heldRequests');
        break;
      default:
        unknown = reader.skip(tag, proxyStatsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PortConnections {
  readonly serviceName: string;
  readonly port: number;
  /** `tcp` or `udp`. */
  readonly protocol: string;
  /** Accepted TCP connections, or new UDP flows. */
  readonly accepted: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PortConnections of `fields`, with defaults for the rest. */
export function newPortConnections(fields: Partial<PortConnections> = {}): PortConnections {
  const value: PortConnections = {
    serviceName: fields.serviceName ?? '',
    port: fields.port ?? 0,
    protocol: fields.protocol ?? '',
    accepted: fields.accepted ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePortConnections(value: PortConnections): Uint8Array {
  const writer = new Writer();
  writePortConnections(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePortConnections(bytes: Uint8Array): PortConnections {
  return readPortConnections(new Reader(bytes, 'PortConnections'));
}

export function writePortConnections(writer: Writer, value: PortConnections): void {
  if (value.serviceName !== '') writer.string(10, value.serviceName);
  if (value.port !== 0) writer.uint32(16, value.port, 'PortConnections.port');
  if (value.protocol !== '') writer.string(26, value.protocol);
  if (value.accepted !== 0) writer.uint64(32, value.accepted, 'PortConnections.accepted');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const portConnectionsFields: readonly number[] = [1, 2, 3, 4];

export function readPortConnections(reader: Reader): PortConnections {
  const value: Draft<PortConnections> = {
    serviceName: '',
    port: 0,
    protocol: '',
    accepted: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceName = reader.string('serviceName');
        break;
      case 16:
        value.port = reader.uint32('port');
        break;
      case 26:
        value.protocol = reader.string('protocol');
        break;
      case 32:
        value.accepted = reader.uint64('accepted');
        break;
      default:
        unknown = reader.skip(tag, portConnectionsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Counts of one service's HTTP requests. They start at zero when the proxy process starts or the service gets a route. */
export interface HttpStats {
  readonly serviceId: string;
  readonly serviceName: string;
  /**
   * Responses by status class, including those that the proxy itself generated. A request that the client abandoned before the response
   * counts as 4xx.
   */
  readonly informational: number;
  readonly successful: number;
  readonly redirections: number;
  readonly clientErrors: number;
  readonly serverErrors: number;
  /** Requests by the time until their response headers: one bucket for each bound of `httpLatencyBoundsMs`, then one for all slower requests. */
  readonly latencyBuckets: readonly HttpLatencyBucket[];
  readonly latencySumMs: number;
  /** Attempts that failed and were repeated. */
  readonly retries: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HttpStats of `fields`, with defaults for the rest. */
export function newHttpStats(fields: Partial<HttpStats> = {}): HttpStats {
  const value: HttpStats = {
    serviceId: fields.serviceId ?? '',
    serviceName: fields.serviceName ?? '',
    informational: fields.informational ?? 0,
    successful: fields.successful ?? 0,
    redirections: fields.redirections ?? 0,
    clientErrors: fields.clientErrors ?? 0,
    serverErrors: fields.serverErrors ?? 0,
    latencyBuckets: fields.latencyBuckets ?? noItems,
    latencySumMs: fields.latencySumMs ?? 0,
    retries: fields.retries ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHttpStats(value: HttpStats): Uint8Array {
  const writer = new Writer();
  writeHttpStats(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHttpStats(bytes: Uint8Array): HttpStats {
  return readHttpStats(new Reader(bytes, 'HttpStats'));
}

export function writeHttpStats(writer: Writer, value: HttpStats): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.serviceName !== '') writer.string(18, value.serviceName);
  if (value.informational !== 0) writer.uint64(24, value.informational, 'HttpStats.informational');
  if (value.successful !== 0) writer.uint64(32, value.successful, 'HttpStats.successful');
  if (value.redirections !== 0) writer.uint64(40, value.redirections, 'HttpStats.redirections');
  if (value.clientErrors !== 0) writer.uint64(48, value.clientErrors, 'HttpStats.clientErrors');
  if (value.serverErrors !== 0) writer.uint64(56, value.serverErrors, 'HttpStats.serverErrors');
  for (const item of value.latencyBuckets) {
    const mark = writer.begin(66);
    writeHttpLatencyBucket(writer, item);
    writer.finish(mark);
  }
  if (!Object.is(value.latencySumMs, 0)) writer.double(73, value.latencySumMs);
  if (value.retries !== 0) writer.uint64(80, value.retries, 'HttpStats.retries');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const httpStatsFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

export function readHttpStats(reader: Reader): HttpStats {
  const value: Draft<HttpStats> = {
    serviceId: '',
    serviceName: '',
    informational: 0,
    successful: 0,
    redirections: 0,
    clientErrors: 0,
    serverErrors: 0,
    latencyBuckets: noItems,
    latencySumMs: 0,
    retries: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      case 18:
        value.serviceName = reader.string('serviceName');
        break;
      case 24:
        value.informational = reader.uint64('informational');
        break;
      case 32:
        value.successful = reader.uint64('successful');
        break;
      case 40:
        value.redirections = reader.uint64('redirections');
        break;
      case 48:
        value.clientErrors = reader.uint64('clientErrors');
        break;
      case 56:
        value.serverErrors = reader.uint64('serverErrors');
        break;
      case 66: {
        const outerEnd = reader.enter('latencyBuckets');
        value.latencyBuckets = reader.added('latencyBuckets', value.latencyBuckets, readHttpLatencyBucket(reader));
        reader.leave(outerEnd);
        break;
      }
      case 73:
        value.latencySumMs = reader.double('latencySumMs');
        break;
      case 80:
        value.retries = reader.uint64('retries');
        break;
      default:
        unknown = reader.skip(tag, httpStatsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface HttpLatencyBucket {
  /** The requests in this bucket alone: the counts are not cumulative. */
  readonly count: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HttpLatencyBucket of `fields`, with defaults for the rest. */
export function newHttpLatencyBucket(fields: Partial<HttpLatencyBucket> = {}): HttpLatencyBucket {
  const value: HttpLatencyBucket = {
    count: fields.count ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHttpLatencyBucket(value: HttpLatencyBucket): Uint8Array {
  const writer = new Writer();
  writeHttpLatencyBucket(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHttpLatencyBucket(bytes: Uint8Array): HttpLatencyBucket {
  return readHttpLatencyBucket(new Reader(bytes, 'HttpLatencyBucket'));
}

export function writeHttpLatencyBucket(writer: Writer, value: HttpLatencyBucket): void {
  if (value.count !== 0) writer.uint64(8, value.count, 'HttpLatencyBucket.count');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const httpLatencyBucketFields: readonly number[] = [1];

export function readHttpLatencyBucket(reader: Reader): HttpLatencyBucket {
  const value: Draft<HttpLatencyBucket> = {
    count: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.count = reader.uint64('count');
        break;
      default:
        unknown = reader.skip(tag, httpLatencyBucketFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Counts of DNS queries since the proxy process started. */
export interface DnsStats {
  /** Answered from the cluster's records. */
  readonly answered: number;
  /** Answered by an upstream server. */
  readonly forwarded: number;
  /** Answered with SERVFAIL because no upstream server responded or too many queries were pending. */
  readonly failed: number;
  /** Malformed, or not from a local container. */
  readonly dropped: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DnsStats of `fields`, with defaults for the rest. */
export function newDnsStats(fields: Partial<DnsStats> = {}): DnsStats {
  const value: DnsStats = {
    answered: fields.answered ?? 0,
    forwarded: fields.forwarded ?? 0,
    failed: fields.failed ?? 0,
    dropped: fields.dropped ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDnsStats(value: DnsStats): Uint8Array {
  const writer = new Writer();
  writeDnsStats(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDnsStats(bytes: Uint8Array): DnsStats {
  return readDnsStats(new Reader(bytes, 'DnsStats'));
}

export function writeDnsStats(writer: Writer, value: DnsStats): void {
  if (value.answered !== 0) writer.uint64(8, value.answered, 'DnsStats.answered');
  if (value.forwarded !== 0) writer.uint64(16, value.forwarded, 'DnsStats.forwarded');
  if (value.failed !== 0) writer.uint64(24, value.failed, 'DnsStats.failed');
  if (value.dropped !== 0) writer.uint64(32, value.dropped, 'DnsStats.dropped');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dnsStatsFields: readonly number[] = [1, 2, 3, 4];

export function readDnsStats(reader: Reader): DnsStats {
  const value: Draft<DnsStats> = {
    answered: 0,
    forwarded: 0,
    failed: 0,
    dropped: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.answered = reader.uint64('answered');
        break;
      case 16:
        value.forwarded = reader.uint64('forwarded');
        break;
      case 24:
        value.failed = reader.uint64('failed');
        break;
      case 32:
        value.dropped = reader.uint64('dropped');
        break;
      default:
        unknown = reader.skip(tag, dnsStatsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TaskConnections {
  readonly taskId: string;
  readonly open: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskConnections of `fields`, with defaults for the rest. */
export function newTaskConnections(fields: Partial<TaskConnections> = {}): TaskConnections {
  const value: TaskConnections = {
    taskId: fields.taskId ?? '',
    open: fields.open ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskConnections(value: TaskConnections): Uint8Array {
  const writer = new Writer();
  writeTaskConnections(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskConnections(bytes: Uint8Array): TaskConnections {
  return readTaskConnections(new Reader(bytes, 'TaskConnections'));
}

export function writeTaskConnections(writer: Writer, value: TaskConnections): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.open !== 0) writer.uint64(16, value.open, 'TaskConnections.open');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskConnectionsFields: readonly number[] = [1, 2];

export function readTaskConnections(reader: Reader): TaskConnections {
  const value: Draft<TaskConnections> = {
    taskId: '',
    open: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 16:
        value.open = reader.uint64('open');
        break;
      default:
        unknown = reader.skip(tag, taskConnectionsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
