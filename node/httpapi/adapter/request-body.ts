import type * as http from 'node:http';

/**
 * Reads a whole request body. Resolves to undefined as soon as the body exceeds `bytesMax`; the
 * rest is discarded and the caller can still respond. Never settles if the client disconnects
 * first. It uses events because Node's async iterator doubles the cost of a short request.
 */
export function requestBody(
  request: http.IncomingMessage,
  bytesMax: number,
): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    const pieces: Buffer[] = [];
    let length = 0;
    const onEnd = (): void => {
      resolve(pieces.length === 1 ? pieces[0] : Buffer.concat(pieces));
    };
    const onData = (piece: Buffer): void => {
      pieces.push(piece);
      length += piece.length;
      if (length <= bytesMax) return;
      request.off('data', onData).off('end', onEnd).resume();
      resolve(undefined);
    };
    request.on('data', onData).on('end', onEnd);
  });
}

/** Streams a request body. The rest is discarded if the reader stops: some clients read the response only after they have sent everything. */
export async function* requestPieces(request: http.IncomingMessage): AsyncGenerator<Uint8Array> {
  try {
    yield* request.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
  } finally {
    request.resume();
  }
}
