import { parseFields, unknownLength, type HeaderFields } from './header-fields.ts';
import { LocalResponse, refusal } from './local-response.ts';

/** A valid request line with its header fields. */
export interface RequestHead {
  readonly method: string;
  /** The path and query as the client sent them. It begins with a slash and holds only visible ASCII characters. */
  readonly target: string;
  /** The `Host` header as the client sent it. Empty for an HTTP/1.0 request without one. */
  readonly authority: string;
  /** The lower-case host name, without port and trailing dot. */
  readonly host: string;
  readonly version: '1.0' | '1.1' | '2';
  readonly fields: HeaderFields;
  /** The body's size in bytes, or `unknownLength`. */
  readonly bodyLength: number;
  /** True when the client asks to switch to the WebSocket protocol. Any other upgrade is ignored. */
  readonly isWebSocket: boolean;
}

/** The methods that Node's parser knows, except `CONNECT`. */
const methods: ReadonlySet<string> = new Set(
  `GET HEAD POST PUT DELETE OPTIONS PATCH TRACE QUERY ACL BIND CHECKOUT COPY LINK LOCK M-SEARCH MERGE MKACTIVITY MKCALENDAR MKCOL MOVE NOTIFY
   PROPFIND PROPPATCH PURGE REBIND REPORT SEARCH SOURCE SUBSCRIBE UNBIND UNLINK UNLOCK UNSUBSCRIBE`.split(
    /\s+/,
  ),
);
/** One empty line may precede the request line (RFC 9112, section 2.2). */
const requestLine = /^(?:\r\n)?([A-Z-]+) ([!"$-~]+) HTTP\/1\.([01])\r\n/;
const absoluteTarget = /^https?:\/\/([^/?]+)(\/.*)$/i;
const authorityForm = /^(?:([\w-]+(?:\.[\w-]+)*)\.?|(\[[\da-f:.]+\]))(?::(\d{1,5}))?$/i;
const hostLengthMax = 253;

/** @param text the request line, the header lines and the empty line, one character per byte. */
export function parseRequestHead(text: string): RequestHead | LocalResponse {
  const line = requestLine.exec(text);
  if (line === null) return refusal(400, 'malformed request line');
  const method = line[1] ?? '';
  if (!methods.has(method)) return refusal(501, 'unsupported method');
  const fields = parseFields(text, line[0].length);
  if (fields instanceof LocalResponse) return fields;
  const version = line[3] === '1' ? '1.1' : '1.0';
  if (version === '1.0' && fields.isChunked) return refusal(400, 'HTTP/1.0 has no chunked bodies');
  const authority = fields.host ?? '';
  const host = version === '1.0' && authority === '' ? '' : hostOf(authority);
  if (host === undefined) return refusal(400, 'missing or malformed Host header');
  const target = originForm(line[2] ?? '', authority);
  if (target === undefined)
    return refusal(400, 'request target is neither a path nor a URL of the Host header');
  const bodyLength = fields.isChunked ? unknownLength : Math.max(0, fields.contentLength);
  const isWebSocket =
    fields.upgrade === 'websocket' &&
    fields.connection.includes('upgrade') &&
    method === 'GET' &&
    version === '1.1' &&
    bodyLength === 0;
  return { method, target, authority, host, version, fields, bodyLength, isWebSocket };
}

function hostOf(authority: string): string | undefined {
  const parts = authorityForm.exec(authority);
  if (parts === null || Number(parts[3] ?? 0) > 65_535) return undefined;
  const host = parts[1] ?? parts[2] ?? '';
  return host.length > hostLengthMax ? undefined : host.toLowerCase();
}

function originForm(target: string, authority: string): string | undefined {
  if (target.startsWith('/')) return target;
  const parts = absoluteTarget.exec(target);
  return parts?.[1]?.toLowerCase() === authority.toLowerCase() ? parts[2] : undefined;
}
