// Generated from proto/volumes.proto by `npm run generate`: change that, not this.
import {
  type Assignment,
  readAssignment,
  writeAssignment,
} from './dispatcher.ts';
import {
  type CopyRecord,
  readCopyRecord,
  readVolumeCopy,
  type VolumeCopy,
  writeCopyRecord,
  writeVolumeCopy,
} from './objects.ts';
import { type Draft, noBytes, noItems, Reader, Writer } from './wire.ts';

export interface VolumeNames {
  readonly names: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VolumeNames of `fields`, with defaults for the rest. */
export function newVolumeNames(fields: Partial<VolumeNames> = {}): VolumeNames {
  const value: VolumeNames = {
    names: fields.names ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVolumeNames(value: VolumeNames): Uint8Array {
  const writer = new Writer();
  writeVolumeNames(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVolumeNames(bytes: Uint8Array): VolumeNames {
  return readVolumeNames(new Reader(bytes, 'VolumeNames'));
}

export function writeVolumeNames(writer: Writer, value: VolumeNames): void {
  for (const item of value.names) writer.string(10, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const volumeNamesFields: readonly number[] = [1];

export function readVolumeNames(reader: Reader): VolumeNames {
  const value: Draft<VolumeNames> = {
    names: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.names = reader.added('names', value.names, reader.string('names'));
        break;
      default:
        unknown = reader.skip(tag, volumeNamesFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SpareCheckpointsRequest {
  /** If the response lists this checkpoint, its record has been ended. */
  readonly giveUp: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SpareCheckpointsRequest of `fields`, with defaults for the rest. */
export function newSpareCheckpointsRequest(fields: Partial<SpareCheckpointsRequest> = {}): SpareCheckpointsRequest {
  const value: SpareCheckpointsRequest = {
    giveUp: fields.giveUp ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSpareCheckpointsRequest(value: SpareCheckpointsRequest): Uint8Array {
  const writer = new Writer();
  writeSpareCheckpointsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSpareCheckpointsRequest(bytes: Uint8Array): SpareCheckpointsRequest {
  return readSpareCheckpointsRequest(new Reader(bytes, 'SpareCheckpointsRequest'));
}

export function writeSpareCheckpointsRequest(writer: Writer, value: SpareCheckpointsRequest): void {
  if (value.giveUp !== '') writer.string(10, value.giveUp);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const spareCheckpointsRequestFields: readonly number[] = [1];

export function readSpareCheckpointsRequest(reader: Reader): SpareCheckpointsRequest {
  const value: Draft<SpareCheckpointsRequest> = {
    giveUp: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.giveUp = reader.string('giveUp');
        break;
      default:
        unknown = reader.skip(tag, spareCheckpointsRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CheckpointIds {
  readonly ids: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CheckpointIds of `fields`, with defaults for the rest. */
export function newCheckpointIds(fields: Partial<CheckpointIds> = {}): CheckpointIds {
  const value: CheckpointIds = {
    ids: fields.ids ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCheckpointIds(value: CheckpointIds): Uint8Array {
  const writer = new Writer();
  writeCheckpointIds(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCheckpointIds(bytes: Uint8Array): CheckpointIds {
  return readCheckpointIds(new Reader(bytes, 'CheckpointIds'));
}

export function writeCheckpointIds(writer: Writer, value: CheckpointIds): void {
  for (const item of value.ids) writer.string(10, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checkpointIdsFields: readonly number[] = [1];

export function readCheckpointIds(reader: Reader): CheckpointIds {
  const value: Draft<CheckpointIds> = {
    ids: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.ids = reader.added('ids', value.ids, reader.string('ids'));
        break;
      default:
        unknown = reader.skip(tag, checkpointIdsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportRemovalRequest {
  readonly name: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportRemovalRequest of `fields`, with defaults for the rest. */
export function newReportRemovalRequest(fields: Partial<ReportRemovalRequest> = {}): ReportRemovalRequest {
  const value: ReportRemovalRequest = {
    name: fields.name ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportRemovalRequest(value: ReportRemovalRequest): Uint8Array {
  const writer = new Writer();
  writeReportRemovalRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportRemovalRequest(bytes: Uint8Array): ReportRemovalRequest {
  return readReportRemovalRequest(new Reader(bytes, 'ReportRemovalRequest'));
}

export function writeReportRemovalRequest(writer: Writer, value: ReportRemovalRequest): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportRemovalRequestFields: readonly number[] = [1];

export function readReportRemovalRequest(reader: Reader): ReportRemovalRequest {
  const value: Draft<ReportRemovalRequest> = {
    name: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      default:
        unknown = reader.skip(tag, reportRemovalRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReportRemovalResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReportRemovalResponse of `fields`, with defaults for the rest. */
export function newReportRemovalResponse(fields: Partial<ReportRemovalResponse> = {}): ReportRemovalResponse {
  const value: ReportRemovalResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReportRemovalResponse(value: ReportRemovalResponse): Uint8Array {
  const writer = new Writer();
  writeReportRemovalResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReportRemovalResponse(bytes: Uint8Array): ReportRemovalResponse {
  return readReportRemovalResponse(new Reader(bytes, 'ReportRemovalResponse'));
}

export function writeReportRemovalResponse(writer: Writer, value: ReportRemovalResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reportRemovalResponseFields: readonly number[] = [];

export function readReportRemovalResponse(reader: Reader): ReportRemovalResponse {
  const value: Draft<ReportRemovalResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, reportRemovalResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ChecksumCopyRequest {
  readonly copyId: string;
  /** Each is a multiple of 4 KiB. */
  readonly offsetBytes: number;
  readonly chunkBytes: number;
  readonly chunks: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ChecksumCopyRequest of `fields`, with defaults for the rest. */
export function newChecksumCopyRequest(fields: Partial<ChecksumCopyRequest> = {}): ChecksumCopyRequest {
  const value: ChecksumCopyRequest = {
    copyId: fields.copyId ?? '',
    offsetBytes: fields.offsetBytes ?? 0,
    chunkBytes: fields.chunkBytes ?? 0,
    chunks: fields.chunks ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeChecksumCopyRequest(value: ChecksumCopyRequest): Uint8Array {
  const writer = new Writer();
  writeChecksumCopyRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeChecksumCopyRequest(bytes: Uint8Array): ChecksumCopyRequest {
  return readChecksumCopyRequest(new Reader(bytes, 'ChecksumCopyRequest'));
}

export function writeChecksumCopyRequest(writer: Writer, value: ChecksumCopyRequest): void {
  if (value.copyId !== '') writer.string(10, value.copyId);
  if (value.offsetBytes !== 0) writer.uint64(16, value.offsetBytes, 'ChecksumCopyRequest.offsetBytes');
  if (value.chunkBytes !== 0) writer.uint32(24, value.chunkBytes, 'ChecksumCopyRequest.chunkBytes');
  if (value.chunks !== 0) writer.uint32(32, value.chunks, 'ChecksumCopyRequest.chunks');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checksumCopyRequestFields: readonly number[] = [1, 2, 3, 4];

export function readChecksumCopyRequest(reader: Reader): ChecksumCopyRequest {
  const value: Draft<ChecksumCopyRequest> = {
    copyId: '',
    offsetBytes: 0,
    chunkBytes: 0,
    chunks: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.copyId = reader.string('copyId');
        break;
      case 16:
        value.offsetBytes = reader.uint64('offsetBytes');
        break;
      case 24:
        value.chunkBytes = reader.uint32('chunkBytes');
        break;
      case 32:
        value.chunks = reader.uint32('chunks');
        break;
      default:
        unknown = reader.skip(tag, checksumCopyRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ChecksumCopyResponse {
  /** The CRC-32 of each chunk, in four bytes. */
  readonly checksums: Uint8Array;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ChecksumCopyResponse of `fields`, with defaults for the rest. */
export function newChecksumCopyResponse(fields: Partial<ChecksumCopyResponse> = {}): ChecksumCopyResponse {
  const value: ChecksumCopyResponse = {
    checksums: fields.checksums ?? noBytes,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeChecksumCopyResponse(value: ChecksumCopyResponse): Uint8Array {
  const writer = new Writer();
  writeChecksumCopyResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeChecksumCopyResponse(bytes: Uint8Array): ChecksumCopyResponse {
  return readChecksumCopyResponse(new Reader(bytes, 'ChecksumCopyResponse'));
}

export function writeChecksumCopyResponse(writer: Writer, value: ChecksumCopyResponse): void {
  if (value.checksums.length > 0) writer.bytes(10, value.checksums);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checksumCopyResponseFields: readonly number[] = [1];

export function readChecksumCopyResponse(reader: Reader): ChecksumCopyResponse {
  const value: Draft<ChecksumCopyResponse> = {
    checksums: noBytes,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.checksums = reader.bytes('checksums');
        break;
      default:
        unknown = reader.skip(tag, checksumCopyResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PullImageRequest {
  readonly assignment: Assignment | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PullImageRequest of `fields`, with defaults for the rest. */
export function newPullImageRequest(fields: Partial<PullImageRequest> = {}): PullImageRequest {
  const value: PullImageRequest = {
    assignment: fields.assignment,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePullImageRequest(value: PullImageRequest): Uint8Array {
  const writer = new Writer();
  writePullImageRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePullImageRequest(bytes: Uint8Array): PullImageRequest {
  return readPullImageRequest(new Reader(bytes, 'PullImageRequest'));
}

export function writePullImageRequest(writer: Writer, value: PullImageRequest): void {
  if (value.assignment !== undefined) {
    const mark = writer.begin(10);
    writeAssignment(writer, value.assignment);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pullImageRequestFields: readonly number[] = [1];

export function readPullImageRequest(reader: Reader): PullImageRequest {
  const value: Draft<PullImageRequest> = {
    assignment: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('assignment');
        value.assignment = readAssignment(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, pullImageRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PullImageResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PullImageResponse of `fields`, with defaults for the rest. */
export function newPullImageResponse(fields: Partial<PullImageResponse> = {}): PullImageResponse {
  const value: PullImageResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePullImageResponse(value: PullImageResponse): Uint8Array {
  const writer = new Writer();
  writePullImageResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePullImageResponse(bytes: Uint8Array): PullImageResponse {
  return readPullImageResponse(new Reader(bytes, 'PullImageResponse'));
}

export function writePullImageResponse(writer: Writer, value: PullImageResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pullImageResponseFields: readonly number[] = [];

export function readPullImageResponse(reader: Reader): PullImageResponse {
  const value: Draft<PullImageResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, pullImageResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface InspectVolumesRequest {
  /** Volume names or host paths. Empty for all that the node's inventory has or would have. */
  readonly names: readonly string[];
  /** Also walk the directories, which fills `CopyDetails.usage`. */
  readonly measure: boolean;
  /** Also fill `CopyDetails.digest`. */
  readonly digest: boolean;
  /** `free_bytes` is at least this, if the node can free that much. */
  readonly wantedBytes: number;
  /** Also look for a database in each copy, as the inventory does. */
  readonly contents: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A InspectVolumesRequest of `fields`, with defaults for the rest. */
export function newInspectVolumesRequest(fields: Partial<InspectVolumesRequest> = {}): InspectVolumesRequest {
  const value: InspectVolumesRequest = {
    names: fields.names ?? noItems,
    measure: fields.measure ?? false,
    digest: fields.digest ?? false,
    wantedBytes: fields.wantedBytes ?? 0,
    contents: fields.contents ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeInspectVolumesRequest(value: InspectVolumesRequest): Uint8Array {
  const writer = new Writer();
  writeInspectVolumesRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeInspectVolumesRequest(bytes: Uint8Array): InspectVolumesRequest {
  return readInspectVolumesRequest(new Reader(bytes, 'InspectVolumesRequest'));
}

export function writeInspectVolumesRequest(writer: Writer, value: InspectVolumesRequest): void {
  for (const item of value.names) writer.string(10, item);
  if (value.measure) writer.bool(16, value.measure);
  if (value.digest) writer.bool(1200, value.digest);
  if (value.wantedBytes !== 0) writer.uint64(1208, value.wantedBytes, 'InspectVolumesRequest.wantedBytes');
  if (value.contents) writer.bool(1216, value.contents);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const inspectVolumesRequestFields: readonly number[] = [1, 2, 150, 151, 152];

export function readInspectVolumesRequest(reader: Reader): InspectVolumesRequest {
  const value: Draft<InspectVolumesRequest> = {
    names: noItems,
    measure: false,
    digest: false,
    wantedBytes: 0,
    contents: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.names = reader.added('names', value.names, reader.string('names'));
        break;
      case 16:
        value.measure = reader.bool('measure');
        break;
      case 1200:
        value.digest = reader.bool('digest');
        break;
      case 1208:
        value.wantedBytes = reader.uint64('wantedBytes');
        break;
      case 1216:
        value.contents = reader.bool('contents');
        break;
      default:
        unknown = reader.skip(tag, inspectVolumesRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface InspectVolumesResponse {
  /** A name that the node does not have is left out. */
  readonly copies: readonly CopyDetails[];
  /** Of the file system that holds the engine's volumes. */
  readonly freeBytes: number;
  /** The engine's user namespace mapping in a form that is equal on nodes with the same mapping. Empty without one. */
  readonly idMapping: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A InspectVolumesResponse of `fields`, with defaults for the rest. */
export function newInspectVolumesResponse(fields: Partial<InspectVolumesResponse> = {}): InspectVolumesResponse {
  const value: InspectVolumesResponse = {
    copies: fields.copies ?? noItems,
    freeBytes: fields.freeBytes ?? 0,
    idMapping: fields.idMapping ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeInspectVolumesResponse(value: InspectVolumesResponse): Uint8Array {
  const writer = new Writer();
  writeInspectVolumesResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeInspectVolumesResponse(bytes: Uint8Array): InspectVolumesResponse {
  return readInspectVolumesResponse(new Reader(bytes, 'InspectVolumesResponse'));
}

export function writeInspectVolumesResponse(writer: Writer, value: InspectVolumesResponse): void {
  for (const item of value.copies) {
    const mark = writer.begin(10);
    writeCopyDetails(writer, item);
    writer.finish(mark);
  }
  if (value.freeBytes !== 0) writer.uint64(16, value.freeBytes, 'InspectVolumesResponse.freeBytes');
  if (value.idMapping !== '') writer.string(26, value.idMapping);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const inspectVolumesResponseFields: readonly number[] = [1, 2, 3];

export function readInspectVolumesResponse(reader: Reader): InspectVolumesResponse {
  const value: Draft<InspectVolumesResponse> = {
    copies: noItems,
    freeBytes: 0,
    idMapping: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('copies');
        value.copies = reader.added('copies', value.copies, readCopyDetails(reader));
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.freeBytes = reader.uint64('freeBytes');
        break;
      case 26:
        value.idMapping = reader.string('idMapping');
        break;
      default:
        unknown = reader.skip(tag, inspectVolumesResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CopyDetails {
  readonly copy: VolumeCopy | undefined;
  /** Absent unless it was asked for and the walk ended in time. */
  readonly usage: CopyUsage | undefined;
  /** The move, backup or restore that holds the copy at the moment. */
  readonly activity: CopyActivity | undefined;
  /** The id of the preview that has created the copy, or empty. */
  readonly previewId: string;
  /** Absent unless it was asked for and the node could read the files in time. */
  readonly digest: CopyDigest | undefined;
  /** Oldest first. */
  readonly replaced: readonly ReplacedContent[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CopyDetails of `fields`, with defaults for the rest. */
export function newCopyDetails(fields: Partial<CopyDetails> = {}): CopyDetails {
  const value: CopyDetails = {
    copy: fields.copy,
    usage: fields.usage,
    activity: fields.activity,
    previewId: fields.previewId ?? '',
    digest: fields.digest,
    replaced: fields.replaced ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCopyDetails(value: CopyDetails): Uint8Array {
  const writer = new Writer();
  writeCopyDetails(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCopyDetails(bytes: Uint8Array): CopyDetails {
  return readCopyDetails(new Reader(bytes, 'CopyDetails'));
}

export function writeCopyDetails(writer: Writer, value: CopyDetails): void {
  if (value.copy !== undefined) {
    const mark = writer.begin(10);
    writeVolumeCopy(writer, value.copy);
    writer.finish(mark);
  }
  if (value.usage !== undefined) {
    const mark = writer.begin(18);
    writeCopyUsage(writer, value.usage);
    writer.finish(mark);
  }
  if (value.activity !== undefined) {
    const mark = writer.begin(26);
    writeCopyActivity(writer, value.activity);
    writer.finish(mark);
  }
  if (value.previewId !== '') writer.string(1082, value.previewId);
  if (value.digest !== undefined) {
    const mark = writer.begin(1202);
    writeCopyDigest(writer, value.digest);
    writer.finish(mark);
  }
  for (const item of value.replaced) {
    const mark = writer.begin(1522);
    writeReplacedContent(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const copyDetailsFields: readonly number[] = [1, 2, 3, 135, 150, 190];

export function readCopyDetails(reader: Reader): CopyDetails {
  const value: Draft<CopyDetails> = {
    copy: undefined,
    usage: undefined,
    activity: undefined,
    previewId: '',
    digest: undefined,
    replaced: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('copy');
        value.copy = readVolumeCopy(reader);
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('usage');
        value.usage = readCopyUsage(reader);
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('activity');
        value.activity = readCopyActivity(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1082:
        value.previewId = reader.string('previewId');
        break;
      case 1202: {
        const outerEnd = reader.enter('digest');
        value.digest = readCopyDigest(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1522: {
        const outerEnd = reader.enter('replaced');
        value.replaced = reader.added('replaced', value.replaced, readReplacedContent(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, copyDetailsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What a copy held before a restore or an import. The node keeps it beside the copy. */
export interface ReplacedContent {
  /** When it was replaced, in UTC, such as `20260301-023000`. */
  readonly id: string;
  /** As in `CopyDetails`. */
  readonly usage: CopyUsage | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReplacedContent of `fields`, with defaults for the rest. */
export function newReplacedContent(fields: Partial<ReplacedContent> = {}): ReplacedContent {
  const value: ReplacedContent = {
    id: fields.id ?? '',
    usage: fields.usage,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReplacedContent(value: ReplacedContent): Uint8Array {
  const writer = new Writer();
  writeReplacedContent(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReplacedContent(bytes: Uint8Array): ReplacedContent {
  return readReplacedContent(new Reader(bytes, 'ReplacedContent'));
}

export function writeReplacedContent(writer: Writer, value: ReplacedContent): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.usage !== undefined) {
    const mark = writer.begin(18);
    writeCopyUsage(writer, value.usage);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const replacedContentFields: readonly number[] = [1, 2];

export function readReplacedContent(reader: Reader): ReplacedContent {
  const value: Draft<ReplacedContent> = {
    id: '',
    usage: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18: {
        const outerEnd = reader.enter('usage');
        value.usage = readCopyUsage(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, replacedContentFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CopyDigest {
  /** Equal on nodes that have the same content. */
  readonly hash: string;
  /** False for a directory that holds nothing but directories. */
  readonly hasFiles: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CopyDigest of `fields`, with defaults for the rest. */
export function newCopyDigest(fields: Partial<CopyDigest> = {}): CopyDigest {
  const value: CopyDigest = {
    hash: fields.hash ?? '',
    hasFiles: fields.hasFiles ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCopyDigest(value: CopyDigest): Uint8Array {
  const writer = new Writer();
  writeCopyDigest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCopyDigest(bytes: Uint8Array): CopyDigest {
  return readCopyDigest(new Reader(bytes, 'CopyDigest'));
}

export function writeCopyDigest(writer: Writer, value: CopyDigest): void {
  if (value.hash !== '') writer.string(10, value.hash);
  if (value.hasFiles) writer.bool(16, value.hasFiles);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const copyDigestFields: readonly number[] = [1, 2];

export function readCopyDigest(reader: Reader): CopyDigest {
  const value: Draft<CopyDigest> = {
    hash: '',
    hasFiles: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.hash = reader.string('hash');
        break;
      case 16:
        value.hasFiles = reader.bool('hasFiles');
        break;
      default:
        unknown = reader.skip(tag, copyDigestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CopyUsage {
  /** Allocated bytes. A file with several links counts once. */
  readonly sizeBytes: number;
  readonly files: number;
  /** The latest ctime of any entry, on the node's clock. */
  readonly changedAtMs: number;
  /** True for a sealed copy that something has written to since it was sealed. */
  readonly changedSinceSeal: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CopyUsage of `fields`, with defaults for the rest. */
export function newCopyUsage(fields: Partial<CopyUsage> = {}): CopyUsage {
  const value: CopyUsage = {
    sizeBytes: fields.sizeBytes ?? 0,
    files: fields.files ?? 0,
    changedAtMs: fields.changedAtMs ?? 0,
    changedSinceSeal: fields.changedSinceSeal ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCopyUsage(value: CopyUsage): Uint8Array {
  const writer = new Writer();
  writeCopyUsage(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCopyUsage(bytes: Uint8Array): CopyUsage {
  return readCopyUsage(new Reader(bytes, 'CopyUsage'));
}

export function writeCopyUsage(writer: Writer, value: CopyUsage): void {
  if (value.sizeBytes !== 0) writer.uint64(8, value.sizeBytes, 'CopyUsage.sizeBytes');
  if (value.files !== 0) writer.uint64(16, value.files, 'CopyUsage.files');
  if (value.changedAtMs !== 0) writer.uint64(24, value.changedAtMs, 'CopyUsage.changedAtMs');
  if (value.changedSinceSeal) writer.bool(32, value.changedSinceSeal);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const copyUsageFields: readonly number[] = [1, 2, 3, 4];

export function readCopyUsage(reader: Reader): CopyUsage {
  const value: Draft<CopyUsage> = {
    sizeBytes: 0,
    files: 0,
    changedAtMs: 0,
    changedSinceSeal: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 16:
        value.files = reader.uint64('files');
        break;
      case 24:
        value.changedAtMs = reader.uint64('changedAtMs');
        break;
      case 32:
        value.changedSinceSeal = reader.bool('changedSinceSeal');
        break;
      default:
        unknown = reader.skip(tag, copyUsageFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CopyActivity {
  /** For users, such as `copying, pass 2`. */
  readonly text: string;
  readonly doneBytes: number;
  /** 0 if unknown. */
  readonly totalBytes: number;
  /** A backup waits for another restic's lock. */
  readonly isWaiting: boolean;
  /** A restore or a removal cancels it. */
  readonly isBackup: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CopyActivity of `fields`, with defaults for the rest. */
export function newCopyActivity(fields: Partial<CopyActivity> = {}): CopyActivity {
  const value: CopyActivity = {
    text: fields.text ?? '',
    doneBytes: fields.doneBytes ?? 0,
    totalBytes: fields.totalBytes ?? 0,
    isWaiting: fields.isWaiting ?? false,
    isBackup: fields.isBackup ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCopyActivity(value: CopyActivity): Uint8Array {
  const writer = new Writer();
  writeCopyActivity(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCopyActivity(bytes: Uint8Array): CopyActivity {
  return readCopyActivity(new Reader(bytes, 'CopyActivity'));
}

export function writeCopyActivity(writer: Writer, value: CopyActivity): void {
  if (value.text !== '') writer.string(10, value.text);
  if (value.doneBytes !== 0) writer.uint64(16, value.doneBytes, 'CopyActivity.doneBytes');
  if (value.totalBytes !== 0) writer.uint64(24, value.totalBytes, 'CopyActivity.totalBytes');
  if (value.isWaiting) writer.bool(2240, value.isWaiting);
  if (value.isBackup) writer.bool(7696, value.isBackup);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const copyActivityFields: readonly number[] = [1, 2, 3, 280, 962];

export function readCopyActivity(reader: Reader): CopyActivity {
  const value: Draft<CopyActivity> = {
    text: '',
    doneBytes: 0,
    totalBytes: 0,
    isWaiting: false,
    isBackup: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.text = reader.string('text');
        break;
      case 16:
        value.doneBytes = reader.uint64('doneBytes');
        break;
      case 24:
        value.totalBytes = reader.uint64('totalBytes');
        break;
      case 2240:
        value.isWaiting = reader.bool('isWaiting');
        break;
      case 7696:
        value.isBackup = reader.bool('isBackup');
        break;
      default:
        unknown = reader.skip(tag, copyActivityFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface MarkVolumeRequest {
  readonly name: string;
  readonly lineage: string;
  readonly generation: number;
  /** See `VolumeHome.had_data`. */
  readonly hadData: boolean;
  /** See `AssignedVolume.pair_id`. */
  readonly pairId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A MarkVolumeRequest of `fields`, with defaults for the rest. */
export function newMarkVolumeRequest(fields: Partial<MarkVolumeRequest> = {}): MarkVolumeRequest {
  const value: MarkVolumeRequest = {
    name: fields.name ?? '',
    lineage: fields.lineage ?? '',
    generation: fields.generation ?? 0,
    hadData: fields.hadData ?? false,
    pairId: fields.pairId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMarkVolumeRequest(value: MarkVolumeRequest): Uint8Array {
  const writer = new Writer();
  writeMarkVolumeRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMarkVolumeRequest(bytes: Uint8Array): MarkVolumeRequest {
  return readMarkVolumeRequest(new Reader(bytes, 'MarkVolumeRequest'));
}

export function writeMarkVolumeRequest(writer: Writer, value: MarkVolumeRequest): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.lineage !== '') writer.string(18, value.lineage);
  if (value.generation !== 0) writer.uint64(24, value.generation, 'MarkVolumeRequest.generation');
  if (value.hadData) writer.bool(1120, value.hadData);
  if (value.pairId !== '') writer.string(2522, value.pairId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const markVolumeRequestFields: readonly number[] = [1, 2, 3, 140, 315];

export function readMarkVolumeRequest(reader: Reader): MarkVolumeRequest {
  const value: Draft<MarkVolumeRequest> = {
    name: '',
    lineage: '',
    generation: 0,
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
      case 1120:
        value.hadData = reader.bool('hadData');
        break;
      case 2522:
        value.pairId = reader.string('pairId');
        break;
      default:
        unknown = reader.skip(tag, markVolumeRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface MarkVolumeResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A MarkVolumeResponse of `fields`, with defaults for the rest. */
export function newMarkVolumeResponse(fields: Partial<MarkVolumeResponse> = {}): MarkVolumeResponse {
  const value: MarkVolumeResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMarkVolumeResponse(value: MarkVolumeResponse): Uint8Array {
  const writer = new Writer();
  writeMarkVolumeResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMarkVolumeResponse(bytes: Uint8Array): MarkVolumeResponse {
  return readMarkVolumeResponse(new Reader(bytes, 'MarkVolumeResponse'));
}

export function writeMarkVolumeResponse(writer: Writer, value: MarkVolumeResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const markVolumeResponseFields: readonly number[] = [];

export function readMarkVolumeResponse(reader: Reader): MarkVolumeResponse {
  const value: Draft<MarkVolumeResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, markVolumeResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RemoveVolumeRequest {
  readonly name: string;
  /**
   * Remove the copy only if it is incoming, or sealed and unchanged since, and has this lineage and at most this generation.
   * Absent when a person named the copy.
   */
  readonly onlyStale: CopyRecord | undefined;
  /** Remove the copy only if it still has this record. An empty record stands for none. */
  readonly onlyRecord: CopyRecord | undefined;
  /** If set, remove the copy only if this preview has created it. */
  readonly onlyPreviewId: string;
  /** The caller is about to give up this pair. The node makes the checks of a removal, and keeps the data. */
  readonly pairId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RemoveVolumeRequest of `fields`, with defaults for the rest. */
export function newRemoveVolumeRequest(fields: Partial<RemoveVolumeRequest> = {}): RemoveVolumeRequest {
  const value: RemoveVolumeRequest = {
    name: fields.name ?? '',
    onlyStale: fields.onlyStale,
    onlyRecord: fields.onlyRecord,
    onlyPreviewId: fields.onlyPreviewId ?? '',
    pairId: fields.pairId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRemoveVolumeRequest(value: RemoveVolumeRequest): Uint8Array {
  const writer = new Writer();
  writeRemoveVolumeRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRemoveVolumeRequest(bytes: Uint8Array): RemoveVolumeRequest {
  return readRemoveVolumeRequest(new Reader(bytes, 'RemoveVolumeRequest'));
}

export function writeRemoveVolumeRequest(writer: Writer, value: RemoveVolumeRequest): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.onlyStale !== undefined) {
    const mark = writer.begin(18);
    writeCopyRecord(writer, value.onlyStale);
    writer.finish(mark);
  }
  if (value.onlyRecord !== undefined) {
    const mark = writer.begin(26);
    writeCopyRecord(writer, value.onlyRecord);
    writer.finish(mark);
  }
  if (value.onlyPreviewId !== '') writer.string(1082, value.onlyPreviewId);
  if (value.pairId !== '') writer.string(2522, value.pairId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const removeVolumeRequestFields: readonly number[] = [1, 2, 3, 135, 315];

export function readRemoveVolumeRequest(reader: Reader): RemoveVolumeRequest {
  const value: Draft<RemoveVolumeRequest> = {
    name: '',
    onlyStale: undefined,
    onlyRecord: undefined,
    onlyPreviewId: '',
    pairId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18: {
        const outerEnd = reader.enter('onlyStale');
        value.onlyStale = readCopyRecord(reader);
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('onlyRecord');
        value.onlyRecord = readCopyRecord(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1082:
        value.onlyPreviewId = reader.string('onlyPreviewId');
        break;
      case 2522:
        value.pairId = reader.string('pairId');
        break;
      default:
        unknown = reader.skip(tag, removeVolumeRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RemoveVolumeResponse {
  readonly freedBytes: number;
  /** The copy stays, because it does not belong to `only_preview_id` alone. */
  readonly kept: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RemoveVolumeResponse of `fields`, with defaults for the rest. */
export function newRemoveVolumeResponse(fields: Partial<RemoveVolumeResponse> = {}): RemoveVolumeResponse {
  const value: RemoveVolumeResponse = {
    freedBytes: fields.freedBytes ?? 0,
    kept: fields.kept ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRemoveVolumeResponse(value: RemoveVolumeResponse): Uint8Array {
  const writer = new Writer();
  writeRemoveVolumeResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRemoveVolumeResponse(bytes: Uint8Array): RemoveVolumeResponse {
  return readRemoveVolumeResponse(new Reader(bytes, 'RemoveVolumeResponse'));
}

export function writeRemoveVolumeResponse(writer: Writer, value: RemoveVolumeResponse): void {
  if (value.freedBytes !== 0) writer.uint64(8, value.freedBytes, 'RemoveVolumeResponse.freedBytes');
  if (value.kept) writer.bool(1080, value.kept);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const removeVolumeResponseFields: readonly number[] = [1, 135];

export function readRemoveVolumeResponse(reader: Reader): RemoveVolumeResponse {
  const value: Draft<RemoveVolumeResponse> = {
    freedBytes: 0,
    kept: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.freedBytes = reader.uint64('freedBytes');
        break;
      case 1080:
        value.kept = reader.bool('kept');
        break;
      default:
        unknown = reader.skip(tag, removeVolumeResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RemoveReplacedRequest {
  readonly name: string;
  readonly ids: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RemoveReplacedRequest of `fields`, with defaults for the rest. */
export function newRemoveReplacedRequest(fields: Partial<RemoveReplacedRequest> = {}): RemoveReplacedRequest {
  const value: RemoveReplacedRequest = {
    name: fields.name ?? '',
    ids: fields.ids ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRemoveReplacedRequest(value: RemoveReplacedRequest): Uint8Array {
  const writer = new Writer();
  writeRemoveReplacedRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRemoveReplacedRequest(bytes: Uint8Array): RemoveReplacedRequest {
  return readRemoveReplacedRequest(new Reader(bytes, 'RemoveReplacedRequest'));
}

export function writeRemoveReplacedRequest(writer: Writer, value: RemoveReplacedRequest): void {
  if (value.name !== '') writer.string(10, value.name);
  for (const item of value.ids) writer.string(18, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const removeReplacedRequestFields: readonly number[] = [1, 2];

export function readRemoveReplacedRequest(reader: Reader): RemoveReplacedRequest {
  const value: Draft<RemoveReplacedRequest> = {
    name: '',
    ids: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.ids = reader.added('ids', value.ids, reader.string('ids'));
        break;
      default:
        unknown = reader.skip(tag, removeReplacedRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RemoveReplacedResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RemoveReplacedResponse of `fields`, with defaults for the rest. */
export function newRemoveReplacedResponse(fields: Partial<RemoveReplacedResponse> = {}): RemoveReplacedResponse {
  const value: RemoveReplacedResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRemoveReplacedResponse(value: RemoveReplacedResponse): Uint8Array {
  const writer = new Writer();
  writeRemoveReplacedResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRemoveReplacedResponse(bytes: Uint8Array): RemoveReplacedResponse {
  return readRemoveReplacedResponse(new Reader(bytes, 'RemoveReplacedResponse'));
}

export function writeRemoveReplacedResponse(writer: Writer, value: RemoveReplacedResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const removeReplacedResponseFields: readonly number[] = [];

export function readRemoveReplacedResponse(reader: Reader): RemoveReplacedResponse {
  const value: Draft<RemoveReplacedResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, removeReplacedResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RemoveKeptRequest {
  readonly name: string;
  readonly copyId: string;
  /** Keep a directory that was written to since it was sealed. */
  readonly onlyStale: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RemoveKeptRequest of `fields`, with defaults for the rest. */
export function newRemoveKeptRequest(fields: Partial<RemoveKeptRequest> = {}): RemoveKeptRequest {
  const value: RemoveKeptRequest = {
    name: fields.name ?? '',
    copyId: fields.copyId ?? '',
    onlyStale: fields.onlyStale ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRemoveKeptRequest(value: RemoveKeptRequest): Uint8Array {
  const writer = new Writer();
  writeRemoveKeptRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRemoveKeptRequest(bytes: Uint8Array): RemoveKeptRequest {
  return readRemoveKeptRequest(new Reader(bytes, 'RemoveKeptRequest'));
}

export function writeRemoveKeptRequest(writer: Writer, value: RemoveKeptRequest): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.copyId !== '') writer.string(18, value.copyId);
  if (value.onlyStale) writer.bool(24, value.onlyStale);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const removeKeptRequestFields: readonly number[] = [1, 2, 3];

export function readRemoveKeptRequest(reader: Reader): RemoveKeptRequest {
  const value: Draft<RemoveKeptRequest> = {
    name: '',
    copyId: '',
    onlyStale: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.copyId = reader.string('copyId');
        break;
      case 24:
        value.onlyStale = reader.bool('onlyStale');
        break;
      default:
        unknown = reader.skip(tag, removeKeptRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RemoveKeptResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RemoveKeptResponse of `fields`, with defaults for the rest. */
export function newRemoveKeptResponse(fields: Partial<RemoveKeptResponse> = {}): RemoveKeptResponse {
  const value: RemoveKeptResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRemoveKeptResponse(value: RemoveKeptResponse): Uint8Array {
  const writer = new Writer();
  writeRemoveKeptResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRemoveKeptResponse(bytes: Uint8Array): RemoveKeptResponse {
  return readRemoveKeptResponse(new Reader(bytes, 'RemoveKeptResponse'));
}

export function writeRemoveKeptResponse(writer: Writer, value: RemoveKeptResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const removeKeptResponseFields: readonly number[] = [];

export function readRemoveKeptResponse(reader: Reader): RemoveKeptResponse {
  const value: Draft<RemoveKeptResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, removeKeptResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface LeavePairRequest {
  readonly name: string;
  readonly copyId: string;
  readonly lineage: string;
  readonly generation: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LeavePairRequest of `fields`, with defaults for the rest. */
export function newLeavePairRequest(fields: Partial<LeavePairRequest> = {}): LeavePairRequest {
  const value: LeavePairRequest = {
    name: fields.name ?? '',
    copyId: fields.copyId ?? '',
    lineage: fields.lineage ?? '',
    generation: fields.generation ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLeavePairRequest(value: LeavePairRequest): Uint8Array {
  const writer = new Writer();
  writeLeavePairRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLeavePairRequest(bytes: Uint8Array): LeavePairRequest {
  return readLeavePairRequest(new Reader(bytes, 'LeavePairRequest'));
}

export function writeLeavePairRequest(writer: Writer, value: LeavePairRequest): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.copyId !== '') writer.string(18, value.copyId);
  if (value.lineage !== '') writer.string(26, value.lineage);
  if (value.generation !== 0) writer.uint64(32, value.generation, 'LeavePairRequest.generation');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const leavePairRequestFields: readonly number[] = [1, 2, 3, 4];

export function readLeavePairRequest(reader: Reader): LeavePairRequest {
  const value: Draft<LeavePairRequest> = {
    name: '',
    copyId: '',
    lineage: '',
    generation: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.copyId = reader.string('copyId');
        break;
      case 26:
        value.lineage = reader.string('lineage');
        break;
      case 32:
        value.generation = reader.uint64('generation');
        break;
      default:
        unknown = reader.skip(tag, leavePairRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface LeavePairResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LeavePairResponse of `fields`, with defaults for the rest. */
export function newLeavePairResponse(fields: Partial<LeavePairResponse> = {}): LeavePairResponse {
  const value: LeavePairResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLeavePairResponse(value: LeavePairResponse): Uint8Array {
  const writer = new Writer();
  writeLeavePairResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLeavePairResponse(bytes: Uint8Array): LeavePairResponse {
  return readLeavePairResponse(new Reader(bytes, 'LeavePairResponse'));
}

export function writeLeavePairResponse(writer: Writer, value: LeavePairResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const leavePairResponseFields: readonly number[] = [];

export function readLeavePairResponse(reader: Reader): LeavePairResponse {
  const value: Draft<LeavePairResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, leavePairResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
