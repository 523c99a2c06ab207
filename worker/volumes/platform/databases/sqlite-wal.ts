// Checkpoints SQLite's write-ahead log, as https://sqlite.org/fileformat2.html describes it. It copies whole pages and never interprets one.
import type { FileHandle } from 'node:fs/promises';
import { isSqliteHeader } from '../../../../common/pure/volumes/databases.ts';

export const walHeaderBytes = 32;
const frameHeaderBytes = 24;
/** The lowest bit is set if the checksums read big-endian words. */
const magic = 0x37_7f_06_82;

export interface Commits {
  readonly pageBytes: number;
  /** The database's length in pages after the last commit. */
  readonly pageCount: number;
  /** By page number: where the log has the last committed content. */
  readonly offsets: ReadonlyMap<number, number>;
}

export async function isInWalMode(database: FileHandle): Promise<boolean> {
  const header = await readAt(database, 0, 20);
  return isSqliteHeader(header) && header[19] === 2;
}

/** Undefined if the log has no commit. A torn frame, or one from before the log was last reset, ends it. */
export async function readCommits(wal: FileHandle): Promise<Commits | undefined> {
  const header = await readAt(wal, 0, walHeaderBytes);
  if (header.length < walHeaderBytes || (header.readUInt32BE(0) & ~1) !== magic) return undefined;
  const pageBytes = header.readUInt32BE(8);
  if (pageBytes < 512 || pageBytes > 65_536 || pageBytes % 512 !== 0) return undefined;
  const checksum = runningChecksum(header.readUInt32BE(0) === magic);
  if (checksum(header.subarray(0, 24)) !== header.readBigUInt64BE(24)) return undefined;
  const frameBytes = frameHeaderBytes + pageBytes;
  const offsets = new Map<number, number>();
  const uncommitted = new Map<number, number>();
  let pageCount = 0;
  for (let at = walHeaderBytes; ; at += frameBytes) {
    const frame = await readAt(wal, at, frameBytes);
    if (frame.length < frameBytes || frame.readUInt32BE(0) === 0) break;
    const hasSalt = frame.readBigUInt64BE(8) === header.readBigUInt64BE(16);
    checksum(frame.subarray(0, 8));
    if (!hasSalt || checksum(frame.subarray(frameHeaderBytes)) !== frame.readBigUInt64BE(16)) break;
    uncommitted.set(frame.readUInt32BE(0), at + frameHeaderBytes);
    if (frame.readUInt32BE(4) === 0) continue;
    pageCount = frame.readUInt32BE(4);
    for (const [page, offset] of uncommitted) offsets.set(page, offset);
    uncommitted.clear();
  }
  return pageCount === 0 ? undefined : { pageBytes, pageCount, offsets };
}

/** Durable and idempotent. No process may have the database open. */
export async function checkpoint(
  database: FileHandle,
  wal: FileHandle,
  { pageBytes, pageCount, offsets }: Commits,
): Promise<void> {
  for (const [page, offset] of offsets) {
    if (page > pageCount) continue;
    const content = await readAt(wal, offset, pageBytes);
    const start = (page - 1) * pageBytes;
    for (let done = 0; done < pageBytes;)
      done += (await database.write(content, done, pageBytes - done, start + done)).bytesWritten;
  }
  await database.truncate(pageCount * pageBytes);
  await database.sync();
}

function runningChecksum(isLittleEndian: boolean): (bytes: Buffer) => bigint {
  let first = 0;
  let second = 0;
  return ({ buffer, byteOffset, length }) => {
    const words = new DataView(buffer, byteOffset, length);
    for (let at = 0; at < length; at += 8) {
      first = (first + words.getUint32(at, isLittleEndian) + second) >>> 0;
      second = (second + words.getUint32(at + 4, isLittleEndian) + first) >>> 0;
    }
    return (BigInt(first) << 32n) | BigInt(second);
  };
}

async function readAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position);
  return buffer.subarray(0, bytesRead);
}
