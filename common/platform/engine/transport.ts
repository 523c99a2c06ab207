import type { IncomingMessage } from 'node:http';
import { ShoalError } from '../../pure/errors.ts';
import { limits } from '../../pure/limits.ts';
import { withStallLimit } from '../../run/deadline.ts';
import { NodeClock } from '../clock.ts';
import type { ActivationGuard } from './activation-guard.ts';
import { ConnectionPool } from './connection-pool.ts';
import { member, parseEngineJson } from './parse.ts';

/** Engine connections for long requests: container creations and stops, and image pulls. */
const maxEngineWaitConnections = 256;
/** Engine connections for event streams and pings, which must not queue behind other requests. */
const maxEngineStreamConnections = 16;

const clock = new NodeClock();

/**
 * One HTTP request to the engine. `path` starts with `/` and includes the query; `pool` selects the
 * connection pool.
 */
export interface EngineCall {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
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

/**
 * HTTP client for one engine's unix socket. Every call has a timeout, and fails with the errors
 * that `EngineApi` documents.
 *
 * Separate connection pools keep slow container stops from blocking ordinary calls, ordinary calls
 * from blocking pings, and log readers from blocking anything.
 */
export class EngineTransport implements AsyncDisposable {
  readonly #pools: Readonly<Record<EngineCall['pool'], ConnectionPool>>;

  constructor(socketPath: string, guard?: ActivationGuard) {
    const open = (connections: number, reuses = true): ConnectionPool =>
      new ConnectionPool({ socketPath, connections, reuses, refusal: () => guard?.refusal() });
    this.#pools = {
      call: open(limits.engineCallConnections),
      stats: open(limits.usageBatch),
      wait: open(maxEngineWaitConnections),
      // An engine that is shutting down still responds on open connections, which would mislead a ping.
      stream: open(maxEngineStreamConnections, false),
      log: open(limits.engineLogConnections),
    };
  }

  /** Sends a request and buffers the whole response. */
  async request(call: EngineCall, signal: AbortSignal): Promise<EngineTextResponse> {
    return await withEngineDeadline(call.limitMs, signal, async (bounded) => {
      const response = await this.#send(call, bounded);
      const { statusCode = 0, headers } = response;
      const text = await readBounded(response);
      refuseFailure(call, statusCode, text);
      return { statusCode, headers, text };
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
        const head = await this.#send(call, AbortSignal.any([ended.signal, signal]));
        const { statusCode = 0 } = head;
        if (isFailure(call, statusCode)) refuseFailure(call, statusCode, await readBounded(head));
        return head;
      } finally {
        bounded.removeEventListener('abort', stop);
      }
    });
    return chunksOf(response, silenceMs, signal);
  }

  close(): Promise<void> {
    for (const pool of Object.values(this.#pools)) pool.close();
    return Promise.resolve();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #send(call: EngineCall, signal: AbortSignal): Promise<IncomingMessage> {
    const { method, path } = call;
    const json = call.body === undefined ? undefined : JSON.stringify(call.body);
    const headers = {
      ...call.headers,
      ...(json === undefined
        ? {}
        : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(json) }),
    };
    return await this.#pools[call.pool].send(
      { method, path, headers, body: json ?? call.upload },
      signal,
    );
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
  return await withStallLimit(deadline, async (bounded) => {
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
  response: IncomingMessage,
  silenceMs: number,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  const watch = (): NodeJS.Timeout | undefined =>
    silenceMs > 0 ? setTimeout(() => response.destroy(new Error('no data')), silenceMs) : undefined;
  let timer = watch();
  try {
    for await (const chunk of response) {
      // The time that the reader takes is not silence.
      clearTimeout(timer);
      yield chunk as Uint8Array;
      timer = watch();
    }
  } catch (error) {
    signal.throwIfAborted();
    throw asUnavailable(error);
  } finally {
    clearTimeout(timer);
  }
}

async function readBounded(body: IncomingMessage): Promise<string> {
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
