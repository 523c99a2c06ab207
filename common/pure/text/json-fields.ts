import { ShoalError } from '../errors.ts';
import { exactDigits, wideInteger, type WideInteger } from './wide-integer.ts';
import {
  isJsonObject,
  isNamed,
  jsonKind,
  type JsonObject,
  jsonPath,
  type JsonValue,
} from './json.ts';

/** Maximum length of a rejected value quoted in an error. */
const echoLengthMax = 64;
const uint32Max = 0xffff_ffff;

/**
 * Reads the fields of a JSON request object as the Docker Engine does: names are case-insensitive,
 * null counts as missing, and unknown fields are ignored.
 *
 * Every reader throws ShoalError `invalidArgument {field, expected, found}` if the field has the
 * wrong type. `field` is the path from the root of the body, such as
 * `TaskTemplate.ContainerSpec.Image`. `Name` limits the fields that may be read.
 */
export class JsonFields<Name extends string = string> {
  readonly path: string;
  readonly #object: JsonObject;
  /** The object's keys. Each lookup scans them, since there are usually fewer keys than lookups. */
  readonly #keys: readonly string[];

  constructor(value: JsonValue, path = '') {
    this.path = path;
    if (!isJsonObject(value)) throw wrongType(path, 'object', value);
    this.#object = value;
    this.#keys = Object.keys(value);
  }

  /** The whole object, for code that reads plain JSON. */
  get object(): JsonObject {
    return this.#object;
  }

  has(name: Name): boolean {
    return this.#value(name) !== undefined;
  }

