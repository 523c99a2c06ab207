import { parseFields, unknownLength, type HeaderFields } from './header-fields.ts';
import { isHealthPath } from './health-path.ts';
import { mixesLineEndings, withCrlf } from './line-endings.ts';
import { LocalResponse, refusal } from './local-response.ts';
import { canTunnel } from './upgrade.ts';

/** A valid request line with its header fields. */
export interface RequestHead {
  readonly method: string;
  /** The path and query as the client sent them. It holds only visible ASCII characters and begins with a slash, or is the `*` of `OPTIONS *`. */
  readonly target: string;
  /** The `Host` header as the client sent it. An HTTP/1.0 request without one has its URL's authority, or an empty string. */
  readonly authority: string;
  /** The lower-case host name, without port and trailing dot. */
  readonly host: string;
  readonly version: '1.0' | '1.1' | '2';
  readonly fields: HeaderFields;
  /** The body's size in bytes, or `unknownLength`. */
  readonly bodyLength: number;
  /** The protocols that the client asks to switch to. It is empty if there are none, or if the proxy ignores them. */
  readonly upgrade: string;
  /** True when an HTTP/1.x connection may carry another request afterwards. */
  readonly keepsAlive: boolean;
}

const requestLine = /^([!#$%&'*+.^_`|~\w-]+) +([!"$-~]+) +HTTP\/1\.(\d)\r\n/;
/** Some servers would read `head` as `HEAD`, and frame their response differently than the proxy expects. `PRI` begins HTTP/2. */
const refusedMethod = /[a-z]|^(?:CONNECT|PRI)$/;
const absoluteTarget = /^http(s?):\/\/([^/?]+)\/?(.*)$/i;
const authorityForm = /^(?:([\w-]+(?:\.[\w-]+)*)\.?|(\[[\da-f:.]+\]))(?::(\d{0,5}))?$/i;
const hostLengthMax = 253;

/** @param head the request line, the header lines and the empty line, one character per byte. */
export function parseRequestHead(head: string): RequestHead | LocalResponse {
  const text = withCrlf(head);
  const line = requestLine.exec(text);
  if (line === null) return refusal(400, 'malformed request line');
  const method = line[1] ?? '';
  if (refusedMethod.test(method)) return refusal(501, 'unsupported method');
  const fields = parseFields(text, line[0].length, 'request');
  if (fields instanceof LocalResponse) return fields;
  const version = line[3] === '0' ? '1.0' : '1.1';
  if (version === '1.0' && fields.isChunked) return refusal(400, 'HTTP/1.0 has no chunked bodies');
  const sentTarget = line[2] ?? '';
  const authority =
    fields.host ?? (version === '1.0' ? absoluteTarget.exec(sentTarget)?.[2] : undefined) ?? '';
  const host = hostOf(authority) ?? (mayLackHost(version, authority, sentTarget) ? '' : undefined);
  if (host === undefined) return refusal(400, 'missing or malformed Host header');
  const target =
    sentTarget === '*' && method === 'OPTIONS' ? '*' : originForm(sentTarget, authority);
  if (target === undefined)
    return refusal(400, 'request target is neither a path nor a URL of the Host header');
  const bodyLength = fields.isChunked ? unknownLength : Math.max(0, fields.contentLength);
  const upgrade = version === '1.1' ? upgradeOf(fields) : '';
  // A proxy in front that knows only CRLF may disagree about where such a request ends, so nothing may follow its head.
  const isMixed = text !== head && mixesLineEndings(head);
  if (isMixed && (bodyLength !== 0 || upgrade !== ''))
    return refusal(400, 'both CRLF and bare LF in the headers of a request with a body');
  const keepsAlive = version === '1.1' && !isMixed && !fields.connection.some(meansClose);
  return { method, target, authority, host, version, fields, bodyLength, upgrade, keepsAlive };
}

/** Node's parser also takes `close` for that option if another word follows it without a comma. */
function meansClose(option: string): boolean {
  return /^close(?:$|[ \t])/.test(option);
}

/** The switch may come in the middle of the body, from where on the proxy relays raw bytes. A chunked body could not survive that. */
function upgradeOf({ upgrade, connection, isChunked }: HeaderFields): string {
  return connection.includes('upgrade') && !isChunked && canTunnel(upgrade) ? upgrade : '';
}

function mayLackHost(version: string, authority: string, target: string): boolean {
  return (version === '1.0' && authority === '') || isHealthPath(target);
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
  if (parts === null) return undefined;
  const defaultPort = parts[1] === '' ? /:(?:80)?$/ : /:(?:443)?$/;
  const normal = (one = ''): string => one.toLowerCase().replace(defaultPort, '');
  const isOwn = hostOf(parts[2] ?? '') !== undefined && normal(parts[2]) === normal(authority);
  return isOwn ? `/${parts[3] ?? ''}` : undefined;
}
