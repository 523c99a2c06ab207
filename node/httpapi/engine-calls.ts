import { concatBytes } from '../../common/pure/text/bytes.ts';
import { negotiateVersion, newestApiVersion } from '../../common/pure/docker/engine-versions.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { decodeUtf8 } from '../../common/pure/text/utf8.ts';
import type { Clock } from '../../common/ports/clock.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import { type JsonValue, parseExactJson } from '../../common/pure/text/json.ts';
import type { Call } from './call.ts';
import type { EngineHttp, EngineRequest, EngineResponse } from './engine-port.ts';
import type { Response } from './http.ts';
import { apiVersionText, offeredMinor } from './versions.ts';

/** A fully buffered response from the engine. */
export interface EngineAnswer {
  readonly status: number;
  readonly headers: ReadonlyMap<string, string>;
  readonly body: Uint8Array;
}

interface Forwarded {
  readonly path?: string;
  readonly query?: URLSearchParams;
  readonly body?: Uint8Array;
}

/** Connection and body-framing headers, which must not be forwarded. */
const transferHeaders: ReadonlySet<string> = new Set([
  'connection',
  'content-length',
  'keep-alive',
  'transfer-encoding',
]);

/** Requests that the API's route handlers send to the local engine. */
export class EngineCalls {
  readonly #engine: EngineHttp;
  readonly #clock: Clock;

  constructor(engine: EngineHttp, clock: Clock) {
    this.#engine = engine;
    this.#clock = clock;
  }

