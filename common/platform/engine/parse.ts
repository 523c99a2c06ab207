import { ShoalError } from '../../pure/errors.ts';

/**
 * Parses an engine response. Keys named `__proto__` are dropped, because a label may have any name
 * and must not pollute a prototype.
 * @throws ShoalError `engineRefused` if `text` is not JSON
 */
export function parseEngineJson(text: string): unknown {
  try {
    const value: unknown = text.includes('__proto__')
      ? JSON.parse(text, withoutProto)
      : JSON.parse(text);
    return value;
  } catch (error) {
    throw new ShoalError('engineRefused', 'the engine answered with something that is not JSON', {
      cause: error,
    });
  }
}

function withoutProto(key: string, value: unknown): unknown {
  return key === '__proto__' ? undefined : value;
}

/** Returns an object's own property `name`; undefined if `value` is not an object. */
export function member(value: unknown, name: string): unknown {
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return undefined;
  return (value as Readonly<Record<string, unknown>>)[name];
}

/** Returns a string property, or an empty string if it has another type. */
export function textOf(value: unknown, name: string): string {
  const found = member(value, name);
  return typeof found === 'string' ? found : '';
}

/** Returns a number property, or 0 if it has another type. */
export function numberOf(value: unknown, name: string): number {
  const found = member(value, name);
  return typeof found === 'number' && Number.isFinite(found) ? found : 0;
}

/** Returns an array property, or an empty array if it has another type. */
export function listOf(value: unknown, name: string): readonly unknown[] {
  const found = member(value, name);
  return Array.isArray(found) ? found : [];
}

/** Returns the strings in an array property. */
export function textsOf(value: unknown, name: string): readonly string[] {
  return listOf(value, name).filter((item) => typeof item === 'string');
}

/** Returns an object property with each value converted by `make`. */
export function mapOf<T>(
  value: unknown,
  name: string,
  make: (item: unknown) => T,
): Readonly<Record<string, T>> {
  const found = member(value, name);
  if (typeof found !== 'object' || found === null || Array.isArray(found)) return {};
  return Object.fromEntries(Object.entries(found).map(([key, item]) => [key, make(item)]));
}

/** Returns a property that maps strings to strings, such as labels. */
export function textMapOf(value: unknown, name: string): Readonly<Record<string, string>> {
  return mapOf(value, name, (item) => (typeof item === 'string' ? item : ''));
}
