// Generated from proto/changeset.proto by `npm run generate`: change that, not this.
import {
  type AcceptedRisk,
  type ApiToken,
  type Attachment,
  type Authority,
  type AuthorityKeys,
  type BackupRepository,
  type BackupRepositorySpec,
  type BackupState,
  type Certificate,
  type CertificateState,
  type Cluster,
  type ClusterLifecycle,
  type ClusterRestore,
  Facet,
  type FileTree,
  type FileTreeSpec,
  type ImagePin,
  type ImagePinSpec,
  type Incident,
  type IncidentRecord,
  type KeptObject,
  type LogPurge,
  type LogPurgeSpec,
  type MaintainedStack,
  type Network,
  type NetworkAllocation,
  type Node,
  type NodeLifecycle,
  type NodeMachines,
  type NodeStatus,
  type NodeTunnel,
  type Notifier,
  type NotifierSpec,
  type NotifierState,
  type PulledImage,
  type PulledImageStatus,
  type PushedImage,
  type PushedImageSpec,
  readAcceptedRisk,
  readApiToken,
  readAttachment,
  readAuthority,
  readAuthorityKeys,
  readBackupRepository,
  readBackupRepositorySpec,
  readBackupState,
  readCertificate,
  readCertificateState,
  readCluster,
  readClusterLifecycle,
  readClusterRestore,
  readFileTree,
  readFileTreeSpec,
  readImagePin,
  readImagePinSpec,
  readIncident,
  readIncidentRecord,
  readKeptObject,
  readLogPurge,
  readLogPurgeSpec,
  readMaintainedStack,
  readNetwork,
  readNetworkAllocation,
  readNode,
  readNodeLifecycle,
  readNodeMachines,
  readNodeStatus,
  readNodeTunnel,
  readNotifier,
  readNotifierSpec,
  readNotifierState,
  readPulledImage,
  readPulledImageStatus,
  readPushedImage,
  readPushedImageSpec,
  readRegistryLogin,
  readRegistryLoginSpec,
  readReleasePart,
  readReleaseStep,
  readRiskAcceptance,
  readSecret,
  readService,
  readServiceEndpoint,
  readServiceJob,
  readServiceLifecycle,
  readServicePlacement,
  readServiceRebalance,
  readServiceScale,
  readSlotIdentity,
  readStack,
  readStackMemory,
  readStackReleases,
  readStackTags,
  readStoredSlot,
  readTask,
  readTaskAddress,
  readTaskDesired,
  readTaskNetwork,
  readTaskPlacement,
  readTaskStatus,
  readVariableRecord,
  readVariableSet,
  readVariableSetSpec,
  readVolume,
  readVolumeHome,
  readVolumeOperation,
  type RegistryLogin,
  type RegistryLoginSpec,
  type ReleasePart,
  type ReleaseStep,
  type RiskAcceptance,
  type Secret,
  type Service,
  type ServiceEndpoint,
  type ServiceJob,
  type ServiceLifecycle,
  type ServicePlacement,
  type ServiceRebalance,
  type ServiceScale,
  type SlotIdentity,
  type Stack,
  type StackMemory,
  type StackReleases,
  type StackTags,
  type StoredSlot,
  Table,
  type Task,
  type TaskAddress,
  type TaskDesired,
  type TaskNetwork,
  type TaskPlacement,
  type TaskStatus,
  type VariableRecord,
  type VariableSet,
  type VariableSetSpec,
  type Volume,
  type VolumeHome,
  type VolumeOperation,
  writeAcceptedRisk,
  writeApiToken,
  writeAttachment,
  writeAuthority,
  writeAuthorityKeys,
  writeBackupRepository,
  writeBackupRepositorySpec,
  writeBackupState,
  writeCertificate,
  writeCertificateState,
  writeCluster,
  writeClusterLifecycle,
  writeClusterRestore,
  writeFileTree,
  writeFileTreeSpec,
  writeImagePin,
  writeImagePinSpec,
  writeIncident,
  writeIncidentRecord,
  writeKeptObject,
  writeLogPurge,
  writeLogPurgeSpec,
  writeMaintainedStack,
  writeNetwork,
  writeNetworkAllocation,
  writeNode,
  writeNodeLifecycle,
  writeNodeMachines,
  writeNodeStatus,
  writeNodeTunnel,
  writeNotifier,
  writeNotifierSpec,
  writeNotifierState,
  writePulledImage,
  writePulledImageStatus,
  writePushedImage,
  writePushedImageSpec,
  writeRegistryLogin,
  writeRegistryLoginSpec,
  writeReleasePart,
  writeReleaseStep,
  writeRiskAcceptance,
  writeSecret,
  writeService,
  writeServiceEndpoint,
  writeServiceJob,
  writeServiceLifecycle,
  writeServicePlacement,
  writeServiceRebalance,
  writeServiceScale,
  writeSlotIdentity,
  writeStack,
  writeStackMemory,
  writeStackReleases,
  writeStackTags,
  writeStoredSlot,
  writeTask,
  writeTaskAddress,
  writeTaskDesired,
  writeTaskNetwork,
  writeTaskPlacement,
  writeTaskStatus,
  writeVariableRecord,
  writeVariableSet,
  writeVariableSetSpec,
  writeVolume,
  writeVolumeHome,
  writeVolumeOperation,
} from './objects.ts';
import {
  type AttachmentSpec,
  type ClusterSpec,
  type Maintenance,
  type NetworkSpec,
  type NodeSpec,
  readAttachmentSpec,
  readClusterSpec,
  readMaintenance,
  readNetworkSpec,
  readNodeSpec,
  readSecretSpec,
  readServiceSpec,
  type SecretSpec,
  type ServiceSpec,
  writeAttachmentSpec,
  writeClusterSpec,
  writeMaintenance,
  writeNetworkSpec,
  writeNodeSpec,
  writeSecretSpec,
  writeServiceSpec,
} from './specs.ts';
import { type Draft, noItems, Reader, Writer } from './wire.ts';

