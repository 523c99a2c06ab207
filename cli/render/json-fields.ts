/** An unvalidated API response: any field may be missing or have another type. */
export type Json = unknown;

/** The field `name` of an object, or `undefined`. Reads own fields only. */
function field(value: Json, name: string): Json {
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return undefined;
  return (value as Readonly<Record<string, unknown>>)[name];
}

/** The value at `path`, or `undefined` if any part of the path is missing. */
export function at(value: Json, ...path: readonly string[]): Json {
  let found = value;
  for (const name of path) found = field(found, name);
  return found;
}

/** The string at `path`; empty if there is none. */
export function textAt(value: Json, ...path: readonly string[]): string {
  const found = at(value, ...path);
  return typeof found === 'string' ? found : '';
}

/** The finite number at `path`, or `undefined`. */
export function numberAt(value: Json, ...path: readonly string[]): number | undefined {
  const found = at(value, ...path);
  return typeof found === 'number' && Number.isFinite(found) ? found : undefined;
}

/** True only when the value at `path` is `true`. */
export function isTrueAt(value: Json, ...path: readonly string[]): boolean {
  return at(value, ...path) === true;
}

/** The array at `path`; empty if there is none. */
export function listAt(value: Json, ...path: readonly string[]): readonly Json[] {
  const found = at(value, ...path);
  return Array.isArray(found) ? found : [];
}

/** The entries of the object at `path`, such as labels, sorted by key. */
export function pairsAt(
  value: Json,
  ...path: readonly string[]
): readonly (readonly [key: string, value: string])[] {
  const found = at(value, ...path);
  if (typeof found !== 'object' || found === null) return [];
  const pairs = Object.entries(found).map(([key, each]) => [key, String(each)] as const);
  return pairs.toSorted(([left], [right]) => (left < right ? -1 : 1));
}
