import type { Socket } from 'node:net';

import type { ByteStream } from '../ports/streams.ts';
import { ShoalError } from '../pure/errors.ts';

/** A connected TCP socket with `allowHalfOpen` as a stream. Closing it before `end` resets the connection, so the peer cannot take a cut for the end. */
export function socketStream(socket: Socket): ByteStream {
  const closed = new AbortController();
  const reason = new ShoalError('cancelled', 'the connection was closed');
  const pieces = socket.iterator({ destroyOnReturn: false }) as AsyncIterator<Buffer, undefined>;
  // An error is followed by 'close'.
  socket.on('error', () => undefined).once('close', () => closed.abort(reason));
  if (socket.destroyed) closed.abort(reason);
  const close = (): void => {
    if (socket.destroyed) return;
    if (socket.writableEnded) socket.destroySoon();
    else socket.resetAndDestroy();
  };
  return {
    signal: closed.signal,
    read: async () => (await pieces.next().catch(() => Promise.reject(reason))).value,
    write: (bytes) =>
      new Promise((resolve, reject) => {
        socket.write(bytes, (error) => (error ? reject(reason) : resolve()));
      }),
    end: () => void socket.end(),
    close,
    [Symbol.dispose]: close,
  };
}
