import { Readable } from 'node:stream';
import { buildConnector, Pool, type Dispatcher } from 'undici';
import { ShoalError } from '../../pure/errors.ts';
import { limits } from '../../pure/limits.ts';
import { withDeadline } from '../../run/deadline.ts';
import { NodeClock } from '../clock.ts';
import type { ActivationGuard } from './activation-guard.ts';
import { member, parseEngineJson } from './parse.ts';

/** Engine connections for long requests: container stops and image pulls. */
const maxEngineWaitConnections = 256;
/** Engine connections for event streams and pings, which must not queue behind other requests. */
const maxEngineStreamConnections = 16;

const clock = new NodeClock();

/**
 * One HTTP request to the engine. `path` starts with `/` and includes the query; `pool` selects the
 * connection pool.
 */
export interface EngineCall {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: unknown;
  /** A streamed body, instead of `body`. */
  readonly upload?: AsyncIterable<Uint8Array>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly pool: 'call' | 'wait' | 'stream' | 'log' | 'stats';
  /** Timeout for the whole response, or for the headers of a streamed one. */
  readonly limitMs: number;
  /** HTTP statuses besides 2xx that count as success. */
  readonly accept?: readonly number[];
  /** True if an error status may come from a registry rather than from the engine. */
  readonly relaysRegistry?: boolean;
}

/** A fully buffered engine response. */
export interface EngineTextResponse {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly text: string;
}

export interface EngineConnection {
  readonly transport: EngineTransport;
  readonly socketPath: string;
}

type Response = Dispatcher.ResponseData;

/**
 * HTTP client for one engine's unix socket. Every call has a timeout, and fails with the errors
 * that `EngineApi` documents.
 *
 * Separate connection pools keep slow container stops from blocking ordinary calls, ordinary calls
 * from blocking pings, and log readers from blocking anything.
 */
export class EngineTransport implements AsyncDisposable {
  readonly #pools: Readonly<Record<EngineCall['pool'], Pool>>;

  constructor(socketPath: string, guard?: ActivationGuard) {
    const dial = buildConnector({ socketPath });
    const connect: typeof dial = (options, done) => {
      const refusal = guard?.refusal();
      if (refusal === undefined) dial(options, done);
      else queueMicrotask(() => done(refusal, null));
    };
    const open = (connections: number): Pool =>
      new Pool('http://engine', {
        connect,
        connections,
        pipelining: 1,
        headersTimeout: 0,
        bodyTimeout: 0,
      });
    this.#pools = {
      call: open(limits.engineCallConnections),
      stats: open(limits.usageBatch),
      wait: open(maxEngineWaitConnections),
      stream: open(maxEngineStreamConnections),
      log: open(limits.engineLogConnections),
    };
  }

  /** Sends a request and buffers the whole response. */
  async request(call: EngineCall, signal: AbortSignal): Promise<EngineTextResponse> {
    return await withEngineDeadline(call.limitMs, signal, async (bounded) => {
      const response = await this.#send(call, bounded, 0);
      const text = await readBounded(response.body);
      refuseFailure(call, response.statusCode, text);
      return { statusCode: response.statusCode, headers: response.headers, text };
    });
  }

  /**
   * Sends a request and streams the response body. It fails after `silenceMs` without data (0:
   * never), or when the signal aborts.
   */
  async stream(
    call: EngineCall,
    silenceMs: number,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>> {
    const ended = new AbortController();
    const response = await withEngineDeadline(call.limitMs, signal, async (bounded) => {
      const stop = (): void => {
        ended.abort(bounded.reason);
      };
      bounded.addEventListener('abort', stop, { once: true });
      try {
        const head = await this.#send(call, AbortSignal.any([ended.signal, signal]), silenceMs);
        // Avoid an unhandled error event if the body is never read. A reader still gets the error.
        head.body.on('error', () => undefined);
        if (isFailure(call, head.statusCode)) {
          refuseFailure(call, head.statusCode, await readBounded(head.body));
        }
        return head;
      } finally {
        bounded.removeEventListener('abort', stop);
      }
    });
    return chunksOf(response, signal);
  }

  async close(): Promise<void> {
    await Promise.all(Object.values(this.#pools).map((pool) => pool.destroy()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #send(call: EngineCall, signal: AbortSignal, silenceMs: number): Promise<Response> {
    const hasBody = call.body !== undefined;
    const upload =
      call.upload === undefined ? null : Readable.from(call.upload, { objectMode: false });
    return await this.#pools[call.pool].request({
      method: call.method,
      path: call.path,
      headers: { ...call.headers, ...(hasBody ? { 'content-type': 'application/json' } : {}) },
      body: hasBody ? JSON.stringify(call.body) : upload,
      signal,
      bodyTimeout: silenceMs,
      // Do not reuse the connection: an engine that is shutting down still responds on open
      // connections, which would mislead a ping.
      ...(call.pool === 'stream' ? { reset: true } : {}),
    });
  }
}