export interface ChangeSet {
  /** Idempotency key: a change set with a known id returns the recorded outcome. */
  readonly id: string;
  /**
   * Fencing token for controllers: the set is refused if its log entry has another Raft term. 0 for
   * sets from users and nodes.
   */
  readonly term: number;
  /** The author: `user:...`, `controller:...` or `node:...`. */
  readonly actor: string;
  readonly reason: string;
  readonly traceId: string;
  /** Stamped by the leader, milliseconds since the Unix epoch. */
  readonly wallMs: number;
  /** The lowest cluster level at which this set may be applied. */
  readonly minLevel: number;
  readonly reads: readonly Read[];
  readonly claims: readonly Claim[];
  readonly ops: readonly Op[];
  /** Only from the leader, in a set without operations. */
  readonly timeStep: TimeStep | undefined;
  /** `TimeRecord.steps` as the author knew it, and as the leader did when it stamped `wall_ms`. */
  readonly authorSteps: number;
  readonly stampSteps: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ChangeSet of `fields`, with defaults for the rest. */
export function newChangeSet(fields: Partial<ChangeSet> = {}): ChangeSet {
  const value: ChangeSet = {
    id: fields.id ?? '',
    term: fields.term ?? 0,
    actor: fields.actor ?? '',
    reason: fields.reason ?? '',
    traceId: fields.traceId ?? '',
    wallMs: fields.wallMs ?? 0,
    minLevel: fields.minLevel ?? 0,
    reads: fields.reads ?? noItems,
    claims: fields.claims ?? noItems,
    ops: fields.ops ?? noItems,
    timeStep: fields.timeStep,
    authorSteps: fields.authorSteps ?? 0,
    stampSteps: fields.stampSteps ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeChangeSet(value: ChangeSet): Uint8Array {
  const writer = new Writer();
  writeChangeSet(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeChangeSet(bytes: Uint8Array): ChangeSet {
  return readChangeSet(new Reader(bytes, 'ChangeSet'));
}

export function writeChangeSet(writer: Writer, value: ChangeSet): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.term !== 0) writer.uint64(16, value.term, 'ChangeSet.term');
  if (value.actor !== '') writer.string(26, value.actor);
  if (value.reason !== '') writer.string(34, value.reason);
  if (value.traceId !== '') writer.string(42, value.traceId);
  if (value.wallMs !== 0) writer.uint64(48, value.wallMs, 'ChangeSet.wallMs');
  if (value.minLevel !== 0) writer.uint32(56, value.minLevel, 'ChangeSet.minLevel');
  for (const item of value.reads) {
    const mark = writer.begin(66);
    writeRead(writer, item);
    writer.finish(mark);
  }
  for (const item of value.claims) {
    const mark = writer.begin(74);
    writeClaim(writer, item);
    writer.finish(mark);
  }
  for (const item of value.ops) {
    const mark = writer.begin(82);
    writeOp(writer, item);
    writer.finish(mark);
  }
  if (value.timeStep !== undefined) {
    const mark = writer.begin(90);
    writeTimeStep(writer, value.timeStep);
    writer.finish(mark);
  }
  if (value.authorSteps !== 0) writer.uint32(96, value.authorSteps, 'ChangeSet.authorSteps');
  if (value.stampSteps !== 0) writer.uint32(104, value.stampSteps, 'ChangeSet.stampSteps');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const changeSetFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13];

export function readChangeSet(reader: Reader): ChangeSet {
  const value: Draft<ChangeSet> = {
    id: '',
    term: 0,
    actor: '',
    reason: '',
    traceId: '',
    wallMs: 0,
    minLevel: 0,
    reads: noItems,
    claims: noItems,
    ops: noItems,
    timeStep: undefined,
    authorSteps: 0,
    stampSteps: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.term = reader.uint64('term');
        break;
      case 26:
        value.actor = reader.string('actor');
        break;
      case 34:
        value.reason = reader.string('reason');
        break;
      case 42:
        value.traceId = reader.string('traceId');
        break;
      case 48:
        value.wallMs = reader.uint64('wallMs');
        break;
      case 56:
        value.minLevel = reader.uint32('minLevel');
        break;
      case 66: {
        const outerEnd = reader.enter('reads');
        value.reads = reader.added('reads', value.reads, readRead(reader));
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('claims');
        value.claims = reader.added('claims', value.claims, readClaim(reader));
        reader.leave(outerEnd);
        break;
      }
      case 82: {
        const outerEnd = reader.enter('ops');
        value.ops = reader.added('ops', value.ops, readOp(reader));
        reader.leave(outerEnd);
        break;
      }
      case 90: {
        const outerEnd = reader.enter('timeStep');
        value.timeStep = readTimeStep(reader);
        reader.leave(outerEnd);
        break;
      }
      case 96:
        value.authorSteps = reader.uint32('authorSteps');
        break;
      case 104:
        value.stampSteps = reader.uint32('stampSteps');
        break;
      default:
        unknown = reader.skip(tag, changeSetFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Sets cluster time, and moves the stored times to match. */
export interface TimeStep {
  /** With 0, cluster time stays, and only stored times that are far in the future change. */
  readonly toMs: number;
  /** No step: the set only carries its stamp, and gets no revision or timeline line. */
  readonly isTick: boolean;
  /** The difference is from a release without steps. */
  readonly isInherited: boolean;
  /** Neither an outage nor an earlier step explains the difference. */
  readonly isSuspect: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TimeStep of `fields`, with defaults for the rest. */
export function newTimeStep(fields: Partial<TimeStep> = {}): TimeStep {
  const value: TimeStep = {
    toMs: fields.toMs ?? 0,
    isTick: fields.isTick ?? false,
    isInherited: fields.isInherited ?? false,
    isSuspect: fields.isSuspect ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTimeStep(value: TimeStep): Uint8Array {
  const writer = new Writer();
  writeTimeStep(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTimeStep(bytes: Uint8Array): TimeStep {
  return readTimeStep(new Reader(bytes, 'TimeStep'));
}

export function writeTimeStep(writer: Writer, value: TimeStep): void {
  if (value.toMs !== 0) writer.uint64(8, value.toMs, 'TimeStep.toMs');
  if (value.isTick) writer.bool(16, value.isTick);
  if (value.isInherited) writer.bool(24, value.isInherited);
  if (value.isSuspect) writer.bool(32, value.isSuspect);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const timeStepFields: readonly number[] = [1, 2, 3, 4];

export function readTimeStep(reader: Reader): TimeStep {
  const value: Draft<TimeStep> = {
    toMs: 0,
    isTick: false,
    isInherited: false,
    isSuspect: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.toMs = reader.uint64('toMs');
        break;
      case 16:
        value.isTick = reader.bool('isTick');
        break;
      case 24:
        value.isInherited = reader.bool('isInherited');
        break;
      case 32:
        value.isSuspect = reader.bool('isSuspect');
        break;
      default:
        unknown = reader.skip(tag, timeStepFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What the store remembers of the steps of cluster time. */
export interface TimeRecord {
  readonly steps: number;
  readonly last: TimeStep | undefined;
  /** Cluster time before the last step. */
  readonly fromMs: number;
  /** The cuts that the last step made or put back, in that order. */
  readonly moves: readonly TimeCut[];
  /** The cuts that a step forward can still put back, in the order in which they were made. */
  readonly cuts: readonly TimeCut[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TimeRecord of `fields`, with defaults for the rest. */
export function newTimeRecord(fields: Partial<TimeRecord> = {}): TimeRecord {
  const value: TimeRecord = {
    steps: fields.steps ?? 0,
    last: fields.last,
    fromMs: fields.fromMs ?? 0,
    moves: fields.moves ?? noItems,
    cuts: fields.cuts ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTimeRecord(value: TimeRecord): Uint8Array {
  const writer = new Writer();
  writeTimeRecord(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTimeRecord(bytes: Uint8Array): TimeRecord {
  return readTimeRecord(new Reader(bytes, 'TimeRecord'));
}

export function writeTimeRecord(writer: Writer, value: TimeRecord): void {
  if (value.steps !== 0) writer.uint32(8, value.steps, 'TimeRecord.steps');
  if (value.last !== undefined) {
    const mark = writer.begin(18);
    writeTimeStep(writer, value.last);
    writer.finish(mark);
  }
  if (value.fromMs !== 0) writer.uint64(24, value.fromMs, 'TimeRecord.fromMs');
  for (const item of value.moves) {
    const mark = writer.begin(34);
    writeTimeCut(writer, item);
    writer.finish(mark);
  }
  for (const item of value.cuts) {
    const mark = writer.begin(42);
    writeTimeCut(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const timeRecordFields: readonly number[] = [1, 2, 3, 4, 5];

export function readTimeRecord(reader: Reader): TimeRecord {
  const value: Draft<TimeRecord> = {
    steps: 0,
    last: undefined,
    fromMs: 0,
    moves: noItems,
    cuts: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.steps = reader.uint32('steps');
        break;
      case 18: {
        const outerEnd = reader.enter('last');
        value.last = readTimeStep(reader);
        reader.leave(outerEnd);
        break;
      }
      case 24:
        value.fromMs = reader.uint64('fromMs');
        break;
      case 34: {
        const outerEnd = reader.enter('moves');
        value.moves = reader.added('moves', value.moves, readTimeCut(reader));
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('cuts');
        value.cuts = reader.added('cuts', value.cuts, readTimeCut(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, timeRecordFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A step back has moved all events after `after_ms` by `length_ms`. */
export interface TimeCut {
  readonly afterMs: number;
  readonly lengthMs: number;
  /** Cluster time after that step. */
  readonly atMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TimeCut of `fields`, with defaults for the rest. */
export function newTimeCut(fields: Partial<TimeCut> = {}): TimeCut {
  const value: TimeCut = {
    afterMs: fields.afterMs ?? 0,
    lengthMs: fields.lengthMs ?? 0,
    atMs: fields.atMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTimeCut(value: TimeCut): Uint8Array {
  const writer = new Writer();
  writeTimeCut(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTimeCut(bytes: Uint8Array): TimeCut {
  return readTimeCut(new Reader(bytes, 'TimeCut'));
}

export function writeTimeCut(writer: Writer, value: TimeCut): void {
  if (value.afterMs !== 0) writer.uint64(8, value.afterMs, 'TimeCut.afterMs');
  if (value.lengthMs !== 0) writer.uint64(16, value.lengthMs, 'TimeCut.lengthMs');
  if (value.atMs !== 0) writer.uint64(24, value.atMs, 'TimeCut.atMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const timeCutFields: readonly number[] = [1, 2, 3];

export function readTimeCut(reader: Reader): TimeCut {
  const value: Draft<TimeCut> = {
    afterMs: 0,
    lengthMs: 0,
    atMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.afterMs = reader.uint64('afterMs');
        break;
      case 16:
        value.lengthMs = reader.uint64('lengthMs');
        break;
      case 24:
        value.atMs = reader.uint64('atMs');
        break;
      default:
        unknown = reader.skip(tag, timeCutFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A precondition of a change set. The set is refused if the facet or bucket has another version. */
export interface Read {
  readonly table: Table;
  /** Key of a row; or the name of an index bucket (`service/<id>`), when facet is unspecified. */
  readonly key: string;
  readonly facet: Facet;
  /** Version of the facet; 0 means that the row or facet is absent. Of a bucket: the revision of its last change. */
  readonly version: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Read of `fields`, with defaults for the rest. */
export function newRead(fields: Partial<Read> = {}): Read {
  const value: Read = {
    table: fields.table ?? Table.tableUnspecified,
    key: fields.key ?? '',
    facet: fields.facet ?? Facet.facetUnspecified,
    version: fields.version ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRead(value: Read): Uint8Array {
  const writer = new Writer();
  writeRead(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRead(bytes: Uint8Array): Read {
  return readRead(new Reader(bytes, 'Read'));
}

export function writeRead(writer: Writer, value: Read): void {
  if (value.table !== Table.tableUnspecified) writer.int32(8, value.table, 'Read.table');
  if (value.key !== '') writer.string(18, value.key);
  if (value.facet !== Facet.facetUnspecified) writer.int32(24, value.facet, 'Read.facet');
  if (value.version !== 0) writer.uint64(32, value.version, 'Read.version');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const readFields: readonly number[] = [1, 2, 3, 4];

export function readRead(reader: Reader): Read {
  const value: Draft<Read> = {
    table: Table.tableUnspecified,
    key: '',
    facet: Facet.facetUnspecified,
    version: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.table = reader.int32('table') as Table;
        break;
      case 18:
        value.key = reader.string('key');
        break;
      case 24:
        value.facet = reader.int32('facet') as Facet;
        break;
      case 32:
        value.version = reader.uint64('version');
        break;
      default:
        unknown = reader.skip(tag, readFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Takes or releases a unique key, such as a name, port or address. */
export interface Claim {
  /**
   * The key's namespace: `service-name`, `port/tcp`, `address/<network id>`, `subnet`, `vni`,
   * `raft-id`, ...
   */
  readonly space: string;
  readonly key: string;
  /** Id of the object that owns the key. */
  readonly owner: string;
  readonly giveBack: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Claim of `fields`, with defaults for the rest. */
export function newClaim(fields: Partial<Claim> = {}): Claim {
  const value: Claim = {
    space: fields.space ?? '',
    key: fields.key ?? '',
    owner: fields.owner ?? '',
    giveBack: fields.giveBack ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeClaim(value: Claim): Uint8Array {
  const writer = new Writer();
  writeClaim(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeClaim(bytes: Uint8Array): Claim {
  return readClaim(new Reader(bytes, 'Claim'));
}

export function writeClaim(writer: Writer, value: Claim): void {
  if (value.space !== '') writer.string(10, value.space);
  if (value.key !== '') writer.string(18, value.key);
  if (value.owner !== '') writer.string(26, value.owner);
  if (value.giveBack) writer.bool(32, value.giveBack);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const claimFields: readonly number[] = [1, 2, 3, 4];

export function readClaim(reader: Reader): Claim {
  const value: Draft<Claim> = {
    space: '',
    key: '',
    owner: '',
    giveBack: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.space = reader.string('space');
        break;
      case 18:
        value.key = reader.string('key');
        break;
      case 26:
        value.owner = reader.string('owner');
        break;
      case 32:
        value.giveBack = reader.bool('giveBack');
        break;
      default:
        unknown = reader.skip(tag, claimFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export type OpOp =
  | { readonly kind: 'create'; readonly value: Create }
  | { readonly kind: 'delete'; readonly value: Delete }
  | { readonly kind: 'put'; readonly value: Put };

export interface Op {
  readonly op: OpOp | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Op of `fields`, with defaults for the rest. */
export function newOp(fields: Partial<Op> = {}): Op {
  const value: Op = {
    op: fields.op,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeOp(value: Op): Uint8Array {
  const writer = new Writer();
  writeOp(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeOp(bytes: Uint8Array): Op {
  return readOp(new Reader(bytes, 'Op'));
}

export function writeOp(writer: Writer, value: Op): void {
  switch (value.op?.kind) {
    case 'create': {
      const mark = writer.begin(10);
      writeCreate(writer, value.op.value);
      writer.finish(mark);
      break;
    }
    case 'delete': {
      const mark = writer.begin(18);
      writeDelete(writer, value.op.value);
      writer.finish(mark);
      break;
    }
    case 'put': {
      const mark = writer.begin(26);
      writePut(writer, value.op.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const opFields: readonly number[] = [1, 2, 3];

export function readOp(reader: Reader): Op {
  const value: Draft<Op> = {
    op: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('create');
        value.op = { kind: 'create', value: readCreate(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('delete');
        value.op = { kind: 'delete', value: readDelete(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('put');
        value.op = { kind: 'put', value: readPut(reader) };
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, opFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export type CreateObject =
  | { readonly kind: 'cluster'; readonly value: Cluster }
  | { readonly kind: 'node'; readonly value: Node }
  | { readonly kind: 'service'; readonly value: Service }
  | { readonly kind: 'task'; readonly value: Task }
  | { readonly kind: 'network'; readonly value: Network }
  | { readonly kind: 'authority'; readonly value: Authority }
  | { readonly kind: 'secret'; readonly value: Secret }
  | { readonly kind: 'config'; readonly value: Secret }
  | { readonly kind: 'attachment'; readonly value: Attachment }
  | { readonly kind: 'apiToken'; readonly value: ApiToken }
  | { readonly kind: 'certificate'; readonly value: Certificate }
  | { readonly kind: 'registryLogin'; readonly value: RegistryLogin }
  | { readonly kind: 'pushedImage'; readonly value: PushedImage }
  | { readonly kind: 'volume'; readonly value: Volume }
  | { readonly kind: 'backupRepository'; readonly value: BackupRepository }
  | { readonly kind: 'stack'; readonly value: Stack }
  | { readonly kind: 'releasePart'; readonly value: ReleasePart }
  | { readonly kind: 'fileTree'; readonly value: FileTree }
  | { readonly kind: 'notifier'; readonly value: Notifier }
  | { readonly kind: 'slot'; readonly value: StoredSlot }
  | { readonly kind: 'acceptedRisk'; readonly value: AcceptedRisk }
  | { readonly kind: 'variableSet'; readonly value: VariableSet }
  | { readonly kind: 'imagePin'; readonly value: ImagePin }
  | { readonly kind: 'keptObject'; readonly value: KeptObject }
  | { readonly kind: 'nodeCopy'; readonly value: Volume }
  | { readonly kind: 'pulledImage'; readonly value: PulledImage }
  | { readonly kind: 'maintainedStack'; readonly value: MaintainedStack }
  | { readonly kind: 'incident'; readonly value: Incident }
  | { readonly kind: 'logPurge'; readonly value: LogPurge };

export interface Create {
  readonly object: CreateObject | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Create of `fields`, with defaults for the rest. */
export function newCreate(fields: Partial<Create> = {}): Create {
  const value: Create = {
    object: fields.object,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCreate(value: Create): Uint8Array {
  const writer = new Writer();
  writeCreate(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCreate(bytes: Uint8Array): Create {
  return readCreate(new Reader(bytes, 'Create'));
}

export function writeCreate(writer: Writer, value: Create): void {
  switch (value.object?.kind) {
    case 'cluster': {
      const mark = writer.begin(10);
      writeCluster(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'node': {
      const mark = writer.begin(18);
      writeNode(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'service': {
      const mark = writer.begin(26);
      writeService(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'task': {
      const mark = writer.begin(34);
      writeTask(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'network': {
      const mark = writer.begin(42);
      writeNetwork(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'authority': {
      const mark = writer.begin(50);
      writeAuthority(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'secret': {
      const mark = writer.begin(58);
      writeSecret(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'config': {
      const mark = writer.begin(66);
      writeSecret(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'attachment': {
      const mark = writer.begin(74);
      writeAttachment(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'apiToken': {
      const mark = writer.begin(82);
      writeApiToken(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'certificate': {
      const mark = writer.begin(98);
      writeCertificate(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'registryLogin': {
      const mark = writer.begin(130);
      writeRegistryLogin(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'pushedImage': {
      const mark = writer.begin(138);
      writePushedImage(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'volume': {
      const mark = writer.begin(146);
      writeVolume(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'backupRepository': {
      const mark = writer.begin(154);
      writeBackupRepository(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'stack': {
      const mark = writer.begin(162);
      writeStack(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'releasePart': {
      const mark = writer.begin(170);
      writeReleasePart(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'fileTree': {
      const mark = writer.begin(178);
      writeFileTree(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'notifier': {
      const mark = writer.begin(882);
      writeNotifier(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'slot': {
      const mark = writer.begin(962);
      writeStoredSlot(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'acceptedRisk': {
      const mark = writer.begin(1602);
      writeAcceptedRisk(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'variableSet': {
      const mark = writer.begin(4562);
      writeVariableSet(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'imagePin': {
      const mark = writer.begin(7202);
      writeImagePin(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'keptObject': {
      const mark = writer.begin(7442);
      writeKeptObject(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'nodeCopy': {
      const mark = writer.begin(7450);
      writeVolume(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'pulledImage': {
      const mark = writer.begin(7682);
      writePulledImage(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'maintainedStack': {
      const mark = writer.begin(8962);
      writeMaintainedStack(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'incident': {
      const mark = writer.begin(9042);
      writeIncident(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'logPurge': {
      const mark = writer.begin(9122);
      writeLogPurge(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const createFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 12, 16, 17, 18, 19, 20, 21, 22, 110, 120, 200, 570, 900, 930, 931, 960, 1120, 1130, 1140];

export function readCreate(reader: Reader): Create {
  const value: Draft<Create> = {
    object: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('cluster');
        value.object = { kind: 'cluster', value: readCluster(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('node');
        value.object = { kind: 'node', value: readNode(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('service');
        value.object = { kind: 'service', value: readService(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('task');
        value.object = { kind: 'task', value: readTask(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('network');
        value.object = { kind: 'network', value: readNetwork(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('authority');
        value.object = { kind: 'authority', value: readAuthority(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('secret');
        value.object = { kind: 'secret', value: readSecret(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 66: {
        const outerEnd = reader.enter('config');
        value.object = { kind: 'config', value: readSecret(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('attachment');
        value.object = { kind: 'attachment', value: readAttachment(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 82: {
        const outerEnd = reader.enter('apiToken');
        value.object = { kind: 'apiToken', value: readApiToken(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 98: {
        const outerEnd = reader.enter('certificate');
        value.object = { kind: 'certificate', value: readCertificate(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 130: {
        const outerEnd = reader.enter('registryLogin');
        value.object = { kind: 'registryLogin', value: readRegistryLogin(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 138: {
        const outerEnd = reader.enter('pushedImage');
        value.object = { kind: 'pushedImage', value: readPushedImage(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 146: {
        const outerEnd = reader.enter('volume');
        value.object = { kind: 'volume', value: readVolume(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 154: {
        const outerEnd = reader.enter('backupRepository');
        value.object = { kind: 'backupRepository', value: readBackupRepository(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 162: {
        const outerEnd = reader.enter('stack');
        value.object = { kind: 'stack', value: readStack(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 170: {
        const outerEnd = reader.enter('releasePart');
        value.object = { kind: 'releasePart', value: readReleasePart(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 178: {
        const outerEnd = reader.enter('fileTree');
        value.object = { kind: 'fileTree', value: readFileTree(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 882: {
        const outerEnd = reader.enter('notifier');
        value.object = { kind: 'notifier', value: readNotifier(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 962: {
        const outerEnd = reader.enter('slot');
        value.object = { kind: 'slot', value: readStoredSlot(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1602: {
        const outerEnd = reader.enter('acceptedRisk');
        value.object = { kind: 'acceptedRisk', value: readAcceptedRisk(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 4562: {
        const outerEnd = reader.enter('variableSet');
        value.object = { kind: 'variableSet', value: readVariableSet(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7202: {
        const outerEnd = reader.enter('imagePin');
        value.object = { kind: 'imagePin', value: readImagePin(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7442: {
        const outerEnd = reader.enter('keptObject');
        value.object = { kind: 'keptObject', value: readKeptObject(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7450: {
        const outerEnd = reader.enter('nodeCopy');
        value.object = { kind: 'nodeCopy', value: readVolume(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7682: {
        const outerEnd = reader.enter('pulledImage');
        value.object = { kind: 'pulledImage', value: readPulledImage(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 8962: {
        const outerEnd = reader.enter('maintainedStack');
        value.object = { kind: 'maintainedStack', value: readMaintainedStack(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 9042: {
        const outerEnd = reader.enter('incident');
        value.object = { kind: 'incident', value: readIncident(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 9122: {
        const outerEnd = reader.enter('logPurge');
        value.object = { kind: 'logPurge', value: readLogPurge(reader) };
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, createFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Delete {
  readonly table: Table;
  readonly key: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Delete of `fields`, with defaults for the rest. */
export function newDelete(fields: Partial<Delete> = {}): Delete {
  const value: Delete = {
    table: fields.table ?? Table.tableUnspecified,
    key: fields.key ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDelete(value: Delete): Uint8Array {
  const writer = new Writer();
  writeDelete(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDelete(bytes: Uint8Array): Delete {
  return readDelete(new Reader(bytes, 'Delete'));
}

export function writeDelete(writer: Writer, value: Delete): void {
  if (value.table !== Table.tableUnspecified) writer.int32(8, value.table, 'Delete.table');
  if (value.key !== '') writer.string(18, value.key);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const deleteFields: readonly number[] = [1, 2];

export function readDelete(reader: Reader): Delete {
  const value: Draft<Delete> = {
    table: Table.tableUnspecified,
    key: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.table = reader.int32('table') as Table;
        break;
      case 18:
        value.key = reader.string('key');
        break;
      default:
        unknown = reader.skip(tag, deleteFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export type PutValue =
  | { readonly kind: 'clusterSpec'; readonly value: ClusterSpec }
  | { readonly kind: 'clusterLifecycle'; readonly value: ClusterLifecycle }
  | { readonly kind: 'nodeSpec'; readonly value: NodeSpec }
  | { readonly kind: 'nodeStatus'; readonly value: NodeStatus }
  | { readonly kind: 'nodeLifecycle'; readonly value: NodeLifecycle }
  | { readonly kind: 'serviceSpec'; readonly value: ServiceSpec }
  | { readonly kind: 'serviceEndpoint'; readonly value: ServiceEndpoint }
  | { readonly kind: 'serviceLifecycle'; readonly value: ServiceLifecycle }
  | { readonly kind: 'taskDesired'; readonly value: TaskDesired }
  | { readonly kind: 'taskPlacement'; readonly value: TaskPlacement }
  | { readonly kind: 'taskNetwork'; readonly value: TaskNetwork }
  | { readonly kind: 'taskStatus'; readonly value: TaskStatus }
  | { readonly kind: 'networkSpec'; readonly value: NetworkSpec }
  | { readonly kind: 'networkAllocation'; readonly value: NetworkAllocation }
  | { readonly kind: 'authorityKeys'; readonly value: AuthorityKeys }
  | { readonly kind: 'servicePlacement'; readonly value: ServicePlacement }
  | { readonly kind: 'nodeTunnel'; readonly value: NodeTunnel }
  | { readonly kind: 'secretSpec'; readonly value: SecretSpec }
  | { readonly kind: 'configSpec'; readonly value: SecretSpec }
  | { readonly kind: 'attachmentSpec'; readonly value: AttachmentSpec }
  | { readonly kind: 'attachmentAddress'; readonly value: TaskAddress }
  | { readonly kind: 'serviceJob'; readonly value: ServiceJob }
  | { readonly kind: 'serviceRebalance'; readonly value: ServiceRebalance }
  | { readonly kind: 'certificateState'; readonly value: CertificateState }
  | { readonly kind: 'registryLoginSpec'; readonly value: RegistryLoginSpec }
  | { readonly kind: 'pushedImageSpec'; readonly value: PushedImageSpec }
  | { readonly kind: 'volumeHome'; readonly value: VolumeHome }
  | { readonly kind: 'volumeOperation'; readonly value: VolumeOperation }
  | { readonly kind: 'volumeBackups'; readonly value: BackupState }
  | { readonly kind: 'backupRepositorySpec'; readonly value: BackupRepositorySpec }
  | { readonly kind: 'clusterBackups'; readonly value: BackupState }
  | { readonly kind: 'stackMemory'; readonly value: StackMemory }
  | { readonly kind: 'stackReleases'; readonly value: StackReleases }
  | { readonly kind: 'releaseBefore'; readonly value: ServiceSpec }
  | { readonly kind: 'releaseStep'; readonly value: ReleaseStep }
  | { readonly kind: 'fileTreeSpec'; readonly value: FileTreeSpec }
  | { readonly kind: 'serviceScale'; readonly value: ServiceScale }
  | { readonly kind: 'notifierState'; readonly value: NotifierState }
  | { readonly kind: 'slotIdentity'; readonly value: SlotIdentity }
  | { readonly kind: 'riskAcceptance'; readonly value: RiskAcceptance }
  | { readonly kind: 'clusterRestore'; readonly value: ClusterRestore }
  | { readonly kind: 'nodeMachines'; readonly value: NodeMachines }
  | { readonly kind: 'variableSetSpec'; readonly value: VariableSetSpec }
  | { readonly kind: 'releaseVariables'; readonly value: VariableRecord }
  | { readonly kind: 'stackTags'; readonly value: StackTags }
  | { readonly kind: 'imagePinSpec'; readonly value: ImagePinSpec }
  | { readonly kind: 'nodeCopyBackups'; readonly value: BackupState }
  | { readonly kind: 'pulledImageStatus'; readonly value: PulledImageStatus }
  | { readonly kind: 'maintenance'; readonly value: Maintenance }
  | { readonly kind: 'incidentRecord'; readonly value: IncidentRecord }
  | { readonly kind: 'notifierSpec'; readonly value: NotifierSpec }
  | { readonly kind: 'logPurgeSpec'; readonly value: LogPurgeSpec };

/** Replaces one facet whole; a put without a value deletes the facet. */
export interface Put {
  readonly table: Table;
  readonly key: string;
  readonly facet: Facet;
  readonly value: PutValue | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Put of `fields`, with defaults for the rest. */
export function newPut(fields: Partial<Put> = {}): Put {
  const value: Put = {
    table: fields.table ?? Table.tableUnspecified,
    key: fields.key ?? '',
    facet: fields.facet ?? Facet.facetUnspecified,
    value: fields.value,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePut(value: Put): Uint8Array {
  const writer = new Writer();
  writePut(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePut(bytes: Uint8Array): Put {
  return readPut(new Reader(bytes, 'Put'));
}

export function writePut(writer: Writer, value: Put): void {
  if (value.table !== Table.tableUnspecified) writer.int32(8, value.table, 'Put.table');
  if (value.key !== '') writer.string(18, value.key);
  if (value.facet !== Facet.facetUnspecified) writer.int32(24, value.facet, 'Put.facet');
  switch (value.value?.kind) {
    case 'clusterSpec': {
      const mark = writer.begin(34);
      writeClusterSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'clusterLifecycle': {
      const mark = writer.begin(42);
      writeClusterLifecycle(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'nodeSpec': {
      const mark = writer.begin(50);
      writeNodeSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'nodeStatus': {
      const mark = writer.begin(58);
      writeNodeStatus(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'nodeLifecycle': {
      const mark = writer.begin(66);
      writeNodeLifecycle(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'serviceSpec': {
      const mark = writer.begin(74);
      writeServiceSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'serviceEndpoint': {
      const mark = writer.begin(82);
      writeServiceEndpoint(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'serviceLifecycle': {
      const mark = writer.begin(90);
      writeServiceLifecycle(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'taskDesired': {
      const mark = writer.begin(98);
      writeTaskDesired(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'taskPlacement': {
      const mark = writer.begin(106);
      writeTaskPlacement(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'taskNetwork': {
      const mark = writer.begin(114);
      writeTaskNetwork(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'taskStatus': {
      const mark = writer.begin(122);
      writeTaskStatus(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'networkSpec': {
      const mark = writer.begin(130);
      writeNetworkSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'networkAllocation': {
      const mark = writer.begin(138);
      writeNetworkAllocation(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'authorityKeys': {
      const mark = writer.begin(146);
      writeAuthorityKeys(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'servicePlacement': {
      const mark = writer.begin(154);
      writeServicePlacement(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'nodeTunnel': {
      const mark = writer.begin(162);
      writeNodeTunnel(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'secretSpec': {
      const mark = writer.begin(170);
      writeSecretSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'configSpec': {
      const mark = writer.begin(178);
      writeSecretSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'attachmentSpec': {
      const mark = writer.begin(186);
      writeAttachmentSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'attachmentAddress': {
      const mark = writer.begin(194);
      writeTaskAddress(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'serviceJob': {
      const mark = writer.begin(226);
      writeServiceJob(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'serviceRebalance': {
      const mark = writer.begin(274);
      writeServiceRebalance(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'certificateState': {
      const mark = writer.begin(322);
      writeCertificateState(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'registryLoginSpec': {
      const mark = writer.begin(362);
      writeRegistryLoginSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'pushedImageSpec': {
      const mark = writer.begin(370);
      writePushedImageSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'volumeHome': {
      const mark = writer.begin(378);
      writeVolumeHome(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'volumeOperation': {
      const mark = writer.begin(386);
      writeVolumeOperation(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'volumeBackups': {
      const mark = writer.begin(442);
      writeBackupState(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'backupRepositorySpec': {
      const mark = writer.begin(450);
      writeBackupRepositorySpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'clusterBackups': {
      const mark = writer.begin(458);
      writeBackupState(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'stackMemory': {
      const mark = writer.begin(562);
      writeStackMemory(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'stackReleases': {
      const mark = writer.begin(570);
      writeStackReleases(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'releaseBefore': {
      const mark = writer.begin(578);
      writeServiceSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'releaseStep': {
      const mark = writer.begin(586);
      writeReleaseStep(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'fileTreeSpec': {
      const mark = writer.begin(642);
      writeFileTreeSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'serviceScale': {
      const mark = writer.begin(762);
      writeServiceScale(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'notifierState': {
      const mark = writer.begin(882);
      writeNotifierState(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'slotIdentity': {
      const mark = writer.begin(962);
      writeSlotIdentity(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'riskAcceptance': {
      const mark = writer.begin(1602);
      writeRiskAcceptance(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'clusterRestore': {
      const mark = writer.begin(1682);
      writeClusterRestore(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'nodeMachines': {
      const mark = writer.begin(4402);
      writeNodeMachines(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'variableSetSpec': {
      const mark = writer.begin(4562);
      writeVariableSetSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'releaseVariables': {
      const mark = writer.begin(4570);
      writeVariableRecord(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'stackTags': {
      const mark = writer.begin(6730);
      writeStackTags(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'imagePinSpec': {
      const mark = writer.begin(7202);
      writeImagePinSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'nodeCopyBackups': {
      const mark = writer.begin(7450);
      writeBackupState(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'pulledImageStatus': {
      const mark = writer.begin(7682);
      writePulledImageStatus(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'maintenance': {
      const mark = writer.begin(8962);
      writeMaintenance(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'incidentRecord': {
      const mark = writer.begin(9042);
      writeIncidentRecord(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'notifierSpec': {
      const mark = writer.begin(9050);
      writeNotifierSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case 'logPurgeSpec': {
      const mark = writer.begin(9122);
      writeLogPurgeSpec(writer, value.value.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const putFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 28, 34, 40, 45, 46, 47, 48, 55, 56, 57, 70, 71, 72, 73, 80, 95, 110, 120, 200, 210, 550, 570, 571, 841, 900, 931, 960, 1120, 1130, 1131, 1140];

export function readPut(reader: Reader): Put {
  const value: Draft<Put> = {
    table: Table.tableUnspecified,
    key: '',
    facet: Facet.facetUnspecified,
    value: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.table = reader.int32('table') as Table;
        break;
      case 18:
        value.key = reader.string('key');
        break;
      case 24:
        value.facet = reader.int32('facet') as Facet;
        break;
      case 34: {
        const outerEnd = reader.enter('clusterSpec');
        value.value = { kind: 'clusterSpec', value: readClusterSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('clusterLifecycle');
        value.value = { kind: 'clusterLifecycle', value: readClusterLifecycle(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('nodeSpec');
        value.value = { kind: 'nodeSpec', value: readNodeSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('nodeStatus');
        value.value = { kind: 'nodeStatus', value: readNodeStatus(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 66: {
        const outerEnd = reader.enter('nodeLifecycle');
        value.value = { kind: 'nodeLifecycle', value: readNodeLifecycle(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('serviceSpec');
        value.value = { kind: 'serviceSpec', value: readServiceSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 82: {
        const outerEnd = reader.enter('serviceEndpoint');
        value.value = { kind: 'serviceEndpoint', value: readServiceEndpoint(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 90: {
        const outerEnd = reader.enter('serviceLifecycle');
        value.value = { kind: 'serviceLifecycle', value: readServiceLifecycle(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 98: {
        const outerEnd = reader.enter('taskDesired');
        value.value = { kind: 'taskDesired', value: readTaskDesired(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 106: {
        const outerEnd = reader.enter('taskPlacement');
        value.value = { kind: 'taskPlacement', value: readTaskPlacement(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 114: {
        const outerEnd = reader.enter('taskNetwork');
        value.value = { kind: 'taskNetwork', value: readTaskNetwork(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 122: {
        const outerEnd = reader.enter('taskStatus');
        value.value = { kind: 'taskStatus', value: readTaskStatus(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 130: {
        const outerEnd = reader.enter('networkSpec');
        value.value = { kind: 'networkSpec', value: readNetworkSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 138: {
        const outerEnd = reader.enter('networkAllocation');
        value.value = { kind: 'networkAllocation', value: readNetworkAllocation(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 146: {
        const outerEnd = reader.enter('authorityKeys');
        value.value = { kind: 'authorityKeys', value: readAuthorityKeys(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 154: {
        const outerEnd = reader.enter('servicePlacement');
        value.value = { kind: 'servicePlacement', value: readServicePlacement(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 162: {
        const outerEnd = reader.enter('nodeTunnel');
        value.value = { kind: 'nodeTunnel', value: readNodeTunnel(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 170: {
        const outerEnd = reader.enter('secretSpec');
        value.value = { kind: 'secretSpec', value: readSecretSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 178: {
        const outerEnd = reader.enter('configSpec');
        value.value = { kind: 'configSpec', value: readSecretSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 186: {
        const outerEnd = reader.enter('attachmentSpec');
        value.value = { kind: 'attachmentSpec', value: readAttachmentSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 194: {
        const outerEnd = reader.enter('attachmentAddress');
        value.value = { kind: 'attachmentAddress', value: readTaskAddress(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 226: {
        const outerEnd = reader.enter('serviceJob');
        value.value = { kind: 'serviceJob', value: readServiceJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 274: {
        const outerEnd = reader.enter('serviceRebalance');
        value.value = { kind: 'serviceRebalance', value: readServiceRebalance(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 322: {
        const outerEnd = reader.enter('certificateState');
        value.value = { kind: 'certificateState', value: readCertificateState(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 362: {
        const outerEnd = reader.enter('registryLoginSpec');
        value.value = { kind: 'registryLoginSpec', value: readRegistryLoginSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 370: {
        const outerEnd = reader.enter('pushedImageSpec');
        value.value = { kind: 'pushedImageSpec', value: readPushedImageSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 378: {
        const outerEnd = reader.enter('volumeHome');
        value.value = { kind: 'volumeHome', value: readVolumeHome(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 386: {
        const outerEnd = reader.enter('volumeOperation');
        value.value = { kind: 'volumeOperation', value: readVolumeOperation(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 442: {
        const outerEnd = reader.enter('volumeBackups');
        value.value = { kind: 'volumeBackups', value: readBackupState(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 450: {
        const outerEnd = reader.enter('backupRepositorySpec');
        value.value = { kind: 'backupRepositorySpec', value: readBackupRepositorySpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 458: {
        const outerEnd = reader.enter('clusterBackups');
        value.value = { kind: 'clusterBackups', value: readBackupState(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 562: {
        const outerEnd = reader.enter('stackMemory');
        value.value = { kind: 'stackMemory', value: readStackMemory(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 570: {
        const outerEnd = reader.enter('stackReleases');
        value.value = { kind: 'stackReleases', value: readStackReleases(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 578: {
        const outerEnd = reader.enter('releaseBefore');
        value.value = { kind: 'releaseBefore', value: readServiceSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 586: {
        const outerEnd = reader.enter('releaseStep');
        value.value = { kind: 'releaseStep', value: readReleaseStep(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 642: {
        const outerEnd = reader.enter('fileTreeSpec');
        value.value = { kind: 'fileTreeSpec', value: readFileTreeSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 762: {
        const outerEnd = reader.enter('serviceScale');
        value.value = { kind: 'serviceScale', value: readServiceScale(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 882: {
        const outerEnd = reader.enter('notifierState');
        value.value = { kind: 'notifierState', value: readNotifierState(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 962: {
        const outerEnd = reader.enter('slotIdentity');
        value.value = { kind: 'slotIdentity', value: readSlotIdentity(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1602: {
        const outerEnd = reader.enter('riskAcceptance');
        value.value = { kind: 'riskAcceptance', value: readRiskAcceptance(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1682: {
        const outerEnd = reader.enter('clusterRestore');
        value.value = { kind: 'clusterRestore', value: readClusterRestore(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 4402: {
        const outerEnd = reader.enter('nodeMachines');
        value.value = { kind: 'nodeMachines', value: readNodeMachines(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 4562: {
        const outerEnd = reader.enter('variableSetSpec');
        value.value = { kind: 'variableSetSpec', value: readVariableSetSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 4570: {
        const outerEnd = reader.enter('releaseVariables');
        value.value = { kind: 'releaseVariables', value: readVariableRecord(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 6730: {
        const outerEnd = reader.enter('stackTags');
        value.value = { kind: 'stackTags', value: readStackTags(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7202: {
        const outerEnd = reader.enter('imagePinSpec');
        value.value = { kind: 'imagePinSpec', value: readImagePinSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7450: {
        const outerEnd = reader.enter('nodeCopyBackups');
        value.value = { kind: 'nodeCopyBackups', value: readBackupState(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7682: {
        const outerEnd = reader.enter('pulledImageStatus');
        value.value = { kind: 'pulledImageStatus', value: readPulledImageStatus(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 8962: {
        const outerEnd = reader.enter('maintenance');
        value.value = { kind: 'maintenance', value: readMaintenance(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 9042: {
        const outerEnd = reader.enter('incidentRecord');
        value.value = { kind: 'incidentRecord', value: readIncidentRecord(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 9050: {
        const outerEnd = reader.enter('notifierSpec');
        value.value = { kind: 'notifierSpec', value: readNotifierSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 9122: {
        const outerEnd = reader.enter('logPurgeSpec');
        value.value = { kind: 'logPurgeSpec', value: readLogPurgeSpec(reader) };
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, putFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * One Raft log entry: change sets that were proposed together. They are applied in order, each
 * atomically.
 */
export interface Batch {
  readonly sets: readonly ChangeSet[];
  /**
   * The leader's state checksums at an earlier entry, which other managers compare with their own
   * to detect divergence.
   */
  readonly check: StateCheck | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Batch of `fields`, with defaults for the rest. */
export function newBatch(fields: Partial<Batch> = {}): Batch {
  const value: Batch = {
    sets: fields.sets ?? noItems,
    check: fields.check,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBatch(value: Batch): Uint8Array {
  const writer = new Writer();
  writeBatch(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBatch(bytes: Uint8Array): Batch {
  return readBatch(new Reader(bytes, 'Batch'));
}

export function writeBatch(writer: Writer, value: Batch): void {
  for (const item of value.sets) {
    const mark = writer.begin(10);
    writeChangeSet(writer, item);
    writer.finish(mark);
  }
  if (value.check !== undefined) {
    const mark = writer.begin(18);
    writeStateCheck(writer, value.check);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const batchFields: readonly number[] = [1, 2];

export function readBatch(reader: Reader): Batch {
  const value: Draft<Batch> = {
    sets: noItems,
    check: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('sets');
        value.sets = reader.added('sets', value.sets, readChangeSet(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('check');
        value.check = readStateCheck(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, batchFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface StateCheck {
  /** Index of the log entry that the checksums refer to. */
  readonly index: number;
  /** Running checksum of all change-set outcomes up to `index`. */
  readonly sum: number;
  /** Checksum of all rows, spec revisions and claims after `index`; 0 = not reported. */
  readonly content: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StateCheck of `fields`, with defaults for the rest. */
export function newStateCheck(fields: Partial<StateCheck> = {}): StateCheck {
  const value: StateCheck = {
    index: fields.index ?? 0,
    sum: fields.sum ?? 0,
    content: fields.content ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStateCheck(value: StateCheck): Uint8Array {
  const writer = new Writer();
  writeStateCheck(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStateCheck(bytes: Uint8Array): StateCheck {
  return readStateCheck(new Reader(bytes, 'StateCheck'));
}

export function writeStateCheck(writer: Writer, value: StateCheck): void {
  if (value.index !== 0) writer.uint64(8, value.index, 'StateCheck.index');
  if (value.sum !== 0) writer.uint32(16, value.sum, 'StateCheck.sum');
  if (value.content !== 0) writer.uint32(24, value.content, 'StateCheck.content');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stateCheckFields: readonly number[] = [1, 2, 3];

export function readStateCheck(reader: Reader): StateCheck {
  const value: Draft<StateCheck> = {
    index: 0,
    sum: 0,
    content: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.index = reader.uint64('index');
        break;
      case 16:
        value.sum = reader.uint32('sum');
        break;
      case 24:
        value.content = reader.uint32('content');
        break;
      default:
        unknown = reader.skip(tag, stateCheckFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The timeline's record of one change set. It also holds the outcome returned for a retry. */
export interface TimelineLine {
  readonly setId: string;
  readonly revision: number;
  readonly wallMs: number;
  readonly actor: string;
  readonly reason: string;
  readonly traceId: string;
  readonly applied: boolean;
  /** The refusal as JSON, when `applied` is false. */
  readonly refusal: string;
  /** What changed, as `create tasks/<id>`; bounded. */
  readonly changes: readonly string[];
  /** The line has outlasted the routine around it, and answers no retry. */
  readonly isArchived: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TimelineLine of `fields`, with defaults for the rest. */
export function newTimelineLine(fields: Partial<TimelineLine> = {}): TimelineLine {
  const value: TimelineLine = {
    setId: fields.setId ?? '',
    revision: fields.revision ?? 0,
    wallMs: fields.wallMs ?? 0,
    actor: fields.actor ?? '',
    reason: fields.reason ?? '',
    traceId: fields.traceId ?? '',
    applied: fields.applied ?? false,
    refusal: fields.refusal ?? '',
    changes: fields.changes ?? noItems,
    isArchived: fields.isArchived ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTimelineLine(value: TimelineLine): Uint8Array {
  const writer = new Writer();
  writeTimelineLine(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTimelineLine(bytes: Uint8Array): TimelineLine {
  return readTimelineLine(new Reader(bytes, 'TimelineLine'));
}

export function writeTimelineLine(writer: Writer, value: TimelineLine): void {
  if (value.setId !== '') writer.string(10, value.setId);
  if (value.revision !== 0) writer.uint64(16, value.revision, 'TimelineLine.revision');
  if (value.wallMs !== 0) writer.uint64(24, value.wallMs, 'TimelineLine.wallMs');
  if (value.actor !== '') writer.string(34, value.actor);
  if (value.reason !== '') writer.string(42, value.reason);
  if (value.traceId !== '') writer.string(50, value.traceId);
  if (value.applied) writer.bool(56, value.applied);
  if (value.refusal !== '') writer.string(66, value.refusal);
  for (const item of value.changes) writer.string(74, item);
  if (value.isArchived) writer.bool(7800, value.isArchived);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const timelineLineFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 975];

export function readTimelineLine(reader: Reader): TimelineLine {
  const value: Draft<TimelineLine> = {
    setId: '',
    revision: 0,
    wallMs: 0,
    actor: '',
    reason: '',
    traceId: '',
    applied: false,
    refusal: '',
    changes: noItems,
    isArchived: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.setId = reader.string('setId');
        break;
      case 16:
        value.revision = reader.uint64('revision');
        break;
      case 24:
        value.wallMs = reader.uint64('wallMs');
        break;
      case 34:
        value.actor = reader.string('actor');
        break;
      case 42:
        value.reason = reader.string('reason');
        break;
      case 50:
        value.traceId = reader.string('traceId');
        break;
      case 56:
        value.applied = reader.bool('applied');
        break;
      case 66:
        value.refusal = reader.string('refusal');
        break;
      case 74:
        value.changes = reader.added('changes', value.changes, reader.string('changes'));
        break;
      case 7800:
        value.isArchived = reader.bool('isArchived');
        break;
      default:
        unknown = reader.skip(tag, timelineLineFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export type SnapshotRecordRecord =
  | { readonly kind: 'header'; readonly value: SnapshotHeader }
  | { readonly kind: 'row'; readonly value: Row }
  | { readonly kind: 'specRevision'; readonly value: SpecRevision }
  | { readonly kind: 'claim'; readonly value: SnapshotClaim }
  | { readonly kind: 'timeline'; readonly value: TimelineLine }
  | { readonly kind: 'end'; readonly value: SnapshotEnd }
  | { readonly kind: 'bucket'; readonly value: Bucket };

/**
 * One record of a store snapshot. The order is: header, spec revisions, rows, claims, buckets,
 * timeline, end.
 */
export interface SnapshotRecord {
  readonly record: SnapshotRecordRecord | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SnapshotRecord of `fields`, with defaults for the rest. */
export function newSnapshotRecord(fields: Partial<SnapshotRecord> = {}): SnapshotRecord {
  const value: SnapshotRecord = {
    record: fields.record,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSnapshotRecord(value: SnapshotRecord): Uint8Array {
  const writer = new Writer();
  writeSnapshotRecord(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSnapshotRecord(bytes: Uint8Array): SnapshotRecord {
  return readSnapshotRecord(new Reader(bytes, 'SnapshotRecord'));
}

export function writeSnapshotRecord(writer: Writer, value: SnapshotRecord): void {
  switch (value.record?.kind) {
    case 'header': {
      const mark = writer.begin(10);
      writeSnapshotHeader(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'row': {
      const mark = writer.begin(18);
      writeRow(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'specRevision': {
      const mark = writer.begin(26);
      writeSpecRevision(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'claim': {
      const mark = writer.begin(34);
      writeSnapshotClaim(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'timeline': {
      const mark = writer.begin(42);
      writeTimelineLine(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'end': {
      const mark = writer.begin(50);
      writeSnapshotEnd(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case 'bucket': {
      const mark = writer.begin(58);
      writeBucket(writer, value.record.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const snapshotRecordFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readSnapshotRecord(reader: Reader): SnapshotRecord {
  const value: Draft<SnapshotRecord> = {
    record: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('header');
        value.record = { kind: 'header', value: readSnapshotHeader(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('row');
        value.record = { kind: 'row', value: readRow(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('specRevision');
        value.record = { kind: 'specRevision', value: readSpecRevision(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('claim');
        value.record = { kind: 'claim', value: readSnapshotClaim(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('timeline');
        value.record = { kind: 'timeline', value: readTimelineLine(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('end');
        value.record = { kind: 'end', value: readSnapshotEnd(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('bucket');
        value.record = { kind: 'bucket', value: readBucket(reader) };
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, snapshotRecordFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SnapshotHeader {
  readonly format: number;
  readonly revision: number;
  readonly clusterMs: number;
  readonly level: number;
  readonly index: number;
  readonly term: number;
  /** Running checksum of all change-set outcomes up to `index`. */
  readonly outcomeSum: number;
  /** Absent before the first step. */
  readonly time: TimeRecord | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SnapshotHeader of `fields`, with defaults for the rest. */
export function newSnapshotHeader(fields: Partial<SnapshotHeader> = {}): SnapshotHeader {
  const value: SnapshotHeader = {
    format: fields.format ?? 0,
    revision: fields.revision ?? 0,
    clusterMs: fields.clusterMs ?? 0,
    level: fields.level ?? 0,
    index: fields.index ?? 0,
    term: fields.term ?? 0,
    outcomeSum: fields.outcomeSum ?? 0,
    time: fields.time,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSnapshotHeader(value: SnapshotHeader): Uint8Array {
  const writer = new Writer();
  writeSnapshotHeader(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSnapshotHeader(bytes: Uint8Array): SnapshotHeader {
  return readSnapshotHeader(new Reader(bytes, 'SnapshotHeader'));
}

export function writeSnapshotHeader(writer: Writer, value: SnapshotHeader): void {
  if (value.format !== 0) writer.uint32(8, value.format, 'SnapshotHeader.format');
  if (value.revision !== 0) writer.uint64(16, value.revision, 'SnapshotHeader.revision');
  if (value.clusterMs !== 0) writer.uint64(24, value.clusterMs, 'SnapshotHeader.clusterMs');
  if (value.level !== 0) writer.uint32(32, value.level, 'SnapshotHeader.level');
  if (value.index !== 0) writer.uint64(40, value.index, 'SnapshotHeader.index');
  if (value.term !== 0) writer.uint64(48, value.term, 'SnapshotHeader.term');
  if (value.outcomeSum !== 0) writer.uint32(56, value.outcomeSum, 'SnapshotHeader.outcomeSum');
  if (value.time !== undefined) {
    const mark = writer.begin(66);
    writeTimeRecord(writer, value.time);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const snapshotHeaderFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];

export function readSnapshotHeader(reader: Reader): SnapshotHeader {
  const value: Draft<SnapshotHeader> = {
    format: 0,
    revision: 0,
    clusterMs: 0,
    level: 0,
    index: 0,
    term: 0,
    outcomeSum: 0,
    time: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.format = reader.uint32('format');
        break;
      case 16:
        value.revision = reader.uint64('revision');
        break;
      case 24:
        value.clusterMs = reader.uint64('clusterMs');
        break;
      case 32:
        value.level = reader.uint32('level');
        break;
      case 40:
        value.index = reader.uint64('index');
        break;
      case 48:
        value.term = reader.uint64('term');
        break;
      case 56:
        value.outcomeSum = reader.uint32('outcomeSum');
        break;
      case 66: {
        const outerEnd = reader.enter('time');
        value.time = readTimeRecord(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, snapshotHeaderFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export type RowObject =
  | { readonly kind: 'cluster'; readonly value: Cluster }
  | { readonly kind: 'node'; readonly value: Node }
  | { readonly kind: 'service'; readonly value: Service }
  | { readonly kind: 'task'; readonly value: Task }
  | { readonly kind: 'network'; readonly value: Network }
  | { readonly kind: 'authority'; readonly value: Authority };

/** An object with the versions of its facets. */
export interface Row {
  readonly object: RowObject | undefined;
  readonly versions: readonly FacetVersion[];
  /** Cluster time of the last change of any facet. */
  readonly updatedAtMs: number;
  readonly previousSpecVersion: number;
  /** Replaces `object` for the tables of level 2 and later. */
  readonly later: Create | undefined;
  /** The version of `ServiceRow.earlier`; 0 = none. Never set below level 8. */
  readonly earlierSpecVersion: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Row of `fields`, with defaults for the rest. */
export function newRow(fields: Partial<Row> = {}): Row {
  const value: Row = {
    object: fields.object,
    versions: fields.versions ?? noItems,
    updatedAtMs: fields.updatedAtMs ?? 0,
    previousSpecVersion: fields.previousSpecVersion ?? 0,
    later: fields.later,
    earlierSpecVersion: fields.earlierSpecVersion ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRow(value: Row): Uint8Array {
  const writer = new Writer();
  writeRow(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRow(bytes: Uint8Array): Row {
  return readRow(new Reader(bytes, 'Row'));
}

export function writeRow(writer: Writer, value: Row): void {
  switch (value.object?.kind) {
    case 'cluster': {
      const mark = writer.begin(10);
      writeCluster(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'node': {
      const mark = writer.begin(18);
      writeNode(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'service': {
      const mark = writer.begin(26);
      writeService(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'task': {
      const mark = writer.begin(34);
      writeTask(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'network': {
      const mark = writer.begin(42);
      writeNetwork(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case 'authority': {
      const mark = writer.begin(50);
      writeAuthority(writer, value.object.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  for (const item of value.versions) {
    const mark = writer.begin(58);
    writeFacetVersion(writer, item);
    writer.finish(mark);
  }
  if (value.updatedAtMs !== 0) writer.uint64(64, value.updatedAtMs, 'Row.updatedAtMs');
  if (value.previousSpecVersion !== 0) writer.uint64(72, value.previousSpecVersion, 'Row.previousSpecVersion');
  if (value.later !== undefined) {
    const mark = writer.begin(82);
    writeCreate(writer, value.later);
    writer.finish(mark);
  }
  if (value.earlierSpecVersion !== 0) writer.uint64(680, value.earlierSpecVersion, 'Row.earlierSpecVersion');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const rowFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 85];

export function readRow(reader: Reader): Row {
  const value: Draft<Row> = {
    object: undefined,
    versions: noItems,
    updatedAtMs: 0,
    previousSpecVersion: 0,
    later: undefined,
    earlierSpecVersion: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('cluster');
        value.object = { kind: 'cluster', value: readCluster(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('node');
        value.object = { kind: 'node', value: readNode(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('service');
        value.object = { kind: 'service', value: readService(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('task');
        value.object = { kind: 'task', value: readTask(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('network');
        value.object = { kind: 'network', value: readNetwork(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('authority');
        value.object = { kind: 'authority', value: readAuthority(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('versions');
        value.versions = reader.added('versions', value.versions, readFacetVersion(reader));
        reader.leave(outerEnd);
        break;
      }
      case 64:
        value.updatedAtMs = reader.uint64('updatedAtMs');
        break;
      case 72:
        value.previousSpecVersion = reader.uint64('previousSpecVersion');
        break;
      case 82: {
        const outerEnd = reader.enter('later');
        value.later = readCreate(reader);
        reader.leave(outerEnd);
        break;
      }
      case 680:
        value.earlierSpecVersion = reader.uint64('earlierSpecVersion');
        break;
      default:
        unknown = reader.skip(tag, rowFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FacetVersion {
  readonly facet: Facet;
  readonly version: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FacetVersion of `fields`, with defaults for the rest. */
export function newFacetVersion(fields: Partial<FacetVersion> = {}): FacetVersion {
  const value: FacetVersion = {
    facet: fields.facet ?? Facet.facetUnspecified,
    version: fields.version ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFacetVersion(value: FacetVersion): Uint8Array {
  const writer = new Writer();
  writeFacetVersion(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFacetVersion(bytes: Uint8Array): FacetVersion {
  return readFacetVersion(new Reader(bytes, 'FacetVersion'));
}

export function writeFacetVersion(writer: Writer, value: FacetVersion): void {
  if (value.facet !== Facet.facetUnspecified) writer.int32(8, value.facet, 'FacetVersion.facet');
  if (value.version !== 0) writer.uint64(16, value.version, 'FacetVersion.version');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const facetVersionFields: readonly number[] = [1, 2];

export function readFacetVersion(reader: Reader): FacetVersion {
  const value: Draft<FacetVersion> = {
    facet: Facet.facetUnspecified,
    version: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.facet = reader.int32('facet') as Facet;
        break;
      case 16:
        value.version = reader.uint64('version');
        break;
      default:
        unknown = reader.skip(tag, facetVersionFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SpecRevision {
  readonly serviceId: string;
  readonly version: number;
  readonly spec: ServiceSpec | undefined;
  /** Cluster time at which the revision was written. */
  readonly writtenAtMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SpecRevision of `fields`, with defaults for the rest. */
export function newSpecRevision(fields: Partial<SpecRevision> = {}): SpecRevision {
  const value: SpecRevision = {
    serviceId: fields.serviceId ?? '',
    version: fields.version ?? 0,
    spec: fields.spec,
    writtenAtMs: fields.writtenAtMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSpecRevision(value: SpecRevision): Uint8Array {
  const writer = new Writer();
  writeSpecRevision(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSpecRevision(bytes: Uint8Array): SpecRevision {
  return readSpecRevision(new Reader(bytes, 'SpecRevision'));
}

export function writeSpecRevision(writer: Writer, value: SpecRevision): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.version !== 0) writer.uint64(16, value.version, 'SpecRevision.version');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeServiceSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.writtenAtMs !== 0) writer.uint64(32, value.writtenAtMs, 'SpecRevision.writtenAtMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const specRevisionFields: readonly number[] = [1, 2, 3, 4];

export function readSpecRevision(reader: Reader): SpecRevision {
  const value: Draft<SpecRevision> = {
    serviceId: '',
    version: 0,
    spec: undefined,
    writtenAtMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      case 16:
        value.version = reader.uint64('version');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readServiceSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 32:
        value.writtenAtMs = reader.uint64('writtenAtMs');
        break;
      default:
        unknown = reader.skip(tag, specRevisionFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SnapshotClaim {
  readonly space: string;
  readonly key: string;
  readonly owner: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SnapshotClaim of `fields`, with defaults for the rest. */
export function newSnapshotClaim(fields: Partial<SnapshotClaim> = {}): SnapshotClaim {
  const value: SnapshotClaim = {
    space: fields.space ?? '',
    key: fields.key ?? '',
    owner: fields.owner ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSnapshotClaim(value: SnapshotClaim): Uint8Array {
  const writer = new Writer();
  writeSnapshotClaim(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSnapshotClaim(bytes: Uint8Array): SnapshotClaim {
  return readSnapshotClaim(new Reader(bytes, 'SnapshotClaim'));
}

export function writeSnapshotClaim(writer: Writer, value: SnapshotClaim): void {
  if (value.space !== '') writer.string(10, value.space);
  if (value.key !== '') writer.string(18, value.key);
  if (value.owner !== '') writer.string(26, value.owner);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const snapshotClaimFields: readonly number[] = [1, 2, 3];

export function readSnapshotClaim(reader: Reader): SnapshotClaim {
  const value: Draft<SnapshotClaim> = {
    space: '',
    key: '',
    owner: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.space = reader.string('space');
        break;
      case 18:
        value.key = reader.string('key');
        break;
      case 26:
        value.owner = reader.string('owner');
        break;
      default:
        unknown = reader.skip(tag, snapshotClaimFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Bucket {
  readonly table: Table;
  readonly name: string;
  readonly version: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Bucket of `fields`, with defaults for the rest. */
export function newBucket(fields: Partial<Bucket> = {}): Bucket {
  const value: Bucket = {
    table: fields.table ?? Table.tableUnspecified,
    name: fields.name ?? '',
    version: fields.version ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBucket(value: Bucket): Uint8Array {
  const writer = new Writer();
  writeBucket(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBucket(bytes: Uint8Array): Bucket {
  return readBucket(new Reader(bytes, 'Bucket'));
}

export function writeBucket(writer: Writer, value: Bucket): void {
  if (value.table !== Table.tableUnspecified) writer.int32(8, value.table, 'Bucket.table');
  if (value.name !== '') writer.string(18, value.name);
  if (value.version !== 0) writer.uint64(24, value.version, 'Bucket.version');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const bucketFields: readonly number[] = [1, 2, 3];

export function readBucket(reader: Reader): Bucket {
  const value: Draft<Bucket> = {
    table: Table.tableUnspecified,
    name: '',
    version: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.table = reader.int32('table') as Table;
        break;
      case 18:
        value.name = reader.string('name');
        break;
      case 24:
        value.version = reader.uint64('version');
        break;
      default:
        unknown = reader.skip(tag, bucketFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SnapshotEnd {
  readonly records: number;
  /** Hash of the whole state, verified when the snapshot is loaded. */
  readonly stateHash: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SnapshotEnd of `fields`, with defaults for the rest. */
export function newSnapshotEnd(fields: Partial<SnapshotEnd> = {}): SnapshotEnd {
  const value: SnapshotEnd = {
    records: fields.records ?? 0,
    stateHash: fields.stateHash ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSnapshotEnd(value: SnapshotEnd): Uint8Array {
  const writer = new Writer();
  writeSnapshotEnd(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSnapshotEnd(bytes: Uint8Array): SnapshotEnd {
  return readSnapshotEnd(new Reader(bytes, 'SnapshotEnd'));
}

export function writeSnapshotEnd(writer: Writer, value: SnapshotEnd): void {
  if (value.records !== 0) writer.uint64(8, value.records, 'SnapshotEnd.records');
  if (value.stateHash !== 0) writer.uint64(16, value.stateHash, 'SnapshotEnd.stateHash');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const snapshotEndFields: readonly number[] = [1, 2];

export function readSnapshotEnd(reader: Reader): SnapshotEnd {
  const value: Draft<SnapshotEnd> = {
    records: 0,
    stateHash: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.records = reader.uint64('records');
        break;
      case 16:
        value.stateHash = reader.uint64('stateHash');
        break;
      default:
        unknown = reader.skip(tag, snapshotEndFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
