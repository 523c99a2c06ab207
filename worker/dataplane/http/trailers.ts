import { parseFields } from './header-fields.ts';
import { LocalResponse } from './local-response.ts';

/**
 * Returns the trailer lines, or undefined if one is malformed or names a header that the proxy interprets. A server that merges trailers into
 * the headers could otherwise be given a second length, host or client address.
 *
 * @param text the trailer lines and the empty line, one character per byte.
 */
export function parseTrailers(text: string): string | undefined {
  const fields = parseFields(text, 0, 'request');
  if (fields instanceof LocalResponse) return undefined;
  return fields.passed.length === text.length - 2 ? fields.passed : undefined;
}
