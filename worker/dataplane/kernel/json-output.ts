// Accessors for the JSON that `ip`, `bridge` and `nft` print. A missing field never throws.
import { ShoalError } from '../../../common/pure/errors.ts';

/** @throws ShoalError `unavailable` with the field `isFaulty` when the text is not JSON */
export function parseOutput(text: string): unknown {
  try {
    return text.trim() === '' ? [] : JSON.parse(text);
  } catch (cause) {
    throw new ShoalError('unavailable', 'ip or nft printed malformed JSON', {
      cause,
      fields: { isFaulty: true },
    });
  }
}

/** The value at `path`, or undefined. */
export function at(value: unknown, ...path: readonly string[]): unknown {
  let current = value;
  for (const key of path)
    current =
      typeof current === 'object' && current !== null ? Reflect.get(current, key) : undefined;
  return current;
}

/** The string or number at `path` as text; empty when there is none. */
export function textAt(value: unknown, ...path: readonly string[]): string {
  const found = at(value, ...path);
  return typeof found === 'string' || typeof found === 'number' ? String(found) : '';
}

export function listAt(value: unknown, ...path: readonly string[]): readonly unknown[] {
  const found = at(value, ...path);
  return Array.isArray(found) ? found : [];
}
