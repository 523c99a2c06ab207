import type { Headers, Response } from './http.ts';

/** A request to the node's own engine. */
export interface EngineRequest {
  readonly method: string;
  /** The request target, including the version prefix and the query string. */
  readonly path: string;
  readonly headers: Headers;
  readonly body: Uint8Array | undefined;
}

/** A response from the engine, with a binary body. */
export interface EngineResponse extends Response {
  readonly body: Uint8Array | AsyncIterable<Uint8Array>;
}

/**
 * HTTP access to the local Docker Engine, for routes that read or merge its responses. Pass-through
 * requests use the adapter instead.
 *
 * Methods reject with ShoalError `engineUnavailable`, or with the signal's reason.
 */
export interface EngineHttp {
  /**
   * Returns the engine's response, whatever its status. The caller must read the body or abort
   * `signal`.
   */
  request(request: EngineRequest, signal: AbortSignal): Promise<EngineResponse>;
  /** The engine's newest API version, from its last response; undefined before the first. */
  apiVersion(): string | undefined;
}
