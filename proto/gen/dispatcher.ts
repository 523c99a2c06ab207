// Generated from proto/dispatcher.proto by `npm run generate`: change that, not this.
import {
  IncidentKind,
  type Machine,
  MeshStage,
  type Node,
  type NodeDescription,
  readMachine,
  readNode,
  readNodeDescription,
  readTaskAddress,
  readTaskReadiness,
  readTaskStatus,
  readTcpPort,
  type TaskAddress,
  type TaskReadiness,
  TaskState,
  type TaskStatus,
  type TcpPort,
  writeMachine,
  writeNode,
  writeNodeDescription,
  writeTaskAddress,
  writeTaskReadiness,
  writeTaskStatus,
  writeTcpPort,
} from './objects.ts';
import {
  readRouteProbe,
  type RouteProbe,
  writeRouteProbe,
} from './routes.ts';
import {
  type GenericResource,
  type HttpRoute,
  type Maintenance,
  type PortConfig,
  readGenericResource,
  readHttpRoute,
  readMaintenance,
  readPortConfig,
  readRouteSettings,
  readTaskSpec,
  type RouteSettings,
  type TaskSpec,
  writeGenericResource,
  writeHttpRoute,
  writeMaintenance,
  writePortConfig,
  writeRouteSettings,
  writeTaskSpec,
} from './specs.ts';
import { type Draft, noBytes, noEntries, noItems, Reader, Writer } from './wire.ts';

/** Whether the managers still count on a member. */
export const Presence = {
  present: 0,
  /** Its node is silent, but may only have paused. */
  suspect: 1,
  /** Its node is given up. The container may still run, if only the daemon is dead. */
  givenUp: 2,
  /** A standby has taken over its volume, so it completes no write. */
  fenced: 3,
} as const;
export type Presence = (typeof Presence)[keyof typeof Presence];

/** Key of `presence` in `Presence`; the number itself when this version does not know it. */
export function presenceName(presence: number): string {
  switch (presence) {
    case 0:
      return 'present';
    case 1:
      return 'suspect';
    case 2:
      return 'givenUp';
    case 3:
      return 'fenced';
    default:
      return String(presence);
  }
}

