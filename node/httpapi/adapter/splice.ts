import type { Duplex } from 'node:stream';

/**
 * Interval at which the API checks whether a client that half-closed a raw stream has
 * disconnected.
 */
export const apiGoneClientMs = 1000;

const nothing: Uint8Array = new Uint8Array(0);

/**
 * Pipes two connections into each other. Each direction closes independently; when one connection
 * breaks, the other is closed.
 *
 * A killed client and one that has half-closed both appear as end of input, so `dropWhenGone`
 * probes the client from then on. Otherwise the engine's connection would stay open until the
 * container next writes output.
 */
export function splice(client: Duplex, upstream: Duplex): void {
  // An error is followed by 'close', which is handled below.
  upstream.on('error', () => undefined);
  client.on('error', () => undefined);
  client.once('close', () => {
    endOrDestroy(upstream);
  });
  // Flush the engine's last output before destroying the client's socket.
  upstream.once('close', () => client.end(() => client.destroy()));
  client.pipe(upstream);
  upstream.pipe(client);
  client.once('end', () => {
    dropWhenGone(client);
  });
}

/**
 * Closes the engine's connection after flushing the client's last input, for at most
 * `apiGoneClientMs`.
 */
function endOrDestroy(upstream: Duplex): void {
  if (upstream.writableLength === 0) {
    upstream.destroy();
    return;
  }
  const timer = setTimeout(() => upstream.destroy(), apiGoneClientMs);
  upstream.once('close', () => {
    clearTimeout(timer);
  });
  upstream.end(() => upstream.destroy());
}

/**
 * Detects that a half-closed client has disconnected, by a periodic zero-length write. The write
 * sends nothing while the client still reads, and fails once the client is gone, which destroys the
 * socket.
 */
export function dropWhenGone(client: Duplex): void {
  // Both directions have ended, so the socket closes by itself.
  if (!client.writable) return;
  const ask = (): void => {
    // A pending write detects the disconnect just as well.
    if (client.writable && client.writableLength === 0) client.write(nothing);
  };
  ask();
  const timer = setInterval(ask, apiGoneClientMs);
  client.once('close', () => {
    clearInterval(timer);
  });
}
