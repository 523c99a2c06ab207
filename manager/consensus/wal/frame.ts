import { crc32 } from 'node:zlib';

import { crc16 } from '../../../common/pure/text/crc16.ts';
import { nonceBytes, tagBytes } from './cipher.ts';
import { alignUp, readU64, viewOf, writeU64 } from './numbers.ts';

/**
 * Size of a write-ahead log frame's header. The frame layout, little-endian:
 *
 *     0  length u32    bytes of payload (ciphertext and tag)
 *     4  crc32 u32     of all but itself and the padding, chained from the previous frame's
 *     8  type u8
 *     9  flags u8      groupStart, groupEnd
 * 10  check u16     CRC-16 of the header without crc32, so that `length` can be trusted 12  index
 * u64 20  term u64 28  nonce 12 40  payload, then zeros up to a multiple of 8
 *
 * A group is the frames of one write and one sync, and starts on a sector boundary. So no write
 * touches a sector that holds synced data. A torn write leaves whole sectors of zeros, which
 * distinguishes it from bit rot.
 */
export const frameHeaderBytes = 40;
/** Size of a disk sector, the unit that a disk writes atomically. */
export const sectorBytes = 512;

export const FrameType = {
  entries: 1,
  hardState: 2,
  snapshotMark: 3,
  identity: 4,
  keyEpoch: 5,
} as const;
export type FrameTypeCode = (typeof FrameType)[keyof typeof FrameType];

export const FrameFlag = { groupStart: 1, groupEnd: 2 } as const;

const typeCodes: ReadonlySet<number> = new Set(Object.values(FrameType));
const knownFlags = FrameFlag.groupStart | FrameFlag.groupEnd;

/** A log frame's header without its two checksums. */
export interface FrameHeader {
  /** Payload size in bytes, including the authentication tag. */
  readonly length: number;
  readonly type: FrameTypeCode;
  readonly flags: number;
  readonly index: number;
  readonly term: number;
  readonly nonce: Uint8Array;
}

/** Size on disk of a frame with `plainBytes` of plaintext, including padding. */
export function frameBytes(plainBytes: number): number {
  return alignUp(frameHeaderBytes + plainBytes + tagBytes, 8);
}

/**
 * Writes a frame's header and checksums at `offset`. The payload must already be in place.
 * @returns the frame's crc32.
 */
export function sealFrame(
  bytes: Uint8Array,
  offset: number,
  header: FrameHeader,
  previousCrc: number,
): number {
  const view = viewOf(bytes);
  view.setUint32(offset, header.length, true);
  view.setUint8(offset + 8, header.type);
  view.setUint8(offset + 9, header.flags);
  writeU64(view, offset + 12, header.index);
  writeU64(view, offset + 20, header.term);
  bytes.set(header.nonce, offset + 28);
  view.setUint16(offset + 10, headerCheck(bytes, offset), true);
  const crc = frameCrc(bytes, offset, header.length, previousCrc);
  view.setUint32(offset + 4, crc, true);
  return crc;
}

/**
 * Parses the frame header at `offset`; undefined if it is invalid or the frame does not fit in
 * `bytes`. Does not verify the payload.
 */
export function readFrameHeader(bytes: Uint8Array, offset: number): FrameHeader | undefined {
  if (offset + frameHeaderBytes > bytes.length) return undefined;
  const view = viewOf(bytes);
  if (view.getUint16(offset + 10, true) !== headerCheck(bytes, offset)) return undefined;
  const length = view.getUint32(offset, true);
  const type = view.getUint8(offset + 8);
  const flags = view.getUint8(offset + 9);
  const index = readU64(view, offset + 12);
  const term = readU64(view, offset + 20);
  if (index === undefined || term === undefined) return undefined;
  if (!isFrameType(type) || (flags & ~knownFlags) !== 0) return undefined;
  if (length < tagBytes || offset + frameHeaderBytes + length > bytes.length) return undefined;
  const nonce = bytes.subarray(offset + 28, offset + 28 + nonceBytes);
  return { length, type, flags, index, term, nonce };
}

/** Reads the crc32 stored in a frame's header. */
export function storedCrc(bytes: Uint8Array, offset: number): number {
  return viewOf(bytes).getUint32(offset + 4, true);
}

/** Computes a frame's crc32, chained from the previous frame's. */
export function frameCrc(
  bytes: Uint8Array,
  offset: number,
  length: number,
  previousCrc: number,
): number {
  const lengthField = bytes.subarray(offset, offset + 4);
  const rest = bytes.subarray(offset + 8, offset + frameHeaderBytes + length);
  return crc32(rest, crc32(lengthField, previousCrc));
}

/**
 * Builds a frame's AES-GCM associated data: segment, offset, type, flags, index and term. A frame
 * moved elsewhere thus fails authentication.
 */
export function frameAssociated(
  segment: number,
  offset: number,
  header: Omit<FrameHeader, 'length' | 'nonce'>,
): Uint8Array {
  const bytes = new Uint8Array(40);
  const view = viewOf(bytes);
  writeU64(view, 0, segment);
  writeU64(view, 8, offset);
  view.setUint8(16, header.type);
  view.setUint8(17, header.flags);
  writeU64(view, 24, header.index);
  writeU64(view, 32, header.term);
  return bytes;
}

function isFrameType(code: number): code is FrameTypeCode {
  return typeCodes.has(code);
}

function headerCheck(bytes: Uint8Array, offset: number): number {
  const covered = new Uint8Array(34);
  covered.set(bytes.subarray(offset, offset + 4), 0);
  covered.set(bytes.subarray(offset + 8, offset + 10), 4);
  covered.set(bytes.subarray(offset + 12, offset + frameHeaderBytes), 6);
  return crc16(covered);
}
