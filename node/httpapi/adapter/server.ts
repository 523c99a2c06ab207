import { once } from 'node:events';
import * as fs from 'node:fs/promises';
import * as http from 'node:http';
import type * as net from 'node:net';
import type { Duplex } from 'node:stream';

import { bindPrivately } from '../../../common/platform/net.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { InvariantError } from '../../../common/pure/invariant.ts';
import type { Log } from '../../../common/ports/log.ts';
import { splitExecId } from '../containers/exec-id.ts';
import type { Caller, Handler, Request, Response } from '../http.ts';
import { messageReply, withHeaders } from '../reply.ts';
import { isClusterPath } from '../router.ts';
import { requestTarget } from '../target.ts';
import { isJson, writeLines } from './chunks.ts';
import { onClientEnd } from './client-end.ts';
import { type EngineSocket, flatHeaders, maxHeaderSize } from './engine-http.ts';
import { LocalCallers } from './local-callers.ts';
import { LoginGate } from './login-gate.ts';
import { isHijack, passHijack, takeSocket } from './pass-hijack.ts';
import { passThrough } from './pass-through.ts';
import { passUpgrade, wantsUpgrade } from './pass-upgrade.ts';
import { respondRaw } from './error-responses.ts';
import { requestBody, requestPieces } from './request-body.ts';
import { respondOnSocket } from './serve-hijack.ts';
import { prepareSocketPath, publishSocket, type SocketOptions } from './socket-file.ts';
import { UpgradeBody } from './upgrade-body.ts';
import { sendInterimResponse } from './interim-responses.ts';

/** The dependencies of `ApiServer`. */
export interface ApiServerParts {
  readonly handler: Handler;
  readonly engine: EngineSocket;
  readonly log: Log;
  /** Returns a new trace id; called once per request. */
  readonly traceId: () => string;
  /** Identifies the caller of a request. Without it every caller is the local admin. */
  readonly admit?: (request: http.IncomingMessage) => Promise<Admission>;
  /** Size limit of a request's headers, if it is not `maxApiHeadBytes`. */
  readonly headBytesMax?: number;
  /** How many requests of one connection may wait for their responses. Unlimited without it. */
  readonly pipelinedMax?: number;
  /** Returns the function that takes over an upgrade request, if there is one. That function gets callers of every role. */
  readonly upgraderOf?: (request: http.IncomingMessage) => ((upgrade: Upgrade) => void) | undefined;
}

/** An upgrade request of an authenticated caller. */
export interface Upgrade {
  readonly request: http.IncomingMessage;
  readonly socket: Duplex;
  readonly caller: Caller;
}

/** The caller of a request, or the response that the request gets without reaching the API. */
export type Admission =
  | ({ readonly kind: 'caller' } & Pick<Caller, 'actor' | 'role' | 'scope'>)
  | { readonly kind: 'refused'; readonly response: Response };

type Admitted = Extract<Admission, { kind: 'caller' }>;

/**
 * Serves the Docker API on a unix socket. Requests that the handler does not answer are forwarded
 * to the engine.
 */
export class ApiServer implements AsyncDisposable {
  readonly #parts: ApiServerParts;
  readonly #server: http.Server;
  readonly #sockets = new Set<net.Socket>();
  /** Each connection's responses that have not ended. */
  readonly #waiting = new WeakMap<net.Socket, Set<http.ServerResponse>>();
  readonly #gates = new WeakMap<Duplex, LoginGate>();
  readonly #local = new LocalCallers();
  #path: string | undefined;
  #link: string | undefined;