  /** The newest minor API version that Shoal currently offers. */
  offeredMinor(): number {
    return offeredMinor(this.#engine.apiVersion());
  }

  /**
   * Sends the client's request to the engine with `body` as its body, and buffers the response.
   * @throws ShoalError `engineUnavailable`, `timeout`
   */
  async ask(call: Call, deadlineMs: number, body?: Uint8Array): Promise<EngineAnswer> {
    const { clock, signal } = { clock: this.#clock, signal: call.context.signal };
    return await withStallLimit({ clock, durationMs: deadlineMs, signal }, async (inner) => {
      const response = await send(this.#engine, this.#request(call, body), inner);
      return await readWhole(response, inner);
    });
  }

  /**
   * Sends the call with the client's own API version, and waits as long as the client does, as pass-through would.
   * @param changes replace those parts of the request
   * @throws ShoalError `engineUnavailable`
   */
  async forward(call: Call, changes: Forwarded = {}): Promise<EngineAnswer> {
    const { path = call.request.path, query = call.request.query, body } = changes;
    const { version, signal } = call.request;
    const prefix = version === undefined ? '' : `/v${version}`;
    const search = query.size === 0 ? '' : `?${query.toString()}`;
    const request = { ...this.#request(call, body), path: `${prefix}${path}${search}` };
    return await readWhole(await this.#engine.request(request, signal), signal);
  }

  /**
   * Sends the client's request to the engine and returns the response as a stream, which `signal`
   * aborts.
   */
  async open(
    call: Call,
    headers: ReadonlyMap<string, string>,
    signal: AbortSignal,
  ): Promise<EngineResponse> {
    return await send(this.#engine, { ...this.#request(call, undefined), headers }, signal);
  }

  /**
   * Like `ask`, but decodes the JSON. Returns an error text if the engine fails, times out or sends
   * no JSON.
   */
  async tryJson(call: Call, deadlineMs: number): Promise<EngineJson> {
    try {
      const answer = await this.ask(call, deadlineMs);
      if (answer.status !== 200) return { error: `the engine answered ${answer.status}` };
      return { value: decodeJson(answer) };
    } catch (error) {
      call.context.signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      if (error.code === 'timeout')
        return { error: 'the Docker Engine of this node does not answer in time' };
      return { error: error.message };
    }
  }

  #request(call: Call, body: Uint8Array | undefined): EngineRequest {
    const { method, path, query, headers } = call.request;
    const version = this.#engine.apiVersion();
    // Lower the API version for reads only. A read may lack newer fields, but a write must not lose
    // them silently: the engine should refuse it.
    const minor = method === 'GET' ? Math.min(call.minor, offeredMinor(version)) : call.minor;
    const prefix = version === undefined ? '' : `/v${apiVersionText(minor)}`;
    const search = query.size === 0 ? '' : `?${query.toString()}`;
    const kept = [...headers].filter(([name]) => !transferHeaders.has(name) && name !== 'host');
    return { method, path: `${prefix}${path}${search}`, headers: new Map(kept), body };
  }
}

/**
 * Sends a request. If the engine rejects a GET because its API version is too old, retries with
 * the engine's minimum version: the swarm routes serve such old clients and depend on these
 * reads.
 */
async function send(
  engine: EngineHttp,
  request: EngineRequest,
  signal: AbortSignal,
): Promise<EngineResponse> {
  const response = await engine.request(request, signal);
  if (request.method !== 'GET' || response.status !== 400) return response;
  const refusal = await readWhole(response, signal);
  const text = new TextDecoder().decode(refusal.body);
  const minimum = /minimum supported API version is (\d+\.\d+)/i.exec(text)?.[1];
  if (minimum === undefined) return refusal;
  const path = request.path.replace(/^\/v[\d.]+\//, `/v${minimum}/`);
  return await engine.request({ ...request, path }, signal);
}

/** Reads `path` for the daemon's own use, at an API version that Shoal knows. */
export async function readEngine(
  engine: EngineHttp,
  path: string,
  signal: AbortSignal,
): Promise<EngineAnswer> {
  const get = async (target: string): Promise<EngineAnswer> => {
    const request = { method: 'GET', path: target, headers: new Map(), body: undefined };
    return await readWhole(await send(engine, request, signal), signal);
  };
  if (engine.apiVersion() === undefined) await get('/_ping');
  const range = { minimum: '', maximum: engine.apiVersion() ?? '' };
  return await get(`/v${negotiateVersion(range, newestApiVersion)}${path}`);
}

export type EngineJson = { readonly value: JsonValue } | { readonly error: string };

/** Decodes an engine response. @throws ShoalError `engineUnavailable` if it is not JSON */
export function decodeJson(answer: EngineAnswer): JsonValue {
  try {
    return parseExactJson(decodeUtf8(answer.body));
  } catch (cause) {
    throw new ShoalError(
      'engineUnavailable',
      'the response of the Docker Engine of this node is not JSON',
      {
        cause,
      },
    );
  }
}

/** Converts an engine response into the response to the client. */
export function relayAnswer(answer: EngineAnswer): Response {
  const headers = [...answer.headers].filter(([name]) => !transferHeaders.has(name));
  return { status: answer.status, headers: new Map(headers), body: answer.body };
}

/** Buffers a response. @throws ShoalError `limitExceeded`, `engineUnavailable` */
export async function readWhole(
  response: EngineResponse,
  signal: AbortSignal,
): Promise<EngineAnswer> {
  const { status, headers } = response;
  if (response.body instanceof Uint8Array) return { status, headers, body: response.body };
  const pieces: Uint8Array[] = [];
  let length = 0;
  try {
    for await (const piece of response.body) {
      pieces.push(piece);
      length += piece.length;
      if (length > limits.engineAnswerBytes) {
        throw new ShoalError('limitExceeded', 'the answer of the Docker Engine is too large');
      }
    }
  } catch (cause) {
    signal.throwIfAborted();
    if (isShoalError(cause)) throw cause;
    throw new ShoalError(
      'engineUnavailable',
      'the response of the Docker Engine of this node was cut off',
      {
        cause,
      },
    );
  }
  return { status, headers, body: concatBytes(pieces) };
}

/** Returns a function that sends other requests to the engine on behalf of `call`. */
export function sender(
  engine: EngineCalls,
  call: Call,
): (method: string, path: string, query?: Record<string, string>) => Promise<EngineAnswer> {
  return (method, path, query) =>
    engine.forward(
      { ...call, request: { ...call.request, method } },
      { path, query: new URLSearchParams(query) },
    );
}
