import { Agent, request, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { connect, Socket } from 'node:net';
import { pipeline, Readable, type Duplex } from 'node:stream';

/** How long an unused connection stays open, in milliseconds. */
const idleMs = 4000;

interface PoolOptions {
  readonly socketPath: string;
  /** Further requests wait for a connection. */
  readonly connections: number;
  /** False gives each request a new connection. */
  readonly reuses: boolean;
  /** Returns the error of a connection that must not be made. */
  readonly refusal: () => Error | undefined;
}

interface PoolRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: OutgoingHttpHeaders;
  readonly body: string | AsyncIterable<Uint8Array> | undefined;
}

/** A bounded set of HTTP connections to a unix socket. */
export class ConnectionPool extends Agent {
  readonly #options: PoolOptions;
  #isClosed = false;

  constructor(options: PoolOptions) {
    super({ keepAlive: true, maxSockets: options.connections, timeout: idleMs });
    this.#options = options;
  }

  /** Resolves with the response's head. When `signal` aborts, the request fails, or the body if it has begun. */
  async send({ body, ...head }: PoolRequest, signal: AbortSignal): Promise<IncomingMessage> {
    signal.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
    const outgoing = request({ ...head, host: 'engine', agent: this });
    let incoming: IncomingMessage | undefined;
    const abort = (): void => {
      const error = new Error('the request was aborted', { cause: signal.reason });
      // Node reports the end of a request that waits for a connection only once it has one.
      reject(error);
      (incoming ?? outgoing).destroy(error);
    };
    signal.addEventListener('abort', abort, { once: true });
    outgoing.on('error', reject).on('close', () => signal.removeEventListener('abort', abort));
    outgoing.on('response', (response) => {
      incoming = response;
      // A body that nobody reads must not raise an unhandled error. A reader still gets it.
      response.on('error', () => undefined);
      response.on('close', () => outgoing.writableEnded || outgoing.destroy());
      resolve(response);
    });
    if (typeof body !== 'object') outgoing.end(body);
    else
      pipeline(
        Readable.from(body, { objectMode: false }),
        outgoing,
        (error) => error && reject(error),
      );
    return await promise;
  }

  /** Fails all requests, those that are under way and later ones. */
  close(): void {
    this.#isClosed = true;
    this.destroy();
  }

  override createConnection(): Socket {
    const { socketPath, refusal } = this.#options;
    const error = this.#isClosed ? new Error('the client is closed') : refusal();
    return error === undefined ? connect(socketPath) : new RefusedSocket(error);
  }

  override keepSocketAlive(socket: Duplex): boolean {
    if (!this.#options.reuses || socket instanceof RefusedSocket) return false;
    super.keepSocketAlive(socket);
    return true;
  }
}

/** Fails the request that is written to it. An error from `createConnection` itself would stall the agent's queue. */
class RefusedSocket extends Socket {
  readonly #error: Error;

  constructor(error: Error) {
    super();
    this.#error = error;
  }

  override _write(): void {
    this.destroy(this.#error);
  }

  override _writev(): void {
    this.destroy(this.#error);
  }
}
