import { limits } from '../../../common/pure/limits.ts';
import { refusal, type LocalResponse } from './local-response.ts';

/** The length of a body that ends with its last chunk, its HTTP/2 stream or its connection. */
export const unknownLength = -1;

/** The header fields of one message, split into those that the proxy passes on and those that it interprets. */
export interface HeaderFields {
  /** The end-to-end header lines as they arrived, each ending in CRLF. They include no framing, hop-by-hop or forwarding header. */
  passed: string;
  host: string | undefined;
  contentLength: number;
  isChunked: boolean;
  /** The lower-case options of the `Connection` header. */
  connection: readonly string[];
  /** The lower-case value of `Upgrade`, or an empty string. */
  upgrade: string;
  /** True for `TE: trailers`, which gRPC requires. */
  acceptsTrailers: boolean;
  /** The values of `Forwarded`, `X-Forwarded-*` and `X-Real-IP` by lower-case name. */
  forwarding: Map<string, string> | undefined;
}

/** RFC 9110, section 5. This excludes folded lines, white space before the colon and control characters. */
const fieldLines = /(?:[!#$%&'*+.^_`|~\w-]+:[\t -~\x80-\xff]*\r\n)*/y;
/** CGI-style servers such as PHP read other punctuation in a name like a hyphen. */
const forwardingName = /^(?:forwarded$|x[\W_]forwarded[\W_]|x[\W_]real[\W_]ip$)/;
const plainName = /^[a-z\d-]+$/;
const noOptions: readonly string[] = [];
const keepAliveOption: readonly string[] = ['keep-alive'];

/**
 * Parses the header lines of a request, a response or a trailer section. It refuses every message whose length two parsers could read differently.
 *
 * @param text one character per byte. The lines begin at `start` and are followed by an empty line, which ends the text.
 */
export function parseFields(text: string, start: number): HeaderFields | LocalResponse {
  const end = text.length - 2;
  fieldLines.lastIndex = start;
  fieldLines.test(text);
  if (fieldLines.lastIndex !== end) return refusal(400, 'malformed header field');
  const fields: HeaderFields = {
    passed: '',
    host: undefined,
    contentLength: unknownLength,
    isChunked: false,
    connection: noOptions,
    upgrade: '',
    acceptsTrailers: false,
    forwarding: undefined,
  };
  let passedFrom = start;
  for (let at = start, count = 1; at < end; count += 1) {
    if (count > limits.httpHeaderFields) return refusal(431, 'too many header fields');
    const colon = text.indexOf(':', at);
    const next = text.indexOf('\n', colon) + 1;
    const name = text.slice(at, colon).toLowerCase();
    if (isInterpreted(name)) {
      const problem = interpret(fields, name, valueAt(text, colon + 1, next - 2));
      if (problem !== undefined) return refusal(400, problem);
      fields.passed += text.slice(passedFrom, at);
      passedFrom = next;
    }
    at = next;
  }
  fields.passed += text.slice(passedFrom, end);
  if (fields.isChunked && fields.contentLength !== unknownLength)
    return refusal(400, 'both Content-Length and Transfer-Encoding');
  if (fields.connection.some(namesField)) fields.passed = without(fields.passed, fields.connection);
  return fields;
}

/** Splits valid header lines into lower-case names and values. */
export function fieldEntries(lines: string): [name: string, value: string][] {
  const entries: [string, string][] = [];
  for (let at = 0; at < lines.length;) {
    const colon = lines.indexOf(':', at);
    const next = lines.indexOf('\n', colon) + 1;
    const value = trimEnd(valueAt(lines, colon + 1, next - 2));
    entries.push([lines.slice(at, colon).toLowerCase(), value]);
    at = next;
  }
  return entries;
}

function isInterpreted(name: string): boolean {
  switch (name) {
    case 'host':
    case 'content-length':
    case 'connection':
    case 'transfer-encoding':
    case 'keep-alive':
    case 'upgrade':
    case 'te':
    case 'http2-settings':
    case 'proxy-connection':
    case 'proxy-authorization':
    case 'content_length':
    case 'transfer_encoding':
      return true;
    default:
      return (name.startsWith('x') || name.startsWith('f')) && forwardingName.test(name);
  }
}

/** Records one interpreted header in `fields`. Returns why the message must be refused, if it must. */
function interpret(fields: HeaderFields, name: string, value: string): string | undefined {
  switch (name) {
    case 'host':
      if (fields.host !== undefined) return 'more than one Host header';
      fields.host = trimEnd(value);
      return undefined;
    case 'content-length':
      if (fields.contentLength !== unknownLength) return 'more than one Content-Length header';
      if (!/^\d{1,15} *$/.test(value)) return 'malformed Content-Length';
      fields.contentLength = Number(value);
      return undefined;
    case 'transfer-encoding':
      if (fields.isChunked || value.toLowerCase() !== 'chunked')
        return 'Transfer-Encoding must be exactly "chunked"';
      fields.isChunked = true;
      return undefined;
    case 'connection':
    case 'proxy-connection':
      fields.connection = withOptions(fields.connection, value);
      return undefined;
    case 'upgrade':
      fields.upgrade = trimEnd(value).toLowerCase();
      return undefined;
    case 'te':
      fields.acceptsTrailers ||= withOptions(noOptions, value).includes('trailers');
      return undefined;
    default:
      // A name with other punctuation is dropped even from a trusted proxy, which may have passed it on unchecked.
      if (forwardingName.test(name) && plainName.test(name)) addForwarding(fields, name, value);
      return undefined;
  }
}

function addForwarding(fields: HeaderFields, name: string, value: string): void {
  fields.forwarding ??= new Map();
  const earlier = fields.forwarding.get(name);
  fields.forwarding.set(name, (earlier === undefined ? '' : `${earlier}, `) + trimEnd(value));
}

function withOptions(options: readonly string[], value: string): readonly string[] {
  const list = value.toLowerCase();
  if (list === 'keep-alive' && options.length === 0) return keepAliveOption;
  return [...options, ...list.split(',').map((option) => option.trim())];
}

function namesField(option: string): boolean {
  return option !== 'keep-alive' && option !== 'close' && option !== 'upgrade';
}

function without(lines: string, names: readonly string[]): string {
  const dropped = new Set(names);
  return lines
    .split(/(?<=\n)/)
    .filter((line) => !dropped.has(line.slice(0, line.indexOf(':')).toLowerCase()))
    .join('');
}

/** Returns the text between `start` and `end` without leading white space. */
function valueAt(text: string, start: number, end: number): string {
  let from = start;
  while (isBlank(text.charCodeAt(from))) from += 1;
  return text.slice(from, end);
}

/** Unlike `String.trimEnd`, this keeps the byte 0xA0, which is no white space in HTTP. */
function trimEnd(value: string): string {
  let end = value.length;
  while (end > 0 && isBlank(value.charCodeAt(end - 1))) end -= 1;
  return value.slice(0, end);
}

function isBlank(code: number): boolean {
  return code === 0x20 || code === 0x09;
}
