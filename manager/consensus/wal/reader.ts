import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { Disk, DiskFile } from '../../../common/ports/disk.ts';
import type { LogCipher } from './cipher.ts';
import { corrupt, tooNew } from './failure.ts';
import { LogState } from './log-state.ts';
import { type ScannedSegment, scanSegment } from './scan.ts';
import {
  decodeSegmentHeader,
  parseSegmentName,
  type SegmentHeader,
  segmentName,
} from './segment.ts';
import { openSpare, sparePath } from './spare.ts';

/** The location of a write-ahead log, and the member that must own it. */
export interface LogPlace {
  /** The directory that holds the segment files. */
  readonly directory: string;
  readonly clusterId: string;
  /** The member's Raft id, 48 bits. */
  readonly memberId: number;
}

export interface SegmentFile {
  readonly name: string;
  readonly sequence: number;
  readonly firstIndex: number;
}

/** The result of reading and verifying a whole write-ahead log. */
export interface ReadLog {
  readonly state: LogState;
  /** The log's segments, oldest first. Appends go to the last one. */
  readonly segments: readonly SegmentFile[];
  /** Offset in the last segment at which the next group of frames is written. */
  readonly end: number;
  /** File size of the last segment. */
  readonly endBytes: number;
  /** crc32 of the log's last frame. */
  readonly crc: number;
  /** False if the log was just created and holds no records yet. */
  readonly hasGroups: boolean;
}

/** Size of each write when the last segment is rewritten at startup. */
const chunkBytes = 1024 * 1024;

/**
 * Reads and verifies every segment, oldest first. Truncates a torn write at the end of the last one
 * and syncs the rest. Any other damage is an error.
 *
 * @returns undefined if there is no segment.
 * @throws `corrupt`, `dataRootTooNew`, or disk errors.
 */
export async function readLog(
  place: LogPlace,
  ports: { readonly disk: Disk; readonly cipher: LogCipher },
): Promise<ReadLog | undefined> {
  const segments = await listSegments(place, ports.disk);
  const first = segments[0];
  if (first === undefined) return undefined;
  const state = new LogState(first.firstIndex);
  let hasGroups = false;
  let crc: number | undefined;
  let end = 0;
  let endBytes = 0;
  for (const segment of segments) {
    const bytes = await ports.disk.readFile(`${place.directory}/${segment.name}`);
    const header = checkHeader(bytes, segment, place, ports.cipher);
    checkChain(segment, header, { crc, lastIndex: state.lastIndex });
    const scanned = scanSegment(
      { bytes, sequence: segment.sequence, previousCrc: header.previousCrc },
      ports.cipher,
    );
    applyGroups(state, scanned, segment);
    checkTail(scanned, segment, segment === segments.at(-1));
    if (segment === segments.at(-1)) {
      const path = `${place.directory}/${segment.name}`;
      bytes.fill(0, scanned.end);
      await settle(ports.disk, { directory: place.directory, path, bytes });
    }
    hasGroups ||= scanned.groups.length > 0;
    ({ crc, end } = scanned);
    endBytes = bytes.length;
  }
  checkWhole(state, hasGroups || segments.length > 1);
  return { state, segments, end, endBytes, crc: crc ?? 0, hasGroups };
}

async function listSegments(place: LogPlace, disk: Disk): Promise<SegmentFile[]> {
  const found: SegmentFile[] = [];
  for (const { name } of await disk.list(place.directory)) {
    const parsed = parseSegmentName(name);
    if (parsed !== undefined) found.push({ name, ...parsed });
  }
  found.sort((left, right) => left.sequence - right.sequence);
  for (const [position, segment] of found.entries()) {
    const expected = (found[0]?.sequence ?? 0) + position;
    if (segment.sequence !== expected) {
      throw corrupt('a segment of the log is missing', { sequence: expected });
    }
  }
  return found;
}