export interface ReadyRequest {
  /** If present, the call also fails unless this machine may run as the node. */
  readonly machine: Machine | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReadyRequest of `fields`, with defaults for the rest. */
export function newReadyRequest(fields: Partial<ReadyRequest> = {}): ReadyRequest {
  const value: ReadyRequest = {
    machine: fields.machine,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReadyRequest(value: ReadyRequest): Uint8Array {
  const writer = new Writer();
  writeReadyRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReadyRequest(bytes: Uint8Array): ReadyRequest {
  return readReadyRequest(new Reader(bytes, 'ReadyRequest'));
}

export function writeReadyRequest(writer: Writer, value: ReadyRequest): void {
  if (value.machine !== undefined) {
    const mark = writer.begin(10);
    writeMachine(writer, value.machine);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const readyRequestFields: readonly number[] = [1];

export function readReadyRequest(reader: Reader): ReadyRequest {
  const value: Draft<ReadyRequest> = {
    machine: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('machine');
        value.machine = readMachine(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, readyRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReadyResponse {
  readonly clusterIncarnation: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReadyResponse of `fields`, with defaults for the rest. */
export function newReadyResponse(fields: Partial<ReadyResponse> = {}): ReadyResponse {
  const value: ReadyResponse = {
    clusterIncarnation: fields.clusterIncarnation ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReadyResponse(value: ReadyResponse): Uint8Array {
  const writer = new Writer();
  writeReadyResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReadyResponse(bytes: Uint8Array): ReadyResponse {
  return readReadyResponse(new Reader(bytes, 'ReadyResponse'));
}

export function writeReadyResponse(writer: Writer, value: ReadyResponse): void {
  if (value.clusterIncarnation !== 0) writer.uint64(8, value.clusterIncarnation, 'ReadyResponse.clusterIncarnation');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const readyResponseFields: readonly number[] = [1];

export function readReadyResponse(reader: Reader): ReadyResponse {
  const value: Draft<ReadyResponse> = {
    clusterIncarnation: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.clusterIncarnation = reader.uint64('clusterIncarnation');
        break;
      default:
        unknown = reader.skip(tag, readyResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SessionRequest {
  readonly protocolMin: number;
  readonly protocolMax: number;
  readonly description: NodeDescription | undefined;
  /** The versions that the node last applied, from which the manager resumes; 0 = none. */
  readonly assignmentsVersion: number;
  readonly endpointsVersion: number;
  /** Incarnation of the cluster that these versions belong to. */
  readonly clusterIncarnation: number;
  readonly machine: Machine | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SessionRequest of `fields`, with defaults for the rest. */
export function newSessionRequest(fields: Partial<SessionRequest> = {}): SessionRequest {
  const value: SessionRequest = {
    protocolMin: fields.protocolMin ?? 0,
    protocolMax: fields.protocolMax ?? 0,
    description: fields.description,
    assignmentsVersion: fields.assignmentsVersion ?? 0,
    endpointsVersion: fields.endpointsVersion ?? 0,
    clusterIncarnation: fields.clusterIncarnation ?? 0,
    machine: fields.machine,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSessionRequest(value: SessionRequest): Uint8Array {
  const writer = new Writer();
  writeSessionRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSessionRequest(bytes: Uint8Array): SessionRequest {
  return readSessionRequest(new Reader(bytes, 'SessionRequest'));
}

export function writeSessionRequest(writer: Writer, value: SessionRequest): void {
  if (value.protocolMin !== 0) writer.uint32(8, value.protocolMin, 'SessionRequest.protocolMin');
  if (value.protocolMax !== 0) writer.uint32(16, value.protocolMax, 'SessionRequest.protocolMax');
  if (value.description !== undefined) {
    const mark = writer.begin(34);
    writeNodeDescription(writer, value.description);
    writer.finish(mark);
  }
  if (value.assignmentsVersion !== 0) writer.uint64(40, value.assignmentsVersion, 'SessionRequest.assignmentsVersion');
  if (value.endpointsVersion !== 0) writer.uint64(48, value.endpointsVersion, 'SessionRequest.endpointsVersion');
  if (value.clusterIncarnation !== 0) writer.uint64(56, value.clusterIncarnation, 'SessionRequest.clusterIncarnation');
  if (value.machine !== undefined) {
    const mark = writer.begin(4402);
    writeMachine(writer, value.machine);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const sessionRequestFields: readonly number[] = [1, 2, 4, 5, 6, 7, 550];

export function readSessionRequest(reader: Reader): SessionRequest {
  const value: Draft<SessionRequest> = {
    protocolMin: 0,
    protocolMax: 0,
    description: undefined,
    assignmentsVersion: 0,
    endpointsVersion: 0,
    clusterIncarnation: 0,
    machine: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.protocolMin = reader.uint32('protocolMin');
        break;
      case 16:
        value.protocolMax = reader.uint32('protocolMax');
        break;
      case 34: {
        const outerEnd = reader.enter('description');
        value.description = readNodeDescription(reader);
        reader.leave(outerEnd);
        break;
      }
      case 40:
        value.assignmentsVersion = reader.uint64('assignmentsVersion');
        break;
      case 48:
        value.endpointsVersion = reader.uint64('endpointsVersion');
        break;
      case 56:
        value.clusterIncarnation = reader.uint64('clusterIncarnation');
        break;
      case 4402: {
        const outerEnd = reader.enter('machine');
        value.machine = readMachine(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, sessionRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SessionMessage {
  readonly sessionId: string;
  readonly protocol: number;
  readonly clusterIncarnation: number;
  /** How often the node should send a heartbeat. */
  readonly heartbeatPeriodMs: number;
  readonly node: Node | undefined;
  /** Addresses of all managers. */
  readonly managers: readonly ManagerAddress[];
  readonly certificatePolicy: CertificatePolicy | undefined;
  /**
   * A peer reports that the node does not answer its probes. While this is set, the node sends a
   * heartbeat every second.
   */
  readonly suspected: boolean;
  /** Only 0.7.0 reads it: see common/pure/cluster/last-release.ts. */
  readonly servesPulse: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SessionMessage of `fields`, with defaults for the rest. */
export function newSessionMessage(fields: Partial<SessionMessage> = {}): SessionMessage {
  const value: SessionMessage = {
    sessionId: fields.sessionId ?? '',
    protocol: fields.protocol ?? 0,
    clusterIncarnation: fields.clusterIncarnation ?? 0,
    heartbeatPeriodMs: fields.heartbeatPeriodMs ?? 0,
    node: fields.node,
    managers: fields.managers ?? noItems,
    certificatePolicy: fields.certificatePolicy,
    suspected: fields.suspected ?? false,
    servesPulse: fields.servesPulse ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSessionMessage(value: SessionMessage): Uint8Array {
  const writer = new Writer();
  writeSessionMessage(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSessionMessage(bytes: Uint8Array): SessionMessage {
  return readSessionMessage(new Reader(bytes, 'SessionMessage'));
}

export function writeSessionMessage(writer: Writer, value: SessionMessage): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.protocol !== 0) writer.uint32(16, value.protocol, 'SessionMessage.protocol');
  if (value.clusterIncarnation !== 0) writer.uint64(24, value.clusterIncarnation, 'SessionMessage.clusterIncarnation');
  if (value.heartbeatPeriodMs !== 0) writer.uint32(32, value.heartbeatPeriodMs, 'SessionMessage.heartbeatPeriodMs');
  if (value.node !== undefined) {
    const mark = writer.begin(42);
    writeNode(writer, value.node);
    writer.finish(mark);
  }
  for (const item of value.managers) {
    const mark = writer.begin(50);
    writeManagerAddress(writer, item);
    writer.finish(mark);
  }
  if (value.certificatePolicy !== undefined) {
    const mark = writer.begin(58);
    writeCertificatePolicy(writer, value.certificatePolicy);
    writer.finish(mark);
  }
  if (value.suspected) writer.bool(64, value.suspected);
  if (value.servesPulse) writer.bool(480, value.servesPulse);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const sessionMessageFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 60];

export function readSessionMessage(reader: Reader): SessionMessage {
  const value: Draft<SessionMessage> = {
    sessionId: '',
    protocol: 0,
    clusterIncarnation: 0,
    heartbeatPeriodMs: 0,
    node: undefined,
    managers: noItems,
    certificatePolicy: undefined,
    suspected: false,
    servesPulse: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sessionId = reader.string('sessionId');
        break;
      case 16:
        value.protocol = reader.uint32('protocol');
        break;
      case 24:
        value.clusterIncarnation = reader.uint64('clusterIncarnation');
        break;
      case 32:
        value.heartbeatPeriodMs = reader.uint32('heartbeatPeriodMs');
        break;
      case 42: {
        const outerEnd = reader.enter('node');
        value.node = readNode(reader);
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('managers');
        value.managers = reader.added('managers', value.managers, readManagerAddress(reader));
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('certificatePolicy');
        value.certificatePolicy = readCertificatePolicy(reader);
        reader.leave(outerEnd);
        break;
      }
      case 64:
        value.suspected = reader.bool('suspected');
        break;
      case 480:
        value.servesPulse = reader.bool('servesPulse');
        break;
      default:
        unknown = reader.skip(tag, sessionMessageFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * The cluster's current root CAs and certificate lifetime. A node renews a certificate that does
 * not match.
 */
export interface CertificatePolicy {
  /** The trusted root certificates; see `Trust.roots_pem`. */
  readonly rootsPem: string;
  readonly validityMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CertificatePolicy of `fields`, with defaults for the rest. */
export function newCertificatePolicy(fields: Partial<CertificatePolicy> = {}): CertificatePolicy {
  const value: CertificatePolicy = {
    rootsPem: fields.rootsPem ?? '',
    validityMs: fields.validityMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCertificatePolicy(value: CertificatePolicy): Uint8Array {
  const writer = new Writer();
  writeCertificatePolicy(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCertificatePolicy(bytes: Uint8Array): CertificatePolicy {
  return readCertificatePolicy(new Reader(bytes, 'CertificatePolicy'));
}

export function writeCertificatePolicy(writer: Writer, value: CertificatePolicy): void {
  if (value.rootsPem !== '') writer.string(10, value.rootsPem);
  if (value.validityMs !== 0) writer.uint64(16, value.validityMs, 'CertificatePolicy.validityMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const certificatePolicyFields: readonly number[] = [1, 2];

export function readCertificatePolicy(reader: Reader): CertificatePolicy {
  const value: Draft<CertificatePolicy> = {
    rootsPem: '',
    validityMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.rootsPem = reader.string('rootsPem');
        break;
      case 16:
        value.validityMs = reader.uint64('validityMs');
        break;
      default:
        unknown = reader.skip(tag, certificatePolicyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ManagerAddress {
  readonly nodeId: string;
  /** The host:port of the manager's cluster port. */
  readonly address: string;
  /** The manager's Raft id. */
  readonly raftId: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ManagerAddress of `fields`, with defaults for the rest. */
export function newManagerAddress(fields: Partial<ManagerAddress> = {}): ManagerAddress {
  const value: ManagerAddress = {
    nodeId: fields.nodeId ?? '',
    address: fields.address ?? '',
    raftId: fields.raftId ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeManagerAddress(value: ManagerAddress): Uint8Array {
  const writer = new Writer();
  writeManagerAddress(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeManagerAddress(bytes: Uint8Array): ManagerAddress {
  return readManagerAddress(new Reader(bytes, 'ManagerAddress'));
}

export function writeManagerAddress(writer: Writer, value: ManagerAddress): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.address !== '') writer.string(18, value.address);
  if (value.raftId !== 0) writer.uint64(24, value.raftId, 'ManagerAddress.raftId');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const managerAddressFields: readonly number[] = [1, 2, 3];

export function readManagerAddress(reader: Reader): ManagerAddress {
  const value: Draft<ManagerAddress> = {
    nodeId: '',
    address: '',
    raftId: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 18:
        value.address = reader.string('address');
        break;
      case 24:
        value.raftId = reader.uint64('raftId');
        break;
      default:
        unknown = reader.skip(tag, managerAddressFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface HeartbeatRequest {
  readonly sessionId: string;
  /**
   * The daemon is shutting down gracefully and will return. The manager waits for the normal
   * heartbeat timeout.
   */
  readonly returning: boolean;
  /** Replaces the node's previous report. The node sends an extra heartbeat when it changes. */
  readonly probes: ProbeReport | undefined;
  /** The node is leaving the cluster, so the managers need not wait for it. */
  readonly leaving: boolean;
  /** The node only checks that the manager answers. */
  readonly ping: boolean;
  /** The node's wall clock. */
  readonly wallMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HeartbeatRequest of `fields`, with defaults for the rest. */
export function newHeartbeatRequest(fields: Partial<HeartbeatRequest> = {}): HeartbeatRequest {
  const value: HeartbeatRequest = {
    sessionId: fields.sessionId ?? '',
    returning: fields.returning ?? false,
    probes: fields.probes,
    leaving: fields.leaving ?? false,
    ping: fields.ping ?? false,
    wallMs: fields.wallMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHeartbeatRequest(value: HeartbeatRequest): Uint8Array {
  const writer = new Writer();
  writeHeartbeatRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHeartbeatRequest(bytes: Uint8Array): HeartbeatRequest {
  return readHeartbeatRequest(new Reader(bytes, 'HeartbeatRequest'));
}

export function writeHeartbeatRequest(writer: Writer, value: HeartbeatRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.returning) writer.bool(16, value.returning);
  if (value.probes !== undefined) {
    const mark = writer.begin(26);
    writeProbeReport(writer, value.probes);
    writer.finish(mark);
  }
  if (value.leaving) writer.bool(32, value.leaving);
  if (value.ping) writer.bool(480, value.ping);
  if (value.wallMs !== 0) writer.uint64(560, value.wallMs, 'HeartbeatRequest.wallMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const heartbeatRequestFields: readonly number[] = [1, 2, 3, 4, 60, 70];

export function readHeartbeatRequest(reader: Reader): HeartbeatRequest {
  const value: Draft<HeartbeatRequest> = {
    sessionId: '',
    returning: false,
    probes: undefined,
    leaving: false,
    ping: false,
    wallMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sessionId = reader.string('sessionId');
        break;
      case 16:
        value.returning = reader.bool('returning');
        break;
      case 26: {
        const outerEnd = reader.enter('probes');
        value.probes = readProbeReport(reader);
        reader.leave(outerEnd);
        break;
      }
      case 32:
        value.leaving = reader.bool('leaving');
        break;
      case 480:
        value.ping = reader.bool('ping');
        break;
      case 560:
        value.wallMs = reader.uint64('wallMs');
        break;
      default:
        unknown = reader.skip(tag, heartbeatRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The results of a node's data-path probes of a few peers, by node id. */
export interface ProbeReport {
  readonly answering: readonly string[];
  /** Peers that answered before and no longer do. */
  readonly silent: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProbeReport of `fields`, with defaults for the rest. */
export function newProbeReport(fields: Partial<ProbeReport> = {}): ProbeReport {
  const value: ProbeReport = {
    answering: fields.answering ?? noItems,
    silent: fields.silent ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProbeReport(value: ProbeReport): Uint8Array {
  const writer = new Writer();
  writeProbeReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProbeReport(bytes: Uint8Array): ProbeReport {
  return readProbeReport(new Reader(bytes, 'ProbeReport'));
}

export function writeProbeReport(writer: Writer, value: ProbeReport): void {
  for (const item of value.answering) writer.string(10, item);
  for (const item of value.silent) writer.string(18, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const probeReportFields: readonly number[] = [1, 2];

export function readProbeReport(reader: Reader): ProbeReport {
  const value: Draft<ProbeReport> = {
    answering: noItems,
    silent: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.answering = reader.added('answering', value.answering, reader.string('answering'));
        break;
      case 18:
        value.silent = reader.added('silent', value.silent, reader.string('silent'));
        break;
      default:
        unknown = reader.skip(tag, probeReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface HeartbeatResponse {
  readonly periodMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HeartbeatResponse of `fields`, with defaults for the rest. */
export function newHeartbeatResponse(fields: Partial<HeartbeatResponse> = {}): HeartbeatResponse {
  const value: HeartbeatResponse = {
    periodMs: fields.periodMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHeartbeatResponse(value: HeartbeatResponse): Uint8Array {
  const writer = new Writer();
  writeHeartbeatResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHeartbeatResponse(bytes: Uint8Array): HeartbeatResponse {
  return readHeartbeatResponse(new Reader(bytes, 'HeartbeatResponse'));
}

export function writeHeartbeatResponse(writer: Writer, value: HeartbeatResponse): void {
  if (value.periodMs !== 0) writer.uint32(8, value.periodMs, 'HeartbeatResponse.periodMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const heartbeatResponseFields: readonly number[] = [1];

export function readHeartbeatResponse(reader: Reader): HeartbeatResponse {
  const value: Draft<HeartbeatResponse> = {
    periodMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.periodMs = reader.uint32('periodMs');
        break;
      default:
        unknown = reader.skip(tag, heartbeatResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AssignmentsRequest {
  readonly sessionId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AssignmentsRequest of `fields`, with defaults for the rest. */
export function newAssignmentsRequest(fields: Partial<AssignmentsRequest> = {}): AssignmentsRequest {
  const value: AssignmentsRequest = {
    sessionId: fields.sessionId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAssignmentsRequest(value: AssignmentsRequest): Uint8Array {
  const writer = new Writer();
  writeAssignmentsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAssignmentsRequest(bytes: Uint8Array): AssignmentsRequest {
  return readAssignmentsRequest(new Reader(bytes, 'AssignmentsRequest'));
}

export function writeAssignmentsRequest(writer: Writer, value: AssignmentsRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const assignmentsRequestFields: readonly number[] = [1];

export function readAssignmentsRequest(reader: Reader): AssignmentsRequest {
  const value: Draft<AssignmentsRequest> = {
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
        unknown = reader.skip(tag, assignmentsRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AssignmentsMessage {
  /**
   * True for a complete set: the node drops all assignments not listed. It may span several
   * messages, ending with `last`.
   */
  readonly complete: boolean;
  /** This message applies only on top of this version (0 for a complete one). */
  readonly appliesTo: number;
  readonly version: number;
  readonly assign: readonly Assignment[];
  readonly remove: readonly string[];
  readonly last: boolean;
  /** Secrets and configs that live tasks of the node need. Each comes once, before or with the first assignment that names it. */
  readonly files: readonly FileData[];
  /** Ids of secrets and configs that no live task of the node needs any more. */
  readonly dropFiles: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AssignmentsMessage of `fields`, with defaults for the rest. */
export function newAssignmentsMessage(fields: Partial<AssignmentsMessage> = {}): AssignmentsMessage {
  const value: AssignmentsMessage = {
    complete: fields.complete ?? false,
    appliesTo: fields.appliesTo ?? 0,
    version: fields.version ?? 0,
    assign: fields.assign ?? noItems,
    remove: fields.remove ?? noItems,
    last: fields.last ?? false,
    files: fields.files ?? noItems,
    dropFiles: fields.dropFiles ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAssignmentsMessage(value: AssignmentsMessage): Uint8Array {
  const writer = new Writer();
  writeAssignmentsMessage(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAssignmentsMessage(bytes: Uint8Array): AssignmentsMessage {
  return readAssignmentsMessage(new Reader(bytes, 'AssignmentsMessage'));
}

export function writeAssignmentsMessage(writer: Writer, value: AssignmentsMessage): void {
  if (value.complete) writer.bool(8, value.complete);
  if (value.appliesTo !== 0) writer.uint64(16, value.appliesTo, 'AssignmentsMessage.appliesTo');
  if (value.version !== 0) writer.uint64(24, value.version, 'AssignmentsMessage.version');
  for (const item of value.assign) {
    const mark = writer.begin(34);
    writeAssignment(writer, item);
    writer.finish(mark);
  }
  for (const item of value.remove) writer.string(42, item);
  if (value.last) writer.bool(48, value.last);
  for (const item of value.files) {
    const mark = writer.begin(58);
    writeFileData(writer, item);
    writer.finish(mark);
  }
  for (const item of value.dropFiles) writer.string(66, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const assignmentsMessageFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];

export function readAssignmentsMessage(reader: Reader): AssignmentsMessage {
  const value: Draft<AssignmentsMessage> = {
    complete: false,
    appliesTo: 0,
    version: 0,
    assign: noItems,
    remove: noItems,
    last: false,
    files: noItems,
    dropFiles: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.complete = reader.bool('complete');
        break;
      case 16:
        value.appliesTo = reader.uint64('appliesTo');
        break;
      case 24:
        value.version = reader.uint64('version');
        break;
      case 34: {
        const outerEnd = reader.enter('assign');
        value.assign = reader.added('assign', value.assign, readAssignment(reader));
        reader.leave(outerEnd);
        break;
      }
      case 42:
        value.remove = reader.added('remove', value.remove, reader.string('remove'));
        break;
      case 48:
        value.last = reader.bool('last');
        break;
      case 58: {
        const outerEnd = reader.enter('files');
        value.files = reader.added('files', value.files, readFileData(reader));
        reader.leave(outerEnd);
        break;
      }
      case 66:
        value.dropFiles = reader.added('dropFiles', value.dropFiles, reader.string('dropFiles'));
        break;
      default:
        unknown = reader.skip(tag, assignmentsMessageFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The content of a secret or a config. A node keeps it in memory only. */
export interface FileData {
  readonly id: string;
  readonly data: Uint8Array;
  /** See SecretSpec.templating. */
  readonly templating: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FileData of `fields`, with defaults for the rest. */
export function newFileData(fields: Partial<FileData> = {}): FileData {
  const value: FileData = {
    id: fields.id ?? '',
    data: fields.data ?? noBytes,
    templating: fields.templating ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFileData(value: FileData): Uint8Array {
  const writer = new Writer();
  writeFileData(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFileData(bytes: Uint8Array): FileData {
  return readFileData(new Reader(bytes, 'FileData'));
}

export function writeFileData(writer: Writer, value: FileData): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.data.length > 0) writer.bytes(18, value.data);
  if (value.templating !== '') writer.string(26, value.templating);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const fileDataFields: readonly number[] = [1, 2, 3];

export function readFileData(reader: Reader): FileData {
  const value: Draft<FileData> = {
    id: '',
    data: noBytes,
    templating: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.data = reader.bytes('data');
        break;
      case 26:
        value.templating = reader.string('templating');
        break;
      default:
        unknown = reader.skip(tag, fileDataFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A task assigned to a node, with everything the node needs to run it. */
export interface Assignment {
  readonly taskId: string;
  readonly serviceId: string;
  readonly serviceName: string;
  readonly slot: number;
  readonly desiredState: TaskState;
  readonly spec: TaskSpec | undefined;
  readonly serviceLabels: ReadonlyMap<string, string>;
  readonly addresses: readonly TaskAddress[];
  /** The networks of `addresses`, then the task's node-local networks. */
  readonly networks: readonly NodeNetwork[];
  /** Ports to bind on the host. */
  readonly hostPorts: readonly PortConfig[];
  readonly specVersion: number;
  readonly genericResources: readonly GenericResource[];
  /** The task's volumes whose home is this node. Empty once the task is to stop. */
  readonly volumes: readonly AssignedVolume[];
  /** See `ServiceSpec.operator_volumes`. The node rejects the task if one of them maps a host path. */
  readonly operatorVolumes: readonly string[];
  /** Set only in a node's journal: the task needs registry credentials, secrets or configs, which the journal does not hold. */
  readonly incomplete: boolean;
  /** Host ports with `addresses`. */
  readonly addressedHostPorts: readonly PortConfig[];
  /** A task that has never been healthy is not stopped for failing its health check. */
  readonly waitsForHealth: boolean;
  /** The status of the running task names the image's volumes that the spec does not mount. */
  readonly reportsImageVolumes: boolean;
  /** The volumes that had a pending seed when this assignment was built. The node asks a manager before it fills one. */
  readonly volumesToSeed: readonly string[];
  /** The node limits the size of the container's log, unless the spec or the engine has a log setting. */
  readonly rotatesLogs: boolean;
  /** Requests may be waiting for the task, so the node runs its health check at once instead of after the first interval. */
  readonly checksEarly: boolean;
  /** Present if the task is to stop, and may finish its route's requests beyond its grace period. */
  readonly requestDrain: RequestDrain | undefined;
  /** Present if the node starts the same container again when it ends. */
  readonly inPlace: InPlaceRestarts | undefined;
  /** Present if the slot keeps its host name and its image's volumes. The node then reports a `FoundIdentity`. */
  readonly identity: AssignedIdentity | undefined;
  /** See `ServiceSpec.barred_proxies`. */
  readonly barredProxies: readonly string[];
  readonly readiness: ReadinessChecks | undefined;
  /** The container's standard input closes with that of the first client that attaches. */
  readonly closesStdin: boolean;
  /** See `ServiceSpec.operator_shares`. The task runs only while its targets have `is_open_to_operators`. */
  readonly operatorShares: boolean;
  /** The task belongs to a stack, and an operator may run its spec. */
  readonly isOpenToOperators: boolean;
  readonly startOrder: StartOrder | undefined;
  /** The node runs its copy of the image, if it has one, without pulling the tag again. */
  readonly keepsImage: boolean;
  /** How the node keeps the container's log when it removes the container. Absent for a one-off. */
  readonly keepsLogs: LogKeeping | undefined;
  /** The id of the deploy in progress, if it changes the task's writable project files. This and the next three fields exist since 0.8.0. */
  readonly deployId: string;
  /** The writable copies in which that deploy may replace a container's database or open file. */
  readonly acceptedCopies: readonly string[];
  /** The id of the stack's latest release, if that has failed and returns to the earlier specs. */
  readonly undoneDeployId: string;
  /** A requested rollback in progress changes the task's writable project files. */
  readonly rollsBackFiles: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Assignment of `fields`, with defaults for the rest. */
export function newAssignment(fields: Partial<Assignment> = {}): Assignment {
  const value: Assignment = {
    taskId: fields.taskId ?? '',
    serviceId: fields.serviceId ?? '',
    serviceName: fields.serviceName ?? '',
    slot: fields.slot ?? 0,
    desiredState: fields.desiredState ?? TaskState.new,
    spec: fields.spec,
    serviceLabels: fields.serviceLabels ?? noEntries,
    addresses: fields.addresses ?? noItems,
    networks: fields.networks ?? noItems,
    hostPorts: fields.hostPorts ?? noItems,
    specVersion: fields.specVersion ?? 0,
    genericResources: fields.genericResources ?? noItems,
    volumes: fields.volumes ?? noItems,
    operatorVolumes: fields.operatorVolumes ?? noItems,
    incomplete: fields.incomplete ?? false,
    addressedHostPorts: fields.addressedHostPorts ?? noItems,
    waitsForHealth: fields.waitsForHealth ?? false,
    reportsImageVolumes: fields.reportsImageVolumes ?? false,
    volumesToSeed: fields.volumesToSeed ?? noItems,
    rotatesLogs: fields.rotatesLogs ?? false,
    checksEarly: fields.checksEarly ?? false,
    requestDrain: fields.requestDrain,
    inPlace: fields.inPlace,
    identity: fields.identity,
    barredProxies: fields.barredProxies ?? noItems,
    readiness: fields.readiness,
    closesStdin: fields.closesStdin ?? false,
    operatorShares: fields.operatorShares ?? false,
    isOpenToOperators: fields.isOpenToOperators ?? false,
    startOrder: fields.startOrder,
    keepsImage: fields.keepsImage ?? false,
    keepsLogs: fields.keepsLogs,
    deployId: fields.deployId ?? '',
    acceptedCopies: fields.acceptedCopies ?? noItems,
    undoneDeployId: fields.undoneDeployId ?? '',
    rollsBackFiles: fields.rollsBackFiles ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAssignment(value: Assignment): Uint8Array {
  const writer = new Writer();
  writeAssignment(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAssignment(bytes: Uint8Array): Assignment {
  return readAssignment(new Reader(bytes, 'Assignment'));
}

export function writeAssignment(writer: Writer, value: Assignment): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.serviceId !== '') writer.string(18, value.serviceId);
  if (value.serviceName !== '') writer.string(26, value.serviceName);
  if (value.slot !== 0) writer.uint64(32, value.slot, 'Assignment.slot');
  if (value.desiredState !== TaskState.new) writer.int32(40, value.desiredState, 'Assignment.desiredState');
  if (value.spec !== undefined) {
    const mark = writer.begin(50);
    writeTaskSpec(writer, value.spec);
    writer.finish(mark);
  }
  writer.stringMap(58, value.serviceLabels);
  for (const item of value.addresses) {
    const mark = writer.begin(66);
    writeTaskAddress(writer, item);
    writer.finish(mark);
  }
  for (const item of value.networks) {
    const mark = writer.begin(74);
    writeNodeNetwork(writer, item);
    writer.finish(mark);
  }
  for (const item of value.hostPorts) {
    const mark = writer.begin(82);
    writePortConfig(writer, item);
    writer.finish(mark);
  }
  if (value.specVersion !== 0) writer.uint64(88, value.specVersion, 'Assignment.specVersion');
  for (const item of value.genericResources) {
    const mark = writer.begin(98);
    writeGenericResource(writer, item);
    writer.finish(mark);
  }
  for (const item of value.volumes) {
    const mark = writer.begin(106);
    writeAssignedVolume(writer, item);
    writer.finish(mark);
  }
  for (const item of value.operatorVolumes) writer.string(114, item);
  if (value.incomplete) writer.bool(160, value.incomplete);
  for (const item of value.addressedHostPorts) {
    const mark = writer.begin(170);
    writePortConfig(writer, item);
    writer.finish(mark);
  }
  if (value.waitsForHealth) writer.bool(176, value.waitsForHealth);
  if (value.reportsImageVolumes) writer.bool(184, value.reportsImageVolumes);
  for (const item of value.volumesToSeed) writer.string(242, item);
  if (value.rotatesLogs) writer.bool(384, value.rotatesLogs);
  if (value.checksEarly) writer.bool(800, value.checksEarly);
  if (value.requestDrain !== undefined) {
    const mark = writer.begin(810);
    writeRequestDrain(writer, value.requestDrain);
    writer.finish(mark);
  }
  if (value.inPlace !== undefined) {
    const mark = writer.begin(882);
    writeInPlaceRestarts(writer, value.inPlace);
    writer.finish(mark);
  }
  if (value.identity !== undefined) {
    const mark = writer.begin(962);
    writeAssignedIdentity(writer, value.identity);
    writer.finish(mark);
  }
  for (const item of value.barredProxies) writer.string(2722, item);
  if (value.readiness !== undefined) {
    const mark = writer.begin(3922);
    writeReadinessChecks(writer, value.readiness);
    writer.finish(mark);
  }
  if (value.closesStdin) writer.bool(4000, value.closesStdin);
  if (value.operatorShares) writer.bool(4240, value.operatorShares);
  if (value.isOpenToOperators) writer.bool(4248, value.isOpenToOperators);
  if (value.startOrder !== undefined) {
    const mark = writer.begin(7602);
    writeStartOrder(writer, value.startOrder);
    writer.finish(mark);
  }
  if (value.keepsImage) writer.bool(7680, value.keepsImage);
  if (value.keepsLogs !== undefined) {
    const mark = writer.begin(9042);
    writeLogKeeping(writer, value.keepsLogs);
    writer.finish(mark);
  }
  if (value.deployId !== '') writer.string(9282, value.deployId);
  for (const item of value.acceptedCopies) writer.string(9290, item);
  if (value.undoneDeployId !== '') writer.string(9298, value.undoneDeployId);
  if (value.rollsBackFiles) writer.bool(9304, value.rollsBackFiles);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const assignmentFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 20, 21, 22, 23, 30, 48, 100, 101, 110, 120, 340, 490, 500, 530, 531, 950, 960, 1130, 1160, 1161, 1162, 1163];

export function readAssignment(reader: Reader): Assignment {
  const value: Draft<Assignment> = {
    taskId: '',
    serviceId: '',
    serviceName: '',
    slot: 0,
    desiredState: TaskState.new,
    spec: undefined,
    serviceLabels: noEntries,
    addresses: noItems,
    networks: noItems,
    hostPorts: noItems,
    specVersion: 0,
    genericResources: noItems,
    volumes: noItems,
    operatorVolumes: noItems,
    incomplete: false,
    addressedHostPorts: noItems,
    waitsForHealth: false,
    reportsImageVolumes: false,
    volumesToSeed: noItems,
    rotatesLogs: false,
    checksEarly: false,
    requestDrain: undefined,
    inPlace: undefined,
    identity: undefined,
    barredProxies: noItems,
    readiness: undefined,
    closesStdin: false,
    operatorShares: false,
    isOpenToOperators: false,
    startOrder: undefined,
    keepsImage: false,
    keepsLogs: undefined,
    deployId: '',
    acceptedCopies: noItems,
    undoneDeployId: '',
    rollsBackFiles: false,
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
      case 32:
        value.slot = reader.uint64('slot');
        break;
      case 40:
        value.desiredState = reader.int32('desiredState') as TaskState;
        break;
      case 50: {
        const outerEnd = reader.enter('spec');
        value.spec = readTaskSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 58:
        value.serviceLabels = reader.stringEntry('serviceLabels', value.serviceLabels);
        break;
      case 66: {
        const outerEnd = reader.enter('addresses');
        value.addresses = reader.added('addresses', value.addresses, readTaskAddress(reader));
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('networks');
        value.networks = reader.added('networks', value.networks, readNodeNetwork(reader));
        reader.leave(outerEnd);
        break;
      }
      case 82: {
        const outerEnd = reader.enter('hostPorts');
        value.hostPorts = reader.added('hostPorts', value.hostPorts, readPortConfig(reader));
        reader.leave(outerEnd);
        break;
      }
      case 88:
        value.specVersion = reader.uint64('specVersion');
        break;
      case 98: {
        const outerEnd = reader.enter('genericResources');
        value.genericResources = reader.added('genericResources', value.genericResources, readGenericResource(reader));
        reader.leave(outerEnd);
        break;
      }
      case 106: {
        const outerEnd = reader.enter('volumes');
        value.volumes = reader.added('volumes', value.volumes, readAssignedVolume(reader));
        reader.leave(outerEnd);
        break;
      }
      case 114:
        value.operatorVolumes = reader.added('operatorVolumes', value.operatorVolumes, reader.string('operatorVolumes'));
        break;
      case 160:
        value.incomplete = reader.bool('incomplete');
        break;
      case 170: {
        const outerEnd = reader.enter('addressedHostPorts');
        value.addressedHostPorts = reader.added('addressedHostPorts', value.addressedHostPorts, readPortConfig(reader));
        reader.leave(outerEnd);
        break;
      }
      case 176:
        value.waitsForHealth = reader.bool('waitsForHealth');
        break;
      case 184:
        value.reportsImageVolumes = reader.bool('reportsImageVolumes');
        break;
      case 242:
        value.volumesToSeed = reader.added('volumesToSeed', value.volumesToSeed, reader.string('volumesToSeed'));
        break;
      case 384:
        value.rotatesLogs = reader.bool('rotatesLogs');
        break;
      case 800:
        value.checksEarly = reader.bool('checksEarly');
        break;
      case 810: {
        const outerEnd = reader.enter('requestDrain');
        value.requestDrain = readRequestDrain(reader);
        reader.leave(outerEnd);
        break;
      }
      case 882: {
        const outerEnd = reader.enter('inPlace');
        value.inPlace = readInPlaceRestarts(reader);
        reader.leave(outerEnd);
        break;
      }
      case 962: {
        const outerEnd = reader.enter('identity');
        value.identity = readAssignedIdentity(reader);
        reader.leave(outerEnd);
        break;
      }
      case 2722:
        value.barredProxies = reader.added('barredProxies', value.barredProxies, reader.string('barredProxies'));
        break;
      case 3922: {
        const outerEnd = reader.enter('readiness');
        value.readiness = readReadinessChecks(reader);
        reader.leave(outerEnd);
        break;
      }
      case 4000:
        value.closesStdin = reader.bool('closesStdin');
        break;
      case 4240:
        value.operatorShares = reader.bool('operatorShares');
        break;
      case 4248:
        value.isOpenToOperators = reader.bool('isOpenToOperators');
        break;
      case 7602: {
        const outerEnd = reader.enter('startOrder');
        value.startOrder = readStartOrder(reader);
        reader.leave(outerEnd);
        break;
      }
      case 7680:
        value.keepsImage = reader.bool('keepsImage');
        break;
      case 9042: {
        const outerEnd = reader.enter('keepsLogs');
        value.keepsLogs = readLogKeeping(reader);
        reader.leave(outerEnd);
        break;
      }
      case 9282:
        value.deployId = reader.string('deployId');
        break;
      case 9290:
        value.acceptedCopies = reader.added('acceptedCopies', value.acceptedCopies, reader.string('acceptedCopies'));
        break;
      case 9298:
        value.undoneDeployId = reader.string('undoneDeployId');
        break;
      case 9304:
        value.rollsBackFiles = reader.bool('rollsBackFiles');
        break;
      default:
        unknown = reader.skip(tag, assignmentFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface LogKeeping {
  /** 0 keeps nothing. */
  readonly keepMs: number;
  /** The bound for all of the service's kept logs on the node. */
  readonly maxBytes: number;
  /** See the fields of these names in `KeptLog`. */
  readonly createdAtMs: number;
  readonly releasedAtMs: number;
  /** The version of the spec that the bounds come from. The node keeps the newest, which the managers forget with the service. */
  readonly boundsVersion: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogKeeping of `fields`, with defaults for the rest. */
export function newLogKeeping(fields: Partial<LogKeeping> = {}): LogKeeping {
  const value: LogKeeping = {
    keepMs: fields.keepMs ?? 0,
    maxBytes: fields.maxBytes ?? 0,
    createdAtMs: fields.createdAtMs ?? 0,
    releasedAtMs: fields.releasedAtMs ?? 0,
    boundsVersion: fields.boundsVersion ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogKeeping(value: LogKeeping): Uint8Array {
  const writer = new Writer();
  writeLogKeeping(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogKeeping(bytes: Uint8Array): LogKeeping {
  return readLogKeeping(new Reader(bytes, 'LogKeeping'));
}

export function writeLogKeeping(writer: Writer, value: LogKeeping): void {
  if (value.keepMs !== 0) writer.uint64(8, value.keepMs, 'LogKeeping.keepMs');
  if (value.maxBytes !== 0) writer.uint64(16, value.maxBytes, 'LogKeeping.maxBytes');
  if (value.createdAtMs !== 0) writer.uint64(24, value.createdAtMs, 'LogKeeping.createdAtMs');
  if (value.releasedAtMs !== 0) writer.uint64(32, value.releasedAtMs, 'LogKeeping.releasedAtMs');
  if (value.boundsVersion !== 0) writer.uint64(40, value.boundsVersion, 'LogKeeping.boundsVersion');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logKeepingFields: readonly number[] = [1, 2, 3, 4, 5];

export function readLogKeeping(reader: Reader): LogKeeping {
  const value: Draft<LogKeeping> = {
    keepMs: 0,
    maxBytes: 0,
    createdAtMs: 0,
    releasedAtMs: 0,
    boundsVersion: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.keepMs = reader.uint64('keepMs');
        break;
      case 16:
        value.maxBytes = reader.uint64('maxBytes');
        break;
      case 24:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 32:
        value.releasedAtMs = reader.uint64('releasedAtMs');
        break;
      case 40:
        value.boundsVersion = reader.uint64('boundsVersion');
        break;
      default:
        unknown = reader.skip(tag, logKeepingFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The order in which a node starts tasks again after an outage. */
export interface StartOrder {
  /** The names of the services that the task depends on. */
  readonly after: readonly string[];
  /** Those of them that must also be healthy. */
  readonly afterHealthy: readonly string[];
  /** The task replaces one that has neither failed by itself nor been updated, so the order holds for its first start too. */
  readonly isReplacement: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StartOrder of `fields`, with defaults for the rest. */
export function newStartOrder(fields: Partial<StartOrder> = {}): StartOrder {
  const value: StartOrder = {
    after: fields.after ?? noItems,
    afterHealthy: fields.afterHealthy ?? noItems,
    isReplacement: fields.isReplacement ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStartOrder(value: StartOrder): Uint8Array {
  const writer = new Writer();
  writeStartOrder(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStartOrder(bytes: Uint8Array): StartOrder {
  return readStartOrder(new Reader(bytes, 'StartOrder'));
}

export function writeStartOrder(writer: Writer, value: StartOrder): void {
  for (const item of value.after) writer.string(10, item);
  for (const item of value.afterHealthy) writer.string(18, item);
  if (value.isReplacement) writer.bool(24, value.isReplacement);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const startOrderFields: readonly number[] = [1, 2, 3];

export function readStartOrder(reader: Reader): StartOrder {
  const value: Draft<StartOrder> = {
    after: noItems,
    afterHealthy: noItems,
    isReplacement: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.after = reader.added('after', value.after, reader.string('after'));
        break;
      case 18:
        value.afterHealthy = reader.added('afterHealthy', value.afterHealthy, reader.string('afterHealthy'));
        break;
      case 24:
        value.isReplacement = reader.bool('isReplacement');
        break;
      default:
        unknown = reader.skip(tag, startOrderFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Where the proxies of all nodes connect to a task. They close their idle connections when it leaves the route. */
export interface RequestDrain {
  /** The task's ingress address, without prefix length. */
  readonly address: string;
  readonly port: number;
  /** A silent connection on which the task has sent last counts too: a WebSocket, or a response that pauses. */
  readonly includesStreams: boolean;
  /** The ports of further routes. */
  readonly morePorts: readonly TcpPort[];
  /** The longest timeout of the routes. The node waits at least for the default. */
  readonly timeoutMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RequestDrain of `fields`, with defaults for the rest. */
export function newRequestDrain(fields: Partial<RequestDrain> = {}): RequestDrain {
  const value: RequestDrain = {
    address: fields.address ?? '',
    port: fields.port ?? 0,
    includesStreams: fields.includesStreams ?? false,
    morePorts: fields.morePorts ?? noItems,
    timeoutMs: fields.timeoutMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRequestDrain(value: RequestDrain): Uint8Array {
  const writer = new Writer();
  writeRequestDrain(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRequestDrain(bytes: Uint8Array): RequestDrain {
  return readRequestDrain(new Reader(bytes, 'RequestDrain'));
}

export function writeRequestDrain(writer: Writer, value: RequestDrain): void {
  if (value.address !== '') writer.string(10, value.address);
  if (value.port !== 0) writer.uint32(16, value.port, 'RequestDrain.port');
  if (value.includesStreams) writer.bool(24, value.includesStreams);
  for (const item of value.morePorts) {
    const mark = writer.begin(34);
    writeTcpPort(writer, item);
    writer.finish(mark);
  }
  if (value.timeoutMs !== 0) writer.uint32(40, value.timeoutMs, 'RequestDrain.timeoutMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const requestDrainFields: readonly number[] = [1, 2, 3, 4, 5];

export function readRequestDrain(reader: Reader): RequestDrain {
  const value: Draft<RequestDrain> = {
    address: '',
    port: 0,
    includesStreams: false,
    morePorts: noItems,
    timeoutMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.address = reader.string('address');
        break;
      case 16:
        value.port = reader.uint32('port');
        break;
      case 24:
        value.includesStreams = reader.bool('includesStreams');
        break;
      case 34: {
        const outerEnd = reader.enter('morePorts');
        value.morePorts = reader.added('morePorts', value.morePorts, readTcpPort(reader));
        reader.leave(outerEnd);
        break;
      }
      case 40:
        value.timeoutMs = reader.uint32('timeoutMs');
        break;
      default:
        unknown = reader.skip(tag, requestDrainFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What a node checks beside a task's health. */
export interface ReadinessChecks {
  /** Each run of the container stays STARTING until these ports accept connections. */
  readonly awaitedPorts: readonly TcpPort[];
  /** The node reports on which of these ports the container listens. */
  readonly watchedPorts: readonly TcpPort[];
  /** The node reports a health check whose program is missing. */
  readonly findsCheckProgram: boolean;
  /** This version has run in the slot before, so there is nothing to judge: the node stops waiting for a port where a new version would fail. */
  readonly isProven: boolean;
  /** A release's timeout ends the wait for a task that listens nowhere. */
  readonly hasDeadline: boolean;
  /** Like `probe`, for further routes. */
  readonly moreProbes: readonly RouteProbe[];
  /** The node runs the health check ahead of the engine, once the container listens. */
  readonly checksWhenListening: boolean;
  /** A listener on another port does not show that the program has started: another container shares the network namespace, or the program may be migrating its volume. */
  readonly sharesPorts: boolean;
  /** A task that has not run yet stays STARTING while this request gets a 5xx status. */
  readonly probe: RouteProbe | undefined;
  /** The node reports `TaskReadiness.has_listened`. Until then, a task without a health check stays STARTING for up to a minute. */
  readonly awaitsListener: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReadinessChecks of `fields`, with defaults for the rest. */
export function newReadinessChecks(fields: Partial<ReadinessChecks> = {}): ReadinessChecks {
  const value: ReadinessChecks = {
    awaitedPorts: fields.awaitedPorts ?? noItems,
    watchedPorts: fields.watchedPorts ?? noItems,
    findsCheckProgram: fields.findsCheckProgram ?? false,
    isProven: fields.isProven ?? false,
    hasDeadline: fields.hasDeadline ?? false,
    moreProbes: fields.moreProbes ?? noItems,
    checksWhenListening: fields.checksWhenListening ?? false,
    sharesPorts: fields.sharesPorts ?? false,
    probe: fields.probe,
    awaitsListener: fields.awaitsListener ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReadinessChecks(value: ReadinessChecks): Uint8Array {
  const writer = new Writer();
  writeReadinessChecks(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReadinessChecks(bytes: Uint8Array): ReadinessChecks {
  return readReadinessChecks(new Reader(bytes, 'ReadinessChecks'));
}

export function writeReadinessChecks(writer: Writer, value: ReadinessChecks): void {
  for (const item of value.awaitedPorts) {
    const mark = writer.begin(10);
    writeTcpPort(writer, item);
    writer.finish(mark);
  }
  for (const item of value.watchedPorts) {
    const mark = writer.begin(18);
    writeTcpPort(writer, item);
    writer.finish(mark);
  }
  if (value.findsCheckProgram) writer.bool(24, value.findsCheckProgram);
  if (value.isProven) writer.bool(32, value.isProven);
  if (value.hasDeadline) writer.bool(40, value.hasDeadline);
  for (const item of value.moreProbes) {
    const mark = writer.begin(50);
    writeRouteProbe(writer, item);
    writer.finish(mark);
  }
  if (value.checksWhenListening) writer.bool(56, value.checksWhenListening);
  if (value.sharesPorts) writer.bool(4720, value.sharesPorts);
  if (value.probe !== undefined) {
    const mark = writer.begin(6002);
    writeRouteProbe(writer, value.probe);
    writer.finish(mark);
  }
  if (value.awaitsListener) writer.bool(10080, value.awaitsListener);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const readinessChecksFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 590, 750, 1260];

export function readReadinessChecks(reader: Reader): ReadinessChecks {
  const value: Draft<ReadinessChecks> = {
    awaitedPorts: noItems,
    watchedPorts: noItems,
    findsCheckProgram: false,
    isProven: false,
    hasDeadline: false,
    moreProbes: noItems,
    checksWhenListening: false,
    sharesPorts: false,
    probe: undefined,
    awaitsListener: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('awaitedPorts');
        value.awaitedPorts = reader.added('awaitedPorts', value.awaitedPorts, readTcpPort(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('watchedPorts');
        value.watchedPorts = reader.added('watchedPorts', value.watchedPorts, readTcpPort(reader));
        reader.leave(outerEnd);
        break;
      }
      case 24:
        value.findsCheckProgram = reader.bool('findsCheckProgram');
        break;
      case 32:
        value.isProven = reader.bool('isProven');
        break;
      case 40:
        value.hasDeadline = reader.bool('hasDeadline');
        break;
      case 50: {
        const outerEnd = reader.enter('moreProbes');
        value.moreProbes = reader.added('moreProbes', value.moreProbes, readRouteProbe(reader));
        reader.leave(outerEnd);
        break;
      }
      case 56:
        value.checksWhenListening = reader.bool('checksWhenListening');
        break;
      case 4720:
        value.sharesPorts = reader.bool('sharesPorts');
        break;
      case 6002: {
        const outerEnd = reader.enter('probe');
        value.probe = readRouteProbe(reader);
        reader.leave(outerEnd);
        break;
      }
      case 10080:
        value.awaitsListener = reader.bool('awaitsListener');
        break;
      default:
        unknown = reader.skip(tag, readinessChecksFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What a node needs to apply a task's restart policy itself. */
export interface InPlaceRestarts {
  /** The attempts that earlier tasks of the slot have used. */
  readonly earlierAttempts: number;
  /** The delay before the task's first start, which a crash loop doubles. */
  readonly delayMs: number;
  /** Another node could run the task, so one without data ends if it keeps failing. */
  readonly mayLeave: boolean;
  /** The node stops the container, and keeps it. */
  readonly suspended: boolean;
  /** The task's error while it is suspended. Empty if the node is drained for a reboot. */
  readonly suspensionCause: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A InPlaceRestarts of `fields`, with defaults for the rest. */
export function newInPlaceRestarts(fields: Partial<InPlaceRestarts> = {}): InPlaceRestarts {
  const value: InPlaceRestarts = {
    earlierAttempts: fields.earlierAttempts ?? 0,
    delayMs: fields.delayMs ?? 0,
    mayLeave: fields.mayLeave ?? false,
    suspended: fields.suspended ?? false,
    suspensionCause: fields.suspensionCause ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeInPlaceRestarts(value: InPlaceRestarts): Uint8Array {
  const writer = new Writer();
  writeInPlaceRestarts(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeInPlaceRestarts(bytes: Uint8Array): InPlaceRestarts {
  return readInPlaceRestarts(new Reader(bytes, 'InPlaceRestarts'));
}

export function writeInPlaceRestarts(writer: Writer, value: InPlaceRestarts): void {
  if (value.earlierAttempts !== 0) writer.uint32(8, value.earlierAttempts, 'InPlaceRestarts.earlierAttempts');
  if (value.delayMs !== 0) writer.uint64(16, value.delayMs, 'InPlaceRestarts.delayMs');
  if (value.mayLeave) writer.bool(24, value.mayLeave);
  if (value.suspended) writer.bool(32, value.suspended);
  if (value.suspensionCause !== '') writer.string(42, value.suspensionCause);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const inPlaceRestartsFields: readonly number[] = [1, 2, 3, 4, 5];

export function readInPlaceRestarts(reader: Reader): InPlaceRestarts {
  const value: Draft<InPlaceRestarts> = {
    earlierAttempts: 0,
    delayMs: 0,
    mayLeave: false,
    suspended: false,
    suspensionCause: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.earlierAttempts = reader.uint32('earlierAttempts');
        break;
      case 16:
        value.delayMs = reader.uint64('delayMs');
        break;
      case 24:
        value.mayLeave = reader.bool('mayLeave');
        break;
      case 32:
        value.suspended = reader.bool('suspended');
        break;
      case 42:
        value.suspensionCause = reader.string('suspensionCause');
        break;
      default:
        unknown = reader.skip(tag, inPlaceRestartsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The node starts the task only on a copy that matches, and records the generation beside it first. */
export interface AssignedVolume {
  readonly name: string;
  readonly lineage: string;
  readonly generation: number;
  /** No other container of the task's slot may run at the same time. */
  readonly exclusive: boolean;
  /** See `VolumeHome.had_data`. */
  readonly hadData: boolean;
  /** Set for a volume with an active standby: the task starts only on this pair's file system. */
  readonly pairId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AssignedVolume of `fields`, with defaults for the rest. */
export function newAssignedVolume(fields: Partial<AssignedVolume> = {}): AssignedVolume {
  const value: AssignedVolume = {
    name: fields.name ?? '',
    lineage: fields.lineage ?? '',
    generation: fields.generation ?? 0,
    exclusive: fields.exclusive ?? false,
    hadData: fields.hadData ?? false,
    pairId: fields.pairId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAssignedVolume(value: AssignedVolume): Uint8Array {
  const writer = new Writer();
  writeAssignedVolume(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAssignedVolume(bytes: Uint8Array): AssignedVolume {
  return readAssignedVolume(new Reader(bytes, 'AssignedVolume'));
}

export function writeAssignedVolume(writer: Writer, value: AssignedVolume): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.lineage !== '') writer.string(18, value.lineage);
  if (value.generation !== 0) writer.uint64(24, value.generation, 'AssignedVolume.generation');
  if (value.exclusive) writer.bool(32, value.exclusive);
  if (value.hadData) writer.bool(1120, value.hadData);
  if (value.pairId !== '') writer.string(2402, value.pairId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const assignedVolumeFields: readonly number[] = [1, 2, 3, 4, 140, 300];

export function readAssignedVolume(reader: Reader): AssignedVolume {
  const value: Draft<AssignedVolume> = {
    name: '',
    lineage: '',
    generation: 0,
    exclusive: false,
    hadData: false,
    pairId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.lineage = reader.string('lineage');
        break;
      case 24:
        value.generation = reader.uint64('generation');
        break;
      case 32:
        value.exclusive = reader.bool('exclusive');
        break;
      case 1120:
        value.hadData = reader.bool('hadData');
        break;
      case 2402:
        value.pairId = reader.string('pairId');
        break;
      default:
        unknown = reader.skip(tag, assignedVolumeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The node creates the container only when `kept_paths` matches the image and `is_at_home` is set. */
export interface AssignedIdentity {
  /** The targets of the mounts that the managers have added to the spec. */
  readonly keptPaths: readonly string[];
  /** The image's volumes that stay anonymous. */
  readonly disposablePaths: readonly string[];
  readonly isAtHome: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AssignedIdentity of `fields`, with defaults for the rest. */
export function newAssignedIdentity(fields: Partial<AssignedIdentity> = {}): AssignedIdentity {
  const value: AssignedIdentity = {
    keptPaths: fields.keptPaths ?? noItems,
    disposablePaths: fields.disposablePaths ?? noItems,
    isAtHome: fields.isAtHome ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAssignedIdentity(value: AssignedIdentity): Uint8Array {
  const writer = new Writer();
  writeAssignedIdentity(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAssignedIdentity(bytes: Uint8Array): AssignedIdentity {
  return readAssignedIdentity(new Reader(bytes, 'AssignedIdentity'));
}

export function writeAssignedIdentity(writer: Writer, value: AssignedIdentity): void {
  for (const item of value.keptPaths) writer.string(10, item);
  for (const item of value.disposablePaths) writer.string(18, item);
  if (value.isAtHome) writer.bool(24, value.isAtHome);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const assignedIdentityFields: readonly number[] = [1, 2, 3];

export function readAssignedIdentity(reader: Reader): AssignedIdentity {
  const value: Draft<AssignedIdentity> = {
    keptPaths: noItems,
    disposablePaths: noItems,
    isAtHome: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.keptPaths = reader.added('keptPaths', value.keptPaths, reader.string('keptPaths'));
        break;
      case 18:
        value.disposablePaths = reader.added('disposablePaths', value.disposablePaths, reader.string('disposablePaths'));
        break;
      case 24:
        value.isAtHome = reader.bool('isAtHome');
        break;
      default:
        unknown = reader.skip(tag, assignedIdentityFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FoundIdentity {
  /** Empty until the container exists. */
  readonly hostname: string;
  /** The image's volumes that the slot has to keep: the container's volume by path, or empty until the container exists. */
  readonly volumes: ReadonlyMap<string, string>;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FoundIdentity of `fields`, with defaults for the rest. */
export function newFoundIdentity(fields: Partial<FoundIdentity> = {}): FoundIdentity {
  const value: FoundIdentity = {
    hostname: fields.hostname ?? '',
    volumes: fields.volumes ?? noEntries,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFoundIdentity(value: FoundIdentity): Uint8Array {
  const writer = new Writer();
  writeFoundIdentity(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFoundIdentity(bytes: Uint8Array): FoundIdentity {
  return readFoundIdentity(new Reader(bytes, 'FoundIdentity'));
}

export function writeFoundIdentity(writer: Writer, value: FoundIdentity): void {
  if (value.hostname !== '') writer.string(10, value.hostname);
  writer.stringMap(18, value.volumes);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const foundIdentityFields: readonly number[] = [1, 2];

export function readFoundIdentity(reader: Reader): FoundIdentity {
  const value: Draft<FoundIdentity> = {
    hostname: '',
    volumes: noEntries,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.hostname = reader.string('hostname');
        break;
      case 18:
        value.volumes = reader.stringEntry('volumes', value.volumes);
        break;
      default:
        unknown = reader.skip(tag, foundIdentityFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NodeNetwork {
  readonly id: string;
  readonly name: string;
  readonly subnet: string;
  readonly gateway: string;
  readonly vni: number;
  readonly ingress: boolean;
  readonly internal: boolean;
  readonly attachable: boolean;
  /**
   * Empty for an overlay network. Otherwise the engine's driver of a node-local network (`host`, `bridge`, `macvlan`, ...), for which the
   * managers assign no addresses.
   */
  readonly localDriver: string;
  readonly driverOptions: ReadonlyMap<string, string>;
  readonly labels: ReadonlyMap<string, string>;
  /** True for `host` and `bridge`, which exist under that name on every engine. */
  readonly predefined: boolean;
  /**
   * True when the node must refuse the subnet if it shadows a host network; see
   * `NetworkAllocation.guarded`.
   */
  readonly guarded: boolean;
  /** A user chose the subnet, so it may hide machines behind the host's gateway. */
  readonly hasChosenSubnet: boolean;
  /** `NetworkSpec.ip_range`, for `network inspect` on a worker. */
  readonly ipRange: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeNetwork of `fields`, with defaults for the rest. */
export function newNodeNetwork(fields: Partial<NodeNetwork> = {}): NodeNetwork {
  const value: NodeNetwork = {
    id: fields.id ?? '',
    name: fields.name ?? '',
    subnet: fields.subnet ?? '',
    gateway: fields.gateway ?? '',
    vni: fields.vni ?? 0,
    ingress: fields.ingress ?? false,
    internal: fields.internal ?? false,
    attachable: fields.attachable ?? false,
    localDriver: fields.localDriver ?? '',
    driverOptions: fields.driverOptions ?? noEntries,
    labels: fields.labels ?? noEntries,
    predefined: fields.predefined ?? false,
    guarded: fields.guarded ?? false,
    hasChosenSubnet: fields.hasChosenSubnet ?? false,
    ipRange: fields.ipRange ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeNetwork(value: NodeNetwork): Uint8Array {
  const writer = new Writer();
  writeNodeNetwork(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeNetwork(bytes: Uint8Array): NodeNetwork {
  return readNodeNetwork(new Reader(bytes, 'NodeNetwork'));
}

export function writeNodeNetwork(writer: Writer, value: NodeNetwork): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.name !== '') writer.string(18, value.name);
  if (value.subnet !== '') writer.string(26, value.subnet);
  if (value.gateway !== '') writer.string(34, value.gateway);
  if (value.vni !== 0) writer.uint32(40, value.vni, 'NodeNetwork.vni');
  if (value.ingress) writer.bool(48, value.ingress);
  if (value.internal) writer.bool(56, value.internal);
  if (value.attachable) writer.bool(64, value.attachable);
  if (value.localDriver !== '') writer.string(74, value.localDriver);
  writer.stringMap(82, value.driverOptions);
  writer.stringMap(90, value.labels);
  if (value.predefined) writer.bool(96, value.predefined);
  if (value.guarded) writer.bool(104, value.guarded);
  if (value.hasChosenSubnet) writer.bool(3440, value.hasChosenSubnet);
  if (value.ipRange !== '') writer.string(3450, value.ipRange);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeNetworkFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 430, 431];

export function readNodeNetwork(reader: Reader): NodeNetwork {
  const value: Draft<NodeNetwork> = {
    id: '',
    name: '',
    subnet: '',
    gateway: '',
    vni: 0,
    ingress: false,
    internal: false,
    attachable: false,
    localDriver: '',
    driverOptions: noEntries,
    labels: noEntries,
    predefined: false,
    guarded: false,
    hasChosenSubnet: false,
    ipRange: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.name = reader.string('name');
        break;
      case 26:
        value.subnet = reader.string('subnet');
        break;
      case 34:
        value.gateway = reader.string('gateway');
        break;
      case 40:
        value.vni = reader.uint32('vni');
        break;
      case 48:
        value.ingress = reader.bool('ingress');
        break;
      case 56:
        value.internal = reader.bool('internal');
        break;
      case 64:
        value.attachable = reader.bool('attachable');
        break;
      case 74:
        value.localDriver = reader.string('localDriver');
        break;
      case 82:
        value.driverOptions = reader.stringEntry('driverOptions', value.driverOptions);
        break;
      case 90:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 96:
        value.predefined = reader.bool('predefined');
        break;
      case 104:
        value.guarded = reader.bool('guarded');
        break;
      case 3440:
        value.hasChosenSubnet = reader.bool('hasChosenSubnet');
        break;
      case 3450:
        value.ipRange = reader.string('ipRange');
        break;
      default:
        unknown = reader.skip(tag, nodeNetworkFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface EndpointsRequest {
  readonly sessionId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A EndpointsRequest of `fields`, with defaults for the rest. */
export function newEndpointsRequest(fields: Partial<EndpointsRequest> = {}): EndpointsRequest {
  const value: EndpointsRequest = {
    sessionId: fields.sessionId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeEndpointsRequest(value: EndpointsRequest): Uint8Array {
  const writer = new Writer();
  writeEndpointsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeEndpointsRequest(bytes: Uint8Array): EndpointsRequest {
  return readEndpointsRequest(new Reader(bytes, 'EndpointsRequest'));
}

export function writeEndpointsRequest(writer: Writer, value: EndpointsRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const endpointsRequestFields: readonly number[] = [1];

export function readEndpointsRequest(reader: Reader): EndpointsRequest {
  const value: Draft<EndpointsRequest> = {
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
        unknown = reader.skip(tag, endpointsRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface EndpointsMessage {
  readonly complete: boolean;
  readonly appliesTo: number;
  readonly version: number;
  readonly put: readonly EndpointSet[];
  /** Ids of the services whose endpoint sets are removed. */
  readonly remove: readonly string[];
  readonly last: boolean;
  /**
   * Present only when the topology has changed. The receiver concatenates the networks and peers of
   * all messages of one version, and likewise the members of sets with the same id.
   */
  readonly topology: Topology | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A EndpointsMessage of `fields`, with defaults for the rest. */
export function newEndpointsMessage(fields: Partial<EndpointsMessage> = {}): EndpointsMessage {
  const value: EndpointsMessage = {
    complete: fields.complete ?? false,
    appliesTo: fields.appliesTo ?? 0,
    version: fields.version ?? 0,
    put: fields.put ?? noItems,
    remove: fields.remove ?? noItems,
    last: fields.last ?? false,
    topology: fields.topology,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeEndpointsMessage(value: EndpointsMessage): Uint8Array {
  const writer = new Writer();
  writeEndpointsMessage(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeEndpointsMessage(bytes: Uint8Array): EndpointsMessage {
  return readEndpointsMessage(new Reader(bytes, 'EndpointsMessage'));
}

export function writeEndpointsMessage(writer: Writer, value: EndpointsMessage): void {
  if (value.complete) writer.bool(8, value.complete);
  if (value.appliesTo !== 0) writer.uint64(16, value.appliesTo, 'EndpointsMessage.appliesTo');
  if (value.version !== 0) writer.uint64(24, value.version, 'EndpointsMessage.version');
  for (const item of value.put) {
    const mark = writer.begin(34);
    writeEndpointSet(writer, item);
    writer.finish(mark);
  }
  for (const item of value.remove) writer.string(42, item);
  if (value.last) writer.bool(48, value.last);
  if (value.topology !== undefined) {
    const mark = writer.begin(58);
    writeTopology(writer, value.topology);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const endpointsMessageFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readEndpointsMessage(reader: Reader): EndpointsMessage {
  const value: Draft<EndpointsMessage> = {
    complete: false,
    appliesTo: 0,
    version: 0,
    put: noItems,
    remove: noItems,
    last: false,
    topology: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.complete = reader.bool('complete');
        break;
      case 16:
        value.appliesTo = reader.uint64('appliesTo');
        break;
      case 24:
        value.version = reader.uint64('version');
        break;
      case 34: {
        const outerEnd = reader.enter('put');
        value.put = reader.added('put', value.put, readEndpointSet(reader));
        reader.leave(outerEnd);
        break;
      }
      case 42:
        value.remove = reader.added('remove', value.remove, reader.string('remove'));
        break;
      case 48:
        value.last = reader.bool('last');
        break;
      case 58: {
        const outerEnd = reader.enter('topology');
        value.topology = readTopology(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, endpointsMessageFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The overlay networks of the cluster and the nodes that carry them. */
export interface Topology {
  /** Every overlay network that has a subnet. */
  readonly networks: readonly NodeNetwork[];
  /** Every node that has a tunnel address and a data path address, the receiver included. */
  readonly peers: readonly Peer[];
  readonly dataPathPort: number;
  /** CIDR of all tunnel addresses. */
  readonly tunnelSubnet: string;
  /** The ports, trusted proxies and access log of HTTP routes, with the default ports filled in. */
  readonly routes: RouteSettings | undefined;
  /** Only 0.7.0 reads it: see common/pure/cluster/last-release.ts. */
  readonly hostNames: boolean;
  readonly meshStage: MeshStage;
  /** See `MeshState.round`. */
  readonly meshRound: number;
  /** The ids of the nodes whose availability is `drain`. */
  readonly drainedNodes: readonly string[];
  readonly floating: readonly FloatingGroup[];
  /** The stacks that a stack token may deploy, as names or patterns. */
  readonly tokenStacks: readonly string[];
  /** Only 0.7.0 reads it: see common/pure/cluster/last-release.ts. */
  readonly storesListeners: boolean;
  /** The stacks whose kept logs the node deletes. */
  readonly logPurges: readonly PurgedStack[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Topology of `fields`, with defaults for the rest. */
export function newTopology(fields: Partial<Topology> = {}): Topology {
  const value: Topology = {
    networks: fields.networks ?? noItems,
    peers: fields.peers ?? noItems,
    dataPathPort: fields.dataPathPort ?? 0,
    tunnelSubnet: fields.tunnelSubnet ?? '',
    routes: fields.routes,
    hostNames: fields.hostNames ?? false,
    meshStage: fields.meshStage ?? MeshStage.meshClear,
    meshRound: fields.meshRound ?? 0,
    drainedNodes: fields.drainedNodes ?? noItems,
    floating: fields.floating ?? noItems,
    tokenStacks: fields.tokenStacks ?? noItems,
    storesListeners: fields.storesListeners ?? false,
    logPurges: fields.logPurges ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTopology(value: Topology): Uint8Array {
  const writer = new Writer();
  writeTopology(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTopology(bytes: Uint8Array): Topology {
  return readTopology(new Reader(bytes, 'Topology'));
}

export function writeTopology(writer: Writer, value: Topology): void {
  for (const item of value.networks) {
    const mark = writer.begin(10);
    writeNodeNetwork(writer, item);
    writer.finish(mark);
  }
  for (const item of value.peers) {
    const mark = writer.begin(18);
    writePeer(writer, item);
    writer.finish(mark);
  }
  if (value.dataPathPort !== 0) writer.uint32(24, value.dataPathPort, 'Topology.dataPathPort');
  if (value.tunnelSubnet !== '') writer.string(34, value.tunnelSubnet);
  if (value.routes !== undefined) {
    const mark = writer.begin(42);
    writeRouteSettings(writer, value.routes);
    writer.finish(mark);
  }
  if (value.hostNames) writer.bool(48, value.hostNames);
  if (value.meshStage !== MeshStage.meshClear) writer.int32(56, value.meshStage, 'Topology.meshStage');
  if (value.meshRound !== 0) writer.uint32(600, value.meshRound, 'Topology.meshRound');
  for (const item of value.drainedNodes) writer.string(722, item);
  for (const item of value.floating) {
    const mark = writer.begin(762);
    writeFloatingGroup(writer, item);
    writer.finish(mark);
  }
  for (const item of value.tokenStacks) writer.string(3442, item);
  if (value.storesListeners) writer.bool(3448, value.storesListeners);
  for (const item of value.logPurges) {
    const mark = writer.begin(9122);
    writePurgedStack(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const topologyFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 75, 90, 95, 430, 431, 1140];

export function readTopology(reader: Reader): Topology {
  const value: Draft<Topology> = {
    networks: noItems,
    peers: noItems,
    dataPathPort: 0,
    tunnelSubnet: '',
    routes: undefined,
    hostNames: false,
    meshStage: MeshStage.meshClear,
    meshRound: 0,
    drainedNodes: noItems,
    floating: noItems,
    tokenStacks: noItems,
    storesListeners: false,
    logPurges: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('networks');
        value.networks = reader.added('networks', value.networks, readNodeNetwork(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('peers');
        value.peers = reader.added('peers', value.peers, readPeer(reader));
        reader.leave(outerEnd);
        break;
      }
      case 24:
        value.dataPathPort = reader.uint32('dataPathPort');
        break;
      case 34:
        value.tunnelSubnet = reader.string('tunnelSubnet');
        break;
      case 42: {
        const outerEnd = reader.enter('routes');
        value.routes = readRouteSettings(reader);
        reader.leave(outerEnd);
        break;
      }
      case 48:
        value.hostNames = reader.bool('hostNames');
        break;
      case 56:
        value.meshStage = reader.int32('meshStage') as MeshStage;
        break;
      case 600:
        value.meshRound = reader.uint32('meshRound');
        break;
      case 722:
        value.drainedNodes = reader.added('drainedNodes', value.drainedNodes, reader.string('drainedNodes'));
        break;
      case 762: {
        const outerEnd = reader.enter('floating');
        value.floating = reader.added('floating', value.floating, readFloatingGroup(reader));
        reader.leave(outerEnd);
        break;
      }
      case 3442:
        value.tokenStacks = reader.added('tokenStacks', value.tokenStacks, reader.string('tokenStacks'));
        break;
      case 3448:
        value.storesListeners = reader.bool('storesListeners');
        break;
      case 9122: {
        const outerEnd = reader.enter('logPurges');
        value.logPurges = reader.added('logPurges', value.logPurges, readPurgedStack(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, topologyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PurgedStack {
  readonly stack: string;
  /** See `LogPurgeSpec.revision`. */
  readonly revision: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PurgedStack of `fields`, with defaults for the rest. */
export function newPurgedStack(fields: Partial<PurgedStack> = {}): PurgedStack {
  const value: PurgedStack = {
    stack: fields.stack ?? '',
    revision: fields.revision ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePurgedStack(value: PurgedStack): Uint8Array {
  const writer = new Writer();
  writePurgedStack(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePurgedStack(bytes: Uint8Array): PurgedStack {
  return readPurgedStack(new Reader(bytes, 'PurgedStack'));
}

export function writePurgedStack(writer: Writer, value: PurgedStack): void {
  if (value.stack !== '') writer.string(10, value.stack);
  if (value.revision !== 0) writer.uint64(16, value.revision, 'PurgedStack.revision');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const purgedStackFields: readonly number[] = [1, 2];

export function readPurgedStack(reader: Reader): PurgedStack {
  const value: Draft<PurgedStack> = {
    stack: '',
    revision: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.stack = reader.string('stack');
        break;
      case 16:
        value.revision = reader.uint64('revision');
        break;
      default:
        unknown = reader.skip(tag, purgedStackFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A `FloatingAddress` with the nodes that may hold it. */
export interface FloatingGroup {
  readonly address: string;
  readonly routerId: number;
  readonly provider: boolean;
  readonly members: readonly FloatingMember[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FloatingGroup of `fields`, with defaults for the rest. */
export function newFloatingGroup(fields: Partial<FloatingGroup> = {}): FloatingGroup {
  const value: FloatingGroup = {
    address: fields.address ?? '',
    routerId: fields.routerId ?? 0,
    provider: fields.provider ?? false,
    members: fields.members ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFloatingGroup(value: FloatingGroup): Uint8Array {
  const writer = new Writer();
  writeFloatingGroup(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFloatingGroup(bytes: Uint8Array): FloatingGroup {
  return readFloatingGroup(new Reader(bytes, 'FloatingGroup'));
}

export function writeFloatingGroup(writer: Writer, value: FloatingGroup): void {
  if (value.address !== '') writer.string(10, value.address);
  if (value.routerId !== 0) writer.uint32(16, value.routerId, 'FloatingGroup.routerId');
  if (value.provider) writer.bool(24, value.provider);
  for (const item of value.members) {
    const mark = writer.begin(34);
    writeFloatingMember(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const floatingGroupFields: readonly number[] = [1, 2, 3, 4];

export function readFloatingGroup(reader: Reader): FloatingGroup {
  const value: Draft<FloatingGroup> = {
    address: '',
    routerId: 0,
    provider: false,
    members: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.address = reader.string('address');
        break;
      case 16:
        value.routerId = reader.uint32('routerId');
        break;
      case 24:
        value.provider = reader.bool('provider');
        break;
      case 34: {
        const outerEnd = reader.enter('members');
        value.members = reader.added('members', value.members, readFloatingMember(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, floatingGroupFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FloatingMember {
  readonly nodeId: string;
  /** See `FloatingReport.source`. */
  readonly source: string;
  /** The node is not down, and has reported that it holds the address. */
  readonly holds: boolean;
  /** The managers have lost the node. It may still run, cut off from its peers. */
  readonly down: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FloatingMember of `fields`, with defaults for the rest. */
export function newFloatingMember(fields: Partial<FloatingMember> = {}): FloatingMember {
  const value: FloatingMember = {
    nodeId: fields.nodeId ?? '',
    source: fields.source ?? '',
    holds: fields.holds ?? false,
    down: fields.down ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFloatingMember(value: FloatingMember): Uint8Array {
  const writer = new Writer();
  writeFloatingMember(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFloatingMember(bytes: Uint8Array): FloatingMember {
  return readFloatingMember(new Reader(bytes, 'FloatingMember'));
}

export function writeFloatingMember(writer: Writer, value: FloatingMember): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.source !== '') writer.string(18, value.source);
  if (value.holds) writer.bool(24, value.holds);
  if (value.down) writer.bool(32, value.down);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const floatingMemberFields: readonly number[] = [1, 2, 3, 4];

export function readFloatingMember(reader: Reader): FloatingMember {
  const value: Draft<FloatingMember> = {
    nodeId: '',
    source: '',
    holds: false,
    down: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 18:
        value.source = reader.string('source');
        break;
      case 24:
        value.holds = reader.bool('holds');
        break;
      case 32:
        value.down = reader.bool('down');
        break;
      default:
        unknown = reader.skip(tag, floatingMemberFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Peer {
  readonly nodeId: string;
  /** The peer's underlay address. Neither it nor `tunnel_address` has a prefix length. */
  readonly dataPathAddress: string;
  readonly tunnelAddress: string;
  /** Other nodes must not route to this node's ingress addresses. */
  readonly localIngressOnly: boolean;
  /** The peer's WireGuard public key; see `NodeDescription.wireguard_key`. */
  readonly wireguardKey: string;
  /** The node's other IPv4 addresses, without prefix length. Its tasks cannot reply to them through another node. */
  readonly otherAddresses: readonly string[];
  /** The node keeps its tunnel up and answers `PathEcho`. A path to any other node counts as proven. */
  readonly provesPaths: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Peer of `fields`, with defaults for the rest. */
export function newPeer(fields: Partial<Peer> = {}): Peer {
  const value: Peer = {
    nodeId: fields.nodeId ?? '',
    dataPathAddress: fields.dataPathAddress ?? '',
    tunnelAddress: fields.tunnelAddress ?? '',
    localIngressOnly: fields.localIngressOnly ?? false,
    wireguardKey: fields.wireguardKey ?? '',
    otherAddresses: fields.otherAddresses ?? noItems,
    provesPaths: fields.provesPaths ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePeer(value: Peer): Uint8Array {
  const writer = new Writer();
  writePeer(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePeer(bytes: Uint8Array): Peer {
  return readPeer(new Reader(bytes, 'Peer'));
}

export function writePeer(writer: Writer, value: Peer): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.dataPathAddress !== '') writer.string(18, value.dataPathAddress);
  if (value.tunnelAddress !== '') writer.string(26, value.tunnelAddress);
  if (value.localIngressOnly) writer.bool(32, value.localIngressOnly);
  if (value.wireguardKey !== '') writer.string(42, value.wireguardKey);
  for (const item of value.otherAddresses) writer.string(50, item);
  if (value.provesPaths) writer.bool(640, value.provesPaths);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const peerFields: readonly number[] = [1, 2, 3, 4, 5, 6, 80];

export function readPeer(reader: Reader): Peer {
  const value: Draft<Peer> = {
    nodeId: '',
    dataPathAddress: '',
    tunnelAddress: '',
    localIngressOnly: false,
    wireguardKey: '',
    otherAddresses: noItems,
    provesPaths: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 18:
        value.dataPathAddress = reader.string('dataPathAddress');
        break;
      case 26:
        value.tunnelAddress = reader.string('tunnelAddress');
        break;
      case 32:
        value.localIngressOnly = reader.bool('localIngressOnly');
        break;
      case 42:
        value.wireguardKey = reader.string('wireguardKey');
        break;
      case 50:
        value.otherAddresses = reader.added('otherAddresses', value.otherAddresses, reader.string('otherAddresses'));
        break;
      case 640:
        value.provesPaths = reader.bool('provesPaths');
        break;
      default:
        unknown = reader.skip(tag, peerFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A change of the state from which a node derives its routes, VIPs and DNS records. */
export interface NetworkUpdate {
  /** True: replaces all sets and the topology. */
  readonly complete: boolean;
  /** Present only when the topology has changed. */
  readonly topology: Topology | undefined;
  readonly put: readonly EndpointSet[];
  /** The `service_id` of each endpoint set to remove. */
  readonly remove: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NetworkUpdate of `fields`, with defaults for the rest. */
export function newNetworkUpdate(fields: Partial<NetworkUpdate> = {}): NetworkUpdate {
  const value: NetworkUpdate = {
    complete: fields.complete ?? false,
    topology: fields.topology,
    put: fields.put ?? noItems,
    remove: fields.remove ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNetworkUpdate(value: NetworkUpdate): Uint8Array {
  const writer = new Writer();
  writeNetworkUpdate(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNetworkUpdate(bytes: Uint8Array): NetworkUpdate {
  return readNetworkUpdate(new Reader(bytes, 'NetworkUpdate'));
}

export function writeNetworkUpdate(writer: Writer, value: NetworkUpdate): void {
  if (value.complete) writer.bool(8, value.complete);
  if (value.topology !== undefined) {
    const mark = writer.begin(18);
    writeTopology(writer, value.topology);
    writer.finish(mark);
  }
  for (const item of value.put) {
    const mark = writer.begin(26);
    writeEndpointSet(writer, item);
    writer.finish(mark);
  }
  for (const item of value.remove) writer.string(34, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const networkUpdateFields: readonly number[] = [1, 2, 3, 4];

export function readNetworkUpdate(reader: Reader): NetworkUpdate {
  const value: Draft<NetworkUpdate> = {
    complete: false,
    topology: undefined,
    put: noItems,
    remove: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.complete = reader.bool('complete');
        break;
      case 18: {
        const outerEnd = reader.enter('topology');
        value.topology = readTopology(reader);
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('put');
        value.put = reader.added('put', value.put, readEndpointSet(reader));
        reader.leave(outerEnd);
        break;
      }
      case 34:
        value.remove = reader.added('remove', value.remove, reader.string('remove'));
        break;
      default:
        unknown = reader.skip(tag, networkUpdateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * The backends of one service's published ports, VIPs and DNS names.
 * An attached container has a set too: `service_id` is the attachment's id, `service_name` is
 * empty, and it has one member and no VIP.
 */
export interface EndpointSet {
  readonly serviceId: string;
  readonly serviceName: string;
  readonly version: number;
  readonly ports: readonly PortConfig[];
  /** Backends of the published ports and the route: tasks on the ingress network that run, are healthy and are wanted. */
  readonly endpoints: readonly Endpoint[];
  /** The service's overlay networks, without ingress. Empty once the service is removed, while its tasks stop. */
  readonly networks: readonly ServiceNetwork[];
  /** Every placed task that holds overlay addresses, also while it starts or stops. */
  readonly members: readonly NetworkMember[];
  /** Absent when the service's `shoal.lb.*` labels ask for nothing but the defaults. */
  readonly balancing: Balancing | undefined;
  /** The service's HTTP route, with the hosts that it has claimed. Its backends are `endpoints`. */
  readonly route: HttpRoute | undefined;
  /** Ports with `addresses`, which only the proxy serves. */
  readonly addressedPorts: readonly PortConfig[];
  /** The routes after `route`. */
  readonly moreRoutes: readonly HttpRoute[];
  /** Present while the service has routes and its stack is in maintenance. */
  readonly maintenance: Maintenance | undefined;
  /** The share of the route's requests for the endpoints with a `canary_port`, together. */
  readonly canaryShare: number;
  /** Endpoints from this spec version on belong to an update that has not completed; 0 without one. */
  readonly trialVersion: number;
  /** The service scales to zero or is in a planned restart, so its route's requests wait for a task. */
  readonly holdsRequests: boolean;
  /** The service's stack, or empty. */
  readonly stack: string;
  /** Names in lower case that never lead the containers of `stack` to another stack. */
  readonly declaredNames: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A EndpointSet of `fields`, with defaults for the rest. */
export function newEndpointSet(fields: Partial<EndpointSet> = {}): EndpointSet {
  const value: EndpointSet = {
    serviceId: fields.serviceId ?? '',
    serviceName: fields.serviceName ?? '',
    version: fields.version ?? 0,
    ports: fields.ports ?? noItems,
    endpoints: fields.endpoints ?? noItems,
    networks: fields.networks ?? noItems,
    members: fields.members ?? noItems,
    balancing: fields.balancing,
    route: fields.route,
    addressedPorts: fields.addressedPorts ?? noItems,
    moreRoutes: fields.moreRoutes ?? noItems,
    maintenance: fields.maintenance,
    canaryShare: fields.canaryShare ?? 0,
    trialVersion: fields.trialVersion ?? 0,
    holdsRequests: fields.holdsRequests ?? false,
    stack: fields.stack ?? '',
    declaredNames: fields.declaredNames ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeEndpointSet(value: EndpointSet): Uint8Array {
  const writer = new Writer();
  writeEndpointSet(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeEndpointSet(bytes: Uint8Array): EndpointSet {
  return readEndpointSet(new Reader(bytes, 'EndpointSet'));
}

export function writeEndpointSet(writer: Writer, value: EndpointSet): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.serviceName !== '') writer.string(18, value.serviceName);
  if (value.version !== 0) writer.uint64(24, value.version, 'EndpointSet.version');
  for (const item of value.ports) {
    const mark = writer.begin(34);
    writePortConfig(writer, item);
    writer.finish(mark);
  }
  for (const item of value.endpoints) {
    const mark = writer.begin(42);
    writeEndpoint(writer, item);
    writer.finish(mark);
  }
  for (const item of value.networks) {
    const mark = writer.begin(50);
    writeServiceNetwork(writer, item);
    writer.finish(mark);
  }
  for (const item of value.members) {
    const mark = writer.begin(58);
    writeNetworkMember(writer, item);
    writer.finish(mark);
  }
  if (value.balancing !== undefined) {
    const mark = writer.begin(66);
    writeBalancing(writer, value.balancing);
    writer.finish(mark);
  }
  if (value.route !== undefined) {
    const mark = writer.begin(74);
    writeHttpRoute(writer, value.route);
    writer.finish(mark);
  }
  for (const item of value.addressedPorts) {
    const mark = writer.begin(82);
    writePortConfig(writer, item);
    writer.finish(mark);
  }
  for (const item of value.moreRoutes) {
    const mark = writer.begin(90);
    writeHttpRoute(writer, item);
    writer.finish(mark);
  }
  if (value.maintenance !== undefined) {
    const mark = writer.begin(98);
    writeMaintenance(writer, value.maintenance);
    writer.finish(mark);
  }
  if (!Object.is(value.canaryShare, 0)) writer.double(721, value.canaryShare);
  if (value.trialVersion !== 0) writer.uint64(736, value.trialVersion, 'EndpointSet.trialVersion');
  if (value.holdsRequests) writer.bool(800, value.holdsRequests);
  if (value.stack !== '') writer.string(3442, value.stack);
  for (const item of value.declaredNames) writer.string(10082, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const endpointSetFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 90, 92, 100, 430, 1260];

export function readEndpointSet(reader: Reader): EndpointSet {
  const value: Draft<EndpointSet> = {
    serviceId: '',
    serviceName: '',
    version: 0,
    ports: noItems,
    endpoints: noItems,
    networks: noItems,
    members: noItems,
    balancing: undefined,
    route: undefined,
    addressedPorts: noItems,
    moreRoutes: noItems,
    maintenance: undefined,
    canaryShare: 0,
    trialVersion: 0,
    holdsRequests: false,
    stack: '',
    declaredNames: noItems,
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
        value.version = reader.uint64('version');
        break;
      case 34: {
        const outerEnd = reader.enter('ports');
        value.ports = reader.added('ports', value.ports, readPortConfig(reader));
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('endpoints');
        value.endpoints = reader.added('endpoints', value.endpoints, readEndpoint(reader));
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('networks');
        value.networks = reader.added('networks', value.networks, readServiceNetwork(reader));
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('members');
        value.members = reader.added('members', value.members, readNetworkMember(reader));
        reader.leave(outerEnd);
        break;
      }
      case 66: {
        const outerEnd = reader.enter('balancing');
        value.balancing = readBalancing(reader);
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('route');
        value.route = readHttpRoute(reader);
        reader.leave(outerEnd);
        break;
      }
      case 82: {
        const outerEnd = reader.enter('addressedPorts');
        value.addressedPorts = reader.added('addressedPorts', value.addressedPorts, readPortConfig(reader));
        reader.leave(outerEnd);
        break;
      }
      case 90: {
        const outerEnd = reader.enter('moreRoutes');
        value.moreRoutes = reader.added('moreRoutes', value.moreRoutes, readHttpRoute(reader));
        reader.leave(outerEnd);
        break;
      }
      case 98: {
        const outerEnd = reader.enter('maintenance');
        value.maintenance = readMaintenance(reader);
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
      case 3442:
        value.stack = reader.string('stack');
        break;
      case 10082:
        value.declaredNames = reader.added('declaredNames', value.declaredNames, reader.string('declaredNames'));
        break;
      default:
        unknown = reader.skip(tag, endpointSetFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** How a node balances connections to a service, from the service's `shoal.lb.*` labels. */
export interface Balancing {
  /** The userland proxy serves all clients of the published ports, and the kernel translates none. */
  readonly proxy: boolean;
  /** Version of the PROXY protocol header that the proxy sends to the task: 1 or 2. 0 sends none. */
  readonly proxyProtocol: number;
  /** Connections from one client address go to one task, as long as the set of tasks stays the same. */
  readonly clientAffinity: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Balancing of `fields`, with defaults for the rest. */
export function newBalancing(fields: Partial<Balancing> = {}): Balancing {
  const value: Balancing = {
    proxy: fields.proxy ?? false,
    proxyProtocol: fields.proxyProtocol ?? 0,
    clientAffinity: fields.clientAffinity ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBalancing(value: Balancing): Uint8Array {
  const writer = new Writer();
  writeBalancing(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBalancing(bytes: Uint8Array): Balancing {
  return readBalancing(new Reader(bytes, 'Balancing'));
}

export function writeBalancing(writer: Writer, value: Balancing): void {
  if (value.proxy) writer.bool(8, value.proxy);
  if (value.proxyProtocol !== 0) writer.uint32(16, value.proxyProtocol, 'Balancing.proxyProtocol');
  if (value.clientAffinity) writer.bool(24, value.clientAffinity);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const balancingFields: readonly number[] = [1, 2, 3];

export function readBalancing(reader: Reader): Balancing {
  const value: Draft<Balancing> = {
    proxy: false,
    proxyProtocol: 0,
    clientAffinity: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.proxy = reader.bool('proxy');
        break;
      case 16:
        value.proxyProtocol = reader.uint32('proxyProtocol');
        break;
      case 24:
        value.clientAffinity = reader.bool('clientAffinity');
        break;
      default:
        unknown = reader.skip(tag, balancingFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ServiceNetwork {
  readonly networkId: string;
  /**
   * The service's virtual IP, without prefix length. Empty with `dnsrr`: the names then resolve to
   * the serving members.
   */
  readonly vip: string;
  /** The service's name and its aliases on this network. Empty until the service is written and has its VIP. */
  readonly names: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServiceNetwork of `fields`, with defaults for the rest. */
export function newServiceNetwork(fields: Partial<ServiceNetwork> = {}): ServiceNetwork {
  const value: ServiceNetwork = {
    networkId: fields.networkId ?? '',
    vip: fields.vip ?? '',
    names: fields.names ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServiceNetwork(value: ServiceNetwork): Uint8Array {
  const writer = new Writer();
  writeServiceNetwork(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServiceNetwork(bytes: Uint8Array): ServiceNetwork {
  return readServiceNetwork(new Reader(bytes, 'ServiceNetwork'));
}

export function writeServiceNetwork(writer: Writer, value: ServiceNetwork): void {
  if (value.networkId !== '') writer.string(10, value.networkId);
  if (value.vip !== '') writer.string(18, value.vip);
  for (const item of value.names) writer.string(26, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceNetworkFields: readonly number[] = [1, 2, 3];

export function readServiceNetwork(reader: Reader): ServiceNetwork {
  const value: Draft<ServiceNetwork> = {
    networkId: '',
    vip: '',
    names: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.networkId = reader.string('networkId');
        break;
      case 18:
        value.vip = reader.string('vip');
        break;
      case 26:
        value.names = reader.added('names', value.names, reader.string('names'));
        break;
      default:
        unknown = reader.skip(tag, serviceNetworkFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NetworkMember {
  /** The task's or the attachment's id. */
  readonly id: string;
  readonly nodeId: string;
  /** The container's name. */
  readonly name: string;
  /** The member's overlay addresses, in CIDR notation. */
  readonly addresses: readonly TaskAddress[];
  /** True while VIPs and DNS names may send traffic to this member. */
  readonly serving: boolean;
  /** Upstream DNS servers for the member's external queries; empty = the host's resolvers. */
  readonly nameservers: readonly string[];
  /** Further names of a serving task: its host name, and its container's short id. */
  readonly hostNames: readonly string[];
  /** The member's own queries for its service's names get its own address. */
  readonly resolvesToSelf: boolean;
  /** The same while it serves, for the names that no other service has, so that a program can bind to them. */
  readonly ownsNames: boolean;
  readonly presence: Presence;
  /** See `TaskSpec.is_isolated`. */
  readonly isIsolated: boolean;
  /** For this member's queries alone: the name to look up in place of each alias, both in lower case. */
  readonly links: ReadonlyMap<string, string>;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NetworkMember of `fields`, with defaults for the rest. */
export function newNetworkMember(fields: Partial<NetworkMember> = {}): NetworkMember {
  const value: NetworkMember = {
    id: fields.id ?? '',
    nodeId: fields.nodeId ?? '',
    name: fields.name ?? '',
    addresses: fields.addresses ?? noItems,
    serving: fields.serving ?? false,
    nameservers: fields.nameservers ?? noItems,
    hostNames: fields.hostNames ?? noItems,
    resolvesToSelf: fields.resolvesToSelf ?? false,
    ownsNames: fields.ownsNames ?? false,
    presence: fields.presence ?? Presence.present,
    isIsolated: fields.isIsolated ?? false,
    links: fields.links ?? noEntries,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNetworkMember(value: NetworkMember): Uint8Array {
  const writer = new Writer();
  writeNetworkMember(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNetworkMember(bytes: Uint8Array): NetworkMember {
  return readNetworkMember(new Reader(bytes, 'NetworkMember'));
}

export function writeNetworkMember(writer: Writer, value: NetworkMember): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.nodeId !== '') writer.string(18, value.nodeId);
  if (value.name !== '') writer.string(26, value.name);
  for (const item of value.addresses) {
    const mark = writer.begin(34);
    writeTaskAddress(writer, item);
    writer.finish(mark);
  }
  if (value.serving) writer.bool(40, value.serving);
  for (const item of value.nameservers) writer.string(50, item);
  for (const item of value.hostNames) writer.string(58, item);
  if (value.resolvesToSelf) writer.bool(64, value.resolvesToSelf);
  if (value.ownsNames) writer.bool(4320, value.ownsNames);
  if (value.presence !== Presence.present) writer.int32(4720, value.presence, 'NetworkMember.presence');
  if (value.isIsolated) writer.bool(6720, value.isIsolated);
  writer.stringMap(10082, value.links);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const networkMemberFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 540, 590, 840, 1260];

export function readNetworkMember(reader: Reader): NetworkMember {
  const value: Draft<NetworkMember> = {
    id: '',
    nodeId: '',
    name: '',
    addresses: noItems,
    serving: false,
    nameservers: noItems,
    hostNames: noItems,
    resolvesToSelf: false,
    ownsNames: false,
    presence: Presence.present,
    isIsolated: false,
    links: noEntries,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.nodeId = reader.string('nodeId');
        break;
      case 26:
        value.name = reader.string('name');
        break;
      case 34: {
        const outerEnd = reader.enter('addresses');
        value.addresses = reader.added('addresses', value.addresses, readTaskAddress(reader));
        reader.leave(outerEnd);
        break;
      }
      case 40:
        value.serving = reader.bool('serving');
        break;
      case 50:
        value.nameservers = reader.added('nameservers', value.nameservers, reader.string('nameservers'));
        break;
      case 58:
        value.hostNames = reader.added('hostNames', value.hostNames, reader.string('hostNames'));
        break;
      case 64:
        value.resolvesToSelf = reader.bool('resolvesToSelf');
        break;
      case 4320:
        value.ownsNames = reader.bool('ownsNames');
        break;
      case 4720:
        value.presence = reader.int32('presence') as Presence;
        break;
      case 6720:
        value.isIsolated = reader.bool('isIsolated');
        break;
      case 10082:
        value.links = reader.stringEntry('links', value.links);
        break;
      default:
        unknown = reader.skip(tag, networkMemberFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Endpoint {
  readonly taskId: string;
  readonly nodeId: string;
  /** The task's ingress address, without prefix length. */
  readonly address: string;
  /**
   * The port on which the task takes the requests of the service's route; 0 without a route. It differs between tasks while an update
   * changes it.
   */
  readonly routePort: number;
  /** For a service with several routes, these replace the other ports: one for each route of the set, or 0 if the task does not serve it. */
  readonly routePorts: readonly TcpPort[];
  /** `route_ports` are those of a canary. */
  readonly isCanary: boolean;
  /** Takes the place of `route_ports` for routes with rules. */
  readonly ruledPorts: readonly TcpPort[];
  /** The task's spec version; 0 without a route. */
  readonly specVersion: number;
  /** Takes the place of `route_port` if the route has guards. */
  readonly guardedRoutePort: number;
  /** Takes the place of the route's port for a canary. */
  readonly canaryPort: number;
  /** The service has a route, and an update or a rollback replaces this task. */
  readonly isOutdated: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Endpoint of `fields`, with defaults for the rest. */
export function newEndpoint(fields: Partial<Endpoint> = {}): Endpoint {
  const value: Endpoint = {
    taskId: fields.taskId ?? '',
    nodeId: fields.nodeId ?? '',
    address: fields.address ?? '',
    routePort: fields.routePort ?? 0,
    routePorts: fields.routePorts ?? noItems,
    isCanary: fields.isCanary ?? false,
    ruledPorts: fields.ruledPorts ?? noItems,
    specVersion: fields.specVersion ?? 0,
    guardedRoutePort: fields.guardedRoutePort ?? 0,
    canaryPort: fields.canaryPort ?? 0,
    isOutdated: fields.isOutdated ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeEndpoint(value: Endpoint): Uint8Array {
  const writer = new Writer();
  writeEndpoint(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeEndpoint(bytes: Uint8Array): Endpoint {
  return readEndpoint(new Reader(bytes, 'Endpoint'));
}

export function writeEndpoint(writer: Writer, value: Endpoint): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.nodeId !== '') writer.string(18, value.nodeId);
  if (value.address !== '') writer.string(26, value.address);
  if (value.routePort !== 0) writer.uint32(32, value.routePort, 'Endpoint.routePort');
  for (const item of value.routePorts) {
    const mark = writer.begin(42);
    writeTcpPort(writer, item);
    writer.finish(mark);
  }
  if (value.isCanary) writer.bool(48, value.isCanary);
  for (const item of value.ruledPorts) {
    const mark = writer.begin(58);
    writeTcpPort(writer, item);
    writer.finish(mark);
  }
  if (value.specVersion !== 0) writer.uint64(640, value.specVersion, 'Endpoint.specVersion');
  if (value.guardedRoutePort !== 0) writer.uint32(680, value.guardedRoutePort, 'Endpoint.guardedRoutePort');
  if (value.canaryPort !== 0) writer.uint32(720, value.canaryPort, 'Endpoint.canaryPort');
  if (value.isOutdated) writer.bool(728, value.isOutdated);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const endpointFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 80, 85, 90, 91];

export function readEndpoint(reader: Reader): Endpoint {
  const value: Draft<Endpoint> = {
    taskId: '',
    nodeId: '',
    address: '',
    routePort: 0,
    routePorts: noItems,
    isCanary: false,
    ruledPorts: noItems,
    specVersion: 0,
    guardedRoutePort: 0,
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
        value.nodeId = reader.string('nodeId');
        break;
      case 26:
        value.address = reader.string('address');
        break;
      case 32:
        value.routePort = reader.uint32('routePort');
        break;
      case 42: {
        const outerEnd = reader.enter('routePorts');
        value.routePorts = reader.added('routePorts', value.routePorts, readTcpPort(reader));
        reader.leave(outerEnd);
        break;
      }
      case 48:
        value.isCanary = reader.bool('isCanary');
        break;
      case 58: {
        const outerEnd = reader.enter('ruledPorts');
        value.ruledPorts = reader.added('ruledPorts', value.ruledPorts, readTcpPort(reader));
        reader.leave(outerEnd);
        break;
      }
      case 640:
        value.specVersion = reader.uint64('specVersion');
        break;
      case 680:
        value.guardedRoutePort = reader.uint32('guardedRoutePort');
        break;
      case 720:
        value.canaryPort = reader.uint32('canaryPort');
        break;
      case 728:
        value.isOutdated = reader.bool('isOutdated');
        break;
      default:
        unknown = reader.skip(tag, endpointFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportStatusRequest {
  readonly sessionId: string;
  readonly reports: readonly TaskReport[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportStatusRequest of `fields`, with defaults for the rest. */
export function newReportStatusRequest(fields: Partial<ReportStatusRequest> = {}): ReportStatusRequest {
  const value: ReportStatusRequest = {
    sessionId: fields.sessionId ?? '',
    reports: fields.reports ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportStatusRequest(value: ReportStatusRequest): Uint8Array {
  const writer = new Writer();
  writeReportStatusRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportStatusRequest(bytes: Uint8Array): ReportStatusRequest {
  return readReportStatusRequest(new Reader(bytes, 'ReportStatusRequest'));
}

export function writeReportStatusRequest(writer: Writer, value: ReportStatusRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  for (const item of value.reports) {
    const mark = writer.begin(18);
    writeTaskReport(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportStatusRequestFields: readonly number[] = [1, 2];

export function readReportStatusRequest(reader: Reader): ReportStatusRequest {
  const value: Draft<ReportStatusRequest> = {
    sessionId: '',
    reports: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sessionId = reader.string('sessionId');
        break;
      case 18: {
        const outerEnd = reader.enter('reports');
        value.reports = reader.added('reports', value.reports, readTaskReport(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, reportStatusRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TaskReport {
  readonly taskId: string;
  readonly status: TaskStatus | undefined;
  readonly identity: FoundIdentity | undefined;
  /** Stands for `status.error_code`. */
  readonly errorCode: string;
  /** Present if the status has an output or a notice. `status.message` then joins the three. */
  readonly texts: StatusTexts | undefined;
  /** Stands for `status.readiness`, likewise. */
  readonly readiness: TaskReadiness | undefined;
  /** The task's latest incidents, oldest first. Every report repeats them. */
  readonly incidents: readonly TaskIncident[];
  /** The node's wall time when it sent a report with incidents, by which the manager converts their times. */
  readonly sentAtMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskReport of `fields`, with defaults for the rest. */
export function newTaskReport(fields: Partial<TaskReport> = {}): TaskReport {
  const value: TaskReport = {
    taskId: fields.taskId ?? '',
    status: fields.status,
    identity: fields.identity,
    errorCode: fields.errorCode ?? '',
    texts: fields.texts,
    readiness: fields.readiness,
    incidents: fields.incidents ?? noItems,
    sentAtMs: fields.sentAtMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskReport(value: TaskReport): Uint8Array {
  const writer = new Writer();
  writeTaskReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskReport(bytes: Uint8Array): TaskReport {
  return readTaskReport(new Reader(bytes, 'TaskReport'));
}

export function writeTaskReport(writer: Writer, value: TaskReport): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.status !== undefined) {
    const mark = writer.begin(18);
    writeTaskStatus(writer, value.status);
    writer.finish(mark);
  }
  if (value.identity !== undefined) {
    const mark = writer.begin(962);
    writeFoundIdentity(writer, value.identity);
    writer.finish(mark);
  }
  if (value.errorCode !== '') writer.string(2242, value.errorCode);
  if (value.texts !== undefined) {
    const mark = writer.begin(2250);
    writeStatusTexts(writer, value.texts);
    writer.finish(mark);
  }
  if (value.readiness !== undefined) {
    const mark = writer.begin(3922);
    writeTaskReadiness(writer, value.readiness);
    writer.finish(mark);
  }
  for (const item of value.incidents) {
    const mark = writer.begin(9042);
    writeTaskIncident(writer, item);
    writer.finish(mark);
  }
  if (value.sentAtMs !== 0) writer.uint64(9048, value.sentAtMs, 'TaskReport.sentAtMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskReportFields: readonly number[] = [1, 2, 120, 280, 281, 490, 1130, 1131];

export function readTaskReport(reader: Reader): TaskReport {
  const value: Draft<TaskReport> = {
    taskId: '',
    status: undefined,
    identity: undefined,
    errorCode: '',
    texts: undefined,
    readiness: undefined,
    incidents: noItems,
    sentAtMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 18: {
        const outerEnd = reader.enter('status');
        value.status = readTaskStatus(reader);
        reader.leave(outerEnd);
        break;
      }
      case 962: {
        const outerEnd = reader.enter('identity');
        value.identity = readFoundIdentity(reader);
        reader.leave(outerEnd);
        break;
      }
      case 2242:
        value.errorCode = reader.string('errorCode');
        break;
      case 2250: {
        const outerEnd = reader.enter('texts');
        value.texts = readStatusTexts(reader);
        reader.leave(outerEnd);
        break;
      }
      case 3922: {
        const outerEnd = reader.enter('readiness');
        value.readiness = readTaskReadiness(reader);
        reader.leave(outerEnd);
        break;
      }
      case 9042: {
        const outerEnd = reader.enter('incidents');
        value.incidents = reader.added('incidents', value.incidents, readTaskIncident(reader));
        reader.leave(outerEnd);
        break;
      }
      case 9048:
        value.sentAtMs = reader.uint64('sentAtMs');
        break;
      default:
        unknown = reader.skip(tag, taskReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A crash, a restart or a kill, as the node has seen it. */
export interface TaskIncident {
  /** Increases with each incident of the task. It is at least the wall time at which the node noticed the incident. */
  readonly number: number;
  readonly kind: IncidentKind;
  /** Wall time on the node. */
  readonly atMs: number;
  /** Absent if the container has not exited. */
  readonly exitCode: number | undefined;
  readonly cause: string;
  /** A kill happened at the container's own limit, and not because the host ran out of memory. */
  readonly isAtLimit: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskIncident of `fields`, with defaults for the rest. */
export function newTaskIncident(fields: Partial<TaskIncident> = {}): TaskIncident {
  const value: TaskIncident = {
    number: fields.number ?? 0,
    kind: fields.kind ?? IncidentKind.incidentCrash,
    atMs: fields.atMs ?? 0,
    exitCode: fields.exitCode,
    cause: fields.cause ?? '',
    isAtLimit: fields.isAtLimit ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskIncident(value: TaskIncident): Uint8Array {
  const writer = new Writer();
  writeTaskIncident(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskIncident(bytes: Uint8Array): TaskIncident {
  return readTaskIncident(new Reader(bytes, 'TaskIncident'));
}

export function writeTaskIncident(writer: Writer, value: TaskIncident): void {
  if (value.number !== 0) writer.uint64(8, value.number, 'TaskIncident.number');
  if (value.kind !== IncidentKind.incidentCrash) writer.int32(16, value.kind, 'TaskIncident.kind');
  if (value.atMs !== 0) writer.uint64(24, value.atMs, 'TaskIncident.atMs');
  if (value.exitCode !== undefined) writer.int32(32, value.exitCode, 'TaskIncident.exitCode');
  if (value.cause !== '') writer.string(42, value.cause);
  if (value.isAtLimit) writer.bool(48, value.isAtLimit);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskIncidentFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readTaskIncident(reader: Reader): TaskIncident {
  const value: Draft<TaskIncident> = {
    number: 0,
    kind: IncidentKind.incidentCrash,
    atMs: 0,
    exitCode: undefined,
    cause: '',
    isAtLimit: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.number = reader.uint64('number');
        break;
      case 16:
        value.kind = reader.int32('kind') as IncidentKind;
        break;
      case 24:
        value.atMs = reader.uint64('atMs');
        break;
      case 32:
        value.exitCode = reader.int32('exitCode');
        break;
      case 42:
        value.cause = reader.string('cause');
        break;
      case 48:
        value.isAtLimit = reader.bool('isAtLimit');
        break;
      default:
        unknown = reader.skip(tag, taskIncidentFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The fields of these names in `TaskStatus`. */
export interface StatusTexts {
  readonly message: string;
  readonly output: string;
  readonly notice: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StatusTexts of `fields`, with defaults for the rest. */
export function newStatusTexts(fields: Partial<StatusTexts> = {}): StatusTexts {
  const value: StatusTexts = {
    message: fields.message ?? '',
    output: fields.output ?? '',
    notice: fields.notice ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStatusTexts(value: StatusTexts): Uint8Array {
  const writer = new Writer();
  writeStatusTexts(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStatusTexts(bytes: Uint8Array): StatusTexts {
  return readStatusTexts(new Reader(bytes, 'StatusTexts'));
}

export function writeStatusTexts(writer: Writer, value: StatusTexts): void {
  if (value.message !== '') writer.string(10, value.message);
  if (value.output !== '') writer.string(18, value.output);
  if (value.notice !== '') writer.string(26, value.notice);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const statusTextsFields: readonly number[] = [1, 2, 3];

export function readStatusTexts(reader: Reader): StatusTexts {
  const value: Draft<StatusTexts> = {
    message: '',
    output: '',
    notice: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.message = reader.string('message');
        break;
      case 18:
        value.output = reader.string('output');
        break;
      case 26:
        value.notice = reader.string('notice');
        break;
      default:
        unknown = reader.skip(tag, statusTextsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportStatusResponse {
  /** Ids of reported tasks that are unknown or not assigned to this node. The node drops them. */
  readonly unknownTasks: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportStatusResponse of `fields`, with defaults for the rest. */
export function newReportStatusResponse(fields: Partial<ReportStatusResponse> = {}): ReportStatusResponse {
  const value: ReportStatusResponse = {
    unknownTasks: fields.unknownTasks ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportStatusResponse(value: ReportStatusResponse): Uint8Array {
  const writer = new Writer();
  writeReportStatusResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportStatusResponse(bytes: Uint8Array): ReportStatusResponse {
  return readReportStatusResponse(new Reader(bytes, 'ReportStatusResponse'));
}

export function writeReportStatusResponse(writer: Writer, value: ReportStatusResponse): void {
  for (const item of value.unknownTasks) writer.string(10, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportStatusResponseFields: readonly number[] = [1];

export function readReportStatusResponse(reader: Reader): ReportStatusResponse {
  const value: Draft<ReportStatusResponse> = {
    unknownTasks: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.unknownTasks = reader.added('unknownTasks', value.unknownTasks, reader.string('unknownTasks'));
        break;
      default:
        unknown = reader.skip(tag, reportStatusResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AcknowledgeEndpointsRequest {
  readonly sessionId: string;
  readonly version: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AcknowledgeEndpointsRequest of `fields`, with defaults for the rest. */
export function newAcknowledgeEndpointsRequest(fields: Partial<AcknowledgeEndpointsRequest> = {}): AcknowledgeEndpointsRequest {
  const value: AcknowledgeEndpointsRequest = {
    sessionId: fields.sessionId ?? '',
    version: fields.version ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAcknowledgeEndpointsRequest(value: AcknowledgeEndpointsRequest): Uint8Array {
  const writer = new Writer();
  writeAcknowledgeEndpointsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAcknowledgeEndpointsRequest(bytes: Uint8Array): AcknowledgeEndpointsRequest {
  return readAcknowledgeEndpointsRequest(new Reader(bytes, 'AcknowledgeEndpointsRequest'));
}

export function writeAcknowledgeEndpointsRequest(writer: Writer, value: AcknowledgeEndpointsRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.version !== 0) writer.uint64(16, value.version, 'AcknowledgeEndpointsRequest.version');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const acknowledgeEndpointsRequestFields: readonly number[] = [1, 2];

export function readAcknowledgeEndpointsRequest(reader: Reader): AcknowledgeEndpointsRequest {
  const value: Draft<AcknowledgeEndpointsRequest> = {
    sessionId: '',
    version: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sessionId = reader.string('sessionId');
        break;
      case 16:
        value.version = reader.uint64('version');
        break;
      default:
        unknown = reader.skip(tag, acknowledgeEndpointsRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AcknowledgeEndpointsResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AcknowledgeEndpointsResponse of `fields`, with defaults for the rest. */
export function newAcknowledgeEndpointsResponse(fields: Partial<AcknowledgeEndpointsResponse> = {}): AcknowledgeEndpointsResponse {
  const value: AcknowledgeEndpointsResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAcknowledgeEndpointsResponse(value: AcknowledgeEndpointsResponse): Uint8Array {
  const writer = new Writer();
  writeAcknowledgeEndpointsResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAcknowledgeEndpointsResponse(bytes: Uint8Array): AcknowledgeEndpointsResponse {
  return readAcknowledgeEndpointsResponse(new Reader(bytes, 'AcknowledgeEndpointsResponse'));
}

export function writeAcknowledgeEndpointsResponse(writer: Writer, value: AcknowledgeEndpointsResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const acknowledgeEndpointsResponseFields: readonly number[] = [];

export function readAcknowledgeEndpointsResponse(reader: Reader): AcknowledgeEndpointsResponse {
  const value: Draft<AcknowledgeEndpointsResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, acknowledgeEndpointsResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DescribeRequest {
  readonly sessionId: string;
  readonly description: NodeDescription | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DescribeRequest of `fields`, with defaults for the rest. */
export function newDescribeRequest(fields: Partial<DescribeRequest> = {}): DescribeRequest {
  const value: DescribeRequest = {
    sessionId: fields.sessionId ?? '',
    description: fields.description,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDescribeRequest(value: DescribeRequest): Uint8Array {
  const writer = new Writer();
  writeDescribeRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDescribeRequest(bytes: Uint8Array): DescribeRequest {
  return readDescribeRequest(new Reader(bytes, 'DescribeRequest'));
}

export function writeDescribeRequest(writer: Writer, value: DescribeRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.description !== undefined) {
    const mark = writer.begin(18);
    writeNodeDescription(writer, value.description);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const describeRequestFields: readonly number[] = [1, 2];

export function readDescribeRequest(reader: Reader): DescribeRequest {
  const value: Draft<DescribeRequest> = {
    sessionId: '',
    description: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sessionId = reader.string('sessionId');
        break;
      case 18: {
        const outerEnd = reader.enter('description');
        value.description = readNodeDescription(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, describeRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DescribeResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DescribeResponse of `fields`, with defaults for the rest. */
export function newDescribeResponse(fields: Partial<DescribeResponse> = {}): DescribeResponse {
  const value: DescribeResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDescribeResponse(value: DescribeResponse): Uint8Array {
  const writer = new Writer();
  writeDescribeResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDescribeResponse(bytes: Uint8Array): DescribeResponse {
  return readDescribeResponse(new Reader(bytes, 'DescribeResponse'));
}

export function writeDescribeResponse(writer: Writer, value: DescribeResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const describeResponseFields: readonly number[] = [];

export function readDescribeResponse(reader: Reader): DescribeResponse {
  const value: Draft<DescribeResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, describeResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