  constructor(parts: ApiServerParts) {
    this.#parts = parts;
    this.#server = http.createServer({
      maxHeaderSize: parts.headBytesMax ?? maxHeaderSize,
      insecureHTTPParser: false,
      requireHostHeader: false,
      shouldUpgradeCallback: wantsUpgrade,
    });
    // A client that half-closes after its request still gets the response. Node's types lack this
    // option.
    Object.assign(this.#server, { httpAllowHalfOpen: true });
    this.#server.requestTimeout = 0;
    // Like the engine, never close an idle client connection.
    this.#server.keepAliveTimeout = 0;
    this.#server.on('request', (request, response) => {
      if (this.#takes(request, response)) void this.#serve(request, response);
    });
    this.#server.on('checkExpectation', (request, response) => {
      if (this.#takes(request, response)) response.writeHead(417, { connection: 'close' }).end();
    });
    this.#server.on('upgrade', (request, stream, head) => {
      void this.#upgrade(request, new UpgradeBody(request, stream, head));
    });
    this.#server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
      const status = statusOfParseError[error.code ?? ''] ?? 400;
      respondRaw(socket, status, `the request is not valid HTTP: ${error.message}`);
    });
    this.#server.on('connection', (socket: net.Socket) => {
      this.#sockets.add(socket);
      socket.on('end', onClientEnd);
      socket.once('close', () => this.#sockets.delete(socket));
    });
  }

  /**
   * Listens on the unix socket at `path`, mode 0660. A stale socket or an empty directory there is replaced.
   * @throws ShoalError `dataRootInUse` when a process listens there.
   */
  async listen(path: string, options: SocketOptions = {}): Promise<void> {
    await prepareSocketPath(path, options);
    bindPrivately(this.#server, path);
    await once(this.#server, 'listening');
    this.#path = path;
    await publishSocket(path, options);
    this.#link = options.link;
  }

  /** Serves a connection that another listener has accepted and will close. `admit` must close it when it refuses a request. */
  accept(socket: net.Socket): void {
    this.#server.emit('connection', socket);
    this.#gates.set(socket, new LoginGate(socket));
  }

  /** True if the first open request of an accepted connection is a change that has arrived whole, and has no response yet. */
  owesResult(socket: net.Socket): boolean {
    const [first] = this.#waiting.get(socket) ?? [];
    return first?.headersSent === false && first.req.method !== 'GET' && first.req.complete;
  }

  /**
   * Stops listening, waits up to `graceMs` for requests in flight, then destroys the remaining
   * connections.
   */
  async close(graceMs: number): Promise<void> {
    if (this.#path === undefined) return;
    this.#path = undefined;
    if (this.#link !== undefined) await fs.unlink(this.#link).catch(() => undefined);
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => {
        resolve();
      });
    });
    this.#server.closeIdleConnections();
    const timer = setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, graceMs);
    await closed;
    clearTimeout(timer);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close(0);
  }

  /** Closes a connection with too many waiting requests. Node's server sets no limit while their responses have not begun. */
  #takes({ socket }: http.IncomingMessage, response: http.ServerResponse): boolean {
    this.#gates.get(socket)?.hold();
    const { pipelinedMax } = this.#parts;
    if (pipelinedMax === undefined) return true;
    const waiting = this.#waiting.getOrInsert(socket, new Set());
    if (waiting.size >= pipelinedMax) socket.destroy();
    if (socket.destroyed) return false;
    waiting.add(response);
    response.once('close', () => waiting.delete(response));
    return true;
  }

  async #serve(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const gone = new AbortController();
    response.once('close', () => {
      // After a complete response the handler has nothing left to cancel.
      if (!response.writableFinished) gone.abort(new ShoalError('cancelled', 'the client is gone'));
    });
    const traceId = this.#parts.traceId();
    try {
      if (!isOriginForm(request.url)) {
        await writeResponse(badTarget, request, response);
        return;
      }
      const admission = (await this.#parts.admit?.(request)) ?? this.#local.admit(request);
      if (admission.kind !== 'caller') {
        await writeResponse(admission.response, request, response);
        return;
      }
      this.#gates.get(request.socket)?.open();
      const caller = callerOf(admission, traceId);
      const keepWaiting = sendInterimResponse.bind(undefined, request, response);
      const asked = { ...portRequest(request, gone.signal), keepWaiting };
      const answer = await this.#parts.handler(asked, caller);
      if (response.destroyed) return;
      if (answer !== undefined) await writeResponse(answer, request, response);
      else this.#pass(request, response);
    } catch (error) {
      this.#fail(error, traceId, response);
    }
  }

  #pass(request: http.IncomingMessage, response: http.ServerResponse): void {
    const pass = isHijack(request) ? passHijack : passThrough;
    pass(this.#parts.engine, request.url ?? '/', request, response);
  }

  /**
   * Logs a failed request and responds with 500, or aborts a response that has begun. Rethrows an
   * `InvariantError`, which is a bug.
   */
  #fail(error: unknown, traceId: string, response: http.ServerResponse): void {
    if (response.destroyed && isShoalError(error)) return;
    const level = isShoalError(error) ? 'warn' : 'error';
    this.#parts.log.at(level, 'request failed', { traceId, error });
    answerFailure(response);
    if (error instanceof InvariantError) throw error;
  }

  async #upgrade(request: http.IncomingMessage, pending: UpgradeBody): Promise<void> {
    const { socket, url = '/' } = request;
    // Node's server has removed its error listener, and an unhandled socket error would end the
    // process.
    socket.on('error', () => socket.destroy());
    socket.off('end', onClientEnd);
    this.#waiting.delete(socket);
    const admitted =
      this.#parts.admit === undefined
        ? this.#local.admit(request)
        : await this.#admitUpgrade(request, pending);
    if (admitted === undefined) return;
    const upgrader = this.#parts.upgraderOf?.(request);
    if (upgrader !== undefined && request.complete) {
      const caller = callerOf(admitted, this.#parts.traceId());
      upgrader({ request, socket, caller });
      return;
    }
    const refusal = upgradeRefusal(request, admitted);
    if (refusal !== undefined) {
      pending.refuse(...refusal);
      return;
    }
    const body = await pending.read();
    if (body === undefined) return;
    if (isServedUpgrade(request) && (await this.#serveUpgrade(request, socket, body, admitted)))
      return;
    if (admitted.role === 'admin') passUpgrade(this.#parts.engine, url, request, socket, body);
    else respondRaw(socket, ...needsAdmin);
  }

  /** Offers an upgrade request to the routes. Returns false if none serves it. */
  async #serveUpgrade(
    request: http.IncomingMessage,
    client: Duplex,
    body: Buffer,
    admitted: Admitted,
  ): Promise<boolean> {
    const gone = new AbortController();
    client.once('close', () => {
      gone.abort(new ShoalError('cancelled', 'the client is gone'));
    });
    const caller = callerOf(admitted, this.#parts.traceId());
    try {
      const answer = await this.#parts.handler(
        { ...portRequest(request, gone.signal), body: () => Promise.resolve(body) },
        caller,
      );
      if (answer === undefined) return false;
      respondOnSocket(client, answer, true);
    } catch (error) {
      this.#parts.log.at('error', 'request failed', { traceId: caller.traceId, error });
      respondRaw(client, 500, internalError);
      if (error instanceof InvariantError) throw error;
    }
    return true;
  }

  /** Identifies the caller of an upgrade request. Responds to an unknown one. */
  async #admitUpgrade(
    request: http.IncomingMessage,
    pending: UpgradeBody,
  ): Promise<Admitted | undefined> {
    const { socket } = request;
    this.#gates.get(socket)?.hold();
    const admission = await this.#parts.admit?.(request).catch(() => undefined);
    if (admission?.kind === 'caller') this.#gates.get(socket)?.open();
    if (admission === undefined || socket.destroyed) socket.destroy();
    else if (admission.kind !== 'caller')
      pending.refuse(admission.response.status, 'the caller could not be authenticated');
    else return admission;
    return undefined;
  }
}