function checkHeader(
  bytes: Uint8Array,
  segment: SegmentFile,
  place: LogPlace,
  cipher: LogCipher,
): SegmentHeader {
  const fields = { segment: segment.name };
  const header = decodeSegmentHeader(bytes);
  if (header === 'newer') throw tooNew('the log', fields);
  if (header === 'damaged') throw corrupt('the header of a segment is damaged', fields);
  if (segmentName(header.sequence, header.firstIndex) !== segment.name) {
    throw corrupt('a segment of the log has the name of another', fields);
  }
  if (header.segmentBytes !== bytes.length) {
    throw corrupt('a segment of the log has the wrong size', fields);
  }
  if (header.clusterId !== place.clusterId || header.memberId !== place.memberId) {
    throw corrupt('the log belongs to another member', fields);
  }
  if (!equalBytes(header.keyId, cipher.keyId)) {
    throw corrupt('the log was written with another data key', fields);
  }
  return header;
}

function checkChain(
  segment: SegmentFile,
  header: SegmentHeader,
  before: { readonly crc: number | undefined; readonly lastIndex: number },
): void {
  if (before.crc === undefined) return;
  const continues = header.previousCrc === before.crc && header.firstIndex === before.lastIndex + 1;
  if (!continues) throw corrupt('the end of a segment is missing', { before: segment.name });
}

function applyGroups(state: LogState, scanned: ScannedSegment, segment: SegmentFile): void {
  for (const group of scanned.groups) {
    for (const record of group) {
      const complaint = state.apply(record);
      if (complaint !== undefined) {
        throw corrupt('the log contradicts itself', { segment: segment.name, complaint });
      }
    }
  }
}

function checkTail(scanned: ScannedSegment, segment: SegmentFile, isLast: boolean): void {
  const { tail } = scanned;
  if (tail.kind === 'clean' || (tail.kind === 'torn' && isLast)) return;
  const where = tail.kind === 'torn' ? { offset: scanned.end, reason: 'unfinished write' } : tail;
  throw corrupt('the log is damaged', {
    segment: segment.name,
    offset: where.offset,
    reason: where.reason,
  });
}

function checkWhole(state: LogState, mustBeWhole: boolean): void {
  const complaint = mustBeWhole ? state.complaint() : undefined;
  if (complaint !== undefined) throw corrupt('the log is incomplete', { complaint });
}

interface LastSegment {
  readonly directory: string;
  readonly path: string;
  /** The segment's content to write back, with any torn write zeroed. */
  readonly bytes: Uint8Array;
}

/**
 * Rewrites the last segment at startup, to make what was read durable and to zero a torn write.
 *
 * A sync alone is not enough: after a failed fsync the kernel may hold readable pages that are
 * marked clean but are not on disk (Rebello et al., "Can Applications Recover from fsync
 * Failures?", 2020). The data goes to a new file that replaces the old one, because a power cut
 * during an in-place write could destroy durable data.
 */
async function settle(disk: Disk, segment: LastSegment): Promise<void> {
  const { directory, path, bytes } = segment;
  const copy = sparePath(directory);
  try {
    await using file = await openSpare(disk, directory, bytes.length);
    await writeAll(file, bytes);
  } catch (error) {
    if (!isShoalError(error, 'limitExceeded')) throw error;
    await disk.remove(copy);
    return await settleInPlace(disk, segment);
  }
  await disk.rename(copy, path);
  await disk.syncDirectory(directory);
}

/** Rewrites the last segment in place: the fallback when the disk has no space for a copy. */
async function settleInPlace(disk: Disk, { path, bytes }: LastSegment): Promise<void> {
  await using file = await disk.open(path, 'write');
  await writeAll(file, bytes);
}

async function writeAll(file: DiskFile, bytes: Uint8Array): Promise<void> {
  for (let offset = 0; offset < bytes.length; offset += chunkBytes) {
    await file.write(offset, bytes.slice(offset, offset + chunkBytes));
  }
  await file.sync();
}
