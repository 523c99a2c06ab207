import type * as http from 'node:http';

/**
 * The body of a request once it has ended, or undefined as soon as it is longer than `bytesMax`: the request can still be answered then, and the rest goes
 * nowhere. Stays pending when the client goes before. Node's own iterator takes as long as all the rest of a short call.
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
