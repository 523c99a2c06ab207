import { limits } from '../../../common/pure/limits.ts';
import { refusal, type LocalResponse } from './local-response.ts';
import { hopByHopHeaders, forwardingName } from '../../../common/pure/routes/header-names.ts';

/** The length of a body that ends with its last chunk, its HTTP/2 stream or its connection. */
export const unknownLength = -1;

type MessageKind = 'request' | 'response';

/** The header fields of one message, split into those that the proxy passes on and those that it interprets. */
export interface HeaderFields {
  /** The end-to-end header lines as they arrived, each ending in CRLF. They include no framing or hop-by-hop header, and no forwarding header of a request. */
  passed: string;
  host: string | undefined;
  contentLength: number;
  isChunked: boolean;
  /** The lower-case options of the `Connection` header. */
  connection: readonly string[];
  /** The value of `Upgrade`, or an empty string. */
  upgrade: string;
  /** True for `TE: trailers`, which gRPC requires. */
  acceptsTrailers: boolean;
  /** The values of `Forwarded`, `X-Forwarded-*` and `X-Real-IP` by lower-case name. */
  forwarding: Map<string, string> | undefined;
}

/** RFC 9110, section 5. This excludes folded lines and white space before the colon. A value may hold any byte but NUL, CR and LF. */
const fieldLines = /(?:[!#$%&'*+.^_`|~\w-]+:[^\0\r\n]*\r\n)*/y;
const plainName = /^[a-z\d-]+$/;
const hopByHop = [...hopByHopHeaders, 'content_length', 'transfer_encoding'];
const hopByHopByLength = Map.groupBy(hopByHop, (name) => name.length);
const noOptions: readonly string[] = [];
const keepAliveOption: readonly string[] = ['keep-alive'];

/**
 * Parses the header lines of a request, a response or a trailer section. It refuses every message whose length two parsers could read differently.
 *
 * @param text one character per byte. The lines begin at `start` and are followed by an empty line, which ends the text.
 */
export function parseFields(
  text: string,
  start: number,
  kind: MessageKind,
): HeaderFields | LocalResponse {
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
    const name = interpretedName(text, at, colon, kind);
    if (name !== undefined) {
      const problem = interpret(fields, name, valueAt(text, colon + 1, next - 2), kind);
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
    const value = valueAt(lines, colon + 1, next - 2);
    entries.push([lines.slice(at, colon).toLowerCase(), value]);
    at = next;
  }
  return entries;
}

/** Returns the lower-case name of a field that is hop-by-hop or set by the proxy. It copies no other name, because most fields only pass through. */
function interpretedName(
  text: string,
  start: number,
  end: number,
  kind: MessageKind,
): string | undefined {
  for (const name of hopByHopByLength.get(end - start) ?? noOptions)
    if (hasAt(text, start, name)) return name;
  if (kind === 'response') return undefined;
  if (end - start === 4 && hasAt(text, start, 'host')) return 'host';
  if (!hasAt(text, start, 'x') && !hasAt(text, start, 'f')) return undefined;
  const name = text.slice(start, end).toLowerCase();
  return forwardingName.test(name) ? name : undefined;
}

/** True when `text` has `lowerCase` at `start`, in any case of its ASCII letters. */
function hasAt(text: string, start: number, lowerCase: string): boolean {
  for (let index = 0; index < lowerCase.length; index += 1) {
    const code = text.charCodeAt(start + index);
    const isUpper = code >= 0x41 && code <= 0x5a;
    if ((isUpper ? code + 0x20 : code) !== lowerCase.charCodeAt(index)) return false;
  }
  return true;
}

/** Records one interpreted header in `fields`. Returns why the message must be refused, if it must. */
function interpret(
  fields: HeaderFields,
  name: string,
  value: string,
  kind: MessageKind,
): string | undefined {
  switch (name) {
    case 'host':
      if (fields.host !== undefined) return 'more than one Host header';
      fields.host = value;
      return undefined;
    case 'content-length':
      return setLength(fields, value, kind);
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
      fields.upgrade = fields.upgrade === '' ? value : `${fields.upgrade}, ${value}`;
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

/** A response may repeat its length (RFC 9112, section 6.3). A request may not, because another proxy may have read it first. */
function setLength(fields: HeaderFields, value: string, kind: MessageKind): string | undefined {
  const lengths = kind === 'response' && value.includes(',') ? value.split(/, ?/) : [value];
  for (const length of lengths) {
    if (!/^0*\d{1,15}$/.test(length)) return 'malformed Content-Length';
    const isRepeat = kind === 'response' && fields.contentLength === Number(length);
    if (fields.contentLength !== unknownLength && !isRepeat)
      return 'more than one Content-Length header';
    fields.contentLength = Number(length);
  }
  return undefined;
}

function addForwarding(fields: HeaderFields, name: string, value: string): void {
  fields.forwarding ??= new Map();
  const earlier = fields.forwarding.get(name);
  fields.forwarding.set(name, (earlier === undefined ? '' : `${earlier}, `) + value);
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

/** Returns the text between `start` and `end` without the white space around it. Unlike `String.trim`, this keeps bytes such as 0xA0. */
function valueAt(text: string, start: number, end: number): string {
  let from = start;
  let to = end;
  while (isBlank(text.charCodeAt(from))) from += 1;
  while (to > from && isBlank(text.charCodeAt(to - 1))) to -= 1;
  return text.slice(from, to);
}

function isBlank(code: number): boolean {
  return code === 0x20 || code === 0x09;
}
