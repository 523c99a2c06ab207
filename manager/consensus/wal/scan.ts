import type { LogCipher } from './cipher.ts';
import {
  FrameFlag,
  type FrameHeader,
  frameAssociated,
  frameCrc,
  frameHeaderBytes,
  readFrameHeader,
  sectorBytes,
  storedCrc,
} from './frame.ts';
import { alignUp, isZero, viewOf } from './numbers.ts';
import { decodeRecord, type LogRecord } from './record.ts';
import { segmentHeaderBytes } from './segment.ts';

/** A whole log segment in memory, and the crc32 that its checksum chain starts from. */
export interface SegmentContent {
  readonly bytes: Uint8Array;
  readonly sequence: number;
  readonly previousCrc: number;
}

/** The state of a segment after its last valid group of frames. */
export type SegmentTail =
  /** Only zeros follow the last valid group. */
  | { readonly kind: 'clean' }
  /** The last write was torn, so the rest of the segment may safely be zeroed. */
  | { readonly kind: 'torn' }
  /** The data is damaged and may have been acknowledged, so nothing may be discarded. */
  | { readonly kind: 'corrupt'; readonly offset: number; readonly reason: string };

export interface ScannedSegment {
  readonly groups: readonly (readonly LogRecord[])[];
  /** Offset at which the next group of frames would be written. */
  readonly end: number;
  /** crc32 of the last valid frame. */
  readonly crc: number;
  readonly tail: SegmentTail;
}

type FrameReading =
  | {
      readonly kind: 'frame';
      readonly header: FrameHeader;
      readonly crc: number;
      readonly record: LogRecord;
    }
  | { readonly kind: 'empty' }
  | { readonly kind: 'bad'; readonly reason: string };

type GroupReading =
  | {
      readonly kind: 'group';
      readonly records: readonly LogRecord[];
      readonly end: number;
      readonly crc: number;
    }
  | { readonly kind: 'stop'; readonly offset: number; readonly reason: string | undefined };

/** Reads every complete group of a segment in one pass, and classifies the tail. Does no I/O. */
export function scanSegment(content: SegmentContent, cipher: LogCipher): ScannedSegment {
  const groups: (readonly LogRecord[])[] = [];
  let end = segmentHeaderBytes;
  let crc = content.previousCrc;
  while (end < content.bytes.length) {
    const reading = readGroup({ ...content, previousCrc: crc }, end, cipher);
    if (reading.kind === 'stop') {
      return { groups, end, crc, tail: judgeTail(content, end, reading, cipher) };
    }
    groups.push(reading.records);
    end = reading.end;
    crc = reading.crc;
  }
  return { groups, end, crc, tail: { kind: 'clean' } };
}

function readGroup(content: SegmentContent, start: number, cipher: LogCipher): GroupReading {
  const records: LogRecord[] = [];
  let offset = start;
  let crc = content.previousCrc;
  for (;;) {
    const reading = readFrame({ ...content, previousCrc: crc }, offset, cipher);
    if (reading.kind !== 'frame') {
      return { kind: 'stop', offset, reason: reading.kind === 'bad' ? reading.reason : undefined };
    }
    const isStart = (reading.header.flags & FrameFlag.groupStart) !== 0;
    if (isStart !== (offset === start)) {
      return { kind: 'stop', offset, reason: 'frame is at the wrong position in its group' };
    }
    records.push(reading.record);
    crc = reading.crc;
    offset = alignUp(offset + frameHeaderBytes + reading.header.length, 8);
    if ((reading.header.flags & FrameFlag.groupEnd) !== 0) {
      return { kind: 'group', records, end: alignUp(offset, sectorBytes), crc };
    }
  }
}

function readFrame(content: SegmentContent, offset: number, cipher: LogCipher): FrameReading {
  const { bytes } = content;
  if (offset >= bytes.length)
    return { kind: 'bad', reason: 'group runs over the end of its segment' };
  if (isZero(bytes.subarray(offset, sectorEnd(offset)))) return { kind: 'empty' };
  const header = readFrameHeader(bytes, offset);
  if (header === undefined) return { kind: 'bad', reason: 'frame header is damaged' };
  const crc = frameCrc(bytes, offset, header.length, content.previousCrc);
  if (crc !== storedCrc(bytes, offset)) return { kind: 'bad', reason: 'checksum does not match' };
  const payload = openFrame(content, offset, header, cipher);
  if (payload === undefined) return { kind: 'bad', reason: 'decryption failed' };
  const record = decodeRecord({ ...header, payload });
  if (record === undefined) return { kind: 'bad', reason: 'record is malformed' };
  return { kind: 'frame', header, crc, record };
}

function openFrame(
  content: SegmentContent,
  offset: number,
  header: FrameHeader,
  cipher: LogCipher,
): Uint8Array | undefined {
  const start = offset + frameHeaderBytes;
  return cipher.open(content.bytes.subarray(start, start + header.length), {
    nonce: header.nonce,
    associated: frameAssociated(content.sequence, offset, header),
  });
}

/**
 * Classifies an unreadable group of frames as a torn write or as corruption.
 *
 * If a later group decrypts, it is corruption, because a group is written only after the previous
 * one was synced. Otherwise the write is torn exactly if one of its sectors reads as zeros, since
 * segments are zero-filled before use. A group with all its sectors was fully written, so a wrong
 * byte is bit rot in data that may have been acknowledged. (After Alagappan et al., "Protocol-Aware
 * Recovery for Consensus-Based Storage", FAST'18.)
 */
function judgeTail(
  content: SegmentContent,
  groupStart: number,
  stop: { readonly offset: number; readonly reason: string | undefined },
  cipher: LogCipher,
): SegmentTail {
  const { bytes } = content;
  if (isZero(bytes.subarray(groupStart))) return { kind: 'clean' };
  if (hasLaterGroup(content, groupStart, cipher)) {
    return { kind: 'corrupt', offset: stop.offset, reason: stop.reason ?? 'a sector was lost' };
  }
  if (hasLostSector(bytes, stop.offset)) return { kind: 'torn' };
  return { kind: 'corrupt', offset: stop.offset, reason: stop.reason ?? 'frame is missing' };
}

function hasLaterGroup(content: SegmentContent, groupStart: number, cipher: LogCipher): boolean {
  const { bytes } = content;
  const view = viewOf(bytes);
  for (let offset = groupStart + sectorBytes; offset < bytes.length; offset += sectorBytes) {
    if (view.getUint32(offset, true) === 0) continue;
    const header = readFrameHeader(bytes, offset);
    if (header === undefined || (header.flags & FrameFlag.groupStart) === 0) continue;
    if (openFrame(content, offset, header, cipher) !== undefined) return true;
  }
  return false;
}

/**
 * True if a sector of the frame at `offset` is all zeros. If the header is invalid, only the
 * header's sectors are checked.
 */
function hasLostSector(bytes: Uint8Array, offset: number): boolean {
  const header = readFrameHeader(bytes, offset);
  const end = offset + frameHeaderBytes + (header?.length ?? 0);
  for (let start = offset - (offset % sectorBytes); start < end; start += sectorBytes) {
    if (isZero(bytes.subarray(start, start + sectorBytes))) return true;
  }
  return false;
}

function sectorEnd(offset: number): number {
  return offset - (offset % sectorBytes) + sectorBytes;
}