function callerOf({ actor, role, scope }: Admitted, traceId: string): Caller {
  return { actor, role, scope, peer: undefined, traceId };
}

type Refusal = readonly [status: number, message: string];

const needsAdmin: Refusal = [403, 'an upgraded connection needs the admin role'];

function upgradeRefusal(request: http.IncomingMessage, caller: Admitted): Refusal | undefined {
  const url = request.url ?? '/';
  // An upgraded connection may go to an engine. The routes serve the exec or the one-off of a stack token.
  if (caller.role !== 'admin') {
    const isOffered = caller.scope !== undefined && isOriginForm(url) && isServedUpgrade(request);
    return isOffered ? undefined : needsAdmin;
  }
  // Cluster routes must never reach the engine, not even as upgrades: the engine may be in a swarm of its own.
  if (isOriginForm(url) && !isClusterPath(requestTarget(url).path)) return undefined;
  return [400, 'the connection cannot be upgraded for this path'];
}

/** True for a port forward, and for the start of a one-off or of an exec in a task. */
function isServedUpgrade({ method, url = '' }: http.IncomingMessage): boolean {
  const { path } = requestTarget(url);
  const id = /^\/exec\/(\w+)\/start$/.exec(path)?.[1] ?? '';
  const isOwn = /^\/shoal\/(?:port-forward|one-offs\/tasks\/\w+\/start)$/.test(path);
  return method === 'POST' && (isOwn || splitExecId(id) !== undefined);
}

