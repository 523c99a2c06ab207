// Clients such as docker-py decode one event per chunk. Node.js merges the chunks that it reads at once, and those that it writes in one tick.
import type * as http from 'node:http';

const newline = 0x0a;

export function isJson(contentType: string | undefined): boolean {
  return contentType?.includes('json') ?? false;
}

/** Writes each line as a chunk of its own, as the engine does in a JSON stream. Returns false if the caller should wait for `drain`. */
export function writeLines(response: http.ServerResponse, bytes: Uint8Array): boolean {
  const { socket } = response;
  // Node.js merges nothing while someone else has corked the socket.
  if (socket?.writableCorked === 0) {
    socket.cork();
    process.nextTick(() => socket.uncork());
  }
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  let hasRoom = true;
  for (let start = 0; start < text.length;) {
    const end = text.indexOf(newline, start) + 1 || text.length;
    hasRoom = response.write(text.subarray(start, end));
    start = end;
  }
  return hasRoom;
}

/** Streams a body with backpressure, and leaves the response open. */
export function relayBody(incoming: http.IncomingMessage, response: http.ServerResponse): void {
  if (!isJson(incoming.headers['content-type'])) {
    incoming.pipe(response, { end: false });
    return;
  }
  response.on('drain', () => incoming.resume());
  incoming.on('data', (bytes: Buffer) => writeLines(response, bytes) || incoming.pause());
}
