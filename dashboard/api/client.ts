import { errorCodeHeader } from '../../proto/http/error-codes.ts';
import type { bearerProtocolPrefix } from '../../proto/http/terminal.ts';
import { relayedHost } from './relay.ts';

const bearerPrefix: typeof bearerProtocolPrefix = 'shoal.bearer.';

/** A response with an error status, or status 0 if none came. */
export class ApiError extends Error {
  readonly status: number;
  readonly code: string | undefined;

  constructor(status: number, message: string, code?: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** Calls the remote API with a bearer token. Every method throws `ApiError`. */
export class Client {
  readonly #token: string;
  readonly #onRejected: () => void;

  /** @param onRejected runs when the server does not accept the token */
  constructor(token: string, onRejected: () => void) {
    this.#token = token;
    this.#onRejected = onRejected;
  }

  async get<Body>(path: string, signal?: AbortSignal): Promise<Body> {
    return (await (await this.#send(path, { signal: signal ?? null })).json()) as Body;
  }

  /** Like `get`, for an object that is sent back: integers above 2^53 keep their digits. */
  async getExact<Body>(path: string): Promise<Body> {
    return JSON.parse(await (await this.#send(path, {})).text(), keepDigits) as Body;
  }

  async post(path: string, body: object): Promise<Response> {
    return await this.#send(path, { method: 'POST', body: JSON.stringify(body) });
  }

  /** Resolves once the response has begun. */
  async stream(path: string, signal: AbortSignal): Promise<Response> {
    return await this.#send(path, { signal });
  }

  /** Opens a WebSocket. The token travels as a second subprotocol, because proxies log URLs. */
  webSocket(path: string, protocol: string): WebSocket {
    const token = btoa(this.#token).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
    return new WebSocket(path, [protocol, bearerPrefix + token]);
  }

  async #send(path: string, init: RequestInit): Promise<Response> {
    const headers = { authorization: `Bearer ${this.#token}`, 'content-type': 'application/json' };
    const response = await fetch(path, { ...init, headers, cache: 'no-store' }).catch(() => {
      throw new ApiError(
        0,
        relayedHost() === undefined
          ? 'the manager does not respond'
          : '"shoal dashboard" has ended; run it again',
      );
    });
    if (response.ok) return response;
    // 429 replaces 401 after many failed logins from one address.
    if (response.status === 401 || response.status === 429) this.#onRejected();
    const body = (await response.json().catch(() => ({}))) as { readonly message?: string };
    const message = body.message?.replace(/^rpc error: .*? desc = /, '');
    throw new ApiError(
      response.status,
      message ?? `status ${response.status}`,
      response.headers.get(errorCodeHeader) ?? undefined,
    );
  }
}

/** Yields the chunks of a response's body. */
export async function* chunksOf(response: Response): AsyncGenerator<Uint8Array> {
  const reader = response.body?.getReader();
  if (reader === undefined) return;
  for (let read = await reader.read(); !read.done; read = await reader.read()) yield read.value;
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** The `filters` query parameter of the Docker API. */
export function filters(values: Readonly<Record<string, readonly string[]>>): string {
  return `filters=${encodeURIComponent(JSON.stringify(values))}`;
}

/** An integer that `post` sends with all its digits. */
export function exactInteger(value: bigint): unknown {
  const { rawJSON } = JSON as { rawJSON?: (text: string) => unknown };
  return rawJSON?.(String(value)) ?? Number(value);
}

function keepDigits(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  const { rawJSON } = JSON as { rawJSON?: (text: string) => unknown };
  const isRounded = Number.isInteger(value) && !Number.isSafeInteger(value);
  return isRounded && rawJSON && context?.source !== undefined ? rawJSON(context.source) : value;
}
