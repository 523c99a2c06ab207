import { parseFields, unknownLength } from './header-fields.ts';
import { LocalResponse } from './local-response.ts';

/** The status and headers of a response, in the form that is common to HTTP/1.1 and HTTP/2. */
export interface ResponseHead {
  readonly status: number;
  readonly reason: string;
  /** The end-to-end header lines, each ending in CRLF. */
  readonly fields: string;
  /** The value of `Content-Length`, or `unknownLength`. A response to `HEAD` may have one without a body. */
  readonly contentLength: number;
  readonly hasBody: boolean;
}

/** A response as a task sent it over HTTP/1.x. */
export interface ParsedResponse extends ResponseHead {
  readonly isChunked: boolean;
  /** True when the connection may carry another request afterwards. */
  readonly keepsAlive: boolean;
}

const statusLine = /^HTTP\/1\.([01]) ([1-5]\d\d)(?: ([\t -~\x80-\xff]*))?\r\n/;

/**
 * Returns undefined for a malformed response, and for a switch to any protocol but WebSocket.
 *
 * @param text the status line, the header lines and the empty line, one character per byte.
 * @param method the method of the request that it answers.
 */
export function parseResponseHead(text: string, method: string): ParsedResponse | undefined {
  const line = statusLine.exec(text);
  if (line === null) return undefined;
  const fields = parseFields(text, line[0].length);
  if (fields instanceof LocalResponse) return undefined;
  const status = Number(line[2]);
  if (status === 101 && fields.upgrade !== 'websocket') return undefined;
  const isEmpty = status < 200 || status === 204;
  const contentLength = isEmpty ? unknownLength : fields.contentLength;
  const hasBody =
    status === 101 || !(isEmpty || status === 304 || method === 'HEAD' || contentLength === 0);
  const isChunked = fields.isChunked && !isEmpty;
  const endsWithConnection = hasBody && !isChunked && contentLength === unknownLength;
  return {
    status,
    reason: line[3] ?? '',
    fields: fields.passed,
    contentLength,
    hasBody,
    isChunked,
    keepsAlive: line[1] === '1' && !endsWithConnection && !fields.connection.includes('close'),
  };
}
