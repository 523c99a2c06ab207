import type { ChannelCredentials, ClientWritableStream } from '@grpc/grpc-js';
import { openClient } from '../../../common/platform/grpc/open-client.ts';
import { freeBytes } from '../../../common/pure/text/bytes.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { NodeClock } from '../../../common/platform/clock.ts';
import { awaitWithin } from '../../../common/run/deadline.ts';
import { newSnapshotFrame } from '../../../proto/gen/raft.ts';
import type { PeerAnswer, PeerHello, SnapshotFrame } from '../../../proto/gen/raft.ts';
import type { Message } from '../../raft/message.ts';
import { toWire } from '../peer-codec.ts';
import { raftChannelOptions, snapshotMethod } from './raft-service.ts';
import { peerPieceBytes, peerPieceMs } from './limits.ts';

/** How long the receiver may take to persist a completely transferred snapshot. */
const peerStoreMs = 60_000;

export interface SnapshotRoute {
  readonly address: string;
  readonly credentials: ChannelCredentials;
  /** The DNS name expected in the peer's certificate. */
  readonly peerName: string;
  readonly hello: PeerHello;
}

/**
 * Sends a snapshot over a dedicated connection, so that it cannot delay heartbeats. The timeout
 * applies to each chunk, not to the whole transfer.
 * @throws ShoalError `unavailable`, `timeout`, and the reason of `signal`
 */
export async function sendSnapshot(
  { address, credentials, peerName, hello }: SnapshotRoute,
  message: Message,
  content: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  const client = openClient(address, credentials, {
    ...raftChannelOptions,
    'grpc.ssl_target_name_override': peerName,
  });
  const stored = Promise.withResolvers<void>();
  let isAnswered = false;
  // Avoid an unhandled rejection: the error surfaces where a chunk's write is awaited.
  stored.promise.catch(() => undefined);
  const { path, requestSerialize, responseDeserialize } = snapshotMethod;
  const stream = client.makeClientStreamRequest<SnapshotFrame, PeerAnswer>(
    path,
    requestSerialize,
    responseDeserialize,
    (error) => {
      isAnswered = true;
      if (error === null) stored.resolve();
      else
        stored.reject(
          new ShoalError('unavailable', `the peer did not accept the snapshot: ${error.details}`),
        );
    },
  );
  const cancel = (): void => {
    stream.cancel();
  };
  signal.addEventListener('abort', cancel, { once: true });
  try {
    signal.throwIfAborted();
    const wire = toWire(message);
    await put(
      stream,
      newSnapshotFrame({ hello, ...(wire === undefined ? {} : { message: wire }) }),
      stored.promise,
    );
    for await (const data of content) {
      for (const piece of pieces(data)) {
        await put(stream, newSnapshotFrame({ data: piece }), stored.promise);
        signal.throwIfAborted();
        // A peer that already has this state responds early and stops reading.
        if (isAnswered) return await stored.promise;
      }
      freeBytes(data);
    }
    stream.end();
    await inTime(stored.promise, peerStoreMs);
  } finally {
    signal.removeEventListener('abort', cancel);
    stream.cancel();
    client.close();
  }
}

function* pieces(data: Uint8Array): Iterable<Uint8Array> {
  for (let at = 0; at < data.length; at += peerPieceBytes) {
    yield data.subarray(at, at + peerPieceBytes);
  }
}

/** Writes `frame` and resolves once its buffer is no longer needed. */
async function put(
  stream: ClientWritableStream<SnapshotFrame>,
  frame: SnapshotFrame,
  ended: Promise<void>,
): Promise<void> {
  const written = new Promise<void>((resolve) => {
    stream.write(frame, () => {
      resolve();
    });
  });
  await inTime(Promise.race([written, ended]), peerPieceMs);
}

function inTime(work: Promise<void>, durationMs: number): Promise<void> {
  const error = (): Error =>
    new ShoalError('timeout', 'timed out sending a snapshot to the other manager');
  return awaitWithin({ clock: new NodeClock(), durationMs, error }, work);
}