  /** Reads a string field; empty when missing. */
  text(name: Name): string {
    const value = this.#value(name);
    if (value === undefined) return '';
    return asText(value, this.#pathOf(name));
  }

  /** Reads a boolean field; false when missing. */
  flag(name: Name): boolean {
    return this.optionalFlag(name) ?? false;
  }

  optionalFlag(name: Name): boolean | undefined {
    const value = this.#value(name);
    if (value === undefined || typeof value === 'boolean') return value;
    throw wrongType(this.#pathOf(name), 'boolean', value);
  }

  /** Reads a signed integer field; 0 when missing. */
  integer(name: Name): number {
    return this.optionalInteger(name) ?? 0;
  }

  /** A duration in nanoseconds, which may exceed 2^53 and is rounded then; 0 when missing. */
  longDuration(name: Name): number {
    const value = rounded(this.#value(name));
    const isLong = typeof value === 'number' && value > Number.MAX_SAFE_INTEGER && value < 2 ** 63;
    return isLong ? value : this.integer(name);
  }

  /** Go's `int64`, with all its digits; 0 when missing. */
  integer64(name: Name): WideInteger {
    const wide = this.#wide(name, 'integer of 64 bits', (exact) => BigInt.asIntN(64, exact));
    return wide ?? { value: this.integer(name), digits: '' };
  }

  /** Go's `uint64`, with all its digits; 0 when missing. */
  count64(name: Name): WideInteger {
    const expected = 'unsigned integer of 64 bits';
    const wide = this.#wide(name, expected, (exact) => BigInt.asUintN(64, exact));
    return wide ?? { value: this.count(name), digits: '' };
  }

  /** Reads an integer beyond 2^53 exactly. Returns undefined for any other value. */
  #wide(name: string, expected: string, wrap: (exact: bigint) => bigint): WideInteger | undefined {
    const value = this.#value(name) ?? null;
    const digits = exactDigits(value);
    if (digits === undefined) return undefined;
    const exact = BigInt(digits);
    if (wrap(exact) !== exact) throw wrongType(this.#pathOf(name), expected, value);
    return wideInteger(exact);
  }

  optionalInteger(name: Name): number | undefined {
    const value = this.#value(name);
    return value === undefined ? undefined : asInteger(value, this.#pathOf(name), 'integer');
  }

  /** Reads a non-negative integer field; 0 when missing. */
  count(name: Name): number {
    return this.optionalCount(name) ?? 0;
  }

  optionalCount(name: Name): number | undefined {
    const value = this.#value(name);
    if (value === undefined) return undefined;
    const path = this.#pathOf(name);
    const number = asInteger(value, path, 'unsigned integer');
    if (number < 0) throw wrongType(path, 'unsigned integer', value);
    return number;
  }

  /** Reads an integer field in [0, 2^32); 0 when missing. */
  count32(name: Name): number {
    const number = this.count(name);
    if (number > uint32Max) throw wrongType(this.#pathOf(name), 'unsigned 32-bit integer', number);
    return number;
  }

  /** Reads a finite number field; 0 when missing. */
  number(name: Name): number {
    const value = rounded(this.#value(name));
    if (value === undefined) return 0;
    if (typeof value === 'number' && Number.isFinite(value)) return value;
    throw wrongType(this.#pathOf(name), 'finite number', value);
  }

  texts(name: Name): string[] {
    return this.#list(name).map((item, index) => asText(item, jsonPath(this.#pathOf(name), index)));
  }

  textLists(name: Name): string[][] {
    return this.#list(name).map((item, index) => {
      const path = jsonPath(this.#pathOf(name), index);
      if (!Array.isArray(item)) throw wrongType(path, 'array', item);
      return item.map((text: JsonValue, at) => asText(text, jsonPath(path, at)));
    });
  }

  textMap(name: Name): Map<string, string> {
    const value = this.#value(name);
    if (value === undefined) return new Map();
    const path = this.#pathOf(name);
    if (!isJsonObject(value)) throw wrongType(path, 'object', value);
    const entries = Object.entries(value);
    return new Map(entries.map(([key, item]) => [key, asText(item, jsonPath(path, key))]));
  }

  child(name: Name): JsonFields | undefined {
    const value = this.#value(name);
    return value === undefined ? undefined : new JsonFields(value, this.#pathOf(name));
  }

  children(name: Name): JsonFields[] {
    return this.#list(name).map(
      (item, index) => new JsonFields(item, jsonPath(this.#pathOf(name), index)),
    );
  }

  /**
   * Reads an enum field and maps it through `table`. A missing or empty field gives `fallback`, or
   * an error if there is none.
   *
   * @param noun the enum's name in Docker's error text, such as `RestartCondition`.
   *
   * @throws ShoalError `invalidArgument {field, noun, value}` for an unknown value.
   */
  choice<T>(
    name: Name,
    noun: string,
    table: Readonly<Record<string, T>>,
    fallback: T | undefined,
  ): T {
    const word = this.text(name);
    return wordIn(table, word, fallback) ?? this.#refuse(name, noun, word);
  }

  /**
   * Like `choice`, for enums that Docker matches case-insensitively. The keys of `table` must be
   * lower case.
   */
  choiceInAnyCase<T>(
    name: Name,
    noun: string,
    table: Readonly<Record<string, T>>,
    fallback: T | undefined,
  ): T {
    const word = this.text(name);
    return wordIn(table, word.toLowerCase(), fallback) ?? this.#refuse(name, noun, word);
  }

  #refuse(name: string, noun: string, word: string): never {
    throw new ShoalError('invalidArgument', 'value is not one of those allowed', {
      fields: { field: this.#pathOf(name), noun, value: word.slice(0, echoLengthMax) },
    });
  }

  #pathOf(name: string): string {
    return jsonPath(this.path, name);
  }

  #value(name: string): Exclude<JsonValue, null> | undefined {
    // If a key is repeated, in any letter case, the last one wins.
    for (let at = this.#keys.length - 1; at >= 0; at -= 1) {
      const key = this.#keys[at] ?? '';
      if (isNamed(key, name)) return this.#object[key] ?? undefined;
    }
    return undefined;
  }

  #list(name: string): readonly JsonValue[] {
    const value = this.#value(name);
    if (value === undefined) return [];
    if (Array.isArray(value)) return value as readonly JsonValue[];
    throw wrongType(this.#pathOf(name), 'array', value);
  }
}

function wordIn<T>(
  table: Readonly<Record<string, T>>,
  word: string,
  fallback: T | undefined,
): T | undefined {
  if (word === '' && fallback !== undefined) return fallback;
  return Object.hasOwn(table, word) ? table[word] : undefined;
}

function asText(value: JsonValue, path: string): string {
  if (typeof value === 'string') return value;
  throw wrongType(path, 'string', value);
}

function asInteger(value: JsonValue, path: string, expected: string): number {
  if (typeof value === 'number' && Number.isSafeInteger(value)) return value;
  const isTooLarge = Number.isInteger(rounded(value));
  const bound = ` of at most ${String(Number.MAX_SAFE_INTEGER)}`;
  throw wrongType(path, isTooLarge ? `${expected}${bound}` : expected, value);
}

/** `value`, with an exact long number turned into the nearest double. */
function rounded(value: JsonValue | undefined): JsonValue | undefined {
  const digits = exactDigits(value);
  return digits === undefined ? value : Number(digits);
}

function wrongType(field: string, expected: string, value: JsonValue): ShoalError {
  const number = typeof value === 'number' ? value : exactDigits(value);
  const found = number === undefined ? jsonKind(value) : `number ${number}`;
  return new ShoalError('invalidArgument', 'value is of the wrong type', {
    fields: { field, expected, found },
  });
}
