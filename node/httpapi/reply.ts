import type { Response } from './http.ts';

const encoder = new TextEncoder();

/**
 * Encodes UTF-8 with the native `TextEncoder`, ten times as fast as the encoder in common/pure.
 * List responses are long and frequent.
 */
export function encodeText(text: string): Uint8Array {
  return encoder.encode(text);
}

const jsonHeaders: ReadonlyMap<string, string> = new Map([['content-type', 'application/json']]);

/** Builds a JSON response from `value`. Undefined fields are omitted. */
export function jsonReply(status: number, value: unknown): Response {
  return textReply(status, JSON.stringify(value));
}

/** Builds a response from JSON that is already encoded. */
export function textReply(status: number, json: string): Response {
  return { status, headers: jsonHeaders, body: json };
}

/** Builds a streaming response whose chunks are written as they arrive. */
export function streamReply(
  body: AsyncIterable<Uint8Array>,
  contentType = 'application/json',
): Response {
  return { status: 200, headers: new Map([['content-type', contentType]]), body };
}

export function emptyReply(status: number): Response {
  return { status, headers: new Map(), body: '' };
}

export function messageReply(status: number, message: string): Response {
  return jsonReply(status, { message });
}

/** Returns `response` with additional headers, which override existing ones. */
export function withHeaders(
  response: Response,
  headers: Iterable<readonly [string, string]>,
): Response {
  const all = new Map(response.headers);
  for (const [name, value] of headers) all.set(name, value);
  return { ...response, headers: all };
}
