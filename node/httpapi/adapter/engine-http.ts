import * as http from 'node:http';
import { Duplex } from 'node:stream';

import { ShoalError } from '../../../common/pure/errors.ts';
import { EngineConnection } from './engine-connection.ts';
import type { EngineHttp, EngineRequest, EngineResponse } from '../engine-port.ts';
import type { Headers } from '../http.ts';

/** Size of a request's headers. Registry credentials in headers reach 20 KB. */
const maxApiHeadBytes = 1_048_576;
/** Idle keep-alive connections to the engine for read-only requests, and their idle timeout. */
const maxApiEngineIdleConnections = 32;
export const apiEngineIdleMs = 500;

/**
 * An HTTP agent that asks the engine for keep-alive, but uses each connection for one request only.
 *
 * With `Connection: close` the engine may respond and close before the last write of the request
 * body, which then fails with EPIPE. A pooled connection may have been closed by the time it is
 * reused. `maxFreeSockets: 0` does not disable the pool: Node reads 0 as the default, 256.
 */
class OneCallAgent extends http.Agent {
  constructor() {
    super({ keepAlive: true });
  }

  override createConnection({ socketPath }: http.ClientRequestArgs): EngineConnection {
    return new EngineConnection(socketPath ?? '');
  }

  override keepSocketAlive(): false {
    return false;
  }
}

/** One HTTP request to the engine. */
export interface EngineCallOptions {
  readonly method: string;
  readonly path: string;
  readonly headers: http.OutgoingHttpHeaders;
  /** True if the request has a body. */
  readonly hasBody: boolean;
  readonly signal?: AbortSignal;
}

interface EngineGuard {
  /** The error of a request that must not connect, because that would start a stopped engine. */
  refusal(): Error | undefined;
}

/** HTTP client for the local Docker Engine's unix socket. */
export class EngineSocket implements EngineHttp {
  readonly socketPath: string;
  readonly #oneCall: http.Agent = new OneCallAgent();
  /**
   * Connection pool for requests that are safe to retry: the engine may have closed an idle
   * connection.
   */
  readonly #pool: http.Agent = new http.Agent({
    keepAlive: true,
    maxFreeSockets: maxApiEngineIdleConnections,
    scheduling: 'lifo',
    timeout: apiEngineIdleMs,
  });
  readonly #guard: EngineGuard | undefined;
  #apiVersion: string | undefined;

  constructor(socketPath: string, guard?: EngineGuard) {
    this.socketPath = socketPath;
    this.#guard = guard;
  }

  apiVersion(): string | undefined {
    return this.#apiVersion;
  }

  /** Records the engine's API version from the `Api-Version` header of a response. */
  noteApiVersion(version: string | string[] | undefined): void {
    if (typeof version === 'string' && /^\d+\.\d+$/.test(version)) this.#apiVersion = version;
  }

  /**
   * Starts a request. A GET or HEAD without a body uses the connection pool.
   * @param isRetry forces a new connection; see `mayRetry`.
   */
  open(call: EngineCallOptions, isRetry = false): http.ClientRequest {
    const { hasBody, ...options } = call;
    const refusal = this.#guard?.refusal();
    if (refusal !== undefined) {
      return http.request({
        ...options,
        createConnection: (_, done) => {
          done(refusal, new Duplex());
          return undefined;
        },
      });
    }
    const isPooled = !isRetry && !hasBody && isReading(call.method);
    const agent = isPooled ? this.#pool : this.#oneCall;
    return http.request({ socketPath: this.socketPath, agent, maxHeaderSize, ...options });
  }

  request(request: EngineRequest, signal: AbortSignal): Promise<EngineResponse> {
    const hasBody = request.body !== undefined;
    const { method, path } = request;
    const call = { method, path, headers: engineHeaders(request), hasBody, signal };
    return this.#ask(call, request.body, false);
  }

  #ask(
    call: EngineCallOptions,
    body: Uint8Array | undefined,
    isRetry: boolean,
  ): Promise<EngineResponse> {
    return new Promise((resolve, reject) => {
      const outgoing = this.open(call, isRetry);
      let isAnswered = false;
      outgoing.once('response', (incoming) => {
        isAnswered = true;
        this.noteApiVersion(incoming.headers['api-version']);
        resolve({
          status: incoming.statusCode ?? 502,
          headers: flatHeaders(incoming.headers),
          body: incoming,
        });
      });
      outgoing.on('error', (error) => {
        if (call.signal?.aborted === true) reject(abortReason(call.signal));
        else if (!isAnswered && mayRetry(outgoing)) resolve(this.#ask(call, body, true));
        else reject(unavailable(error));
      });
      outgoing.end(body);
    });
  }
}

/**
 * Limit for the headers of a request or response. Registry credentials can exceed Node's default of
 * 16 KB.
 */
export const maxHeaderSize: number = maxApiHeadBytes;

/**
 * True if a request that failed before its response used a pooled connection, which the engine may
 * have closed. The caller retries on a new one.
 */
export function mayRetry(outgoing: http.ClientRequest): boolean {
  return outgoing.reusedSocket;
}

function isReading(method: string): boolean {
  return method === 'GET' || method === 'HEAD';
}

/** The error for an engine that cannot be reached. */
function unavailable(cause: unknown): ShoalError {
  return new ShoalError('engineUnavailable', 'the Docker Engine of this node does not answer', {
    cause,
  });
}

function abortReason(signal: AbortSignal): Error {
  return signal.reason instanceof Error
    ? signal.reason
    : new ShoalError('cancelled', 'the request was aborted');
}

function engineHeaders(request: EngineRequest): Record<string, string> {
  const headers: Record<string, string> = { host: 'docker' };
  for (const [name, value] of request.headers) headers[name] = value;
  headers['content-length'] = String(request.body?.length ?? 0);
  return headers;
}

/**
 * Converts Node's headers to a map with one value per name. Repeated headers are joined by commas.
 */
export function flatHeaders(headers: http.IncomingHttpHeaders): Headers {
  const flat = new Map<string, string>();
  for (const [name, value] of Object.entries(headers)) {
    if (value !== undefined) flat.set(name, Array.isArray(value) ? value.join(', ') : value);
  }
  return flat;
}
