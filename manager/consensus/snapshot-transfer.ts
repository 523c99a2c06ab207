import { ShoalError } from '../../common/pure/errors.ts';
import type { Message } from '../raft/message.ts';
import type { Peers } from './peers.ts';
import { decodeHandle } from './snapshot-handle.ts';
import type { Storage } from './storage.ts';
import type { SnapshotMark } from './wal/record.ts';
import type { SnapshotWriter } from './wal/snapshot-file.ts';

/**
 * A fully received, durable snapshot. After `release`, its file may be deleted unless the log
 * references it.
 */
export interface ReceivedSnapshot {
  readonly mark: SnapshotMark;
  release(): void;
}

/** The result of sending a snapshot. After any failure the Raft library sends another. */
export interface SentSnapshot {
  readonly hasArrived: boolean;
  /** The cause of the failure; absent if a newer snapshot replaced this one before it was sent. */
  readonly error?: unknown;
}

/** Sends the snapshot file for a `MsgSnap`, unless a newer snapshot has replaced it. */
export async function sendFile(
  storage: Storage,
  peers: Peers,
  message: Message,
  signal: AbortSignal,
): Promise<SentSnapshot> {
  const { mark } = storage.log;
  if (mark === undefined || mark.index !== message.snapshot?.index) return { hasArrived: false };
  try {
    await peers.sendSnapshot(message, contentOf(storage.snapshots.read(mark)), signal);
    return { hasArrived: true };
  } catch (error) {
    return { hasArrived: false, error };
  }
}

/** Yields a snapshot's content without the file's framing. */
async function* contentOf(
  chunks: AsyncIterable<{ readonly data: Uint8Array }>,
): AsyncGenerator<Uint8Array> {
  for await (const { data } of chunks) yield data;
}

/**
 * Writes `content` to a snapshot file and verifies it against the `MsgSnap` in `message`.
 * @throws `invalidArgument` on a mismatch, and errors of the disk or `content`. No partial file
 *   remains.
 */
export async function receiveFile(
  storage: Storage,
  message: Message,
  content: AsyncIterable<Uint8Array>,
): Promise<ReceivedSnapshot> {
  const { snapshot } = message;
  const handle = snapshot && decodeHandle(snapshot.data);
  if (snapshot === undefined || handle === undefined)
    throw new ShoalError('invalidArgument', 'the snapshot message has no valid size and digest');
  const writer = await storage.snapshots.begin(snapshot.index, snapshot.term);
  try {
    await fill(writer, handle.bytes, content);
    const mark = await writer.finish(handle);
    return {
      mark,
      release: () => {
        writer.release();
      },
    };
  } catch (error) {
    await writer.abandon();
    throw error;
  }
}

async function fill(
  writer: SnapshotWriter,
  bytesMax: number,
  content: AsyncIterable<Uint8Array>,
): Promise<void> {
  let bytes = 0;
  for await (const data of content) {
    bytes += data.length;
    if (bytes > bytesMax)
      throw new ShoalError('invalidArgument', 'the snapshot is longer than its declared size');
    await writer.add(data);
  }
}