const internalError = 'internal error; the daemon log has the details';

const badTarget: Response = withHeaders(messageReply(400, 'the request target must be a path'), [
  ['connection', 'close'],
]);

/** HTTP status by the error code of Node's parser. Any other parse error is 400. */
const statusOfParseError: Readonly<Record<string, number>> = {
  ERR_HTTP_REQUEST_TIMEOUT: 408,
  HPE_HEADER_OVERFLOW: 431,
};

/**
 * True if the request target is a path with an optional query. The engine could parse other forms
 * differently from Shoal's router.
 */
function isOriginForm(url: string | undefined): boolean {
  return url?.startsWith('/') ?? false;
}

function answerFailure(response: http.ServerResponse): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  const body = JSON.stringify({ message: internalError });
  response.writeHead(500, {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
  });
  response.end(body);
}

function portRequest(request: http.IncomingMessage, signal: AbortSignal): Request {
  const target = requestTarget(request.url ?? '/');
  return {
    method: request.method ?? 'GET',
    ...target,
    headers: flatHeaders(request.headers),
    body: (bytesMax) => requestBody(request, bytesMax),
    pieces: () => requestPieces(request),
    signal,
  };
}

async function writeResponse(
  answer: Response,
  request: http.IncomingMessage,
  response: http.ServerResponse,
): Promise<void> {
  if (answer.input !== undefined) {
    const client = takeSocket(response);
    if (client === undefined) answer.input.close();
    else respondOnSocket(client, answer, false);
    return;
  }
  const headers: string[] = [];
  for (const [name, value] of answer.headers) headers.push(name, value);
  const { body } = answer;
  if (typeof body === 'string' || body instanceof Uint8Array) {
    const length = Buffer.byteLength(body);
    headers.push('content-length', String(length));
    response.writeHead(answer.status, headers);
    if (request.method === 'HEAD') response.end();
    // An ASCII string has the same bytes in latin1, which is cheaper to encode.
    else response.end(body, length === body.length ? 'latin1' : 'utf8');
    return;
  }
  response.writeHead(answer.status, headers);
  response.flushHeaders();
  await writePieces(body, response, isJson(answer.headers.get('content-type')));
}

/** Streams a response body, with backpressure. */
async function writePieces(
  body: AsyncIterable<Uint8Array>,
  response: http.ServerResponse,
  byLine: boolean,
): Promise<void> {
  for await (const piece of body) {
    if (response.destroyed) return;
    if (!(byLine ? writeLines(response, piece) : response.write(piece))) await drained(response);
  }
  response.end();
}

function drained(response: http.ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off('drain', done);
      response.off('close', done);
      resolve();
    };
    response.once('drain', done);
    response.once('close', done);
  });
}
