import { fromText } from './byte-string.ts';
import { TemplateError } from './template-error.ts';

/** A Go value: a byte string, an int (`bigint`), a float64 (`number`), a bool, nil (`null`), or an absent JSON field (`undefined`). */
export type Value = Scalar | readonly Value[] | Fields;

type Scalar = string | bigint | number | boolean | null | undefined;

export interface Fields {
  /** Reading an absent field of a `struct` or a `map` is an error. A `json` object omits empty fields, so there it is not. */
  readonly kind: 'struct' | 'map' | 'json';
  /** Go's name of the type, for messages. */
  readonly type: string;
  /** The fields: in declaration order for a struct, otherwise sorted. */
  readonly entries: ReadonlyMap<string, Value>;
  readonly methods?: Functions;
}

export interface TemplateFunction {
  /** The least and the greatest number of arguments. */
  readonly arity: readonly [min: number, max: number];
  /** The steps that a call costs besides the bytes of its arguments and its result. */
  readonly steps?: (args: readonly Value[]) => number;
  /** @throws TemplateError */
  readonly call: (args: readonly Value[]) => Value;
}

export type Functions = ReadonlyMap<string, TemplateFunction>;

export function isList(value: Value): value is readonly Value[] {
  return Array.isArray(value);
}

export function isFields(value: Value): value is Fields {
  return typeof value === 'object' && value !== null && !isList(value);
}

export function isNil(value: Value): value is null | undefined {
  return value === null || value === undefined;
}

/** A struct. Strings among the fields are given as text. */
export function structOf(type: string, fields: Readonly<Record<string, Value>>): Fields {
  const entries = Object.entries(fields).map(
    ([name, value]) => [name, typeof value === 'string' ? fromText(value) : value] as const,
  );
  return { kind: 'struct', type, entries: new Map(entries) };
}

/** A `map[string]string` of texts. */
export function mapValue(map: ReadonlyMap<string, string>): Fields {
  const entries = [...map].map(([key, value]) => [key, fromText(value)] as const);
  return { kind: 'map', type: 'map[string]string', entries: sorted(entries) };
}

/** Converts parsed JSON. A whole number becomes an int. */
export function fromJson(json: unknown): Value {
  if (typeof json === 'string') return fromText(json);
  if (typeof json === 'number') return Number.isSafeInteger(json) ? BigInt(json) : json;
  if (typeof json === 'boolean' || typeof json === 'bigint') return json;
  if (typeof json !== 'object' || json === null) return null;
  if (Array.isArray(json)) return json.map(fromJson);
  const fields = Object.entries(json as Readonly<Record<string, unknown>>);
  // `JSON.rawJSON` holds the integers that a `number` would round.
  const [first] = fields;
  if (Object.getPrototypeOf(json) === null && first?.[0] === 'rawJSON')
    return /^-?\d+$/.test(String(first[1])) ? BigInt(String(first[1])) : Number(first[1]);
  const entries = sorted(fields.map(([key, value]) => [key, fromJson(value)]));
  return { kind: 'json', type: 'map[string]interface {}', entries };
}

function sorted(entries: readonly (readonly [string, Value])[]): ReadonlyMap<string, Value> {
  const encoded = entries.map(([key, value]) => [fromText(key), value] as const);
  return new Map(encoded.toSorted(([left], [right]) => (left < right ? -1 : 1)));
}

export function typeName(value: Value): string {
  if (isNil(value)) return '<nil>';
  if (typeof value === 'string') return 'string';
  if (typeof value === 'bigint') return 'int';
  if (typeof value === 'number') return 'float64';
  if (typeof value === 'boolean') return 'bool';
  return isList(value) ? '[]interface {}' : value.type;
}

/** False for nil, zero and everything empty. A struct is always true. */
export function isTrue(value: Value): boolean {
  if (isList(value)) return value.length > 0;
  if (isFields(value)) return value.kind === 'struct' || value.entries.size > 0;
  return Boolean(value);
}

export function asString(value: Value): string {
  if (typeof value === 'string') return value;
  if (value === undefined) return '';
  throw new TemplateError(`wrong type for value; expected string; got ${typeName(value)}`);
}

export function asInt(value: Value): number {
  if (typeof value === 'bigint') return Number(value);
  throw new TemplateError(`wrong type for value; expected int; got ${typeName(value)}`);
}
