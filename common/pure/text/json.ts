import { ShoalError } from '../errors.ts';
import { exactDigits, jsonInteger } from './wide-integer.ts';

/** Nesting depth of a JSON request body. */
export const maxApiJsonDepth = 64;

export type JsonValue = null | boolean | number | string | readonly JsonValue[] | JsonObject;

export interface JsonObject {
  readonly [key: string]: JsonValue;
}

/** A JSON object for a response. Undefined fields are omitted. */
export type JsonRecord = Readonly<Record<string, unknown>>;

/** Keys that would allow prototype pollution. */
const forbiddenKeys: ReadonlySet<string> = new Set(['__proto__', 'constructor', 'prototype']);
/**
 * Fast pre-check: matches any JSON text that could contain a forbidden key, including with Unicode
 * escapes.
 */
const signOfForbiddenKey = /__proto__|constructor|prototype|\\u/;

/**
 * Parses untrusted JSON. If a key is repeated, the last one wins, as in the Docker Engine. Integers
 * beyond 2^53 stay exact, as with `parseExactJson`.
 *
 * @throws ShoalError `invalidArgument {syntax}` if `text` is not JSON, nests deeper than
 *   `maxApiJsonDepth` or has a key that allows prototype pollution.
 */
export function parseUntrustedJson(text: string): JsonValue {
  checkDepth(text);
  const value = parse(text);
  if (signOfForbiddenKey.test(text)) checkKeys(value, '');
  return value;
}

/** True when `key` matches the field `name` case-insensitively, as in the Docker Engine. */
export function isNamed(key: string, name: string): boolean {
  if (key.length !== name.length) return false;
  return key === name || key.toLowerCase() === name.toLowerCase();
}

/** True for a JSON object, but not for an array or null. */
export function isJsonObject(value: JsonValue | undefined): value is JsonObject {
  if (typeof value !== 'object' || value === null) return false;
  return !Array.isArray(value) && exactDigits(value) === undefined;
}

/** Returns the JSON type name of `value`, for error messages. */
export function jsonKind(value: JsonValue): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  return exactDigits(value) === undefined ? typeof value : 'number';
}

/** Appends a field name or array index to a dotted JSON path. */
export function jsonPath(parent: string, step: string | number): string {
  return parent === '' ? String(step) : `${parent}.${step}`;
}

function refuse(syntax: string, cause?: unknown): never {
  throw new ShoalError('invalidArgument', 'text is not acceptable JSON', {
    fields: { syntax },
    cause,
  });
}

/**
 * Parses JSON and reports only the position of an error, because V8's messages quote the input,
 * which may contain secrets.
 */
function parse(text: string): JsonValue {
  try {
    return parseExactJson(text);
  } catch (error) {
    const message = error instanceof Error ? error.message : '';
    const position = /at position (\d+)/.exec(message)?.[1];
    const isCut =
      /^(?:Unexpected end|Unterminated)/.test(message) || position === String(text.length);
    if (isCut) return refuse('unexpected end of JSON input');
    return refuse(
      position === undefined ? 'malformed text' : `malformed text at position ${position}`,
    );
  }
}

const quote = 0x22;
const backslash = 0x5c;
const openBrace = 0x7b;
const closeBrace = 0x7d;
const openBracket = 0x5b;
const closeBracket = 0x5d;

/**
 * Checks the nesting depth by counting brackets outside strings, before any recursive code sees the
 * text.
 */
function checkDepth(text: string): void {
  let depth = 0;
  let isInString = false;
  for (let index = 0; index < text.length; index += 1) {
    const unit = text.charCodeAt(index);
    if (isInString) {
      if (unit === backslash) index += 1;
      else if (unit === quote) isInString = false;
    } else if (unit === quote) isInString = true;
    else if (unit === openBrace || unit === openBracket) {
      depth += 1;
      if (depth > maxApiJsonDepth) refuse(`nested deeper than ${maxApiJsonDepth} levels`);
    } else if (unit === closeBrace || unit === closeBracket) depth -= 1;
  }
}

function checkKeys(value: JsonValue, path: string): void {
  if (Array.isArray(value)) {
    for (const [index, item] of (value as readonly JsonValue[]).entries()) {
      checkKeys(item, jsonPath(path, index));
    }
    return;
  }
  if (!isJsonObject(value)) return;
  for (const [key, item] of Object.entries(value)) {
    if (forbiddenKeys.has(key))
      refuse(`key ${key} is not allowed in ${path === '' ? 'the body' : path}`);
    checkKeys(item, jsonPath(path, key));
  }
}

/**
 * Matches numbers long enough to lose precision. Digits inside a word, as in a digest, do not
 * match.
 */
const longNumber = /\b\d{16}/;

/**
 * Decodes JSON so that numbers beyond 2^53 survive being encoded again: they become raw values that only `JSON.stringify`
 * understands.
 * @throws SyntaxError if `text` is not JSON.
 */
export function parseExactJson(text: string): JsonValue {
  if (!longNumber.test(text)) return JSON.parse(text) as JsonValue;
  const reviver = (_: string, value: unknown, { source }: { source?: string }): unknown => {
    const isInexact = typeof value === 'number' && !Number.isSafeInteger(value);
    if (!isInexact || source === undefined || !/^-?\d{16,20}$/.test(source)) return value;
    return jsonInteger(value, source);
  };
  return JSON.parse(text, reviver) as JsonValue;
}

/** Undefined if `text` is not JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
