import { invalid, ShoalError } from '../../common/pure/errors.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { type JsonValue, parseUntrustedJson } from '../../common/pure/text/json.ts';
import type { Call } from './call.ts';
import type { Headers } from './http.ts';
import { maxApiBodyBytes } from './limits.ts';

const jsonType = 'application/json';
const utf8 = new TextDecoder('utf-8', { fatal: true });

/**
 * Reads a request's JSON body; returns an empty object if there is none.
 *
 * @throws ShoalError `invalidArgument` for another content type, invalid JSON or invalid UTF-8;
 *   `limitExceeded {field: body}`
 */
export async function readJsonBody(call: Call): Promise<JsonValue> {
  const { headers } = call.request;
  if (!hasBody(headers)) {
    if (headers.get('content-type')) checkContentType(headers);
    return {};
  }
  checkContentType(headers);
  const text = textOf(await readBody(call));
  return text === '' ? {} : parseUntrustedJson(text);
}

function textOf(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch (cause) {
    throw new ShoalError('invalidArgument', 'body is not UTF-8', {
      fields: { syntax: 'body is not valid UTF-8' },
      cause,
    });
  }
}

/** All bytes of a request's body. @throws ShoalError `limitExceeded {field: body}`; the context's reason when its signal aborts first. */
export async function readBody({ request, context }: Call): Promise<Uint8Array> {
  if (Number(request.headers.get('content-length') ?? 0) > maxApiBodyBytes) throw tooLarge();
  const bytes = await awaitSignal(request.body(maxApiBodyBytes), context.signal);
  if (bytes === undefined) throw tooLarge();
  return bytes;
}

function tooLarge(): ShoalError {
  return new ShoalError('limitExceeded', 'request body is too large', {
    fields: { field: 'body', limit: maxApiBodyBytes },
  });
}

function hasBody(headers: Headers): boolean {
  return headers.has('transfer-encoding') || Number(headers.get('content-length') ?? 0) > 0;
}

/**
 * Checks `Content-Type` with the same rules and error texts as Docker's `httputils.CheckForJSON`.
 */
function checkContentType(headers: Headers): void {
  const given = headers.get('content-type') ?? '';
  const mediaType = (given.split(';')[0] ?? '').trim().toLowerCase();
  if (mediaType === jsonType) return;
  if (mediaType === '') {
    throw invalid(`malformed Content-Type header (${given}): mime: no media type`);
  }
  throw invalid(`unsupported Content-Type header (${given}): must be '${jsonType}'`);
}
