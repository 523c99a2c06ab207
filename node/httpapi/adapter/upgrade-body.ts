// Node's server parses the body of an upgrade request. While that body is incomplete, it hands out a wrapper instead of the socket.
import type * as http from 'node:http';
import type { Duplex } from 'node:stream';

import { maxApiBodyBytes } from '../limits.ts';
import { requestTarget } from '../target.ts';
import { respondRaw } from './error-responses.ts';

type Refusal = readonly [status: number, message: string];

const tooLarge: Refusal = [413, `request body is larger than ${maxApiBodyBytes} bytes`];
/** Node's server reports no parse error in the body of an upgrade request, so a malformed chunk looks like a body that never ends. */
const truncated: Refusal = [
  400,
  'the connection ended before the request body, or a chunk is malformed',
];
const lastChunk = Buffer.from('0\r\n\r\n');

const ignore = (): void => undefined;

/**
 * Reads the body of an upgrade request, and leaves the bytes after it on the request's socket. Callers use that socket, because
 * the wrapper drops its unread input when the connection closes.
 */
export class UpgradeBody {
  readonly #request: http.IncomingMessage;
  readonly #wrapper: Duplex | undefined;

  /** Takes the arguments of the `upgrade` event, during that event. The server then parses no more of the body until `read`. */
  constructor(request: http.IncomingMessage, stream: Duplex, head: Buffer) {
    const { socket } = request;
    this.#request = request;
    this.#wrapper = stream === socket ? undefined : stream.on('error', ignore);
    if (head.length > 0) socket.unshift(head);
    if (this.#wrapper !== undefined) socket.on('readable', ignore);
  }

  /** Returns undefined after refusing an invalid body. */
  async read(): Promise<Buffer | undefined> {
    const body = refusalOf(this.#request) ?? (await this.#collect());
    if (body instanceof Buffer) return body;
    this.refuse(...(body as Refusal));
    return undefined;
  }

  /** Responds with an error, and discards the rest of the request. */
  refuse(status: number, message: string): void {
    this.#request.resume().socket.off('readable', ignore);
    respondRaw(this.#request.socket, status, message);
  }

  #collect(): Promise<Buffer | Refusal> {
    const request = this.#request;
    const { socket } = request;
    if (isBodyOnlyAnnounced(request)) socket.unshift(lastChunk);
    return new Promise((resolve) => {
      const pieces: Buffer[] = [];
      // Counts the framing too, because the pieces keep it in memory.
      let length = request.readableLength;
      const finish = (result: Buffer | Refusal): void => {
        socket.off('readable', onReadable).off('end', onEnd).off('close', onEnd);
        resolve(result);
      };
      // Responds at once, because the server's own listener ends the socket.
      const onEnd = (): void => {
        this.refuse(...truncated);
        finish(truncated);
      };
      const onReadable = (): void => {
        for (;;) {
          while (request.readableLength > 0) pieces.push(request.read() as Buffer);
          if (request.complete) break;
          if (length >= maxApiBodyBytes) return finish(tooLarge);
          // Each `read` emits its bytes as `data`, which the server parses at once.
          const bytes = socket.read() as Buffer | null;
          if (bytes === null) return;
          length += bytes.length;
        }
        finish(Buffer.concat(pieces));
        this.#unwrap();
      };
      if (!request.complete)
        socket.on('readable', onReadable).prependListener('end', onEnd).on('close', onEnd);
      onReadable();
      if (!request.complete && !socket.readable) onEnd();
    });
  }

  /** Moves the input that the wrapper holds back to the socket. */
  #unwrap(): void {
    const { socket } = this.#request;
    if (this.#wrapper !== undefined) {
      // After `removeAllListeners`, the socket would resume and drop its input.
      for (const listener of socket.listeners('data')) socket.off('data', listener as () => void);
      const rest = this.#wrapper.read() as Buffer | null;
      if (rest !== null) socket.unshift(rest);
      socket.off('readable', ignore);
    }
    socket.pause();
  }
}

function refusalOf({ headers }: http.IncomingMessage): Refusal | undefined {
  if ((headers['transfer-encoding']?.toLowerCase() ?? 'chunked') !== 'chunked')
    return [400, 'Transfer-Encoding must be chunked'];
  return Number(headers['content-length']) > maxApiBodyBytes ? tooLarge : undefined;
}

/** The engine waits for a body only to start an exec. Elsewhere, a client may announce chunks, send none, and wait for the response. */
function isBodyOnlyAnnounced(request: http.IncomingMessage): boolean {
  return (
    !request.complete &&
    request.headers['transfer-encoding'] !== undefined &&
    request.readableLength + request.socket.readableLength === 0 &&
    !requestTarget(request.url ?? '/').path.startsWith('/exec/')
  );
}