/**
 * Runs `action` with a signal that also aborts after `limitMs`, and converts its failure into an
 * `EngineApi` error.
 */
async function withEngineDeadline<T>(
  limitMs: number,
  signal: AbortSignal,
  action: (bounded: AbortSignal) => Promise<T>,
): Promise<T> {
  const deadline = { clock, durationMs: limitMs, signal, error: noAnswer };
  return await withDeadline(deadline, async (bounded) => {
    try {
      return await action(bounded);
    } catch (error) {
      signal.throwIfAborted();
      bounded.throwIfAborted();
      throw asUnavailable(error);
    }
  });
}

function noAnswer(): ShoalError {
  return new ShoalError('engineUnavailable', 'the engine does not answer');
}

/** Wraps a connection error as `engineUnavailable`. A ShoalError is returned unchanged. */
function asUnavailable(error: unknown): ShoalError {
  if (error instanceof ShoalError) return error;
  const code = member(error, 'code');
  const isAbsent = code === 'ENOENT' || code === 'ECONNREFUSED' || code === 'EACCES';
  const message = isAbsent ? 'cannot connect to the engine' : 'the connection to the engine broke';
  return new ShoalError('engineUnavailable', message, { cause: error, fields: { isAbsent } });
}

async function* chunksOf(
  response: Response,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  try {
    for await (const chunk of response.body) yield chunk as Uint8Array;
  } catch (error) {
    signal.throwIfAborted();
    throw asUnavailable(error);
  }
}

async function readBounded(body: Response['body']): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  let length = 0;
  for await (const chunk of body) {
    const bytes = chunk as Uint8Array;
    length += bytes.length;
    if (length > limits.engineAnswerBytes) {
      throw new ShoalError('engineRefused', 'the response of the engine is too large');
    }
    text += decoder.decode(bytes, { stream: true });
  }
  return text + decoder.decode();
}

function isFailure(call: EngineCall, statusCode: number): boolean {
  if (call.accept?.includes(statusCode) === true) return false;
  return statusCode < 200 || statusCode > 299;
}

/** Throws the error for a failed HTTP status, with the engine's own text. */
function refuseFailure(call: EngineCall, statusCode: number, text: string): void {
  if (!isFailure(call, statusCode)) return;
  throw engineError(statusCode, messageIn(text), call.relaysRegistry);
}

/**
 * Maps an engine status and text to an `EngineApi` error. A 503 from a registry does not mean that
 * the engine is unavailable.
 */
export function engineError(
  statusCode: number,
  message: string,
  relaysRegistry = false,
): ShoalError {
  const fields = { statusCode };
  if (statusCode === 404) return new ShoalError('notFound', message, { fields });
  if (statusCode === 409) return new ShoalError('conflict', message, { fields });
  if ((statusCode === 503 && !relaysRegistry) || isEngineTrouble(message)) {
    return new ShoalError('engineUnavailable', message, { fields });
  }
  return new ShoalError('engineRefused', message, { fields });
}

/**
 * True for the status 500 messages of an engine that is stopping or has lost containerd. They say
 * nothing about the container.
 */
function isEngineTrouble(message: string): boolean {
  return (
    message.includes('transport is closing') ||
    message.includes('connection error: desc =') ||
    message.includes('error reading from server: EOF')
  );
}

function messageIn(text: string): string {
  try {
    const message = member(parseEngineJson(text), 'message');
    if (typeof message === 'string') return message.trim();
  } catch {
    // Not JSON (an old engine, or a proxy in between): use the text itself as the message.
  }
  const trimmed = text.trim();
  return trimmed === '' ? 'the engine refused without a reason' : trimmed.slice(0, 1000);
}
