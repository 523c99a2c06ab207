// Generated from proto/moves.proto by `npm run generate`: change that, not this.
import { type Draft, noEntries, Reader, Writer } from './wire.ts';

/** The request of both streams. A node refuses it if its copy's record is newer. */
export interface MoveEndRequest {
  readonly name: string;
  /** Of the volume's home, which is the source. */
  readonly lineage: string;
  readonly generation: number;
  /** The destination may replace a copy that is not stale. */
  readonly overwrite: boolean;
  /** The tasks are stopped already, so the move ends another job on the copy and does not wait for it. */
  readonly urgent: boolean;
  /** See `VolumeHome.had_data`. */
  readonly hadData: boolean;
  /** Set for a conversion, which has one stream without data: the pair, and the copy to fill. */
  readonly pairId: string;
  readonly copyId: string;
  readonly toPlain: boolean;
  /** For the destination: what this volume and those before it need. See `InspectVolumesRequest`. */
  readonly wantedBytes: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A MoveEndRequest of `fields`, with defaults for the rest. */
export function newMoveEndRequest(fields: Partial<MoveEndRequest> = {}): MoveEndRequest {
  const value: MoveEndRequest = {
    name: fields.name ?? '',
    lineage: fields.lineage ?? '',
    generation: fields.generation ?? 0,
    overwrite: fields.overwrite ?? false,
    urgent: fields.urgent ?? false,
    hadData: fields.hadData ?? false,
    pairId: fields.pairId ?? '',
    copyId: fields.copyId ?? '',
    toPlain: fields.toPlain ?? false,
    wantedBytes: fields.wantedBytes ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMoveEndRequest(value: MoveEndRequest): Uint8Array {
  const writer = new Writer();
  writeMoveEndRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMoveEndRequest(bytes: Uint8Array): MoveEndRequest {
  return readMoveEndRequest(new Reader(bytes, 'MoveEndRequest'));
}

export function writeMoveEndRequest(writer: Writer, value: MoveEndRequest): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.lineage !== '') writer.string(18, value.lineage);
  if (value.generation !== 0) writer.uint64(24, value.generation, 'MoveEndRequest.generation');
  if (value.overwrite) writer.bool(32, value.overwrite);
  if (value.urgent) writer.bool(40, value.urgent);
  if (value.hadData) writer.bool(1120, value.hadData);
  if (value.pairId !== '') writer.string(2522, value.pairId);
  if (value.copyId !== '') writer.string(2530, value.copyId);
  if (value.toPlain) writer.bool(2536, value.toPlain);
  if (value.wantedBytes !== 0) writer.uint64(2544, value.wantedBytes, 'MoveEndRequest.wantedBytes');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const moveEndRequestFields: readonly number[] = [1, 2, 3, 4, 5, 140, 315, 316, 317, 318];

export function readMoveEndRequest(reader: Reader): MoveEndRequest {
  const value: Draft<MoveEndRequest> = {
    name: '',
    lineage: '',
    generation: 0,
    overwrite: false,
    urgent: false,
    hadData: false,
    pairId: '',
    copyId: '',
    toPlain: false,
    wantedBytes: 0,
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
        value.overwrite = reader.bool('overwrite');
        break;
      case 40:
        value.urgent = reader.bool('urgent');
        break;
      case 1120:
        value.hadData = reader.bool('hadData');
        break;
      case 2522:
        value.pairId = reader.string('pairId');
        break;
      case 2530:
        value.copyId = reader.string('copyId');
        break;
      case 2536:
        value.toPlain = reader.bool('toPlain');
        break;
      case 2544:
        value.wantedBytes = reader.uint64('wantedBytes');
        break;
      default:
        unknown = reader.skip(tag, moveEndRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A node's first message. */
export interface MoveReady {
  /** The node has a volume of that name. */
  readonly exists: boolean;
  readonly empty: boolean;
  /** Allocated bytes of the node's copy. */
  readonly sizeBytes: number;
  /** See `InspectVolumesResponse`. */
  readonly freeBytes: number;
  readonly idMapping: string;
  /** The engine's labels of the volume. */
  readonly labels: ReadonlyMap<string, string>;
  /** Of the node's copy. */
  readonly inodes: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A MoveReady of `fields`, with defaults for the rest. */
export function newMoveReady(fields: Partial<MoveReady> = {}): MoveReady {
  const value: MoveReady = {
    exists: fields.exists ?? false,
    empty: fields.empty ?? false,
    sizeBytes: fields.sizeBytes ?? 0,
    freeBytes: fields.freeBytes ?? 0,
    idMapping: fields.idMapping ?? '',
    labels: fields.labels ?? noEntries,
    inodes: fields.inodes ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMoveReady(value: MoveReady): Uint8Array {
  const writer = new Writer();
  writeMoveReady(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMoveReady(bytes: Uint8Array): MoveReady {
  return readMoveReady(new Reader(bytes, 'MoveReady'));
}

export function writeMoveReady(writer: Writer, value: MoveReady): void {
  if (value.exists) writer.bool(8, value.exists);
  if (value.empty) writer.bool(16, value.empty);
  if (value.sizeBytes !== 0) writer.uint64(24, value.sizeBytes, 'MoveReady.sizeBytes');
  if (value.freeBytes !== 0) writer.uint64(32, value.freeBytes, 'MoveReady.freeBytes');
  if (value.idMapping !== '') writer.string(42, value.idMapping);
  writer.stringMap(50, value.labels);
  if (value.inodes !== 0) writer.uint64(56, value.inodes, 'MoveReady.inodes');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const moveReadyFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readMoveReady(reader: Reader): MoveReady {
  const value: Draft<MoveReady> = {
    exists: false,
    empty: false,
    sizeBytes: 0,
    freeBytes: 0,
    idMapping: '',
    labels: noEntries,
    inodes: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.exists = reader.bool('exists');
        break;
      case 16:
        value.empty = reader.bool('empty');
        break;
      case 24:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 32:
        value.freeBytes = reader.uint64('freeBytes');
        break;
      case 42:
        value.idMapping = reader.string('idMapping');
        break;
      case 50:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 56:
        value.inodes = reader.uint64('inodes');
        break;
      default:
        unknown = reader.skip(tag, moveReadyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The leader starts a pass with this message to both nodes. Each then sends data, and an end frame once it has finished. */
export interface MovePass {
  /** Counts from 1 on each stream. */
  readonly number: number;
  /** The tasks have ended, and the source seals its copy. */
  readonly last: boolean;
  /** The destination has content of unknown age. */
  readonly comparesAll: boolean;
  /** The bytes that the pass is expected to send; 0 if unknown. */
  readonly totalBytes: number;
  /** The labels with which the destination creates the volume. */
  readonly labels: ReadonlyMap<string, string>;
  /** How much the destination's copy is expected to grow. */
  readonly roomBytes: number;
  readonly roomInodes: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A MovePass of `fields`, with defaults for the rest. */
export function newMovePass(fields: Partial<MovePass> = {}): MovePass {
  const value: MovePass = {
    number: fields.number ?? 0,
    last: fields.last ?? false,
    comparesAll: fields.comparesAll ?? false,
    totalBytes: fields.totalBytes ?? 0,
    labels: fields.labels ?? noEntries,
    roomBytes: fields.roomBytes ?? 0,
    roomInodes: fields.roomInodes ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMovePass(value: MovePass): Uint8Array {
  const writer = new Writer();
  writeMovePass(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMovePass(bytes: Uint8Array): MovePass {
  return readMovePass(new Reader(bytes, 'MovePass'));
}

export function writeMovePass(writer: Writer, value: MovePass): void {
  if (value.number !== 0) writer.uint32(8, value.number, 'MovePass.number');
  if (value.last) writer.bool(16, value.last);
  if (value.comparesAll) writer.bool(24, value.comparesAll);
  if (value.totalBytes !== 0) writer.uint64(32, value.totalBytes, 'MovePass.totalBytes');
  writer.stringMap(42, value.labels);
  if (value.roomBytes !== 0) writer.uint64(48, value.roomBytes, 'MovePass.roomBytes');
  if (value.roomInodes !== 0) writer.uint64(56, value.roomInodes, 'MovePass.roomInodes');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const movePassFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readMovePass(reader: Reader): MovePass {
  const value: Draft<MovePass> = {
    number: 0,
    last: false,
    comparesAll: false,
    totalBytes: 0,
    labels: noEntries,
    roomBytes: 0,
    roomInodes: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.number = reader.uint32('number');
        break;
      case 16:
        value.last = reader.bool('last');
        break;
      case 24:
        value.comparesAll = reader.bool('comparesAll');
        break;
      case 32:
        value.totalBytes = reader.uint64('totalBytes');
        break;
      case 42:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 48:
        value.roomBytes = reader.uint64('roomBytes');
        break;
      case 56:
        value.roomInodes = reader.uint64('roomInodes');
        break;
      default:
        unknown = reader.skip(tag, movePassFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
